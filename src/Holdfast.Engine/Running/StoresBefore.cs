using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// What was recorded of all stores before any of them was opened. A later record may contain a marker that another run has written
/// since: a store that was opened without one would then look like a mount point whose disk is missing.
/// </summary>
public sealed class StoresBefore
{
    private readonly ILookup<(string Name, string Location), KnownStore> _known;

    private StoresBefore(IEnumerable<KnownStore> known) => _known = known.ToLookup(store => (store.Name, store.Location));

    /// <summary>Reads the records; must be called before the stores are opened.</summary>
    public static async ValueTask<StoresBefore> ReadAsync(IKnownStores stores, CancellationToken cancellation)
    {
        return new StoresBefore(await stores.ListAsync(cancellation));
    }

    /// <summary>The store that was last seen under the name and location of an open one, which may be another disk; null when none was.</summary>
    public KnownStore? Find(StoreFacts facts) => Seen(facts).MaxBy(store => store.SeenAt);

    /// <summary>Whether an open store is another one than that which was last used in its place, such as the second of two disks.</summary>
    public bool IsExchanged(StoreFacts facts) => Find(facts) is { IsMarked: true } last && last.Uuid != facts.Uuid;

    /// <summary>Whether an open store had a marker, and now has only files.</summary>
    public bool HasLostMarker(StoreFacts facts) => Find(facts) is { IsMarked: true, IsForgotten: false } && facts.HasOnlyFiles;

    /// <summary>The markers that an open store, which now has only files, had on the same file system.</summary>
    public IEnumerable<string> LostMarkers(StoreFacts facts) =>
        Seen(facts).Where(store => facts.HasOnlyFiles && store.IsMarked && store.Uuid != facts.Uuid && store.FileSystemId == facts.FileSystemId).Select(store => store.Uuid);

    /// <summary>Whether another store than an open one was seen under its name and location.</summary>
    public bool IsAnother(StoreFacts facts, string uuid) => uuid != facts.Uuid && Seen(facts).Any(store => store.IsMarked && store.Uuid == uuid);

    /// <summary>Checks that an open store is one of those that were recorded.</summary>
    /// <returns>Why it must not be used; null when it may be.</returns>
    public Refusal? Check(StoreFacts facts) => StoreGuard.Check(facts, [.. Seen(facts).Select(store => new SeenStore(store.Uuid, store.FileSystemId, store.Lineage, store.IsForgotten))]);

    private IEnumerable<KnownStore> Seen(StoreFacts facts)
    {
        return _known[(facts.Name, facts.Location)];
    }
}
