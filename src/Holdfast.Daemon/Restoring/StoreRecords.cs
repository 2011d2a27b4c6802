using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>Reads the records in a store before something is restored from it. On another machine they may belong to a user of the one that wrote them.</summary>
internal static class StoreRecords
{
    private const int MaxAttempts = 10;

    /// <summary>Whether the catalogs of a store tell more than the state knows. Those that this user may not read do not count.</summary>
    public static async Task<bool> HasNewsAsync(IStateDb state, TimeProvider time, IStore store, CancellationToken cancellation)
    {
        try { return await new CatalogKeeper(state, time).HasNewsAsync(store, cancellation); }
        catch (StoreException e) when (e.Fault == StoreFault.Denied) { return false; }
    }

    /// <summary>
    /// Reads the catalogs of a store into a temporary state, again if a run changed them meanwhile. Runs merge segments and
    /// delete their files, which would look like damage.
    /// </summary>
    /// <returns>What could not be read.</returns>
    public static async Task<IReadOnlyList<Finding>> ReadSteadyAsync(
        IStateDb state, TimeProvider time, IStore store, CancellationToken cancellation)
    {
        // Queries find the records by the name of the store.
        await state.Stores.SaveAsync(KnownStore.Of(store.Facts, time.GetUtcNow()), cancellation);
        for (var attempt = 1; ; attempt++)
        {
            var before = await ListAsync(store, cancellation);
            var problems = await ReadAsync(state, time, store, null, cancellation);
            var isRead = problems.Count == 0 && (await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)).Count > 0;
            if (isRead || attempt == MaxAttempts || before.SetEquals(await ListAsync(store, cancellation))) return problems;
            await state.Catalogs.ForgetStoreAsync(store.Facts.Uuid, cancellation);
        }
    }

    private static async Task<HashSet<string>> ListAsync(IStore store, CancellationToken cancellation)
    {
        if (store.GetCapability<ISystemFileStore>() is not { } files) return [];
        try { return [.. (await files.ListSystemFilesAsync(CatalogKeeper.Folder, cancellation)).Select(file => file.Name)]; }
        // Reading them reports it.
        catch (StoreException e) when (e.Fault == StoreFault.Denied) { return []; }
    }

    /// <summary>Reads the catalogs of a store, where they tell more than the state knows.</summary>
    /// <returns>What could not be read.</returns>
    /// <exception cref="RestoreException">An earlier version is wanted, and only another user may read which there are.</exception>
    public static async Task<IReadOnlyList<Finding>> ReadAsync(IStateDb state, TimeProvider time, IStore store, DateTimeOffset? at, CancellationToken cancellation)
    {
        try { return await new CatalogKeeper(state, time).ReadAllAsync(store, cancellation); }
        // A repository has no files without its records.
        catch (StoreException e) when (e.Fault == StoreFault.Denied && !store.Facts.IsRepository)
        {
            var (cause, remedy) = !store.Facts.IsRemote
                ? ("its records belong to another user", "repeat the command with sudo")
                : ($"the server refuses to send its records ({e.Cause})", "repeat the command when it allows that");
            if (at is not null) throw new RestoreException($"{store.Facts.Name}: {cause}, so its earlier versions are not known; {remedy}");
            return [new Finding("catalog", Severity.Warning, TreePath.Root, $"{store.Facts.Name}: {cause}, so files are restored without comparing them with their recorded hashes; to compare them, {remedy}")];
        }
    }
}
