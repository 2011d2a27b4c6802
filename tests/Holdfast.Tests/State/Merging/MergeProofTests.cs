using Holdfast.State.Merging;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;
using static System.FormattableString;

namespace Holdfast.Tests.State.Merging;

/// <summary>Random schemas and histories. A judge in plain SQL compares each merged game with its source.</summary>
[Trait("row", "C13")]
public sealed class MergeProofTests
{
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(0, Lanes.Cases(4, inLongTests: 600)).Select(i => TestRandom.Seed + i)];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("lane", "slow")]
    public void Each_game_is_merged_with_its_values_and_references_and_the_applications_edits_or_is_refused_by_name(
        int seed
    )
    {
        using var history = new History(new Random(seed), hasCompositeKey: seed % 3 == 0);
        for (var round = 0; round < 5; round++)
        {
            history.Play();
            history.MergeAndKill();
            history.Play();
            history.MergeAndJudge();
            history.Edit();
            history.ReplaceSomething();
        }
        history.MergeAndJudge();
    }

    private sealed class History : IDisposable
    {
        private readonly Random _random;
        private readonly RandomSchema _schema;
        private readonly MergeFixture _lab;
        private readonly List<string> _sources = [];

        // By "tag column": what the sources had last, and what the application has written.
        private readonly SortedDictionary<string, string> _played = new(StringComparer.Ordinal);
        private readonly Dictionary<string, string> _edited = new(StringComparer.Ordinal);
        private readonly HashSet<string> _deleted = new(StringComparer.Ordinal);
        private readonly HashSet<string> _refusedForGood = new(StringComparer.Ordinal);

        // The states of each game. One that returns to an earlier state cannot be told from an older copy.
        private readonly Dictionary<string, List<string>> _states = new(StringComparer.Ordinal);
        private HashSet<string> _refused = [];
        private int _count;

        public History(Random random, bool hasCompositeKey)
        {
            (_random, _schema) = (random, new RandomSchema(random));
            var key = hasCompositeKey ? _schema.CompositeKey : "game_id";
            _lab = new() { Rule = new MergeRule("games", key, MergedName.Parse("{board}.db")) };
        }

        private string[] Merged => Directory.GetFiles(_lab.To(""), "*.db");

        public void Dispose() => _lab.Dispose();

        public void Play()
        {
            if (_sources.Count < 3)
            {
                _sources.Add(_lab.From($"{Next()}.db"));
                MergeFixture.Execute(
                    _sources[^1],
                    _schema.Create() + (_random.Next(2) == 0 ? "PRAGMA journal_mode = WAL" : "")
                );
            }
            var source = Pick(_sources);
            using var database = Connection.OpenForeign($"file:{source}", null);
            database.Execute("PRAGMA synchronous = OFF; BEGIN");
            for (var steps = _random.Next(1, 25); steps > 0; steps--)
                database.Execute(Step(database));
            database.Execute($"COMMIT; {(_random.Next(8) == 0 ? "VACUUM" : "")}");
            foreach (var (place, value) in Describe(database))
                _played[place] = value;
            foreach (var game in _played.GroupBy(one => GameOf(one.Key)))
            {
                _states.TryAdd(game.Key, []);
                var (states, state) = (_states[game.Key], string.Join('\n', game));
                if (states.LastOrDefault() != state)
                    states.Add(state);
            }
        }

        public void MergeAndKill()
        {
            var beats = _random.Next(6);
            _lab.Beat = () => _ = beats-- == 0 ? throw new OperationCanceledException() : 0;
            if (Record.Exception(() => _lab.Merge()) is { } failure)
                Assert.True(failure is OperationCanceledException, failure.ToString());
            _lab.Beat = () => { };
        }

        public void MergeAndJudge()
        {
            var before = _sources.ConvertAll(File.ReadAllBytes);
            _lab.Merge();
            Assert.Equal(before, _sources.ConvertAll(File.ReadAllBytes));
            Assert.All(_lab.Results.Values, result => Assert.Equal((null, 0), (result.Problem, result.Duplicates)));
            Assert.Empty(_lab.FailedTargets);
            _refused =
            [
                .. _lab.Results.Values.SelectMany(result => result.Rejected).Select(GameOf),
                .. _refusedForGood,
            ];
            var rejected = _lab.Results.Values.SelectMany(result => result.Rejected).ToList();
            Assert.True(
                rejected.Where(IsForReverting).All(row => IsReverted(GameOf(row))),
                string.Join('\n', _lab.Rejected)
            );
            Assert.True(
                _schema.HasDrift || _deleted.Count > 0 || rejected.TrueForAll(IsForReverting),
                string.Join('\n', _lab.Rejected)
            );

            var merged = Merged.SelectMany(Describe).Where(line => line.Place[0] == 'g').ToList();
            var expected = _played
                .Where(one =>
                    one.Key[0] == 'g' && !_deleted.Contains(TagOf(one.Key)) && !_deleted.Contains(GameOf(one.Key))
                )
                .Select(one =>
                    (
                        one.Key,
                        _edited.GetValueOrDefault(one.Key)
                            ?? (one.Value[0] == '>' && _deleted.Contains(one.Value[1..]) ? ">missing" : one.Value)
                    )
                );
            // A reference by key stays as it is, also if the other game was refused.
            var awaited = _played
                .Where(one => one.Value[0] == '>' && _refused.Contains(one.Value[1..]))
                .Select(one => one.Key)
                .ToHashSet();
            Assert.Equal(Lines(expected), Lines(merged));
            var models = Merged.SelectMany(Describe).Where(line => line.Place[0] == 'm').ToList();
            Assert.All(models, line => Assert.Equal(_played[line.Place], line.Value));

            var games = _played.Keys.Where(place => place[0] == 'g').Select(GameOf).ToHashSet();
            var neverMerged = _refused.Except(merged.Select(line => GameOf(line.Place))).Except(_deleted).Count();
            Assert.Equal(games.Count, _lab.Rows.Values.Sum() + _lab.Removed + neverMerged);
            Assert.True(_lab.EverMerged <= _lab.Rows.Values.Sum() + _lab.Removed, "games count as missing");
            var again = _lab.Merge(isPlan: _random.Next(2) == 0 && _refused.Count == 0);
            Assert.Equal((0, 0), (again.Added, again.Replaced));

            string Lines(IEnumerable<(string Place, string Value)> lines) =>
                string.Join(
                    '\n',
                    lines
                        .Where(line => !_refused.Contains(GameOf(line.Place)) && !awaited.Contains(line.Place))
                        .Select(line => $"{line.Place}={line.Value}")
                        .Order(StringComparer.Ordinal)
                );
        }

        public void Edit()
        {
            foreach (var file in Merged)
            {
                using var database = Connection.OpenForeign($"file:{file}", null);
                database.Execute("PRAGMA synchronous = OFF");
                for (var edits = _random.Next(4); edits > 0; edits--)
                {
                    var (table, column) = (Pick(RandomSchema.Tables[1..]), Pick(RandomSchema.Values));
                    if (database.Column($"SELECT tag FROM {table} ORDER BY 1") is not [_, ..] tags)
                        continue;
                    var tag = Pick(tags);
                    if (table != "moves" && _random.Next(4) == 0)
                    {
                        database.Execute(
                            table == "games" ? _schema.DeleteGame(tag) : $"DELETE FROM notes WHERE tag = '{tag}'"
                        );
                        _deleted.Add(tag);
                        continue;
                    }
                    database.Execute(
                        $"UPDATE {table} SET {column} = {_schema.EditOf(table, column, ++_count)} WHERE tag = '{tag}'"
                    );
                    _edited[$"{tag} {column}"] = database.Column(
                        $"SELECT quote({column}) FROM {table} WHERE tag = '{tag}'"
                    )[0];
                }
            }
        }

        public void ReplaceSomething()
        {
            var at = _random.Next(_sources.Count);
            switch (_random.Next(6))
            {
                case 0:
                    _refusedForGood.UnionWith(_lab.Results[Path.GetFileName(_sources[at])].Rejected.Select(GameOf));
                    File.Delete(_sources[at]);
                    MergeFixture.Execute(_sources[at], _schema.Create());
                    break;
                case 1:
                    File.Move(_sources[at], _sources[at] = _lab.From($"{Next()}.db"));
                    MergeAndJudge();
                    break;
                case 2:
                    File.Delete(_lab.Notes("notes.db"));
                    break;
                case 3:
                    _lab.Time.Advance(TimeSpan.FromDays(1));
                    break;
            }
        }

        private static bool IsForReverting(Rejection row) => row.Reason == MergedDatabase.Reverted;

        private bool IsReverted(string game) => _states[game].SkipLast(1).Contains(_states[game][^1]);

        private static string TagOf(string place) => place.Split(' ')[0];

        private static string GameOf(string place) => place.Split(' ', '/')[0];

        private static string GameOf(Rejection row) => row.Key.Split(' ')[^1].Trim('\'');

        private string Step(Connection database)
        {
            var games = database.Column("SELECT game_id FROM games ORDER BY 1");
            var (table, column) = (Pick(RandomSchema.Tables[1..]), Pick(RandomSchema.Values));
            return _random.Next(games.Count == 0 ? 3 : 12) switch
            {
                0 => _schema.AddModel($"m{Next()}"),
                < 3 => _schema.AddGame($"g{Next()}"),
                < 7 when Pick(games) is var game => _schema.AddMove(game, $"{game}/{Next()}"),
                7 => _schema.SetRematch(Pick(games)),
                _ when database.Column($"SELECT tag FROM {table} ORDER BY 1") is [_, ..] tags =>
                // Emptying a long value would be a cleanup.
                $"UPDATE {table} SET {column} = {_schema.ValueOf(table, column)} WHERE tag = '{Pick(tags)}' AND length(quote({column})) < 100",
                _ => "",
            };
        }

        private List<(string Place, string Value)> Describe(string file)
        {
            using var database = Connection.OpenForeign($"file:{file}", null);
            Assert.Equal(["ok"], database.Column("PRAGMA integrity_check"));
            return Describe(database);
        }

        private List<(string Place, string Value)> Describe(Connection database) =>
            [
                .. database
                    .Column(_schema.Describe())
                    .Select(line => line.Split('=', 2))
                    .Select(parts => (parts[0], parts[1])),
            ];

        private string Next() => Invariant($"{++_count}");

        private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];
    }
}
