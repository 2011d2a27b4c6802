using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Shows what a run would do, operation by operation. The plan is stored, so that exactly this plan can be applied.</summary>
internal static class PlanHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        if (call.Option("run") is not { } id) return await ShowAsync(call, [call.FirstArg("job")], cancellation);
        var run = await call.Services.State.Runs.FindAsync(id, cancellation) ?? throw new JobException($"run '{id}' not found. List runs with: holdfast history");
        await ShowAsync(call, run, Rows.Of(run), cancellation);
        foreach (var part in await Questions.OfPartsAsync(call.Services.State, run, cancellation)) await ShowAsync(call, part, Rows.Of(part), cancellation);
        return ExitCode.Done;
    }

    /// <summary>Creates and shows the plans of jobs.</summary>
    public static async Task<ExitCode> ShowAsync(CommandCall call, IReadOnlyList<string> jobs, CancellationToken cancellation)
    {
        var worst = ExitCode.Done;
        foreach (var name in jobs)
        {
            var runs = call.Has("make-room")
                ? await call.Services.Runner.MakeRoomAsync(call.Services.Gate, name, planOnly: true, null, cancellation)
                : await call.Services.Runner.RunAsync(call.Services.Gate, name, planOnly: true, null, cancellation);
            foreach (var run in runs)
            {
                await ShowAsync(call, run, await AttentionReader.ReadAsync(call.Services, run, cancellation), cancellation);
                worst = RunHandler.Worse(worst, Rows.Exit(run));
            }
        }
        return worst;
    }

    private static async Task ShowAsync(CommandCall call, RunRecord run, RunRow row, CancellationToken cancellation)
    {
        await call.RowAsync(row, RowJson.Default.RunRow, cancellation);
        // What waits for a store has no run.
        if (run.Id.Length == 0) return;
        if (await PlanEstimator.EstimateAsync(call.Services.Config, call.Services.State.Views, run, cancellation) is { } estimate) await call.RowAsync(estimate, RowJson.Default.EstimateRow, cancellation);
        var state = call.Services.State;
        var question = run.State != RunState.Refused ? null : (await Questions.OpenAsync(state, run.Job, run.Destination, cancellation)).FirstOrDefault(open => open.First.PlanDigest == run.PlanDigest);
        var waits = false;
        await foreach (var operation in state.Runs.PendingAsync(question?.Latest.Id ?? run.Id, cancellation))
        {
            waits = true;
            await call.RowAsync(Rows.Of(run.Id, operation), RowJson.Default.OperationRow, cancellation);
        }
        // A backup has done what it asks about.
        if (waits || question is null) return;
        await foreach (var outcome in state.Runs.OutcomesAsync(question.First.Id, cancellation))
            if (outcome is { Operation.Kind: OperationKind.Replace, TrashPath: not null } or { Operation.Kind: OperationKind.Vacate }) await call.RowAsync(Rows.Of(run.Id, outcome.Operation, outcome), RowJson.Default.OperationRow, cancellation);
    }
}
