using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Tests.State;

/// <summary>Which runs need approval is kept up to date as runs end, so that nothing has to read the runs before them.</summary>
[Trait("row", "L9")]
public sealed class QuestionTests : StateFixture
{
    private static readonly RunState[] Ends = [RunState.Refused, RunState.Refused, RunState.Refused, RunState.Succeeded, RunState.Partial, RunState.Failed, RunState.Cancelled];

    private readonly List<RunRecord> _runs = [];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Open_questions_are_those_without_a_later_complete_run_to_the_same_disk(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < 120; i++)
        {
            // Some waiting runs are approved; they end a second time.
            if (i % 5 == 4 && _runs.FindIndex(run => run.State == RunState.Refused) is >= 0 and var waiting) await EndAsync(waiting, _runs[waiting] with { State = RunState.Succeeded, ApprovedDigest = "d" });
            else await AddAsync(random);
            if (i % 20 == 0) await CheckAsync();
        }
        await CheckAsync();
    }

    [Fact]
    public async Task A_question_is_found_by_its_plan_and_from_either_end()
    {
        foreach (var digest in (string[])["a", "b", "a", "c", "a"]) await AddAsync(Asking(digest));

        Assert.Equal([4, 2, 0], await FindAsync(new QuestionFilter { Digest = "a" }));
        Assert.Equal([0], await FindAsync(new QuestionFilter { Digest = "a", OldestFirst = true, Limit = 1 }));
        Assert.Equal([3, 1], await FindAsync(new QuestionFilter { OtherThan = "a" }));
        Assert.Equal([4, 3], await FindAsync(new QuestionFilter { StoreUuid = "one", Limit = 2 }));
        Assert.Empty(await FindAsync(new QuestionFilter { StoreUuid = "two" }));
    }

    [Fact]
    public async Task An_older_state_keeps_its_questions()
    {
        var directory = StateDirectory + "-before";
        EarlierState.Write(directory, 15, connection =>
        {
            EarlierState.AddRun(connection, 1, "refused", "plan_digest = 'a', was_full = 1");
            EarlierState.AddRun(connection, 2, "succeeded", "plan_digest = 'b', was_full = 1");
            EarlierState.AddRun(connection, 3, "refused", "plan_digest = 'c'");
        });

        await using var now = SqliteStateDb.Open(directory);

        Assert.Equal(["3"], (await now.Runs.QuestionsAsync("mirror", "legacy", QuestionFilter.All, Cancellation)).Select(run => run.Id));
    }

    private static RunRecord Asking(string digest) => Run("0") with { State = RunState.Refused, PlanDigest = digest, DestinationUuid = "one", WasFull = false };

    private Task AddAsync(Random random) => AddAsync(Run("0") with
    {
        State = Ends[random.Next(Ends.Length)], WasFull = random.Next(4) == 0, PlanDigest = random.Next(8) == 0 ? null : $"{random.Next(3)}",
        DestinationUuid = ((string?[])["one", "one", "two", null])[random.Next(4)], Trigger = random.Next(10) == 0 ? RunTrigger.Plan : RunTrigger.Watch,
    });

    private async Task AddAsync(RunRecord run)
    {
        run = run with { Id = $"{_runs.Count}", Started = Now.AddSeconds(_runs.Count) };
        _runs.Add(run);
        await Db.Runs.BeginAsync(run with { State = RunState.Running, PlanDigest = null }, Cancellation);
        await EndAsync(_runs.Count - 1, run);
    }

    private async Task EndAsync(int index, RunRecord run)
    {
        _runs[index] = run;
        await Db.Runs.UpdateAsync(run, Cancellation);
    }

    private async Task CheckAsync()
    {
        var open = Enumerable.Range(0, _runs.Count).Where(i => _runs[i] is { State: RunState.Refused, PlanDigest: not null, Trigger: not RunTrigger.Plan } run && !_runs.Skip(i + 1).Any(later => Answers(later, run)));
        Assert.Equal(open.Reverse(), await FindAsync(QuestionFilter.All));
    }

    private static bool Answers(RunRecord later, RunRecord run) => later is { WasFull: true, State: RunState.Succeeded or RunState.Partial, Trigger: not RunTrigger.Plan }
        && (later.DestinationUuid is null || run.DestinationUuid is null || later.DestinationUuid == run.DestinationUuid);

    private async Task<IEnumerable<int>> FindAsync(QuestionFilter filter) =>
        (await Db.Runs.QuestionsAsync("mirror", "legacy", filter, Cancellation)).Select(run => int.Parse(run.Id, System.Globalization.CultureInfo.InvariantCulture));
}
