using Holdfast.Adapters.Files;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Merges a platform's data into one directory and sets that in the environment file, by the command's own process with the rights of its user.</summary>
internal static class MigrateHandler
{
    private const string RecordName = "migrate";
    private const int MaxShown = 20;

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var (services, isDry) = (call.Services, call.Has("dry-run"));
        if (services.Gate.Daemon is not null) throw new UsageException("migrate: run 'holdfast migrate' on the machine itself");
        if (services.Config.Platform.EnvFile is null) throw new UsageException($"migrate: no environment file is configured: add 'platform: {{ env-file: PATH }}' to {services.Config.File}");
        var (facts, table) = await services.Platform.CompareAsync(cancellation);
        if (facts.Problems.Count > 0)
        {
            foreach (var problem in facts.Problems) await call.Sink.ErrorAsync($"holdfast: {problem.Place}: {problem.Message}", cancellation);
            await call.Sink.ErrorAsync("holdfast: nothing was changed, because not all places of the data are known", cancellation);
            return ExitCode.Failed;
        }
        if (call.Option("to") is null && table.Disputed is { } disputed) throw new UsageException($"migrate: the backend uses {table.Backend}, but its compose file names {disputed}: choose one with --to PATH");
        var to = call.Option("to") ?? table.Expected ?? throw new UsageException("migrate: the directory of the data is not known: name it with --to PATH");
        if (services.Paths.Resolve(to).End is not { Kind: PathStepKind.Directory }) throw new UsageException($"migrate: {to} is not a directory: create it, or check whether its disk is mounted");
        var migration = new DataMigration(facts, table, await ListMergedAsync(services.Config.StateDirectory, cancellation), to, services.Paths);
        foreach (var directory in migration.Directories())
        {
            await call.Sink.OutputAsync($"{(isDry ? "Would merge" : "Merging")} {directory.From} into {directory.To}", cancellation);
            if (await MergeAsync(call, directory, isDry, cancellation) is var exit and not ExitCode.Done)
            {
                await call.Sink.ErrorAsync($"holdfast: not everything was merged, so {DataPaths.Variable} was not changed; run 'holdfast migrate' again", cancellation);
                return exit;
            }
        }
        var zone = TimeZoneInfo.ConvertTime(services.Time.GetUtcNow(), services.Config.TimeZone);
        await RowAsync(call, migration.SetPath(zone, isDry), cancellation);
        foreach (var row in migration.Remaining()) await RowAsync(call, row, cancellation);
        await call.Sink.OutputAsync("Nothing was removed", cancellation);
        return ExitCode.Done;
    }

    private static async Task<ExitCode> MergeAsync(CommandCall call, MergedDirectory directory, bool isDry, CancellationToken cancellation)
    {
        var services = call.Services;
        var kept = Path.Combine(services.Config.StateDirectory, RecordName);
        // A dry run leaves no record, and no directory.
        using var scratch = isDry ? ScratchDirectory.Make() : null;
        var place = scratch is null || Directory.Exists(kept) ? kept : scratch.Path;
        using var held = Lock(place);
        await using var record = SqliteStateDb.Open(place);
        var target = directory.To;
        if (!Directory.Exists(target)) target = scratch?.Place("target") ?? Make(target, services.Paths.Resolve(directory.From).End!);
        var before = await StoresBefore.ReadAsync(record.Stores, cancellation);
        await using var from = await services.Stores.OpenDirectoryAsync(directory.From, writable: false, cancellation);
        await using var to = await services.Stores.OpenDirectoryAsync(target, writable: !isDry, cancellation);
        before = await AcceptMarkersAsync(record.Stores, before, [from.Facts, to.Facts], cancellation);
        var conflicts = new List<string>();
        ProgressReporter? reporter = null;
        try
        {
            var runs = await new TreeMerge(record, services.Ids.Next, services.Time).RunAsync(from, to, before, isDry, (run, progress) =>
            {
                reporter?.Dispose();
                reporter = new ProgressReporter(call.Sink, services.Time, run, progress);
            }, (path, kept) => conflicts.Add(kept is { } name ? $"{path}: the other version is kept as {name}" : $"{path}: both versions would be kept"), cancellation);
            foreach (var run in runs) await call.RowAsync(Rows.Of(run), RowJson.Default.RunRow, cancellation);
            foreach (var line in conflicts.Take(MaxShown)) await call.Sink.OutputAsync(line, cancellation);
            if (conflicts.Count > MaxShown) await call.Sink.OutputAsync($"and {conflicts.Count - MaxShown} more", cancellation);
            return runs.Select(Rows.Exit).FirstOrDefault(exit => exit != ExitCode.Done);
        }
        finally { reporter?.Dispose(); }
    }

    /// <summary>Lets another directory take the place of a merged one, as on a new disk.</summary>
    /// <returns>Whether it was merged before.</returns>
    public static async Task<bool> ForgetAsync(string stateDirectory, string directory, CancellationToken cancellation)
    {
        var kept = Path.Combine(stateDirectory, RecordName);
        if (!Directory.Exists(kept)) return false;
        using var held = Lock(kept);
        await using var record = SqliteStateDb.Open(kept);
        return await record.Stores.ForgetAsync(directory, cancellation);
    }

    private static async Task<IReadOnlyList<string>> ListMergedAsync(string stateDirectory, CancellationToken cancellation)
    {
        var kept = Path.Combine(stateDirectory, RecordName);
        if (!SqliteStateDb.Exists(kept)) return [];
        await using var record = SqliteStateDb.OpenForReading(kept);
        return [.. (await record.Stores.ListAsync(cancellation)).Select(store => store.Location)];
    }

    private static StateLock Lock(string place) => StateLock.TryAcquire(place, out _) ?? throw new JobException("migrate: another 'holdfast migrate' is running");

    // A job may have marked a directory again since the last merge, after its marker was deleted. Another disk would be another file system.
    private static async ValueTask<StoresBefore> AcceptMarkersAsync(IKnownStores known, StoresBefore before, IEnumerable<StoreFacts> opened, CancellationToken cancellation)
    {
        foreach (var store in opened.Where(store => !StoreGuard.IsBare(store) && before.Find(store)?.FileSystemId == store.FileSystemId)) await known.ForgetAsync(store.Name, cancellation);
        return await StoresBefore.ReadAsync(known, cancellation);
    }

    private static string Make(string path, PathStep like)
    {
        Ownership.MakeDirectory(path, like.Uid, like.Gid, like.Mode);
        return path;
    }

    private static ValueTask RowAsync(CommandCall call, DataPathRow row, CancellationToken cancellation) => call.RowAsync(new CheckRow
    {
        Check = "data-path",
        Subject = row.Place,
        Path = row.Path,
        Result = row.Severity switch { Severity.Error => "error", Severity.Warning => "warning", _ => "ok" },
        Message = row.Text,
        Advice = row.Advice,
    }, RowJson.Default.CheckRow, cancellation);
}
