using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Formatting;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Legacy.Api;

/// <summary>A destination under the name that clients of Drive-to-S3 backups know.</summary>
/// <param name="Key">That name: those of the clouds of these programs, else the name of the store.</param>
/// <param name="Name">The name of the store.</param>
/// <param name="Config">The store.</param>
internal sealed record LegacyStore(string Key, string Name, StoreConfig Config)
{
    /// <summary>Destinations that clients look for whether or not there are any.</summary>
    public static IReadOnlyList<string> Always { get; } = ["aws_s3", "backblaze_b2"];

    /// <summary>The destinations of all jobs. The first one in a cloud has the name of that cloud.</summary>
    public static IReadOnlyList<LegacyStore> All(HoldfastConfig config)
    {
        var stores = new List<LegacyStore>();
        foreach (var name in config.Jobs.Where(job => job.CopiesFiles).SelectMany(job => job.To).Distinct())
        {
            var store = config.FindStore(name)!;
            var key = KeyOf(store);
            stores.Add(new LegacyStore(stores.Exists(other => other.Key == key) ? name : key, name, store));
        }
        return stores;
    }

    private static string KeyOf(StoreConfig store) => store.S3 switch
    {
        null => store.Name,
        { Endpoint: { } endpoint } when endpoint.Contains("backblazeb2.com", StringComparison.Ordinal) => "backblaze_b2",
        { Endpoint: { } endpoint } when endpoint.Contains(".scw.cloud", StringComparison.Ordinal) => "scaleway",
        { Provider: "backblaze" } => "backblaze_b2",
        { Provider: "scaleway" } => "scaleway",
        { Endpoint: null } => "aws_s3",
        _ => store.Name,
    };
}

/// <summary>Files at a destination.</summary>
internal sealed record FilesAtStore(long Synced, long Pending, long Failed, long Bytes);

/// <summary>Reads the status in the form that clients of Drive-to-S3 backups know. It is made once for each overview.</summary>
internal sealed class SyncStatusReader(Services services, OverviewReader overviews)
{
    private readonly State.SyncStateDb _file = new(services.Config.StateDirectory);
    private volatile Made? _made;
    private volatile Counted? _counted;

    /// <summary>The destinations.</summary>
    public IReadOnlyList<LegacyStore> Stores { get; } = LegacyStore.All(services.Config);

    /// <summary>The local time as Python writes it, without its zone.</summary>
    public string Now() => Local(services.Time.GetUtcNow());

    /// <summary>The status as JSON.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> JsonAsync(CancellationToken cancellation)
    {
        var overview = await overviews.ReadAsync(cancellation);
        if (_made is { } made && ReferenceEquals(made.Overview, overview)) return made.Json;
        var json = JsonSerializer.SerializeToUtf8Bytes(Of(overview), ApiOptions.TypeOf<SyncOverview>());
        _made = new Made(overview, json);
        return json;
    }

    /// <summary>Counts the files at a destination.</summary>
    /// <exception cref="StateException"><c>sync_state.db</c> cannot be read.</exception>
    public FilesAtStore Count(LegacyStore store)
    {
        var here = Counts().Where(count => services.Config.FindJob(count.Job)?.To.Contains(store.Name) == true).ToLookup(count => count.StatusAt(store.Name));
        return new FilesAtStore(here["synced"].Sum(count => count.Files), here["pending"].Sum(count => count.Files), here["failed"].Sum(count => count.Files), here["synced"].Sum(count => count.Bytes));
    }

    private SyncOverview Of(Overview overview)
    {
        var totals = overview.Totals;
        return new SyncOverview(overview)
        {
            Daemon = new SyncDaemon
            {
                Running = overview.State != "stopped",
                Paused = overview.State == "paused",
                LastSyncTime = overview.Runs.Max(run => run.Ended) is { } ended ? Local(ended) : null,
                Stats = new SyncStats
                {
                    FilesSynced = totals.FilesSynced,
                    FilesFailed = totals.FilesFailed,
                    TotalSize = totals.Bytes,
                    TotalSizeFormatted = HumanFormat.Bytes(totals.Bytes),
                    LastError = overview is { Errors: > 0, Reasons: [var worst, ..] } ? worst : null,
                    UptimeSeconds = overview.UptimeSeconds,
                },
                DetailedStats = JsonSerializer.SerializeToElement(Details(), ApiOptions.TypeOf<JsonObject>()),
            },
        };
    }

    private JsonObject Details()
    {
        var (details, all) = (new JsonObject(), new FilesAtStore(0, 0, 0, 0));
        foreach (var key in Stores.Select(store => store.Key).Union(LegacyStore.Always))
        {
            var (store, files, error) = (Stores.FirstOrDefault(store => store.Key == key), new FilesAtStore(0, 0, 0, 0), (string?)null);
            // That file is for people, who may lock or damage it; the status does not depend on it.
            try { files = store is null ? files : Count(store); }
            catch (StateException problem) { error = problem.Message; }
            var name = key switch { "aws_s3" => "aws", "backblaze_b2" => "b2", _ => key };
            details[$"{name}_synced"] = files.Synced;
            details[$"{name}_pending"] = files.Pending;
            details[$"{name}_failed"] = files.Failed;
            details[$"{name}_size_formatted"] = HumanFormat.Bytes(files.Bytes);
            details[$"{name}_file_count"] = files.Synced;
            details[$"{name}_enabled"] = store is not null;
            details[$"{name}_error"] = error;
            all = new FilesAtStore(all.Synced + files.Synced, 0, all.Failed + files.Failed, all.Bytes + files.Bytes);
        }
        details["total_failed"] = all.Failed;
        details["total_size_formatted"] = HumanFormat.Bytes(all.Bytes);
        details["total_file_count"] = all.Synced;
        details["last_updated"] = Now();
        return details;
    }

    // Counting reads all rows, so it is done again only when the file has changed.
    private IReadOnlyList<SyncFileCount> Counts()
    {
        if (!File.Exists(_file.Path)) return [];
        var stamp = WrittenFiles.StampOf(_file.Path);
        if (_counted is { } counted && counted.Stamp == stamp) return counted.Counts;
        var counts = _file.Counts();
        _counted = new Counted(stamp, counts);
        return counts;
    }

    private string Local(DateTimeOffset time) => TimeZoneInfo.ConvertTime(time, services.Config.TimeZone).ToString("yyyy-MM-ddTHH:mm:ss.ffffff", CultureInfo.InvariantCulture);

    private sealed record Made(Overview Overview, byte[] Json);

    private sealed record Counted(string Stamp, IReadOnlyList<SyncFileCount> Counts);
}
