using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records in a store which of several sources are complete in an incomplete snapshot.
/// Without this record, none of them counts as complete.
/// </summary>
public static class CompleteSources
{
    private const string Name = "complete-sources.json";
    private const int Version = 1;
    private const int MaxRuns = 2000;

    /// <summary>The sources that the snapshot of a run has completely.</summary>
    public static async ValueTask<List<string>> FindAsync(IStore store, string run, CancellationToken cancellation) =>
        (await ReadAsync(store, cancellation))?[run] is JsonArray names ? [.. names.Select(name => $"{name}")] : [];

    /// <summary>Adds a run. Needs the store's lock.</summary>
    internal static async ValueTask AddAsync(
        IStore store,
        string run,
        List<string> sources,
        CancellationToken cancellation
    )
    {
        if (sources.Count == 0 || await ReadAsync(store, cancellation) is not { } runs)
            return;
        runs[run] = new JsonArray([.. sources.Select(name => (JsonNode)name)]);
        while (runs.Count > MaxRuns)
            runs.RemoveAt(0);
        var text = new JsonObject { ["version"] = Version, ["runs"] = runs.DeepClone() }.ToJsonString();
        try
        {
            await store
                .GetCapability<ISystemFileStore>()!
                .WriteSystemFileAsync(StoreWriter.Folder, Name, Encoding.UTF8.GetBytes(text), cancellation);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            // The run has failed already, and its snapshot stays incomplete for all sources.
        }
    }

    // Null if the store can have no such record, or has one of a newer version. A damaged one is begun again.
    private static async ValueTask<JsonObject?> ReadAsync(IStore store, CancellationToken cancellation)
    {
        if (store.Facts.Division is not null || store.GetCapability<ISystemFileStore>() is not { } files)
            return null;
        try
        {
            if (await StoreWriter.ReadTextAsync(files, Name, cancellation) is not { } text)
                return [];
            var record = JsonNode.Parse(text.Span) as JsonObject;
            return record?["version"] is JsonValue value && value.TryGetValue(out int version) && version > Version
                ? null
                : record?["runs"] as JsonObject ?? [];
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return [];
        }
    }
}
