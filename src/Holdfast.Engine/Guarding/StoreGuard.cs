using Holdfast.Engine.Model;

namespace Holdfast.Engine.Guarding;

/// <summary>A store that was seen under a name and location before.</summary>
/// <param name="Uuid">Its identity.</param>
/// <param name="FileSystemId">The file system it was on.</param>
/// <param name="Lineage">See <see cref="StoreFacts.Lineage"/>.</param>
/// <param name="IsForgotten">Whether another store may take its place.</param>
public sealed record SeenStore(string Uuid, string FileSystemId, string Lineage = "", bool IsForgotten = false)
{
    internal bool IsMarked => StoreFacts.IsMarker(Uuid);
}

/// <summary>
/// Judges whether a store is one of those that were used before. A disk that is not mounted leaves an empty directory behind that looks like a
/// store in which everything was deleted.
/// </summary>
public static class StoreGuard
{
    private const string BtrfsNumber = "fsid:9123683e-";

    /// <summary>The reason not to trust the store, or null. One that may be approved leaves the store usable for everything but what it doubts.</summary>
    /// <param name="facts">The store as it is now.</param>
    /// <param name="known">The stores that were seen under this name and location: several, when disks are used in turn.</param>
    public static Refusal? Check(StoreFacts facts, IReadOnlyList<SeenStore> known)
    {
        ArgumentNullException.ThrowIfNull(facts);
        ArgumentNullException.ThrowIfNull(known);
        if (known.Any(one => one.Uuid == facts.Uuid)) return null;
        // Earlier programs took the directory below a mount point for the disk. What they left there says nothing of the disk.
        var expected = known.Where(one => !one.IsForgotten && !facts.OtherFileSystems.Contains(one.FileSystemId, StringComparer.Ordinal)).ToArray();
        if (expected.Length == 0 && facts.MissingMount is { } mount)
            return new Refusal(RunReasons.MarkerMissing, $"{facts.Name}: /etc/fstab has a file system for {mount}, which is not mounted. Mount it, or remove its line there", false);
        if (expected.Length == 0) return null;
        // A store that was only read has no marker; it may have got one since, as long as it is the same tree.
        if (expected.Any(one => !one.IsMarked && IsSameTree(one, facts))) return null;
        // Another program, such as 'rsync --delete', removed the marker. The disk is mounted: its file system is there, and is not empty.
        if (facts.HasOnlyFiles && expected.Any(one => one.IsMarked && one.FileSystemId == facts.FileSystemId)) return null;
        // A marker tells of a destination which one it is. Of a source it matters what is deleted because of it.
        if (!StoreFacts.IsMarker(facts.Uuid) && expected.Any(one => !one.IsMarked && IsSubvolumeBeside(one, facts)))
            return new Refusal(RunReasons.OtherSubvolume, $"{facts.Name}: {facts.Location} is another subvolume than before, as after a rollback or when a clone took its place: new files are saved; what would be deleted or overwritten waits", true) { Doubts = new Doubts { Removals = true, Replacements = true } };
        if (facts.MarkerProblem is { } problem && expected.Any(one => one.IsMarked))
            return new Refusal(RunReasons.MarkerMissing, $"{facts.Name}: {problem}", false);
        return expected.Any(one => one.IsMarked) && IsBare(facts)
            ? new Refusal(RunReasons.MarkerMissing, $"{facts.Name}: {facts.Location} is not the store used before (marker missing): {(facts.Kind is "local" or "sftp" ? "is its file system mounted?" : "were its files deleted?")} {IfOnPurpose(facts)}", false)
            : new Refusal(RunReasons.OtherStore, $"{facts.Name}: {facts.Location} is a different store than before{Why(facts)}", false);
    }

    // Of two accounts, the files of one must not get into the copies of the other by an advice that was followed without a thought.
    private static string Why(StoreFacts facts) => facts.Account.Length == 0 ? $": is another file system mounted there? {IfOnPurpose(facts)}"
        : $", and belongs to {facts.Account}. If that is the wrong account, sign in with the right one. If both are to be copied, configure a store for each. To add the files of this one to the copies of the other, run: holdfast stores forget {facts.Name}";

    /// <summary>Whether nothing says that this ever was a store of ours, as in the directory on which a disk is mounted otherwise.</summary>
    public static bool IsBare(StoreFacts facts)
    {
        ArgumentNullException.ThrowIfNull(facts);
        return facts.MarkerIsNew || !StoreFacts.IsMarker(facts.Uuid);
    }

    // A snapshot that is made again each night lies on another subvolume each time.
    private static bool IsSameTree(SeenStore known, StoreFacts facts) =>
        known.FileSystemId == facts.FileSystemId || IsDriveBefore(known.FileSystemId, facts.FileSystemId) || known.Lineage.Split(' ').Intersect(facts.Lineage.Split(' ')).Any(id => id.Length > 0);

    // Earlier programs recorded the device number of a network drive, which changes each time it is mounted.
    private static bool IsDriveBefore(string known, string now) => known.StartsWith("dev:0:", StringComparison.Ordinal) && now.StartsWith("drive:", StringComparison.Ordinal);

    private static bool IsSubvolumeBeside(SeenStore known, StoreFacts facts) => WholeOf(facts.FileSystemId) is { } whole && whole == WholeOf(known.FileSystemId);

    // The file system of a subvolume; null for anything else. Where its UUID is not known, btrfs tells a number of which the subvolume changes the first half.
    private static string? WholeOf(string id) =>
        id.Contains('+', StringComparison.Ordinal) ? id.Split('+')[0] : id.StartsWith(BtrfsNumber, StringComparison.Ordinal) && id.Length == BtrfsNumber.Length + 16 ? id[^8..] : null;

    private static string IfOnPurpose(StoreFacts facts) => $"If it is another one on purpose, run: holdfast stores forget {facts.Name}";
}
