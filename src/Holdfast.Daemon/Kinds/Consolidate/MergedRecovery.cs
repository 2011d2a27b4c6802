using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Holdfast.Adapters.Merging;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>
/// Gives a machine the newest copies of the merged databases that it lacks. Sources would bring back the games, but not
/// what the application has marked and deleted. Its methods return why nothing may be merged yet; null if it may.
/// </summary>
internal sealed class MergedRecovery(IAbsentCopies cluster, StoreOpener stores, TimeProvider time)
{
    private const int MaxNew = 1 << 20;
    private static readonly byte[][] Markers =
    [
        Encoding.UTF8.GetBytes(DatabaseMerger.MarkerTable),
        Encoding.Unicode.GetBytes(DatabaseMerger.MarkerTable),
    ];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(15);

    // Such names are not shared.
    private static readonly TreePath Fetched = TreePath.From(".fetched-merged-database");
    private static readonly FilterSet TopFiles = new([FilterRule.Parse("- */", "merged databases")]);
    private readonly ConcurrentDictionary<string, long> _waitingSince = new(StringComparer.Ordinal);

    /// <summary>Fetches all that are shared as a tree, on a machine that has not merged before, and adds a notice for each.</summary>
    public async Task<string?> BeginAsync(
        JobConfig job,
        string tree,
        IStore to,
        List<MergeReport> notices,
        CancellationToken cancellation
    )
    {
        var into = MergeRecord.RuleOf(job).Into;
        var mayWait = !await HasAnyAsync(to, into, cancellation);
        return await RunAsync(job, tree, into.Matches, mayWait, to, notices, cancellation);
    }

    /// <summary>Fetches merged databases that were deleted or recreated, and adds a notice for each.</summary>
    public async Task<string?> ReplaceLostAsync(
        JobConfig job,
        string tree,
        MergeRecord last,
        IStore to,
        List<MergeReport> notices,
        CancellationToken cancellation
    )
    {
        var counted = (last.Counted - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var lost = new List<string>();
        foreach (var name in last.Targets ?? [])
        {
            var file = await to.StatAsync(TreePath.From(name), cancellation);
            if (file is null or { Size: 0 } || (file.Btime > counted && await IsNewAsync(to, file, cancellation)))
                lost.Add(name);
        }
        return lost.Count == 0
            ? null
            : await RunAsync(job, tree, lost.Contains, mayWait: true, to, notices, cancellation);
    }

    private async Task<string?> RunAsync(
        JobConfig job,
        string tree,
        Func<string, bool> isWanted,
        bool mayWait,
        IStore to,
        List<MergeReport> notices,
        CancellationToken cancellation
    )
    {
        var (opened, states) = (new List<IStore>(), new List<(CopyHolder Holder, IStore Store, Entry State)>());
        string? unreached = null;
        try
        {
            foreach (var holder in await cluster.FindHoldersAsync(tree, cancellation))
            {
                try
                {
                    if (await holder.OpenStates(cancellation) is not { } store)
                        continue;
                    opened.Add(store);
                    await foreach (var state in store.ListAsync(ListRequest.Everything, cancellation))
                        states.Add((holder, store, state));
                }
                catch (StoreException e)
                {
                    unreached ??= holder.IsKnown
                        ? $"{holder.Name} has copies of the merged databases: {e.Cause}"
                        : null;
                }
            }
            var newest = states
                .Where(one => one.State.Path.Depth == 2 && isWanted(one.State.Path.Parent.ToString()))
                .OrderByDescending(one => one.State.Mtime)
                .GroupBy(one => one.State.Path.Parent);
            if (
                unreached is not null
                && mayWait
                && time.GetElapsedTime(_waitingSince.GetOrAdd(tree, time.GetTimestamp())) < Patience
            )
                return $"{unreached}; merging waits for it, for at most {Patience.TotalMinutes} minutes. If it is gone for good, run: holdfast cluster revoke --force NODE";
            if (unreached is not null && mayWait)
                notices.Add(
                    new() { Merged = tree, Notice = $"may lack edits of the application, because {unreached}" }
                );
            foreach (var same in newest)
            {
                var merged = same.ToAsyncEnumerable()
                    .Where(async (one, token) => !await IsNewAsync(one.Store, one.State, token));
                var (holder, _, state) = await merged.FirstOrDefaultAsync(cancellation);
                if (state is null)
                    continue;
                var (path, away) = (same.Key, $"move {same.Key}* out of {to.Facts.Location}");
                var (own, log) = (await to.StatAsync(path, cancellation), await FindLogAsync(to, path, cancellation));
                if (own is null && log is null)
                {
                    (holder, _, state) = await merged.FirstOrDefaultAsync(
                        (one, token) => TryFetchAsync(job, one.Store, one.State, to, token),
                        cancellation
                    );
                    notices.Add(new() { Merged = path.ToString(), Notice = Describe(holder, state) });
                }
                // One that the application has rebuilt without the tables of Holdfast has most of its size.
                else if (own is null || (own.Size < state.Size / 2 && await IsNewAsync(to, own, cancellation)))
                    return $"{path} was deleted or recreated, and {holder.Name} has a copy; stop the programs that use it, and {away} to get that copy";
                else if (Math.Max(own.Mtime, log?.Mtime ?? 0) < state.Mtime)
                    return $"{holder.Name} has a newer copy of {path}; {away} to get that copy, or touch it to keep it";
            }
            _waitingSince.TryRemove(tree, out _);
            return null;
        }
        finally
        {
            foreach (var store in opened)
                await store.DisposeAsync();
        }
    }

    private static ValueTask<bool> HasAnyAsync(IStore to, MergedName into, CancellationToken cancellation) =>
        to.ListAsync(new ListRequest(Scope.All, TopFiles), cancellation)
            .Where(entry => entry.IsFile && into.Matches(entry.Path.ToString()))
            .AnyAsync(async (file, token) => !await IsNewAsync(to, file, token), cancellation);

    private static string Describe(CopyHolder? holder, Entry? state) =>
        holder is null || state is null
            ? "was gone, and is merged again without the application's edits, because all its copies are damaged"
            : string.Create(
                CultureInfo.InvariantCulture,
                $"was gone, and is continued from the copy on {holder.Name}, without edits after {DateTimeOffset.FromUnixTimeMilliseconds(state.Mtime / 1_000_000):yyyy-MM-dd HH:mm:ss} UTC"
            );

    // One that was left behind would damage the copy.
    private static async Task<Entry?> FindLogAsync(IStore to, TreePath path, CancellationToken cancellation) =>
        await to.StatAsync(TreePath.From($"{path}-wal"), cancellation)
        ?? await to.StatAsync(TreePath.From($"{path}-journal"), cancellation);

    // An application that finds no database makes one. Only the confined process that merges may let SQLite open it.
    private static async Task<bool> IsNewAsync(IStore store, Entry file, CancellationToken cancellation)
    {
        if (!file.IsFile || file.Size > MaxNew)
            return false;
        var start = new byte[file.Size];
        try
        {
            await using var content = await store.OpenReadAsync(file, cancellation);
            await using var stream = new ContentStream(content);
            await stream.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
        }
        catch (StoreException e) when (IsDamage(e))
        {
            return false;
        }
        return !Array.Exists(Markers, marker => start.AsSpan().IndexOf(marker) >= 0);
    }

    // Other faults pass, and the next run gets the newest state.
    private static bool IsDamage(StoreException failure) => failure.IsMalformed || failure.Fault == StoreFault.Other;

    /// <summary>Fetches a state unless it is damaged. Copies keep a damaged database that is still in use.</summary>
    private async ValueTask<bool> TryFetchAsync(
        JobConfig job,
        IStore from,
        Entry state,
        IStore to,
        CancellationToken cancellation
    )
    {
        if (await to.StatAsync(Fetched, cancellation) is { } left)
            await to.DeleteAsync(left, cancellation);
        // The process that merges runs as the owner of the directory.
        var top = (await to.StatAsync(TreePath.Root, cancellation))!;
        var wanted = new Entry
        {
            Path = Fetched,
            Kind = EntryKind.File,
            Size = state.Size,
            Mtime = state.Mtime,
            Mode = state.Mode & Modes.O666,
            Uid = top.Uid,
            Gid = top.Gid,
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
        await to.GetCapability<IMovingStore>()!.MoveAsync(file, state.Path.Parent, cancellation);
        return true;
    }
}
