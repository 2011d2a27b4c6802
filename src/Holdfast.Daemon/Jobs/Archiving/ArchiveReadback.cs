using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Daemon.Jobs.Archiving;

/// <summary>Reads archived files back, before what they are copies of is removed.</summary>
/// <param name="state">The records.</param>
/// <param name="store">The store with the archive.</param>
/// <param name="pair">What the job has recorded of it.</param>
/// <param name="time">The clock.</param>
internal sealed class ArchiveReadback(IStateDb state, IStore store, SyncPair pair, TimeProvider time)
{
    private const int LocalReaders = 4;

    // The files were written before this.
    private readonly long _written = time.GetTimestamp();

    /// <summary>The store with the archive.</summary>
    public IStore Store => store;

    /// <summary>What the job has recorded of it.</summary>
    public SyncPair Pair => pair;

    /// <summary>Number of files that are read at once.</summary>
    public int Readers => store.Facts.Server?.Parallel ?? LocalReaders;

    /// <summary>The hash of a file as it is on the medium; null if it cannot be read, although its store is there.</summary>
    public static async ValueTask<ContentHash?> HashAsync(IStore store, Entry file, HashKind kind)
    {
        try { return await new Readback(store).HashAsync(file, kind); }
        catch (StoreException e) when (e.Fault == StoreFault.Other) { return null; }
    }

    /// <summary>What is recorded of a file; null for nothing.</summary>
    public async ValueTask<BaselineEntry?> FindRowAsync(TreePath path, CancellationToken cancellation) =>
        await state.Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation).FirstOrDefaultAsync(row => row.Path == path && !row.IsDirectory, cancellation);

    /// <summary>Reads a file back. If it is missing or damaged, the next run copies it again.</summary>
    /// <returns>What is wrong with it; null if it has the content.</returns>
    public async ValueTask<string?> CheckAsync(RunRecord run, TreePath path, ContentHash hash, CancellationToken cancellation)
    {
        if (store.GetCapability<IRepository>() is { } repository && !await repository.IsWrittenAsync(state, pair, cancellation))
            return "is in no snapshot yet";
        // Until then it would be read from a cache that a power cut empties.
        if (store.Facts.FlushWait - time.GetElapsedTime(_written) is { Ticks: > 0 } left) await Task.Delay(left, time, cancellation);
        var there = await store.StatAsync(path, cancellation);
        if (there is { IsFile: true } && hash.Equals(await HashAsync(store, there, hash.Kind))) return null;
        if (await FindRowAsync(path, cancellation) is { } row)
            await state.Runs.CommitAsync(run.Id, pair, [], [new BaselineChange(row.Path, false, row with { VerifiedAt = -time.GetUtcNow().ToUnixTimeSeconds() })], cancellation);
        return there is null ? "is missing" : "is damaged";
    }
}
