using System.Collections.Concurrent;
using Holdfast.Daemon.Cluster.Sets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>
/// Gives a recovered coordinator the files of its own shares back, from their newest copies. A share is not copied
/// before that: its copies would take the empty directory for a deletion.
/// </summary>
internal sealed class ShareRecovery(
    HoldfastConfig config,
    StoreOpener stores,
    IAbsentCopies cluster,
    TreeFetch fetch,
    IFindings findings,
    TimeProvider time
) : IDisposable
{
    private const string Fetching = "its files are being fetched after the recovery";
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);
    private static readonly Backoff Pause = new(Look, TimeSpan.FromSeconds(30));

    // For so long, failures keep the new files of a share from getting copies.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private readonly ConcurrentDictionary<string, string> _awaited = new(
        RecoveredMachine.FindUnfetched(config).Select(store => KeyValuePair.Create(store.Share!, Fetching)),
        StringComparer.Ordinal
    );

    // Fetches have one place for their records.
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Whether files may be on their way. A share that cannot be fetched does not count.</summary>
    public bool IsFetching => _awaited.Values.Contains(Fetching);

    /// <summary>Why a share may still lack files; null once it has them.</summary>
    public string? FindAwaited(string share) => _awaited.GetValueOrDefault(share);

    /// <summary>Ends when all shares have their files, or a finding.</summary>
    public async Task RunAsync(string node, CancellationToken cancellation)
    {
        await Task.WhenAll(RecoveredMachine.FindUnfetched(config).Select(one => RecoverAsync(node, one, cancellation)));
        RecoveredMachine.EndFetching(config);
    }

    public void Dispose() => _turn.Dispose();

    private Task RecoverAsync(string node, StoreConfig store, CancellationToken cancellation)
    {
        var (failures, since) = (0L, 0L);
        return PeriodicTask.RunAsync(time, StepAsync, cancellation);

        async Task<TimeSpan?> StepAsync()
        {
            // The job that merges chooses the copies of its databases, and asks for approval if one is away.
            if (RecoveredMachine.FindAwaited(config, store) is not null)
                return Look;
            try
            {
                var isLast = failures > 0 && time.GetElapsedTime(since) > Patience;
                if (await FetchAsync(node, store, isLast, cancellation) is { } problem)
                    await ReportAsync(store, problem, cancellation);
                RecoveredMachine.Note(config, store, FetchStage.Done);
                _awaited.TryRemove(store.Share!, out _);
                return null;
            }
            // Whatever goes wrong is shown with the share, and tried again.
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                _awaited[store.Share!] = $"its files cannot be fetched after the recovery: {e.Message}";
                since = failures == 0 ? time.GetTimestamp() : since;
                return Pause.After(++failures);
            }
        }
    }

    /// <returns>Why the share may lack files; null if it has all.</returns>
    private async Task<string?> FetchAsync(string node, StoreConfig store, bool isLast, CancellationToken cancellation)
    {
        var merged = FindMergedNames(store);
        await using var own = await stores.OpenAsync(store.Name, null, writable: false, cancellation);
        var isEmpty = await own.ListAsync(ListRequest.Everything, cancellation)
            .AllAsync(entry => entry.IsDirectory, cancellation);
        var holders = await cluster.FindHoldersAsync(store.Share!, cancellation);
        string? problem = null;
        foreach (var same in holders.Where(holder => holder.Tree.Node == node).GroupBy(holder => holder.Tree))
        {
            var (newest, away) = await FindNewestAsync(same, cancellation);
            await using var copy = newest is null ? null : await newest.OpenLast(cancellation);
            var isNew = isEmpty || merged.Count > 0 || RecoveredMachine.StageOf(config, store) == FetchStage.Begun;
            if (!isNew && copy is not null && await HasAnyAsync(own, copy, cancellation))
                return null;
            if (!isNew && copy is not null && IsDistributed(store))
                return "it had new files already, with which an older set must not be mixed";
            // An empty share has nothing to lose by waiting.
            if (away is not null && merged.Count == 0 && (!isLast || (isEmpty && copy is null)))
                throw new IOException(
                    $"{away}. A node that is gone for good needs: holdfast cluster revoke NODE --force"
                );
            problem ??= away;
            if (copy is null)
                continue;
            RecoveredMachine.Note(config, store, FetchStage.Begun);
            try
            {
                var wanted = new TreeStore(copy, new SharePart(1, 1), new FilterSet(merged));
                problem = await CopyAsync(wanted, store, cancellation) ?? problem;
            }
            catch (IOException e) when (isLast && !isEmpty)
            {
                problem = e.Message;
            }
        }
        return problem;
    }

    private List<FilterRule> FindMergedNames(StoreConfig store) =>
        [
            .. from job in config.Jobs
            where job.Kind == JobKind.Consolidate && SharedData.MergedStoreOf(config, job)?.Name == store.Name
            let name = MergedName.Parse(job.OptionsOf<ConsolidateOptions>().Into)
            select FilterRule.Parse($"- /{name.Pattern}", "merged databases"),
        ];

    private bool IsDistributed(StoreConfig store) =>
        config.Jobs.Any(job => job.Kind == JobKind.Distribute && (job.From == store.Share || job.From == store.Name));

    // Directories count: a deletion changes their times.
    private static async Task<(CopyHolder? Newest, string? Away)> FindNewestAsync(
        IEnumerable<CopyHolder> holders,
        CancellationToken cancellation
    )
    {
        var (newest, latest, away) = (default(CopyHolder), long.MinValue, default(string));
        foreach (var holder in holders)
        {
            try
            {
                await using var copy = await holder.OpenLast(cancellation);
                if (copy is null)
                    continue;
                await foreach (var entry in copy.ListAsync(ListRequest.Everything, cancellation))
                    (newest, latest) = entry.Mtime > latest ? (holder, entry.Mtime) : (newest, latest);
            }
            catch (StoreException e)
            {
                away ??= holder.IsKnown
                    ? $"{holder.Name} may have the newest copy, and cannot be read: {e.Cause}"
                    : null;
            }
        }
        return (newest, away);
    }

    // A directory that has survived lacks only what was deleted.
    private static ValueTask<bool> HasAnyAsync(IStore own, IStore copy, CancellationToken cancellation) =>
        copy.ListAsync(ListRequest.Everything, cancellation)
            .Where(entry => entry.IsFile)
            .AnyAsync(
                async (file, token) =>
                    await own.StatAsync(file.Path, token) is { } here
                    && (here.Size, here.Mtime) == (file.Size, file.Mtime),
                cancellation
            );

    /// <returns>What could not be given back; null for nothing.</returns>
    /// <exception cref="IOException">Another try may copy more.</exception>
    private async Task<string?> CopyAsync(IStore copy, StoreConfig store, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            var (run, kept, unprivileged) = await fetch.RunAsync(copy, store, null, cancellation);
            if (run.State != RunState.Succeeded && (kept.Count == 0 || run.Tally.Failed > 0))
                throw new IOException(run.Message ?? "some files could not be copied");
            await CopyBesideAsync(copy, store, kept, cancellation);
            return kept.Count > 0
                    ? $"other files have these names, so their copies are beside them as NAME.DATE-TIME: {Examples(kept)}"
                : unprivileged.Count > 0 ? $"set-id bits and capabilities are not fetched: {Examples(unprivileged)}"
                : null;
        }
        finally
        {
            _turn.Release();
        }

        static string Examples(IReadOnlyList<TreePath> paths) =>
            SetRules.Examples([.. paths.Select(path => path.ToString())]);
    }

    // An application that starts on the new machine makes empty files, which then replace the copies of the lost ones.
    private async Task CopyBesideAsync(
        IStore copy,
        StoreConfig store,
        IReadOnlyList<TreePath> paths,
        CancellationToken cancellation
    )
    {
        if (paths.Count == 0)
            return;
        await using var own = await stores.OpenAsync(store.Name, null, writable: true, cancellation);
        await using var held = await StoreLocking.LockAsync(own, cancellation);
        foreach (var path in paths)
        {
            if (await copy.StatAsync(path, cancellation) is not { IsFile: true } lost)
                continue;
            var beside = RecoveredMachine.NameBeside(path, lost.Mtime);
            if (await own.StatAsync(beside, cancellation) is not null)
                continue;
            var wanted = new Entry
            {
                Path = beside,
                Kind = EntryKind.File,
                Size = lost.Size,
                Mtime = lost.Mtime,
                Mode = lost.ForStore(keepsAcls: false).ForStore(own.Facts.Fidelity).Mode & Modes.O777,
                Uid = lost.Uid,
                Gid = lost.Gid,
            };
            await using var content = await copy.OpenReadAsync(lost, cancellation);
            await own.WriteAsync(new WriteRequest { Wanted = wanted, Content = content }, cancellation);
        }
    }

    private async Task ReportAsync(StoreConfig store, string problem, CancellationToken cancellation)
    {
        var finding = new Finding(
            "share-not-fetched",
            Severity.Warning,
            TreePath.Root,
            $"{store.Share} may lack files that it had before the recovery: {problem}",
            "restore them from a copy (see: holdfast cluster nodes), or acknowledge this"
        )
        {
            Store = store.Name,
        };
        var job = RecoveredMachine.FindKeeping(config, store.Share!)!;
        await findings.ReplaceAsync(job.Name, store.Name, Scope.All, [finding], time.GetUtcNow(), cancellation);
    }
}
