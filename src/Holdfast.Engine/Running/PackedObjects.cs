using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>Counts the loose objects that git has moved into a pack, as <c>git gc</c> does. They are no loss.</summary>
internal sealed class PackedObjects
{
    private readonly Dictionary<TreePath, (long Removed, long Vanished, long Oldest)> _loose = [];

    /// <summary>Takes an operation of a plan.</summary>
    public void Add(Operation operation)
    {
        // The name of a loose object is the rest of a SHA-1 or SHA-256 hash.
        if (
            operation
                is not { Kind: OperationKind.Remove or OperationKind.Vacate, Path: { Name.Length: 38 or 62 } path }
            || operation.Baseline is not { IsDirectory: false, GoneAt: 0 } row
            || path.Parent is not { Name.Length: 2, Parent: var objects }
            || !objects.Name.SequenceEqual("objects"u8)
        )
            return;
        var (removed, vanished, oldest) = _loose.GetValueOrDefault(objects, (0, 0, long.MaxValue));
        oldest = Math.Min(oldest, row.Source.Mtime);
        _loose[objects] =
            operation.Kind == OperationKind.Remove ? (removed + 1, vanished, oldest) : (removed, vanished + 1, oldest);
    }

    /// <summary>Those whose copies are removed, and those whose copies stay. An earlier run may have saved their pack.</summary>
    public async Task<(long Removed, long Vanished)> CountAsync(IStore source, CancellationToken cancellation)
    {
        var (removed, vanished) = (0L, 0L);
        foreach (var (objects, loose) in _loose)
        {
            var packs = new ListRequest(Scope.Of([new ScopeItem(objects.Child("pack"u8), true)]), FilterSet.Empty);
            if (
                await source
                    .ListAsync(packs, cancellation)
                    .AnyAsync(file => file.Path.Name.EndsWith(".pack"u8) && file.Mtime >= loose.Oldest, cancellation)
            )
                (removed, vanished) = (removed + loose.Removed, vanished + loose.Vanished);
        }
        return (removed, vanished);
    }
}
