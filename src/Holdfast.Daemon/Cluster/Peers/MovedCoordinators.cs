using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Cluster.Peers;

/// <summary>
/// Finds a coordinator that was recovered at another address. It announces the address to the holders that do not
/// report, and nodes that no coordinator answers ask these. They also tell a coordinator that it was replaced.
/// </summary>
/// <param name="self">The id of this node.</param>
/// <param name="exchange">Sends addresses to a holder, and returns those that it has; null if it does not answer.</param>
/// <param name="askRegistry">Asks a holder which registry it follows; null if it does not answer.</param>
/// <param name="time">The clock.</param>
internal sealed class MovedCoordinators(
    string self,
    Func<string, IReadOnlyList<string>, Task<IReadOnlyList<string>?>> exchange,
    Func<string, Task<RegistryVersion?>> askRegistry,
    TimeProvider time
)
{
    private static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(15);
    private readonly DateTimeOffset _started = time.GetUtcNow();
    private long? _asked;

    /// <summary>The addresses that were last announced to this node, or to a holder that it asked.</summary>
    public IReadOnlyList<string> Addresses { get; set; } = [];

    /// <summary>The last search.</summary>
    public Task Asking { get; private set; } = Task.CompletedTask;

    /// <summary>A registry of a later epoch that a silent holder follows; null if none is known.</summary>
    public RegistryVersion? Successor { get; private set; }

    /// <summary>Tells the silent holders where this coordinator is, unless they follow its successor.</summary>
    public Task AnnounceAsync(ClusterState view, IReadOnlyList<string> addresses) =>
        Task.WhenAll(
            HoldersIn(view)
                .Where(node => !(node.Seen >= _started && time.GetUtcNow() - node.Seen <= Patience.Present))
                .Select(async node =>
                {
                    if (await askRegistry(node.Id) is { } followed && followed.Epoch > view.Registry.Epoch)
                        Successor = followed;
                    else if (addresses.Count > 0)
                        await exchange(node.Id, addresses);
                })
        );

    /// <summary>Begins to ask the holders, unless they were just asked.</summary>
    public void Search(ClusterState? view)
    {
        if (view is null || !Asking.IsCompleted || (_asked is { } last && time.GetElapsedTime(last) < AskEvery))
            return;
        _asked = time.GetTimestamp();
        Asking = AskAsync(view);
    }

    private async Task AskAsync(ClusterState view)
    {
        var answers = await Task.WhenAll(HoldersIn(view).Select(node => exchange(node.Id, [])));
        string[] found = [.. answers.SelectMany(answer => answer ?? []).Distinct(StringComparer.Ordinal)];
        if (found.Length > 0)
            Addresses = found;
    }

    private IEnumerable<ClusterNode> HoldersIn(ClusterState view) =>
        view.Nodes.Where(node => node.Id != self && node is { MayHoldCopies: true, Addresses.Count: > 0 });
}
