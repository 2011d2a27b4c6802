using System.Globalization;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;
using static System.FormattableString;

namespace Holdfast.Tests.State.Merging;

/// <summary>Random databases that are written, copied and cut short, merged again and again by runs that are interrupted.</summary>
[Trait("row", "C13")]
public sealed class MergePropertyTests
{
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(0, Lanes.Cases(3, inLongTests: 300)).Select(i => TestRandom.Seed + i)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("lane", "slow")]
    public void No_game_is_lost_or_doubled_or_without_moves_and_all_mergers_come_to_the_same_result(int seed)
    {
        var random = new Random(seed);
        using var often = new MergeFixture();
        var known = new List<(Game Game, int Version)>();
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

        var games = known.GroupBy(one => one.Game.Id).OrderBy(same => same.Key, StringComparer.Ordinal).ToList();
        Assert.Equal(games.Select(same => $"{same.Key} {same.Max(one => one.Game.Moves)}"), Games(often));
        Assert.Equal((0, 0), (often.Merge().Added, often.Merge().Replaced));
        var contents = new[] { often, once }.Select(lab => lab.Content().Split('\n')).ToList();
        var rejected = often.Rejected.Concat(once.Rejected).ToList();
        foreach (var same in games)
        {
            var longest = same.Where(one => one.Game.Moves == same.Max(other => other.Game.Moves)).ToList();
            var version = longest.Max(one => one.Version);
            if (rejected.Exists(line => line.Contains(same.Key, StringComparison.Ordinal)))
            {
                // Of equally long recordings that disagree, the first one stays.
                Assert.Contains(same.GroupBy(one => one.Game.Moves), equal => equal.DistinctBy(one => one.Game.Note).Count() > 1);
                continue;
            }
            Assert.Equal(Lines(0, "games"), Lines(1, "games"));
            Assert.Equal(Lines(0, "moves"), Lines(1, "moves"));
            foreach (var (table, since, rows) in ((string, int, int)[])[("choices", 2, 2), ("snapshots", 3, 1)])
            {
                // Rows of a table that the longest recording lacks stay if they were merged before it.
                int[] allowed = version >= since ? [rows] : same.Any(one => one.Version >= since) ? [0, rows] : [0];
                Assert.Contains(Lines(0, table).Length, allowed);
                Assert.Contains(Lines(1, table).Length, allowed);
                if (Lines(0, table).Length == Lines(1, table).Length) Assert.Equal(Lines(0, table), Lines(1, table));
            }

            string[] Lines(int lab, string table) => Array.FindAll(contents[lab], line =>
                line.StartsWith($"  {table}:", StringComparison.Ordinal) && line.Contains(same.Key, StringComparison.Ordinal));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("lane", "slow")]
    public void Older_copies_reused_keys_and_moved_games_lose_no_value_and_double_no_game(int seed)
    {
        using var history = new History(new Random(seed));
        for (var round = 0; round < 12; round++)
        {
            history.Play();
            history.MergeAndJudge();
            history.Edit();
        }
    }

    private static void Play(Random random, MergeFixture lab, List<(Game Game, int Version)> known)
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
                var game = new Game(id, random.Next(3, 9)) { Players = id[^1] % 2 + 2, Note = $"{random.Next(3)}-", Status = Game.Dated(id) };
                database.Add(game);
                known.Add((game, version));
            }
        }
    }

    private static List<string> Games(MergeFixture lab) =>
        [.. new[] { "merged_hex8_2p.db", "merged_hex8_3p.db" }.Where(name => File.Exists(lab.To(name)))
            .SelectMany(name => lab.Query(name, "SELECT game_id || ' ' || (SELECT count(*) FROM moves WHERE game_id = games.game_id) FROM games")).Order(StringComparer.Ordinal)];

    // Each value that is played is unique, so the judge only has to look for it.
    private sealed class History(Random random) : IDisposable
    {
        private const string Schema = """
            CREATE TABLE IF NOT EXISTS games (game_id TEXT PRIMARY KEY, board_type, num_players, result, mark);
            CREATE TABLE IF NOT EXISTS moves (game_id TEXT, n INTEGER, move TEXT, PRIMARY KEY (game_id, n));
            """;

        private const string Values = "SELECT game_id || ' ' || result FROM games UNION SELECT game_id || ' ' || move FROM moves";
        private readonly MergeFixture _lab = new();
        private readonly List<byte[]> _copies = [];
        private readonly HashSet<string> _merged = [];
        private readonly HashSet<string> _marks = [];
        private int _count;

        public void Dispose() => _lab.Dispose();

        public void Play()
        {
            var file = _lab.From(Invariant($"{random.Next(3)}.db"));
            switch (random.Next(8))
            {
                case 0:
                    File.Delete(file);
                    return;
                case < 3 when _copies.Count > 0:
                    File.WriteAllBytes(file, _copies[random.Next(_copies.Count)]);
                    break;
                case 3:
                    File.Delete(_lab.Notes("notes.db"));
                    break;
            }
            MergeFixture.Execute(file, Schema);
            for (var steps = random.Next(6); steps > 0; steps--)
            {
                MergeFixture.Execute(file, Step(Invariant($"'g{random.Next(6)}'")));
                _copies.Add(File.ReadAllBytes(file));
            }
        }

        public void MergeAndJudge()
        {
            var beats = random.Next(12);
            _lab.Beat = () => _ = beats-- == 0 ? throw new OperationCanceledException() : 0;
            if (Record.Exception(() => _lab.Merge()) is { } failure) Assert.IsType<OperationCanceledException>(failure);
            _lab.Beat = () => { };
            _lab.Merge();
            Assert.Empty(_lab.FailedTargets);
            Assert.All(_lab.Results.Values, result => Assert.Null(result.Problem));

            Assert.Distinct(InMerged("SELECT game_id FROM games"));
            Assert.Equal(_lab.EverMerged, _lab.Rows.Values.Sum());
            Assert.Empty(_marks.Except(InMerged("SELECT game_id || mark FROM games")));
            var kept = InMerged($"{Values} UNION SELECT subject || ' ' || value FROM holdfast_replaced");
            Assert.Empty(_merged.Except(kept));
            _merged.UnionWith(kept);
            foreach (var (name, result) in _lab.Results)
                Assert.All(
                    Read(_lab.From(name), Values).Except(kept),
                    value => Assert.Contains(result.Rejected, row => row.Key == value.Split(' ')[0]));
        }

        public void Edit()
        {
            var game = Invariant($"'g{random.Next(18)}'");
            foreach (var file in Directory.GetFiles(_lab.To(""), "*.db"))
                MergeFixture.Execute(file, $"UPDATE games SET mark = 'checked' WHERE game_id = {game}");
            _marks.UnionWith(InMerged("SELECT game_id || mark FROM games WHERE mark IS NOT NULL"));
        }

        private static IReadOnlyList<string> Read(string file, string sql)
        {
            using var database = Connection.OpenForeign($"file:{file}?mode=ro", null);
            return database.Column(sql);
        }

        private List<string> InMerged(string sql) => [.. Directory.GetFiles(_lab.To(""), "*.db").SelectMany(file => Read(file, sql))];

        private string Step(string game)
        {
            var (own, move) = ($"game_id = {game}", Invariant($"game_id = {game} AND n = {random.Next(5)}"));
            return random.Next(8) switch
            {
                0 => $"UPDATE games SET result = {Next()} WHERE {own}",
                1 => $"UPDATE moves SET move = {Next()} WHERE {move}",
                2 => $"UPDATE games SET num_players = 5 - num_players WHERE {own}",
                3 => $"DELETE FROM moves WHERE {move}",
                4 => $"DELETE FROM moves WHERE {own}; DELETE FROM games WHERE {own}",
                _ => $"INSERT OR IGNORE INTO games VALUES ({game}, 'hex8', 2 + {_count % 2}, {Next()}, NULL);"
                    + string.Concat(Enumerable.Range(0, random.Next(6))
                        .Select(n => Invariant($"INSERT OR IGNORE INTO moves VALUES ({game}, {n}, {Next()});"))),
            };
        }

        private string Next() => Invariant($"'v{++_count}'");
    }
}
