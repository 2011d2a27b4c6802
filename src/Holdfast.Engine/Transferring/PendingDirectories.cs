using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>
/// Keeps the order of operations on directories that are applied in parallel: entries wait until their directory is
/// created, and the removal of a directory waits for that of its subdirectories.
/// </summary>
internal sealed class PendingDirectories
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TreePath, (int Count, TaskCompletionSource Done)> _pending = [];

    /// <summary>Registers a creation or removal. Called in the order of the plan.</summary>
    public void Add(Operation operation)
    {
        var key = KeyOf(operation);
        lock (_gate)
        {
            _pending[key] = _pending.TryGetValue(key, out var known)
                ? (known.Count + 1, known.Done)
                : (1, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    /// <summary>Called when a registered operation has its outcome, whichever it is.</summary>
    public void Complete(Operation operation)
    {
        var key = KeyOf(operation);
        lock (_gate)
        {
            _pending.Remove(key, out var known);
            if (known.Count > 1)
                _pending[key] = (known.Count - 1, known.Done);
            else
                known.Done.SetResult();
        }
    }

    /// <summary>Waits for the registered operations that another one depends on.</summary>
    public Task WaitAsync(Operation operation, CancellationToken cancellation)
    {
        if (operation.Path.IsRoot)
            return Task.CompletedTask;
        var key = operation.Kind == OperationKind.RemoveDirectory ? operation.Path : operation.Path.Parent;
        lock (_gate)
            return _pending.TryGetValue(key, out var known)
                ? known.Done.Task.WaitAsync(cancellation)
                : Task.CompletedTask;
    }

    private static TreePath KeyOf(Operation operation) =>
        operation.Kind == OperationKind.RemoveDirectory ? operation.Path.Parent : operation.Path;
}
