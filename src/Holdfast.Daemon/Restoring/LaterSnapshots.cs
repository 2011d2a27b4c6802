using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A snapshot that restic made of a path after the one that is restored.</summary>
/// <param name="Part">The snapshot.</param>
/// <param name="HasChanges">Whether it has files that the restored one lacks, or later versions.</param>
internal sealed record LaterSnapshot(SavedPart Part, bool HasChanges)
{
    public string Run => Part.Found!.Snapshot.Run;

    /// <summary>The deleted file of which it has a later version, if it was made before the deletion; otherwise null.</summary>
    public TreePath? Deleted { get; init; }
}

/// <summary>Finds such snapshots.</summary>
/// <param name="state">The records of what is restored.</param>
/// <param name="tree">What is restored.</param>
/// <param name="path">The path in it.</param>
/// <param name="time">The time of its snapshot.</param>
internal sealed class LaterSnapshots(IStateDb state, SavedTree tree, TreePath path, DateTimeOffset time)
{
    /// <summary>Whether those of other machines count.</summary>
    public bool IsOfAnyHost { get; init; }

    /// <summary>The present, if it is known. A snapshot with a later date must not hide the last one before it.</summary>
    public DateTimeOffset? Now { get; init; }

    private RecordedCopy Own => tree.Parts[0].Copy;

    /// <summary>The last one with changes, or else the last one; null if there is none.</summary>
    /// <param name="records">The records of a repository.</param>
    /// <param name="series">Its series.</param>
    /// <param name="moment">Later snapshots do not count.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<LaterSnapshot?> FindAsync(
        IStateDb records,
        IEnumerable<RecordedCopy> series,
        Moment moment,
        CancellationToken cancellation
    )
    {
        var foreign = series
            .Where(copy => copy.IsOfOtherProgram)
            .Where(copy => IsOfAnyHost || copy.Host == Own.Host)
            .ToList();
        if (foreign.Count == 0)
            return null;
        var later = new List<SavedPart>();
        Moment[] moments = Now is { } now && now < moment.Time ? [moment, new Moment(now)] : [moment];
        foreach (var (copy, wanted) in foreign.SelectMany(_ => moments, (copy, wanted) => (copy, wanted)))
        {
            if (
                await wanted.FindAsync(records, copy.Pair, cancellation) is { } found
                && found.Snapshot.Time > time
                && !later.Exists(one => one.Copy == copy && one.Found!.Snapshot.Number == found.Snapshot.Number)
            )
                later.Add(new SavedPart(copy, found));
        }
        var names = await RecordedNames.ReadAsync(state, tree, cancellation);
        LaterSnapshot? unchanged = null;
        foreach (var part in later.OrderByDescending(one => one.Found!.Snapshot.Time))
        {
            var theirs = new SavedTree(records, [part]);
            var theirNames = await RecordedNames.ReadAsync(records, theirs, cancellation);
            var isAlike = part.Copy.HasSourceOf(Own);
            var paths = isAlike ? [path] : PathsIn(part.Copy, theirNames, names);
            if (paths.Count == 0)
                continue;
            var files = theirs
                .ReadAsync(Scope.Of([.. paths.Select(one => new ScopeItem(one, true))]), cancellation)
                .Select(one => one.Row)
                .Where(row => !row.IsDirectory);
            TreePath? NameOf(TreePath file) => isAlike ? file : names.NameOf(file, theirNames);
            if (
                await files.AnyAsync(
                    (row, token) => IsNewAsync(row, part.Copy.Pair.DestinationUuid, NameOf, token),
                    cancellation
                )
            )
                return new LaterSnapshot(part, HasChanges: true);
            // A snapshot of a parent directory may contain only the empty mount point.
            if (isAlike || await files.AnyAsync(cancellation))
                unchanged ??= new LaterSnapshot(part, HasChanges: false);
        }
        // Without a snapshot, files are restored as they were last saved, which can be long before the last run.
        foreach (var copy in tree.Parts[0].Found is null ? foreign : [])
        {
            if (await FindOfDeletedAsync(records, copy, names, cancellation) is { } found)
                return found;
        }
        return unchanged;
    }

    /// <summary>
    /// The opposite: the first of some series in which a job of the same machine has saved later files of a path that is
    /// restored from restic's snapshot. They count also if they were deleted since. Null if there is none.
    /// </summary>
    public async Task<RecordedCopy?> FindOfJobsAsync(IEnumerable<RecordedCopy> series, CancellationToken cancellation)
    {
        var names = await RecordedNames.ReadAsync(state, tree, cancellation);
        foreach (var copy in series.Where(copy => !copy.IsOfOtherProgram && copy.Host == Own.Host))
        {
            var theirs = new SavedTree(state, [new SavedPart(copy, null)]);
            var theirNames = await RecordedNames.ReadAsync(state, theirs, cancellation);
            var scope = Scope.Of([
                .. names.PlacesBelow(path).SelectMany(theirNames.PartsOf).Select(one => new ScopeItem(one, true)),
            ]);
            if (
                await theirs
                    .ReadAsync(scope, cancellation)
                    .Where(one => !one.Row.IsDirectory)
                    .AnyAsync(
                        (one, token) =>
                            IsNewAsync(
                                one.Row,
                                copy.Pair.DestinationUuid,
                                file => names.NameOf(file, theirNames),
                                token
                            ),
                        cancellation
                    )
            )
                return copy;
        }
        return null;
    }

    private async Task<LaterSnapshot?> FindOfDeletedAsync(
        IStateDb records,
        RecordedCopy series,
        RecordedNames names,
        CancellationToken cancellation
    )
    {
        var theirs = await RecordedNames.ReadAsync(
            records,
            new SavedTree(records, [new SavedPart(series, null)]),
            cancellation
        );
        var isAlike = series.HasSourceOf(Own);
        if (!isAlike && PathsIn(series, theirs, names).Count == 0)
            return null;
        await foreach (var saved in tree.ReadAsync(Scope.Of([new ScopeItem(path, true)]), cancellation))
        {
            var row = saved.Row;
            if (row.IsDirectory || (row.GoneAt == 0 && !saved.Part.Copy.HasDeletedFiles))
                continue;
            var name = isAlike ? row.Path : theirs.NameOf(row.Path, names);
            if (
                name is not null
                && await records
                    .Snapshots.StatesOfAsync(series.Pair, name.Value, cancellation)
                    .Where(one => !one.Row.IsDirectory)
                    .MaxByAsync(one => one.Since, null, cancellation)
                    is { Row: var other } last
                && (other.Size, other.Source.Mtime) != (row.Size, row.Source.Mtime)
                && ChangedAt(other) > ChangedAt(row)
                && await records.Snapshots.ListAsync(
                    series.Pair,
                    last.Until > 0 ? last.Until : long.MaxValue,
                    1,
                    cancellation
                )
                    is [var had]
                && last.Spans(had.Number)
            )
                return new LaterSnapshot(new SavedPart(series, new FoundSnapshot(had)), HasChanges: true)
                {
                    Deleted = row.Path,
                };
        }
        return null;
    }

    // A file that was moved or unpacked has an old modification time.
    private static long ChangedAt(BaselineEntry file) => Math.Max(file.Source.Mtime, file.Source.Ctime);

    // On this machine, links may lead to what the other snapshot has of the path.
    private List<TreePath> PathsIn(RecordedCopy series, RecordedNames theirs, RecordedNames own) =>
        [
            .. own.PlacesBelow(path)
                .SelectMany(place => series.Host.Length == 0 ? ForeignNames.PartsIn(series, place) : [place])
                .SelectMany(theirs.PartsOf),
        ];

    // A job makes no snapshot while nothing changes, so a later one mostly has the same files.
    private async ValueTask<bool> IsNewAsync(
        BaselineEntry file,
        string repository,
        Func<TreePath, TreePath?> nameOf,
        CancellationToken cancellation
    )
    {
        var since = FileTimes.Of(time);
        if (ChangedAt(file) <= since)
            return false;
        var own = nameOf(file.Path) is { } name ? (await tree.FindAsync(name, cancellation))?.Row : null;
        return own is null
            || own.Source.Mtime != file.Source.Mtime
            || (file.Kind == EntryKind.File && (own.Size, own.Source.Mode) != (file.Size, file.Source.Mode))
            // A program can set the time back. Within one repository, equal contents have equal records.
            || (
                own.Source.Ctime < file.Source.Ctime
                && (
                    Own.Pair.DestinationUuid == repository
                        ? (own.Destination.Inode, own.Destination.Ctime)
                            != (file.Destination.Inode, file.Destination.Ctime)
                        : own.Source.Inode == file.Source.Inode
                )
            );
    }
}
