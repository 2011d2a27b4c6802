using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>What is to be brought back: everything one run did, or one name and what lies below it.</summary>
public sealed record RestoreRequest
{
    /// <summary>Id of the run that is undone; null to bring back a name.</summary>
    public string? Run { get; init; }

    /// <summary>Name of the store that holds <see cref="Path"/>; not used with <see cref="Run"/>.</summary>
    public string? Store
    {
        get;
        init => (field, Origin) = (value, Origin ?? value);
    }

    /// <summary>The store that was named first. It stays when <see cref="Store"/> becomes one of its copies.</summary>
    internal string? Origin { get; init; }

    /// <summary>The name that is brought back, with what lies below it.</summary>
    public TreePath Path { get; init; }

    /// <summary>The top of what is restored: the root, one of several sources, or the DIRECTORY of DIRECTORY/.</summary>
    public TreePath Top { get; init; }

    /// <summary>What may be read, if a limited account asks; null for everything.</summary>
    public ReadLimit? Limit { get; init; }

    /// <summary>Whether the content of the top is restored, without a directory around it.</summary>
    internal bool IsWhole => Path == Top;

    /// <summary>The directory that the place of the restore stands for.</summary>
    internal TreePath Base => KeepsPath || IsWhole ? Top : Path.Parent;

    /// <summary>The name that a path gets at the place of the restore.</summary>
    internal TreePath Outside(TreePath path)
    {
        if (NewName is { } name && (path.IsIn(Path) || StaleLogs.DatabaseOf(path) == Path)) path = Path.Parent.Child([.. name.Span, .. path.Bytes[Path.Bytes.Length..]]);
        return Base.IsRoot ? path : path == Base ? TreePath.Root : TreePath.Trusted(path.Bytes[(Base.Bytes.Length + 1)..].ToArray());
    }

    /// <summary>The same request for a tree in which <see cref="Path"/> has another name.</summary>
    internal RestoreRequest As(TreePath path)
    {
        var top = path;
        for (var depth = Top.Depth; depth < Path.Depth && !top.IsRoot; depth++) top = top.Parent;
        return this with { Path = path, Top = top };
    }

    /// <summary>A request for a path of a list as one for the store that has it; any other as it is.</summary>
    internal RestoreRequest InOwnStore() =>
        Store is not null && SavedNames.InStore(new StorePath(Store, Path)) is var own && own.Store != Store
            ? this with { Store = own.Store, Origin = own.Store, Path = own.Path, Top = SourceList.Within(Top) }
            : this;

    /// <summary>The name that <see cref="Path"/> gets in its directory; null for its own.</summary>
    internal ReadOnlyMemory<byte>? NewName { get; init; }

    /// <summary>Whether an interrupted restore has left its mark in the directory that is restored to.</summary>
    internal bool IsResumed { get; init; }

    /// <summary>The absolute paths of the configuration, keys and backups that Holdfast uses. Nothing of them is removed.</summary>
    internal IReadOnlyList<string> OwnFiles { get; init; } = [];

    /// <summary>The absolute path of that configuration, if it is intact. It is replaced only if the restore names it.</summary>
    internal string? RunningConfig { get; init; }

    /// <summary>Whether nothing of the store is left out.</summary>
    internal bool IsEverything => Path.IsRoot && Chosen is null;

    /// <summary>Whether the other sources of its list are restored too, and <see cref="SourceLinks"/> follows.</summary>
    internal bool IsOfAllSources { get; init; }

    /// <summary>The restores that put it back into a source: one for each store of a list that it touches.</summary>
    /// <param name="source">The store or list.</param>
    /// <param name="former">A store that has left the list, and was named.</param>
    internal IEnumerable<(RestoreRequest Request, string Store)> ForStoresOf(string source, string? former = null)
    {
        if (!SourceList.Is(source)) return [(this, source)];
        var parts = (
            from name in former is null ? SourceList.StoresOf(source) : [former]
            let top = TreePath.From(name)
            where Path.IsRoot || Path.IsIn(top)
            let chosen = Chosen?.Where(path => path.IsIn(top)).Select(SourceList.Within).ToList()
            where chosen is not { Count: 0 }
            select (this with
            {
                Top = top,
                IsOfAllSources = IsOfAllSources || IsEverything,
                Path = Path.IsRoot ? top : Path,
                Chosen = chosen?.Contains(TreePath.Root) == false ? chosen : null,
            }, name)).ToList();
        return parts.Count > 0 ? parts
            : throw new RestoreException($"{Path} is in none of the sources {source}; restore it to another place with --to");
    }

    /// <summary>As it stood at this moment; null for the newest version the trash keeps.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The snapshot that was named instead of a time, which <see cref="At"/> then has; null for none.</summary>
    public SnapshotId? Snapshot { get; init; }

    /// <summary>The point in the past; null for the present.</summary>
    internal Moment? Moment => At is { } at ? new Moment(at, Snapshot) : null;

    /// <summary>The same request for a point in the past.</summary>
    internal RestoreRequest Of(Moment moment) => this with { At = moment.Time, Snapshot = moment.Snapshot };

    /// <summary>Whether <see cref="Snapshot"/> was chosen because it is the newest, and not by its name.</summary>
    internal bool WantsLatest { get; init; }

    /// <summary>Whether <see cref="Snapshot"/> was not named by the user, but chosen as the last one of its source.</summary>
    internal bool IsLastOfSource { get; init; }

    /// <summary>Disks of other stores that are not connected, and that might have been chosen otherwise.</summary>
    internal IReadOnlyList<KnownDisk> AbsentDisks { get; init; } = [];

    /// <summary>Whether what the snapshot does not have is moved to the trash.</summary>
    public bool IsExact { get; init; }

    /// <summary>What the jobs that copy to the store save now; none if they are not known.</summary>
    public IReadOnlyList<Selection> Selections { get; init; } = [];

    /// <summary>Whether the copy of another job was restored before, and this one only adds what that lacks.</summary>
    internal bool IsAddition { get; init; }

    /// <summary>Whether it adds later states of files than that copy has, which its directories may never have shown.</summary>
    internal bool HasLaterFiles { get; init; }

    /// <summary>What those jobs save. Without any, the files that are there are left out.</summary>
    internal IReadOnlyList<CopyPart> Covered { get; init; } = [];

    /// <summary>Whether one of <see cref="Covered"/> decides about an entry with a path in the copy.</summary>
    internal bool IsCovered(TreePath path, Entry entry) =>
        Covered.Any(job => job.Selection!.Includes(path.Rebase(Path, job.Path), entry, At ?? DateTimeOffset.MaxValue) && !job.Omits(path.Rebase(Path, TreePath.Root)));

    /// <summary>The top directory and the location of the source that has <see cref="Path"/>; null if a copy was named.</summary>
    internal (TreePath Top, string Location)? Source { get; init; }

    /// <summary>Files that are left out, because another copy has a later state of them; null for none.</summary>
    internal IReadOnlySet<TreePath>? Superseded { get; init; }

    /// <summary>Whether earlier versions of files give no more access than the present ones, and no directory is opened.</summary>
    internal bool KeepsAccess { get; init; }

    /// <summary>Leaves out what the store has besides the copies.</summary>
    public FilterSet Filters { get; init; } = FilterSet.Empty;

    /// <summary>Whether deleted files that only the trash has come back too; not used with a moment.</summary>
    public bool WithDeleted { get; init; }

    /// <summary>See <see cref="Engine.Running.RunRequest.IsRecordTemporary"/>.</summary>
    public bool IsRecordTemporary { get; init; }

    /// <summary>Whether what somebody changed since makes way too. It goes to the trash, as everything does that makes way.</summary>
    public bool Force { get; init; }

    /// <summary>Whether entries that are older than the snapshot become as it has them. Others stay.</summary>
    public bool Updates { get; init; }

    /// <summary>Whether owners and groups keep their recorded numbers, whatever names those have here.</summary>
    public bool NumericOwners { get; init; }

    /// <summary>Whether privileges are set although others than root can have written the catalog.</summary>
    public bool TrustsBackup { get; init; }

    /// <summary>Whether the store that is read was named by its location, and is in no configuration.</summary>
    internal bool IsOfBackup { get; init; }

    /// <summary>The arguments that name and open that store, quoted for a shell and without secrets.</summary>
    internal string? BackupArguments { get; init; }

    /// <summary>Whether it is restored under its own path, to where it was, rather than as a name of its own at another place.</summary>
    public bool KeepsPath { get; init; }

    /// <summary>The only files that are restored, by the names they get; null for all below <see cref="Path"/>.</summary>
    public IReadOnlyCollection<TreePath>? Only { get; init; }

    /// <summary>The hashes that files of <see cref="Only"/> have in the copy that was tried first.</summary>
    public IReadOnlyDictionary<TreePath, ContentHash> Expected { get; init; } = new Dictionary<TreePath, ContentHash>();

    /// <summary>Files and directories that were chosen, by the names they get: nothing else below <see cref="Path"/> is restored. Null for everything.</summary>
    public IReadOnlyCollection<TreePath>? Chosen { get; init; }

    /// <summary>Whether a copy that others changed in its store is restored as it is now, and reported. Otherwise it is an error, so that another copy is used.</summary>
    public bool TakesChanged { get; init; }

    /// <summary>Whether the directory that is restored to was created for this: then it gets the owner and mode of the store's. One that people made may be closed on purpose.</summary>
    public bool IsNewPlace { get; init; }

    /// <summary>Directories that an earlier part of the same restore created: they get their owner, mode and time again after files were added.</summary>
    public IReadOnlySet<TreePath> Created { get; init; } = new HashSet<TreePath>();

    /// <summary>Where the trash keeps it, with all below it; null to find that in the records of runs.</summary>
    public TreePath? Kept { get; init; }

    /// <summary>Whether files that a run may be replacing at this moment are left for another try.</summary>
    public bool AwaitsRuns { get; init; }

    /// <summary>Whether the store is read as its server kept it at <see cref="At"/>.</summary>
    public bool IsServerVersion { get; init; }

    /// <summary>Whether files count as failed that are recorded, but that others deleted in the store: another copy may have them.</summary>
    public bool ExpectsAll { get; init; }

    /// <summary>Whether what is left of files without an intact copy is restored in the end, under other names.</summary>
    public bool MaySalvage { get; init; }

    /// <summary>Whether this is that last step, for the files of <see cref="Only"/>.</summary>
    internal bool IsSalvage { get; init; }

    /// <summary>Whether files are left out that were archived from the store.</summary>
    public bool OmitsArchived { get; init; }

    /// <summary>How files are retrieved that the store keeps in an archive; null to only report them.</summary>
    public Retrieval? Retrieval { get; init; }
}

/// <summary>One step of a restore.</summary>
/// <param name="Operation">
/// What is done. For <see cref="OperationKind.Create"/>, <see cref="OperationKind.Replace"/> and <see cref="OperationKind.MakeDirectory"/>
/// <see cref="Operation.From"/> is where the trash keeps it; for <see cref="OperationKind.Move"/> <see cref="Operation.Source"/> is what makes way at the old name.
/// </param>
/// <param name="Refusal">Why it is not done; null when it is.</param>
public sealed record RestoreStep(Operation Operation, string? Refusal = null);

/// <summary>How a restore ended.</summary>
/// <param name="Run">Its own run.</param>
/// <param name="Hint">What else should be known, for people; null for nothing.</param>
public sealed record RestoreResult(RunRecord Run, string? Hint);

/// <summary>There is nothing that could be restored as asked. The message says why.</summary>
public sealed class RestoreException(string message) : Exception(message);
