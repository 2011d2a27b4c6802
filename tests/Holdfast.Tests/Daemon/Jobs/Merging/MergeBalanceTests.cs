using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Jobs.Merging;

/// <summary>What a run remembers for the next one.</summary>
[Trait("row", "C13")]
public sealed class MergeBalanceTests
{
    private static readonly TreePath Database = TreePath.From("spot.0123abcd/games/a.db");
    private readonly TestTime _time = new();

    [Fact]
    public void Games_are_overdue_when_they_have_waited_for_a_quarter_of_an_hour_in_all_runs()
    {
        var report = new MergeReport
        {
            Database = Database,
            Problem = "is locked",
            Waiting = 7,
        };
        var first = Run(null, balance => balance.Add("copies", report, isCopy: true));
        Assert.False(Assert.Single(first.Waiting).IsOverdue(_time.GetUtcNow()));

        _time.Advance(TimeSpan.FromMinutes(16));
        var waiting = Assert.Single(Run(first, balance => balance.Add("copies", report, isCopy: true)).Waiting);

        Assert.Equal(
            ("spot", 7, "a.db is locked", true),
            (waiting.Machine, waiting.Rows, waiting.Reason, waiting.IsOverdue(_time.GetUtcNow()))
        );
    }

    [Fact]
    public void Only_versions_between_the_last_run_and_a_replacement_need_merging()
    {
        var first = Run(
            null,
            balance =>
                balance.Add(
                    "copies",
                    new MergeReport
                    {
                        Database = Database,
                        Since = 10,
                        Modified = 20,
                    },
                    isCopy: true
                )
        );

        var second = new MergeBalance(first, _time);
        second.Add(
            "copies",
            new MergeReport
            {
                Database = Database,
                Since = 40,
                Modified = 50,
            },
            isCopy: true
        );

        Assert.Equal(
            [true, false, true],
            ((long[])[15, 30, 45]).Select(modified => second.HasVersion(Database, modified))
        );
    }

    [Fact]
    public void A_version_that_a_smaller_database_replaced_is_merged_once_although_the_database_seems_to_have_grown()
    {
        var report = new MergeReport
        {
            Database = Database,
            Since = 10,
            Modified = 20,
        };
        var record = Run(null, balance => balance.Add("copies", report, isCopy: true));
        var now = new Entry
        {
            Path = Database,
            Kind = EntryKind.File,
            Size = 6000,
            Mtime = 50,
        };
        List<TrashedVersion> versions = [Version(20, 5000), Version(30, 7000), Version(40, 9000)];
        var unmerged = new List<long>();

        for (var run = 0; run < 2; run++)
            record = Run(
                record,
                balance =>
                {
                    balance.Add("copies", report with { Modified = now.Mtime }, isCopy: true);
                    var found = balance.FindUnmerged(
                        "spot.0123abcd/games",
                        versions,
                        Enumerable.Repeat(now, 1).ToLookup(file => file.Path)
                    );
                    unmerged.AddRange(found.Select(version => version.Was!.Mtime));
                }
            );

        Assert.Equal(40, Assert.Single(unmerged));

        TrashedVersion Version(long modified, long size) =>
            new(
                "run",
                modified,
                TreePath.From("a.db"),
                TreePath.From("kept"),
                now with
                {
                    Mtime = modified,
                    Size = size,
                },
                default
            );
    }

    [Fact]
    public void A_copy_that_cannot_be_reached_waits_only_if_it_may_have_changed_since_it_was_read()
    {
        var read = _time.GetUtcNow();
        var first = Run(
            null,
            balance =>
            {
                balance.Add("spot.0123abcd/games", new MergeReport { Database = Database, Rejected = 2 }, isCopy: true);
                balance.Reach("spot.0123abcd/games", read);
            }
        );

        var unchanged = Run(
            first,
            balance => balance.Miss(new AbsentCopy("spot.0123abcd/games", read.AddSeconds(-1), null), "away")
        );
        var changed = Run(
            first,
            balance => balance.Miss(new AbsentCopy("spot.0123abcd/games", read.AddSeconds(1), null), "away")
        );

        Assert.Equal(
            (0, 2, 1),
            (unchanged.Waiting.Count, unchanged.Files.Values.Sum(file => file.Rejected), changed.Waiting.Count)
        );
    }

    [Fact]
    public void Games_that_were_lost_count_although_the_merged_database_has_grown()
    {
        var report = new MergeReport
        {
            Merged = "all.db",
            Rows = 25,
            EverMerged = 45,
        };

        var record = new MergeBalance(null, _time).End("rule", new MergeSummary([MergeReport.Read(report.Write())]));

        Assert.Equal((25, 45), (record.Merged, record.Most));
    }

    private MergeRecord Run(MergeRecord? before, Action<MergeBalance> work)
    {
        var balance = new MergeBalance(before, _time);
        work(balance);
        return balance.End("rule", new MergeSummary([]));
    }
}
