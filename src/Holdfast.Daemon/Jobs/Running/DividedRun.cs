using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// A run of a job with <c>parts</c>. This machine does one part after the other, each with a run of its own, and so do
/// other nodes of the cluster. The run ends when all parts are done, by any node.
/// </summary>
internal sealed class DividedRun(RunServices services, RunOrder order)
{
    private const int MostNamed = 3;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    // Nodes do not start at the same moment. What one has done just now, another one need not do again.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);
    private JobConfig _whole = order.Job;
    private DividedJob _job = new(order.Job.Name, order.Destination, order.Job.Parts);
    private readonly List<RunRecord> _made = [];

    private TimeProvider Clock => services.Options.Clock;

    /// <summary>Does the work of the run of the whole job.</summary>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        await run.BeginNestedAsync(cancellation);
        try
        {
            return await MakeAsync(run.Record, cancellation);
        }
        finally
        {
            run.Lifecycle.Run = Sum(run.Record);
        }
    }

    /// <summary>Applies the plan of a waiting run of one part.</summary>
    public async Task<RunRecord> ApproveAsync(int part, CancellationToken cancellation)
    {
        var leases = services.Options.OpenLeases(_job);
        var asked = Clock.GetTimestamp();
        var answer = await TakeAsync(() => leases.TakeAsync(null, part, cancellation));
        if (answer.Lease is not { } lease)
            throw new JobException($"another node is doing {order.Approved!.Job}; repeat the command when it is done");
        var ended = await DoAsync(leases, lease, asked, cancellation);
        await Questions.AnswerPartsAsync(services.State, order.Job.Name, order.Destination, cancellation);
        return ended;
    }

    private async Task<RunRecord> MakeAsync(RunRecord run, CancellationToken cancellation)
    {
        var isCheck = order.Job.IsReadOnly;
        // The destination has the parts of its first run. What is configured only limits how many are done at the same
        // time.
        _whole = order.Job.InParts(isCheck ? order.Job.Parts : (await DivideAsync(cancellation)).Parts);
        _job = new DividedJob(order.Job.Name, order.Destination, _whole.Parts) { AtOnce = order.Job.Parts };
        var leases = isCheck ? new OwnLeases(_job) : services.Options.OpenLeases(_job);
        var lastAnswer = Clock.GetTimestamp();
        var began = order.Began ?? lastAnswer;
        for (var isFirst = true; ; )
        {
            var asked = Clock.GetTimestamp();
            PartAnswer answer;
            try
            {
                answer = await leases.TakeAsync(
                    isFirst && !order.IsHelp ? Clock.GetElapsedTime(began) + Due : null,
                    null,
                    cancellation
                );
            }
            // The run would keep others from the destination.
            catch (RegistryException e)
                when (e.Refusal is RegistryRefusal.Unavailable or RegistryRefusal.Standby
                    && Clock.GetElapsedTime(lastAnswer) < MaxWait
                )
            {
                await Task.Delay(PollInterval, services.Time, cancellation);
                continue;
            }
            catch (RegistryException e)
            {
                return Sum(run) with { State = RunState.Failed, Message = e.Message, MayPass = true };
            }
            (isFirst, lastAnswer) = (false, Clock.GetTimestamp());
            if (answer.Lease is { } lease)
                _made.Add(await DoAsync(leases, lease, asked, cancellation));
            else if (answer.Held > 0)
                await Task.Delay(PollInterval, services.Time, cancellation);
            else
            {
                var ended = Summarize(run, answer.Open);
                if (isCheck)
                    return ended;
                if (ended.State is RunState.Succeeded or RunState.Partial && _made.Count > 0)
                    await ReportAsync(cancellation);
                await CloseFindingsAsync(cancellation);
                return ended;
            }
        }
    }

    private TimeSpan Due =>
        order.Trigger == RunTrigger.Command ? TimeSpan.Zero
        : order.Job.Every is { } every && every / 2 < Tolerance ? every / 2
        : Tolerance;

    private async Task<RunRecord> DoAsync(
        IPartLeases leases,
        PartLease lease,
        long asked,
        CancellationToken cancellation
    )
    {
        var job = _whole.OfPart(lease.Part);
        if (!job.IsReadOnly && await FindNumberAsync(job, cancellation) is var seen && seen >= lease.Number)
        {
            // The registry was replaced by one that does not know how far the numbers are.
            asked = Clock.GetTimestamp();
            lease = await TakeAsync(() =>
                leases.ReportAsync(new PartReport("", _job, lease.Part, lease.Number) { Seen = seen }, cancellation)
            ) ?? throw new JobException($"another node has taken {job.Name}");
        }
        await using var held = new HeldPart(_job, lease, asked, leases, services.Time, Clock, cancellation);
        var own = services.ForPart(job, order.Destination, () => held.MayChange);
        var part = order with
        {
            Job = job,
            Source = null,
            FindChanges = null,
            Claim = job.IsReadOnly ? null : new PartClaim(job.Division!, lease.Number, leases.Cluster),
            Begun = (run, progress) =>
            {
                held.Progress = progress;
                order.Begun?.Invoke(run, progress);
            },
        };
        RunRecord? made = null;
        try
        {
            made = await JobRun.RunAsync(own, part, held.Cancellation);
            if (held.IsLost)
            {
                made = made with
                {
                    State = RunState.Cancelled,
                    MayPass = false,
                    Message =
                        "the lease of the part ended: no coordinator answered in time, or this machine stood still; another node continues",
                };
                await RunLifecycle.AmendAsync(services.State.Runs, made);
            }
            if (services.Options.SyncStateExport is { } records && SyncStateExport.Covers(services.Config, job))
                await records.AfterAsync(job, made.Id, cancellation);
            return made;
        }
        finally
        {
            var isDone =
                made
                is { State: RunState.Succeeded or RunState.Partial }
                    or { State: RunState.Refused, PlanDigest: not null };
            await held.EndAsync(
                new PartReport("", _job, lease.Part, lease.Number)
                {
                    IsDone = isDone,
                    IsUnable = made is not null && !isDone && made.State != RunState.Cancelled,
                    Text = made is null ? "" : made.Message ?? HumanFormat.Of(made.Tally.Done, "operation"),
                },
                CancellationToken.None
            );
        }
    }

    /// <summary>
    /// Records in the destination that it is written in parts, unless it is. While another node does the same, this one
    /// waits.
    /// </summary>
    /// <returns>How it is divided.</returns>
    private async Task<StoreDivision> DivideAsync(CancellationToken cancellation)
    {
        var division = new StoreDivision(order.Job.Name, order.Job.Parts);
        for (var began = Clock.GetTimestamp(); ; )
        {
            await using (
                var store = await services.Stores.OpenAsync(order.Destination, order.Job, writable: true, cancellation)
            )
            {
                if (
                    store.Facts.Division is { } known
                    && known.Job == division.Job
                    && !await IsHeldAsync(store, cancellation)
                )
                    return known;
                if (
                    store.GetCapability<IDividedStore>() is not { } divided
                    || store.GetCapability<ILockingStore>() is null
                )
                    throw new StoreException(
                        order.Destination,
                        TreePath.Root,
                        StoreFault.Refused,
                        "stores of this kind cannot be written in parts; remove 'parts'"
                    );
                var isRight =
                    (await StoresBefore.ReadAsync(services.State.Stores, cancellation)).Check(store.Facts) is null;
                await using var held = await StoreLocking.TryLockAsync(store, cancellation);
                // Locking a new store reads the marker that another node has written since it was opened.
                var isDivided = store.Facts.Division?.Job == division.Job;
                if (isDivided && held is not null)
                    return store.Facts.Division!;
                if (held is not null && store.Facts.Division is null && !await IsUsedAsync(store, cancellation))
                {
                    await divided.DivideAsync(division, cancellation);
                    // Its marker may have been renamed. The runs of the parts find the new one, and would take it for
                    // that of another store.
                    if (isRight)
                        await services.State.Stores.SaveAsync(
                            KnownStore.Of(store.Facts, services.Time.GetUtcNow()),
                            cancellation
                        );
                    // Another node may have done it since the store was opened, with another number.
                    await using var now = await services.Stores.OpenAsync(
                        order.Destination,
                        order.Job,
                        writable: false,
                        cancellation
                    );
                    return now.Facts.Division ?? division;
                }
                if (held is not null || (store.Facts.Division is not null && !isDivided))
                    throw new JobException(WriterGuard.CheckDivision(store.Facts, division)!.Message);
            }
            if (Clock.GetElapsedTime(began) > MaxWait)
                throw new StoreException(
                    order.Destination,
                    TreePath.Root,
                    StoreFault.Unavailable,
                    "another run is changing this store"
                );
            await Task.Delay(PollInterval, services.Time, cancellation);
        }
    }

    // Parts of a directory share its lock, which the node that has just divided it may still have for itself.
    private static async ValueTask<bool> IsHeldAsync(IStore store, CancellationToken cancellation) =>
        store.Facts.Kind == "local" && await store.GetCapability<IInterruptedStore>()!.IsLockedAsync(cancellation);

    // Whatever else wrote there has records that do not fit the parts.
    private static async ValueTask<bool> IsUsedAsync(IStore store, CancellationToken cancellation) =>
        (await StoreWriter.ReadAsync(store, cancellation)).IsThere;

    private async ValueTask<long> FindNumberAsync(JobConfig job, CancellationToken cancellation)
    {
        await using var store = await services.Stores.OpenAsync(order.Destination, job, writable: false, cancellation);
        return (await StoreWriter.FindLastAsync(store, job.Name, job.From!, cancellation))?.Number ?? 0;
    }

    /// <summary>Reports what is true of the job as a whole.</summary>
    private async ValueTask ReportAsync(CancellationToken cancellation)
    {
        var findings = new List<Finding>();
        if (!order.Job.Guards.AllowsEmptySource && await IsSourceEmptyAsync(cancellation))
            findings.Add(
                EmptySource.Finding(
                    order.Job.From!,
                    order.Job.Filters,
                    _made.Exists(made => made.ApprovedDigest is not null)
                )
            );
        if (order.Job.Parts > _job.Parts)
        {
            findings.Add(
                new Finding(
                    "parts",
                    Severity.Info,
                    TreePath.Root,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{order.Destination} has {_job.Parts} parts since its first run, so no more of the configured {order.Job.Parts} are done at the same time"
                    ),
                    "for more parts, use a new destination"
                )
            );
        }
        await services.State.Findings.ReplaceAsync(
            order.Job.Name,
            order.Destination,
            Scope.All,
            [.. findings.Select(finding => finding with { Store = order.Destination })],
            services.Time.GetUtcNow(),
            cancellation
        );
    }

    // Parts without files are common, so only all of them together tell that the source shows nothing.
    private async ValueTask<bool> IsSourceEmptyAsync(CancellationToken cancellation)
    {
        await using var source = await services.Stores.OpenSourceAsync(order.Job.From!, order.Job, cancellation);
        // What cannot be listed may have files; the runs of the parts report it.
        return !await source
            .ListAsync(new ListRequest(Scope.All, order.Job.Filters), cancellation)
            .AnyAsync(entry => !entry.IsDirectory || entry.Unlisted is not null, cancellation);
    }

    // What this machine found in a part is out of date once another one has done it.
    private async ValueTask CloseFindingsAsync(CancellationToken cancellation)
    {
        var open = await services.State.Findings.ListAsync(FindingFilter.Open, int.MaxValue, cancellation);
        var names = open.Where(one =>
                one.Finding.Store == order.Destination && SharePart.ShareOf(one.Job) == order.Job.Name
            )
            .Select(one => one.Job)
            .Except(_made.Select(made => made.Job), StringComparer.Ordinal)
            .ToArray();
        if (names.Length == 0)
            return;
        await using var store = await services.Stores.OpenAsync(
            order.Destination,
            order.Job,
            writable: false,
            cancellation
        );
        foreach (var name in names)
        {
            // The records of the destination may have been renamed to get another number of parts.
            if (
                SharePart.Parse(name)!.Value.Part.Count != _job.Parts
                || await StoreWriter.FindLastAsync(store, name, order.Job.From!, cancellation) is { } last
                    && !last.Installation.IsAlike(services.Requests.Installation)
            )
                await services.State.Findings.ReplaceAsync(
                    name,
                    order.Destination,
                    Scope.All,
                    [],
                    services.Time.GetUtcNow(),
                    cancellation
                );
        }
    }

    private static async ValueTask<T> TakeAsync<T>(Func<ValueTask<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (RegistryException e)
        {
            throw new JobException(e.Message);
        }
    }

    private RunRecord Summarize(RunRecord run, int open)
    {
        var sum = Sum(run);
        var waiting = _made.Where(made => made.State == RunState.Refused).ToArray();
        var failed = _made.Where(made => made.State is RunState.Partial or RunState.Failed).ToArray();
        var messages = new List<string>();
        if (open > 0)
            messages.Add($"{HumanFormat.Of(open, "part")} of {_job.Parts} could not be done by any node");
        messages.AddRange(failed.Select(made => $"{made.Job}: {made.Message ?? "some files failed"}").Take(MostNamed));
        sum = sum with
        {
            Reasons = waiting
                .Concat(failed)
                .Aggregate(messages.Count > 0 ? RunReasons.FailedParts : RunReasons.None, (all, made) =>
                    all | made.Reasons
                ),
        };
        if (waiting.Length > 0 && open == 0)
            return Ask(sum, waiting, messages);
        if (waiting.Length > 0)
            messages.Add(
                $"some changes need approval: {string.Join(", ", waiting.Select(made => $"holdfast approve {made.Id}"))}"
            );
        if (messages.Count == 0)
            return sum with
            {
                State = RunState.Succeeded,
                Message = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{_made.Where(made => made.State != RunState.Cancelled).DistinctBy(made => made.Job).Count()} of {_job.Parts} parts were done here"
                ),
            };
        return sum with
        {
            State = open > 0 && sum.Tally.Done == 0 ? RunState.Failed : RunState.Partial,
            Message = string.Join("; ", messages),
            LacksRoom = failed.Length > 0 && Array.TrueForAll(failed, made => made.LacksRoom),
            MayPass = _made.Exists(made => made.MayPass),
        };
    }

    // One question about all parts, which is recognized when the next run repeats it.
    private RunRecord Ask(RunRecord sum, RunRecord[] waiting, List<string> messages)
    {
        // A part that holds changes back is named first. With such a part, the job has not saved everything.
        var asked = waiting
            .OrderBy(made => made.Reasons.HasFlag(RunReasons.Overwritten))
            .ThenBy(made => made.Job, StringComparer.Ordinal)
            .ToArray();
        var named = asked.Take(1).Select(made => $"{made.Message} ({made.Job})");
        var rest = asked.Length > 1 ? [HumanFormat.Of(asked.Length - 1, "more part")] : Array.Empty<string>();
        var digests = string.Join(
            '\n',
            waiting.Select(made => $"{made.Job} {made.PlanDigest}").Order(StringComparer.Ordinal)
        );
        return sum with
        {
            State = RunState.Refused,
            PlanDigest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(digests))),
            Reasons = asked[0].Reasons.HasFlag(RunReasons.Overwritten)
                ? sum.Reasons
                : sum.Reasons & ~RunReasons.Overwritten,
            Message = string.Join("; ", [.. named, .. rest, .. messages]),
            MayPass = _made.Exists(made => made.MayPass),
            LacksRoom = Array.TrueForAll(waiting, made => made.LacksRoom),
        };
    }

    private RunRecord Sum(RunRecord run) =>
        run with
        {
            Tally = _made
                .Select(made => made.Tally)
                .Aggregate(new Tally(), (sum, one) =>
                    PlanSum.Total(sum, one) with
                    {
                        Entries = sum.Entries + one.Entries,
                        Done = sum.Done + one.Done,
                        BytesDone = sum.BytesDone + one.BytesDone,
                        Failed = sum.Failed + one.Failed,
                        Changed = sum.Changed + one.Changed,
                        Skipped = sum.Skipped + one.Skipped,
                    }
                ),
        };
}
