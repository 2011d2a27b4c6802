using Holdfast.Adapters.Files;
using Holdfast.Daemon.Cluster.Archiving;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Engine.Model;
using Holdfast.Formatting;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Kinds.Archive;

/// <summary>Compares some databases with what a <c>consolidate</c> job has merged.</summary>
/// <returns>For each database, why it is not merged; null if all its rows are.</returns>
internal delegate Task<IReadOnlyDictionary<TreePath, string?>> CompareMerged(
    JobConfig job,
    Func<Entry, bool> includes,
    CancellationToken cancellation
);

/// <summary>
/// Archives old files and removes them from the source; then the same for copies of other nodes' data.
/// </summary>
/// <param name="compareMerged">Evaluates <c>only-if</c>.</param>
/// <param name="copies">Archives the copies; null where there are none.</param>
/// <param name="paths">Resolves links.</param>
internal sealed class ArchiveJob(CompareMerged? compareMerged, CopyArchiver? copies, IPathResolver paths) : IJobKind
{
    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var (job, isPlan) = (run.Job, run.Order.IsPlanOnly);
        // The archive of one copy, from which nothing is removed.
        if (!job.MovesFiles)
            return await new SyncJob().RunAsync(run, cancellation);
        if (run.Lifecycle.IsApproved)
            return await ApproveAsync(run, cancellation);

        var hasSource = run.Services.Requests.HasSource(job);
        var result = hasSource
            ? await ArchiveAsync(run, cancellation)
            : run.Record with
            {
                State = isPlan ? RunState.Planned : RunState.Succeeded,
            };
        if ((run.FollowUp ?? result).State is RunState.Failed or RunState.Cancelled)
            return result;
        await run.BeginNestedAsync(cancellation);
        if (copies is not null)
            result = await copies.RunAsync(job, run.Order.Destination, result, cancellation);
        var absent = hasSource ? null : $"this machine has no data of the share '{job.From}'";
        return result with { Ended = null, Message = result.Message ?? absent };
    }

    private async Task<RunRecord> ArchiveAsync(JobRun run, CancellationToken cancellation)
    {
        var stores = await SyncJob.OpenAsync(run, cancellation);
        var (selects, unmerged) = await SelectAsync(run, cancellation);
        var request = await SyncJob.PrepareAsync(run, stores, selects, cancellation);
        request = request with
        {
            Noted = [.. request.Noted, .. await EarlierFiles.FindAsync(run, stores, cancellation)],
        };
        var copied = (await SyncJob.SyncAsync(run, request, cancellation)).WithNote(unmerged);
        var removal = new SourceRemoval(run, selects);
        if (copied.State == RunState.Planned)
            return copied.WithNote(await removal.PlanAsync(stores.Destination, cancellation));
        if (!copied.IsApplied)
            return copied;

        var hasJumped = request.Noted.Any(one => one is { Code: ClockFinding.Code, Severity: Severity.Warning });
        var (removed, left) = await removal.RunAsync(hasJumped, cancellation);
        if (removed is { State: not RunState.Succeeded })
        {
            run.FollowUp = removed;
            return copied;
        }
        if (removed is not null && run.Services.Options.Reporter is { } reporter)
            await reporter.Begin(removed).EndAsync(removed);
        return copied.WithNote(removed?.Message).WithNote(left);
    }

    private async Task<RunRecord> ApproveAsync(JobRun run, CancellationToken cancellation)
    {
        var job = run.Job;
        if (run.Order.Destination == job.From)
            return await new SourceRemoval(run, (await SelectAsync(run, cancellation)).Selects).ApproveAsync(
                cancellation
            );
        var plan = run.Services.State.Runs.PendingAsync(run.Record.Id, cancellation);
        if (
            !run.Services.Requests.HasSource(job)
            || await plan.AnyAsync(step => step is { Kind: OperationKind.Check, Baseline: null }, cancellation)
        )
            throw new JobException(
                $"this plan cannot be applied, because what is removed is checked again first; run: holdfast run {job.Name}"
            );
        return await new SyncJob().RunAsync(run, cancellation);
    }

    /// <summary>Decides which files of the source are archived, besides the limits of the job.</summary>
    /// <returns>The condition, or null for all files; and a note about old databases that stay.</returns>
    /// <exception cref="JobException">It is not known which databases are merged.</exception>
    private async ValueTask<(Func<TreePath, bool>? Selects, string? Unmerged)> SelectAsync(
        JobRun run,
        CancellationToken cancellation
    )
    {
        var (job, config) = (run.Job, run.Services.Config);
        var merged = config
            .Jobs.Where(other => other.Kind == JobKind.Consolidate && other.Needs(job.From!))
            .Select(other => MergedName.Parse(other.OptionsOf<ConsolidateOptions>().Into))
            .ToArray();
        // An archive cannot be opened with a key that is only in it.
        var own = config.FindStore(job.From!)?.Path is { } source
            ? config
                .FindOwnFiles(paths)
                .Select(file => OverlapValidator.Below(file, paths.Resolve(source).Path))
                .OfType<TreePath>()
                .ToHashSet()
            : [];
        if (job.OptionsOf<ArchiveOptions>().OnlyIf is not { } name)
            return (merged.Length + own.Count == 0 ? null : path => !IsMerged(path) && !own.Contains(path), null);
        if (config.FindJob(name) is not { } consolidation || compareMerged is null)
            throw new JobException($"job '{job.Name}': cannot determine which databases job '{name}' has merged");
        var before = SourceRemoval.LatestMtime(run);
        var lacks = await compareMerged(
            consolidation,
            entry => entry.Mtime < before && job.Filters.DecideFromRoot(entry.Path, false).Included,
            cancellation
        );
        var unmerged = lacks.Where(one => one.Value is not null).ToArray();
        return (
            path => lacks.TryGetValue(path, out var lack) && lack is null,
            unmerged is [var first, ..]
                ? $"'only-if' keeps {HumanFormat.Of(unmerged.Length, "database")}: {first.Key} {first.Value}"
                : null
        );

        // New rows are merged into these databases. If they were archived, their rows would be gone together with the
        // databases that they came from.
        bool IsMerged(TreePath path) => path.Parent.IsRoot && Array.Exists(merged, one => one.Matches(path.ToString()));
    }
}
