using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Verifying;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Verifies the copies of jobs against the recorded state, or with <c>read</c> by reading every file on both sides.</summary>
internal static class VerifyHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var worst = ExitCode.Done;
        foreach (var job in Jobs(call))
        {
            var archiving = call.Services.Config.Jobs.FirstOrDefault(other => other.MovesFiles && CheckFindings.KeyOf(other.Name) == job.Name);
            var archives = archiving is null ? [] : new CopyArchives(call.Services.Config).Read().Where(archive => archive.Job == archiving.Name).ToArray();
            if (archiving is null || call.Services.Config.FindStore(archiving.From!) is not null) worst = RunHandler.Worse(worst, await OneAsync(call, job, cancellation));
            else if (archives.Length == 0) await call.Sink.OutputAsync($"{archiving.Name}: nothing is archived yet", cancellation);
            foreach (var archive in archives) worst = RunHandler.Worse(worst, await ArchiveAsync(call, archiving!, archive, cancellation));
        }
        return worst;
    }

    // The copy that it was made of may be gone: it is compared with its records alone.
    private static async Task<ExitCode> ArchiveAsync(CommandCall call, JobConfig job, CopyArchive archive, CancellationToken cancellation)
    {
        var services = call.Services;
        var source = new StoreConfig { Name = "records", Kind = StoreConfig.MemoryKind };
        var writer = new JobConfig { Name = job.Name, Kind = job.Kind, From = source.Name, To = [archive.Place.Name] };
        var config = services.Config with { Stores = [source, archive.Place.ConfigIn(services.Config)], Jobs = [writer] };
        var own = services with { Config = config, Stores = services.Stores.For(config), Requests = new JobRequests(config, services.SystemAccounts, services.Time) };
        // No run writes to it any more, so after the state was lost only its catalog has records.
        await using var catalog = await own.CatalogsOfAsync(archive.Place.Name, cancellation);
        var state = catalog?.State ?? own.State;
        own = own with { State = state, Runner = new JobRunner(config, state, own.Stores, own.Requests, own.Ids, own.Live, own.Time) };
        return await OneAsync(call with { Services = own }, JobRequests.CheckOf(writer, call.Has("read")), cancellation);
    }

    private static List<JobConfig> Jobs(CommandCall call)
    {
        var services = call.Services;
        var named = call.Request.Args.Count > 0 ? call.Request.Args.Select(services.Runner.Find) : services.Config.Jobs.Where(j => j.WritesDestinations);
        var jobs = named.Select(j => j.Kind == JobKind.Verify && !call.Has("read") ? j
            : j.WritesDestinations ? JobRequests.CheckOf(j, call.Has("read"))
            : j.Kind == JobKind.Verify ? j with { ReadPercent = 100 }
            : throw new UsageException($"verify: job '{j.Name}' makes no copies; name a mirror, copy, backup or verify job")).ToList();
        return jobs.Count > 0 ? jobs : throw new UsageException("verify: no configured job makes copies");
    }

    private static async Task<ExitCode> OneAsync(CommandCall call, JobConfig job, CancellationToken cancellation)
    {
        ProgressReporter? reporter = null;
        IReadOnlyList<RunRecord> runs;
        var versions = new List<Finding>();
        try
        {
            runs = await call.Services.Gate.ReserveAsync(JobRequests.DestinationsOf(job), async token =>
            {
                var ended = await call.Services.Runner.RunAsync(job, RunTrigger.Command, Scope.All, planOnly: false, (run, progress) =>
                {
                    reporter?.Dispose();
                    reporter = new ProgressReporter(call.Sink, call.Services.Time, run, progress);
                }, token);
                // While the stores are reserved, no run removes a version.
                foreach (var run in ended.Where(run => call.Has("read") && run.State is RunState.Succeeded or RunState.Partial))
                    versions.AddRange(await ReadVersionsAsync(call, job, run.Destination, token));
                return ended;
            }, cancellation);
        }
        finally { reporter?.Dispose(); }
        var findings = new List<(string Job, Finding Finding, DateTimeOffset Since)>();
        foreach (var run in runs)
        {
            var seen = (await SeenAsync(call, job, run, cancellation)).ToList();
            seen.AddRange(versions.Where(one => one.Store == run.Destination).Select(one => (job.Name, one, run.Started)));
            findings.AddRange(seen);
            RunLog.Write(call.Services.Log, run);
            await call.RowAsync(Rows.Of(run), RowJson.Default.RunRow, cancellation);
            if (run.State != RunState.Failed) await call.Sink.OutputAsync(await SummaryAsync(call, job, run, [.. seen.Select(f => f.Finding)], cancellation), cancellation);
        }
        foreach (var (name, finding, since) in findings) await call.RowAsync(FindingRows.Of(name, finding, since), RowJson.Default.FindingRow, cancellation);
        var differs = findings.Any(f => f.Finding.Severity > Severity.Info);
        return runs.Select(Rows.Exit).Aggregate(differs ? ExitCode.Failed : ExitCode.Done, RunHandler.Worse);
    }

    // Returns a finding for each kept version that a restore could not bring back.
    private static async Task<List<Finding>> ReadVersionsAsync(
        CommandCall call, JobConfig job, string destination, CancellationToken cancellation)
    {
        var (services, findings) = (call.Services, new List<Finding>());
        var writer = services.Requests.WriterOf(job, destination);
        if (!writer.KindInfo.KeepsVersions) return findings;
        await using var store = await services.Stores.OpenAsync(destination, null, writable: false, cancellation);
        var hashes = new RecordedHashes(services.State, store);
        await foreach (var version in services.State.Versions.OfStoreAsync(store.Facts.Uuid, cancellation))
        {
            // What was never in place, such as a copy that was replaced because it was damaged, is not restored.
            if (version.Was is not { IsFile: true } || version.Span.From == version.Span.Until) continue;
            try { await hashes.CheckAsync(version, cancellation); }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                var message = $"the version that run {version.Run} kept cannot be restored: {e.Cause}";
                var advice = e.Advice ?? "'holdfast versions' shows other copies";
                findings.Add(new Finding("version", Severity.Error, version.Path, message, advice) { Store = destination });
            }
        }
        return findings;
    }

    // A run that failed has no findings.
    private static async Task<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>> SeenAsync(CommandCall call, JobConfig job, RunRecord run, CancellationToken cancellation) =>
        run.State == RunState.Failed ? [] : await new CheckFindings(call.Services.State).OpenAsync(call.Services.Requests.WriterOf(job, run.Destination).Name, run.Destination, cancellation);

    private static async Task<string> SummaryAsync(CommandCall call, JobConfig job, RunRecord run, IReadOnlyList<Finding> findings, CancellationToken cancellation)
    {
        await using var destination = await call.Services.Stores.OpenAsync(run.Destination, null, writable: false, cancellation);
        var writer = call.Services.Requests.WriterOf(job, run.Destination);
        var baselines = call.Services.State.Baselines;
        var pair = await baselines.OpenPairAsync(writer.Name, destination.Facts.Uuid, cancellation);
        var fidelity = destination.Facts.Fidelity;
        var ours = await RootHash.OfAsync(baselines.ReadAsync(pair, Scope.All, cancellation), TreeSide.Source, fidelity, null, cancellation);
        var theirs = await RootHash.OfAsync(baselines.ReadAsync(pair, Scope.All, cancellation), TreeSide.Destination, fidelity, null, cancellation);
        return VerifySummary.Of(run.Source!, run.Destination, ours, theirs, run, findings).Text;
    }
}
