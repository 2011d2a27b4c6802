using System.Text.Json;
using Holdfast.Daemon.Configuration;
using Holdfast.State;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Jobs.Merging;

/// <summary>
/// All values of <c>into</c> that a job has merged with. Databases with earlier names have the application's edits, so
/// they keep their copies. A self-backup includes this list.
/// </summary>
internal static class MergedNames
{
    /// <summary>The current names and the earlier ones.</summary>
    public static List<MergedName> Of(HoldfastConfig config, JobConfig job) =>
        [.. Read(config, job).Append(IntoOf(job)).Distinct().Select(MergedName.Parse)];

    /// <summary>The filters that select those databases in their store.</summary>
    public static IReadOnlyList<string> FiltersOf(HoldfastConfig config, JobConfig job) =>
        ["- */", "- .*", .. Of(config, job).Select(name => $"+ /{name.Pattern}"), "- *"];

    /// <summary>Adds the current names, before a run uses them.</summary>
    public static void Record(HoldfastConfig config, JobConfig job)
    {
        var known = Read(config, job);
        if (known.Contains(IntoOf(job)))
            return;
        MergeRecord.MakeDirectory(config);
        AtomicFile.Write(
            FileOf(config, job),
            JsonSerializer.SerializeToUtf8Bytes([.. known, IntoOf(job)], MergeRecordJson.Default.StringArray),
            UnixFileMode.UserRead | UnixFileMode.UserWrite
        );
    }

    private static string IntoOf(JobConfig job) => job.OptionsOf<ConsolidateOptions>().Into;

    private static string FileOf(HoldfastConfig config, JobConfig job) =>
        Path.Combine(config.StateDirectory, MergeRecord.Directory, $"{job.Name} names.json");

    // A damaged list must not stop the copies of the current databases. The next run writes it again.
    private static string[] Read(HoldfastConfig config, JobConfig job)
    {
        try
        {
            var text = File.ReadAllBytes(FileOf(config, job));
            var names = JsonSerializer.Deserialize(text, MergeRecordJson.Default.StringArray) ?? [];
            return Array.ConvertAll(names, name => MergedName.Parse(name ?? "").Text);
        }
        catch (Exception e) when (e is IOException or JsonException or FormatException)
        {
            return [];
        }
    }
}
