using System.Text;
using Holdfast.Adapters.Chains;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Versions that were moved from the trash to <see cref="VersionChain"/>s, in <c>.holdfast/versions</c>. They keep their places: <c>RUN/PATH</c> in the trash is the
/// version of the run RUN in the chain of PATH.
/// </summary>
internal sealed class VersionChains(LocalTree tree)
{
    /// <summary>Smaller files remain whole.</summary>
    private const long MinSize = 128 << 10;

    // Names in most file systems have at most 255 bytes.
    private const int MaxRun = 200;
    private const int OwnerOnly = Modes.O700;
    private const int MaxTries = 100;

    /// <summary>Whether a version is in a chain.</summary>
    public bool Holds(TreePath place) => Open(place, out var run) is { } chain && Has(chain, run);

    /// <summary>Whether a version is or may be in a chain: files are replaced also where the chains cannot be read.</summary>
    public bool MayHold(TreePath place)
    {
        try { return Holds(place); }
        catch (Exception e) when (e is SystemCallException or StoreException) { return true; }
    }

    /// <summary>Opens the content of a version; null if no chain has it.</summary>
    public IContentReader? OpenContent(TreePath place)
    {
        for (var tries = 0; ; tries++)
        {
            using var chain = Open(place, out var run);
            if (chain?.Find(run) is not { } link) return null;
            if (!link.IsWhole)
                return Translate(place, () => chain.Open(run))?.ToReader(place, e => e is InvalidDataException damage
                    ? StoreErrors.DamagedVersion(tree.Name, place, damage)
                    : tree.Translate((SystemCallException)e, place));
            try { return LocalContentReader.Open(tree.OfChains()!, new Entry { Path = chain.Path.Child(link.Name), Kind = EntryKind.File }, false); }
            // It was stored as changes in the meantime.
            catch (SystemCallException e) when (e.Error == Errno.ENOENT && tries < MaxTries) { }
        }
    }

    /// <summary>See <see cref="IVersionStore.ReadChangesAsync"/>.</summary>
    public long? ReadChanges(TreePath place, TreePath next, Action<long, ReadOnlySpan<byte>> write)
    {
        var (nextRun, path) = ChainPaths.Split(next);
        using var chain = Open(place, out var run);
        return chain is null || path != ChainPaths.Split(place).Path
            ? null
            : Translate(place, () => chain.ReadChanges(run, nextRun, write));
    }

    /// <summary>Stores versions of one file as changes, where that saves space.</summary>
    /// <param name="places">Their places in the trash, the oldest first.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Bytes that were freed.</returns>
    public long Reduce(IReadOnlyList<TreePath> places, CancellationToken cancellation)
    {
        var suited = places.Where(IsSuited).ToList();
        if (suited.Count == 0) return 0;
        var path = ChainPaths.Split(suited[0]).Path;
        if (suited.Exists(place => ChainPaths.Split(place).Path != path)) throw new ArgumentException("the versions are not of one file", nameof(places));
        // The only version of a file remains in the trash, from which it can be restored by renaming it.
        if (suited.Count == 1 && !HasChain(path)) return 0;
        Marker.Raise(tree, MarkerText.ChainsVersion);
        using var chain = Make(path);
        foreach (var place in suited)
        {
            MakeDurable(place);
            using (var shelf = tree.Own.TrashTree.OpenParent(place)) chain.Add(shelf, place.Name, ChainPaths.Split(place).Run);
            new Trash(tree).RemoveEmptyAbove(place);
        }
        return Translate(path, () => chain.Reduce(cancellation));
    }

    /// <summary>Removes a version.</summary>
    /// <returns>Whether a chain had it.</returns>
    public bool Drop(TreePath place, CancellationToken cancellation)
    {
        using var chain = Open(place, out var run);
        return chain is not null && Drop(chain, run, cancellation);
    }

    /// <summary>Removes all versions of a run.</summary>
    /// <returns>Whether there were any.</returns>
    public bool DropRun(string run, CancellationToken cancellation)
    {
        var had = false;
        foreach (var chain in All())
        {
            using (chain) had |= chain.Find(run) is not null && Drop(chain, run, cancellation);
            cancellation.ThrowIfCancellationRequested();
        }
        return had;
    }

    /// <summary>Renames a version that is a whole file, and that no other version needs, to a free name of the tree.</summary>
    /// <returns>The result of the renaming; null if it has to be copied.</returns>
    public int? TryGive(TreePath place, Descriptor parent, TreePath to)
    {
        using var chain = Open(place, out var run);
        if (chain is null) return null;
        chain.Lock();
        var result = chain.TryGive(run, (directory, name) => tree.Calls.RenameAt2(directory.Number, name, parent.Number, to.Name, RenameFlags.NoReplace));
        RemoveIfEmpty(chain);
        return result;
    }

    /// <summary>What each run has in the chains.</summary>
    public IReadOnlyDictionary<string, (long Bytes, long Since)> Measure(CancellationToken cancellation)
    {
        var runs = new Dictionary<string, (long Bytes, long Since)>(StringComparer.Ordinal);
        foreach (var chain in All())
        {
            using (chain)
            {
                var run = "";
                foreach (var link in chain.List())
                {
                    var (bytes, since) = chain.Measure(link);
                    // What is left of a removed version belongs to the one that needs it.
                    run = link.Run ?? run;
                    var known = runs.GetValueOrDefault(run, (0, long.MaxValue));
                    runs[run] = (known.Bytes + bytes, link.Run is null ? known.Since : Math.Min(known.Since, since));
                }
            }
            cancellation.ThrowIfCancellationRequested();
        }
        return runs;
    }

    /// <summary>Bytes that removing a version frees; null if no chain has it.</summary>
    public long? Measure(TreePath place, bool isOldest = false)
    {
        using var chain = Open(place, out var run);
        return chain?.MeasureDropping(run, isOldest);
    }

    private bool Drop(VersionChain chain, string run, CancellationToken cancellation)
    {
        chain.Lock();
        var had = chain.Drop(run, cancellation);
        RemoveIfEmpty(chain);
        return had;
    }

    private static bool Has(VersionChain chain, string run)
    {
        using (chain) return chain.Find(run) is not null;
    }

    private bool HasChain(TreePath path)
    {
        using var chain = Open(TreePath.FromBytes([.. "-/"u8, .. path.Bytes]), out _);
        return chain?.List().Count > 0;
    }

    // A user can have changed the file in the destination right before it was replaced. Other versions are only made from what survives a power failure.
    private void MakeDurable(TreePath place)
    {
        using var held = tree.Own.TrashTree.Hold(place);
        using var file = tree.DescriptorReopener.Read(held, place);
        SystemCallException.Check(tree.Calls.FSync(file.Number), "fsync", place);
    }

    // Only a file that nobody can change any more may be what other versions are made from. One that a copy would not be equal to stays where it can be restored by renaming it.
    private bool IsSuited(TreePath place)
    {
        var (run, path) = ChainPaths.Split(place);
        if (path.IsRoot || Encoding.UTF8.GetByteCount(run) > MaxRun) return false;
        var number = tree.Own.TrashTree.TryOpen(place, OpenFlags.Path);
        if (number is -Errno.ENOENT or -Errno.ENOTDIR or -Errno.ELOOP) return false;
        using var held = new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", place));
        var entry = EntryStat.Of(tree.Calls, held.Number, place, out _);
        if (entry is not { IsFile: true, Links: 1, IsImmutable: false, Size: >= MinSize } || (entry.Mode & Entry.SetIds) != 0) return false;
        using var file = tree.DescriptorReopener.Read(held, place);
        return tree.Calls.TestWriters(file.Number) == 0;
    }

    private VersionChain? Open(TreePath place, out string run)
    {
        (run, var path) = ChainPaths.Split(place);
        if (path.IsRoot || tree.Own.TryOpenChains() is not { } chains) return null;
        var id = ChainPaths.IdOf(path);
        var number = chains.TryOpen(id, OpenFlags.Directory);
        return number == -Errno.ENOENT ? null : new VersionChain(tree, new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", id)), id);
    }

    private VersionChain Make(TreePath path)
    {
        var id = ChainPaths.IdOf(path);
        var isFirst = tree.Own.TryOpenChains() is null;
        var parent = tree.Own.Chains;
        if (isFirst) SystemCallException.Check(tree.Calls.FSync(tree.Own.Self.Number), "fsync", id);
        for (var tries = 0; tries < MaxTries; tries++)
        {
            var made = tree.Calls.MkdirAt(parent.Number, id.Name, OwnerOnly);
            if (made != -Errno.EEXIST) SystemCallException.Check(made, "mkdirat", id);
            if (made >= 0) SystemCallException.Check(tree.Calls.FSync(parent.Number), "fsync", id);
            var number = tree.Own.TryOpenChains()!.TryOpen(id, OpenFlags.Directory);
            if (number == -Errno.ENOENT) continue;
            var chain = new VersionChain(tree, new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", id)), id);
            try
            {
                chain.Lock();
                if (!chain.IsGone) return chain;
            }
            catch
            {
                chain.Dispose();
                throw;
            }
            chain.Dispose();
        }
        throw new StoreException(tree.Name, path, StoreFault.Transient, "its versions are being changed");
    }

    private void RemoveIfEmpty(VersionChain chain)
    {
        // Another process may have removed it, and a third one created it again.
        if (!chain.IsGone) _ = tree.Calls.UnlinkAt(tree.Own.Chains.Number, chain.Path.Name, At.RemoveDirectory);
    }

    private IEnumerable<VersionChain> All()
    {
        if (tree.Own.TryOpenChains() is not { } chains) yield break;
        var ids = new List<TreePath>();
        using (var directory = chains.Open(TreePath.Root, OpenFlags.Directory))
        {
            var reader = new DirectoryReader(tree.Calls);
            reader.Begin(directory.Number);
            for (var name = reader.Next(TreePath.Root); !name.IsEmpty; name = reader.Next(TreePath.Root)) ids.Add(TreePath.Root.Child(name));
        }
        foreach (var id in ids)
        {
            var number = chains.TryOpen(id, OpenFlags.Directory);
            if (number is -Errno.ENOENT or -Errno.ENOTDIR) continue;
            yield return new VersionChain(tree, new Descriptor(tree.Calls, SystemCallException.Check(number, "openat2", id)), id);
        }
    }

    private T Translate<T>(TreePath place, Func<T> work)
    {
        try { return work(); }
        catch (InvalidDataException e) { throw StoreErrors.DamagedVersion(tree.Name, place, e); }
    }
}
