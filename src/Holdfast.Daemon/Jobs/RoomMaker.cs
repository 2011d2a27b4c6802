using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs;

/// <summary>Lists what else can make room in a store whose lock the caller holds.</summary>
internal delegate ValueTask<IReadOnlyList<Reclaimable>> MakeRoom(IStore store, CancellationToken cancellation);

/// <summary>Offers the trash or the versions of a destination to a run that needs the room.</summary>
internal sealed class RoomMaker(HoldfastConfig config, IStateDb state, JobConfig job, IStore store, Retention retention, TimeProvider time) : IRoomMaker
{
    /// <summary>Makes room beyond what may be removed anyway; null for nobody.</summary>
    public MakeRoom? MakeMore { get; init; }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Reclaimable>> ListAsync(bool withVersions, CancellationToken cancellation)
    {
        var own = HasVersions ? await retention.OfferAsync(job, store, withVersions, cancellation)
            : Cleaner is { } cleaner ? await cleaner.OfferAsync(cancellation) : [];
        if (MakeMore is null) return own;
        return [.. own.Concat(await MakeMore(store, cancellation)).DistinctBy(one => (one.Run, one.Version?.Place))];
    }

    // What a backup promises to keep makes no room, unless somebody asks for that.
    private bool HasVersions => (Retention.Governs(config, store.Facts.Name) && store.GetCapability<IVersionStore>() is not null) || Retention.IsArchive(config, store.Facts.Name);

    private TrashCleaner? Cleaner => store.GetCapability<ITrashStore>() is { } trash && config.FindStore(store.Facts.Name) is not null ? new TrashCleaner(state, store, trash, time.GetUtcNow(), job.Part) : null;
}
