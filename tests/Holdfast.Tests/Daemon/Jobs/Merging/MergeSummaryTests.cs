using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Jobs.Merging;

/// <summary>What people read about a run that merged databases.</summary>
[Trait("row", "C13")]
public sealed class MergeSummaryTests
{
    private static readonly TreePath Database = TreePath.From("node-1/games.db");

    [Fact]
    public void It_says_how_many_rows_were_merged_and_which_were_not()
    {
        var summary = new MergeSummary([
            new MergeReport { Database = Database, Added = 12, Rejected = 3, Refused = 1 },
            new MergeReport { Database = Database, Key = "a", Problem = "the condition 'where' does not hold" },
            new MergeReport { Database = Database, Key = "b", Problem = "the condition 'where' does not hold" },
            new MergeReport { Database = Database, Key = "c", Problem = "completed game without moves" },
            new MergeReport { Database = TreePath.From("old.db"), Problem = "is damaged: row 7 missing" },
            new MergeReport { Merged = "all_2p.db", Rows = 8_500_000 },
            new MergeReport { Merged = "all_3p.db", Rows = 500 },
        ]);

        Assert.Equal(
            "12 new rows in 2 databases; 8,500,500 rows merged in all; 3 rows rejected (2: the condition 'where' does not hold; 1: completed game without moves); 1 database not merged, such as old.db, which is damaged: row 7 missing",
            summary.Text);
    }

    [Fact]
    public void Databases_of_several_stores_are_merged_into_the_same_ones() =>
        Assert.Equal("0 new rows in 0 databases; 120 rows merged in all", new MergeSummary([new MergeReport { Merged = "all.db", Rows = 100 }, new MergeReport { Merged = "all.db", Rows = 120 }]).Text);

    [Fact]
    public void Rows_without_content_are_counted_and_many_are_a_finding()
    {
        MergeReport[] reports =
        [
            new() { Merged = "few.db", Rows = 5000, Table = "moves", Empty = 10, Checked = 1000 },
            new() { Merged = "many.db", Rows = 5000, Table = "moves", Empty = 11, Checked = 1000 },
        ];
        // The second store is merged into the same databases.
        var summary = new MergeSummary([.. reports.Concat(reports).Select(report => MergeReport.Read(report.Write()))]);

        Assert.Equal("0 new rows in 0 databases; 10,000 rows merged in all; 21 of the latest without moves", summary.Text);
        var finding = Assert.Single(summary.IncompleteFindings);
        Assert.Equal((TreePath.From("many.db"), "has no rows in moves for 11 of the last 1,000 merged rows"), (finding.Path, finding.Message));
    }

    [Fact]
    public void A_report_keeps_the_number_of_rows() => Assert.Equal(7, MergeReport.Read(new MergeReport { Merged = "all.db", Rows = 7 }.Write()).Rows);
}
