using System.Text.Json;
using Holdfast.Contracts.Events;

namespace Holdfast.Daemon.Monitoring;

/// <summary>Keys of problems. They prevent repeated messages, and connect the end of a problem with its beginning. Pure.</summary>
internal static class AlertKeys
{
    private const char Bar = '|';
    private const string FullDisk = "full:";
    private const string LowDisk = "low:";
    private const string Absent = "absent:";
    private static readonly string[] Shortages = ["warning", "error"];

    /// <summary>Key of the problem that an event reports; null if the event is no lasting problem. It starts with the name of the event, and ends with the disk if that is full.</summary>
    /// <param name="happened">The event.</param>
    /// <param name="diskOf">The disk of a store.</param>
    public static string? Of(EventRecord happened, Func<string, string> diskOf) => happened.Name switch
    {
        // Each time other files do not fit, so the files are not part of the key.
        EventNames.SyncFailed or EventNames.GuardRefused when IsTrue(happened, "no_space") => Key(happened.Name, happened.Job, happened.Store, Disk(happened, FullDisk, diskOf)),
        EventNames.FindingOpened when IsOfFullDisk(happened) => Key(happened.Name, happened.Job, happened.Store, Disk(happened, FullDisk, diskOf)),
        EventNames.SyncFailed when AbsentStore(happened) is { } store => Key(happened.Name, happened.Job, happened.Store, Absent + store),
        EventNames.SyncFailed => Key(happened.Name, happened.Job, happened.Store),
        // Each question is a problem of its own.
        EventNames.GuardRefused => Key(happened.Name, happened.Job, happened.Store, Text(happened, "plan_digest")),
        EventNames.JobLate => Key(happened.Name, happened.Job),
        EventNames.StoreUnavailable or EventNames.AuthRequired => Key(happened.Name, happened.Store),
        EventNames.DiskThreshold when Text(happened, "level") is { } level and not "ok" => Key(happened.Name, happened.Store, level, Disk(happened, level == "error" ? FullDisk : LowDisk, diskOf)),
        EventNames.HookFailed => Key(happened.Name, Text(happened, "hook"), happened.Job),
        EventNames.NotificationFailed => Key(happened.Name, Text(happened, "channel")),
        EventNames.ProblemOpened => Key(happened.Name, Text(happened, "code"), Text(happened, "subject")),
        _ => null,
    };

    /// <summary>The keys of the problems that an event ends.</summary>
    public static IReadOnlyList<string> EndedBy(EventRecord happened) => happened.Name switch
    {
        EventNames.SyncCompleted when IsTrue(happened, "incomplete") => [],
        EventNames.SyncCompleted when IsTrue(happened, "waiting") => [Key(EventNames.SyncFailed, happened.Job, happened.Store), Key(EventNames.FindingOpened, happened.Job, happened.Store)],
        EventNames.SyncCompleted => [Key(EventNames.SyncFailed, happened.Job, happened.Store), Key(EventNames.FindingOpened, happened.Job, happened.Store), Key(EventNames.GuardRefused, happened.Job, happened.Store)],
        // The approved run continues. If it fails, that is reported separately.
        EventNames.RunApproved => [Key(EventNames.GuardRefused, happened.Job, happened.Store)],
        EventNames.JobOnTime => [Key(EventNames.JobLate, happened.Job)],
        EventNames.StoreAvailable => [Key(EventNames.StoreUnavailable, happened.Store)],
        EventNames.AuthRestored => [Key(EventNames.AuthRequired, happened.Store)],
        EventNames.DiskThreshold => [.. Shortages.Where(level => level != Text(happened, "level")).Select(level => Key(EventNames.DiskThreshold, happened.Store, level))],
        EventNames.HookCompleted => [Key(EventNames.HookFailed, Text(happened, "hook"), happened.Job)],
        EventNames.NotificationRestored => [Key(EventNames.NotificationFailed, Text(happened, "channel"))],
        EventNames.ProblemClosed => [Key(EventNames.ProblemOpened, Text(happened, "code"), Text(happened, "subject"))],
        _ => [],
    };

    /// <summary>The disk that has free space again; null for any other event.</summary>
    public static string? FreedDisk(EventRecord happened, Func<string, string> diskOf) =>
        happened is { Name: EventNames.DiskThreshold, Store: { } store } && Text(happened, "level") == "ok" ? diskOf(store) : null;

    /// <summary>The disk that is full; null if the key is about another problem.</summary>
    public static string? DiskOf(string key)
    {
        var last = key[(key.LastIndexOf(Bar) + 1)..];
        return last.StartsWith(FullDisk, StringComparison.Ordinal) ? last[FullDisk.Length..] : last.StartsWith(LowDisk, StringComparison.Ordinal) ? last[LowDisk.Length..] : null;
    }

    /// <summary>Whether a message about one problem also covers another. Everything that a full disk causes is one problem, including the warning that it is nearly full.</summary>
    public static bool Covers(string sent, string key) =>
        sent == key || (DiskOf(key) is { } disk && disk == DiskOf(sent) && (!IsLow(sent) || IsLow(key)));

    /// <summary>Whether people who know of one problem need no message about another: it has the same cause, or follows from it.</summary>
    public static bool Explains(string sent, string key) =>
        (AbsentOf(key) is { } store && store == AbsentOf(sent))
        || (NameOf(key) == EventNames.JobLate
            && NameOf(sent) is EventNames.SyncFailed or EventNames.GuardRefused
            && sent.Split(Bar)[1] == key.Split(Bar)[1]);

    /// <summary>The store that cannot be used, by an event; null if the event is about something else.</summary>
    public static string? AbsentStore(EventRecord happened) =>
        happened.Name is EventNames.StoreUnavailable or EventNames.AuthRequired
            ? happened.Store
            : Text(happened, "absent_store");

    /// <summary>Whether a run may publish an event before its result.</summary>
    public static bool IsDetailOfRun(EventRecord happened) =>
        happened is { Name: EventNames.FindingOpened or EventNames.HookFailed, Job: not null };

    private static string? AbsentOf(string key) => key.Split(Bar) switch
    {
        [EventNames.StoreUnavailable or EventNames.AuthRequired, var store] => store,
        [.., var last] when last.StartsWith(Absent, StringComparison.Ordinal) => last[Absent.Length..],
        _ => null,
    };

    /// <summary>Whether the problem can come and go many times. The level of a disk has thresholds that prevent this.</summary>
    public static bool MayFlap(string key) => NameOf(key) != EventNames.DiskThreshold;

    /// <summary>Whether the end of a problem resolves an alert.</summary>
    public static bool Ends(string ended, string alert) => alert == ended || (alert.StartsWith(ended, StringComparison.Ordinal) && alert[ended.Length] == Bar);

    /// <summary>The event that a key belongs to.</summary>
    public static string NameOf(string key) => key[..key.IndexOf(Bar, StringComparison.Ordinal)];

    private static string Key(params ReadOnlySpan<string?> parts) => string.Join(Bar, parts!);

    // A vertical bar separates the parts of a key.
    private static string Disk(EventRecord happened, string level, Func<string, string> diskOf) => level + diskOf(happened.Store ?? "").Replace(Bar, '/');

    private static bool IsLow(string key) => key.AsSpan(key.LastIndexOf(Bar) + 1).StartsWith(LowDisk, StringComparison.Ordinal);

    private static bool IsOfFullDisk(EventRecord happened) => Number(happened, "no_space") is > 0 and var lacking && lacking == Number(happened, "errors") + Number(happened, "warnings");

    public static bool IsTrue(EventRecord happened, string name) => Field(happened, name).ValueKind == JsonValueKind.True;

    public static long Number(EventRecord happened, string name) => Field(happened, name) is { ValueKind: JsonValueKind.Number } value ? value.GetInt64() : 0;

    public static string? Text(EventRecord happened, string name) => Field(happened, name) is { ValueKind: JsonValueKind.String } value ? value.GetString() : null;

    public static JsonElement Field(EventRecord happened, string name) =>
        happened.Data.ValueKind == JsonValueKind.Object && happened.Data.TryGetProperty(name, out var value) ? value : default;
}
