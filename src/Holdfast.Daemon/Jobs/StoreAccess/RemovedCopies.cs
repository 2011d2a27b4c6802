using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>Names the directories in which an <c>orphans</c> job keeps the copies of what it removes.</summary>
internal static class RemovedCopies
{
    /// <summary>How their names begin.</summary>
    public const string Prefix = "orphaned_";

    private const string Format = $"'{Prefix}'yyyyMMdd_HHmmss";

    private static readonly FilterSet Tops = new([
        FilterRule.Parse("- /*/*/*", ""),
        FilterRule.Parse($"+ /{Prefix}*/***", ""),
        FilterRule.Parse("- *", ""),
    ]);

    /// <summary>The stores that get the copies of a store's directories.</summary>
    public static IEnumerable<string> StoresOf(HoldfastConfig config, string store) =>
        JobsOf(config).Where(job => job.Store == store).SelectMany(job => job.To).Distinct(StringComparer.Ordinal);

    /// <summary>The copies in a store, the oldest first.</summary>
    public static ValueTask<List<TreePath>> ListAsync(IStore store, CancellationToken cancellation) =>
        store
            .ListAsync(new ListRequest(Scope.All, Tops), cancellation)
            .Where(entry => entry.IsDirectory && Contains(entry.Path))
            .Select(entry => entry.Path)
            .ToListAsync(cancellation);

    /// <summary>The copies in a store of the directory that a path is in, the oldest first.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public static async Task<List<TreePath>> FindAsync(
        HoldfastConfig config,
        IStore store,
        (string Store, TreePath Path) original,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var others = JobsOf(config)
            .Where(job => job.Store != original.Store && job.To.Contains(store.Facts.Name))
            .ToList();
        var found = new List<TreePath>();
        foreach (var copy in await ListAsync(store, cancellation))
        {
            if (!copy.Name.SequenceEqual(original.Path.Top))
                continue;
            // Another job may have removed a directory of that name from its own store.
            await using var records =
                others.Count == 0 ? null : await RemovedRecords.ReadAsync(store, copy, time, cancellation);
            var runs = records is null ? [] : await records.State.Runs.ListAsync(null, 1, cancellation);
            if (!others.Exists(job => runs.Any(run => run.Job == job.Name || run.Source == job.Store)))
                found.Add(copy);
        }
        return found;
    }

    /// <summary>The directory of a run. Each job has its own seconds, so that jobs can share a store.</summary>
    public static TreePath DirectoryOf(HoldfastConfig config, JobConfig job, DateTimeOffset started)
    {
        var jobs = JobsOf(config).Select(one => one.Name).ToList();
        var late = (started.ToUnixTimeSeconds() + jobs.IndexOf(job.Name)) % jobs.Count;
        var time = TimeZoneInfo.ConvertTime(started.AddSeconds((jobs.Count - late) % jobs.Count), config.TimeZone);
        return TreePath.From(time.ToString(Format, CultureInfo.InvariantCulture));
    }

    /// <summary>Whether a path is the copy of a removed directory, or lies in one.</summary>
    public static bool Contains(TreePath path) => path.Depth >= 2 && TimeOf(path) is not null;

    /// <summary>The same for a path of a store, which must be one that an orphans job copies to.</summary>
    public static bool Contains(HoldfastConfig config, string store, TreePath path) =>
        Contains(path) && config.Stores.Any(users => StoresOf(config, users.Name).Contains(store));

    /// <summary>The copy that a path is, or lies in; null for none.</summary>
    public static TreePath? Of(TreePath path) =>
        Contains(path) ? path.AndAbove().First(above => above.Depth == 2) : (TreePath?)null;

    /// <summary>The local time of the directory that a path is in; null if it is in none of them.</summary>
    public static DateTime? TimeOf(TreePath path) =>
        DateTime.TryParseExact(
            TreePath.Show(path.Top),
            Format,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var local
        )
            ? local
            : null;

    private static IEnumerable<JobConfig> JobsOf(HoldfastConfig config) =>
        config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.RemovesDirectories);
}
