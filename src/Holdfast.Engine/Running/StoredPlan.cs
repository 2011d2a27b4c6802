using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>The operations of a run that are stored before they are applied: pairs them, counts them and returns them in order.</summary>
internal sealed class StoredPlan(IStateDb state, RunRequest request, SyncPair? pair)
{
    private const int ChunkSize = 1000;
    private readonly InMemoryPlan _small = new();
    private readonly HashSet<TreePath> _kindChanges = [];
    private PlanSum _sum = new();
    private PlanSum _approved = new();

    /// <summary>What the plan does to each top-level directory of the destination.</summary>
    public TopLevels TopLevels { get; } = new();

    /// <summary>Directories whose file systems are gone for good, as somebody confirmed: removals below them are approved.</summary>
    public IReadOnlyList<TreePath> ApprovedMounts { get; set; } = [];

    /// <summary>Files that are removed without having been approved, with their bytes; counted by <see cref="CountAsync"/>.</summary>
    public (long Files, long Bytes) Removed => (_sum.RemovedFiles - _approved.RemovedFiles, _sum.RemovedBytes - _approved.RemovedBytes);

    /// <summary>The same of files that the source no longer has, and that stay in the destination.</summary>
    public (long Files, long Bytes) Vanished =>
        (_sum.VanishedFiles - _approved.VanishedFiles, _sum.VanishedBytes - _approved.VanishedBytes);

    /// <summary>The objects of git among both.</summary>
    public PackedObjects Packed { get; private set; } = new();

    /// <summary>Adds operations to the plan.</summary>
    public async ValueTask AddAsync(IReadOnlyList<Operation> operations, CancellationToken cancellation)
    {
        if (operations.Count == 0) return;
        _small.Add(operations);
        foreach (var operation in operations) if (operation.IsUnpaired) _kindChanges.Add(operation.Path);
        if (!_small.MayPair) foreach (var operation in operations) Count(operation);
        await state.Runs.AddPlanAsync(request.Run.Id, operations, cancellation);
    }

    /// <summary>Whether a name, or one above it, is a directory on one side and a file or link on the other: the old one must make way for the new one.</summary>
    public bool ChangesKind(TreePath path)
    {
        if (_kindChanges.Count == 0) return false;
        for (var above = path; !above.IsRoot; above = above.Parent) if (_kindChanges.Contains(above)) return true;
        return false;
    }

    /// <summary>Whether somebody has approved that a name is removed.</summary>
    public bool IsApproved(TreePath path) => ApprovedMounts.Any(mount => path.IsIn(mount));

    /// <summary>Adds to a plan that is applied later what sets the times of the directories it changes: those of its own run were set then.</summary>
    public async Task FinishDirectoriesAsync(CancellationToken cancellation)
    {
        var paths = new HashSet<TreePath>();
        await foreach (var operation in state.Runs.PendingAsync(request.Run.Id, cancellation))
        {
            if (!operation.Touches || operation.Kind is OperationKind.SetMetadata or OperationKind.FinishDirectory) continue;
            paths.Add(operation.Path);
            if (paths.Count >= ChunkSize) await FinishAsync();
        }
        await FinishAsync();

        async Task FinishAsync()
        {
            if (await TouchedDirectoriesAsync(paths, cancellation) is { Count: > 0 } directories) await state.Runs.RenameAsync(request.Run.Id, [], directories, cancellation);
            paths.Clear();
        }
    }

    /// <summary>Copies a file with several names once, and makes links of its other names, if the destination has hard links.</summary>
    public async Task LinkAsync(CancellationToken cancellation)
    {
        if (!_small.MayPair || !request.KeepsHardLinks) return;
        foreach (var some in (await state.Runs.LinkAsync(request.Run.Id, cancellation)).Chunk(ChunkSize))
            await state.Runs.RenameAsync(request.Run.Id, [], await TouchedDirectoriesAsync(some, cancellation), cancellation);
    }

    /// <summary>Makes renames of what vanished under one name and appeared under another, where it is proven that it is the same file.</summary>
    /// <param name="inspector">Compares the files.</param>
    /// <param name="isSameSource">Whether the source is on the file system it was on when it was recorded.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public async Task RenameAsync(ChangeInspector inspector, bool isSameSource, CancellationToken cancellation)
    {
        if (!_small.MayPair) return;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Math.Clamp(Environment.ProcessorCount, 2, 8), CancellationToken = cancellation };
        foreach (var some in (await state.Runs.FindRenamesAsync(request.Run.Id, cancellation)).Chunk(ChunkSize))
        {
            var operations = await state.Runs.GetAsync(request.Run.Id, [.. some.SelectMany(found => new[] { found.Created, found.Removed })], cancellation);
            var proven = new bool[some.Length];
            await Parallel.ForAsync(0, some.Length, parallel, async (index, token) =>
                proven[index] = await CanMoveAsync(operations[(2 * index) + 1].Destination!, token) && await inspector.IsRenamedAsync(operations[(2 * index) + 1].Baseline!, operations[2 * index].Source!, isSameSource, token));
            (Operation Created, Operation Removed)[] renames = [.. Enumerable.Range(0, some.Length).Where(index => proven[index]).Select(index => (WithSize(operations[2 * index], operations[(2 * index) + 1]), operations[(2 * index) + 1]))];
            await state.Runs.RenameAsync(request.Run.Id, renames, await TouchedDirectoriesAsync(renames.Where(rename => rename.Removed.Kind == OperationKind.Vacate).Select(rename => rename.Removed.Path), cancellation), cancellation);
        }
    }

    // Documents that are exported have no size before they are read.
    private static Operation WithSize(Operation created, Operation removed) => created with { Source = created.Source! with { Size = removed.Baseline!.Size } };

    /// <summary>
    /// Operations that set the times of directories in which files are renamed or become links. The planner does so only where it changes files, and these
    /// would have stayed.
    /// </summary>
    private async Task<List<Operation>> TouchedDirectoriesAsync(IEnumerable<TreePath> files, CancellationToken cancellation)
    {
        var directories = new List<Operation>();
        foreach (var path in files.Select(file => file.Parent).Distinct())
        {
            if (await request.Source!.LookAsync(path, cancellation) is not { IsDirectory: true } source || await request.Destination.LookAsync(path, cancellation) is not { IsDirectory: true } there) continue;
            if (MetadataDiff.WhenTouched(source, there, request.CommonFidelity) is var parts and not MetadataParts.None)
                directories.Add(new Operation { Kind = OperationKind.FinishDirectory, Path = path, Source = source, Destination = there, Metadata = Metadata.Of(source, parts), Reason = MetadataDiff.Describe(parts) });
        }
        return directories;
    }

    private async ValueTask<bool> CanMoveAsync(Entry entry, CancellationToken cancellation) =>
        request.Destination.GetCapability<IMovingStore>() is { } store && await store.CanMoveAsync(entry, cancellation);

    /// <summary>The operations that are still to be applied, in the order of application.</summary>
    public IAsyncEnumerable<Operation> PendingAsync(CancellationToken cancellation) =>
        _small.IsWhole ? _small.InOrder().ToAsyncEnumerable() : state.Runs.PendingAsync(request.Run.Id, cancellation);

    /// <summary>Computes the digest of the stored operations: what somebody approves is what will be applied.</summary>
    public async Task<string> DigestAsync(CancellationToken cancellation)
    {
        using var digest = new PlanDigest();
        await foreach (var operation in state.Runs.PendingAsync(request.Run.Id, cancellation)) digest.Add(operation);
        return digest.Finish();
    }

    /// <summary>Counts the operations.</summary>
    public async Task<PlanSum> CountAsync(CancellationToken cancellation)
    {
        if (_small.MayPair)
        {
            // Pairing changed operations in the state, so they are counted there.
            (_sum, _approved, Packed) = (new PlanSum(), new PlanSum(), new PackedObjects());
            TopLevels.ForgetPlan();
            await foreach (var operation in state.Runs.PendingAsync(request.Run.Id, cancellation)) Count(operation);
        }
        if (!request.Scope.IsAll) await CountTopLevelsAsync(cancellation);
        return _sum;
    }

    private void Count(Operation operation)
    {
        _sum.Add(operation);
        var removes = operation.Kind is OperationKind.Remove or OperationKind.RemoveDirectory or OperationKind.Vacate;
        if (removes && IsApproved(operation.Path)) _approved.Add(operation);
        else
        {
            TopLevels.Plans(operation);
            Packed.Add(operation);
        }
    }

    // A run over a few names saw only those. How many files their top-level directories hold is in the baseline.
    private async ValueTask CountTopLevelsAsync(CancellationToken cancellation)
    {
        if (pair is null) return;
        foreach (var top in TopLevels.Shrinking)
        {
            var files = 0L;
            await foreach (var row in state.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(top, true)]), cancellation)) files += row.IsDirectory ? 0 : 1;
            TopLevels.Holds(top, files);
        }
    }
}
