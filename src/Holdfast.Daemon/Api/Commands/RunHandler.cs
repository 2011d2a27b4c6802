using System.Collections.Concurrent;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Runs jobs once: those named in their order, or all in the order of the configuration.</summary>
internal static class RunHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var services = call.Services;
        var names = call.Request.Args.Count > 0 ? call.Request.Args : [.. services.Config.Jobs.Select(j => j.Name)];
        foreach (var name in names) services.Runner.Find(name);
        if (call.Has("dry-run")) return await PlanHandler.ShowAsync(call, names, cancellation);
        var (worst, isAwaited) = (ExitCode.Done, false);
        foreach (var name in names)
        {
            if (call.Request.Args.Count == 0 && call.Has("report") && await AwaitsFirstRunAsync(services, name, cancellation))
            {
                await call.Sink.ErrorAsync($"{name} was not run: it is paused and has never run. See 'holdfast plan {name}', then 'holdfast resume {name}'", cancellation);
                worst = Worse(worst, ExitCode.Failed);
                continue;
            }
            var runs = await OneAsync(call, name, cancellation);
            foreach (var run in runs)
            {
                await call.RowAsync(await AttentionReader.ReadAsync(services, run, cancellation), RowJson.Default.RunRow, cancellation);
                if (run != runs.Last(one => one.Destination == run.Destination)) continue;
                if (run.Awaits) isAwaited = true;
                else worst = Worse(worst, Rows.Exit(run));
            }
            if (!call.Has("make-room") && runs.Any(run => run.LacksRoom) && services.Runner.Find(name).KindInfo is { KeepsVersions: true, RemovesSource: false })
                await call.Sink.ErrorAsync($"To delete old versions for what does not fit, run: holdfast run {name} --make-room", cancellation);
            cancellation.ThrowIfCancellationRequested();
        }
        if (call.Has("report")) await call.Sink.OutputAsync($"Saved the daily report to {(await services.Reports.WriteDailyAsync(cancellation)).File}", cancellation);
        // Scripts expect removable disks to be away, so that must hide nothing else.
        return worst == ExitCode.Done && isAwaited ? ExitCode.StoreUnavailable : worst;
    }

    /// <summary>The code that needs a person most: cancelled, then failed, then refused, which says that all else was done.</summary>
    public static ExitCode Worse(ExitCode left, ExitCode right) => Weight(right) > Weight(left) ? right : left;

    // An import pauses its jobs, and the crontab of the old system may call --once, which is 'run --report', before anybody has seen their plans.
    private static async Task<bool> AwaitsFirstRunAsync(Services services, string name, CancellationToken cancellation) =>
        new JobSwitches(services.Config.StateDirectory).Load(name) is { Switch: JobSwitch.Paused, Until: null }
        && await services.State.Runs.ListAsync(name, 1, cancellation) is [];

    /// <summary>Runs one job, and shows its progress.</summary>
    public static async Task<IReadOnlyList<RunRecord>> OneAsync(CommandCall call, string name, CancellationToken cancellation)
    {
        // A backup writes to all destinations at the same time, each with its own progress.
        var reporters = new ConcurrentBag<ProgressReporter>();
        try
        {
            return call.Has("make-room") ? await call.Services.Runner.MakeRoomAsync(call.Services.Gate, name, planOnly: false, Begun, cancellation)
                : await call.Services.Runner.RunAsync(call.Services.Gate, name, planOnly: false, Begun, cancellation);
        }
        finally { foreach (var reporter in reporters) reporter.Dispose(); }

        void Begun(RunRecord run, RunProgress progress) => reporters.Add(new ProgressReporter(call.Sink, call.Services.Time, run, progress));
    }

    private static int Weight(ExitCode code) => code switch { ExitCode.Done => 0, ExitCode.Refused => 1, ExitCode.Cancelled => 4, _ => 2 };
}
