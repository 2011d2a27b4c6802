using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>The files of a set, as they were listed once.</summary>
/// <param name="Set">The set.</param>
/// <param name="Mtime">The latest time of a file, in nanoseconds since 1970; 0 without files.</param>
/// <param name="Written">The latest time of a file that is not after the last change of its metadata.</param>
internal sealed record SetListing(FileSet Set, long Mtime, long Written)
{
    /// <summary>How old the newest file is by the clock of its machine.</summary>
    public TimeSpan AgeAt(DateTimeOffset now) => Set.Files == 0 ? TimeSpan.Zero : AgeOf(Mtime, Written, now);

    /// <summary>How old a file is. With a time in the future it would be fresh for ever, so its status time counts then.</summary>
    public static TimeSpan AgeOf(long mtime, long ctime, DateTimeOffset now)
    {
        var limit = FileTimes.Of(now);
        var written = mtime <= limit ? mtime : Math.Min(ctime, limit);
        return TimeSpan.FromTicks((limit / TimeSpan.NanosecondsPerTick) - (written / TimeSpan.NanosecondsPerTick));
    }

    /// <summary>Lists a tree.</summary>
    /// <exception cref="StoreException">A part of it cannot be listed.</exception>
    public static Task<SetListing> ReadAsync(IStore store, CancellationToken cancellation) =>
        ReadAsync(store, FileSet.MaxNames, null, cancellation);

    /// <summary>Lists a tree, and passes each entry to <paramref name="found"/>.</summary>
    /// <exception cref="StoreException">A part of it cannot be listed.</exception>
    public static async Task<SetListing> ReadAsync(
        IStore store,
        int maxNames,
        Action<Entry>? found,
        CancellationToken cancellation
    )
    {
        using var builder = new FileSetBuilder(maxNames);
        var (mtime, written) = ((long?)null, 0L);
        await foreach (var entry in store.ListAsync(ListRequest.Everything, cancellation))
        {
            // What is not listed would be missing everywhere, and nobody would know.
            if (entry.Unlisted is { } reason)
                throw new StoreException(
                    store.Facts.Name,
                    entry.Path,
                    StoreFault.Unavailable,
                    $"cannot be listed: {reason}"
                );
            found?.Invoke(entry);
            if (builder.Add(entry))
                (mtime, written) = (
                    Math.Max(mtime ?? long.MinValue, entry.Mtime),
                    Math.Max(written, Math.Min(entry.Mtime, entry.Ctime))
                );
        }
        return new SetListing(builder.Build(), mtime ?? 0, written);
    }

    /// <summary>Checks that a tree has exactly the files of a set.</summary>
    /// <exception cref="StoreException">It has not.</exception>
    public static Task RequireAsync(IStore tree, FileSet set, CancellationToken cancellation) =>
        RequireAsync(tree, set, null, cancellation);

    /// <summary>Checks that a tree has exactly the files of a set, and passes each entry to <paramref name="found"/>.</summary>
    /// <exception cref="StoreException">It has not.</exception>
    public static async Task RequireAsync(
        IStore tree,
        FileSet set,
        Action<Entry>? found,
        CancellationToken cancellation
    )
    {
        if ((await ReadAsync(tree, 0, found, cancellation)).Set.Id != set.Id)
            throw new StoreException(
                tree.Facts.Name,
                TreePath.Root,
                StoreFault.Unavailable,
                "the files have changed since this set was made; waiting for the next complete one"
            );
    }
}
