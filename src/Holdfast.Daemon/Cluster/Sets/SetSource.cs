using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>Finds out which set of files a share has, while a job distributes it.</summary>
/// <param name="share">The share.</param>
/// <param name="isWanted">Whether a job distributes it.</param>
/// <param name="time">The clock.</param>
internal sealed class SetSource(ShareWatch share, Func<bool> isWanted, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    // Listing takes a tenth of the time at most.
    private const int PauseFactor = 10;
    private volatile Known? _known;
    private readonly Dictionary<TreePath, (Entry Entry, string? Damage)> _checked = [];

    /// <summary>Name of the share.</summary>
    public string Share => share.Name;

    /// <summary>What the registry is to know; null while no job distributes the share.</summary>
    public SetReport? Report()
    {
        if (!isWanted() || _known is not { } known) return null;
        // What changed since the last listing is looked at soon.
        var isChanging = share.Waiting.Count > 0 || share.Changes != known.Changes;
        var report = new SetReport { Share = share.Name, IsChanging = isChanging, Quiet = isChanging ? TimeSpan.Zero : time.GetElapsedTime(known.Since) };
        if (known.Listing is not { } listing || known.Problem is not null) return report with { Problem = known.Problem };
        return report with { Set = listing.Set, Age = listing.AgeAt(time.GetUtcNow()), IsBeingChecked = !known.IsChecked, Damage = known.Damage };
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pause = Pause;
        await PeriodicTask.RunAsync(time, async () =>
        {
            var changes = share.Changes;
            if (isWanted() && (_known is null or { Listing: null } || changes != _known.Changes))
            {
                var began = time.GetTimestamp();
                var (listing, problem) = await ListAsync(cancellation);
                var isSame = _known is { } before && before.Listing?.Set.Id == listing?.Set.Id;
                _known = new Known(listing, problem, changes, isSame ? _known!.Since : time.GetTimestamp()) { IsChecked = isSame && _known!.IsChecked, Damage = isSame ? _known!.Damage : null };
                pause = time.GetElapsedTime(began) * PauseFactor is var longer && longer > Pause ? longer : Pause;
            }
            // Files that are still being written are not read.
            else if (_known is { IsChecked: false, Listing: not null } known) _known = await CheckAsync(known, cancellation);
            return pause;
        }, cancellation);
    }

    private async Task<(SetListing? Listing, string? Problem)> ListAsync(CancellationToken cancellation)
    {
        try
        {
            await using var store = await share.OpenWholeAsync(cancellation);
            return (await SetListing.ReadAsync(store, cancellation), null);
        }
        catch (StoreException e) { return (null, e.Message); }
    }

    /// <summary>Compares files with the checksums in them. What is on another machine would have to be transferred for that.</summary>
    private async Task<Known> CheckAsync(Known known, CancellationToken cancellation)
    {
        if (share.IsRemote) return known with { IsChecked = true };
        var present = new HashSet<TreePath>();
        try
        {
            await using var store = await share.OpenWholeAsync(cancellation);
            await foreach (var entry in store.ListAsync(ListRequest.Everything, cancellation))
            {
                if (!ArchiveCheck.Covers(entry)) continue;
                present.Add(entry.Path);
                var isKnown = _checked.TryGetValue(entry.Path, out var before) && (before.Entry.Size, before.Entry.Mtime, before.Entry.Ctime, before.Entry.Inode) == (entry.Size, entry.Mtime, entry.Ctime, entry.Inode);
                if (!isKnown) _checked[entry.Path] = (entry, await ArchiveCheck.FindDamageAsync(store, entry, cancellation));
                if (share.Changes != known.Changes) return known;
            }
        }
        // The next attempt follows soon. Until then people are told why there is no set.
        catch (StoreException e) { return known with { Problem = e.Message }; }
        foreach (var gone in _checked.Keys.Except(present).ToArray()) _checked.Remove(gone);
        var damaged = _checked.Values.FirstOrDefault(one => one.Damage is not null);
        return known with { IsChecked = true, Problem = null, Damage = damaged.Damage is null ? null : $"{damaged.Entry.Path} is damaged: {damaged.Damage}" };
    }

    /// <param name="Listing">The files; null when they could not be listed.</param>
    /// <param name="Problem">Why they could not be listed or read; null when they could.</param>
    /// <param name="Changes">What <see cref="ShareWatch.Changes"/> was before.</param>
    /// <param name="Since">When they were first found like this.</param>
    private sealed record Known(SetListing? Listing, string? Problem, long Changes, long Since)
    {
        /// <summary>Whether the contents were checked.</summary>
        public bool IsChecked { get; init; }

        /// <summary>Which file is damaged; null when none is.</summary>
        public string? Damage { get; init; }
    }
}
