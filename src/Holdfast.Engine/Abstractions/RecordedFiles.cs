using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>Looks up what is recorded of one path.</summary>
public static class RecordedFiles
{
    /// <summary>The row of a file or link; null if there is none.</summary>
    public static ValueTask<BaselineEntry?> FindFileAsync(
        this IBaselines baselines,
        SyncPair pair,
        TreePath path,
        CancellationToken cancellation
    ) => baselines.FindAsync(pair, path, false, cancellation);

    /// <summary>The row of a directory; null if there is none.</summary>
    public static ValueTask<BaselineEntry?> FindDirectoryAsync(
        this IBaselines baselines,
        SyncPair pair,
        TreePath path,
        CancellationToken cancellation
    ) => baselines.FindAsync(pair, path, true, cancellation);

    /// <summary>The states of a path in all snapshots: those of files and links, then those of directories, the oldest first.</summary>
    public static IAsyncEnumerable<SavedState> StatesOfAsync(
        this ISnapshots snapshots,
        SyncPair pair,
        TreePath path,
        CancellationToken cancellation
    ) => snapshots.ReadAllAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation);

    private static async ValueTask<BaselineEntry?> FindAsync(
        this IBaselines baselines,
        SyncPair pair,
        TreePath path,
        bool isDirectory,
        CancellationToken cancellation
    )
    {
        await foreach (var row in baselines.ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), cancellation))
            if (row.IsDirectory == isDirectory && row.Path == path)
                return row;
        return null;
    }
}
