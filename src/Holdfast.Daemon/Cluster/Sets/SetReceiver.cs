using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>What sets are received with.</summary>
internal sealed record SetServices
{
    /// <summary>Role of this node.</summary>
    public required NodeRole Role { get; init; }

    /// <summary>Labels of this node.</summary>
    public required IReadOnlyList<string> Labels { get; init; }

    /// <summary>Opens stores.</summary>
    public required StoreOpener Stores { get; init; }

    /// <summary>Copies sets.</summary>
    public required SetCopier Copier { get; init; }

    /// <summary>How many copies run at once on this node.</summary>
    public required CopySlots Slots { get; init; }

    /// <summary>Opens a tree of another node; an earlier copy spares transferring what is in it.</summary>
    public required Func<string, TreeId, IStore?, CancellationToken, ValueTask<IStore>> Open { get; init; }

    /// <summary>What jobs distribute, by the last answer of a coordinator.</summary>
    public required Func<IReadOnlyList<SetDelivery>> Deliveries { get; init; }

    /// <summary>Whether a coordinator answers this node.</summary>
    public required Func<bool> IsAnswered { get; init; }

    /// <summary>The name of a node for messages.</summary>
    public required Func<string, string> NameOf { get; init; }

    /// <summary>Called when something changed that the registry is to know soon.</summary>
    public required Action Changed { get; init; }

    /// <summary>Randomness for the choice of nodes to copy from.</summary>
    public required Random Random { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Takes the log.</summary>
    public required ILog Log { get; init; }
}

/// <summary>Brings the newest set of a share into a store that accepts it.</summary>
internal sealed class SetReceiver(StoreConfig store, SetServices services)
{
    private const int Urgency = 2;
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);
    private static readonly Backoff Pause = new(Look, TimeSpan.FromSeconds(30));
    private static readonly TimeSpan ExamineEvery = TimeSpan.FromMinutes(1);

    // Listing takes a hundredth of the time at most.
    private const int ExamineFactor = 100;
    private TimeSpan _untilExamined = ExamineEvery;
    private long _examined;
    private string? _seal;
    private volatile string? _name;
    private volatile ReceiverReport _report = new()
    {
        Store = store.Name,
        Share = store.Receive!,
        IsLocal = store.IsLocal,
        Labels = [.. store.Labels.Concat(store.IsLocal ? services.Labels : []).Distinct(StringComparer.Ordinal)],
    };

    /// <summary>What the registry is to know.</summary>
    public ReceiverReport Report => _report;

    /// <summary>Whether other nodes can read a set here.</summary>
    public bool CanServe(string share, string set) => store.IsLocal && share == store.Receive && _report.Set?.Id == set;

    /// <summary>Opens the set for reading. The caller disposes it.</summary>
    /// <exception cref="StoreException">The store is not there.</exception>
    public async ValueTask<IStore> OpenSetAsync(CancellationToken cancellation)
    {
        var name = _name ?? throw new StoreException(store.Name, TreePath.Root, StoreFault.NotFound, "it has received no set yet");
        return SetDirectory.View(await services.Stores.OpenAsync(store.Name, null, writable: false, cancellation), name);
    }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation)
    {
        var (failures, tried, ended) = (0L, (string?)null, 0L);
        return PeriodicTask.RunAsync(Look, services.Time, async () =>
        {
            var delivery = services.Deliveries().FirstOrDefault(one => one.IsFor(_report, services.Role));
            // What is wrong with one set is nothing to wait for when there is a newer one.
            if (failures > 0 && delivery?.Set?.Id == tried && services.Time.GetElapsedTime(ended) < Pause.After(failures + 1)) return;
            tried = delivery?.Set?.Id;
            try
            {
                if (_examined == 0 || services.Time.GetElapsedTime(_examined) >= _untilExamined) await ExamineAsync(cancellation);
                var isMissing = tried is not null && tried != _report.Set?.Id;
                if (isMissing && !(delivery!.IsQueued && services.IsAnswered())) await ReceiveAsync(delivery, cancellation);
                else if (!isMissing && _report.Problem is not null) Tell(_report with { Copying = null, Problem = null });
                failures = 0;
            }
            catch (Exception e) when (e is StoreException or JobException or IOException)
            {
                var problem = e is StoreException cause && cause.Store == store.Name && cause.Path.IsRoot ? cause.Cause : e.Message;
                if (_report.Problem != problem) services.Log.Warn("cluster", "could not receive a set; trying again", ("store", store.Name), ("share", store.Receive!), ("error", problem));
                Tell(_report with { Copying = tried, Problem = problem });
                (failures, ended) = (failures + 1, services.Time.GetTimestamp());
            }
        }, cancellation);
    }

    private void Tell(ReceiverReport report)
    {
        _report = report;
        services.Changed();
    }

    /// <summary>Finds out which set programs find, and whether its files are still those that were received. Otherwise it is received again.</summary>
    private async Task ExamineAsync(CancellationToken cancellation)
    {
        var began = services.Time.GetTimestamp();
        await using var opened = await services.Stores.OpenAsync(store.Name, null, writable: false, cancellation);
        var name = await SetDirectory.CurrentAsync(opened, cancellation);
        var listing = name is null ? null : await SetListing.ReadAsync(SetDirectory.View(opened, name, ownsStore: false), cancellation);
        var id = name is null ? null : SetDirectory.IdOf(name);
        // Where dates are less exact than at the origin, the set looks different from the start. What it looked like then is only known to this process.
        var isWhole = listing is not null && (listing.Set.Id == id || listing.Set.Id == _seal || _seal is null && opened.Facts.Fidelity.MtimeGrain > 1);
        if (_report.Set is { } lost && !isWhole) services.Log.Warn("cluster", "the files of a set were changed or removed; receiving it again", ("store", store.Name), ("set", lost.Id));
        var set = isWhole ? listing!.Set with { Id = id! } : null;
        (_name, _seal) = isWhole ? (name, listing!.Set.Id) : (null, null);
        (_examined, _untilExamined) = (services.Time.GetTimestamp(), services.Time.GetElapsedTime(began) * ExamineFactor is var longer && longer > ExamineEvery ? longer : ExamineEvery);
        if (set?.Id != _report.Set?.Id) Tell(_report with { Set = set });
    }

    private async Task ReceiveAsync(SetDelivery delivery, CancellationToken cancellation)
    {
        using var slot = await services.Slots.EnterAsync(Urgency, cancellation);
        var set = delivery.Set!;
        Tell(_report with { Copying = set.Id, Problem = _report.Copying == set.Id ? _report.Problem : null });
        var began = services.Time.GetTimestamp();
        var (problem, isFirst) = ("no node has the set", true);
        foreach (var node in SourcesOf(delivery))
        {
            try
            {
                var name = await services.Copier.ReceiveAsync(store, delivery, $"{delivery.Share}@{services.NameOf(delivery.Origin!)}", (basis, token) => services.Open(node, new TreeId(delivery.Origin!, new SetName(delivery.Share, set.Id).ToString()), basis, token), cancellation);
                services.Log.Info("cluster", "received a set", ("share", delivery.Share), ("set", set.Id), ("store", store.Name), ("from", services.NameOf(node)), ("files", set.Files), ("seconds", Math.Round(services.Time.GetElapsedTime(began).TotalSeconds, 1)));
                await SealAsync(name, cancellation);
                return;
            }
            // The next node may have it. The reason at the set's origin says most.
            catch (StoreException e) when (e.Store != store.Name)
            {
                if (isFirst || node == delivery.Origin) problem = $"it could not be copied from {services.NameOf(node)}: {e.Cause}";
                isFirst = false;
            }
        }
        throw new StoreException(store.Name, TreePath.Root, StoreFault.Unavailable, problem);
    }

    /// <summary>Notes what the set looks like, to notice later changes.</summary>
    private async Task SealAsync(string name, CancellationToken cancellation)
    {
        await using var opened = await services.Stores.OpenAsync(store.Name, null, writable: false, cancellation);
        var listing = await SetListing.ReadAsync(SetDirectory.View(opened, name, ownsStore: false), cancellation);
        (_name, _seal, _examined) = (name, listing.Set.Id, services.Time.GetTimestamp());
        Tell(_report with { Set = listing.Set with { Id = SetDirectory.IdOf(name) }, Copying = null, Problem = null });
    }

    // Nodes that have received it share the work of sending it.
    private IEnumerable<string> SourcesOf(SetDelivery delivery)
    {
        var nodes = delivery.From.Append(delivery.Origin!).Distinct(StringComparer.Ordinal).ToArray();
        services.Random.Shuffle(nodes);
        return nodes.OrderByDescending(node => node == delivery.Sender);
    }
}
