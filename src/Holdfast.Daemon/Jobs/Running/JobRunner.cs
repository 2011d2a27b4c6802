using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Engine.Scanning;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Called when a run starts, so that its progress can be shown.</summary>
public delegate void RunBegun(RunRecord run, RunProgress progress);

/// <summary>Runs jobs, with one <see cref="JobRun"/> for each destination, in its turn and with retries.</summary>
internal sealed class JobRunner(
    HoldfastConfig config,
    IStateDb state,
    StoreOpener stores,
    JobRequests requests,
    RunIds ids,
    LiveRuns live,
    TimeProvider time,
    RunnerOptions? options = null
)
{
    private readonly RetryPolicy _retryPolicy = new(time, options?.Random ?? new Random(0), options?.Retrying);

    public RunServices Services { get; } = new(config, state, stores, requests, ids, live, time, options ?? new());

    private HoldfastConfig Config => Services.Config;

    private IStateDb State => Services.State;

    /// <summary>Changes the records of stores outside of runs.</summary>
    internal RecordEditor Editor => new(Config, State, Services.Stores, Services.PartLocks, Services.Time);

    /// <summary>Returns a job by its name.</summary>
    /// <exception cref="JobException">There is none.</exception>
    public JobConfig Find(string name) =>
        Config.FindJob(name)
        ?? throw new JobException(
            $"unknown job '{name}' in {Config.File}. Jobs: {string.Join(", ", Config.Jobs.Select(j => j.Name))}"
        );

    /// <summary>Runs a job for all its destinations. The failure of one does not stop the others.</summary>
    /// <returns>The runs, in the order of the destinations.</returns>
    public Task<IReadOnlyList<RunRecord>> RunAsync(
        string name,
        RunTrigger trigger,
        Scope scope,
        bool planOnly,
        RunBegun? begun,
        CancellationToken cancellation
    ) => RunAsync(Find(name), trigger, scope, planOnly, begun, cancellation);

    /// <summary>Runs a job for all its destinations, whether it is configured or not.</summary>
    public Task<IReadOnlyList<RunRecord>> RunAsync(
        JobConfig job,
        RunTrigger trigger,
        Scope scope,
        bool planOnly,
        RunBegun? begun,
        CancellationToken cancellation
    ) => RunAsync(null, new RunOrder(job, "", trigger, scope) { IsPlanOnly = planOnly, Begun = begun }, cancellation);

    /// <summary>Runs or plans a job by command, for each destination when no other run changes it.</summary>
    public Task<IReadOnlyList<RunRecord>> RunAsync(
        IJobGate gate,
        string name,
        bool planOnly,
        RunBegun? begun,
        CancellationToken cancellation
    ) =>
        RunAsync(
            gate,
            new RunOrder(Find(name), "", RunTrigger.Command, Scope.All) { IsPlanOnly = planOnly, Begun = begun },
            cancellation
        );

    /// <summary>
    /// Runs a job by command. Recent trash, or the oldest versions of a backup, make room for new files.
    /// </summary>
    /// <returns>The runs. The last one to each destination has its result.</returns>
    public async Task<IReadOnlyList<RunRecord>> MakeRoomAsync(
        IJobGate gate,
        string name,
        bool planOnly,
        RunBegun? begun,
        CancellationToken cancellation
    )
    {
        var order = new RunOrder(Find(name), "", RunTrigger.Command, Scope.All)
        {
            MakesRoom = true,
            IsPlanOnly = planOnly,
            Begun = begun,
        };
        var runs = await RunAsync(gate, planOnly ? order with { FullStores = order.Job.To } : order, cancellation);
        // That a bucket has reached its quota shows only when it refuses a file.
        string[] full =
        [
            .. runs.Where(run => run.LacksRoom && !run.Reasons.HasFlag(RunReasons.FreeSpace))
                .Select(run => run.Destination),
        ];
        if (planOnly || full.Length == 0)
            return runs;
        var repeated = await RunInParallelAsync(
            gate,
            order with
            {
                FullStores = full,
            },
            [.. full.Distinct()],
            cancellation
        );
        // A first attempt may have saved files and deleted versions too.
        return [.. runs, .. repeated];
    }

    /// <summary>Helps other nodes with the parts of a job.</summary>
    public Task<RunRecord> HelpAsync(JobConfig job, string destination, CancellationToken cancellation) =>
        RunOnceAsync(new RunOrder(job, destination, RunTrigger.Schedule, Scope.All) { IsHelp = true }, cancellation);

    /// <summary>
    /// Finds a run that was refused or only planned, or that found file systems of its source missing.
    /// </summary>
    /// <exception cref="JobException">
    /// There is no such run, nothing to approve, or the digest is that of another plan.
    /// </exception>
    public async Task<RunRecord> WaitingAsync(string id, string? digest, CancellationToken cancellation)
    {
        var run = await State.Runs.FindAsync(id, cancellation)
            ?? throw new JobException($"run '{id}' not found; see: holdfast history");
        if (!HasPlan(run) && (run.State == RunState.Running || !await MissesMountsAsync(run, cancellation)))
            throw new JobException($"run {id} does not need approval; it is {run.State.ToString().ToLowerInvariant()}");
        if (digest is not null && digest != run.PlanDigest)
            throw new JobException($"the plan of run {id} has digest {run.PlanDigest}, not {digest}");
        return run;
    }

    /// <summary>Applies the plan of a waiting run.</summary>
    /// <param name="gate">Waits until no other run changes the destination; null when nothing else does.</param>
    /// <param name="run">The run.</param>
    /// <param name="begun">Called when the run starts; optional.</param>
    /// <param name="cancellation">Cancels the run.</param>
    public async Task<RunRecord> ApproveAsync(
        IJobGate? gate,
        RunRecord run,
        RunBegun? begun,
        CancellationToken cancellation
    )
    {
        if (run.Kind == RecordEditor.Purge)
        {
            Task<RunRecord> PurgeAsync(CancellationToken token) => Editor.ApplyPurgeAsync(run, token);
            return await (
                gate is null ? PurgeAsync(cancellation) : gate.ReserveAsync([run.Destination], PurgeAsync, cancellation)
            );
        }
        // A job that was removed has nothing left to do, but its mass change holds versions.
        if (Config.FindJob(run.Job) is null && run.Reasons.HasFlag(RunReasons.Overwritten))
            return await Questions.CloseAsync(State, run, cancellation);
        var job = Find(run.Job);
        if (!HasPlan(run))
        {
            // The missing file systems are gone for good: their files count as deleted from now on, in all
            // destinations.
            var runs = await RunAsync(
                gate,
                new RunOrder(job, "", RunTrigger.Command, Scope.All) { MountsAreGone = true, Begun = begun },
                cancellation
            );
            return runs.FirstOrDefault(made => made.Destination == run.Destination) ?? runs[0];
        }
        if (await Questions.OfPartsAsync(State, run, cancellation) is { Count: > 0 } asking)
        {
            var ended = new List<RunRecord>();
            foreach (var question in asking)
                ended.Add(await ApproveAsync(gate, question, begun, cancellation));
            return ended.Find(one => one.State != RunState.Succeeded)
                ?? await State.Runs.FindAsync(run.Id, cancellation)
                ?? run;
        }
        var waiting = run.Trigger == RunTrigger.Plan ? run with { Trigger = RunTrigger.Command } : run;
        var whole = job.Part is { Count: var count } ? Find(SharePart.ShareOf(job.Name)!).InParts(count) : job;
        var order = new RunOrder(whole, run.Destination, waiting.Trigger, Scope.All)
        {
            Begun = begun,
            Approved = waiting,
        };
        // A stored plan is applied without a scan, so it must not postpone the next full one.
        return await (
            gate?.RunAsync(whole.Name, run.Destination, Scope.Of([]), ApplyAsync, cancellation)
            ?? ApplyAsync(cancellation)
        );

        Task<RunRecord> ApplyAsync(CancellationToken token) =>
            job.Part is { } part
                ? new DividedRun(Services, order).ApproveAsync(part.Number, token)
                : RunOnceAsync(order, token);
    }

    private static bool HasPlan(RunRecord run) => run.State is RunState.Refused or RunState.Planned;

    private async ValueTask<bool> MissesMountsAsync(RunRecord run, CancellationToken cancellation) =>
        (await State.Findings.OpenAsync(run.Job, int.MaxValue, cancellation)).Any(open =>
            open.Finding.Code == MissingMounts.Finding
        );

    // Without a gate, nothing else changes the stores.
    private async Task<IReadOnlyList<RunRecord>> RunAsync(
        IJobGate? gate,
        RunOrder order,
        CancellationToken cancellation
    )
    {
        var job = order.Job;
        if (order.IsPlanOnly && job.KindInfo.NotPlannable is { } reason)
            throw new JobException($"job '{job.Name}' cannot be planned: {reason}");
        var names = JobRequests.DestinationsOf(job);
        if (job.Part is not null)
            throw new JobException(
                $"{job.Name} is a part of a job; run all of it with: holdfast run {SharePart.ShareOf(job.Name)}"
            );
        if (order.IsPlanOnly)
            return await PlanAsync(gate, order, names, cancellation);
        if (job.CopiesFiles)
            return await RunInParallelAsync(gate, order, names, cancellation);
        if (gate is null)
            return await RunInOrderAsync(order, names, cancellation);
        if (job.HasOwnTurns)
            return await names
                .ToAsyncEnumerable()
                .Select(async (name, token) => await RunInTurnAsync(gate, order with { Destination = name }, token))
                .ToListAsync(cancellation);
        return await gate.RunAsync(
            job.Name,
            null,
            order.Scope,
            token => RunInOrderAsync(order, names, token),
            cancellation
        );
    }

    private async Task<IReadOnlyList<RunRecord>> PlanAsync(
        IJobGate? gate,
        RunOrder order,
        IReadOnlyList<string> names,
        CancellationToken cancellation
    )
    {
        if (gate is null)
            return await RunInOrderAsync(order, names, cancellation);
        if (!order.Job.CopiesFiles)
            return await gate.LookAsync(
                order.Job.Name,
                null,
                token => RunInOrderAsync(order, names, token),
                cancellation
            );
        var planned = new List<RunRecord>();
        foreach (var name in names)
            planned.AddRange(
                await gate.LookAsync(order.Job.Name, name, token => RunInOrderAsync(order, [name], token), cancellation)
            );
        return planned;
    }

    private async Task<IReadOnlyList<RunRecord>> RunInOrderAsync(
        RunOrder order,
        IReadOnlyList<string> names,
        CancellationToken cancellation
    )
    {
        var ended = new List<RunRecord>();
        foreach (var name in names)
        {
            if (order.IsPlanOnly && await FindPartsAsync(order.Job, name, cancellation) is > 1 and var count)
            {
                // Nothing is changed, so no lease is needed.
                var whole = order.Job.InParts(count);
                var claim = whole.IsReadOnly ? null : new PartClaim(whole.Division!, long.MaxValue, "");
                foreach (var part in Enumerable.Range(1, count))
                    ended.Add(
                        await RunOnceAsync(
                            order with
                            {
                                Job = whole.OfPart(part),
                                Destination = name,
                                Claim = claim,
                            },
                            cancellation
                        )
                    );
            }
            else
                ended.Add(await RunOnceAsync(order with { Destination = name }, cancellation));
        }
        return ended;
    }

    /// <summary>Number of parts that a destination has; 0 for none, and while it cannot be opened.</summary>
    public async ValueTask<int> FindDivisionAsync(JobConfig job, string destination, CancellationToken cancellation) =>
        await FindFactsAsync(job, destination, cancellation) is { Division: { } division } && division.Job == job.Name
            ? division.Parts
            : 0;

    // Number of parts in which a job does its work for a destination.
    private async ValueTask<int> FindPartsAsync(JobConfig job, string destination, CancellationToken cancellation)
    {
        if (!job.KindInfo.MayHaveParts && !job.KindInfo.ChecksAnotherJob)
            return 1;
        return await FindFactsAsync(job, destination, cancellation) is { } facts
            ? Services.Requests.PartsOf(job, facts)
            : job.Parts;
    }

    private async ValueTask<StoreFacts?> FindFactsAsync(
        JobConfig job,
        string destination,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var store = await Services.Stores.OpenAsync(destination, job, writable: false, cancellation);
            return store.Facts;
        }
        // The run tells why.
        catch (StoreException)
        {
            return null;
        }
    }

    private async Task<IReadOnlyList<RunRecord>> RunInParallelAsync(
        IJobGate? gate,
        RunOrder order,
        IReadOnlyList<string> names,
        CancellationToken cancellation
    )
    {
        var source = names.Count < 2 ? null : new SharedSource(order.Job, names.Count, Services);
        var runs = await Task.WhenAll(
            names.Select(name =>
                Task.Run(
                    () =>
                        RunWithRetriesAsync(
                            gate,
                            order with
                            {
                                Destination = name,
                                Source = source?.Take(),
                            },
                            cancellation
                        ),
                    CancellationToken.None
                )
            )
        );
        for (var i = 0; i < runs.Length; i++)
        {
            if (await IsAnsweredAsync(runs[i], cancellation))
                runs[i] = await RunWithRetriesAsync(gate, order with { Destination = names[i] }, cancellation);
        }
        return runs;
    }

    // The first run to a backup that lags asks about the source, until the run to the latest one has accepted that.
    private async Task<bool> IsAnsweredAsync(RunRecord run, CancellationToken cancellation) =>
        run is { State: RunState.Refused, DestinationUuid: { } uuid }
        && run.Reasons.HasFlag(RunReasons.EmptySource)
        && await State.Baselines.FindPairAsync(run.Job, uuid, cancellation) is { } pair
        && await LaterBackups.FindAsync(State, pair, cancellation) is { IsConfirmed: true };

    private async Task<RunRecord> RunWithRetriesAsync(IJobGate? gate, RunOrder order, CancellationToken cancellation)
    {
        await using var first = order.Source;
        if (!order.Job.KindInfo.HasRetries)
            return await RunInTurnAsync(gate, order, cancellation);
        var next = order = order with { Began = Services.Options.Clock.GetTimestamp(), Missed = order.Missed ?? new() };
        return await _retryPolicy.RunAsync(
            order.Job,
            order.Scope,
            async (scope, token) =>
            {
                var current = next with { Scope = scope };
                // Later attempts start at different times for each destination.
                next = order with
                {
                    Source = null,
                    // Without a watcher, changes since the first attempt are unknown.
                    IsBehind = order.IsBehind ?? (() => true),
                };
                try
                {
                    return await RunInTurnAsync(gate, current, token);
                }
                finally
                {
                    if (first is not null)
                        await first.DisposeAsync();
                }
            },
            cancellation
        );
    }

    private Task<RunRecord> RunInTurnAsync(IJobGate? gate, RunOrder order, CancellationToken cancellation) =>
        gate is null
            ? RunOnceAsync(order, cancellation)
            : gate.RunAsync(
                order.Job.Name,
                order.Destination,
                order.Scope,
                token => RunOnceAsync(order, token),
                cancellation
            );

    /// <summary>Makes one run to one destination, without retries.</summary>
    public Task<RunRecord> RunOnceAsync(RunOrder order, CancellationToken cancellation) =>
        JobRun.RunAsync(Services, order, cancellation);
}
