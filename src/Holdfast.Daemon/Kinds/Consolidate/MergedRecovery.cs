using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Merging;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>Why nothing may be merged yet.</summary>
/// <param name="Text">The cause and the remedy.</param>
/// <param name="Digest">Identifies what an approval gives up; null if none helps.</param>
internal sealed record MergeObstacle(string Text, string? Digest = null);

/// <summary>
/// Gives a machine the newest copies of the merged databases that it lacks, before a run. Sources would bring back the
/// games, but not what the application has marked and deleted, so only a person may give up a copy.
/// </summary>
internal sealed class MergedRecovery(IAbsentCopies cluster, StoreOpener stores, JobConfig job, string tree, IStore to)
{
    private const int MaxNew = 1 << 20;
    private static readonly byte[][] Markers =
    [
        Encoding.UTF8.GetBytes(DatabaseMerger.MarkerTable),
        Encoding.Unicode.GetBytes(DatabaseMerger.MarkerTable),
    ];

    private static readonly TreePath Fetched = TreePath.From(SharedData.FetchedName);
    private static readonly FilterSet TopFiles = new([FilterRule.Parse("- */", "merged databases")]);
    private readonly HashSet<string> _lost = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, CopyHolder> _recreated = new(StringComparer.Ordinal);
    private bool _isPromoted;

    /// <summary>The modification time of the newest copy that was found; null for none.</summary>
    public long? Newest { get; private set; }

    /// <summary>Whether the job has no merged database, and no copy of one.</summary>
    public bool BeginsAnew { get; private set; }

    /// <summary>The digest of the question that a person has approved; null for none.</summary>
    public required string? Approved { get; init; }

    /// <summary>Whether this machine has not merged since it took the place of a lost one.</summary>
    public required bool IsRecovered { get; init; }

    /// <summary>The merged databases that must not be begun again: those of the last run, and the fetched ones.</summary>
    public required HashSet<string> Protected { get; init; }

    /// <summary>Asks whether the games of a file in the store belong under a name.</summary>
    public required Func<TreePath, string, CancellationToken, Task<bool>> HasGamesFor { get; init; }

    /// <summary>What became of each merged database.</summary>
    public List<MergeReport> Notices { get; } = [];

    /// <summary>Fetches all of them and the files beside them, on a machine that has not merged before.</summary>
    public async Task<MergeObstacle?> BeginAsync(CancellationToken cancellation)
    {
        var into = MergeRecord.RuleOf(job).Into;
        var hasNone = !await HasAnyAsync(into, cancellation);
        var obstacle = await RunAsync(_ => true, hasNone, cancellation, isFirst: true);
        BeginsAnew = obstacle is null && hasNone && Newest is null;
        return BeginsAnew && (IsRecovered || _isPromoted) && Approved is null
            ? new MergeObstacle(
                $"no copy of the merged databases was found after the {(IsRecovered ? "recovery" : "promotion")}. Each run looks again, so start the nodes that "
                    + $"had one, or put them into {to.Facts.Location}. An approval merges the sources again, without the application's edits",
                DigestOf([])
            )
            : obstacle;
    }

    /// <summary>Fetches merged databases that were deleted or recreated. Those without a copy are given up.</summary>
    public async Task<MergeObstacle?> ReplaceAsync(IReadOnlyList<string> lost, CancellationToken cancellation)
    {
        if (lost.FirstOrDefault(_lost.Contains) is { } again)
            return new MergeObstacle($"{again} is deleted again and again; stop the program that does that");
        _lost.UnionWith(lost);
        Protected.ExceptWith(lost);
        return await RunAsync(lost.Contains, mayWait: true, cancellation);
    }

    /// <summary>
    /// Puts the last states that this machine has lost in a rollback beside its merged databases. The application may
    /// have those open and have edited them since, so only a person can choose.
    /// </summary>
    /// <returns>Whether it has lost any.</returns>
    /// <exception cref="RegistryException">The registry does not answer.</exception>
    public async Task<bool> KeepLostAsync(RollbackCheck check, CancellationToken cancellation)
    {
        await using var held = await HeldStates.ListAsync(
            await cluster.FindHoldersAsync(tree, cancellation),
            cancellation
        );
        var lost = held.OfFiles(check.IsLost).ToList();
        foreach (var same in lost)
        {
            var remedy = await FetchBesideAsync(same.Key, same.ToAsyncEnumerable(), cancellation);
            var notice =
                $"was rolled back with this machine, and lacks the edits after {TimeOf(check.LastRan)}; {remedy}";
            Notices.Add(new() { Merged = same.Key.ToString(), Notice = notice });
        }
        check.End(isOpen: lost.Count == 0 && held.Away is not null);
        return lost.Count > 0;
    }

    /// <summary>
    /// Puts the merged databases that another coordinator or job has kept beside those of this job. Each may have edits
    /// that the other lacks, so only a person can choose.
    /// </summary>
    /// <param name="holders">The holders of their trees.</param>
    /// <param name="after">Earlier states are known here.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Whether there are any.</returns>
    public async Task<bool> KeepOthersAsync(IEnumerable<CopyHolder> holders, long after, CancellationToken cancellation)
    {
        await using var held = await HeldStates.ListAsync(holders, cancellation);
        var (into, hasAny) = (MergeRecord.RuleOf(job).Into, false);
        foreach (var same in held.OfFiles((name, modified) => into.Matches(name) && modified > after))
        {
            var merged = same.ToAsyncEnumerable()
                .Where(async (one, token) => !await IsUnmergedAsync(one.Store, one.State, token));
            if (!await merged.AnyAsync(cancellation))
                continue;
            var remedy = await FetchBesideAsync(same.Key, merged, cancellation);
            var notice =
                $"was also merged by another coordinator or job, and lacks the edits that were made there; {remedy}";
            Notices.Add(new() { Merged = same.Key.ToString(), Notice = notice });
            hasAny = true;
        }
        if (!hasAny && held.Away is var (holder, cause))
            Notices.Add(
                new()
                {
                    Merged = tree,
                    Notice =
                        $"may lack edits that were made on another coordinator; {holder} has a copy of those, and cannot be read: {cause}",
                }
            );
        return hasAny;
    }

    /// <returns>What a person has to know about the fetched file.</returns>
    private async Task<string> FetchBesideAsync(
        TreePath path,
        IAsyncEnumerable<HeldState> states,
        CancellationToken cancellation
    )
    {
        await foreach (var (holder, store, state) in states.WithCancellation(cancellation))
        {
            var beside = RecoveredMachine.NameBeside(path, state.Mtime);
            if (await to.StatAsync(beside, cancellation) is null)
            {
                if (!await TryFetchAsync(store, state, cancellation))
                    continue;
                await NameFetchedAsync(beside, cancellation);
            }
            return $"{beside} is the version of {TimeOf(state.Mtime)} from {holder.Name}";
        }
        return "its copies are damaged";
    }

    private static string TimeOf(long modified) =>
        DateTimeOffset
            .FromUnixTimeMilliseconds(modified / 1_000_000)
            .ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private async Task<MergeObstacle?> RunAsync(
        Func<string, bool> isWanted,
        bool mayWait,
        CancellationToken cancellation,
        bool isFirst = false
    )
    {
        try
        {
            var holders = await cluster.FindHoldersAsync(tree, cancellation);
            // The registry of a promoted coordinator has the trees of its predecessor, but not yet their copies.
            _isPromoted =
                isFirst
                && !IsRecovered
                && holders.DistinctBy(holder => holder.Tree).Count() > 1
                && await cluster.FindEpochAsync(cancellation) > 1;
            if (_isPromoted)
                holders =
                [
                    .. holders,
                    .. await cluster.FindOtherHoldersAsync(
                        HostTree.ShareOf(tree),
                        (name, isOwn) => name == tree && !isOwn,
                        cancellation
                    ),
                ];
            await using var held = await HeldStates.ListAsync(holders, cancellation);
            var unreached =
                mayWait && held.Away is var (holder, cause)
                    ? $"{holder} may have copies of the merged databases, and cannot be read: {cause}"
                    : null;
            if (unreached is not null && Approved is null)
                return new MergeObstacle(
                    $"{unreached}. Merging waits for it. Approve to merge now, without the edits in those copies",
                    DigestOf([])
                );
            if (unreached is not null)
                Notices.Add(
                    new()
                    {
                        Merged = tree,
                        Notice =
                            $"may lack edits of the application, because during the recovery {unreached}; once it is back, they are among its versions",
                    }
                );
            _recreated.Clear();
            foreach (var same in held.OfFiles((name, _) => isWanted(name)))
            {
                if (!MergeRecord.RuleOf(job).Into.Matches(same.Key.ToString()))
                    await FetchOtherAsync(same.Key, same, cancellation);
                else if (await ContinueAsync(same.Key, same, cancellation) is { } obstacle)
                    return obstacle;
            }
            // A recovered machine fetches the rest by itself.
            if (!IsRecovered && Newest is not null)
                await NameMissingAsync(held, isWanted, cancellation);
            return AskAboutRecreated();
        }
        catch (RegistryException e)
        {
            return new MergeObstacle($"other nodes may have copies of the merged databases: {e.Message}");
        }
    }

    // Other files may have been lost with the merged databases, or deleted on purpose.
    private async Task NameMissingAsync(HeldStates held, Func<string, bool> isWanted, CancellationToken cancellation)
    {
        var into = MergeRecord.RuleOf(job).Into;
        var missing = await held.FilesBeside(name => into.Matches(name) && isWanted(name))
            .DistinctBy(file => file.Path)
            .Where(file => !into.Matches(file.Path.ToString()))
            .ToAsyncEnumerable()
            .Where(async (file, token) => await to.StatAsync(file.Path, token) is null)
            .ToListAsync(cancellation);
        if (missing is [var first, ..] && HostTree.IsMerged(tree))
            Notices.Add(
                new()
                {
                    Merged = to.Facts.Name,
                    Notice =
                        $"lacks other files too, which can be restored from the copy on {first.Holder}: {SetRules.Examples([.. missing.Select(file => file.Path.ToString())])}",
                }
            );
    }

    // An approval gives up only the copies that its question has named.
    private MergeObstacle? AskAboutRecreated()
    {
        var digest = DigestOf(_recreated.Keys);
        if (_recreated.Count > 0 && Approved != digest)
            return new MergeObstacle(
                $"{string.Join(". ", _recreated.Select(one => DescribeRecreated(one.Key, one.Value)))}. "
                    + "Approve to merge without the application's edits",
                digest
            );
        Notices.AddRange(
            _recreated.Select(one => new MergeReport
            {
                Merged = one.Key,
                Notice = $"was recreated, and is merged again; {one.Value.Name} keeps the earlier one as a version",
            })
        );
        return null;
    }

    private static string DigestOf(IEnumerable<string> recreated) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('/', recreated.Prepend("merge without copies"))))
        );

    private string DescribeRecreated(string name, CopyHolder holder) =>
        $"{name} was deleted or recreated, and {holder.Name} has a copy; stop the programs that use it, {MoveAway(name)} to get that copy";

    private string MoveAway(string name) => $"move {name}* out of {to.Facts.Location} and run this job";

    // It may be a merged database with another name. Unlike those of the job, it does not come back once it is deleted.
    private async Task FetchOtherAsync(TreePath path, IEnumerable<HeldState> states, CancellationToken cancellation)
    {
        if (
            WasDeleted(states)
            || (await to.StatAsync(path, cancellation) ?? await FindLogAsync(to, path, cancellation)) is not null
        )
            return;
        var fetched = await FetchFirstAsync(states.ToAsyncEnumerable(), cancellation);
        if (fetched is not null)
            await NameFetchedAsync(path, cancellation);
        var notice = fetched is null
            ? "was gone, and all its copies are damaged"
            : Describe(fetched.Holder, fetched.State);
        Notices.Add(new() { Merged = path.ToString(), Notice = notice });
    }

    private static bool WasDeleted(IEnumerable<HeldState> states) =>
        !states.Any(one => one.State.Links > 0 && one.State.Mtime == states.First().State.Mtime);

    // Returns what is in the way of the copy; null if nothing is.
    private async Task<MergeObstacle?> ContinueAsync(
        TreePath path,
        IEnumerable<HeldState> states,
        CancellationToken cancellation
    )
    {
        var merged = states
            .ToAsyncEnumerable()
            .Where(async (one, token) => !await IsUnmergedAsync(one.Store, one.State, token));
        if (await merged.FirstOrDefaultAsync(cancellation) is not var (holder, _, state))
            return null;
        var before = Newest;
        Newest = Math.Max(Newest ?? 0, state.Mtime);
        var name = path.ToString();
        var (own, log) = (await to.StatAsync(path, cancellation), await FindLogAsync(to, path, cancellation));
        if (own is null && log is null)
        {
            var fetched = await FetchFirstAsync(merged, cancellation);
            // People save a merged database under a name that fits the pattern too, and delete it later.
            if (
                fetched is not null
                && !_lost.Contains(name)
                && WasDeleted(states)
                && !await HasGamesFor(Fetched, name, cancellation)
            )
            {
                await RemoveFetchedAsync(cancellation);
                Newest = before;
                return null;
            }
            if (fetched is not null)
            {
                await NameFetchedAsync(path, cancellation);
                Protected.Add(name);
            }
            var passed =
                fetched is not null && fetched.State.Mtime != state.Mtime
                    ? $"; the newer copy on {holder.Name} is damaged"
                    : "";
            Notices.Add(new() { Merged = name, Notice = Describe(fetched?.Holder, fetched?.State) + passed });
            return null;
        }
        if (own is null)
            return new MergeObstacle(DescribeRecreated(name, holder));
        // One that the application has rebuilt without the tables of Holdfast has most of its size.
        if (!_lost.Contains(name) && !(own.Size < state.Size / 2 && await IsUnmergedAsync(to, own, cancellation)))
        {
            var written = Math.Max(own.Mtime, log?.Mtime ?? 0);
            if (written < state.Mtime)
                return new MergeObstacle(
                    $"{holder.Name} has a newer copy of {path}; {MoveAway(name)} to get that copy, or touch it to keep it"
                );
            // A later time does not show that it has the edits of the copy: it may be an old file that was used again.
            if (IsRecovered && written != state.Mtime && own.Mtime != state.Mtime)
            {
                var remedy = await FetchBesideAsync(path, merged, cancellation);
                Notices.Add(
                    new()
                    {
                        Merged = name,
                        Notice =
                            $"differs from its last copy, and lacks edits if it comes from an earlier backup; {remedy}",
                    }
                );
            }
            return null;
        }
        _recreated[name] = holder;
        return null;
    }

    private ValueTask<bool> HasAnyAsync(MergedName into, CancellationToken cancellation) =>
        to.ListAsync(new ListRequest(Scope.All, TopFiles), cancellation)
            .Where(entry => entry.IsFile && into.Matches(entry.Path.ToString()))
            .AnyAsync(async (file, token) => !await IsUnmergedAsync(to, file, token), cancellation);

    private static string Describe(CopyHolder? holder, Entry? state) =>
        holder is null || state is null
            ? "was gone, and is merged again without the application's edits, because all its copies are damaged"
            : $"was gone, and is continued from the copy on {holder.Name}, without edits after {TimeOf(state.Mtime)}";

    // One that was left behind would damage the copy.
    private static async Task<Entry?> FindLogAsync(IStore to, TreePath path, CancellationToken cancellation) =>
        await to.StatAsync(TreePath.From($"{path}-wal"), cancellation)
        ?? await to.StatAsync(TreePath.From($"{path}-journal"), cancellation);

    // An application that finds no database makes one, and an ordinary share has sources of any size with such names.
    // Only the confined process that merges may let SQLite open it.
    private async Task<bool> IsUnmergedAsync(IStore store, Entry file, CancellationToken cancellation)
    {
        if (!file.IsFile || (file.Size > MaxNew && HostTree.IsMerged(tree)))
            return false;
        // Each read ends with a page.
        var pages = new byte[DatabaseFiles.LargestPage];
        try
        {
            await using var content = await store.OpenReadAsync(file, cancellation);
            await using var stream = new ContentStream(content);
            while (await stream.ReadAtLeastAsync(pages, pages.Length, false, cancellation) is > 0 and var length)
            {
                if (Array.Exists(Markers, marker => pages.AsSpan(0, length).IndexOf(marker) >= 0))
                    return false;
            }
            return true;
        }
        catch (StoreException e) when (IsDamage(e))
        {
            return false;
        }
    }

    // Other faults pass, and the next run gets the newest state.
    internal static bool IsDamage(StoreException failure) => failure.IsMalformed || failure.Fault == StoreFault.Other;

    private ValueTask<HeldState?> FetchFirstAsync(IAsyncEnumerable<HeldState> states, CancellationToken cancellation) =>
        states.FirstOrDefaultAsync((one, token) => TryFetchAsync(one.Store, one.State, token), cancellation);

    private async Task NameFetchedAsync(TreePath path, CancellationToken cancellation) =>
        await to.GetCapability<IMovingStore>()!
            .MoveAsync((await to.StatAsync(Fetched, cancellation))!, path, cancellation);

    private async Task RemoveFetchedAsync(CancellationToken cancellation)
    {
        if (await to.StatAsync(Fetched, cancellation) is { } left)
            await to.DeleteAsync(left, cancellation);
    }

    /// <summary>Fetches a state unless it is damaged. Copies keep a damaged database that is still in use.</summary>
    private async ValueTask<bool> TryFetchAsync(IStore from, Entry state, CancellationToken cancellation)
    {
        await RemoveFetchedAsync(cancellation);
        // The process that merges runs as the owner of the directory. Root can write to the files of others.
        var top = (await to.StatAsync(TreePath.Root, cancellation))!;
        var owner = top.Uid == 0 || top.Uid == state.Uid ? state : top;
        var wanted = new Entry
        {
            Path = Fetched,
            Kind = EntryKind.File,
            Size = state.Size,
            Mtime = state.Mtime,
            Mode = state.Mode & Modes.O777,
            Uid = owner.Uid,
            Gid = owner.Gid,
        };
        try
        {
            await using var content = await from.OpenReadAsync(state, cancellation);
            await to.WriteAsync(new WriteRequest { Wanted = wanted, Content = content }, cancellation);
        }
        catch (StoreException e) when (e.Store != to.Facts.Name && IsDamage(e))
        {
            return false;
        }
        var file = (await to.StatAsync(Fetched, cancellation))!;
        try
        {
            await using var source = await stores.OpenSourceAsync(to.Facts.Name, job, cancellation);
            // A store can be configured to treat databases as plain files.
            if (source.GetCapability<IFormatCheckingStore>() is { } formats)
                await formats.CheckFormatAsync(file, _ => new([]), cancellation);
        }
        catch (StoreException e) when (e.IsMalformed)
        {
            await to.DeleteAsync(file, cancellation);
            return false;
        }
        return true;
    }
}
