using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds files that are new or changed since a run made its plan, so that they are copied while large ones are: those can take hours, and no other run can change the store
/// meanwhile. All other changes wait for the next run, which looks at these files again.
/// </summary>
/// <param name="state">The state.</param>
/// <param name="request">The run.</param>
/// <param name="pair">What is recorded of its stores.</param>
/// <param name="records">The record of the transfer, which begins with the first file of the plan.</param>
/// <param name="time">The clock.</param>
internal sealed class LateFiles(IStateDb state, RunRequest request, SyncPair? pair, DestinationRecords records, TimeProvider time)
{
    // Larger ones would hold up others in turn.
    private const long MaxSize = 64 << 20;

    private const int SettledSeconds = 60;

    // No plan has as many operations.
    private const long FirstNumber = 1L << 40;
    private readonly HashSet<TreePath> _seen = [];
    private readonly PlanSum _found = new();
    private long _count;

    /// <summary>What the plan does without the state knowing it; null if it was stored before it was applied.</summary>
    public StreamedNames? Streamed { get; init; }

    /// <summary>Counts of what was found.</summary>
    public Tally Tally => _found.ToTally();

    /// <summary>Returns the operations that copy the files that were found since the last call, after those that make their directories.</summary>
    public async ValueTask<IReadOnlyList<Operation>> FindAsync(CancellationToken cancellation)
    {
        if (pair is null || !records.IsOpen || request.FindChanges is not { } find || await find(cancellation) is not { Scope.Items: { } items } changes) return [];
        try
        {
            // Before the destination is examined: what the plan creates meanwhile would be found in neither.
            var isPlanned = Streamed?.Capture();
            var late = new List<ScopeItem>();
            foreach (var item in items.Where(item => _seen.Add(item.Path)))
                if (await request.Destination.StatAsync(item.Path, cancellation) is not { } copy || (request.KeepsVersions && copy.IsFile)) late.Add(item);
            if (late.Count == 0) return [];
            var saved = await FindSavedAsync(items, cancellation);
            return await PlanAsync(changes with { Scope = Scope.Of(late).WithParents() },
                entry => IsSmall(entry) && isPlanned?.Invoke(entry) != true && (entry.IsDirectory || !BusyGitDirectories.NamesObjects(entry.Path))
                    && saved[(entry.Inode, entry.Btime)].All(path => path == entry.Path), cancellation);
        }
        // The next run finds them again, and reports what is wrong.
        catch (StoreException) { return []; }
    }

    /// <summary>Returns the operations that copy the objects and packed references which some git repositories have got since the scan.</summary>
    public async ValueTask<IReadOnlyList<Operation>> FindGitObjectsAsync(BusyGitDirectories git, CancellationToken cancellation)
    {
        if (pair is null || request is not { IsBackup: true, Claim: null, Source: { } source }) return [];
        var (found, (directories, packed)) = (new List<ScopeItem>(), git.Take());
        try
        {
            foreach (var objects in directories)
                if (await source.StatAsync(objects.Parent.Child("HEAD"u8), cancellation) is { IsFile: true }) found.Add(new ScopeItem(objects, true));
            if (found.Count == 0) return [];
            found.AddRange(packed.Select(one => new ScopeItem(one.File, false)).Distinct());
            var copies = await PlanAsync(request with { Scope = Scope.Of(found) },
                entry => (entry.IsDirectory || entry.Links == 1) && !entry.Path.Name.StartsWith("tmp_"u8), cancellation);
            // Git prefers the file of a reference to its packed state, so the saved file must leave the snapshot.
            var saved = copies.Select(copy => copy.Path).ToHashSet();
            var outdated = packed.Where(one => saved.Contains(one.File) && one.Branch.Baseline is { GoneAt: 0 })
                .Select(one => one.Branch with { Seq = FirstNumber + _count++, Kind = OperationKind.Vacate, Source = null, Reason = "packed by git" }).ToList();
            outdated.ForEach(_found.Add);
            return [.. copies, .. outdated];
        }
        // The next run finds them again, and reports what is wrong.
        catch (StoreException) { return []; }
    }

    /// <summary>Returns the operations that copy the files which were renamed during or after the scan.</summary>
    /// <param name="vanished">The operations whose files were gone.</param>
    /// <param name="unseen">Saved entries that the scan did not find in a directory that was changing.</param>
    /// <param name="isSaved">Whether the snapshot has a file under another name. A copy would keep the next run from repeating the rename.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<IReadOnlyList<Operation>> FindRenamedAsync(IEnumerable<Operation> vanished, IEnumerable<Entry> unseen, Predicate<Entry> isSaved, CancellationToken cancellation)
    {
        if (pair is null || request is not { IsBackup: true, Claim: null, Source: { } source }) return [];
        var began = request.Run.Started.ToUnixTimeSeconds() * 1_000_000_000;
        Entry[] files = [.. vanished.Where(one => one.Kind is OperationKind.Create or OperationKind.Replace).Select(one => one.Source!), .. unseen.Where(file => file.IsFile && Maildir.IsMail(file.Path))];
        files = Array.FindAll(files, file => !isSaved(file));
        try
        {
            // A watcher reports the new names to the run after this one.
            var isAnywhere = request.Scope.IsAll && await files.Where(file => !Maildir.IsMail(file.Path)).ToAsyncEnumerable().AnyAsync(MayHaveMovedAsync, cancellation);
            // A new mail that was renamed before the scan has left no trace but its name among those.
            var pending = request.Scope.IsAll || request.IsBehind?.Invoke() != true ? [] : request.Missed?.FindPending()?.Items?.Where(item => Maildir.IsMail(item.Path)).ToList() ?? [];
            var saved = pending.Count == 0 ? null : await FindSavedAsync(pending, cancellation);
            var scope = isAnywhere ? Scope.All : Scope.Of(files.Where(file => Maildir.IsMail(file.Path)).Select(mail => new ScopeItem(mail.Path.Parent.Parent.Child("cur"u8), true)).Concat(pending).Distinct());
            var (contents, inodes) = (files.Select(file => (file.Size, file.Mtime)).ToHashSet(), files.Select(file => (file.Inode, file.Btime)).ToHashSet());
            // What was there when a full run began belongs into its snapshot, whatever its size.
            return scope.Items is [] ? [] : await PlanAsync(request with { Scope = scope }, entry => entry.IsDirectory || ((entry.Links > 1 || !isSaved(entry))
                && (((request.Scope.IsAll || entry.Btime == 0) && contents.Contains((entry.Size, entry.Mtime)))
                    || (entry.Btime != 0 && ((entry.Btime < began && (request.Scope.IsAll || saved?.Contains((entry.Inode, entry.Btime)) == false)) || inodes.Contains((entry.Inode, entry.Btime)))))), cancellation);
        }
        // The next run finds them again, and reports what is wrong.
        catch (StoreException) { return []; }

        // A young file that has left its directory was mostly a temporary one, and is not worth another scan.
        async ValueTask<bool> MayHaveMovedAsync(Entry file, CancellationToken token) =>
            (file.Btime == 0 ? file.Mtime : Math.Min(file.Mtime, file.Btime)) < began - (SettledSeconds * 1_000_000_000L)
            || await source.StatAsync(file.Path.Parent, token) is null;
    }

    // The saved files under some reported names and those of the run. A copy of a renamed one would keep the next run from repeating the rename.
    private ValueTask<ILookup<(ulong Inode, long Btime), TreePath>> FindSavedAsync(IEnumerable<ScopeItem> reported, CancellationToken cancellation) =>
        state.Baselines.ReadAsync(pair!, Scope.Of(reported.Concat(request.Scope.Items ?? []).Select(item => item with { Deep = false })), cancellation)
            .Where(row => request.DetectsRenames && row is { GoneAt: 0, Btime: not 0 })
            .ToLookupAsync(row => (row.Source.Inode, row.Btime), row => row.Path, null, cancellation);

    private async ValueTask<IReadOnlyList<Operation>> PlanAsync(
        RunRequest changes, Predicate<Entry> isWanted, CancellationToken cancellation)
    {
        var mounts = await state.Baselines.MountsAsync(pair!, cancellation);
        var builder = new PlanBuilder(state, changes, pair, new ChangeInspector(changes, changes.CommonFidelity, time), new TopLevels(), [], new SourceFileSystems(mounts.Select(mount => mount.Path)));
        var (operations, directories) = (new List<Operation>(), new HashSet<TreePath>());
        await foreach (var chunk in builder.BuildAsync(cancellation))
        {
            foreach (var operation in chunk.Where(operation => IsNew(operation) || IsChange(operation)).OrderBy(operation => operation.Kind != OperationKind.MakeDirectory))
            {
                if (!isWanted(operation.Source!)) continue;
                var parent = operation.Path.Parent;
                if (!directories.Contains(parent) && await request.Destination.StatAsync(parent, cancellation) is not { IsDirectory: true }) continue;
                if (await state.Runs.IsPendingAsync(request.Run.Id, operation, cancellation)) continue;
                // Each run keeps one version of a file, and the plan may have created it since it was examined.
                if (!operation.IsOfDirectory && await state.Runs.HasOperationAsync(request.Run.Id, operation.Path, cancellation)) continue;
                directories.Add(operation.Kind == OperationKind.MakeDirectory ? operation.Path : parent);
                operations.Add(operation with { Seq = FirstNumber + _count++ });
                _found.Add(operation);
                // They are unknown while the plan is still being made.
                if (request.Progress.TotalOperations > 0) (request.Progress.TotalOperations, request.Progress.TotalBytes) = (request.Progress.TotalOperations + 1, request.Progress.TotalBytes + operation.Bytes);
            }
        }
        return operations;
    }

    // What is replaced becomes a version, so no guard can refuse it. A copy that somebody else changed waits for the next run, which reports that.
    private bool IsChange(Operation operation) =>
        request.KeepsVersions && operation is { Kind: OperationKind.Replace, Source: { IsFile: true, Links: 1 }, Destination: { IsFile: true, Links: 1 } copy, Baseline: { IsDamaged: false, IsUnfinished: false } known }
        && known.Destination == Stamp.Of(copy);

    private static bool IsNew(Operation operation) =>
        operation.Kind == OperationKind.MakeDirectory || operation is { Kind: OperationKind.Create, CompareContent: false, From: null }
        // The copy of a deleted directory stays, but the snapshot lacks it until it is recorded as being back.
        || operation is { Kind: OperationKind.Adopt or OperationKind.FinishDirectory, Source.IsDirectory: true, Baseline.GoneAt: > 0 };

    private static bool IsSmall(Entry entry) => entry.IsDirectory || entry is { Links: 1, Size: <= MaxSize };
}
