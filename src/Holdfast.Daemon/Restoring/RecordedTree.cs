using System.Runtime.CompilerServices;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Daemon.Restoring;

/// <summary>An entry of a directory, with the records that tell of it.</summary>
internal sealed record ListedEntry(RecordedEntry Entry, RecordedCopy Copy)
{
    /// <summary>The path in that copy, if it is not that of the entry.</summary>
    public TreePath? CopyPath { get; init; }
}

/// <summary>
/// Lists the directories of a store as they were at a time. It reads what runs recorded, not the store. What a source held is told by the records of its copies.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="store">The store.</param>
/// <param name="at">The moment.</param>
/// <param name="returned">Finds what was restored since the last run; null for times in the past.</param>
internal sealed class RecordedTree(IStateDb state, string store, Moment at, ReturnedEntries? returned = null)
{
    private const int PageSize = 250;

    /// <summary>The jobs that copy to a store; for a source those that copy from it.</summary>
    public static async Task<IReadOnlyList<RecordedCopy>> CopiesAsync(IStateDb state, string store, CancellationToken cancellation)
    {
        var all = await state.Versions.CopiesAsync(store, cancellation);
        return all.Where(copy => copy.Destination == store).ToArray() is { Length: > 0 } own ? own : all;
    }

    /// <summary>The snapshots that tell what the store held, one for each job. None when no run has copied anything.</summary>
    /// <exception cref="RestoreException">All are of a later time.</exception>
    public async Task<IReadOnlyList<SavedPart>> PartsAsync(CancellationToken cancellation) =>
        await PartsAsync(await CopiesAsync(state, store, cancellation), cancellation);

    /// <summary>The same among some of the copies.</summary>
    /// <param name="copies">The copies.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="preferred">Copies that are chosen unless another destination of their job is ahead of them.</param>
    public async Task<IReadOnlyList<SavedPart>> PartsAsync(
        IReadOnlyList<RecordedCopy> copies, CancellationToken cancellation, IEnumerable<RecordedCopy>? preferred = null)
    {
        if (copies.Count == 0) return [];
        var parts = (await SavedTree.OpenAsync(state, store, copies, at, cancellation)).Parts;
        parts = await SeriesChoice.OfAsync(state, parts, new RestoreRequest { Store = store }.Of(at), cancellation);
        // Of disks that are used in turn, the one with the newest snapshot of that time stands for their store.
        var ofStores = parts.OrderByDescending(IsNamed).DistinctBy(part => (part.Copy.Pair.Job, part.Copy.Destination));
        return
        [
            .. ofStores.OrderByDescending(part => preferred?.Contains(part.Copy) == true).ThenByDescending(IsNamed).ThenByDescending(part => part.Copy.Latest)
                // An archive that was added to its job later lacks the earlier files.
                .GroupBy(part => (part.Copy.Pair.Job, JobKinds.Find(part.Copy.Kind) is { RemovesSource: true } ? part.Copy.Pair.Entries : 0))
                // A destination may have been away at that time.
                .Select(same => same.Aggregate((best, other) => !IsNamed(best) && other.Found!.Snapshot.IsAheadOf(best.Found!.Snapshot) ? other : best)),
        ];

        bool IsNamed(SavedPart part) => part.Copy.Pair.DestinationUuid == at.Snapshot?.StoreUuid;
    }

    /// <summary>What a directory held, in canonical order.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="withDeleted">Whether what had been deleted from it before is listed too.</param>
    /// <param name="after">Only entries behind this <see cref="RecordedEntry.Key"/>; null for all.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="RestoreException">Nothing is known of that time.</exception>
    public async IAsyncEnumerable<ListedEntry> ListAsync(TreePath directory, bool withDeleted, byte[]? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var listings = new List<(RecordedCopy Copy, IAsyncEnumerator<RecordedEntry> Entries)>();
        try
        {
            var parts = await PartsAsync(cancellation);
            foreach (var deleted in withDeleted && at == Moment.Latest ? await FindDeletedAsync(parts, cancellation) : [])
            {
                var entries = ReadAsync(deleted, directory, !deleted.Copy.HasDeletedFiles, after, cancellation)
                    .Select(entry => entry.DeletedAt > 0 ? entry : entry with { DeletedAt = deleted.Found!.Snapshot.Time.ToUnixTimeSeconds() }).GetAsyncEnumerator(cancellation);
                listings.Add((deleted.Copy, entries));
                if (!await entries.MoveNextAsync()) await RemoveAsync(listings, listings.Count - 1);
            }
            foreach (var part in parts)
            {
                // One copy has to know what was deleted where another has not noticed it yet.
                var all = new List<IAsyncEnumerable<RecordedEntry>> { ReadAsNowAsync(part, directory, withDeleted || parts.Count > 1 || returned is not null, after, cancellation) };
                var moves = withDeleted && at == Moment.Latest && part.Copy.Destination != store ? await TopRecorder.ReadMovesAsync(state, part.Copy.Pair, cancellation) : [];
                all.AddRange(SourceMove.FormerPaths(directory, moves).Select(former => ReadAsync(part, former.Path, true, null, cancellation)
                    .Where(entry => entry.DeletedAt > 0).Select(entry => entry with { Path = SourceMove.PathNow(entry.Path, entry.DeletedAt, moves) })
                    .Where(entry => !entry.Path.IsRoot && entry.Path.Parent == directory && (after is null || entry.Key.AsSpan().SequenceCompareTo(after) > 0))));
                foreach (var entries in all.Select(one => one.GetAsyncEnumerator(cancellation)))
                {
                    listings.Add((part.Copy, entries));
                    if (!await entries.MoveNextAsync()) await RemoveAsync(listings, listings.Count - 1);
                }
            }
            while (listings.Count > 0)
            {
                var first = listings.Select(listing => listing.Entries.Current).Min(KeyComparer.Instance)!;
                var same = Enumerable.Range(0, listings.Count).Where(i => KeyComparer.Instance.Compare(listings[i].Entries.Current, first) == 0).ToArray();
                var listed = Choose([.. same.Select(i => new ListedEntry(listings[i].Entries.Current, listings[i].Copy))]);
                if (returned is not null) listed = await returned.UpdateAsync(listed, cancellation);
                if (withDeleted || listed.Entry.DeletedAt == 0) yield return listed;
                foreach (var i in same.Reverse()) if (!await listings[i].Entries.MoveNextAsync()) await RemoveAsync(listings, i);
            }
        }
        finally
        {
            foreach (var (_, entries) in listings) await entries.DisposeAsync();
        }
    }

    // In a repository they outlive the snapshots of their job. Of disks that are used in turn, only one may have them.
    private async Task<IReadOnlyList<SavedPart>> FindDeletedAsync(IReadOnlyList<SavedPart> parts, CancellationToken cancellation)
    {
        var series = (await CopiesAsync(state, store, cancellation)).Where(copy => parts.Any(part =>
            copy.HasDeletedFilesOf(part.Copy)
            || (copy.Pair.Id != part.Copy.Pair.Id && (copy.Pair.Job, copy.Destination) == (part.Copy.Pair.Job, part.Copy.Destination) && copy.Latest <= part.Copy.Latest)));
        return (await SavedTree.OpenAsync(state, store, [.. series], Moment.Latest, cancellation)).Parts;
    }

    private static async ValueTask RemoveAsync(List<(RecordedCopy Copy, IAsyncEnumerator<RecordedEntry> Entries)> listings, int index)
    {
        await listings[index].Entries.DisposeAsync();
        listings.RemoveAt(index);
    }

    // A job that has not run since a file was deleted does not know of that. Directories can hold what only one of the jobs copies.
    internal static ListedEntry Choose(IReadOnlyList<ListedEntry> entries)
    {
        var deleted = entries.MaxBy(one => one.Entry.DeletedAt)!;
        var present = entries.FirstOrDefault(one => one.Entry.DeletedAt == 0 && (one.Entry.IsDirectory || deleted.Entry.DeletedAt <= one.Copy.Latest.ToUnixTimeSeconds()));
        // It may have changed after one job saved it, and before another did, or archived it.
        if (present is null && entries.MaxBy(one => one.Entry.Mtime) is { Entry.IsDirectory: false } last && last.Entry.Mtime > deleted.Entry.Mtime)
            return last.Entry.DeletedAt > 0 ? last : last with { Entry = last.Entry with { DeletedAt = deleted.Entry.DeletedAt } };
        if (present?.Entry.TotalSize is null) return present ?? deleted;
        return present with { Entry = present.Entry with { TotalSize = entries.Max(one => one.Entry.TotalSize) } };
    }

    // The paths of a source are those of today, also in a snapshot from before it got another directory in its job.
    private async IAsyncEnumerable<RecordedEntry> ReadAsNowAsync(
        SavedPart part, TreePath directory, bool withDeleted, byte[]? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var later = at == Moment.Latest || part.Copy.Destination == store ? [] : await FindLaterMovesAsync(part, cancellation);
        var then = SourceMove.Retrace(directory, later);
        var entries = later.Count == 0 ? ReadAsync(part, directory, withDeleted, after, cancellation) : ReadAsync(part, then, withDeleted, null, cancellation)
            .Select(entry => entry with { Path = SourceMove.Follow(entry.Path, later) })
            .Where(entry => !entry.Path.IsRoot && entry.Path.Parent == directory)
            .Concat(later.Select(move => SourceMove.Follow(move.To, later.Where(next => next.At > move.At)))
                .SelectMany(top => top.AndAbove()).Where(path => !path.IsRoot && path.Parent == directory)
                .Select(path => new RecordedEntry(path, EntryKind.Directory, 0, part.Found!.Snapshot.Time.ToUnixTimeSeconds() * 1_000_000_000, 0, 0)).ToAsyncEnumerable())
            .DistinctBy(entry => (entry.Path, entry.IsDirectory)).Order(KeyComparer.Instance)
            .Where(entry => after is null || entry.Key.AsSpan().SequenceCompareTo(after) > 0);
        await foreach (var entry in entries) yield return entry;
    }

    private async Task<List<SourceMove>> FindLaterMovesAsync(SavedPart part, CancellationToken cancellation)
    {
        var then = (await new SavedTree(state, [part]).FindAsync(TreePath.Root, cancellation))?.Row.Extra?.Names?.Moves ?? [];
        return [.. (await TopRecorder.ReadMovesAsync(state, part.Copy.Pair, cancellation)).Except(then)];
    }

    private async IAsyncEnumerable<RecordedEntry> ReadAsync(SavedPart part, TreePath directory, bool withDeleted, byte[]? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var query = new DirectoryQuery(part.Copy.Pair, part.Found!.Snapshot.Number, directory, PageSize) { After = after, WithDeleted = withDeleted };
        var page = await state.Snapshots.ListAsync(query, cancellation);
        while (page.Count == PageSize)
        {
            // The next page is read while this one is shown.
            var rest = query with { After = page[^1].Key };
            var next = Task.Run(() => state.Snapshots.ListAsync(rest, cancellation).AsTask(), cancellation);
            try { foreach (var entry in page) yield return entry; }
            finally { page = await next; }
        }
        foreach (var entry in page) yield return entry;
    }

    private sealed class KeyComparer : IComparer<RecordedEntry>
    {
        public static KeyComparer Instance { get; } = new();

        public int Compare(RecordedEntry? x, RecordedEntry? y) => CanonicalOrder.Compare(x!.Path.Bytes, x.IsDirectory, y!.Path.Bytes, y.IsDirectory);
    }
}
