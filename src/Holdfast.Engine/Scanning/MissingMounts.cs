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

    /// <summary>Finds the file systems that are not mounted in a source, in canonical order.</summary>
    /// <param name="state">Knows what was mounted when the pair was synchronized.</param>
    /// <param name="source">The source; null for jobs on one store.</param>
    /// <param name="filters">The job's filters: what they exclude is not missed.</param>
    /// <param name="pair">The pair of stores.</param>
    /// <param name="cancellation">Cancels the search.</param>
    public static async ValueTask<IReadOnlyList<MissingMount>> FindAsync(IStateDb state, IStore? source, FilterSet filters, SyncPair pair, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(filters);
        if (source?.GetCapability<IMountStore>() is not { } mounts) return [];
        var (missing, joined) = (new List<MissingMount>(), source.GetCapability<IJoinedStore>());
        foreach (var known in await state.Baselines.MountsAsync(pair, cancellation))
        {
            if (missing.Exists(above => known.Path.IsBelow(above.Path)) || !filters.DecideFromRoot(known.Path, true).Included) continue;
            if (joined is not null && known.Path.Depth == 1)
            {
                var cause = await mounts.FileSystemAtAsync(known.Path, cancellation) is null ? "it is no longer among the sources of the job"
                    : await HasLostAllAsync(state, source, pair, known.Path, cancellation) ? "it is empty, but had files at the last run"
                    : null;
                if (cause is not null) missing.Add(new MissingMount(known.Path, cause) { IsSource = true });
                continue;
            }
            if (joined?.HasFailed(known.Path) == true) continue;
            string? found;
            try { found = await mounts.FileSystemAtAsync(known.Path, cancellation); }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                missing.Add(new MissingMount(known.Path, $"the file system mounted here does not answer ({e.Cause})"));
                continue;
            }
            var reason = found is null ? "no file system is mounted here now"
                : IsLasting(known.FileSystem) && found.Length > 0 && found != known.FileSystem ? "another file system is mounted here now"
                : !IsLasting(known.FileSystem) && await IsEmptiedAsync(state, source, pair, known.Path, cancellation) ? "the file system mounted here now is empty"
                : null;
            if (reason is not null) missing.Add(new MissingMount(known.Path, reason));
        }
        return missing;
    }

    private static async ValueTask<bool> HasLostAllAsync(IStateDb state, IStore source, SyncPair pair, TreePath path, CancellationToken cancellation)
    {
        var below = Scope.Of([new ScopeItem(path, true)]);
        var entries = source.ListAsync(new ListRequest(below, FilterSet.Empty) { AsksForFailures = true }, cancellation);
        return !await entries.AnyAsync(entry => !entry.IsDirectory || entry.Unlisted is not null, cancellation)
            && !source.GetCapability<IJoinedStore>()!.HasFailed(path)
            && await state.Baselines.ReadAsync(pair, below, cancellation).AnyAsync(row => !row.IsDirectory && row.GoneAt == 0, cancellation);
    }

    private static bool IsLasting(string id) => id.StartsWith(LastingId, StringComparison.Ordinal);

    private static async ValueTask<bool> IsEmptiedAsync(IStateDb state, IStore source, SyncPair pair, TreePath path, CancellationToken cancellation)
    {
        var below = Scope.Of([new ScopeItem(path, true)]);
        await foreach (var entry in source.ListAsync(new ListRequest(below, FilterSet.Empty), cancellation))
            if (entry.Path != path || entry.Unlisted is not null) return false;
        await foreach (var row in state.Baselines.ReadAsync(pair, below, cancellation))
            if (row.Path != path) return true;
        return false;
    }
}
