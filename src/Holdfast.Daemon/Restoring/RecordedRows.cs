using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>What is recorded of the files in a store: by the job that writes it, or by all parts of a job that writes it in parts.</summary>
/// <param name="state">The records.</param>
/// <param name="pairs">Whose records they are; empty for none.</param>
internal sealed class RecordedRows(IStateDb state, params IReadOnlyList<SyncPair> pairs)
{
    /// <summary>Finds the records of a store.</summary>
    public static async ValueTask<RecordedRows> OfAsync(IStateDb state, StoreFacts store, CancellationToken cancellation)
    {
        var pairs = await new RestorePlanner(state).PairsAsync(null, store, cancellation);
        return new RecordedRows(state, store.Division is null ? [.. pairs.Take(1)] : pairs);
    }

    /// <summary>Reads them as a listing of the store, if it still is on the recorded file system; null if there are none, or they come from several parts.</summary>
    /// <param name="scope">What to read.</param>
    /// <param name="fileSystem">The file system of the store.</param>
    public Func<CancellationToken, IAsyncEnumerable<Entry>>? AsListing(Scope scope, string fileSystem) => pairs is [{ Entries: > 0 } pair] && pair.DestinationFileSystem == fileSystem
        ? token => state.Baselines.ReadAsync(pair, scope, token).Select(row => row.AsSeen(row.Destination)) : null;

    /// <summary>Reads them in canonical order. Directories above several parts are returned once.</summary>
    public async IAsyncEnumerable<BaselineEntry> ReadAsync(Scope scope, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var parts = new List<IAsyncEnumerator<BaselineEntry>>();
        try
        {
            foreach (var pair in pairs)
            {
                var rows = state.Baselines.ReadAsync(pair, scope, cancellation).GetAsyncEnumerator(cancellation);
                parts.Add(rows);
                if (await rows.MoveNextAsync()) continue;
                parts.Remove(rows);
                await rows.DisposeAsync();
            }
            BaselineEntry? last = null;
            while (parts.Count > 0)
            {
                var next = parts[0];
                foreach (var other in parts.Skip(1)) if (Compare(other.Current, next.Current) < 0) next = other;
                if (last is null || Compare(last, next.Current) != 0) yield return last = next.Current;
                if (await next.MoveNextAsync()) continue;
                parts.Remove(next);
                await next.DisposeAsync();
            }
        }
        finally
        {
            foreach (var rows in parts) await rows.DisposeAsync();
        }
    }

    /// <summary>The record of a file; null for none.</summary>
    public async ValueTask<BaselineEntry?> FindFileAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var pair in pairs)
            if (await state.Baselines.FindFileAsync(pair, path, cancellation) is { } row) return row;
        return null;
    }

    /// <summary>Whether a directory is recorded.</summary>
    public async ValueTask<bool> HasDirectoryAsync(TreePath path, CancellationToken cancellation) =>
        await FindDirectoryAsync(path, cancellation) is not null;

    /// <summary>The record of a directory; null for none.</summary>
    public async ValueTask<BaselineEntry?> FindDirectoryAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var pair in pairs)
            if (await state.Baselines.FindDirectoryAsync(pair, path, cancellation) is { } row) return row;
        return null;
    }

    private static int Compare(BaselineEntry left, BaselineEntry right) => CanonicalOrder.Compare(left.Path.Bytes, left.IsDirectory, right.Path.Bytes, right.IsDirectory);
}
