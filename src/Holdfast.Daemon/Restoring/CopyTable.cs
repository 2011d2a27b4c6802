using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Diffing;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Where one name stands: each store once, with what is recorded of its content.</summary>
internal sealed class CopyTable(TreePath path)
{
    private readonly Dictionary<string, CopyRow> _rows = new(StringComparer.Ordinal);
    private readonly HashSet<string> _verified = new(StringComparer.Ordinal);

    public IEnumerable<CopyRow> Rows => _rows.Values;

    public IReadOnlyCollection<string> Stores => _rows.Keys;

    /// <summary>Looks whether a store has it.</summary>
    public async ValueTask LookAsync(string name, OpenStores stores, CancellationToken cancellation)
    {
        if (_rows.ContainsKey(name)) return;
        var (store, problem) = await stores.FindAsync(name, cancellation);
        if (store is null)
        {
            _rows[name] = Unknown(name, problem?.Message);
            return;
        }
        try
        {
            var entry = await store.StatAsync(path, cancellation);
            _rows[name] = entry is null ? new CopyRow { Store = name, Path = Text(path), PathB64 = Base64(path), State = "absent" }
                : new CopyRow { Store = name, Path = Text(path), PathB64 = Base64(path), State = "present", Bytes = entry.IsFile ? entry.Size : null, Modified = Moment(entry.Mtime), Message = Described(entry) };
        }
        catch (StoreException e)
        {
            _rows[name] = Unknown(name, e.Message);
        }
    }

    /// <summary>The row of a store that cannot be looked at.</summary>
    public CopyRow Unknown(string store, string? cause) =>
        new() { Store = store, Path = Text(path), PathB64 = Base64(path), State = "unknown", Message = cause };

    /// <summary>Adds what a job's baseline knows of the contents, as far as they are still what was agreed on.</summary>
    public void Agreed(JobConfig job, string destination, SinglePathPlan plan)
    {
        foreach (var change in plan.Changes)
        {
            if (change.Baseline is not { Hash: { } hash } row) continue;
            if (job.From is { } source && IsRecorded(change.SourceState, row.Source, change.Source)) Vouch(source, hash, row.VerifiedAt);
            if (!row.IsDamaged && IsRecorded(change.DestinationState, row.Destination, change.Destination)) Vouch(destination, hash, row.VerifiedAt);
        }
    }

    /// <summary>Versions the trash keeps.</summary>
    /// <param name="history">What runs did to the name.</param>
    /// <param name="origin">The store that it is restored to; null for the one that keeps it.</param>
    public static IEnumerable<CopyRow> Kept(IEnumerable<(RunRecord Run, Outcome Outcome)> history, string? origin = null) =>
        from one in history
        where one.Outcome.TrashPath is not null
        let was = one.Outcome.Before ?? one.Outcome.Operation.Destination
        let recorded = one.Outcome.Operation.Baseline is { } row && (was is null || row.IsCopy(was)) ? row.Hash : null
        let until = one.Outcome.Operation.Baseline is { GoneAt: > 0 } gone ? DateTimeOffset.FromUnixTimeSeconds(gone.GoneAt) : one.Run.Started
        select new CopyRow
        {
            Store = one.Run.Destination,
            Path = Text(one.Outcome.Operation.Path),
            PathB64 = Base64(one.Outcome.Operation.Path),
            State = "trash",
            Bytes = was is { IsFile: true } ? was.Size : null,
            Modified = was is null ? null : Moment(was.Mtime),
            Until = until,
            Run = one.Run.Id,
            Job = one.Run.Job,
            Hash = recorded is { Kind: HashKind.Sha256 } hash ? Convert.ToHexStringLower(hash.Value.Span) : null,
            Message = $"replaced or removed by run {one.Run.Id} ({one.Run.Job}); restore it with: {RestoreCommand(one.Run, until, Text(one.Outcome.Operation.Path), origin)}",
        };

    // A version was in place until the run that replaced it began, or the source lost it. Moments are told apart by whole seconds.
    private static string RestoreCommand(RunRecord run, DateTimeOffset until, string path, string? origin) => origin is null || origin == run.Destination
        ? $"holdfast restore {ShellWord.Of($"{run.Destination}:{path}")} --at {Utc(run.Started.AddSeconds(-1))}"
        : $"holdfast restore {ShellWord.Of($"{origin}:{path}")} --from {ShellWord.Of(run.Destination)} --at {Utc(until.AddSeconds(-1))}";

    private static string Utc(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);

    private void Vouch(string store, ContentHash hash, long verified)
    {
        if (!_rows.TryGetValue(store, out var row) || row.State != "present") return;
        _rows[store] = row with
        {
            Hash = hash.Kind == HashKind.Sha256 ? Convert.ToHexStringLower(hash.Value.Span) : row.Hash,
            Message = verified <= 0 || !_verified.Add(store) ? row.Message : string.Create(CultureInfo.InvariantCulture, $"{row.Message}; content verified {DateTimeOffset.FromUnixTimeSeconds(verified):yyyy-MM-dd HH:mm} UTC"),
        };
    }

    // Another object, such as an earlier content that was restored, can have the same size and date.
    private static bool IsRecorded(SideState state, in Stamp stamp, Entry? entry) =>
        state == SideState.Same || (state is SideState.Suspect or SideState.Metadata && entry is not null && !Differ.IsOther(stamp, entry));

    private static string Described(Entry entry) =>
        $"{entry.Kind switch { EntryKind.File => "file", EntryKind.Directory => "directory", EntryKind.Symlink => $"link to {TreePath.Show(entry.Target.Span)}", _ => "device, socket or FIFO" }}, owner {entry.Uid}:{entry.Gid}, mode {Convert.ToString(entry.Mode, 8)}";

    private static DateTimeOffset Moment(long nanoseconds) => DateTimeOffset.UnixEpoch.AddTicks(nanoseconds / 100);

    private static string? Base64(TreePath path) => path.Utf8 is null ? Convert.ToBase64String(path.Bytes) : null;

    private static string Text(TreePath path) => path.Utf8 ?? path.ToString();
}
