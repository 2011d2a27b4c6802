namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Allows one run at a time for stores that the scheduler does not know, such as the copies of a cluster. A check would
/// take the changes of a concurrent run for damage.
/// </summary>
internal sealed class StoreTurns
{
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    /// <summary>Runs an action once those that asked for the store before it have ended.</summary>
    public async Task<T> RunAsync<T>(string store, Func<Task<T>> body, CancellationToken cancellation)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_last)
        {
            before = _last.TryGetValue(store, out var last) && !last.IsCompleted ? last : Task.CompletedTask;
            _last[store] = Task.WhenAll(before, ended.Task);
        }
        try
        {
            await before.WaitAsync(cancellation);
            return await body();
        }
        finally
        {
            ended.SetResult();
        }
    }
}
