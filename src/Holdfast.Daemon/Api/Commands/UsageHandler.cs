using System.Globalization;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>What a report of the usage contains.</summary>
/// <param name="Days">The period of growth; null for only the sizes, which take no time.</param>
/// <param name="Sort">A key of <see cref="UsageHandler.Orders"/>; null for the size.</param>
/// <param name="Limit">At most this many entries.</param>
/// <param name="Own">What a limited account may see; null for everything.</param>
internal sealed record UsageQuery(int? Days, string? Sort, int Limit, ReadLimit? Own = null);

/// <summary><c>du</c>: what takes the space in a store.</summary>
internal static class UsageHandler
{
    private const int MaxDays = 3650;

    /// <summary>The orders of entries, each with the greatest value first.</summary>
    public static IReadOnlyDictionary<string, Func<UsageEntry, long>> Orders { get; } =
        new Dictionary<string, Func<UsageEntry, long>>
        {
            ["size"] = entry => entry.Bytes,
            ["growth"] = entry => entry.Growth ?? 0,
            ["versions"] = entry => entry.VersionBytes ?? 0,
            ["unused"] = entry => entry.Unused ? -entry.Modified!.Value.Ticks : long.MinValue,
        };

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var days = call.Has("sizes-only") ? (int?)null : Number("days", 30);
        var (query, isFound) = (new UsageQuery(days, call.Option("sort"), Number("limit", 20)), false);
        var paths = new StorePaths(call.Services.Config, call.Services.Paths);
        var places = call.HasPath
            ? [call.Path()]
            : call.Services.Config.Stores.Select(store => paths.AsSaved(new(store.Name, TreePath.Root))).ToList();
        foreach (var where in places)
        {
            await using var catalogs = await call.Services.CatalogsOfAsync(where.Store, cancellation);
            var state = catalogs?.State ?? call.Services.State;
            var store = SourceList.Is(where.Store) && !where.Path.IsRoot ? TreePath.Show(where.Path.Top) : where.Store;
            var row = await ReadAsync(call.Services, state, where, store, query, cancellation);
            if (row.Total.Files == 0 && row.Entries.Count == 0)
                continue;
            await call.RowAsync(row, RowJson.Default.UsageRow, cancellation);
            isFound = true;
        }
        if (isFound)
            return ExitCode.Done;
        var what = call.HasPath ? $"{places[0].Store}:{places[0].Path}: no directory with files" : "No files are";
        await call.Sink.OutputAsync($"{what} recorded; sizes are known after a job has run", cancellation);
        return ExitCode.Failed;

        int Number(string option, int otherwise) =>
            call.Option(option) is not { } text ? otherwise
            : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 ? number
            : throw new UsageException($"du: --{option} must be a number above 0");
    }

    /// <summary>Makes the report of a directory.</summary>
    /// <param name="services">What is configured.</param>
    /// <param name="state">The records.</param>
    /// <param name="where">The directory in the records.</param>
    /// <param name="store">The store that was named, which can be one source of a list.</param>
    /// <param name="query">What the report contains.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="UsageException">The query is not valid.</exception>
    public static async Task<UsageRow> ReadAsync(
        Services services,
        IStateDb state,
        StorePath where,
        string store,
        UsageQuery query,
        CancellationToken cancellation
    )
    {
        if (!Orders.TryGetValue(query.Sort ?? "size", out var order))
            throw new UsageException($"sort must be one of {string.Join(", ", Orders.Keys)}");
        if (query.Days is < 1 or > MaxDays)
            throw new UsageException($"days must be a number from 1 to {MaxDays}");
        var usage = await SpaceUsage.OpenAsync(state, where.Store, cancellation);
        var directories = await usage.SubdirectoriesAsync(where.Path, cancellation);
        var files = await usage.LargestFilesAsync(where.Path, Math.Max(query.Limit, 1000), cancellation);
        var size = await usage.SizeAsync(where.Path, cancellation);
        if (query.Own is { } own)
        {
            size = await own.ShowsAsync(state, where.Path, cancellation) ? size : default;
            foreach (var path in directories.Keys.Concat(files.Keys).ToList())
            {
                if (!await own.ShowsAsync(state, path, cancellation))
                    _ = directories.Remove(path) | files.Remove(path);
            }
        }
        var start = services.Time.GetUtcNow().AddDays(-query.Days ?? 0);
        var (since, growth) = query.Days is null ? default : await usage.GrowthAsync(where.Path, start, cancellation);
        var versions = query.Days is null ? null : await usage.VersionsAsync(where.Path, cancellation);
        var entries = directories
            .Select(one => Entry(one.Key, one.Value, true))
            .Concat(files.Select(one => Entry(one.Key, one.Value, false)))
            .ToList();
        // What was deleted still takes space in backups.
        foreach (var (path, _) in (versions ?? []).OrderByDescending(one => one.Value).Take(query.Limit))
        {
            if (directories.ContainsKey(path) || files.ContainsKey(path))
                continue;
            var (isDirectory, left) = await usage.DescribeAsync(path, cancellation);
            entries.Add(Entry(path, left, isDirectory));
        }
        var (grown, kept) = (growth?.Values.Sum(), versions?.Values.Sum());
        var total = Entry(where.Path, size, true);
        var disk = default(DiskForecast);
        if (since is { } then && total.Path.Length == 0)
        {
            var perDay = await usage.BytesPerDayAsync(store, then, grown!.Value, kept!.Value, cancellation);
            disk = await ForecastAsync(services, store, perDay, cancellation);
        }
        return new UsageRow
        {
            Store = store,
            Total = total with { Growth = grown, VersionBytes = kept },
            Entries =
            [
                .. entries
                    .OrderByDescending(order)
                    .ThenByDescending(entry => entry.Bytes)
                    .ThenBy(entry => entry.Path, StringComparer.Ordinal)
                    .Take(query.Limit),
            ],
            HasMore = entries.Count > query.Limit,
            Recorded = usage.Recorded,
            Since = since,
            Disk = disk,
        };

        UsageEntry Entry(TreePath path, DirectorySize size, bool isDirectory)
        {
            DateTimeOffset? modified = size.Newest > 0 ? FileTimes.ToTime(size.Newest) : null;
            var shown = store == where.Store ? path : SourceList.Within(path);
            return new UsageEntry
            {
                Path = shown.IsRoot ? "" : Rows.Text(shown),
                PathB64 = Rows.Base64(shown),
                Kind = Rows.Word(isDirectory ? EntryKind.Directory : EntryKind.File),
                Bytes = size.Bytes,
                Files = size.Files,
                Modified = modified,
                Unused = isDirectory && usage.Recorded - modified >= DirectorySize.UnusedAfter,
                Growth = growth?.GetValueOrDefault(path),
                VersionBytes = versions?.GetValueOrDefault(path),
            };
        }
    }

    private static async Task<DiskForecast?> ForecastAsync(
        Services services,
        string name,
        long? perDay,
        CancellationToken cancellation
    )
    {
        // The sizes are of use without the disk, and the status tells why a store is unavailable.
        await using var stores = new OpenStores(services.OpenAsync, services.State.Stores);
        var (store, _) = await stores.FindAsync(name, cancellation);
        if (
            store?.GetCapability<ICapacityStore>() is not { } disk
            || await disk.CapacityAsync(cancellation) is not { TotalBytes: > 0 } capacity
        )
            return null;
        var days = perDay > 0 ? (double)capacity.FreeBytes / perDay.Value : double.MaxValue;
        return new DiskForecast
        {
            TotalBytes = capacity.TotalBytes,
            FreeBytes = capacity.FreeBytes,
            BytesPerDay = perDay,
            Full = days <= MaxDays ? services.Time.GetUtcNow().AddDays(days) : null,
        };
    }
}
