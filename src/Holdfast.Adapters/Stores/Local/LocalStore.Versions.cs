using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// Single files in the trash.
public sealed partial class LocalStore
{
    /// <inheritdoc/>
    public ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(trashPath, () => _tree.Own.TryOpen() is null ? throw StoreErrors.NotInTrash(_tree.Name, trashPath) : OpenKept(trashPath), cancellation));

    /// <inheritdoc/>
    public ValueTask<long?> ReadChangesAsync(
        TreePath trashPath, TreePath next, Action<long, ReadOnlySpan<byte>> write, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(trashPath, () => _chains.ReadChanges(trashPath, next, write), cancellation));

    /// <inheritdoc/>
    public async ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation) =>
        await Change(trashPath, () => _tree.Own.TryOpen() is not null && (_areas.Holding(trashPath).Trash.Drop(trashPath) || _chains.Drop(trashPath, cancellation)), cancellation);

    /// <inheritdoc/>
    public ValueTask<long?> MeasureKeptAsync(TreePath trashPath, CancellationToken cancellation) => ValueTask.FromResult(Do(trashPath, () => _chains.Measure(trashPath), cancellation));

    /// <inheritdoc/>
    public ValueTask<long?> MeasureOldestAsync(TreePath trashPath, CancellationToken cancellation) =>
        ValueTask.FromResult<long?>(Do(trashPath, () => _chains.Measure(trashPath, isOldest: true) ?? _areas.Main.Trash.MeasureDropping(trashPath), cancellation));

    /// <inheritdoc/>
    public async ValueTask ReleaseSpareAsync(CancellationToken cancellation) =>
        await Change(TreePath.Root, () =>
        {
            new SpareFiles(_tree).Clean(all: true);
            // Copy-on-write file systems count deleted blocks as free only after their next commit.
            SystemCallException.Check(_tree.Calls.FStatFs(_tree.Root.Number, out var disk), "fstatfs", TreePath.Root);
            if (StatFs.MayShareBlocks(disk.Type)) SystemCallException.Check(_tree.Calls.SyncFs(_tree.Root.Number), "syncfs", TreePath.Root);
            return true;
        }, cancellation);

    /// <inheritdoc/>
    public ValueTask<long> MeasureReducedAsync(CancellationToken cancellation) =>
        ValueTask.FromResult(Do(TreePath.Root, () => _chains.Measure(cancellation).Values.Sum(run => run.Bytes), cancellation));

    /// <inheritdoc/>
    public bool StoresDeltas => _options.Writable;

    /// <inheritdoc/>
    public ValueTask<long> ReduceAsync(IReadOnlyList<TreePath> trashPaths, CancellationToken cancellation) =>
        Change(TreePath.Root, () => _chains.Reduce(trashPaths, cancellation), cancellation);

    private IContentReader OpenKept(TreePath trashPath)
    {
        try { return LocalContentReader.Open(_areas.Holding(trashPath).Tree.OfTrash(), new Entry { Path = trashPath, Kind = EntryKind.File }, false); }
        catch (SystemCallException e) when (e.Error is Errno.ENOENT or Errno.ENOTDIR)
        {
            if (_chains.OpenContent(trashPath) is { } content) return content;
            throw;
        }
    }

    /// <summary>Restores a version on which others may depend: copies it, then removes it from the chain.</summary>
    private async ValueTask<Entry> RecoverChainedAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        if (Do(to, () => TryGive(trashPath, to), cancellation) is { } given) return given;
        Written written;
        await using (var content = await OpenKeptAsync(trashPath, cancellation))
        {
            await using var staged = await StageAsync(new WriteRequest { Wanted = content.Entry with { Path = to }, Content = content }, cancellation);
            await FlushAsync(cancellation);
            written = await staged.PublishAsync(cancellation);
        }
        await FlushAsync(CancellationToken.None);
        await DropKeptAsync(trashPath, CancellationToken.None);
        return written.Entry;
    }

    private Entry? TryGive(TreePath trashPath, TreePath to)
    {
        _tree.CheckName(to);
        using var parent = _tree.Root.OpenParent(to);
        if (_chains.TryGive(trashPath, parent, to) is not { } result) return null;
        if (result == -Errno.EEXIST) throw StoreErrors.Exists(_tree.Name, to);
        SystemCallException.Check(result, "renameat2", to);
        return _tree.Look(parent, to.Name, to) ?? throw StoreErrors.Disappeared(_tree.Name, to);
    }
}
