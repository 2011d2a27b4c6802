using System.Globalization;
using System.Runtime.CompilerServices;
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

    /// <summary>The options that name the backup, if it is read without a configuration; otherwise null.</summary>
    public string? BackupArguments { get; init; }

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
                : new CopyRow { Store = name, Path = Text(path), PathB64 = Base64(path), State = "present", Bytes = entry.IsFile ? entry.Size : null, Modified = FileTimes.ToTime(entry.Mtime), Message = Described(entry) };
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
    /// <param name="records">The records of a store, by its name.</param>
    /// <param name="origin">The source, if it lacks the name and so can get a version back; otherwise null.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<List<CopyRow>> KeptAsync(
        IEnumerable<(RunRecord Run, Outcome Outcome)> history,
        Func<string, IStateDb> records,
        string? origin,
        CancellationToken cancellation)
    {
        var (rows, states) = (new List<CopyRow>(), new Dictionary<(string?, TreePath), List<(SyncPair, SavedState)>>());
        foreach (var (run, outcome) in history.Where(one => one.Outcome.TrashPath is not null))
        {
            var (name, row, state) = (outcome.Operation.Path, outcome.Operation.Baseline, records(run.Destination));
            var was = outcome.Before ?? outcome.Operation.Destination;
            var saved = row is not null && (was is null || row.IsCopy(was)) ? row : null;
            var until = row is { GoneAt: > 0 } ? DateTimeOffset.FromUnixTimeSeconds(row.GoneAt) : run.Started;
            if (!states.TryGetValue((run.DestinationUuid, name), out var known))
                states[(run.DestinationUuid, name)] = known = await StatesAsync(state, run, name, cancellation);
            var snapshot = saved is null ? null : await FindSnapshotAsync(state, known, saved, cancellation);
            var command = RestoreCommand(run, snapshot, until, Text(name), origin);
            rows.Add(new CopyRow
            {
                Store = run.Destination,
                Path = Text(name),
                PathB64 = Base64(name),
                State = "trash",
                Bytes = was is { IsFile: true } ? was.Size : null,
                Modified = was is null ? null : FileTimes.ToTime(was.Mtime),
                Until = until,
                Run = run.Id,
                Job = run.Job,
                Hash = saved?.Hash is { Kind: HashKind.Sha256 } hash ? Convert.ToHexStringLower(hash.Value.Span) : null,
                Message = $"replaced or removed by run {run.Id} ({run.Job}); restore it with: {command}",
            });
        }
        return rows;
    }

    /// <summary>Earlier versions that are in no trash: those in repositories, and those that the store has under other names.</summary>
    /// <param name="state">The records.</param>
    /// <param name="where">The name.</param>
    /// <param name="origin">As for <see cref="KeptAsync"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async IAsyncEnumerable<CopyRow> SavedAsync(
        IStateDb state, StorePath where, string? origin, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Of several versions with the size and time of the present file, that is the newest.
        var withPresent = new HashSet<long>();
        await foreach (var (copy, saved, snapshot) in new SavedVersions(state, where).ListAsync(cancellation))
        {
            var (row, modified) = (saved.Row, FileTimes.ToTime(saved.Row.Source.Mtime));
            var isPresent = _rows.GetValueOrDefault(copy.Destination) is { } shown && (shown.Modified, shown.Bytes ?? 0) == (modified, row.Size) && withPresent.Add(copy.Pair.Id);
            if (isPresent || !(copy.IsSeries || await IsElsewhereAsync(state, copy.Pair, row, cancellation))) continue;
            var next = await state.Snapshots.FindAsync(copy.Pair, saved.Until.ToString(CultureInfo.InvariantCulture), cancellation);
            yield return new CopyRow
            {
                Store = copy.Destination,
                Path = Text(row.Path),
                PathB64 = Base64(row.Path),
                State = "trash",
                Bytes = row.Kind == EntryKind.File ? row.Size : null,
                Modified = modified,
                Until = next?.Time,
                Run = next?.Run,
                Snapshot = snapshot.Number,
                Job = copy.Pair.Job,
                Hash = row.Hash is { Kind: HashKind.Sha256 } hash ? Convert.ToHexStringLower(hash.Value.Span) : null,
                Message = $"in snapshot {snapshot.Number} ({copy.Pair.Job}); restore it with: {RestoreCommand(copy.Destination, snapshot.Run, snapshot.Run, Text(row.Path), origin)}",
            };
        }
    }

    // The file was renamed away, or was deleted before its directory got this name.
    private async Task<bool> IsElsewhereAsync(IStateDb state, SyncPair pair, BaselineEntry row, CancellationToken cancellation) =>
        await state.Snapshots.FindPlacesAsync(pair, row, cancellation) is [var first, ..] places
        && (row.Path == path ? places.All(place => place.Name != path) : first is { Copy.GoneAt: > 0 } && first.Path != path);

    // The ended states of a name in the store that a run changed.
    private static async Task<List<(SyncPair, SavedState)>> StatesAsync(
        IStateDb state, RunRecord run, TreePath name, CancellationToken cancellation)
    {
        var (states, scope) = (new List<(SyncPair, SavedState)>(), Scope.Of([new ScopeItem(name, false)]));
        foreach (var copy in await state.Versions.CopiesToAsync(run.DestinationUuid ?? "", cancellation))
        {
            await foreach (var saved in state.Snapshots.ReadAllAsync(copy.Pair, scope, cancellation))
                if (saved.Until > 0 && saved.Row.Path == name) states.Add((copy.Pair, saved));
        }
        return states;
    }

    // The last snapshot that has a version.
    private static async Task<Snapshot?> FindSnapshotAsync(
        IStateDb state, List<(SyncPair, SavedState)> states, BaselineEntry version, CancellationToken cancellation)
    {
        foreach (var (pair, saved) in Enumerable.Reverse(states))
        {
            if ((saved.Row.Kind, saved.Row.Size, saved.Row.Source.Mtime) == (version.Kind, version.Size, version.Source.Mtime)
                && Equals(saved.Row.Hash, version.Hash)
                && await state.Snapshots.ListAsync(pair, saved.Until, 1, cancellation) is [var last]
                && saved.Spans(last.Number))
                return last;
        }
        return null;
    }

    // It replaces neither a copy nor newer work. Only what a restore has put aside goes back to its place.
    private string RestoreCommand(RunRecord run, Snapshot? snapshot, DateTimeOffset until, string path, string? origin)
    {
        // Without a snapshot: the version was in place until the run began, or the source lost it.
        return run.Kind == RunRecord.RestoreKind
            ? $"holdfast restore {ShellWord.Of($"{run.Destination}:{path}")} --at {Utc(run.Started.AddSeconds(-1))}"
            : RestoreCommand(run.Destination, snapshot?.Run ?? Utc(until.AddSeconds(-1)), snapshot?.Run ?? run.Id, path, origin);
    }

    private string RestoreCommand(string store, string at, string label, string path, string? origin) =>
        BackupArguments is { } backup ? $"holdfast restore {backup} {ShellWord.Of($"./{path}")} --at {at} --to ./restored-{label}"
        : origin is null || origin == store
            ? $"holdfast restore {ShellWord.Of($"{store}:{path}")} --at {at} --to ./restored-{label}"
            : $"holdfast restore {ShellWord.Of($"{origin}:{path}")} --from {ShellWord.Of(store)} --at {at}";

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

    private static string? Base64(TreePath path) => path.Utf8 is null ? Convert.ToBase64String(path.Bytes) : null;

    private static string Text(TreePath path) => path.Utf8 ?? path.ToString();
}
