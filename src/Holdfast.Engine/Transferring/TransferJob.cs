using System.Collections.Concurrent;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Outcomes that can be recorded, and those of files that are about to get their final names.</summary>
/// <param name="Outcomes">Outcomes whose effects are durable.</param>
/// <param name="RecordedThrough">Number of the last batch whose outcomes are all recorded with this; -1 for none.</param>
/// <param name="Batch">Number of the batch that is announced.</param>
/// <param name="Announced">Its outcomes, if its files get their final names.</param>
public sealed record Commit(IReadOnlyList<Outcome> Outcomes, long RecordedThrough, long Batch, IEnumerable<Outcome> Announced);

/// <summary>Records durable outcomes, and announces the next ones.</summary>
public delegate ValueTask OutcomeSink(Commit commit, CancellationToken cancellation);

/// <summary>The settings of a transfer.</summary>
public sealed record TransferJob
{
    /// <summary>The id of the run, which has its own directory in the trash.</summary>
    public required string Run { get; init; }

    /// <summary>The store that is read; null for jobs on one store.</summary>
    public IStore? Source { get; init; }

    /// <summary>The store that is changed.</summary>
    public required IStore Destination { get; init; }

    /// <summary>The directories whose names the destination refused, in any transfer of the run.</summary>
    public ConcurrentDictionary<TreePath, StoreException> RefusedDirectories { get; init; } = new();

    /// <summary>What is done with files that have an access control list.</summary>
    public AclRule Acl { get; init; }

    /// <summary>Creates what recognizes files in an archive; null if the destination has none.</summary>
    public Func<IContentFingerprint>? Fingerprint { get; init; }

    /// <summary>How written files are verified.</summary>
    public VerifyRule Verify { get; init; }

    /// <summary>The default number of operations in a batch.</summary>
    public const int DefaultBatch = 2_500;

    /// <summary>The maximum number of operations that are flushed and recorded together.</summary>
    public int Batch { get; init; } = DefaultBatch;

    /// <summary>
    /// Whether files must be unchanged since the plan was made, as for an approved plan. Otherwise a file that changed since the scan is
    /// copied as it is now.
    /// </summary>
    public bool IsPinned { get; init; }

    /// <summary>The destination, if it lists entries without their ACLs and the run changes those; otherwise null.</summary>
    public IMetadataStore? HiddenAcls { get; init; }

    /// <summary>Whether what is replaced is kept as a version.</summary>
    public bool KeepsVersions { get; init; }

    /// <summary>Whether retention keeps the last intact version of a database while its copy is damaged.</summary>
    public bool KeepsLastIntact { get; init; }

    /// <summary>Whether the source of a copy that is adopted by its size and time is read, so that its record has a hash.</summary>
    public bool HashesAdopted { get; init; }

    /// <summary>Whether other machines change other parts of the destination. Directories that are in several parts can then appear and vanish at any time.</summary>
    public bool HasOthers { get; init; }

    /// <summary>
    /// Whether new directories are filled before they get their names, where the destination can. Their entries must follow them in canonical order.
    /// </summary>
    public bool FillsDirectories { get; init; }

    /// <summary>Whether copies are read, which are rarely in memory.</summary>
    public bool WaitsForDisk { get; init; }

    /// <summary>Whether one of the two stores is remote.</summary>
    public bool IsRemote => Source?.Facts.Server is not null || Destination.Facts.IsRemote;

    /// <summary>The number of operations applied in parallel, enough to use the processors or the network.</summary>
    public int Workers
    {
        get
        {
            if (field > 0) return field;
            var remote = Math.Max(Source?.Facts.Server?.Parallel ?? 0, Destination.Facts.Server?.Parallel ?? 0);
            return Math.Max(Math.Clamp(Environment.ProcessorCount, WaitsForDisk ? 4 : 2, 8), remote);
        }
        init;
    }

    /// <summary>Finds new files that are not in the plan. They are copied while large files are being copied, which can take hours. Null when nobody notices them.</summary>
    public Func<CancellationToken, ValueTask<IReadOnlyList<Operation>>>? FindNew { get; init; }

    /// <summary>Selects operations at the end of their phase that wait until all before them are complete; null for none.</summary>
    public Predicate<Operation>? IsDependent { get; init; }

    /// <summary>Finds the hashes of the parts of a file, where they are recorded; null for none.</summary>
    public Func<ContentHash, CancellationToken, ValueTask<PartHashes?>>? PartsOf { get; init; }

    /// <summary>Progress, updated during the transfer.</summary>
    public required RunProgress Progress { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Records outcomes once they are durable.</summary>
    public required OutcomeSink Record { get; init; }
}
