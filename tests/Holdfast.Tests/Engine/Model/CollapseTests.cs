using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Model;

/// <summary>Which deleted file of a megabyte counts as the last good one of a series.</summary>
[Trait("row", "N2")]
public sealed class CollapseTests
{
    [Theory]
    [InlineData("db_2026-12-30.Wednesday.gz", "db_2027-01-04.Monday.gz", "wiki_2027-01-04.Monday.gz", true)]
    [InlineData("db1_2026-12-30.gz", "db1_2027-01-04.gz", "db2_2027-01-04.gz", true)]
    [InlineData("2026-12-30_db.sql", "2027-01-04_db.sql", "2027-01-04_wiki.sql", true)]
    [InlineData("db.sql.20261230", "db.sql.20270104", "notes.txt", true)]
    [InlineData("2026/12/30/db.sql", "2027/01/04/db.sql", "2027/01/04/wiki.sql", true)]
    [InlineData("host1/1230/db.sql", "host1/0104/db.sql", "host2/0104/db.sql", true)]
    [InlineData("2026-12-30/mysql/db.sql", "2027-01-04/mysql/db.sql", "2027-01-04/pg/db.sql", true)]
    [InlineData("eln-tue.sql.gz", "eln-sun.sql.gz", "wiki.gz", true)]
    [InlineData("notes.pdf", "a.pdf", "other", false)]
    [InlineData("db2_2026-12-30.gz", "db1_2027-01-04.gz", "db2_2027-01-04.gz", false)]
    [InlineData("db_30.gz", "db_04.gz", "db_05.gz", false)]
    [InlineData("video1.mp4", "video1.txt", "other", false)]
    [InlineData("passport-2026.pdf", "a.pdf", "other", false)]
    public void It_depends_on_the_later_files_with_the_most_similar_names(
        string deleted,
        string empty,
        string large,
        bool isKept
    ) =>
        Assert.Equal(
            isKept,
            Collapse.Follows(TreePath.From(deleted), 1 << 20, 1, [Row(empty, 20, 2), Row(large, 1 << 20, 2)])
        );

    [Theory]
    [InlineData("dumps/db-1230.sql", "dumps")]
    [InlineData("dumps/2026/12/db.sql", "dumps")]
    [InlineData("dumps/2026-12-30/mysql/db.sql", "dumps")]
    [InlineData("2026/dumps/db.sql", "2026/dumps")]
    public void A_series_includes_the_numbered_directories_around_its_files(string file, string series) =>
        Assert.Equal(series, Collapse.FindSeries(TreePath.From(file)).ToString());

    [Theory]
    [InlineData(new long[] { 4_000_000, 4_100_000, 20, 20 }, new[] { 1 })]
    [InlineData(new long[] { 4_000_000, 1_000_000, 20 }, new[] { 0, 1 })]
    [InlineData(new long[] { 20_000_000, 150_000, 0 }, new[] { 0, 1 })]
    [InlineData(new long[] { 4_000_000, 20, 4_000_000 }, new int[0])]
    [InlineData(new long[] { 2_000_000, 64_000 }, new[] { 0 })]
    [InlineData(new long[] { 2_000_000, 1_048_576 }, new[] { 0 })]
    [InlineData(new long[] { 30_000, 8192 }, new[] { 0 })]
    [InlineData(new long[] { 10, 13, 0, 0 }, new[] { 1 })]
    [InlineData(new long[] { 2_000_000, 1_000_000 }, new int[0])]
    [InlineData(new long[] { 16_384, 8192 }, new int[0])]
    [InlineData(new long[] { 30_000, 100 }, new int[0])]
    public void The_last_dump_of_full_size_stays_beside_one_that_was_cut_off(long[] sizes, int[] kept) =>
        Assert.Equal(kept, Collapse.FindLastBefore([.. sizes]));

    [Theory]
    [InlineData("db-2.gz", 2, 3, 4, true)]
    [InlineData("db-2.gz", 2, 3, 0, false)]
    [InlineData("db-2.gz", 2, 4, 4, false)]
    [InlineData("db-2.gz", 1, 3, 4, false)]
    [InlineData("db-2.gz", 4, 3, 5, false)]
    [InlineData("wiki-2.gz", 2, 3, 4, false)]
    public void A_rotation_has_run_empty_if_its_files_came_and_went_one_by_one(
        string last,
        int placed,
        int firstGone,
        int lastGone,
        bool isKept
    )
    {
        const long Day = 86_400;
        BaselineEntry[] series =
        [
            Row("db-1.gz", 1 << 20, Day) with
            {
                GoneAt = firstGone * Day,
            },
            Row(last, 1 << 20, placed * Day) with
            {
                GoneAt = lastGone * Day,
            },
        ];

        Assert.Equal(isKept ? ["db-1.gz", last] : [], Collapse.FindEndsOfRotations(series).Select(one => $"{one}"));
    }

    [Theory]
    [InlineData("shop-01_Monday.gz", "shop-02_Tuesday.gz", "wiki-05_Friday.gz")]
    [InlineData("db-02-af3c09be.gz", "db-02-7be1d0fa.gz", "wiki-05-c0ffee11.gz")]
    [InlineData("db1-20261201.gz", "db1-20261202.gz", "db2-20261205.gz")]
    public void A_rotation_is_told_from_one_that_goes_on(string before, string last, string other)
    {
        const long Day = 86_400;
        BaselineEntry[] series =
        [
            Row(before, 1 << 20, Day) with
            {
                GoneAt = 3 * Day,
            },
            Row(last.Replace("02", "00"), 1 << 20, 2 * Day) with
            {
                GoneAt = 4 * Day,
            },
            Row(last, 1 << 20, 2 * Day) with
            {
                GoneAt = 4 * Day,
            },
            Row(other, 1 << 20, 5 * Day),
        ];

        Assert.Equal([before, last], Collapse.FindEndsOfRotations(series).Select(one => $"{one}"));
    }

    [Fact]
    public void Dumps_with_random_ids_in_their_names_are_one_series() =>
        Assert.True(
            Collapse.Follows(
                TreePath.From("db-897316929176464ebc9ad085f31e7284.gz"),
                1 << 20,
                1,
                [Row("db-b026324c6904b2a9cb4b88d6d61c81d1.gz", 20, 2)]
            )
        );

    [Fact]
    public void Two_deleted_files_among_others_that_stay_are_no_rotation()
    {
        const long Day = 86_400;
        BaselineEntry[] series =
        [
            Row("IMG_1.jpg", 1 << 20, Day) with
            {
                GoneAt = 4 * Day,
            },
            Row("IMG_2.jpg", 1 << 20, 2 * Day),
            Row("IMG_3.jpg", 1 << 20, 3 * Day) with
            {
                GoneAt = 5 * Day,
            },
        ];

        Assert.Empty(Collapse.FindEndsOfRotations(series));
    }

    private static BaselineEntry Row(string name, long size, long placedAt) =>
        new()
        {
            Path = TreePath.From(name),
            Kind = EntryKind.File,
            Size = size,
            PlacedAt = placedAt,
            Source = default,
            Destination = default,
        };
}
