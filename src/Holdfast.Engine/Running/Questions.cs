using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;

namespace Holdfast.Engine.Running;

/// <summary>A question that several runs may have asked, one after the other.</summary>
/// <param name="First">The first run that asked it.</param>
/// <param name="Latest">The latest one, which has the operations that wait.</param>
public sealed record Question(RunRecord First, RunRecord Latest)
{
    /// <summary>Whether the first run saved changes. One that was held back as a whole replaced nothing.</summary>
    public bool HasSaved => First.Tally.Done > 0 || First.Reasons.HasFlag(RunReasons.Overwritten);
}

/// <summary>
/// Questions that need approval. Each complete run repeats the question of the one before until somebody answers it, or its reason is gone. What waits is stored
/// with the latest run only.
/// </summary>
public static class Questions
{
    /// <summary>How long the changes of a watching job add up. A mass change may take a while, and is then seen in parts.</summary>
    public static readonly TimeSpan Together = RetentionPlanner.Grace;

    /// <summary>Whether a version was in place when the change began that a run asks about. A watching job asks about the last hour.</summary>
    /// <remarks>Runs can share a second, and a clock can go back between them.</remarks>
    public static bool Holds(RunRecord asked, VersionSpan span) =>
        span.Until >= (asked.WasFull ? asked.Started : asked.Started - Together).ToUnixTimeSeconds()
        && (span.From <= asked.Started.ToUnixTimeSeconds() || span.From > span.Until);

    /// <summary>The open questions about a job's copy, the latest first.</summary>
    public static async ValueTask<IReadOnlyList<Question>> OpenAsync(IStateDb state, string job, string destination, CancellationToken cancellation)
    {
        return [.. (await state.Runs.QuestionsAsync(job, destination, QuestionFilter.All, cancellation)).GroupBy(run => (run.PlanDigest, run.DestinationUuid)).Select(same => new Question(same.Last(), same.First()))];
    }

    /// <summary>The latest open question about a job's copy in a store; null if there is none.</summary>
    public static async ValueTask<Question?> FindLatestAsync(IStateDb state, string job, StoreFacts store, CancellationToken cancellation)
    {
        var latest = await state.Runs.QuestionsAsync(job, store.Name, new QuestionFilter { StoreUuid = store.Uuid, Limit = 1 }, cancellation);
        return latest.Count == 0 ? null : new Question((await SameAsync(state, latest[0], 1, cancellation, oldestFirst: true))[0], latest[0]);
    }

    /// <summary>The latest open question that holds versions, whatever other guards have asked since; null if there is none.</summary>
    public static async ValueTask<Question?> FindHoldingAsync(IStateDb state, string job, StoreFacts store, CancellationToken cancellation) =>
        await FindLatestAsync(state, job, store, cancellation) is var latest && latest is null or { HasSaved: true } ? latest
            : (await OpenAsync(state, job, store.Name, cancellation)).FirstOrDefault(one => one.HasSaved && one.First.IsTo(store));

    /// <summary>The runs that ask about a mass change which an approval does not answer, because it is for another guard.</summary>
    public static async ValueTask<IReadOnlyList<RunRecord>> OutlastingAsync(IStateDb state, RunRecord approved, CancellationToken cancellation)
    {
        var filter = new QuestionFilter { StoreUuid = approved.DestinationUuid is "" ? null : approved.DestinationUuid };
        var asking = (await state.Runs.QuestionsAsync(approved.Job, approved.Destination, filter, cancellation))
            .Where(run => run.Reasons.HasFlag(RunReasons.Overwritten)).ToList();
        return asking.Exists(run => run.PlanDigest == approved.PlanDigest) ? [] : asking;
    }

    /// <summary>The first run that saved a mass change to a store which nobody has approved; null if there is none.</summary>
    public static async ValueTask<RunRecord?> FindMassChangeAsync(IStateDb state, string job, StoreFacts store, CancellationToken cancellation) =>
        (await OpenAsync(state, job, store.Name, cancellation)).Select(question => question.First)
            .Where(run => run.IsTo(store) && run.Reasons.HasFlag(RunReasons.Overwritten)).MinBy(run => run.Started);

    /// <summary>Whether a job's copy has an open question.</summary>
    /// <param name="state">The state.</param>
    /// <param name="run">A run to the copy.</param>
    /// <param name="isOther">Whether the question of the run itself does not count.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async ValueTask<bool> AreOpenAsync(IStateDb state, RunRecord run, bool isOther, CancellationToken cancellation)
    {
        return (await state.Runs.QuestionsAsync(run.Job, run.Destination, new QuestionFilter { OtherThan = isOther ? run.PlanDigest : null, Limit = 1 }, cancellation)).Count > 0;
    }

    /// <summary>Called after a run that waits: if it repeats a question, the earlier runs no longer need what waits.</summary>
    public static async Task KeepLatestAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        // Those before have lost theirs to the runs that followed them. One more, in case that was interrupted.
        foreach (var earlier in await SameAsync(state, run, 3, cancellation))
            if (earlier.Id != run.Id) await state.Runs.DropPlanAsync(earlier.Id, cancellation);
    }

    /// <summary>Gives a run that is approved what waits, if a later run has repeated its question.</summary>
    public static async Task TakePlanAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        var same = await SameAsync(state, run, 1, cancellation);
        if (same.Count > 0 && same[0].Id != run.Id) await state.Runs.MovePlanAsync(same[0].Id, run.Id, cancellation);
    }

    /// <summary>Whether a run only repeats what was asked already. Once a day that is worth a reminder.</summary>
    public static async ValueTask<bool> IsRepeatedAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        var earlier = (await SameAsync(state, run, 2, cancellation)).SkipWhile(other => other.Id != run.Id).Skip(1).FirstOrDefault();
        if (earlier is null) return false;
        var first = (await SameAsync(state, run, 1, cancellation, oldestFirst: true))[0];
        return Day(run) == Day(earlier);

        int Day(RunRecord one) => (int)(one.Started - first.Started).TotalDays;
    }

    /// <summary>Ends the other runs that asked what was approved with one of them.</summary>
    public static async Task AnswerAsync(IStateDb state, RunRecord approved, CancellationToken cancellation)
    {
        foreach (var run in await SameAsync(state, approved, 0, cancellation))
        {
            if (run.Id == approved.Id) continue;
            await state.Runs.DropPlanAsync(run.Id, cancellation);
            await RunLifecycle.AmendAsync(state.Runs, Answered(run, $"approved with run {approved.Id}"));
        }
    }

    /// <summary>Answers the question of a run without running its job.</summary>
    /// <returns>The run as it is recorded now.</returns>
    public static async Task<RunRecord> CloseAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        await AnswerAsync(state, run, cancellation);
        await state.Runs.DropPlanAsync(run.Id, cancellation);
        var answered = Answered(run, "approved after its job was removed");
        await RunLifecycle.AmendAsync(state.Runs, answered);
        return answered;
    }

    /// <summary>What a run of a job in parts asks: the runs of its parts that need approval, in the order of the parts. Empty for other runs.</summary>
    public static async ValueTask<IReadOnlyList<RunRecord>> OfPartsAsync(IStateDb state, RunRecord run, CancellationToken cancellation)
    {
        if (run.State != RunState.Refused) return [];
        var open = await state.Runs.QuestionsAsync(run.Job, run.Destination, new QuestionFilter { IsOfParts = true }, cancellation);
        return [.. open.Where(part => SharePart.ShareOf(part.Job) == run.Job && part.Started >= run.Started && !(part.Started > run.Ended)).DistinctBy(part => part.Job).OrderBy(part => part.Job, StringComparer.Ordinal)];
    }

    /// <summary>Called after a part of a job was approved: a run of the job asks nothing any more when all its parts are.</summary>
    public static async Task AnswerPartsAsync(IStateDb state, string job, string destination, CancellationToken cancellation)
    {
        foreach (var run in await state.Runs.QuestionsAsync(job, destination, QuestionFilter.All, cancellation))
        {
            if ((await OfPartsAsync(state, run, cancellation)).Count == 0)
                await RunLifecycle.AmendAsync(state.Runs, Answered(run, "approved"));
        }
    }

    private static RunRecord Answered(RunRecord run, string message) =>
        run.Approved() with { State = RunState.Succeeded, Ended = run.Ended, Message = message };

    // The latest first. Each of the disks of a store has its own questions.
    private static async ValueTask<IReadOnlyList<RunRecord>> SameAsync(IStateDb state, RunRecord run, int limit, CancellationToken cancellation, bool oldestFirst = false)
    {
        if (run.PlanDigest is not { } digest) return [];
        return await state.Runs.QuestionsAsync(run.Job, run.Destination, new QuestionFilter { Digest = digest, StoreUuid = run.DestinationUuid is "" ? null : run.DestinationUuid, Limit = limit, OldestFirst = oldestFirst }, cancellation);
    }
}
