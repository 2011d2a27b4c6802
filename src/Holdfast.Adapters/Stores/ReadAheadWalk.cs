using System.Runtime.CompilerServices;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Lists a directory in canonical order. If that fails, also returns the reason. No entries (null) if it no longer exists.</summary>
/// <param name="directory">The directory.</param>
/// <param name="isConfirmed">Whether its parent still lists it, after it seemed to be gone.</param>
/// <param name="cancellation">Cancels the call.</param>
internal delegate Task<(List<Entry>? Entries, string? Trouble)> DirectoryReading(Entry directory, bool isConfirmed, CancellationToken cancellation);

/// <summary>
/// Walks a tree on a server in canonical order. Requests several directories in advance, because each costs some round trips.
/// A directory that cannot be listed is marked before the walk continues.
/// </summary>
/// <param name="read">Lists a directory.</param>
/// <param name="parallel">Maximum number of directories requested at the same time.</param>
/// <param name="ahead">Maximum number of directories per level that are requested in advance.</param>
internal sealed class ReadAheadWalk(DirectoryReading read, int parallel, int ahead) : IDisposable
{
    private readonly SemaphoreSlim _asking = new(parallel);

    private int Ahead => ahead;

    /// <summary>Returns a directory and everything below it.</summary>
    public async IAsyncEnumerable<Entry> WalkAsync(Entry top, bool includesLostAndFound, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var open = new Stack<Level>();
        try
        {
            open.Push(new Level(null, [top], this, stop.Token));
            while (open.TryPeek(out var level))
            {
                cancellation.ThrowIfCancellationRequested();
                if (await level.NextAsync() is not var (entry, below))
                {
                    open.Pop();
                    continue;
                }
                if (!includesLostAndFound && LostAndFound.IsOfServer(entry, isClosed: entry.Unlisted is not null)) continue;
                yield return entry;
                if (below is not null) open.Push(new Level(entry, below, this, stop.Token));
            }
        }
        finally
        {
            // Requests that are no longer needed end before the connections they use are closed.
            await stop.CancelAsync();
            foreach (var level in open) await level.EndAsync();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _asking.Dispose();

    private async Task<(List<Entry>? Entries, string? Trouble)> ReadAsync(Entry directory, bool isConfirmed, CancellationToken cancellation)
    {
        await _asking.WaitAsync(cancellation);
        try { return await read(directory, isConfirmed, cancellation); }
        finally { _asking.Release(); }
    }

    /// <summary>The entries of a directory on the current path, with its next directories already requested.</summary>
    private sealed class Level(Entry? parent, List<Entry> entries, ReadAheadWalk walk, CancellationToken cancellation)
    {
        private readonly Queue<Task<(List<Entry>? Entries, string? Trouble)>> _asked = new();
        private HashSet<TreePath>? _relisted;
        private int _next;
        private int _asking;

        /// <summary>Cancels the pending requests.</summary>
        public async ValueTask EndAsync()
        {
            while (_asked.TryDequeue(out var asked))
            {
                try { await asked; }
                catch (Exception e) when (e is OperationCanceledException or IOException) { /* nobody wanted it */ }
            }
        }

        /// <summary>Returns the next entry, with its content if it is a directory; null at the end.</summary>
        public async ValueTask<(Entry Entry, List<Entry>? Below)?> NextAsync()
        {
            if (_next == entries.Count) return null;
            var entry = entries[_next++];
            if (!IsListed(entry)) return (entry, null);
            while (_asked.Count < walk.Ahead && _asking < entries.Count)
            {
                var later = entries[_asking++];
                if (IsListed(later)) _asked.Enqueue(walk.ReadAsync(later, false, cancellation));
            }
            var (below, trouble) = await _asked.Dequeue();
            if (below is null && entry.Path.IsRoot) return (entry with { Unlisted = "it no longer exists" }, []);
            if (below is null && await IsStillListedAsync(entry))
            {
                (below, trouble) = await walk.ReadAsync(entry, true, cancellation);
                if (below is null) return (entry with { Unlisted = "the server lists it, but answers that it does not exist" }, []);
            }
            if (below is null) return (entry with { IsUnexamined = true }, []);
            return (trouble is null ? entry : entry with { Unlisted = trouble }, below);
        }

        // One listing serves for all directories that were deleted together.
        private async ValueTask<bool> IsStillListedAsync(Entry directory)
        {
            if (parent is null || _relisted?.Contains(directory.Path) == false) return false;
            var (now, _) = await walk.ReadAsync(parent, false, cancellation);
            _relisted = [.. (now ?? []).Where(IsListed).Select(entry => entry.Path)];
            return _relisted.Contains(directory.Path);
        }

        private static bool IsListed(Entry entry) => entry is { IsDirectory: true, IsUnexamined: false };
    }
}
