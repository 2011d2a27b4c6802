using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Entries that a plan takes for deleted, although they have only moved to where its scan did not look.
/// A backup keeps them under their saved names, and the next run repeats the rename.
/// </summary>
internal sealed class MovingEntries
{
    private const int MaxListed = 10_000;
    private const int MaxRenamed = 100_000;

    private readonly HashSet<TreePath> _moved = [];

    // A deleted directory stays until what has left it is saved elsewhere.
    private readonly HashSet<TreePath> _above = [];
    private readonly HashSet<(ulong Inode, long Btime)> _identities = [];

    /// <summary>What the next run must look at again. The watcher may have reported these names before this run.</summary>
    public List<ScopeItem> Names { get; } = [];

    /// <summary>The number of files that stay.</summary>
    public long Files { get; private set; }

    /// <summary>Their size.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether nothing stays.</summary>
    public bool IsEmpty => _moved.Count == 0;

    /// <summary>Adds a saved entry, with all that is below it.</summary>
    public void Add(Entry entry)
    {
        _moved.Add(entry.Path);
        _above.UnionWith(entry.Path.AndAbove());
        if (entry.Btime != 0)
            _identities.Add((entry.Inode, entry.Btime));
    }

    /// <summary>The operations of a plan that take entries out of the snapshot.</summary>
    public static IAsyncEnumerable<Operation> GoneAsync(RunPlan plan, CancellationToken cancellation) =>
        plan.PendingAsync(cancellation).Where(one => one.Kind == OperationKind.Vacate);

    /// <summary>Whether an entry is one of them, or one that the plan has renamed, under whichever name.</summary>
    public bool Contains(Entry entry) =>
        _moved.Contains(entry.Path) || _identities.Contains((entry.Inode, entry.Btime));

    /// <summary>Takes an operation whose turn has come.</summary>
    /// <returns>False if it is left out.</returns>
    public bool Take(Operation operation)
    {
        if (operation is { Kind: OperationKind.Move, Source: { Btime: not 0 } file } && _identities.Count < MaxRenamed)
            _identities.Add((file.Inode, file.Btime));
        return !Drops(operation);
    }

    /// <summary>Adds those that are under names which the watcher has reported since the run began, and counts all.</summary>
    public async Task FindAsync(RunRequest request, RunPlan plan, CancellationToken cancellation)
    {
        if (
            request is { IsBackup: true, Claim: null, Scope.IsAll: false, Missed: not null }
            && await GoneAsync(plan, cancellation).AnyAsync(cancellation)
            && await ListPendingAsync(request, cancellation) is { Count: > 0 } found
        )
        {
            // With fewer hard links than before, one of its names was deleted.
            await AddAsync(
                plan,
                row =>
                    found.TryGetValue((row.Source.Inode, row.Btime), out var links)
                    && (row.IsDirectory || links >= row.Links),
                cancellation
            );
        }
        await CountAsync(plan, cancellation);
    }

    /// <summary>Adds the files that the run could not copy under their new names, because they had left those too.</summary>
    public async Task AddVanishedAsync(RunPlan plan, IEnumerable<Operation> vanished, CancellationToken cancellation)
    {
        var files = vanished
            .Select(operation => operation.Source)
            .Where(file => file is { IsFile: true, Btime: not 0 })
            .Select(file => (file!.Inode, file.Btime, file.Size, file.Mtime))
            .ToHashSet();
        if (files.Count == 0)
            return;
        await AddAsync(
            plan,
            row => files.Contains((row.Source.Inode, row.Btime, row.Size, row.Source.Mtime)),
            cancellation
        );
        await CountAsync(plan, cancellation);
    }

    private bool Drops(Operation operation) =>
        operation.Kind == OperationKind.Vacate
        && !IsEmpty
        && (_above.Contains(operation.Path) || operation.Path.AndAbove().Any(_moved.Contains));

    private async Task AddAsync(RunPlan plan, Predicate<BaselineEntry> hasMoved, CancellationToken cancellation)
    {
        await foreach (var operation in GoneAsync(plan, cancellation))
        {
            if (operation.Baseline is { } row && hasMoved(row))
                Add(row.AsSeen(row.Source) with { Btime = row.Btime });
        }
    }

    private async Task CountAsync(RunPlan plan, CancellationToken cancellation)
    {
        if (IsEmpty)
            return;
        (Files, Bytes) = (0, 0);
        Names.Clear();
        await foreach (var operation in GoneAsync(plan, cancellation).Where(Drops))
        {
            if (_above.Contains(operation.Path))
                Names.Add(new ScopeItem(operation.Path, operation.IsOfDirectory));
            if (operation is { IsOfDirectory: false, Baseline: { } row })
                (Files, Bytes) = (Files + 1, Bytes + row.Size);
        }
    }

    // The number of hard links of each entry that waits for the next run.
    private static async Task<Dictionary<(ulong, long), long>> ListPendingAsync(
        RunRequest request,
        CancellationToken cancellation
    )
    {
        var (found, seen) = (new Dictionary<(ulong, long), long>(), new HashSet<TreePath>());
        // An entry can move again while it is looked for. The last look goes into new directories.
        foreach (var isDeep in new[] { false, false, true })
        {
            if (request.IsBehind?.Invoke() != true || request.Missed!.FindPending()?.Items is not { } pending)
                break;
            var names = pending
                .Select(item => item with { Deep = item.Deep && isDeep })
                .Where(item => item.Deep || !seen.Contains(item.Path));
            var entries = request.Source!.ListAsync(new ListRequest(Scope.Of(names), request.Filters), cancellation);
            await foreach (var entry in entries.Where(entry => entry.Inode != 0).Take(MaxListed))
            {
                found[(entry.Inode, entry.Btime)] = entry.Links;
                seen.Add(entry.Path);
            }
        }
        return found;
    }
}
