using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>Keeps the disk that is connected from silently answering for one that is not.</summary>
internal static class AbsentSnapshots
{
    /// <summary>Checks that no other disk has the wanted snapshot, a newer one that differs in the path, or later deleted files.</summary>
    /// <param name="state">The state, which knows all disks.</param>
    /// <param name="records">The records of the store that is read.</param>
    /// <param name="store">That store.</param>
    /// <param name="request">What is wanted.</param>
    /// <param name="mayBeOlder">Whether an older snapshot may be read, with a warning.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>The warning; null if the store has what is wanted.</returns>
    /// <exception cref="RestoreException">Another disk is needed.</exception>
    public static async Task<Finding?> CheckAsync(
        IStateDb state,
        IStateDb records,
        StoreFacts store,
        RestoreRequest request,
        bool mayBeOlder,
        CancellationToken cancellation
    )
    {
        var disks = (await StoreDisks.OthersAsync(state, store, cancellation)).Concat(request.AbsentDisks).ToList();
        // Single files that another copy lacked are compared with its hashes.
        if (disks.Count == 0 || request.Only is not null)
            return null;
        if (request is { Snapshot: { } named, WantsLatest: false })
        {
            return disks.Find(disk => disk.Store.Uuid == named.StoreUuid) is { } holder
                ? throw new RestoreException($"snapshot {named.Number} is on {Describe(holder)}; connect that disk")
                : null;
        }
        var at = request.Moment ?? Moment.Latest;
        var own = await PartsAsync(records, store.Uuid, at, cancellation);
        var newer = new List<(KnownDisk Disk, SavedPart Part)>();
        foreach (var disk in disks)
        {
            foreach (var part in await PartsAsync(state, disk.Store.Uuid, at, cancellation))
                newer.Add((disk, part));
        }
        foreach (var (disk, part) in newer.OrderByDescending(one => one.Part.Found!.Snapshot.Time))
        {
            // The job may have had another name on the other disk.
            var here = own.Find(one => one.Copy.Pair.Job == part.Copy.Pair.Job) ?? own.FirstOrDefault();
            var (ours, theirs) = (here?.Found!.Snapshot, part.Found!.Snapshot);
            if (ours?.Time >= theirs.Time || !await DiffersAsync(here, part))
                continue;
            var time = theirs.Time.ToOffset(request.At?.Offset ?? TimeSpan.Zero);
            var message = $"a newer snapshot, of {time:yyyy-MM-dd HH:mm:ss zzz}, is on {Describe(disk)}";
            if (ours is null && request.At is not null)
                throw new RestoreException($"the snapshot of that time is on {Describe(disk)}; connect that disk");
            return mayBeOlder
                ? new Finding(SnapshotFindings.Doubtful, Severity.Warning, request.Path, message, "connect that disk")
                : throw new RestoreException(
                    $"{message}; connect that disk, or choose the older snapshot in {store.Name}: --at {ours?.Run}"
                );
        }
        var found = new List<Finding>();
        foreach (var (disk, part) in newer.Where(_ => request.At is null))
        {
            var here = own.Find(one => one.Copy.Pair.Job == part.Copy.Pair.Job) ?? own.FirstOrDefault();
            if (
                await CompareDeletedAsync(Read(records, here), Read(state, part), request.Path, disk, cancellation) is
                { } one
            )
                found.Add(one);
        }
        return found.MaxBy(one => one.Severity);

        // Without a moment, files that the source has lost are restored too, so only those of the other disk count.
        ValueTask<bool> DiffersAsync(SavedPart? here, SavedPart there) =>
            SortedStreams
                .JoinAsync(Read(records, here), Read(state, there), SavedTree.Compare, cancellation)
                .AnyAsync(
                    pair =>
                        pair.Right is null
                            ? request.At is not null
                            : pair.Left is null || new SavedDifference(pair.Left.Row, pair.Right.Row).Parts().Any(),
                    cancellation
                );

        IAsyncEnumerable<SavedEntry> Read(IStateDb from, SavedPart? part) =>
            new SavedTree(from, part is null ? [] : [request.At is null ? part with { Found = null } : part]).ReadAsync(
                Scope.Of([new ScopeItem(request.Path, true)]),
                cancellation
            );
    }

    /// <summary>Names a disk that is not connected.</summary>
    public static string Describe(KnownDisk disk) =>
        $"disk {disk.Name} of {disk.Store.Name} (last used {HumanFormat.Utc(disk.Store.SeenAt)}), which is not connected";

    // A later run to the connected disk has seen only that files are gone, not what they last were.
    private static async Task<Finding?> CompareDeletedAsync(
        IAsyncEnumerable<SavedEntry> here,
        IAsyncEnumerable<SavedEntry> there,
        TreePath wanted,
        KnownDisk disk,
        CancellationToken cancellation
    )
    {
        var (lacking, isPresent, isKnown) = ((TreePath?)null, false, false);
        await foreach (var (ours, theirs) in SortedStreams.JoinAsync(here, there, SavedTree.Compare, cancellation))
        {
            isKnown |= ours is not null;
            isPresent |= ours is { Row.GoneAt: 0 };
            if (theirs is not { Row: { IsDirectory: false } row })
                continue;
            if (ours is null)
                lacking ??= row.Path;
            else if (
                ours.Row.GoneAt > 0
                && row.PlacedAt > ours.Row.PlacedAt
                && !SavedState.HasSameContent(ours.Row, row)
            )
                return Doubt($"a later version of the deleted {row.Path} is on {Describe(disk)}");
        }
        if (lacking is not { } first)
            return null;
        if (!isKnown)
            throw new RestoreException($"{wanted} is on {Describe(disk)}; connect that disk");
        var doubt = Doubt($"further files that were deleted or renamed, such as {first}, are on {Describe(disk)}");
        return isPresent ? doubt with { Code = SnapshotFindings.Note, Severity = Severity.Info } : doubt;

        Finding Doubt(string message) =>
            new(SnapshotFindings.Doubtful, Severity.Warning, wanted, message, "connect that disk");
    }

    // The newest first.
    private static async Task<List<SavedPart>> PartsAsync(
        IStateDb state,
        string uuid,
        Moment at,
        CancellationToken cancellation
    )
    {
        var parts = new List<SavedPart>();
        foreach (var copy in await state.Versions.CopiesToAsync(uuid, cancellation))
        {
            if (await at.FindAsync(state, copy.Pair, cancellation) is { } found)
                parts.Add(new SavedPart(copy, found));
        }
        return [.. parts.OrderByDescending(part => part.Found!.Snapshot.Time)];
    }
}
