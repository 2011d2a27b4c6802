namespace Holdfast.Engine.Model;

/// <summary>Counts the operations of a plan.</summary>
public sealed class PlanSum
{
    private readonly long[] _counts = new long[Enum.GetValues<OperationKind>().Cast<byte>().Max() + 1];
    private long _bytes;
    private long _finished;
    private long _directoryTimes;

    /// <summary>Bytes of new content without holes, as needed at the destination.</summary>
    public long NewBytes { get; private set; }

    /// <summary>Bytes of the files that are removed.</summary>
    public long RemovedBytes { get; private set; }

    /// <summary>Files and links that are removed. Directories are only removed once they are empty.</summary>
    public long RemovedFiles => Of(OperationKind.Remove);

    /// <summary>Files and links that the source no longer has, and that stay in the destination.</summary>
    public long VanishedFiles { get; private set; }

    /// <summary>Their bytes.</summary>
    public long VanishedBytes { get; private set; }

    /// <summary>Files, links and directories that are created. A replaced file keeps its inode in the trash.</summary>
    public long NewFiles => Of(OperationKind.Create) + Of(OperationKind.Replace) + Of(OperationKind.MakeDirectory);

    /// <summary>Adds an operation.</summary>
    public void Add(Operation operation)
    {
        // A file that was recorded before and turned out to be unchanged is not part of the plan for people.
        if (operation is { Kind: OperationKind.Adopt, Baseline: not null, CompareContent: false }) return;
        // Neither is the record of an entry without a copy.
        if (operation is { Kind: OperationKind.Adopt, Source.IsDirectory: false, Destination: null }) return;
        // Nor the top, which is there before the first run.
        if (operation is { Kind: OperationKind.Adopt, Path.IsRoot: true }) return;
        _counts[(int)operation.Kind]++;
        _bytes += operation.Bytes;
        if (operation.NeedsRoom) NewBytes += operation.Source?.Data ?? 0;
        if (operation.Kind == OperationKind.Remove) RemovedBytes += operation.Destination?.Size ?? 0;
        if (operation is { Kind: OperationKind.Vacate, Baseline: { IsDirectory: false, GoneAt: 0 } row })
            (VanishedFiles, VanishedBytes) = (VanishedFiles + 1, VanishedBytes + row.Size);
        if (operation is not { Kind: OperationKind.FinishDirectory, Destination: not null }) return;
        // The top of a new copy is there before the first run.
        if (operation.Metadata?.Parts == MetadataParts.Mtime || (operation.Path.IsRoot && operation.Baseline is null)) _directoryTimes++;
        else _finished++;
    }

    /// <summary>The counts. Setting the metadata of a directory that the plan creates is part of creating it.</summary>
    public Tally ToTally() => new()
    {
        Creates = Of(OperationKind.Create),
        Replaces = Of(OperationKind.Replace),
        Removes = Of(OperationKind.Remove) + Of(OperationKind.RemoveDirectory),
        Moves = Of(OperationKind.Move),
        Links = Of(OperationKind.Link),
        Directories = Of(OperationKind.MakeDirectory),
        Metadata = Of(OperationKind.SetMetadata) + _finished,
        DirectoryTimes = _directoryTimes,
        Adopts = Of(OperationKind.Adopt),
        Checks = Of(OperationKind.Check),
        Bytes = _bytes,
    };

    /// <summary>Adds two counts of one plan.</summary>
    public static Tally Total(Tally left, Tally right) => left with
    {
        Creates = left.Creates + right.Creates,
        Replaces = left.Replaces + right.Replaces,
        Removes = left.Removes + right.Removes,
        Gone = left.Gone + right.Gone,
        Moves = left.Moves + right.Moves,
        Links = left.Links + right.Links,
        Directories = left.Directories + right.Directories,
        Metadata = left.Metadata + right.Metadata,
        DirectoryTimes = left.DirectoryTimes + right.DirectoryTimes,
        Adopts = left.Adopts + right.Adopts,
        Checks = left.Checks + right.Checks,
        Bytes = left.Bytes + right.Bytes,
    };

    /// <summary>
    /// The counts of a whole plan. Each name that comes or goes changes the time of its directory, so setting that is part of the change.
    /// In a plan that changes no entry, somebody else changed the time: that is a correction.
    /// </summary>
    public static Tally Whole(Tally plan) => plan.ChangesEntries ? plan : plan with { Metadata = plan.Metadata + plan.DirectoryTimes, DirectoryTimes = 0 };

    /// <summary>A plan's counts without the operations that were not done. Files that were read and differed still count as checked.</summary>
    public static Tally Without(Tally plan, Tally undone) => plan with
    {
        Creates = Math.Max(0, plan.Creates - undone.Creates),
        Replaces = Math.Max(0, plan.Replaces - undone.Replaces),
        Removes = Math.Max(0, plan.Removes - undone.Removes),
        Moves = Math.Max(0, plan.Moves - undone.Moves),
        Links = Math.Max(0, plan.Links - undone.Links),
        Directories = Math.Max(0, plan.Directories - undone.Directories),
        Metadata = Math.Max(0, plan.Metadata - undone.Metadata - (plan.ChangesEntries ? 0 : undone.DirectoryTimes)),
        Adopts = Math.Max(0, plan.Adopts - undone.Adopts),
    };

    /// <summary>A plan's counts after some of the files that were to be replaced turned out to have the right content.</summary>
    public static Tally Recognizing(Tally plan, Tally recognized) => plan with
    {
        Replaces = Math.Max(0, plan.Replaces - recognized.Replaces),
        Adopts = plan.Adopts + recognized.Adopts,
        Metadata = plan.Metadata + recognized.Metadata,
        Bytes = Math.Max(0, plan.Bytes - recognized.Bytes),
    };

    private long Of(OperationKind kind) => _counts[(int)kind];
}
