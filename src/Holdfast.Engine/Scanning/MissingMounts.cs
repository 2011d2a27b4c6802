using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Scanning;

/// <summary>A file system that was mounted in a source and is missing now.</summary>
/// <param name="Path">Where it was mounted.</param>
/// <param name="Reason">What is there instead.</param>
public sealed record MissingMount(TreePath Path, string Reason)
{
    /// <summary>The finding that reports it.</summary>
    /// <param name="run">The run that found it missing.</param>
    public Finding ToFinding(string run) => new(
        MissingMounts.Finding, Severity.Warning, Path,
        $"{(IsSource ? "source" : "mount")} missing: {Reason}; its copies are kept, and nothing below it is changed",
        IsSource ? $"mount or restore it; if that is intended: holdfast approve {run}" : Remedy(run)) { IsUnsaved = IsSource };

    /// <summary>Whether it is one of several sources.</summary>
    public bool IsSource { get; init; }

    /// <summary>What to do about it.</summary>
    /// <param name="run">The run that found it missing.</param>
    public static string Remedy(string run) => $"mount it again; if it is gone for good: holdfast approve {run}";
}

/// <summary>How the file systems in a source differ from the recorded ones.</summary>
public sealed class MountChanges
{
    /// <summary>Those that are missing.</summary>
    public List<MissingMount> Missing { get; } = [];

    /// <summary>Recorded paths at which no file system is expected any more.</summary>
    public List<TreePath> Ended { get; } = [];

    /// <summary>The present paths of those that were recorded before the job got further sources.</summary>
    public Dictionary<TreePath, TreePath> Moved { get; } = [];
}

/// <summary>
/// Finds file systems that were mounted in a source when files below them were copied, and are not mounted now: the empty directory
/// left at a mount point would look as if all files had been deleted.
/// </summary>
public static class MissingMounts
{
    /// <summary>Code of the finding.</summary>
    public const string Finding = "mount-missing";

    // Prefix of ids that stay the same when the file system is mounted again; other ids change with each mount.
    private const string LastingId = "uuid:";

    /// <summary>Compares the recorded file systems of a source with those that it has now.</summary>
    /// <param name="state">Knows what was mounted when the pair was synchronized.</param>
    /// <param name="source">The source; null for jobs on one store.</param>
    /// <param name="filters">The job's filters: what they exclude is not missed.</param>
    /// <param name="pair">The pair of stores.</param>
    /// <param name="former">See <see cref="SourceFileSystems.Former"/>.</param>
    /// <param name="nested">The recorded sources that have given way to one above or below them.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public static async ValueTask<MountChanges> FindAsync(
        IStateDb state, IStore? source, FilterSet filters, SyncPair pair, TreePath? former,
        IReadOnlyList<SourceMove> nested, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(filters);
        var changes = new MountChanges();
        if (source?.GetCapability<IMountStore>() is not { } mounts) return changes;
        var (missing, joined) = (changes.Missing, source.GetCapability<IJoinedStore>());
        var recorded = await state.Baselines.MountsAsync(pair, cancellation);
        var idOfSources = former is null ? null : await mounts.FileSystemAtAsync(former.Value, cancellation);
        foreach (var known in recorded)
        {
            // Another source has its files now, or it has become the only one.
            if (nested.Any(move => move.From == known.Path)
                || (joined is null && known.FileSystem == KnownMount.Store && known.Path == TreePath.From(source.Facts.Name)))
            {
                changes.Ended.Add(known.Path);
                continue;
            }
            // It was recorded before the job got further sources.
            var isMoved = former is not null
                && !recorded.Any(one => one.FileSystem == idOfSources && one.Path.Bytes.SequenceEqual(known.Path.Top));
            var path = isMoved ? former!.Value.Child(known.Path.Bytes) : SourceMove.Follow(known.Path, nested);
            isMoved |= path != known.Path;
            if (missing.Exists(above => path.IsBelow(above.Path)) || !filters.DecideFromRoot(path, true).Included)
                continue;
            if (joined is not null && path.Depth == 1)
            {
                var cause = await mounts.FileSystemAtAsync(known.Path, cancellation) is null ? "it is no longer among the sources of the job"
                    : await HasLostAllAsync(state, source, pair, known.Path, cancellation) ? "it is empty, but had files at the last run"
                    : null;
                if (cause is not null) missing.Add(new MissingMount(known.Path, cause) { IsSource = true });
                continue;
            }
            if (joined?.HasFailed(path) == true || filters.Rules.Any(rule => rule.LeftOut == path)) continue;
            var (found, reason) = await CheckAsync(known, path);
            if (reason is not null)
                missing.AddRange(new[] { path, known.Path }.Distinct().Select(one => new MissingMount(one, reason)));
            else if (found is null || isMoved) changes.Ended.Add(known.Path);
            // Below the name of another source, the old path cannot be told from that source's files.
            var top = TreePath.FromBytes(known.Path.Top.ToArray());
            if (isMoved && await mounts.FileSystemAtAsync(top, cancellation) is null)
                changes.Moved[known.Path] = path;
        }
        return changes;

        async ValueTask<(string? Found, string? Reason)> CheckAsync(KnownMount known, TreePath path)
        {
            string? found;
            try { found = await mounts.FileSystemAtAsync(path, cancellation); }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                return (null, $"the file system mounted here does not answer ({e.Cause})");
            }
            if (known.FileSystem.EndsWith(KnownMount.Transient, StringComparison.Ordinal)) return (found, null);
            var isSame = found is "" || (found is not null && IdOf(found) == IdOf(known.FileSystem));
            // Nothing is hidden below a subvolume, so files in its place are its successors, as after a restore.
            if (known.FileSystem.EndsWith(KnownMount.Nested, StringComparison.Ordinal))
                return (found, !isSame && await IsEmptiedAsync() ? "the subvolume is gone, with all its files" : null);
            return (found, found is null ? "no file system is mounted here now"
                : IsLasting(known.FileSystem) ? isSame ? null : "another file system is mounted here now"
                : await IsEmptiedAsync() ? "the file system mounted here now is empty"
                : null);

            async ValueTask<bool> IsEmptiedAsync() =>
                !await source.ListAsync(new ListRequest(Below(path), FilterSet.Empty), cancellation)
                    .AnyAsync(entry => entry.Path != path || entry.Unlisted is not null, cancellation)
                && await state.Baselines.ReadAsync(pair, Below(known.Path), cancellation)
                    .AnyAsync(row => row.Path != known.Path && row.GoneAt == 0, cancellation);
        }
    }

    private static Scope Below(TreePath path) => Scope.Of([new ScopeItem(path, true)]);

    private static string IdOf(string id) => id.Replace(KnownMount.Nested, "", StringComparison.Ordinal).Replace(KnownMount.Transient, "", StringComparison.Ordinal);

    private static async ValueTask<bool> HasLostAllAsync(IStateDb state, IStore source, SyncPair pair, TreePath path, CancellationToken cancellation)
    {
        var below = Below(path);
        var entries = source.ListAsync(new ListRequest(below, FilterSet.Empty) { AsksForFailures = true }, cancellation);
        return !await entries.AnyAsync(entry => !entry.IsDirectory || entry.Unlisted is not null, cancellation)
            && !source.GetCapability<IJoinedStore>()!.HasFailed(path)
            && await state.Baselines.ReadAsync(pair, below, cancellation).AnyAsync(row => !row.IsDirectory && row.GoneAt == 0, cancellation);
    }

    private static bool IsLasting(string id) => id.StartsWith(LastingId, StringComparison.Ordinal);
}
