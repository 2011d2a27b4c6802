using System.Collections.Concurrent;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>Copies a set into a store, and lets programs find it once it is complete.</summary>
/// <param name="config">The configuration of this node.</param>
/// <param name="state">Knows the stores.</param>
/// <param name="stores">Opens them.</param>
/// <param name="newRun">Creates ids of runs.</param>
/// <param name="time">The clock.</param>
internal sealed class SetCopier(HoldfastConfig config, IStateDb state, StoreOpener stores, Func<string> newRun, TimeProvider time)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    // Besides the current one, and the new one.
    private const int MaxEarlier = 3;
    private readonly ConcurrentDictionary<string, SetDamage> _damage = new(StringComparer.Ordinal);

    /// <summary>Finds damaged files in the sets of a store.</summary>
    public SetDamage DamageIn(StoreConfig place) => _damage.GetOrAdd(place.Name, _ => new SetDamage());

    /// <summary>Makes changed files of the damaged ones that were found.</summary>
    public async Task MarkDamagedAsync(StoreConfig place, CancellationToken cancellation)
    {
        if (!DamageIn(place).IsFound) return;
        await using var store = await stores.OpenAsync(place.Name, null, writable: true, cancellation);
        await DamageIn(place).MarkAsync(store, cancellation);
    }

    /// <summary>Receives a set.</summary>
    /// <param name="place">The store.</param>
    /// <param name="delivery">The set.</param>
    /// <param name="source">Name of its tree for people.</param>
    /// <param name="open">Opens the tree; an earlier set spares transferring what is in it.</param>
    /// <param name="cancellation">Ends it; the next attempt continues.</param>
    /// <returns>Name of the set in the store.</returns>
    /// <exception cref="StoreException">The set has changed, or cannot be read or written.</exception>
    public async Task<string> ReceiveAsync(StoreConfig place, SetDelivery delivery, string source, Func<IStore?, CancellationToken, ValueTask<IStore>> open, CancellationToken cancellation)
    {
        var set = delivery.Set!;
        if (!FileSet.IsId(set.Id)) throw new JobException($"'{set.Id}' is not the id of a set");
        var before = await StoresBefore.ReadAsync(state.Stores, cancellation);
        await using var store = await stores.OpenAsync(place.Name, null, writable: true, cancellation);
        StorePresence.Check(before, store.Facts);
        // An earlier attempt may have ended before the last step, or the set may be the one before the current one.
        if (await SetDirectory.FindAsync(store, set.Id, cancellation) is { } known) return await SwitchAsync(store, known, cancellation);
        var current = await SetDirectory.CurrentAsync(store, cancellation);
        await using (await StoreLocking.LockAsync(store, cancellation))
        {
            await state.Stores.SaveAsync(KnownStore.Of(store.Facts, time.GetUtcNow()), cancellation);
            await PruneAsync(place, store, current, set.Bytes, cancellation);
        }
        await using var basis = current is null ? null : await DamageIn(place).OpenAsync(store, current, ownsStore: false, cancellation);
        await using var tree = await open(basis, cancellation);
        await SetListing.RequireAsync(tree, set, cancellation);
        await RemoveLeftoversAsync(tree, store, cancellation);
        var hashes = await CopyAsync(place, delivery.Job, source, tree, store, cancellation);
        // Files that changed meanwhile belong to another set.
        await SetListing.RequireAsync(tree, set, cancellation);
        await CompleteAsync(tree, store, set, cancellation);
        string name;
        await using (await StoreLocking.LockAsync(store, cancellation)) name = await SetDirectory.NameAsync(store, set.Id, hashes, cancellation);
        return await SwitchAsync(store, name, cancellation);
    }

    /// <summary>Records the files of a set that an earlier version received.</summary>
    public async Task AdoptAsync(StoreConfig place, string name, CancellationToken cancellation)
    {
        await using var store = await stores.OpenAsync(place.Name, null, writable: true, cancellation);
        await using (await StoreLocking.LockAsync(store, cancellation)) await SetDirectory.AdoptAsync(store, name, cancellation);
    }

    /// <summary>Removes earlier sets. Programs that run for long still use them, so some stay while there is room, and all that are locked.</summary>
    private static async Task PruneAsync(StoreConfig place, IStore store, string? current, long needed, CancellationToken cancellation)
    {
        var earlier = (await SetDirectory.ListAsync(store, cancellation))
            .Where(name => name != current && !(place.IsLocal && DirectoryLock.IsHeld($"{store.Facts.Location}/{SetDirectory.PathOf(name)}"))).ToArray();
        for (var i = 0; i < earlier.Length; i++)
        {
            if (earlier.Length - i < MaxEarlier && await HasRoomAsync()) return;
            await SetDirectory.RemoveAsync(store, earlier[i], cancellation);
        }

        async Task<bool> HasRoomAsync() => store.GetCapability<ICapacityStore>() is { } measurable && await measurable.CapacityAsync(cancellation) is { TotalBytes: > 0 } room
            && room.FreeBytes - needed >= room.TotalBytes * (100 - place.MaxFull) / 100;
    }

    private async Task<SetHashes> CopyAsync(StoreConfig place, string job, string source, IStore tree, IStore store, CancellationToken cancellation)
    {
        // Records are needed until the set is complete. An interrupted attempt is continued with them.
        var above = Path.Combine(config.StateDirectory, "cluster", "sets");
        var records = Path.Combine(above, place.Name);
        if (await store.StatAsync(SetDirectory.Incoming, cancellation) is null && Directory.Exists(records)) PrivateTree.Remove(above, place.Name);
        Directory.CreateDirectory(records, OwnerOnly);
        SetHashes hashes;
        await using (var scratch = SqliteStateDb.Open(records))
        {
            var shown = SetDirectory.AsIncoming(tree);
            var run = await new SyncEngine(scratch, time).RunAsync(new RunRequest
            {
                Run = new RunRecord { Id = newRun(), Job = job, Kind = "distribute", Source = source, Destination = place.Name, Started = time.GetUtcNow(), WasFull = false },
                Source = shown,
                Destination = store,
                Before = await StoresBefore.ReadAsync(scratch.Stores, cancellation),
                Planner = new MirrorPlanner(new MirrorRules { IsCopy = true, Conflict = ConflictRule.Overwrite, Acl = AclRule.Overwrite }, Fidelity.Common(tree.Facts.Fidelity, store.Facts.Fidelity)),
                Scope = Scope.Of([new ScopeItem(SetDirectory.Incoming, true)]).WithParents(),
                Guards = new GuardRules { MaxDelete = MassLimit.None, MaxOverwrite = MassLimit.None, MinFreePercent = place.MinFree },
                Acl = AclRule.Overwrite,
                DetectsRenames = true,
            }, cancellation);
            if (run.State == RunState.Cancelled) throw new OperationCanceledException(cancellation);
            // Space is missing here. Everything else may go better with another node.
            var isFull = run.State == RunState.Refused || run.Reasons.HasFlag(RunReasons.FreeSpace);
            var failed = isFull ? place.Name : tree.Facts.Name;
            if (run.State != RunState.Succeeded)
            {
                var first = await scratch.Runs.OutcomesAsync(run.Id, cancellation).FirstOrDefaultAsync(one => one.Kind == OutcomeKind.Failed, cancellation);
                throw new StoreException(failed, TreePath.Root, StoreFault.Unavailable, first?.Message ?? run.Message ?? "the copy is not complete");
            }
            var pair = await scratch.Baselines.FindPairAsync(job, store.Facts.Uuid, cancellation);
            var rows = pair is null ? AsyncEnumerable.Empty<BaselineEntry>() : scratch.Baselines.ReadAsync(pair, Scope.All, cancellation);
            hashes = await SetHashes.OfAsync(rows, SetDirectory.Incoming, cancellation);
        }
        PrivateTree.Remove(above, place.Name);
        return hashes;
    }

    /// <summary>Removes what an earlier attempt has copied of another set, which takes the room of this one.</summary>
    private static async Task RemoveLeftoversAsync(IStore tree, IStore store, CancellationToken cancellation)
    {
        if (await store.StatAsync(SetDirectory.Incoming, cancellation) is null) return;
        var wanted = await SetDirectory.AsIncoming(tree).ListAsync(ListRequest.Everything, cancellation).ToDictionaryAsync(entry => entry.Path, cancellationToken: cancellation);
        var others = await store.ListAsync(new ListRequest(Scope.Of([new ScopeItem(SetDirectory.Incoming, true)]), FilterSet.Empty), cancellation)
            .Where(entry => !wanted.TryGetValue(entry.Path, out var same) || (entry.IsFile && !(same.Size == entry.Size && store.Facts.Fidelity.SameMtime(same.Mtime, entry.Mtime))))
            .ToListAsync(cancellation);
        await using var held = await StoreLocking.LockAsync(store, cancellation);
        await SetDirectory.RemoveAsync(store, others, cancellation);
    }

    /// <summary>Makes sure that what was copied is the set, and nothing else.</summary>
    private static async Task CompleteAsync(IStore tree, IStore store, FileSet set, CancellationToken cancellation)
    {
        await using var incoming = new RelocatedStore(store, SetDirectory.Incoming, TreePath.Root, new Entry { Path = TreePath.Root, Kind = EntryKind.Directory });
        if (IsComplete(await SetListing.ReadAsync(incoming, cancellation))) return;
        var lacking = await tree.ListAsync(ListRequest.Everything, cancellation).Where(entry => entry.IsFile)
            .FirstOrDefaultAsync(async (file, token) => (await incoming.StatAsync(file.Path, token))?.Size != file.Size, cancellation);
        throw new StoreException(store.Facts.Name, SetDirectory.Incoming, StoreFault.Refused, $"not all files of the set could be copied{(lacking is null ? "" : $": {lacking.Path} is missing or has another size")}");

        bool IsComplete(SetListing found) => found.Set.Files == set.Files && found.Set.Bytes == set.Bytes;
    }

    private async Task<string> SwitchAsync(IStore store, string name, CancellationToken cancellation)
    {
        await using (await StoreLocking.LockAsync(store, cancellation)) await SetDirectory.SwitchAsync(store, name, time.GetUtcNow(), cancellation);
        return name;
    }
}
