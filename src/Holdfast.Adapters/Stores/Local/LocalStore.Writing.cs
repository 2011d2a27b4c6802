using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// Writing, renaming and deleting.
public sealed partial class LocalStore
{
    /// <inheritdoc/>
    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        CheckWritable(request.Wanted.Path);
        try { return await _areas.For(request.Wanted.Path).Stager.StageAsync(request, null, cancellation); }
        catch (SystemCallException failure) { throw _tree.Translate(failure, request.Wanted.Path); }
    }

    /// <inheritdoc/>
    public ValueTask<IStagedDirectory> StageDirectoryAsync(Entry wanted, CancellationToken cancellation) =>
        Change<IStagedDirectory>(wanted.Path, () =>
        {
            var area = _areas.For(wanted.Path);
            return StagedDirectory.Make(area.Tree, area.Stager, wanted.Path);
        }, cancellation);

    /// <inheritdoc/>
    public ValueTask FlushAsync(CancellationToken cancellation)
    {
        Do(TreePath.Root, () =>
        {
            SystemCallException.Check(_tree.Calls.SyncFs(_tree.Root.Number), "syncfs", TreePath.Root);
            _areas.Flush();
            return _tree.Traits.FlushesRoot ? SystemCallException.Check(_tree.Calls.FSync(_tree.Root.Number), "fsync", TreePath.Root) : 0;
        }, cancellation);
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) =>
        TraitFindings.Of(_tree.Traits, Facts.Fidelity).ToAsyncEnumerable();

    /// <inheritdoc/>
    public async ValueTask CreateTestDirectoryAsync(string name, CancellationToken cancellation) =>
        (await Change(TreePath.Root, () => _tree.Own.MakeFolder(TreePath.From(name).Bytes), cancellation)).Dispose();

    /// <inheritdoc/>
    public async ValueTask DeleteTestDirectoryAsync(string name, CancellationToken cancellation) =>
        await Change(TreePath.Root, () =>
        {
            new TreeRemover(_tree.Root.At(_tree.Own.Self)).Remove(TreePath.From(name), cancellation);
            if (Facts.MarkerIsNew && _tree.Moment == 0) _tree.Own.RemoveEmpty();
            return true;
        }, cancellation);

    /// <inheritdoc/>
    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        await using var staged = await StageAsync(request, cancellation);
        await FlushAsync(cancellation);
        var written = await staged.PublishAsync(cancellation);
        await FlushAsync(cancellation);
        return written;
    }

    /// <inheritdoc/>
    public async ValueTask DeleteAsync(Entry expected, CancellationToken cancellation)
    {
        await Change(expected.Path, () => Delete(expected), cancellation);
        await FlushAsync(cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DeleteUnusedAsync(Entry expected, CancellationToken cancellation)
    {
        await Change(expected.Path, () =>
        {
            new Mover(_areas.For(expected.Path).Tree).Destroy(expected, onlyUnused: true);
            return true;
        }, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask<Entry> MakeDirectoryAsync(Entry wanted, CancellationToken cancellation) =>
        Change(wanted.Path, () => new DirectoryMaker(_areas.For(wanted.Path).Tree).MakeAt(wanted.Path), cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) =>
        Change(expected.Path, () => _metadata.Set(expected, metadata, acl), cancellation);

    /// <inheritdoc/>
    public ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation) =>
        Change(expected.Path, () => new Mover(_tree).Move(expected, to), cancellation);

    /// <inheritdoc/>
    public ValueTask<Written> LinkAsync(Entry existing, TreePath path, Entry? replaces, string? trashRun, CancellationToken cancellation) =>
        Change(path, () =>
        {
            var area = _areas.For(path);
            return new Linker(area.Tree, area.Publisher).Link(existing, path, replaces, trashRun);
        }, cancellation);

    /// <inheritdoc/>
    public ValueTask<TreePath> DiscardAsync(Entry expected, string run, CancellationToken cancellation) =>
        Change(expected.Path, () =>
        {
            var trash = _areas.For(expected.Path).Trash;
            return expected.IsDirectory ? trash.DiscardDirectory(expected, run) : trash.Discard(expected, run);
        }, cancellation);

    /// <inheritdoc/>
    public ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation) =>
        ValueTask.FromResult(Do(was.Path, () => _areas.For(was.Path).Trash.Find(was, run), cancellation));

    /// <inheritdoc/>
    public ValueTask<Entry> RecoverAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        CheckWritable(to);
        return Do(trashPath, () => _chains.Holds(trashPath), cancellation) ? RecoverChainedAsync(trashPath, to, cancellation)
            : Change(to, () => _areas.For(to).Trash.Recover(trashPath, to), cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask<TreePath> DiscardWholeAsync(Entry expected, string run, CancellationToken cancellation)
    {
        var place = await Change(expected.Path, () => _areas.For(expected.Path).Trash.Discard(expected, run), cancellation);
        await FlushAsync(CancellationToken.None);
        return place;
    }

    /// <inheritdoc/>
    public async ValueTask<Entry> RecoverWholeAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        var recovered = await Change(to, () => _areas.For(to).Trash.Recover(trashPath, to, isWhole: true), cancellation);
        await FlushAsync(CancellationToken.None);
        return recovered;
    }

    /// <inheritdoc/>
    public ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        Change(TreePath.Root, () => new TrashSweeper(_tree).Measure(run, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation) =>
        new(Do(TreePath.Root, () => new TrashSweeper(_tree).List(cancellation), cancellation));

    /// <inheritdoc/>
    public async ValueTask EmptyTrashAsync(string run, CancellationToken cancellation) =>
        await Change(TreePath.Root, () => new TrashSweeper(_tree).Empty(run, cancellation), cancellation);

    /// <inheritdoc/>
    public ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation) => Change<IAsyncDisposable?>(TreePath.Root, () => Lock(cancellation), cancellation);

    private StoreLock? Lock(CancellationToken cancellation)
    {
        if (Marker.IsRestored(_tree.Calls, _tree.Own.Self.Number)) Marker.Repair(_tree.Calls, _tree.Own.Self.Number);
        var taken = StoreLock.TryTake(_tree);
        if (taken is null) return null;
        try
        {
            try { Begin(hasRoom: true, cancellation); }
            catch (SystemCallException full) when (full.Error is Errno.ENOSPC or Errno.EDQUOT)
            {
                // Making room needs the lock, so the directories for temporary files are created when they are used.
                RoomReserve.GiveUp(_tree);
                Begin(hasRoom: false, cancellation);
            }
            if (Marker.Read(_tree.Name, _tree.Calls, _tree.Own.Self.Number, _options) is { } marked)
            {
                Facts = Facts with { Uuid = marked.ToString(), Division = marked.Division };
                // Runs of several parts hold the lock together.
                if (!_tree.Own.IsDivided) Marker.Repair(_tree.Calls, _tree.Own.Self.Number);
            }
            else
            {
                Marker.Write(_tree.Calls, _tree.Own.Self.Number, _newUuid, _tree.Time.GetUtcNow(), _options.ClientEncryption);
                SystemCallException.Check(_tree.Calls.FSync(_tree.Root.Number), "fsync", TreePath.Root);
                Facts = Facts with { Uuid = _newUuid.ToString("D"), MarkerIsNew = true };
            }
            if (_tree.Traits.MapsNames) PortableMark.Write(_tree);
            RoomReserve.Keep(_tree);
            GitIgnoreFile.Keep(_tree);
            return taken;
        }
        catch
        {
            taken.Release();
            throw;
        }
    }

    // Creates directories for temporary files. Without a marker, everything is deleted again.
    private void Begin(bool hasRoom, CancellationToken cancellation)
    {
        if (hasRoom) _tree.Own.RenewWorkspace();
        StoreLock.Clear(_tree, cancellation);
        _tree.Moment = _tree.Own.Moment(hasRoom ? _tree.Own.Workspace : _tree.Own.Temporary);
    }

    // A file to be deleted is first moved to where users cannot reach it, so that it can be compared with the expected one.
    private bool Delete(Entry expected)
    {
        if (expected.IsDirectory)
        {
            using var parent = _areas.Main.Trash.Verified(expected);
            _areas.Main.Trash.RemoveEmpty(parent, expected);
            return true;
        }
        new Mover(_areas.For(expected.Path).Tree).Destroy(expected);
        return true;
    }
}
