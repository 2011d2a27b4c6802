using System.Text;
using System.Text.Json;
using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Environments;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Checks of users' environments, and of the platform that runs them.</summary>
internal static class PlatformChecks
{
    /// <summary>Do the sources answer, and can environments open the directories they mount?</summary>
    public static async Task EnvironmentsAsync(
        HealthContext context,
        CheckReport report,
        CancellationToken cancellation
    )
    {
        if (context.ReadEnvironments is not { } read || context.Config.Environments.Count == 0)
            return;
        var found = await read(context.IsDeep, cancellation);
        foreach (var source in found.Sources)
        {
            var count = $"{HumanFormat.Of(source.Environments, "environment")}, {HumanFormat.Of(source.Users, "user")}";
            if (source.Complete)
                report.Ok(
                    source.Name,
                    source.Kind == "docker"
                        ? $"{count}; whoever can use its socket has the rights of root on this machine"
                        : count
                );
            else
                report.Error(source.Name, source.Message!, "check that it runs, and its settings under 'environments'");
        }
        foreach (var environment in found.Environments)
        {
            if (environment.Message is { } unknown)
                report.Warning(
                    environment.Name,
                    $"access is not known: {unknown}",
                    "try again with: holdfast environments"
                );
            foreach (var denied in environment.Problems)
            {
                var more = denied.Count > 1 ? $" ({HumanFormat.Count(denied.Count - 1)} more)" : "";
                report.Add(
                    new(
                        ProblemCodes.EnvironmentAccess,
                        environment.Name,
                        Severity.Warning,
                        denied.Message + more,
                        denied.Advice
                    )
                );
            }
        }
        if (found.Environments.Count(environment => environment.Access == "ok") is > 0 and var healthy)
            report.Ok(
                null,
                $"{HumanFormat.Of(healthy, "environment")} can open the directories {(healthy == 1 ? "it mounts" : "they mount")}"
            );
    }

    /// <summary>Does the platform list the same datasets as the store has? If not, it uses another directory.</summary>
    public static async Task DatasetsAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        if (context.Config.Datasets.Store is not { } store)
            return;
        try
        {
            using var platform = context.OpenPlatform?.Invoke();
            if (platform is null)
                return;
            var listed = await platform.GetAsync("shared/datasets", ReadSizes, cancellation);
            var datasets = await DatasetCatalogue.ReadAsync(
                store,
                TreePath.From(context.Config.Datasets.Path),
                context.Open,
                cancellation
            );
            var stored = datasets.ToDictionary(dataset => TreePath.Show(dataset.Path.Name), dataset => dataset.Bytes);
            if (FindDifference(stored, listed) is { } difference)
                report.Warning(
                    store,
                    difference,
                    "if no upload is running, the backend uses another directory than the store: compare their paths"
                );
            else
                report.Ok(store, $"{HumanFormat.Of(stored.Count, "dataset")}, the same as the platform lists");
        }
        catch (EnvironmentException e)
        {
            report.Warning(store, $"not compared with the platform: {e.Message}", "check that the platform runs");
        }
    }

    /// <summary>Do all files and containers of the platform name the same directory for its data?</summary>
    public static async Task DataPathAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var row in context.DataPaths is null ? [] : (await context.DataPaths(cancellation)).Rows)
            report.Add(
                new(
                    ProblemCodes.DataPath,
                    row.Place,
                    row.Severity,
                    row.Text,
                    row.Advice ?? "let all places name the same directory"
                ),
                row.Path
            );
    }

    /// <summary>Does a backup cover each database, volume and writable directory of the running containers?</summary>
    public static async Task CoverageAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        if (context.FindUnprotected is not { } find)
            return;
        try
        {
            foreach (var data in await find(cancellation))
                report.Warning(
                    data.Name,
                    $"no backup covers {data.What}",
                    $"add the store '{data.Line}', and a backup job with 'from: {data.Name}'"
                );
        }
        catch (EnvironmentException e)
        {
            report.Warning(null, $"not known what has no backup: {e.Message}", "check that the container runtime runs");
        }
    }

    private static string? FindDifference(Dictionary<string, long> stored, Dictionary<string, long> listed)
    {
        if (listed.Keys.Except(stored.Keys).Min(StringComparer.Ordinal) is { } missing)
            return $"the platform lists the dataset {missing}, which the store does not have";
        if (stored.Keys.Except(listed.Keys).Min(StringComparer.Ordinal) is { } extra)
            return $"the platform does not list the dataset {extra}";
        return stored.Keys.FirstOrDefault(one => stored[one] != listed[one]) is { } name
            ? $"the dataset {name} has {HumanFormat.Bytes(stored[name])}, and {HumanFormat.Bytes(listed[name])} in the platform's list"
            : null;
    }

    private static Dictionary<string, long> ReadSizes(JsonElement answer) =>
        answer
            .GetProperty("datasets")
            .EnumerateArray()
            .ToDictionary(
                dataset => TreePath.Show(Encoding.UTF8.GetBytes(dataset.GetProperty("name").GetString() ?? "")),
                dataset => dataset.GetProperty("size_bytes").GetInt64()
            );
}
