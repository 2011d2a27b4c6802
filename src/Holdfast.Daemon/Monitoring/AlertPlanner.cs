using System.Text.Json;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Decides which channels are notified of an event, and when. A lasting problem is reported once, and again when it is resolved. Digests collect messages.
/// Pure: calculates the new alerts and messages from the current alerts and events.
/// </summary>
/// <param name="config">Channels and rules.</param>
/// <param name="zone">The time zone for digests.</param>
internal sealed class AlertPlanner(NotificationsConfig config, TimeZoneInfo zone)
{
    private const int Morning = 6;

    // A run that alternately fails and succeeds, as on a nearly full disk, or a store that comes and goes, is one problem. Its second end is reported after this time.
    private static readonly TimeSpan Settling = TimeSpan.FromHours(1);

    // On a full disk, runs without changes succeed, so the end is reported only after this time.
    private static readonly TimeSpan SettlingOfDisk = TimeSpan.FromMinutes(5);
    private readonly Dictionary<(string Channel, string Key), DateTimeOffset> _ends = [];
    private readonly Dictionary<(string Channel, string Key), (EventRecord End, DateTimeOffset Due)> _settling = [];
    private readonly HashSet<string> _freedDisks = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Channel, string Key), StandingAlert> _standing = [];
    private readonly Dictionary<(string Channel, DigestRule Digest), DateTimeOffset> _digests = [];
    private readonly Dictionary<(string Channel, string Key), StandingAlert> _changed = [];
    private readonly List<NewMessage> _messages = [];

    /// <summary>The disk of a store. If it is full, all its stores have the same problem.</summary>
    public Func<string, string> DiskOf { get; set; } = store => store;

    /// <summary>Sets the alerts that are not resolved.</summary>
    public void Begin(IEnumerable<StandingAlert> standing)
    {
        _standing.Clear();
        _messages.Clear();
        _changed.Clear();
        foreach (var alert in standing) _standing[(alert.Channel, alert.Key)] = alert;
    }

    /// <summary>Resolves problems whose waiting time is over.</summary>
    public void Settle(DateTimeOffset now) => Settle((_, due) => now >= due);

    /// <summary>Processes an event.</summary>
    public void Take(EventRecord happened)
    {
        Settle(happened.Time);
        // New problems first: if another problem of the same disk replaces the resolved one, the alert stays.
        foreach (var (channel, rule) in RulesFor(happened)) Add(channel, rule, happened);
        foreach (var key in AlertKeys.EndedBy(happened)) End(key, happened);
        if (AlertKeys.FreedDisk(happened, DiskOf) is not { } disk) return;
        _freedDisks.Add(disk);
        Settle((key, _) => AlertKeys.DiskOf(key) == disk);
    }

    /// <summary>The changes since the last call.</summary>
    public (IReadOnlyList<NewMessage> Messages, IReadOnlyList<StandingAlert> Alerts) Finish()
    {
        var result = (_messages.ToArray(), _changed.Values.ToArray());
        _messages.Clear();
        _changed.Clear();
        return result;
    }

    // If several rules name a channel, the first matching one applies, so that each event is sent only once.
    private IEnumerable<(string Channel, AlertRule Rule)> RulesFor(EventRecord happened) => config.Rules
        .Where(rule => Fits(rule, happened))
        .SelectMany(rule => rule.To.Select(channel => (Channel: channel, Rule: rule)))
        .Where(pair => config.Find(pair.Channel) is not null && !IsOfItself(pair.Channel, happened))
        .DistinctBy(pair => pair.Channel);

    private static bool Fits(AlertRule rule, EventRecord happened) =>
        EventRecords.SeverityOf(happened.Severity) >= EventRecords.SeverityOf(rule.Severity)
        && (rule.Events.Count == 0 || rule.Events.Contains(happened.Name))
        && (rule.Jobs.Count == 0 || (happened.Job is { } job && rule.Jobs.Contains(job)));

    // A broken channel cannot report itself.
    private static bool IsOfItself(string channel, EventRecord happened) => happened.Name == EventNames.NotificationFailed && AlertKeys.Of(happened, store => store) == $"{happened.Name}|{channel}";

    private void Add(string channel, AlertRule rule, EventRecord happened)
    {
        if (AlertKeys.Of(happened, DiskOf) is not { } key)
        {
            Add(channel, rule, happened.Time, new AlertItem(AlertItem.New, happened));
            return;
        }
        _settling.Remove((channel, key));
        if (AlertKeys.DiskOf(key) is { } disk) _freedDisks.Remove(disk);
        var lastSent = _standing.Values.Where(alert => Covers(alert, channel, key)).Max(alert => alert.SentAt);
        var standing = _standing.GetValueOrDefault((channel, key)) ?? new StandingAlert(channel, key, happened.Time, lastSent ?? happened.Time, 0);
        if (lastSent is null)
        {
            Put(standing);
            Add(channel, rule, happened.Time, new AlertItem(AlertItem.New, happened, happened.Time));
        }
        else if (happened.Time - lastSent < rule.Repeat)
        {
            Put(standing with { Quiet = standing.Quiet + 1 });
        }
        else
        {
            Put(standing with { SentAt = happened.Time, Quiet = 0 });
            Add(channel, rule, happened.Time, new AlertItem(AlertItem.Again, happened, standing.Since, standing.Quiet));
        }
    }

    // Programs get each event. People get one message for one cause.
    private bool Covers(StandingAlert sent, string channel, string key) =>
        sent.Channel == channel && (AlertKeys.Covers(sent.Key, key) || Explains(channel, sent.Key, key));

    private bool Explains(string channel, string sent, string key) =>
        config.Find(channel) is { IsForPeople: true } && AlertKeys.Explains(sent, key);

    private void End(string key, EventRecord happened)
    {
        foreach (var standing in _standing.Values.Where(alert => AlertKeys.Ends(key, alert.Key)).ToArray())
        {
            var wait = AlertKeys.MayFlap(key) ? WaitOf(standing, happened.Time) : TimeSpan.Zero;
            if (wait > TimeSpan.Zero) _settling.TryAdd((standing.Channel, standing.Key), (happened, happened.Time + wait));
            else End(standing, happened);
            _ends[(standing.Channel, standing.Key)] = happened.Time;
        }
    }

    // How long a problem must be over before that is reported.
    private TimeSpan WaitOf(StandingAlert standing, DateTimeOffset now)
    {
        var disk = AlertKeys.DiskOf(standing.Key);
        if (disk is not null && _freedDisks.Contains(disk)) return TimeSpan.Zero;
        var comesBack = _ends.TryGetValue((standing.Channel, standing.Key), out var last) && now - last < Settling;
        return comesBack ? Settling : disk is not null ? SettlingOfDisk : TimeSpan.Zero;
    }

    private void Settle(Func<string, DateTimeOffset, bool> isOver)
    {
        foreach (var ((channel, key), (end, due)) in _settling.Where(one => isOver(one.Key.Key, one.Value.Due)).ToArray())
        {
            _settling.Remove((channel, key));
            if (_standing.TryGetValue((channel, key), out var standing)) End(standing, end);
        }
    }

    private void End(StandingAlert standing, EventRecord happened)
    {
        Put(standing with { SentAt = null });
        // Another job still fails because the disk is full.
        if (AlertKeys.DiskOf(standing.Key) is { } disk && _standing.Values.Any(other => other.Channel == standing.Channel && AlertKeys.DiskOf(other.Key) == disk)) return;
        // The last of the problems with one cause reports their end.
        if (_standing.Values.Any(other => other.Channel == standing.Channel
            && (Explains(other.Channel, other.Key, standing.Key) || Explains(other.Channel, standing.Key, other.Key)))) return;
        var rule = config.Rules.FirstOrDefault(one => one.To.Contains(standing.Channel) && (one.Events.Count == 0 || one.Events.Contains(AlertKeys.NameOf(standing.Key))) && (one.Jobs.Count == 0 || (happened.Job is { } job && one.Jobs.Contains(job))));
        if (rule is { Resolved: true } && config.Find(standing.Channel) is not null) Add(standing.Channel, rule, happened.Time, new AlertItem(AlertItem.Resolved, happened, standing.Since, standing.Quiet));
    }

    private void Put(StandingAlert alert)
    {
        _changed[(alert.Channel, alert.Key)] = alert;
        if (alert.SentAt is null) _standing.Remove((alert.Channel, alert.Key));
        else _standing[(alert.Channel, alert.Key)] = alert;
    }

    private void Add(string channel, AlertRule rule, DateTimeOffset now, AlertItem item) =>
        _messages.Add(new NewMessage(channel, JsonSerializer.Serialize(item, AlertJson.Default.AlertItem), Due(channel, rule.Digest, now)));

    private DateTimeOffset Due(string channel, DigestRule digest, DateTimeOffset now)
    {
        if (digest.UntilMorning) return NextMorning(now);
        if (digest.Every is not { } time) return now;
        // Everything that happens before a digest is sent is part of it.
        if (_digests.TryGetValue((channel, digest), out var due) && due > now && due <= now + time) return due;
        return _digests[(channel, digest)] = now + time;
    }

    private DateTimeOffset NextMorning(DateTimeOffset now)
    {
        var local = TimeZoneInfo.ConvertTime(now, zone);
        var day = local.Hour < Morning ? local.Date : local.Date.AddDays(1);
        var morning = day.AddHours(Morning);
        // If there is no such time because of daylight saving, the digest is sent an hour later.
        if (zone.IsInvalidTime(morning)) morning = morning.AddHours(1);
        return new DateTimeOffset(morning, zone.GetUtcOffset(morning));
    }
}
