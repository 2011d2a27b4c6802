using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>
/// Merges a tree into another one. Where both have different files of one name, the second is kept beside the first (see <see cref="ConflictName"/>). What was
/// merged is recorded, so that a further merge takes over what was changed since, and an interrupted one goes on.
/// </summary>
/// <param name="record">Where that is recorded.</param>
/// <param name="nextId">Makes ids of runs.</param>
/// <param name="time">The clock.</param>
internal sealed class TreeMerge(IStateDb record, Func<string> nextId, TimeProvider time)
{
    /// <summary>The name under which merges are recorded.</summary>
    public const string Kind = "migrate";

    /// <summary>Merges, or only plans it.</summary>
    /// <param name="from">The tree that is read.</param>
    /// <param name="to">The tree that gets what it lacks.</param>
    /// <param name="before">What was recorded of both before they were opened.</param>
    /// <param name="planOnly">Whether nothing is changed.</param>
    /// <param name="begun">Told of each run as it begins.</param>
    /// <param name="met">Told of files that are kept beside others of the same name, with the name they get; null as long as that is not known.</param>
    /// <param name="cancellation">Ends it between two operations.</param>
    /// <returns>The runs; a second one when files were kept beside others.</returns>
    /// <exception cref="StoreException">A tree cannot be read or written.</exception>
    public async Task<IReadOnlyList<RunRecord>> RunAsync(IStore from, IStore to, StoresBefore before, bool planOnly, Action<RunRecord, RunProgress>? begun, Action<TreePath, TreePath?>? met, CancellationToken cancellation)
    {
        var first = await CopyAsync(Kind, from, to, before, planOnly, begun, planOnly && met is not null ? path => met(path, null) : null, cancellation);
        if (first.State is not (RunState.Succeeded or RunState.Partial)) return [first];
        var conflicts = await ConflictsAsync(from, to, cancellation);
        if (conflicts.Count == 0) return [first];
        var second = await CopyAsync($"{Kind}-conflicts", new ConflictStore(from, conflicts), to, await StoresBefore.ReadAsync(record.Stores, cancellation), planOnly, begun, null, cancellation);
        if (second.Tally.Touching == 0) return [first];
        foreach (var (shown, original) in conflicts.Where(one => one.Shown.Path != one.Original.Path && one.Shown.Path.Parent == one.Original.Path.Parent)) met?.Invoke(original.Path, shown.Path);
        return [first, second];
    }

    private async Task<RunRecord> CopyAsync(string job, IStore from, IStore to, StoresBefore before, bool planOnly, Action<RunRecord, RunProgress>? begun, Action<TreePath>? met, CancellationToken cancellation)
    {
        var request = new RunRequest
        {
            Run = new RunRecord { Id = nextId(), Job = Kind, Kind = Kind, Source = from.Facts.Name, Destination = to.Facts.Name, Started = time.GetUtcNow() },
            BaselineJob = $"{job}:{from.Facts.Location}",
            Source = from,
            Destination = to,
            Before = before,
            Planner = new MergePlanner(Fidelity.Common(from.Facts.Fidelity, to.Facts.Fidelity), met),
            Filters = new FilterSet([FilterRule.Parse("- .holdfast/", "")]),
            Guards = new GuardRules { MaxOverwrite = MassLimit.None, MaxDelete = MassLimit.None },
            Verify = VerifyRule.Readback,
            MayBeEmpty = true,
            PlanOnly = planOnly,
        };
        begun?.Invoke(request.Run, request.Progress);
        return await new SyncEngine(record, time).RunAsync(request, cancellation);
    }

    // What was carried or found equal is recorded. Of everything else the other tree has something different under the same name.
    private async Task<IReadOnlyList<(Entry Shown, Entry Original)>> ConflictsAsync(IStore from, IStore to, CancellationToken cancellation)
    {
        var conflicts = new List<(Entry Shown, Entry Original)>();
        var above = new Stack<Entry>();
        var pair = await record.Baselines.FindPairAsync($"{Kind}:{from.Facts.Location}", to.Facts.Uuid, cancellation);
        await using var rows = (pair is null ? AsyncEnumerable.Empty<BaselineEntry>() : record.Baselines.ReadAsync(pair, Scope.All, cancellation)).GetAsyncEnumerator(cancellation);
        var row = await rows.MoveNextAsync() ? rows.Current : null;
        (TreePath Old, TreePath New)? renamed = null;
        await foreach (var entry in from.ListAsync(new ListRequest(Scope.All, new FilterSet([FilterRule.Parse("- .holdfast/", "")])), cancellation))
        {
            while (row is not null && CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory) < 0) row = await rows.MoveNextAsync() ? rows.Current : null;
            while (above.TryPeek(out var last) && !entry.Path.IsBelow(last.Path)) above.Pop();
            if (renamed is { } moved && entry.Path.IsBelow(moved.Old))
            {
                conflicts.Add((entry with { Path = TreePath.FromBytes([.. moved.New.Bytes, .. entry.Path.Bytes[moved.Old.Bytes.Length..]]), Links = 1 }, entry));
                continue;
            }
            var isRecorded = row is not null && row.Path == entry.Path && row.IsDirectory == entry.IsDirectory && (entry.IsDirectory || IsCarried(row, entry));
            if (!isRecorded && entry.Kind != EntryKind.Special && await to.StatAsync(entry.Path, cancellation) is { } other && !(entry.IsDirectory && other.IsDirectory) && !IsBehind(row, entry, other))
            {
                var name = ConflictName.Of(entry);
                conflicts.AddRange(above.Select(directory => (directory, directory)));
                conflicts.Add((entry with { Path = name, Links = 1 }, entry));
                if (entry.IsDirectory) renamed = (entry.Path, name);
            }
            if (entry.IsDirectory) above.Push(entry);
        }
        return conflicts;
    }

    private static bool IsCarried(BaselineEntry row, Entry entry) => row.Size == entry.Size && row.Source.Mtime == entry.Mtime && row.Source.Inode == entry.Inode;

    // Written to while it was merged: the next merge brings the rest.
    private static bool IsBehind(BaselineEntry? row, Entry entry, Entry other) =>
        row is not null && row.Path == entry.Path && !row.IsDirectory && row.Size == other.Size && row.Destination.Mtime == other.Mtime && row.Destination.Inode == other.Inode;
}
