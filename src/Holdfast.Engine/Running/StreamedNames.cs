using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// The names that a plan which is applied while it is made may still create, although the state has no operation for
/// them: those that it has not reached, and those whose operations are neither stored nor recorded.
/// </summary>
internal sealed class StreamedNames
{
    private readonly Lock _gate = new();
    private readonly HashSet<TreePath> _open = [];
    private Entry? _reached;
    private bool _hasEnded;

    /// <summary>Takes the next operations of the plan, before any of them is applied.</summary>
    public void Add(IEnumerable<Operation> operations, bool areLast)
    {
        lock (_gate)
        {
            foreach (var operation in operations)
            {
                if (operation.Kind is OperationKind.MakeDirectory or OperationKind.Create)
                    _open.Add(operation.Path);
                if (operation.Source is { } source && !IsReached(source, _reached))
                    _reached = source;
            }
            _hasEnded = areLast;
        }
    }

    /// <summary>Forgets operations that the state has now.</summary>
    public void Remove(IEnumerable<Operation> operations)
    {
        lock (_gate)
            _open.ExceptWith(operations.Select(operation => operation.Path));
    }

    /// <summary>Returns a test of whether the plan may create an entry, as of now.</summary>
    public Predicate<Entry> Capture()
    {
        lock (_gate)
        {
            var (open, reached, hasEnded) = (_open.ToHashSet(), _reached, _hasEnded);
            return entry => open.Contains(entry.Path) || !(hasEnded || IsReached(entry, reached));
        }
    }

    private static bool IsReached(Entry entry, Entry? reached) =>
        reached is not null && CanonicalOrder.Compare(entry, reached) <= 0;
}
