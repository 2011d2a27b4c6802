using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <summary>
/// The chains of a store, read when they are first needed.
/// Chains of existing files are read again after the store was locked, because another process may have changed them.
/// </summary>
/// <param name="inner">The wrapped store.</param>
/// <param name="newId">Creates ids of chains.</param>
/// <param name="time">The clock.</param>
/// <param name="note">Receives lines for the log; null for none.</param>
internal sealed class ChainIndex(IStore inner, Func<string> newId, TimeProvider time, Action<string>? note) : IDisposable
{
    private const int Stripes = 64;
    private readonly SemaphoreSlim _reading = new(1, 1);

    // One lock for each group of chains, so that changes of one chain never overlap.
    private readonly SemaphoreSlim[] _stripes = [.. Enumerable.Range(0, Stripes).Select(_ => new SemaphoreSlim(1, 1))];
    private readonly ConcurrentDictionary<(string Chain, long Mtime, ulong Inode), bool> _foreign = new();
    private ConcurrentDictionary<TreePath, FileChain> _current = new();
    private Dictionary<string, FileChain>? _ended;
    private IReadOnlyDictionary<string, TreePath>? _incomplete;
    private bool _isRead;

    /// <summary>The system files.</summary>
    public ChainFiles Files { get; } = new(inner, inner.GetCapability<ISystemFileStore>()!);

    /// <summary>Whether this process holds the lock of the store.</summary>
    public bool IsLocked { get; private set; }

    /// <summary>The recorded chain of a path; null when there is none. The file may have changed since.</summary>
    public FileChain? this[TreePath path] => _current.GetValueOrDefault(path);

    /// <summary>Chains of existing files.</summary>
    public ICollection<FileChain> Current => _current.Values;

    /// <summary>The chain of an existing file; null if it has none, or was replaced by another program.</summary>
    public async ValueTask<FileChain?> FindAsync(Entry there, CancellationToken cancellation)
    {
        if (!there.IsFile || this[there.Path] is not { } chain) return null;
        if (FileIdentity.IsStill(chain.Whole, there, inner.Facts.Fidelity)) return chain;
        if (!FileIdentity.IsWhole(chain.Whole, there, inner.Facts.Fidelity) && !await HasWholeContentAsync(chain, there, cancellation)) return null;
        _current.TryUpdate(there.Path, chain with { Whole = there }, chain);
        return this[there.Path];
    }

    /// <summary>Call after locking the store. What was read before is outdated, because another process may have changed it.</summary>
    public void Lock() => (IsLocked, _isRead, _ended, _incomplete) = (true, false, null, null);

    /// <summary>Call before unlocking the store.</summary>
    public void Unlock() => IsLocked = false;

    /// <summary>Reads the chains of existing files, unless they are up to date.</summary>
    /// <param name="isNew">Whether to read them again if another process may have changed them.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask ReadAsync(bool isNew, CancellationToken cancellation)
    {
        if (_isRead && (!isNew || IsLocked)) return;
        await _reading.WaitAsync(cancellation);
        try
        {
            if (_isRead && (!isNew || IsLocked)) return;
            var found = new ConcurrentBag<FileChain>();
            if (ChainFiles.MayBeIn(inner)) await ForEachAsync((await Files.ListAsync(cancellation)).Current, false, found.Add, cancellation);
            var latest = found.GroupBy(chain => chain.Path).Select(same => same.MaxBy(chain => chain.WholeSince)!).ToArray();
            _current = new ConcurrentDictionary<TreePath, FileChain>(latest.Select(chain => KeyValuePair.Create(chain.Path, chain)));
            foreach (var chain in latest) if (chain.IsRewriting || chain.MovingTo is not null || chain.EndingRun is not null) await SettleAsync(chain, cancellation);
            // Two chains for one path: a process wrote a new whole file and ended before it closed the older chain.
            foreach (var chain in IsLocked ? found.Except(latest) : []) await EndAsync(chain, await FindWholeAsync(chain, cancellation), null, cancellation);
            _isRead = true;
        }
        finally { _reading.Release(); }
    }

    /// <summary>All chains, including those that hold only earlier versions.</summary>
    public async ValueTask<IReadOnlyList<FileChain>> AllAsync(CancellationToken cancellation)
    {
        await ReadAsync(false, cancellation);
        if (_ended is null)
        {
            var ended = new ConcurrentDictionary<string, FileChain>(StringComparer.Ordinal);
            if (ChainFiles.MayBeIn(inner)) await ForEachAsync((await Files.ListAsync(cancellation)).Ended, true, chain => ended[chain.Id] = chain, cancellation);
            _ended = new Dictionary<string, FileChain>(ended, StringComparer.Ordinal);
        }
        lock (_ended) return [.. _current.Values, .. _ended.Values];
    }

    /// <summary>A chain by its id; null when there is none.</summary>
    public async ValueTask<FileChain?> FindAsync(string id, CancellationToken cancellation)
    {
        await ReadAsync(false, cancellation);
        return _current.Values.FirstOrDefault(chain => chain.Id == id) ?? _ended?.GetValueOrDefault(id)
            ?? await Files.FindAsync(id, true, cancellation) ?? await Files.FindAsync(id, false, cancellation);
    }

    /// <summary>
    /// Ids and paths of files whose changes are incomplete in the store, for example because a lifecycle rule deleted old objects. The store is listed once after each
    /// lock.
    /// </summary>
    public async ValueTask<IReadOnlyDictionary<string, TreePath>> FindIncompleteAsync(CancellationToken cancellation)
    {
        if (_incomplete is { } known) return known;
        await _reading.WaitAsync(cancellation);
        try
        {
            if (_incomplete is { } found) return found;
            var incomplete = new Dictionary<string, TreePath>(StringComparer.Ordinal);
            // Changes that are sent from now on belong to no state of these.
            var chains = _current.Values.Where(chain => chain.States.Count > 1).ToArray();
            var there = chains.Length == 0 ? new HashSet<string>() : await Files.ListPartsAsync(cancellation);
            foreach (var chain in chains)
                if (chain.Parts.Any(part => !there.Contains(part)) && await IsStillCurrentAsync(chain, cancellation)) incomplete[chain.Id] = chain.Path;
            return _incomplete = incomplete;
        }
        finally { _reading.Release(); }
    }

    /// <summary>Changes the record of a chain.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="change">Returns the new record from the current one.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<FileChain> ChangeAsync(FileChain chain, Func<FileChain, FileChain> change, CancellationToken cancellation)
    {
        using var held = await HoldAsync(chain.Id, cancellation);
        var changed = change(_current.GetValueOrDefault(chain.Path) is { } now && now.Id == chain.Id ? now : chain);
        await Files.SaveAsync(changed, cancellation);
        if (changed.Path != chain.Path) _current.TryRemove(chain.Path, out _);
        return _current[changed.Path] = changed;
    }

    /// <summary>Records that the whole file of a chain was replaced, removed or changed by another program. Deletes the chain if it holds no earlier versions.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="place">Where the whole file is in the trash; null when it is gone.</param>
    /// <param name="run">The run whose trash keeps the current content; null for none.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask EndAsync(FileChain chain, TreePath? place, string? run, CancellationToken cancellation)
    {
        using var held = await HoldAsync(chain.Id, cancellation);
        var now = _current.GetValueOrDefault(chain.Path) is { } known && known.Id == chain.Id ? known : chain;
        var ended = now.With(now.States.Count - 1, last => last with { Run = run }) with { WholePlace = place, EndingRun = null, MovingTo = null, IsRewriting = false };
        await SaveEndedAsync(ended, cancellation);
        _current.TryRemove(new KeyValuePair<TreePath, FileChain>(now.Path, now));
    }

    /// <summary>Removes a version from the trash. Deletes changes that no other version needs.</summary>
    public async ValueTask DropAsync(string id, int state, CancellationToken cancellation)
    {
        if (await FindAsync(id, cancellation) is not { } chain || state >= chain.States.Count || chain.States[state].Run is null) return;
        if (_current.GetValueOrDefault(chain.Path)?.Id == id) await ChangeAsync(chain, now => now.With(state, dropped => dropped with { Run = null }), cancellation);
        else
        {
            using var held = await HoldAsync(id, cancellation);
            var now = _ended?.GetValueOrDefault(id) ?? await Files.FindAsync(id, true, cancellation);
            if (now is not null && state < now.States.Count) await SaveEndedAsync(now.With(state, dropped => dropped with { Run = null }), cancellation);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _reading.Dispose();
        foreach (var stripe in _stripes) stripe.Dispose();
    }

    // A store that was downloaded or copied to another server has often lost its times.
    private async ValueTask<bool> HasWholeContentAsync(FileChain chain, Entry there, CancellationToken cancellation)
    {
        var identity = (chain.Id, there.Mtime, there.Inode);
        if (there.Size != chain.Whole.Size || chain.IsRewriting || chain.EndingRun is not null || _foreign.ContainsKey(identity)) return false;
        try
        {
            var wanted = chain.States[0].Hash;
            if (wanted.Equals(await HashAsync(there, wanted.Kind, cancellation))) return true;
        }
        // One file in cold storage, or a damaged one, must not end a listing.
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient))
        {
            note?.Invoke($"the changes of {there.Path} are not applied: {e.Message}");
        }
        _foreign[identity] = true;
        return false;
    }

    private async ValueTask<ContentHash> HashAsync(Entry file, HashKind kind, CancellationToken cancellation)
    {
        await using var content = await inner.OpenReadAsync(file, cancellation);
        using var hasher = new ContentHasher(kind);
        var buffer = new byte[256 << 10];
        while (await content.ReadAsync(buffer, cancellation) is { IsEnd: false } block)
        {
            hasher.Append(buffer.AsSpan(0, block.Length));
            hasher.AppendHole(block.Hole);
        }
        return hasher.Finish();
    }

    // The file may have been written as a whole since its chain was looked up. Then its changes are deleted.
    private async ValueTask<bool> IsStillCurrentAsync(FileChain chain, CancellationToken cancellation)
    {
        using var held = await HoldAsync(chain.Id, cancellation);
        return _current.GetValueOrDefault(chain.Path)?.Id == chain.Id;
    }

    private async ValueTask<Held> HoldAsync(string id, CancellationToken cancellation)
    {
        var stripe = _stripes[(uint)string.GetHashCode(id, StringComparison.Ordinal) % Stripes];
        await stripe.WaitAsync(cancellation);
        return new Held(stripe);
    }

    // Changes after the last version that is kept are deleted: no version builds on them.
    private async ValueTask SaveEndedAsync(FileChain chain, CancellationToken cancellation)
    {
        if (!chain.IsKept)
        {
            if (chain.WholePlace is not null) await inner.GetCapability<ITrashStore>()!.EmptyTrashAsync(chain.TrashRun, cancellation);
            await Files.DeleteAsync(chain, cancellation);
            if (_ended is not null) lock (_ended) _ended.Remove(chain.Id);
            return;
        }
        var kept = chain.States.Count;
        while (chain.States[kept - 1].Run is null) kept--;
        var shortened = chain with { States = [.. chain.States.Take(kept)] };
        await Files.SaveEndedAsync(shortened, cancellation);
        if (_ended is not null) lock (_ended) _ended[chain.Id] = shortened;
        for (var state = kept; state < chain.States.Count; state++) await Files.DeletePartsAsync(chain.Id, state, chain.States[state].Parts, cancellation);
    }

    // Completes the record after a process ended while it renamed, replaced or removed the whole file.
    private async ValueTask SettleAsync(FileChain chain, CancellationToken cancellation)
    {
        var there = await inner.StatAsync(chain.Path, cancellation);
        var isThere = there is not null && FileIdentity.IsWhole(chain.Whole, there, inner.Facts.Fidelity);
        var settled = chain with { Whole = isThere ? there! : chain.Whole, MovingTo = null, EndingRun = null, IsRewriting = false };
        if (!isThere && chain.MovingTo is { } to && await inner.StatAsync(to, cancellation) is { IsFile: true } moved && moved.Size == chain.Whole.Size) settled = settled with { Whole = moved };
        else if (!isThere)
        {
            var renewed = chain.IsRewriting && there is { IsFile: true } && there.Size == chain.Current.Entry.Size && inner.Facts.Fidelity.SameMtime(there.Mtime, chain.Current.Entry.Mtime)
                ? chain.Renewed(newId(), there, time.GetUtcNow()) : null;
            if (!IsLocked)
            {
                if (renewed is not null) _current[chain.Path] = renewed;
                return;
            }
            if (renewed is not null) await ChangeAsync(renewed, same => same, cancellation);
            await EndAsync(chain, await FindWholeAsync(chain, cancellation), chain.EndingRun is { Length: > 0 } run ? run : null, cancellation);
            return;
        }
        if (IsLocked) await Files.SaveAsync(settled, cancellation);
        _current.TryRemove(chain.Path, out _);
        _current[settled.Path] = settled;
    }

    private async ValueTask<TreePath?> FindWholeAsync(FileChain chain, CancellationToken cancellation) =>
        inner.GetCapability<ITrashStore>() is { } trash ? await trash.FindAsync(chain.TrashRun, chain.Whole, cancellation) : null;

    private async ValueTask ForEachAsync(IReadOnlyList<string> ids, bool isEnded, Action<FileChain> found, CancellationToken cancellation)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = inner.Facts.Server?.Parallel ?? 1, CancellationToken = cancellation };
        await Parallel.ForEachAsync(ids, options, async (id, token) =>
        {
            try
            {
                if (await Files.FindAsync(id, isEnded, token) is { } chain) found(chain);
            }
            // One damaged record must not make the store unusable. The file then has the content of its last whole write.
            catch (StoreException e) when (e.Fault == StoreFault.Other) { note?.Invoke($"the changes of a file cannot be read: {e.Message}"); }
        });
    }

    private readonly struct Held(SemaphoreSlim stripe) : IDisposable
    {
        public void Dispose() => stripe.Release();
    }
}
