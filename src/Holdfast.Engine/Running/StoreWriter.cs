using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>
/// Allows one writer per store, or for each of its parts. The record of the last writer is read once the store is locked, and written before a run changes
/// anything. The state has the id of the run by then, so it recognizes the record even if the run is interrupted.
/// </summary>
public sealed class StoreWriter(IStateDb state, RunRequest request, TimeProvider time)
{
    /// <summary>The folder of <c>.holdfast</c> for records that are replaced in place.</summary>
    internal const string Folder = WriterRecord.Folder;
    private const string FileName = WriterRecord.FileName;
    private const int MaxSources = 20;
    private readonly StoreFacts _store = request.Destination.Facts;
    private readonly string _file = request.Claim is null ? FileName : FileOf(request.BaselineJob, request.Source?.Facts.Name ?? "");
    private IReadOnlyList<string> _sources = [];
    private IReadOnlyList<SourceTop> _tops = [];
    private bool _takesOver;
    private bool _isSigned;
    private bool _changesAccess;
    private bool _followsFailure;
    private WriterRecord? _lost;

    /// <summary>The run that the store takes for the last one, if it was not: it is a copy of the disk, or was restored from one.</summary>
    public WriterRecord? Outdated { get; private set; }

    /// <summary>Whether another state wrote last, so that the catalogs may tell more than this one has read.</summary>
    public bool FollowsOther { get; private set; }

    /// <summary>The last writer before this run, if the state did not know it.</summary>
    public WriterRecord? Unknown { get; private set; }

    private ISystemFileStore? Files => request.Installation is null ? null : request.Destination.GetCapability<ISystemFileStore>();

    private string Source => request.Source?.Facts.Location ?? "";

    /// <summary>Reads the record of the last writer; null when it is missing or cannot be parsed.</summary>
    public static ValueTask<(bool IsThere, WriterRecord? Record)> ReadAsync(IStore store, CancellationToken cancellation) => ReadAsync(store, FileName, cancellation);

    /// <summary>The same, also for a repository, where each machine name has its own writer.</summary>
    public static async ValueTask<(bool IsThere, WriterRecord? Record)> FindAsync(IStore store, CancellationToken cancellation) =>
        store.GetCapability<IRepository>() is { } repository && await repository.FindWriterAsync(cancellation) is { } last ? (true, last) : await ReadAsync(store, cancellation);

    /// <summary>Who changed a part of a store last; null for nobody.</summary>
    /// <param name="store">The store.</param>
    /// <param name="job">Name of the part.</param>
    /// <param name="source">Name of the store that it is copied from.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async ValueTask<WriterRecord?> FindLastAsync(IStore store, string job, string source, CancellationToken cancellation) =>
        (await ReadAsync(store, FileOf(job, source), cancellation)).Record;

    /// <summary>Records the newest file of a catalog, once it is written.</summary>
    internal static ValueTask WriteHeadAsync(ISystemFileStore files, CatalogFile file, CancellationToken cancellation) =>
        files.WriteSystemFileAsync(Folder, file.Catalog + CatalogHead.Suffix, CatalogHead.Write(file), cancellation);

    /// <summary>The newest file that was written of a catalog; null if that is not recorded.</summary>
    internal static async ValueTask<CatalogFile?> ReadHeadAsync(
        ISystemFileStore files, string catalog, CancellationToken cancellation) =>
        await ReadTextAsync(files, catalog + CatalogHead.Suffix, cancellation) is { } text
            ? CatalogHead.Read(text)
            : null;

    /// <summary>The names of the catalogs whose newest file is recorded.</summary>
    internal static async ValueTask<IEnumerable<string>> ListHeadsAsync(
        ISystemFileStore files, CancellationToken cancellation) =>
        (await files.ListSystemFilesAsync(Folder, cancellation))
            .Where(file => file.Name.EndsWith(CatalogHead.Suffix, StringComparison.Ordinal))
            .Select(file => file.Name[..^CatalogHead.Suffix.Length]);

    private static string FileOf(string job, string source) => CatalogFile.NameOf(job, source) + ".json";

    private static async ValueTask<(bool IsThere, WriterRecord? Record)> ReadAsync(IStore store, string file, CancellationToken cancellation)
    {
        if (store.GetCapability<ISystemFileStore>() is not { } files) return (false, null);
        return await ReadTextAsync(files, file, cancellation) is { } text ? (true, WriterRecord.Read(text)) : (false, null);
    }

    // A record that cannot be decrypted is as good as an empty one.
    /// <summary>A file of the folder; empty if it is damaged, null if it is missing.</summary>
    public static async ValueTask<ReadOnlyMemory<byte>?> ReadTextAsync(ISystemFileStore files, string file, CancellationToken cancellation)
    {
        try { return await files.ReadSystemFileAsync(Folder, file, cancellation); }
        catch (StoreException e) when (e.IsDamage) { return ReadOnlyMemory<byte>.Empty; }
    }

    /// <summary>Whether another installation writes to a store.</summary>
    public static async ValueTask<bool> IsOthersAsync(IStateDb state, IStore store, CancellationToken cancellation)
    {
        var (isThere, last) = await ReadAsync(store, cancellation);
        return isThere && await state.Stores.FindWriterAsync(store.Facts, last?.Run, cancellation) is { Run: false, TakesOver: false, IsResumed: false };
    }

    /// <summary>Checks that this run may change its destination.</summary>
    /// <returns>Why it must not; null when it may.</returns>
    public async ValueTask<Refusal?> CheckAsync(CancellationToken cancellation)
    {
        if (request.Installation is not null && request.Destination.GetCapability<IRepository>() is { } repository) return await CheckAsync(repository, cancellation);
        if (Files is null) return null;
        if (WriterGuard.CheckDivision(_store, request.Claim?.Division) is { } whole) return whole;
        if (request.Claim is { } claim) return await CheckPartAsync(claim, cancellation);
        var (isThere, last) = await ReadAsync(request.Destination, cancellation);
        var known = await state.Stores.FindWriterAsync(_store, last?.Run, cancellation);
        var isRebuilt = isThere && last is null && known.Store && await IsOursAndDamagedAsync(cancellation);
        _tops = await FindTopsAsync(cancellation);
        if (isThere && !isRebuilt && WriterGuard.Check(_store, last, known, request.Installation!, Source, _tops) is { } refusal) return refusal;
        _takesOver = known.TakesOver || known.IsResumed;
        Continue(last, known);
        Unknown = last?.Lost ?? (known.Run ? null : last);
        _lost = Unknown is { IsSaving: true } && request is { HasCatalog: true, PlanOnly: false } ? Unknown : null;
        var ended = last is null ? null : (await state.Runs.FindAsync(last.Run, cancellation))?.State;
        _changesAccess = last is { ChangesAccess: true } && ended is not (RunState.Succeeded or RunState.Partial);
        _followsFailure = last is { IsSaving: true } && ended is RunState.Partial or RunState.Failed or RunState.Cancelled;
        Outdated = known.IsOutdated ? last : null;
        FollowsOther = isThere && !known.Run;
        // Recorded even when there is nothing to change, so that other installations see that the store is in use.
        if (!request.PlanOnly && (!known.Run || _takesOver || known.IsOutdated))
            await SignAsync(isFinal: _store.MarkerIsNew, cancellation);
        return null;
    }

    /// <summary>Checks before each batch of changes that no other machine has taken the part over.</summary>
    /// <exception cref="StoreException">One has; this ends the run.</exception>
    public async ValueTask ConfirmAsync(CancellationToken cancellation)
    {
        if (request.Claim is not { } claim || Files is null) return;
        if ((await ReadAsync(request.Destination, _file, cancellation)).Record is { } last && last.Number > claim.Number) throw TakenOver(last);
    }

    // Sources of another installation are not recorded as ours: they would be trusted if this state were lost.
    private void Continue(WriterRecord? last, KnownWriter known)
    {
        if (last is not null && (known.Run || !known.TakesOver)) (_sources, _tops) = (last.Sources, [.. _tops.Union(last.Tops).Take(MaxSources)]);
    }

    // Only snapshots have a record, so that of this system may be of a run that the state no longer remembers.
    private async ValueTask<Refusal?> CheckAsync(IRepository repository, CancellationToken cancellation)
    {
        var last = await repository.FindWriterAsync(cancellation);
        var known = await state.Stores.FindWriterAsync(_store, last?.Run, cancellation) with { Store = false };
        var isSameSystem = last?.Installation.Machine == request.Installation!.Machine && last.Installation.IsSameSystem(request.Installation);
        _tops = await FindTopsAsync(cancellation);
        if (last is not null && !isSameSystem && WriterGuard.Check(_store, last, known, request.Installation, Source, _tops) is { } refusal) return refusal;
        Continue(last, known);
        repository.Writer = Describe() with { Number = last is null ? 0 : last.Number + (isSameSystem ? 0 : 1) };
        return null;
    }

    // Device numbers change when a file system is mounted again.
    private async ValueTask<List<SourceTop>> FindTopsAsync(CancellationToken cancellation)
    {
        var tops = new List<SourceTop>();
        foreach (var facts in request.Joined?.Available ?? (request.Source is { } only ? [only.Facts] : []))
        {
            if (facts.Kind == "local" && !facts.FileSystemId.StartsWith("dev:", StringComparison.Ordinal)
                && await request.Source!.LookAsync(request.Joined is null ? TreePath.Root : TreePath.From(facts.Name), cancellation) is { } top)
                tops.Add(new SourceTop(facts.FileSystemId.Split('+')[0], top.Inode));
        }
        return tops;
    }

    // Another installation would have left a catalog, or a segment, that this state does not know.
    private async ValueTask<bool> IsOursAndDamagedAsync(CancellationToken cancellation) =>
        await ReadTextAsync(Files!, FileName, cancellation) is { } text && WriterRecord.IsDamaged(text)
        && !await new CatalogKeeper(state, time).HasNewsAsync(request.Destination, cancellation);

    // The record is written also when there is nothing to change: whoever had the part before cannot continue then.
    private async ValueTask<Refusal?> CheckPartAsync(PartClaim claim, CancellationToken cancellation)
    {
        var (isThere, last) = await ReadAsync(request.Destination, _file, cancellation);
        if (last?.Number > claim.Number) throw TakenOver(last);
        if (request.PlanOnly) return null;
        var known = await state.Stores.FindWriterAsync(_store, last?.Run, cancellation);
        var isOfCluster = last is not null && claim.Cluster.Length > 0 && last.Cluster == claim.Cluster;
        if (isThere && !isOfCluster && WriterGuard.Check(_store, last, known, request.Installation!, Source) is { } refusal) return refusal;
        await SignAsync(isFinal: true, cancellation);
        return null;
    }

    private StoreException TakenOver(WriterRecord last) => new(_store.Name, TreePath.Root, StoreFault.Unavailable, $"{last.Installation.Host} has taken over {request.BaselineJob}");

    /// <summary>
    /// Records this run as the last writer before its first change, and again before its first change of an owner or mode:
    /// if it does not end, the recorded ones must not be given to the contents that it saved.
    /// </summary>
    public ValueTask SignAsync(Operation next, CancellationToken cancellation)
    {
        // A part has a journal instead. Writing its record again could replace that of the machine that has taken over.
        if (!_changesAccess && request is { HasCatalog: true, Claim: null } && ChangesAccess(next)) (_changesAccess, _isSigned) = (true, false);
        return SignAsync(isFinal: true, cancellation);
    }

    private static bool ChangesAccess(Operation operation) =>
        operation is { Source: { } now, Baseline: { KnowsOwner: true } row }
        && row.AsSaved() is var was && (was.Uid, was.Gid, was.Mode) != (now.Uid, now.Gid, now.Mode);

    /// <summary>Stops naming the run before this one, now that the catalog has what it did.</summary>
    public async ValueTask ForgetLostAsync(CancellationToken cancellation)
    {
        if (_lost is null) return;
        _lost = null;
        await SignAsync(isFinal: false, cancellation);
    }

    /// <summary>
    /// Stops naming a run that failed, now that everything is saved. If neither made a snapshot, a new machine would
    /// take the last one for outdated.
    /// </summary>
    public ValueTask ForgetFailureAsync(CancellationToken cancellation) => _followsFailure ? SignAsync(isFinal: false, cancellation) : default;

    // A run that may yet have nothing to change signs again if it has. A new store has no snapshot that it outdates.
    private async ValueTask SignAsync(bool isFinal, CancellationToken cancellation)
    {
        if (_isSigned || Files is not { } files) return;
        var record = Describe() with
        {
            IsSaving = isFinal && request.HasCatalog && !_store.MarkerIsNew,
            ChangesAccess = _changesAccess,
            Lost = _lost,
            Number = request.Claim?.Number ?? 0,
            Cluster = request.Claim?.Cluster ?? "",
        };
        await files.WriteSystemFileAsync(Folder, _file, record.Write(), cancellation);
        if (_takesOver) await state.Stores.TakeOverAsync(_store.Name, false, cancellation);
        _isSigned = isFinal;
    }

    private WriterRecord Describe() => new()
    {
        Run = request.Run.Id,
        Started = request.Run.Started,
        Installation = request.Installation!,
        Sources = [.. _sources.Where(source => source != Source).Prepend(Source).Take(MaxSources)],
        Tops = _tops,
    };
}
