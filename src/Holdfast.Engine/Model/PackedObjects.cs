namespace Holdfast.Engine.Model;

/// <summary>Counts the loose objects that git has moved into a new pack, as <c>git gc</c> does. They are no loss.</summary>
internal sealed class PackedObjects
{
    private readonly Dictionary<TreePath, (long Removed, long Vanished)> _loose = [];
    private readonly HashSet<TreePath> _withNewPack = [];

    /// <summary>Those whose copies are removed.</summary>
    public long Removed => _withNewPack.Sum(objects => _loose.GetValueOrDefault(objects).Removed);

    /// <summary>Those whose copies stay.</summary>
    public long Vanished => _withNewPack.Sum(objects => _loose.GetValueOrDefault(objects).Vanished);

    /// <summary>Takes an operation of a plan.</summary>
    public void Add(Operation operation)
    {
        var path = operation.Path;
        if (path.Bytes.IndexOf("objects/"u8) < 0 || !path.Parent.Parent.Name.SequenceEqual("objects"u8))
            return;
        var objects = path.Parent.Parent;
        if (operation.Kind == OperationKind.Create && path.Name.EndsWith(".pack"u8))
            _withNewPack.Add(objects);
        // The rest of a SHA-1 or SHA-256 hash.
        if (path.Parent.Name.Length != 2 || path.Name.Length is not (38 or 62))
            return;
        var (removed, vanished) = _loose.GetValueOrDefault(objects);
        if (operation.Kind == OperationKind.Remove)
            _loose[objects] = (removed + 1, vanished);
        else if (operation is { Kind: OperationKind.Vacate, Baseline: { IsDirectory: false, GoneAt: 0 } })
            _loose[objects] = (removed, vanished + 1);
    }
}
