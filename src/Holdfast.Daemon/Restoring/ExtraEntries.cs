using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds what the place of a restore has and the snapshot does not. An exact restore moves it to the trash.
/// What a job does not save is not in its snapshots although it was there, and stays.
/// </summary>
/// <param name="request">What is restored.</param>
/// <param name="top">The name that it gets.</param>
/// <param name="tree">The snapshots.</param>
internal sealed class ExtraEntries(RestoreRequest request, TreePath top, SavedTree tree)
{
    // A snapshot that is not complete lacks files that were there. They are older than it is.
    private readonly long _olderStay = tree
        .Parts.Select(part => part.Found?.Snapshot)
        .Where(snapshot => snapshot is { IsComplete: false } or { IsDoubtful: true })
        .Select(snapshot => (snapshot!.Time - DateTimeOffset.UnixEpoch).Ticks * 100)
        .DefaultIfEmpty(long.MinValue)
        .Max();

    private TreePath? _kept;
    private long _files;

    /// <summary>Takes a change. Returns it as that of a copy which the job had placed, if it is to be removed.</summary>
    public Change Take(Change change)
    {
        if (change is not { Source: null, SourceState: SideState.Absent, Destination: { } there } || !IsExtra(there))
            return change;
        _files += there.IsDirectory ? 0 : 1;
        if (!request.IsExact)
            return change;
        var placed = new BaselineEntry
        {
            Path = there.Path,
            Kind = there.IsDirectory ? EntryKind.Directory : EntryKind.File,
            Size = there.Size,
            Source = default,
            Destination = Stamp.Of(there),
        };
        return change with { Baseline = placed, SourceState = SideState.Removed, DestinationState = SideState.Same };
    }

    /// <summary>What is to be said about those that stay.</summary>
    public IEnumerable<Finding> Findings()
    {
        if (_files > 0 && !request.IsExact)
            yield return new Finding(
                SnapshotFindings.Note,
                Severity.Info,
                top,
                $"the snapshot does not have {HumanFormat.Of(_files, "file")} that it found there",
                "--exact moves such files to the trash"
            );
    }

    private bool IsExtra(Entry there)
    {
        if (
            request is not { At: not null, Only: null, Chosen: null }
            || (there.Path != top && !there.Path.IsBelow(top))
            || there.Path.IsRoot
        )
            return false;
        if (_kept is { } directory && there.Path.IsBelow(directory))
            return false;
        var path = request.KeepsPath ? there.Path : request.Path.Parent.Child(there.Path.Bytes);
        var isSaved = request.Jobs.Count == 0 || request.Jobs.Any(job => Saves(job, path, there));
        if (!isSaved || there.IsMountPoint || there.Unlisted is not null)
        {
            _kept = there.IsDirectory ? there.Path : _kept;
            return false;
        }
        // Sockets are never recorded.
        return (there.Kind != EntryKind.Special || SpecialFile.Of(there) is not null)
            && Math.Max(there.Ctime, there.Ctime == 0 ? there.Mtime : 0) > _olderStay;
    }

    private bool Saves(JobConfig job, TreePath path, Entry entry)
    {
        if (!job.Filters.DecideFromRoot(path, entry.IsDirectory).Included)
            return false;
        var age = request.At - DateTimeOffset.UnixEpoch.AddTicks(entry.Mtime / 100);
        var isLimited =
            entry.Size > job.MaxSize
            || entry.Size < job.MinSize
            || age > job.MaxAge
            || (age >= TimeSpan.Zero && age < job.MinAge);
        return !entry.IsFile || !isLimited;
    }
}
