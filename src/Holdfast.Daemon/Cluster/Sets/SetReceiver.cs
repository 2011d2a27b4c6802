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

    /// <summary>Knows where sets can be copied from.</summary>
    public required SetFinder Finder { get; init; }

    /// <summary>What jobs distribute, by the last answer of a coordinator.</summary>
    public required Func<IReadOnlyList<SetDelivery>> Deliveries { get; init; }

    /// <summary>Whether a coordinator answers this node.</summary>
    public required Func<bool> IsAnswered { get; init; }

    /// <summary>The name of a node for messages.</summary>
    public required Func<string, string> NameOf { get; init; }

    /// <summary>Called when something changed that the registry is to know soon.</summary>
    public required Action Changed { get; init; }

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
    private volatile string? _name;
    private volatile ReceiverReport _report = new()
    {
        Store = store.Name,
        Share = store.Receive!,
        IsLocal = store.IsLocal,
        Examined = "",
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
        var opened = await services.Stores.OpenAsync(store.Name, null, writable: false, cancellation);
        try { return await services.Copier.DamageIn(store).OpenAsync(opened, name, ownsStore: true, cancellation); }
        catch
        {
            await opened.DisposeAsync();
            throw;
        }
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
                var asked = string.Concat(services.Deliveries().Where(one => one.IsFor(_report, services.Role)).Select(one => one.Examination));
                var isAsked = asked != _report.Examined;
                if (_examined == 0 || isAsked || services.Copier.DamageIn(store).IsFound || services.Time.GetElapsedTime(_examined) >= _untilExamined) await ExamineAsync(cancellation);
                if (isAsked) Tell(_report with { Examined = asked });
                var isMissing = tried is not null && tried != _report.Set?.Id;
                if (isMissing && !(delivery!.IsQueued && services.IsAnswered())) await ReceiveAsync(delivery, cancellation);
                else if (!isMissing && _report.Problem is not null) Tell(_report with { Copying = null, Problem = null });
                failures = 0;
            }
            // Whatever goes wrong is reported and tried again, such as a full disk under the state.
            catch (Exception e) when (!cancellation.IsCancellationRequested)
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
        await using var opened = await services.Stores.OpenAsync(store.Name, null, writable: false, cancellation);
        var name = await SetDirectory.CurrentAsync(opened, cancellation);
        // Servers have no status times.
        if (name is not null && store.IsLocal) await services.Copier.DamageIn(store).SearchAsync(opened, name, cancellation);
        await services.Copier.MarkDamagedAsync(store, cancellation);
        var began = services.Time.GetTimestamp();
        var set = name is null ? null : await SetDirectory.ExamineAsync(opened, name, cancellation);
        if (_report.Set is { } lost && set is null) services.Log.Warn("cluster", "the files of a set were changed or removed; receiving it again", ("store", store.Name), ("set", lost.Id));
        if (set is not null && name != _name && await SetRecord.ReadAsync(opened, name!, cancellation) is null) await services.Copier.AdoptAsync(store, name!, cancellation);
        // Each report repeats the names, which only a job that combines files needs of a large set.
        if (set is { Files: > FileSet.MaxNames } && !services.Deliveries().Any(one => one.Share == store.Receive && one.FileQuiet is not null)) set = set with { Names = [] };
        _name = set is null ? null : name;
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
        foreach (var route in services.Finder.RoutesTo(delivery))
        {
            var from = route.Node is { } node ? services.NameOf(node) : "the nodes that have its files";
            try
            {
                await services.Copier.ReceiveAsync(store, delivery, $"{delivery.Share}@{services.NameOf(delivery.Origin!)}", route.Open, cancellation);
                services.Log.Info("cluster", "received a set", ("share", delivery.Share), ("set", set.Id), ("store", store.Name), ("from", from), ("files", set.Files), ("seconds", Math.Round(services.Time.GetElapsedTime(began).TotalSeconds, 1)));
                await ExamineAsync(cancellation);
                Tell(_report with { Copying = null, Problem = null });
                return;
            }
            // The next node may have it. The reason at the set's origin says most.
            catch (StoreException e) when (e.Store != store.Name)
            {
                if (isFirst || (route.Node ?? delivery.Origin) == delivery.Origin) problem = $"it could not be copied from {from}: {e.Cause}";
                isFirst = false;
            }
        }
        throw new StoreException(store.Name, TreePath.Root, StoreFault.Unavailable, problem);
    }
}
