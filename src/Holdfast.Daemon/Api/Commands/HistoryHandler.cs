using System.Collections.Immutable;
using System.Globalization;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Restoring;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Lists the last runs of one job or of all, or everything that one run did.</summary>
internal static class HistoryHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var services = call.Services;
        // An empty state may be one that was lost.
        await using var catalogs = (await services.State.Runs.ListAsync(null, 1, cancellation)).Count > 0 ? null
            : await CatalogRecords.ReadAsync(services.State, services.OpenAsync, services.Config.Jobs.Where(job => job.CopiesFiles).SelectMany(job => job.To), ImmutableHashSet<string>.Empty, services.Time, cancellation);
        var runs = (catalogs?.State ?? services.State).Runs;
        var isHeld = services.IsStateHeld;
        var what = call.Request.Args.Count > 0 ? call.Request.Args[0] : null;
        if (what is not null && await runs.FindAsync(what, cancellation) is { } run)
        {
            await call.RowAsync(Rows.Of(InterruptedRuns.AsShown(run, isHeld)), RowJson.Default.RunRow, cancellation);
            await foreach (var outcome in runs.OutcomesAsync(run.Id, cancellation))
                await call.RowAsync(Rows.Of(run.Id, outcome.Operation, outcome), RowJson.Default.OperationRow, cancellation);
            return ExitCode.Done;
        }
        if (what is not null && services.Config.FindJob(what) is null) throw new UsageException($"history: no job or run named '{what}'");
        var limit = call.Option("limit") is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : 20;
        foreach (var listed in await runs.ListAsync(what, limit, cancellation)) await call.RowAsync(Rows.Of(InterruptedRuns.AsShown(listed, isHeld)), RowJson.Default.RunRow, cancellation);
        return ExitCode.Done;
    }
}
