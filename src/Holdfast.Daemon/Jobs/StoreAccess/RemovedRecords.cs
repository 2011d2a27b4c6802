using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>
/// The records of the backup of a removed directory. They are a catalog in a folder of its own, in each store
/// that has the backup: no run continues it, and it must not be taken for the catalog of the whole store.
/// </summary>
internal sealed class RemovedRecords : IAsyncDisposable
{
    private readonly ScratchDirectory _place = ScratchDirectory.Make();
    private readonly SqliteStateDb _state;

    private RemovedRecords(TreePath copy) => (_state, Above) = (SqliteStateDb.Open(_place.Path), copy.Parent);

    /// <summary>The directory that the backup lies in.</summary>
    public TreePath Above { get; }

    /// <summary>The pair that has the records; null if none could be read.</summary>
    public SyncPair? Pair { get; private set; }

    /// <summary>The records, as a state of their own.</summary>
    public IStateDb State => _state;

    /// <summary>Why the records are incomplete; empty if they are not.</summary>
    public IReadOnlyList<Finding> Findings { get; private set; } = [];

    /// <summary>Writes the records of a complete backup to its store.</summary>
    /// <param name="records">The state of the runs that made the backup.</param>
    /// <param name="run">The last of them.</param>
    /// <param name="store">The store.</param>
    /// <param name="copy">The path of the backup in it.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task WriteAsync(
        IStateDb records,
        RunRecord run,
        IStore store,
        TreePath copy,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        await using var held = await StoreLocking.LockAsync(store, cancellation);
        var folder = FolderOf(copy);
        var keeper = new CatalogKeeper(records, time, folder);
        // An interrupted attempt may have left some.
        await DeleteAsync(store, copy, cancellation);
        await keeper.ReadAsync(run.Job, run.Source!, store, cancellation);
        var pair = await records.Baselines.OpenPairAsync(run.Job, store.Facts.Uuid, cancellation);
        await keeper.WriteAsync(pair, run, store, cancellation);
    }

    /// <summary>Reads the records of a backup; null if it has none, because an earlier release made it.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static async Task<RemovedRecords?> ReadAsync(
        IStore store,
        TreePath copy,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var folder = FolderOf(copy);
        if (
            store.GetCapability<ISystemFileStore>() is not { } files
            || await files.ListSystemFilesAsync(folder, cancellation) is []
        )
            return null;
        var records = new RemovedRecords(copy);
        try
        {
            var keeper = new CatalogKeeper(records._state, time, folder);
            var problems = await keeper.ReadAllAsync(store, cancellation);
            if (await records._state.Runs.ListAsync(null, 1, cancellation) is [var run])
                records.Pair = await records._state.Baselines.FindPairAsync(run.Job, store.Facts.Uuid, cancellation);
            if (problems.Count > 0 || records.Pair is null)
                records.Findings =
                [
                    new(
                        CatalogKeeper.Unreadable,
                        Severity.Warning,
                        copy,
                        $"{store.Facts.Name}: the hashes in .holdfast/{folder} are damaged, so the restored files could not all be checked"
                    ),
                ];
            return records;
        }
        catch
        {
            await records.DisposeAsync();
            throw;
        }
    }

    /// <summary>The same for the backup that a path of a store lies in; null if it lies in none.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static async Task<RemovedRecords?> OfPathAsync(
        IStore store,
        TreePath path,
        TimeProvider time,
        CancellationToken cancellation
    ) => RemovedCopies.Of(path) is { } copy ? await ReadAsync(store, copy, time, cancellation) : null;

    /// <summary>Removes a path from the records of the backup that it lies in, if any. Needs the store's lock.</summary>
    public static async Task PurgeAsync(IStore store, TreePath path, TimeProvider time, CancellationToken cancellation)
    {
        if (RemovedCopies.Of(path) is not { } copy)
            return;
        if (copy == path)
        {
            await DeleteAsync(store, copy, cancellation);
            return;
        }
        await using var records = await ReadAsync(store, copy, time, cancellation);
        if (records is null)
            return;
        await records._state.Snapshots.PurgeAsync(store.Facts.Uuid, path, cancellation);
        await new CatalogKeeper(records._state, time, FolderOf(copy)).WriteAllAsync(store, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    private static async Task DeleteAsync(IStore store, TreePath copy, CancellationToken cancellation)
    {
        if (store.GetCapability<ISystemFileStore>() is not { } files)
            return;
        foreach (var file in await files.ListSystemFilesAsync(FolderOf(copy), cancellation))
            await files.DeleteSystemFileAsync(FolderOf(copy), file.Name, cancellation);
    }

    private static string FolderOf(TreePath copy) =>
        $"removed-{Convert.ToHexStringLower(SHA256.HashData(copy.Bytes).AsSpan(0, 16))}";
}
