using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// The names and hashes in the backup of a removed directory. They are a catalog in a folder of its own, in each store
/// that has the backup: no run continues it, and it must not be taken for the catalog of the whole store.
/// </summary>
internal sealed class RemovedRecords : IAsyncDisposable
{
    private readonly ScratchDirectory _place = ScratchDirectory.Make();
    private readonly SqliteStateDb _state;
    private readonly TreePath _above;
    private SyncPair? _pair;

    private RemovedRecords(TreePath copy) => (_state, _above) = (SqliteStateDb.Open(_place.Path), copy.Parent);

    /// <summary>Why the records are incomplete; null if they are not.</summary>
    public string? Damage { get; private set; }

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
        if (store.GetCapability<ISystemFileStore>() is { } files)
        {
            foreach (var file in await files.ListSystemFilesAsync(folder, cancellation))
                await files.DeleteSystemFileAsync(folder, file.Name, cancellation);
        }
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
                records._pair = await records._state.Baselines.FindPairAsync(run.Job, store.Facts.Uuid, cancellation);
            if (problems.Count > 0 || records._pair is null)
                records.Damage = $"{store.Facts.Name}: the hashes in .holdfast/{folder} are damaged";
            return records;
        }
        catch
        {
            await records.DisposeAsync();
            throw;
        }
    }

    /// <summary>Whether the trash has everything at and below a path, without damage.</summary>
    /// <param name="trash">The directory in the trash, under the path that it had.</param>
    /// <param name="path">The path.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<bool> IsIntactAsync(IStore trash, TreePath path, CancellationToken cancellation)
    {
        await foreach (var row in RowsAsync(path, cancellation))
        {
            if (await trash.StatAsync(row.Path, cancellation) is not { } entry)
                return false;
            if (!entry.IsFile)
                continue;
            try
            {
                await using var content = await new CheckedStore(trash, this, path).OpenReadAsync(entry, cancellation);
                await CheckedReader.ReadToEndAsync(content, cancellation);
            }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>A view of the backup in which reading a damaged or missing file fails.</summary>
    /// <param name="backup">The backup, under the path that the directory had.</param>
    /// <param name="path">The part of it that is listed.</param>
    public IStore Check(IStore backup, TreePath path) => new CheckedStore(backup, this, path);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _place.Dispose();
    }

    private static string FolderOf(TreePath copy) =>
        $"removed-{Convert.ToHexStringLower(SHA256.HashData(copy.Bytes).AsSpan(0, 16))}";

    private TreePath Stored(TreePath path) => TreePath.FromBytes([.. _above.Bytes, (byte)'/', .. path.Bytes]);

    private IAsyncEnumerable<BaselineEntry> RowsAsync(TreePath path, CancellationToken cancellation) =>
        _pair is null
            ? AsyncEnumerable.Empty<BaselineEntry>()
            : _state
                .Baselines.ReadAsync(_pair, Scope.Of([new ScopeItem(Stored(path), true)]), cancellation)
                .Select(row =>
                    row with
                    {
                        Path = TreePath.FromBytes(row.Path.Bytes[(_above.Bytes.Length + 1)..].ToArray()),
                    }
                );

    private async ValueTask<BaselineEntry?> FindAsync(TreePath path, CancellationToken cancellation) =>
        _pair is null ? null : await _state.Baselines.FindFileAsync(_pair, Stored(path), cancellation);

    private sealed class CheckedStore(IStore inner, RemovedRecords records, TreePath top)
        : StoreWrapper(inner, ownsInner: false)
    {
        public override async IAsyncEnumerable<Entry> ListAsync(
            ListRequest request,
            [EnumeratorCancellation] CancellationToken cancellation
        )
        {
            await using var rows = records
                .RowsAsync(top, cancellation)
                .Select(row => row.AsSeen(row.Destination) with { Xattrs = Xattrs.None })
                .GetAsyncEnumerator(cancellation);
            var hasRow = await rows.MoveNextAsync();
            await foreach (var entry in Inner.ListAsync(request, cancellation))
            {
                for (
                    int order;
                    hasRow && (order = CanonicalOrder.Compare(rows.Current, entry)) <= 0;
                    hasRow = await rows.MoveNextAsync()
                )
                {
                    if (order < 0)
                        yield return rows.Current;
                }
                yield return entry;
            }
            for (; hasRow; hasRow = await rows.MoveNextAsync())
                yield return rows.Current;
        }

        public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
            await Inner.StatAsync(path, cancellation)
            ?? (await records.FindAsync(path, cancellation) is { } row ? row.AsSeen(row.Destination) : null);

        public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
        {
            var row = await records.FindAsync(expected.Path, cancellation);
            try
            {
                var content = await Inner.OpenReadAsync(expected, cancellation);
                return row?.Hash is { } hash
                    ? new CheckedReader(
                        content,
                        hash,
                        () => Error(expected, "its content does not match the recorded hash: the copy is damaged")
                    )
                    : content;
            }
            catch (StoreException e) when (e.Fault == StoreFault.NotFound)
            {
                throw Error(expected, "its copy is missing");
            }
        }

        private StoreException Error(Entry file, string cause) =>
            new(Facts.Name, file.Path, StoreFault.Other, cause) { IsPermanent = true };
    }
}
