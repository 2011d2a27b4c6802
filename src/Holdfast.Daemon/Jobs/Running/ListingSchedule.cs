using Holdfast.Adapters;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Lists a large bucket once a day while only one job writes to it and all is well. Scheduled full runs in between
/// compare the source with the records, because each page of a listing is charged.
/// </summary>
internal sealed class ListingSchedule(JobRun run, IStore store)
{
    private const int MaxFindings = 1000;
    private static readonly TimeSpan Every = TimeSpan.FromDays(1);
    private readonly IStateDb _state = run.Services.State;
    private readonly string _key = $"listing/{run.Job.Name}";

    private bool Applies =>
        run is { Job: { CopiesFiles: true, KindInfo.RemovesSource: false, Part: null }, Order.IsPlanOnly: false }
        && StoreCatalog.Requests(store.Facts.Kind) is { } table
        && table.ToBegin(0).Puts > 0;

    /// <summary>Whether the run can do without listing its destination.</summary>
    public async Task<bool> MaySkipAsync(CancellationToken cancellation)
    {
        var (facts, config) = (store.Facts, run.Services.Config);
        if (run.Order is not { Trigger: RunTrigger.Schedule, Scope.IsAll: true } || !Applies)
            return false;
        var listed = await _state.Stores.FindTrashAsync(facts.Uuid, _key, cancellation);
        if (listed is null || listed.SweptAt > run.Record.Started || run.Record.Started - listed.SweptAt >= Every)
            return false;
        var pair = await _state.Baselines.FindPairAsync(run.Job.Name, facts.Uuid, cancellation);
        if (pair is null || pair.Entries < run.Services.Options.LargeBucket)
            return false;
        if (config.Jobs.Count(job => !job.IsReadOnly && JobRequests.DestinationsOf(job).Contains(facts.Name)) != 1)
            return false;
        // Only a listing can repeat or close a finding about what is in the store.
        var findings = await _state.Findings.ListAsync(FindingFilter.Open, MaxFindings, cancellation);
        return findings.Count < MaxFindings
            && !findings.Any(known =>
                known.Finding.Store == facts.Name
                && known.Finding is { Severity: > Severity.Info } or { Code: Finding.Extraneous or Finding.Conflict }
            );
    }

    /// <summary>Records a complete listing. After any trouble, the next full run lists the store again.</summary>
    public async Task RecordAsync(RunRecord ended, bool wasSkipped)
    {
        var isWell = ended is { State: RunState.Succeeded, Tally: { Failed: 0, Skipped: 0, Changed: 0 } };
        if (!Applies || (isWell && (wasSkipped || !ended.WasFull)))
            return;
        var listed = new KnownTrash(isWell ? ended.Started : DateTimeOffset.UnixEpoch, 0);
        await _state.Stores.SaveTrashAsync(store.Facts.Uuid, _key, listed, CancellationToken.None);
    }
}
