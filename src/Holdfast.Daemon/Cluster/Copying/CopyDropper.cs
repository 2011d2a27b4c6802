using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>What copies are dropped with.</summary>
internal sealed record DropServices
{
    /// <summary>Id of this node.</summary>
    public required string Node { get; init; }

    /// <summary>What keeps copies current.</summary>
    public required CopyServices Copies { get; init; }

    /// <summary>Takes the records of dropped copies.</summary>
    public required IRuns Records { get; init; }

    /// <summary>What was found about copies.</summary>
    public required IFindings Findings { get; init; }

    /// <summary>The stores that runs know again: each copy is one.</summary>
    public required IKnownStores Stores { get; init; }

    /// <summary>Creates ids of runs.</summary>
    public required Func<string> NewRun { get; init; }

    /// <summary>Called when a copy was removed and its space is free.</summary>
    public required Action Removed { get; init; }
}

/// <summary>Drops copies that the registry does not need, one after the other and each with its leave.</summary>
internal sealed class CopyDropper(DropServices services)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    // What is begun so late could end after the leave.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(20);
    private readonly Dictionary<(TreeId Tree, string Store), long> _tried = [];
    private volatile IReadOnlySet<(TreeId Tree, string Store)> _busy = new HashSet<(TreeId, string)>();
    private Task _running = Task.CompletedTask;
    private string? _lastError;

    /// <summary>Whether a copy may be dropped at this moment: nobody may update it then.</summary>
    public bool IsBusy(TreeId tree, string store) => _busy.Contains((tree, store)) || services.Copies.Copies.Find(tree, store) is { Drop: not null };

    /// <summary>Begins to drop copies, unless others are being dropped.</summary>
    /// <param name="surplus">Copies that are not needed and no longer updated, and that the last acknowledged report covered completely.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task UpdateAsync(IReadOnlyList<SurplusCopy> surplus, CancellationToken cancellation)
    {
        if (!_running.IsCompleted) return;
        await _running;
        var begun = services.Copies.Copies.All.Where(copy => copy.Drop is not null && IsDue(copy.Tree, copy.Store)).ToArray();
        var due = surplus.Where(copy => !IsBusy(copy.Tree, copy.Store) && IsDue(copy.Tree, copy.Store)).ToArray();
        if (begun.Length + due.Length == 0) return;
        _busy = due.Select(copy => (copy.Tree, copy.Store)).ToHashSet();
        _running = Task.Run(() => RunAsync(begun, due, cancellation), CancellationToken.None);
    }

    /// <summary>Waits until nothing is being dropped.</summary>
    public Task WaitAsync() => _running;

    private bool IsDue(TreeId tree, string store) => !_tried.TryGetValue((tree, store), out var last) || services.Copies.Time.GetElapsedTime(last) >= Pause;

    private async Task RunAsync(IReadOnlyList<HeldCopy> begun, IReadOnlyList<SurplusCopy> due, CancellationToken cancellation)
    {
        try
        {
            foreach (var copy in begun) await TryAsync(copy.Tree, copy.Store, () => CompleteAsync(copy, cancellation));
            foreach (var copy in due) await TryAsync(copy.Tree, copy.Store, () => DropAsync(copy, cancellation));
        }
        finally { _busy = new HashSet<(TreeId, string)>(); }
    }

    private async Task TryAsync(TreeId tree, string store, Func<Task> drop)
    {
        _tried[(tree, store)] = services.Copies.Time.GetTimestamp();
        try { await drop(); }
        catch (Exception e) when (e is StoreException or PeerException or IOException)
        {
            if (_lastError != e.Message) services.Copies.Log.Warn("cluster", "could not drop a copy that is not needed; trying again", ("share", tree.Share), ("store", store), ("error", e.Message));
            _lastError = e.Message;
        }
    }

    private async Task DropAsync(SurplusCopy surplus, CancellationToken cancellation)
    {
        var (time, view) = (services.Copies.Time, services.Copies.View());
        if (view is null || services.Copies.Copies.Find(surplus.Tree, surplus.Store) is not { } copy) return;
        var (asked, clock) = (time.GetTimestamp(), time.GetUtcNow());
        var decision = await services.Copies.Network.RequestDropAsync(new DropRequest(services.Node, surplus.Store, surplus.Tree, view.Registry), cancellation);
        if (decision.Refusal is { } refusal)
        {
            services.Copies.Log.Info("cluster", "a copy that is not needed stays for now", ("share", surplus.Tree.Share), ("store", surplus.Store), ("reason", refusal));
            return;
        }
        copy = copy with { Drop = new CopyDrop(services.NewRun(), surplus.Reason) };
        services.Copies.Copies.Note(copy);
        if (await services.Copies.Runs.DiscardAsync(copy, copy.Drop.Run, IsAllowed, cancellation))
            services.Copies.Copies.Note(copy = copy with { Drop = copy.Drop with { IsDeleting = true } });
        await CompleteAsync(copy, cancellation);

        // The steady clock stands still while the machine sleeps, and the other one can be set back.
        bool IsAllowed() => decision.Epoch >= (services.Copies.View()?.Registry.Epoch ?? 0)
            && time.GetElapsedTime(asked) + Margin <= decision.Lasts && (time.GetUtcNow() - clock).Duration() + Margin <= decision.Lasts;
    }

    private async Task CompleteAsync(HeldCopy copy, CancellationToken cancellation)
    {
        if (!await services.Copies.Runs.RemoveAsync(copy, cancellation))
        {
            // The leave ended first: the copy is as it was.
            services.Copies.Copies.Note(copy with { Drop = null });
            return;
        }
        var reason = copy.Drop!.Reason;
        await RecordAsync(copy, reason, cancellation);
        // A later copy in this place is another one. A run would take it for this one, in a file system that is not mounted.
        await services.Stores.ForgetAsync(CopyRuns.NameOf(copy), cancellation);
        // No run will look at it again.
        await services.Findings.ReplaceAsync(copy.Rule, CopyRuns.NameOf(copy), Scope.All, [], services.Copies.Time.GetUtcNow(), cancellation);
        services.Copies.Copies.Remove(copy.Tree, copy.Store);
        services.Copies.Log.Info("cluster", "dropped a copy", ("share", copy.Share), ("node", copy.Node), ("store", copy.Store), ("reason", reason));
        services.Removed();
    }

    // With an id of its own: after a crash it may be recorded twice, but never not at all.
    private async Task RecordAsync(HeldCopy copy, string reason, CancellationToken cancellation)
    {
        var now = services.Copies.Time.GetUtcNow();
        var record = new RunRecord
        {
            Id = services.NewRun(),
            Job = copy.Rule,
            Kind = "replicate",
            Source = $"{copy.Share}@{services.Copies.View()?.Nodes.FirstOrDefault(node => node.Id == copy.Node)?.Name ?? ClusterNode.ShortId(copy.Node)}",
            Destination = $"{copy.Store}/{copy.Directory}",
            Started = now,
            State = RunState.Succeeded,
            Ended = now,
            Tally = new Tally { Entries = copy.Files, Removes = copy.Files, Done = copy.Files },
            Message = $"dropped this copy: {reason}",
        };
        await RunLifecycle.RecordAsync(services.Records, record, cancellation);
    }
}
