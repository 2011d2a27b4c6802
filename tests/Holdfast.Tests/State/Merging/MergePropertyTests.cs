using System.Globalization;

namespace Holdfast.Tests.State.Merging;

/// <summary>Random databases that are written, copied and cut short, merged again and again by runs that are interrupted.</summary>
[Trait("row", "C13")]
public sealed class MergePropertyTests
{
    private const int Cases = 8;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, Cases).Select(i => TestRandom.Seed + i)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("lane", "slow")]
    public void No_game_is_lost_or_doubled_or_without_moves_and_all_mergers_come_to_the_same_result(int seed)
    {
        var random = new Random(seed);
        using var often = new MergeFixture();
        var known = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var round = 0; round < 6; round++)
        {
            Play(random, often, known);
            var beats = random.Next(25);
            often.Beat = () =>
            {
                if (beats-- == 0) throw new OperationCanceledException();
            };
            try { often.Merge(names => names.OrderBy(_ => random.Next())); }
            catch (OperationCanceledException)
            {
                // The next run goes on.
            }
        }
        often.Beat = () => { };
        often.Merge();
        Assert.All(often.Results.Values, result => Assert.Null(result.Problem));

        using var once = new MergeFixture();
        foreach (var file in Directory.GetFiles(often.From(""))) File.Copy(file, once.From(Path.GetFileName(file)));
        once.Merge(names => names.OrderBy(_ => random.Next()));

        Assert.Empty(often.Rejected);
        Assert.Equal(InAllVersions(once), InAllVersions(often));
        Assert.Equal(known.Select(game => $"{game.Key} {game.Value}"), Games(often));
        Assert.Equal((0, 0), (often.Merge().Added, often.Merge().Replaced));
    }

    // Rows in a table that the most complete recording lacks stay if they were merged before it.
    private static string[] InAllVersions(MergeFixture lab) =>
        [.. lab.Content().Split('\n').Where(line => line.Split(':')[0].Trim() is not ("choices" or "snapshots"))];

    private static void Play(Random random, MergeFixture lab, SortedDictionary<string, int> known)
    {
        for (var i = random.Next(1, 4); i > 0; i--)
        {
            var version = random.Next(1, GameDatabase.Versions + 1);
            using var database = lab.Open(string.Create(CultureInfo.InvariantCulture, $"{random.Next(3)}-v{version}.db"), version, random.Next(2) == 0 ? "wal" : "delete");
            for (var games = random.Next(12); games > 0; games--)
            {
                // Some games are recorded in several databases, with more or fewer moves.
                var id = string.Create(CultureInfo.InvariantCulture, $"game-{random.Next(60):00}");
                if (database.Connection.Prepare("SELECT 1 FROM games WHERE game_id = ?1").Bind(1, id) is var exists && exists.Step())
                {
                    exists.Reset();
                    continue;
                }
                // Equally long recordings agree; others would be refused.
                var moves = random.Next(3, 9);
                var game = new Game(id, moves) { Players = id[^1] % 2 + 2, Note = $"{moves % 3}-" };
                database.Add(game);
                known[id] = Math.Max(known.GetValueOrDefault(id), game.Moves);
            }
        }
    }

    private static List<string> Games(MergeFixture lab) =>
        [.. new[] { "merged_hex8_2p.db", "merged_hex8_3p.db" }.Where(name => File.Exists(lab.To(name)))
            .SelectMany(name => lab.Query(name, "SELECT game_id || ' ' || (SELECT count(*) FROM moves WHERE game_id = games.game_id) FROM games")).Order(StringComparer.Ordinal)];
}
