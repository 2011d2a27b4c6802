using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records in a store what incomplete snapshots have and lack, for a restore without the state.
/// Without this record, none of their sources counts as complete.
/// </summary>
public static class IncompleteSnapshots
{
    /// <summary>The most paths that are recorded of a run.</summary>
    public const int MaxUnsaved = 100;

    private const string Name = "complete-sources.json";
    private const int Version = 1;
    private const int MaxRuns = 2000;
    private const int MaxRunsWithPaths = 10;

    /// <summary>What is recorded of the snapshot of a run.</summary>
    public static async ValueTask<SnapshotGaps> FindAsync(IStore store, string run, CancellationToken cancellation)
    {
        if (store.GetCapability<IRepository>() is { } repository)
            return await repository.FindGapsAsync(run, cancellation) ?? new SnapshotGaps([], []);
        var record = await ReadAsync(store, cancellation);
        return new SnapshotGaps(Texts(record?.Sources[run]), Texts(record?.Unsaved[run]));

        static List<string> Texts(JsonNode? node) =>
            node is JsonArray texts ? [.. texts.Select(text => $"{text}")] : [];
    }

    /// <summary>Adds a run. Needs the store's lock.</summary>
    internal static async ValueTask AddAsync(
        IStore store,
        string run,
        SnapshotGaps gaps,
        CancellationToken cancellation
    )
    {
        store.GetCapability<IRepository>()?.NoteGaps(run, gaps with { Unsaved = [.. gaps.Unsaved.Take(MaxUnsaved)] });
        if (gaps is ([], []) || await ReadAsync(store, cancellation) is not var (sources, unsaved))
            return;
        var text = new JsonObject
        {
            ["version"] = Version,
            ["runs"] = With(sources, gaps.CompleteSources, MaxRuns),
            ["unsaved"] = With(unsaved, [.. gaps.Unsaved.Take(MaxUnsaved)], MaxRunsWithPaths),
        }.ToJsonString();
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

        JsonNode With(JsonObject runs, IReadOnlyList<string> texts, int most)
        {
            if (texts.Count > 0)
                runs[run] = new JsonArray([.. texts.Select(one => (JsonNode)one)]);
            while (runs.Count > most)
                runs.RemoveAt(0);
            return runs.DeepClone();
        }
    }

    // Null if the store can have no such record, or has one of a newer version. A damaged one is begun again.
    private static async ValueTask<(JsonObject Sources, JsonObject Unsaved)?> ReadAsync(
        IStore store,
        CancellationToken cancellation
    )
    {
        if (store.Facts.Division is not null || store.GetCapability<ISystemFileStore>() is not { } files)
            return null;
        try
        {
            if (await StoreWriter.ReadTextAsync(files, Name, cancellation) is not { } text)
                return ([], []);
            var record = JsonNode.Parse(text.Span) as JsonObject;
            return record?["version"] is JsonValue value && value.TryGetValue(out int version) && version > Version
                ? null
                : (record?["runs"] as JsonObject ?? [], record?["unsaved"] as JsonObject ?? []);
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException)
        {
            return ([], []);
        }
    }
}
