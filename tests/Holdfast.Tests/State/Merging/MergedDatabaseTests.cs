using Holdfast.Engine.Model;
using Holdfast.State.Merging;
using Holdfast.State.Sqlite;

namespace Holdfast.Tests.State.Merging;

/// <summary>What a merged database keeps of its sources and of its application, and what it refuses.</summary>
[Trait("row", "C13")]
public sealed class MergedDatabaseTests : IDisposable
{
    private const string Schema = """
        CREATE TABLE games (game_id TEXT PRIMARY KEY, board TEXT DEFAULT 'hex', checked TEXT DEFAULT 'pending');
        CREATE TABLE moves (game_id TEXT, n INTEGER, move TEXT, score REAL, PRIMARY KEY (game_id, n));
        """;

    private const string TwoGames = $"""
        {Schema}
        INSERT INTO games (game_id) VALUES ('1'), ('2');
        INSERT INTO moves (game_id, n, move) VALUES ('1', 1, 'a'), ('1', 2, 'b'), ('2', 1, 'c');
        """;

    private readonly MergeFixture _lab = new() { Rule = new MergeRule("games", "game_id", MergedName.Parse("all.db")) };

    public void Dispose() => _lab.Dispose();

    [Fact]
    public void A_new_one_has_the_schema_and_metadata_of_the_newest_source()
    {
        const string metadata =
            "CREATE TABLE schema_metadata (key TEXT PRIMARY KEY, value TEXT); CREATE VIEW boards AS SELECT board FROM games;";
        Source(
            "a.db",
            $"{TwoGames} {metadata} INSERT INTO schema_metadata VALUES ('version', '1'); PRAGMA user_version = 1"
        );
        _lab.Merge();
        Source(
            "b.db",
            $"{Schema} {metadata} ALTER TABLE games ADD quality REAL DEFAULT 1; INSERT INTO games (game_id) VALUES ('3'); INSERT INTO schema_metadata VALUES ('version', '2'); PRAGMA user_version = 2"
        );
        _lab.Merge();

        Assert.Equal(
            ["2 2 3 3.0"],
            Query(
                "SELECT value || ' ' || user_version || ' ' || (SELECT count(*) FROM boards) || ' ' || (SELECT sum(quality) FROM games) FROM schema_metadata, pragma_user_version"
            )
        );
        Assert.All(_lab.Results.Values, result => Assert.Empty(result.LeftOut));
    }

    [Fact]
    public void The_applications_own_database_keeps_its_tables_triggers_version_and_log()
    {
        Merged(
            $"{Schema} CREATE TABLE refused (game_id TEXT); INSERT INTO refused VALUES ('1'); CREATE TRIGGER own AFTER DELETE ON games BEGIN SELECT 1; END; PRAGMA user_version = 18; PRAGMA journal_mode = WAL"
        );
        Source("a.db", TwoGames);

        Assert.Equal(2, _lab.Merge().Added);

        Assert.Equal(
            ["1 own 18 wal"],
            Query(
                "SELECT game_id || ' ' || name || ' ' || user_version || ' ' || journal_mode FROM refused, sqlite_schema, pragma_user_version, pragma_journal_mode WHERE type = 'trigger'"
            )
        );
    }

    [Fact]
    public void Edits_and_deletions_stay_when_the_same_games_arrive_again_and_leave_nothing_to_merge()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged(
            "UPDATE games SET checked = 'failed'; DELETE FROM games WHERE game_id = '2'; DELETE FROM moves WHERE n = 1"
        );
        Source("b.db", TwoGames);
        File.Delete(_lab.Notes("notes.db"));

        var plan = _lab.Merge(isPlan: true);
        var run = _lab.Merge();

        Assert.Equal(
            (0, 0, 0, 0, 2, 1),
            (plan.Added, plan.Replaced, run.Added, run.Replaced, run.Duplicates, _lab.Removed)
        );
        Assert.Equal(
            ["1 failed b"],
            Query("SELECT game_id || ' ' || checked || ' ' || move FROM games JOIN moves USING (game_id)")
        );
    }

    [Fact]
    public void An_outdated_copy_of_a_database_does_not_undo_its_corrections()
    {
        Source("a.db", TwoGames);
        Source("b.db", TwoGames);
        _lab.Merge();
        Source("b.db", "UPDATE moves SET move = NULL");
        Assert.Equal(2, _lab.Merge().Replaced);

        File.Delete(_lab.Notes("notes.db"));

        Assert.Equal(0, _lab.Merge().Replaced);
        Assert.Equal(["0"], Query("SELECT count(move) FROM moves"));
    }

    [Fact]
    public void A_change_of_the_first_of_many_games_arrives_and_only_its_neighbours_are_read()
    {
        Source(
            "a.db",
            $"{Schema} WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) INSERT INTO games (game_id) SELECT i FROM n; INSERT INTO moves SELECT game_id, 1, printf('%.200c', 'x'), 0 FROM games ORDER BY rowid"
        );
        _lab.Merge();
        // Only a complete comparison notices that the ledger has lost a game.
        Merged(
            "DELETE FROM holdfast_ledger WHERE subject = '2000'; DELETE FROM games WHERE game_id = '2000'; DELETE FROM moves WHERE game_id = '2000'"
        );

        Source("a.db", "UPDATE moves SET score = 0.5 WHERE game_id = '1'");
        var first = _lab.Merge();
        _lab.Time.Advance(TimeSpan.FromDays(1));

        Assert.Equal((0, 1, 1), (first.Added, first.Replaced, _lab.Merge().Added));
    }

    [Fact]
    public void A_change_that_is_only_in_the_log_or_on_an_overflow_page_arrives()
    {
        using var source = _lab.Open("a.db", journal: "wal", schema: TwoGames);
        source.Connection.Execute(
            "UPDATE moves SET move = printf('%.9000c', 'x') || 'a'; INSERT INTO games (game_id) VALUES ('3')"
        );
        _lab.Merge();

        source.Connection.Execute(
            "UPDATE moves SET move = printf('%.9000c', 'x') || 'b' WHERE game_id = '2'; INSERT INTO games (game_id) VALUES ('4')"
        );

        Assert.Equal(1, _lab.Merge().Replaced);
        Assert.Equal(["b"], Query("SELECT substr(move, -1) FROM moves WHERE game_id = '2'"));
    }

    [Fact]
    public void The_last_moves_of_a_game_are_deleted_if_its_source_was_only_edited()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Source("a.db", "DELETE FROM moves WHERE n = 2");

        Assert.Equal((1, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
        Assert.Equal(["a", "c"], Query("SELECT move FROM moves ORDER BY 1"));
        Assert.Equal(["move b deleted", "n 2 deleted"], Replaced());
    }

    [Fact]
    public void A_game_that_lost_edited_moves_stays_whole_until_the_merged_one_has_lost_them_too()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged("ALTER TABLE moves ADD eval REAL; UPDATE moves SET eval = 0.5");
        Source("a.db", "DELETE FROM moves WHERE n = 2; UPDATE moves SET move = 'x' WHERE move = 'a'");

        _lab.Merge();

        Assert.StartsWith(
            "a.db 1: it has lost rows of moves that were edited",
            Assert.Single(_lab.Rejected),
            StringComparison.Ordinal
        );
        Assert.Equal(["a", "b", "c"], Query("SELECT move FROM moves ORDER BY 1"));
        Merged("DELETE FROM moves WHERE n = 2");
        Assert.Equal((1, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
        Assert.Equal(["c0.5", "x0.5"], Query("SELECT move || eval FROM moves ORDER BY 1"));
    }

    [Fact]
    public void A_game_that_lost_moves_while_others_were_added_is_refused_until_the_merged_one_has_lost_them_too()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Source("a.db", "DELETE FROM moves WHERE n = 2; UPDATE games SET checked = 'cut' WHERE game_id = '1'");
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");
        _lab.Merge();
        Source("a.db", "UPDATE games SET checked = 'passed' WHERE game_id = '2'");
        _lab.Merge();
        Assert.StartsWith(
            "a.db 1: it has lost its last rows in moves",
            Assert.Single(_lab.Rejected),
            StringComparison.Ordinal
        );

        Merged("DELETE FROM moves WHERE n = 2");

        Assert.Equal((1, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
    }

    [Fact]
    public void A_game_whose_board_is_corrected_moves_to_the_other_merged_database()
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        _lab.Merge();

        Source("a.db", "UPDATE games SET board = 'square' WHERE game_id = '1'");
        _lab.Merge();

        Assert.Equal(new Dictionary<string, long> { ["hex.db"] = 1, ["square.db"] = 1 }, _lab.Rows);
        Assert.Equal(["c"], _lab.Query("hex.db", "SELECT move FROM moves"));
    }

    [Theory]
    [InlineData(
        "CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER)",
        "(game_id TEXT PRIMARY KEY, move TEXT NOT NULL)",
        "'a'",
        "another layout"
    )]
    [InlineData(
        "CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER)",
        "(game_id TEXT PRIMARY KEY, x TEXT)",
        "'007'",
        "would change a value of games.x"
    )]
    [InlineData(
        "CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER UNIQUE ON CONFLICT REPLACE)",
        "(game_id TEXT PRIMARY KEY, x INTEGER)",
        "1",
        "UNIQUE"
    )]
    [InlineData(
        "CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER, y AS (x))",
        "(game_id TEXT PRIMARY KEY, y)",
        "5",
        "computes other values"
    )]
    public void What_cannot_be_kept_exactly_is_refused_by_name(
        string merged,
        string source,
        string value,
        string reason
    )
    {
        Merged($"{merged}; INSERT INTO games VALUES ('old', 1)");
        Source("a.db", $"CREATE TABLE games {source}; INSERT INTO games VALUES ('new', {value})");

        _lab.Merge();

        Assert.Matches($"^a.db new: .*{reason}", Assert.Single(_lab.Rejected));
        Assert.Equal(["old"], Query("SELECT game_id FROM games"));
    }

    [Fact]
    public void A_correction_of_a_value_that_the_merged_database_computes_is_refused()
    {
        Merged("CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER, y INTEGER AS (x * 2))");
        Source("a.db", "CREATE TABLE games (game_id TEXT PRIMARY KEY, x INTEGER, y INTEGER)");
        Source("a.db", "INSERT INTO games VALUES ('a', 1, 2)");
        _lab.Merge();
        Assert.Empty(_lab.Rejected);

        Source("a.db", "UPDATE games SET y = 77");
        _lab.Merge();

        Assert.Contains("computes other values", Assert.Single(_lab.Rejected), StringComparison.Ordinal);
    }

    [Fact]
    public void A_column_that_a_source_adds_later_replaces_the_default_of_another_source_even_by_NULL()
    {
        Merged("CREATE TABLE games (game_id TEXT PRIMARY KEY, parity TEXT DEFAULT 'passed')");
        Source("a.db", "CREATE TABLE games (game_id TEXT PRIMARY KEY); INSERT INTO games VALUES ('a'), ('marked')");
        _lab.Merge();
        Merged("UPDATE games SET parity = 'failed' WHERE game_id = 'marked'");

        Source("a.db", "ALTER TABLE games ADD parity TEXT");
        _lab.Merge();

        Assert.Equal(["NULL", "'failed'"], Query("SELECT quote(parity) FROM games ORDER BY game_id"));
    }

    [Fact]
    public void A_reference_to_a_game_that_the_application_has_deleted_can_be_corrected()
    {
        Source("a.db", "CREATE TABLE games (n INTEGER PRIMARY KEY, game_id TEXT UNIQUE, rematch REFERENCES games)");
        Source("a.db", "INSERT INTO games VALUES (1, 'a', NULL), (2, 'b', NULL), (3, 'c', 1)");
        _lab.Merge();
        Merged("DELETE FROM games WHERE game_id = 'a'");

        Source("a.db", "UPDATE games SET rematch = 2 WHERE n = 3");
        _lab.Merge();

        Assert.Equal(["b"], Query("SELECT o.game_id FROM games g JOIN games o ON o.n = g.rematch"));
    }

    [Fact]
    public void Text_that_is_no_valid_UTF16_is_refused()
    {
        Source(
            "a.db",
            $"PRAGMA encoding = 'UTF-16le'; {TwoGames} UPDATE moves SET move = CAST(x'00d84100' AS TEXT) WHERE game_id = '2'"
        );

        Assert.Equal(1, _lab.Merge().Added);

        Assert.Equal(["a.db 2: moves.move has text that is not valid UTF-16"], _lab.Rejected);
    }

    [Fact]
    public void A_game_whose_model_has_the_name_of_another_one_is_refused()
    {
        const string schema =
            "CREATE TABLE models (id INTEGER PRIMARY KEY, name TEXT UNIQUE, weights); CREATE TABLE games (game_id TEXT PRIMARY KEY, model REFERENCES models);";
        Source(
            "a.db",
            $"{schema} INSERT INTO models VALUES (1, 'best', 1), (2, 'base', 0); INSERT INTO games VALUES ('a', 1)"
        );
        Source(
            "b.db",
            $"{schema} INSERT INTO models VALUES (1, 'base', 0), (2, 'best', 2); INSERT INTO games VALUES ('b', 1), ('c', 2)"
        );

        _lab.Merge();

        Assert.Equal(
            ["a best", "b base"],
            Query("SELECT game_id || ' ' || name FROM games JOIN models ON id = model ORDER BY 1")
        );
        Assert.Equal(
            [
                "b.db c: it refers to best in models: the merged database has another weights for it; 'may-differ' accepts that",
            ],
            _lab.Rejected
        );

        _lab.Rule = _lab.Rule with { MayDiffer = ["models.weights"] };
        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Equal(["1"], Query("SELECT weights FROM games JOIN models ON id = model WHERE game_id = 'c'"));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("INSERT INTO games VALUES ('c', 1, NULL)", "c old")]
    [InlineData("INSERT INTO games VALUES ('c', 2, NULL)", "c new old")]
    [InlineData("INSERT INTO models VALUES (3, 'next', 2); INSERT INTO games VALUES ('c', 3, NULL)", "c next new")]
    public void A_deleted_model_comes_back_only_with_a_game_that_needs_it(string change, string expected)
    {
        Source(
            "a.db",
            """
            CREATE TABLE models (id INTEGER PRIMARY KEY, name TEXT UNIQUE, parent REFERENCES models);
            CREATE TABLE games (game_id TEXT PRIMARY KEY, model REFERENCES models, note);
            INSERT INTO models VALUES (1, 'old', NULL), (2, 'new', 1);
            INSERT INTO games VALUES ('a', 1, NULL), ('b', 2, NULL);
            """
        );
        _lab.Merge();
        Merged("DELETE FROM games; DELETE FROM models");
        Source("a.db", $"UPDATE games SET note = 'x' WHERE game_id = 'b'; {change}");

        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Empty(Query("PRAGMA foreign_key_check"));
        Assert.Equal(
            expected,
            string.Concat(
                Query(
                    "SELECT game_id || ' ' || own.name || coalesce(' ' || earlier.name, '') FROM games "
                        + "JOIN models own ON own.id = model LEFT JOIN models earlier ON earlier.id = own.parent"
                )
            )
        );
        Assert.Equal(expected.Length == 0, Query("SELECT name FROM models").Count == 0);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_deleted_model_comes_back_from_another_source_only_with_the_same_values(int weights, int rejected)
    {
        const string schema =
            "CREATE TABLE models (id INTEGER PRIMARY KEY, name TEXT UNIQUE, weights); CREATE TABLE games (game_id TEXT PRIMARY KEY, model REFERENCES models);";
        Source("a.db", $"{schema} INSERT INTO models VALUES (1, 'best', 1); INSERT INTO games VALUES ('a', 1)");
        _lab.Merge();
        Merged("DELETE FROM games; DELETE FROM models");
        Source("b.db", $"{schema} INSERT INTO models VALUES (7, 'best', {weights}); INSERT INTO games VALUES ('b', 7)");

        _lab.Merge();

        Assert.Equal(
            rejected,
            _lab.Rejected.Count(line => line.Contains("had other values", StringComparison.Ordinal))
        );
        Assert.Equal(rejected == 0 ? ["1"] : [], Query("SELECT weights FROM games JOIN models ON id = model"));
    }

    [Fact]
    public void Rows_that_belong_to_no_game_are_named_unless_the_tables_are_listed()
    {
        Source(
            "a.db",
            $"{TwoGames} CREATE TABLE log (game, line); INSERT INTO log VALUES ('1', 'x'); INSERT INTO moves (game_id, n) VALUES ('gone', 1)"
        );
        _lab.Merge();
        Assert.Equal(
            [("moves", 1L), ("log", 1L)],
            _lab.Results["a.db"].LeftOut.Select(rows => (rows.Table, rows.Rows))
        );

        _lab.Rule = _lab.Rule with { Tables = ["log.game"] };
        _lab.Merge();

        Assert.Empty(_lab.Results["a.db"].LeftOut);
        Assert.Equal(["x"], Query("SELECT line FROM log"));
    }

    [Fact]
    public void A_merged_database_that_is_damaged_is_reported_although_no_source_has_changed()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        using (var file = File.OpenWrite(_lab.To("all.db")))
            file.SetLength(file.Length / 2);

        _lab.Merge();

        Assert.StartsWith("is damaged", _lab.FailedTargets["all.db"], StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_page_of_a_small_merged_database_is_found_by_the_next_run()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged("CREATE TABLE own (value); INSERT INTO own VALUES (1)");
        var page = Query("SELECT rootpage FROM sqlite_schema WHERE name = 'own'").Single();
        using (var file = File.OpenWrite(_lab.To("all.db")))
        {
            file.Position = (long.Parse(page, System.Globalization.CultureInfo.InvariantCulture) - 1) * 4096;
            file.Write(new byte[4096]);
        }

        _lab.Merge();

        Assert.StartsWith("is damaged", _lab.FailedTargets["all.db"], StringComparison.Ordinal);
    }

    // The files were written by the last version without a ledger, which merged TwoGames.
    [Fact]
    public void A_database_of_an_earlier_version_goes_on_with_the_applications_edits_and_deletions()
    {
        Source("a.db", TwoGames);
        Merged(EarlierVersion.Merged + "UPDATE games SET checked = 'failed'; DELETE FROM games WHERE game_id = '2'");
        MergeFixture.Execute(_lab.Notes("merged.db"), EarlierVersion.Notes);
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");
        Assert.Equal((1, 1), (_lab.Merge().Added, _lab.Removed));

        Source("a.db", "UPDATE games SET board = 'square'");
        _lab.Merge();

        Assert.Equal(
            ["1 square failed 2", "3 square pending 0"],
            Query(
                "SELECT game_id || ' ' || board || ' ' || checked || ' ' || (SELECT count(*) FROM moves m WHERE m.game_id = games.game_id) FROM games ORDER BY 1"
            )
        );
        Assert.Equal(["2"], Query("SELECT version FROM holdfast_merged"));
    }

    [Fact]
    public void An_earlier_version_of_a_source_adds_games_and_changes_none()
    {
        Source(
            "a.db",
            $"{Schema} INSERT INTO games VALUES ('2', 'hex', 'passed'); INSERT INTO moves (game_id, n, move) VALUES ('2', 1, 'c')"
        );
        _lab.Merge();
        MergeFixture.Execute(_lab.Notes("version"), TwoGames);
        MergeFixture.Execute(
            _lab.Notes("version"),
            "CREATE TABLE running (game_id TEXT); INSERT INTO running VALUES ('2')"
        );

        using (
            var merger = new DatabaseMerger(
                _lab.Rule,
                new MergePlaces(_lab.To(""), _lab.Notes(""), null),
                false,
                () => "id",
                () => { }
            )
        )
            merger.Merge(
                new MergeSource(TreePath.From("a.db"), $"file:{_lab.Notes("version")}?mode=ro", "") { IsEarlier = true }
            );

        Assert.Equal(["1 pending", "2 passed"], Query("SELECT game_id || ' ' || checked FROM games ORDER BY 1"));
    }

    [Fact]
    public void A_longer_recording_erases_nothing_for_which_its_database_has_no_column_or_table()
    {
        Source("a.db", $"{TwoGames} ALTER TABLE games ADD elo; UPDATE games SET elo = 1500");
        Source("a.db", "CREATE TABLE notes (game_id TEXT, line); INSERT INTO notes VALUES ('1', 'analysis')");
        _lab.Merge();

        Source("b.db", $"{TwoGames} INSERT INTO moves (game_id, n) VALUES ('1', 3)");
        _lab.Merge();
        Source("b.db", "UPDATE games SET checked = 'passed' WHERE game_id = '1'");
        _lab.Merge();

        Assert.Equal(
            ["1500 analysis passed"],
            Query("SELECT elo || ' ' || line || ' ' || checked FROM games JOIN notes USING (game_id)")
        );
        Assert.Equal(["4"], Query("SELECT count(*) FROM moves"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void New_games_do_not_hide_those_that_were_lost_with_a_merged_database(bool isRolledBack)
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        File.Copy(_lab.To("all.db"), _lab.To("older"));
        Source("b.db", $"{Schema} INSERT INTO games (game_id) VALUES ('3')");
        _lab.Merge();

        File.Delete(_lab.To("all.db"));
        if (isRolledBack)
            File.Move(_lab.To("older"), _lab.To("all.db"));
        Source("b.db", "DELETE FROM games; INSERT INTO games (game_id) VALUES ('4'), ('5')");
        _lab.Merge();

        Assert.Equal((5, 4), (_lab.EverMerged, _lab.Rows["all.db"]));
    }

    [Theory]
    [InlineData("renamed to m_hex_2026.db", "1")]
    [InlineData("renamed to saved", "1")]
    [InlineData("lost its tables", "1")]
    [InlineData("no longer fits", "1")]
    [InlineData("removed", "1,2")]
    public void A_deleted_game_comes_back_only_if_its_merged_database_was_removed(string change, string games)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("m_{board}.db") };
        var (name, file) = ("m_hex.db", _lab.To("m_hex.db"));
        Source("a.db", TwoGames);
        _lab.Merge();
        MergeFixture.Execute(file, "DELETE FROM moves WHERE game_id = '2'; DELETE FROM games WHERE game_id = '2'");
        _lab.Merge();

        if (change.StartsWith("renamed", StringComparison.Ordinal))
            File.Move(file, _lab.To(change.Split(' ')[^1]));
        else if (change == "no longer fits")
            _lab.Rule = _lab.Rule with { Into = MergedName.Parse(name = "all.db") };
        else
            File.Delete(file);
        if (change == "lost its tables")
            MergeFixture.Execute(file, $"{Schema} INSERT INTO games (game_id) VALUES ('1')");
        _lab.Merge();

        Assert.Equal(games.Split(','), _lab.Query(name, "SELECT game_id FROM games ORDER BY 1"));
        Assert.Equal(2, _lab.Rows.Values.Sum() + _lab.Removed);
        Assert.Contains(change, Assert.Single(_lab.Notices), StringComparison.Ordinal);
        _lab.Merge();
        Assert.Equal((2, 0), (_lab.Rows.Values.Sum() + _lab.Removed, _lab.Notices.Count));
    }

    [Fact]
    public void A_game_that_merging_overlooks_counts_as_seen_and_a_rejected_one_does_not()
    {
        _lab.Rule = _lab.Rule with { Where = "board = 'hex'" };
        Source("a.db", TwoGames);
        _lab.Merge();
        Source("a.db", "INSERT INTO games (game_id, board) VALUES ('3', 'hex')");
        // With the hashes of another job, no page seems to have changed.
        using var other = new MergeFixture { Rule = _lab.Rule };
        File.Copy(_lab.From("a.db"), other.From("a.db"));
        other.Merge();
        MergeFixture.Execute(
            _lab.Notes("notes.db"),
            $"ATTACH '{other.Notes("notes.db")}' AS other; REPLACE INTO main.hashes SELECT * FROM other.hashes"
        );

        _lab.Merge();
        Assert.Equal((3, 2), (_lab.EverMerged, _lab.Rows["all.db"]));

        Source("a.db", "INSERT INTO games (game_id, board) VALUES ('4', 'square')");
        _lab.Time.Advance(TimeSpan.FromDays(1));
        _lab.Merge();
        Assert.Equal((3, 3), (_lab.EverMerged, _lab.Rows["all.db"]));
    }

    [Theory]
    [InlineData("hex", false)]
    [InlineData("hex", true)]
    [InlineData("square", false)]
    public void An_older_copy_of_a_source_sets_no_value_back_until_that_is_accepted(string lostBoard, bool wasAway)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        File.Copy(_lab.From("a.db"), _lab.Notes("older"));
        Source("a.db", "UPDATE games SET checked = 'passed' WHERE game_id = '1'");
        Source("a.db", $"INSERT INTO games (game_id, board) VALUES ('3', '{lostBoard}')");
        _lab.Merge();
        File.Delete(_lab.From("a.db"));
        if (wasAway)
            _lab.Merge();

        File.Move(_lab.Notes("older"), _lab.From("a.db"));
        Source("a.db", "INSERT INTO games (game_id) VALUES ('4')");
        Assert.Equal(1, _lab.Merge().Added);
        _lab.Merge();

        Assert.Matches("^a.db 1: .*older copy", Assert.Single(_lab.Rejected));
        Assert.Equal(["passed"], _lab.Query("hex.db", "SELECT checked FROM games WHERE game_id = '1'"));
        MergeFixture.Execute(_lab.To("hex.db"), "UPDATE games SET checked = 'pending'");
        _lab.Merge();
        Assert.Empty(_lab.Rejected);
        Source("a.db", "UPDATE games SET checked = 'failed' WHERE game_id = '1'");
        Assert.Equal(1, _lab.Merge().Replaced);
    }

    [Fact]
    public void A_source_that_deletes_its_oldest_games_still_corrects_the_others()
    {
        Source("a.db", TwoGames);
        _lab.Merge();

        Source("a.db", "DELETE FROM games WHERE game_id = '1'; UPDATE games SET checked = 'passed'");
        File.Delete(_lab.Notes("notes.db"));

        Assert.Equal((1, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
    }

    [Fact]
    public void Equally_complete_recordings_with_other_values_are_refused_until_the_merged_source_is_gone()
    {
        Source("a.db", TwoGames);
        _lab.Merge();

        Source("b.db", $"{TwoGames} UPDATE games SET checked = 'passed'");
        Assert.Equal((0, 2), (_lab.Merge().Replaced, _lab.Rejected.Count));
        File.Delete(_lab.From("a.db"));

        Assert.Equal((2, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
    }

    [Fact]
    public void Recordings_that_differ_only_where_they_may_are_duplicates()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        var merged = _lab.Content();
        Source("b.db", $"{TwoGames} UPDATE games SET checked = 'passed'");
        _lab.Merge();
        Assert.Contains("other values in games.checked;", _lab.Rejected[0], StringComparison.Ordinal);

        _lab.Rule = _lab.Rule with { MayDiffer = ["games.checked"] };

        Assert.Equal((0, 0, 2), (_lab.Merge().Replaced, _lab.Rejected.Count, _lab.Results["b.db"].Duplicates));
        Assert.Equal(merged, _lab.Content());
    }

    [Theory]
    [InlineData("a.db", 4, "hex", "")]
    [InlineData("a.db", 4, "square", "")]
    [InlineData("a.db", 4, "hex", "DELETE FROM games")]
    [InlineData("b.db", 3, "hex", "")]
    [InlineData("b.db", 4, "square", "")]
    [InlineData("b.db", 6, "hex", "")]
    public void Another_game_with_a_merged_key_is_refused_by_name(string file, int moves, string board, string edit)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", GameOf("first", 4, "hex"));
        _lab.Merge();
        MergeFixture.Execute(_lab.To("hex.db"), edit);
        var merged = _lab.Content();
        File.Delete(_lab.From("a.db"));

        Source(file, GameOf("second", moves, board));
        _lab.Merge();

        Assert.Matches("1: another game was merged with its key", Assert.Single(_lab.Rejected));
        Assert.Equal(merged, _lab.Content());
    }

    [Fact]
    public void A_source_that_is_emptied_and_uses_a_key_again_leaves_the_merged_game()
    {
        Source("a.db", GameOf("first", 10, "hex"));
        _lab.Merge();
        var merged = _lab.Content();

        Source(
            "a.db",
            "DROP TABLE moves; DROP TABLE games;" + GameOf("second", 12, "hex") + "UPDATE games SET checked = 'first'"
        );
        _lab.Merge();

        Assert.Matches("1: another game was merged with its key", Assert.Single(_lab.Rejected));
        Assert.Equal(merged, _lab.Content());
    }

    [Theory]
    [InlineData("'b6c96-s1234567-d7654321'", "b.db", true)]
    [InlineData("'b6c96-s1234567-d7654321'", "a.db", true)]
    [InlineData("'2026-03-01'", "b.db", true)]
    [InlineData("'seed 12345678-' || column1", "b.db", false)]
    public void A_time_or_id_that_other_games_have_too_does_not_make_two_games_one(string id, string file, bool isOther)
    {
        var games = $"INSERT INTO games (game_id, checked) SELECT column1, {id} FROM (VALUES ('1'), ('2'));";
        Source("a.db", Schema + games + Moves("3344556012601"));
        _lab.Merge();

        Source(file, (file == "a.db" ? "DELETE FROM moves;" : Schema + games) + Moves("012560124563201"));
        _lab.Merge();

        Assert.Equal(isOther, _lab.Rejected.Any(row => row.Contains("1: another game", StringComparison.Ordinal)));
        Assert.Equal([isOther ? "13" : "15"], Query("SELECT count(*) FROM moves"));
    }

    [Fact]
    public void A_rotation_makes_no_duplicates_although_the_notes_are_restored_from_before_the_last_one()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        var notes = File.ReadAllBytes(_lab.Notes("notes.db"));
        Rotate("1.db", "3");
        _lab.Merge();
        File.WriteAllBytes(_lab.Notes("notes.db"), notes);

        Rotate("2.db", "4");

        Assert.Equal(0, _lab.Merge().Duplicates);
        Assert.Equal(["4"], Query("SELECT count(*) FROM games"));

        void Rotate(string name, string game)
        {
            File.Move(_lab.From("a.db"), _lab.From(name));
            Source("a.db", $"{Schema} INSERT INTO games (game_id) VALUES ('{game}')");
        }
    }

    [Fact]
    public void No_game_of_a_small_source_is_merged_while_any_of_its_pages_is_damaged()
    {
        _lab.AreSourcesLarge = false;
        Source("a.db", TwoGames + "CREATE TABLE other AS VALUES (1)");
        _lab.Merge();
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");
        File.WriteAllBytes(_lab.From("a.db"), [.. File.ReadAllBytes(_lab.From("a.db"))[..^4096], .. new byte[4096]]);

        Assert.Equal(0, _lab.Merge().Added);

        Assert.StartsWith("is damaged", _lab.Results["a.db"].Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void No_game_of_a_small_source_is_merged_while_rows_without_numbers_are_out_of_order()
    {
        _lab.AreSourcesLarge = false;
        Source("a.db", TwoGames.Replace("(game_id, n))", "(game_id, n)) WITHOUT ROWID", StringComparison.Ordinal));
        var bytes = File.ReadAllBytes(_lab.From("a.db"));
        // The pointers to the first and the third cell, on the last page.
        var (first, third) = (bytes.Length - 4096 + 8, bytes.Length - 4096 + 12);
        (bytes[first + 1], bytes[third + 1]) = (bytes[third + 1], bytes[first + 1]);
        File.WriteAllBytes(_lab.From("a.db"), bytes);

        Assert.Equal(0, _lab.Merge().Added);

        Assert.Contains("not in the order", _lab.Results["a.db"].Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(99, "null")]
    [InlineData(100, "blob")]
    public void A_long_value_of_a_game_stays_when_its_source_empties_it(int bytes, string type)
    {
        Source("a.db", $"{TwoGames} UPDATE games SET checked = randomblob({bytes})");
        _lab.Merge();

        Source("a.db", "UPDATE games SET checked = NULL");
        _lab.Merge();

        Assert.Equal([type, type], Query("SELECT typeof(checked) FROM games"));
    }

    [Theory]
    [InlineData("d4 d5 c4 e6 Nc3 Nf6 Bg5 Be7", true)]
    [InlineData("e4 e5 Nf3 Nc6 Bb5 a6 Ba4 Nf6 O-O", false)]
    [InlineData("1.e4 e5 Nf3 Nc6 Bb5 a6 Ba4 Nf6", false)]
    public void A_game_of_one_row_without_a_time_is_another_one_if_its_record_begins_and_ends_otherwise(
        string next,
        bool isOther
    )
    {
        const string first = "e4 e5 Nf3 Nc6 Bb5 a6 Ba4 Nf6";
        Source("a.db", $"CREATE TABLE games (game_id PRIMARY KEY, moves); INSERT INTO games VALUES ('1', '{first}')");
        _lab.Merge();

        Source("a.db", $"UPDATE games SET moves = '{next}'");
        _lab.Merge();

        Assert.Equal([isOther ? first : next], Query("SELECT moves FROM games"));
        Assert.Equal(isOther, _lab.Rejected.Count == 1);
    }

    [Theory]
    [InlineData("moves", false)]
    [InlineData("games", false)]
    [InlineData("moves", true)]
    public void No_game_of_a_source_is_merged_while_an_index_lacks_its_new_rows(string table, bool isDayLater)
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        var (merged, old) = (_lab.Content(), File.ReadAllBytes(_lab.From("a.db")));
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3'); INSERT INTO moves VALUES ('3', 1, 'd', NULL)");
        var intact = File.ReadAllBytes(_lab.From("a.db"));
        // The pages are those of the schema, of games and its index, and of moves and its index.
        var (torn, at) = (intact.ToArray(), (table == "games" ? 2 : 4) * 4096);
        old.AsSpan(at, 4096).CopyTo(torn.AsSpan(at));
        File.WriteAllBytes(_lab.From("a.db"), torn);
        _lab.Time.Advance(TimeSpan.FromDays(isDayLater ? 2 : 0));

        _lab.Merge();

        Assert.StartsWith("is damaged", _lab.Results["a.db"].Problem, StringComparison.Ordinal);
        Assert.Equal(merged, _lab.Content());
        File.WriteAllBytes(_lab.From("a.db"), intact);
        _lab.Merge();
        Assert.Equal(["d"], Query("SELECT move FROM moves WHERE game_id = '3'"));
    }

    [Theory]
    [InlineData("b.db", "012560124563201")]
    [InlineData("b.db", "0125601")]
    [InlineData("a.db", "012560124563201")]
    public void A_game_with_few_different_moves_is_told_from_another_with_its_key(string file, string moves)
    {
        Source("a.db", Schema + "INSERT INTO games (game_id) VALUES ('1');" + Moves("3344556012601"));
        _lab.Merge();
        var merged = _lab.Content();

        Source(
            file,
            (file == "a.db" ? "DELETE FROM moves;" : Schema + "INSERT INTO games (game_id) VALUES ('1');")
                + Moves(moves)
        );
        _lab.Merge();

        Assert.Matches("1: another game was merged with its key", Assert.Single(_lab.Rejected));
        Assert.Equal(merged, _lab.Content());
    }

    [Theory]
    [InlineData("score = NULL", 10)]
    [InlineData("score = x''", 10)]
    [InlineData("score = '{}'", 10)]
    [InlineData("score = zeroblob(8)", 10)]
    [InlineData("score = NULL WHERE n = 1", 9)]
    [InlineData("score = 'other'", 0)]
    public void A_column_that_a_source_empties_in_all_rows_keeps_its_values(string change, int kept)
    {
        Source("a.db", GameOf("first", 10, "hex") + "; UPDATE moves SET score = randomblob(40)");
        _lab.Merge();

        Source("a.db", $"UPDATE moves SET {change}");
        _lab.Merge();
        Source("a.db", "UPDATE moves SET move = 'corrected' WHERE n = 2");
        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Equal([$"{kept}"], Query("SELECT count(*) FROM moves WHERE length(score) = 40"));
        Assert.Equal(["corrected"], Query("SELECT move FROM moves WHERE n = 2"));
    }

    [Theory]
    [InlineData("a.db", "", "record = hex(randomblob(30)), ended = '2027-01-02 10:00:00'", true)]
    [InlineData("a.db", "", "record = hex(randomblob(30)), updated = '2027-01-02 10:00:00'", false)]
    [InlineData("a.db", "", "ended = '2027-01-02T10:00:00.000000+00:00'", false)]
    [InlineData("b.db", "DELETE FROM games", "record = hex(randomblob(30)), ended = NULL", true)]
    [InlineData("b.db", "DELETE FROM games", "record = hex(randomblob(30))", false)]
    public void A_game_of_one_row_is_another_one_with_another_record_and_time(
        string file,
        string edit,
        string change,
        bool isOther
    )
    {
        const string Game = """
            CREATE TABLE games (game_id TEXT PRIMARY KEY, board TEXT, status TEXT, record TEXT, ended TEXT, updated TEXT);
            INSERT INTO games VALUES ('1', 'hex', 'done', 'a1 b2 c3 d4 e5 f6 g7 h8 a2 b3', '2027-01-01 10:00:00', NULL);
            """;
        Source("a.db", Game + "UPDATE games SET updated = '2027-01-01 11:00:00'");
        _lab.Merge();
        Merged(edit);

        Source(
            file,
            (file == "a.db" ? "" : Game)
                + $"UPDATE games SET updated = '2027-01-01 12:00:00'; UPDATE games SET {change}"
        );
        _lab.Merge();

        Assert.Equal(
            isOther ? 1 : 0,
            _lab.Rejected.Count(reason => reason.Contains("another game", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void A_file_that_is_put_back_after_a_rollback_gets_the_games_that_came_meanwhile()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        File.Copy(_lab.To("all.db"), _lab.Notes("early"));
        foreach (var key in (int[])[3, 4, 5, 6, 7])
        {
            Source("a.db", $"INSERT INTO games (game_id) VALUES ('{key}')");
            _lab.Merge();
        }
        File.Copy(_lab.To("all.db"), _lab.Notes("late"));
        File.Copy(_lab.Notes("early"), _lab.To("all.db"), overwrite: true);
        Source("a.db", "INSERT INTO games (game_id) VALUES ('8')");
        _lab.Merge();

        File.Copy(_lab.Notes("late"), _lab.To("all.db"), overwrite: true);
        _lab.Merge();

        Assert.Equal(["8"], Query("SELECT count(*) FROM games"));
    }

    [Theory]
    [InlineData("n <= 1")]
    [InlineData("n <= 6")]
    [InlineData("n NOT IN (1, 5, 10)")]
    [InlineData("n % 2 = 0 AND n < 10 OR n = 3")]
    public void A_cleanup_in_batches_leaves_the_merged_game_whole(string batch)
    {
        Source("a.db", GameOf("first", 10, "hex"));
        _lab.Merge();

        Source("a.db", $"DELETE FROM moves WHERE {batch}");
        _lab.Merge();
        Assert.Matches("1: it has lost its first or most rows in moves", Assert.Single(_lab.Rejected));
        Source("a.db", "DELETE FROM moves; DELETE FROM games");
        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Equal(["10"], Query("SELECT count(*) FROM moves"));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("2027-01-03 10:00:00", false)]
    public void A_game_with_other_moves_only_is_another_one_unless_it_has_the_same_time(string time, bool isOther)
    {
        var same = $"UPDATE games SET checked = '{time}';";
        Source("a.db", GameOf("first", 10, "hex") + same);
        _lab.Merge();
        File.Delete(_lab.From("a.db"));

        Source("a.db", GameOf("second", 10, "hex") + same + "INSERT INTO games (game_id) VALUES ('2')");
        _lab.Merge();
        Source("a.db", "UPDATE games SET checked = 'edited' WHERE game_id = '2'");
        _lab.Merge();

        Assert.Equal(isOther ? 1 : 0, _lab.Rejected.Count);
        Assert.Equal([isOther ? "first" : "secon"], Query("SELECT DISTINCT substr(move, 1, 5) FROM moves"));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("2027-01-03 10:00:00", 1)]
    public void Moves_that_are_all_rewritten_in_place_are_a_correction_if_the_game_keeps_a_time(
        string time,
        int corrected
    )
    {
        Source("a.db", GameOf("first", 10, "hex") + $"UPDATE games SET checked = '{time}'");
        _lab.Merge();

        Source("a.db", "UPDATE moves SET move = upper(move)");

        Assert.Equal((corrected, 1 - corrected), (_lab.Merge().Replaced, _lab.Rejected.Count));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Games_of_a_database_that_is_rotated_by_renaming_are_no_duplicates(bool isSeenAtOnce)
    {
        Source("live.db", TwoGames);
        _lab.Merge();

        File.Move(_lab.From("live.db"), _lab.To("away"));
        Source("live.db", $"{Schema} INSERT INTO games (game_id) VALUES ('3')");
        if (!isSeenAtOnce)
            _lab.Merge();
        File.Move(_lab.To("away"), _lab.From("0.db"));
        Assert.Equal(0, _lab.Merge().Duplicates);
        File.Move(_lab.From("0.db"), _lab.From("1.db"));
        File.Move(_lab.From("live.db"), _lab.From("0.db"));
        Source("live.db", $"{Schema} INSERT INTO games (game_id) VALUES ('4')");
        Assert.Equal(0, _lab.Merge().Duplicates);
        Source("1.db", "UPDATE moves SET move = 'z' WHERE n = 2");
        File.Copy(_lab.From("0.db"), _lab.From("copy.db"));

        var result = _lab.Merge();

        Assert.Equal((1, 1), (result.Replaced, result.Duplicates));
        Assert.Equal(["a", "z", "c"], Query("SELECT move FROM moves ORDER BY game_id, n"));
    }

    [Fact]
    public void A_change_just_before_a_rotation_arrives_from_the_renamed_database()
    {
        Source("live.db", TwoGames);
        _lab.Merge();

        Source("live.db", "UPDATE games SET checked = 'won' WHERE game_id = '2'");
        File.Move(_lab.From("live.db"), _lab.From("0.db"));
        Source("live.db", $"{Schema} INSERT INTO games (game_id) VALUES ('3')");
        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Equal(["pending", "won", "pending"], Query("SELECT checked FROM games ORDER BY game_id"));
    }

    [Fact]
    public void A_game_stays_with_the_rows_of_the_application_that_have_its_key()
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        _lab.Merge();
        MergeFixture.Execute(
            _lab.To("hex.db"),
            "CREATE TABLE marks (game_id, mark); INSERT INTO marks VALUES ('1', 'good')"
        );

        Source("a.db", "UPDATE games SET board = 'square'");
        _lab.Merge();

        Assert.Matches("1: it belongs into another merged database", Assert.Single(_lab.Rejected));
        Assert.Equal(["1"], _lab.Query("hex.db", "SELECT game_id FROM games"));
        Assert.Equal(["2"], _lab.Query("square.db", "SELECT game_id FROM games"));
    }

    [Theory]
    [InlineData("-wal")]
    [InlineData("-journal")]
    public void No_merged_database_is_made_beside_the_log_of_a_former_one(string suffix)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", GameOf("first", 4, "hex"));
        File.WriteAllText(_lab.To($"hex.db{suffix}"), "pages");

        _lab.Merge();
        Assert.False(File.Exists(_lab.To("hex.db")));

        File.Delete(_lab.To($"hex.db{suffix}"));
        Assert.Equal(1, _lab.Merge().Added);
    }

    [Fact]
    public void New_scores_for_all_moves_of_a_game_are_a_correction_and_the_earlier_values_are_kept()
    {
        Source("a.db", GameOf("first", 4, "hex") + "UPDATE moves SET score = n");
        _lab.Merge();

        Source("a.db", "UPDATE games SET checked = 'again'; UPDATE moves SET score = n + 0.5");

        Assert.Equal((1, 0), (_lab.Merge().Replaced, _lab.Rejected.Count));
        Assert.Equal(
            ["checked first corrected", .. Enumerable.Range(1, 4).Select(n => $"score {n}.0 corrected")],
            Replaced()
        );
    }

    [Theory]
    [InlineData(3, "move b contradicted")]
    [InlineData(5, "move first2 replaced")]
    public void Of_two_recordings_that_contradict_each_other_no_value_is_lost(int moves, string kept)
    {
        Source("a.db", GameOf("first", 4, "hex"));
        _lab.Merge();

        Source("b.db", GameOf("first", moves, "hex") + "UPDATE moves SET move = 'b' WHERE n = 2");
        _lab.Merge();
        File.Delete(_lab.Notes("notes.db"));
        _lab.Merge();

        Assert.Equal([kept], Replaced());
    }

    [Fact]
    public void A_row_that_a_source_deletes_from_the_middle_of_a_game_is_deleted_and_its_values_are_kept()
    {
        Source("a.db", GameOf("first", 3, "hex"));
        _lab.Merge();

        Source("a.db", "DELETE FROM moves WHERE n = 2");
        _lab.Merge();

        Assert.Equal(["1", "3"], Query("SELECT n FROM moves ORDER BY 1"));
        Assert.Equal(["move first2 deleted", "n 2 deleted"], Replaced());
    }

    [Theory]
    [InlineData("checked = 'passed'")]
    [InlineData("checked = 'passed', board = 'square'")]
    public void An_older_copy_that_lacks_no_game_sets_no_value_back(string change)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        _lab.Merge();
        File.Copy(_lab.From("a.db"), _lab.Notes("older"));
        Source("a.db", $"UPDATE games SET {change} WHERE game_id = '1'");
        _lab.Merge();
        var merged = _lab.Content();

        File.Move(_lab.Notes("older"), _lab.From("a.db"), overwrite: true);
        _lab.Merge();

        Assert.Matches("^a.db 1: .*older copy", Assert.Single(_lab.Rejected));
        Assert.Equal(merged, _lab.Content());
    }

    [Fact]
    public void A_source_whose_changes_are_still_in_its_log_is_no_older_copy()
    {
        Source("a.db", $"{TwoGames}; PRAGMA journal_mode = WAL");
        File.Copy(_lab.From("a.db"), _lab.Notes("before"));
        const string grow = "CREATE TABLE one (x); CREATE TABLE two (x)";
        Source("a.db", grow);
        _lab.Merge();
        File.Move(_lab.Notes("before"), _lab.From("a.db"), overwrite: true);
        using var application = Connection.OpenForeign($"file:{_lab.From("a.db")}", null);
        application.Execute($"{grow}; UPDATE games SET checked = 'passed'");

        _lab.Merge();

        Assert.Equal(["passed", "passed"], Query("SELECT checked FROM games"));
    }

    [Theory]
    [InlineData("DELETE", 30, false)]
    [InlineData("DELETE", 30, true)]
    [InlineData("WAL", 10, false)]
    public void An_older_copy_that_was_never_merged_sets_no_value_back(string journal, long modified, bool wasAway)
    {
        Source("a.db", $"PRAGMA journal_mode = {journal}; {TwoGames}");
        File.Copy(_lab.From("a.db"), _lab.Notes("older"));
        Source("a.db", "UPDATE games SET checked = 'passed' WHERE game_id = '1'");
        _lab.Modified = 20;
        _lab.Merge();
        File.Delete(_lab.From("a.db"));
        if (wasAway)
            _lab.Merge();

        File.Move(_lab.Notes("older"), _lab.From("a.db"));
        _lab.Modified = modified;
        _lab.Merge();
        Source("a.db", "UPDATE games SET checked = 'failed' WHERE game_id = '2'");
        _lab.Modified = 40;
        _lab.Merge();

        Assert.Matches("^a.db 1: .*older copy", Assert.Single(_lab.Rejected));
        Assert.Equal(["passed", "failed"], Query("SELECT checked FROM games ORDER BY game_id"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_edited_game_whose_board_is_corrected_stays_in_one_merged_database(bool areNotesLost)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        _lab.Merge();
        MergeFixture.Execute(_lab.To("hex.db"), "UPDATE games SET checked = 'failed' WHERE game_id = '1'");
        if (areNotesLost)
            File.Delete(_lab.Notes("notes.db"));

        Source("a.db", "UPDATE games SET board = 'square'");
        _lab.Merge();

        Assert.Equal(new Dictionary<string, long> { ["hex.db"] = 1, ["square.db"] = 1 }, _lab.Rows);
        Assert.Matches("^a.db 1: it belongs into another", Assert.Single(_lab.Rejected));
    }

    [Theory]
    [InlineData("")]
    [InlineData("INSERT INTO games (game_id) VALUES ('3')")]
    public void A_table_that_was_dropped_is_reported_until_it_exists_again(string played)
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged("ALTER TABLE moves RENAME TO plies");

        Source("a.db", played);
        _lab.Merge();
        Assert.StartsWith("has lost its table moves", _lab.FailedTargets["all.db"], StringComparison.Ordinal);
        Merged("ALTER TABLE plies RENAME TO moves");
        _lab.Merge();

        Assert.Empty(_lab.FailedTargets);
    }

    [Fact]
    public void Games_wait_until_their_source_has_a_column_under_the_name_that_the_application_gave_it()
    {
        const string Rename = "ALTER TABLE games RENAME COLUMN board TO shape";
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged(Rename);
        Source("a.db", "INSERT INTO games (game_id, board) VALUES ('3', 'square')");

        _lab.Merge();
        Assert.Contains(_lab.Rejected, one => one.Contains("lost its column games.board", StringComparison.Ordinal));
        Assert.Equal(["hex", "hex"], Query("SELECT shape FROM games"));
        Source("a.db", Rename);
        _lab.Merge();

        Assert.Empty(_lab.Rejected);
        Assert.Equal(["hex", "hex", "square"], Query("SELECT shape FROM games ORDER BY game_id"));
        Assert.Empty(Query("SELECT name FROM pragma_table_info('games') WHERE name = 'board'"));
    }

    [Fact]
    public void Rows_of_a_metadata_table_count_as_merged_only_when_a_merged_database_keeps_them()
    {
        Source("a.db", $"{TwoGames} CREATE TABLE settings (name, value); INSERT INTO settings VALUES ('seed', 1)");
        _lab.Merge();
        Source("a.db", "UPDATE settings SET value = 2");

        _lab.Merge(isPlan: true);
        Assert.Equal("settings", Assert.Single(_lab.Results["a.db"].LeftOut).Table);
        _lab.Merge();
        File.Delete(_lab.Notes("notes.db"));
        _lab.Merge(isPlan: true);

        Assert.Empty(_lab.Results["a.db"].LeftOut);
        Assert.Equal(["1", "2"], Query("SELECT value FROM holdfast_metadata WHERE column = 'value' ORDER BY 1"));
    }

    [Fact]
    public void A_change_from_an_integer_zero_to_a_real_one_arrives()
    {
        Source("a.db", "CREATE TABLE games (game_id TEXT PRIMARY KEY, score); INSERT INTO games VALUES ('1', 0)");
        _lab.Merge();

        Source("a.db", "UPDATE games SET score = 0.0");
        _lab.Merge();

        Assert.Equal(["real"], Query("SELECT typeof(score) FROM games"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Schema)]
    [InlineData($"{Schema} INSERT INTO games (game_id) VALUES ('9')")]
    public void One_with_copies_is_not_begun_again_after_it_was_deleted_or_recreated(string? recreated)
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        _lab.Protected = ["all.db"];
        File.Delete(_lab.To("all.db"));
        if (recreated is not null)
            Merged(recreated);

        Assert.Equal(["all.db"], Assert.Throws<LostTargetsException>(() => _lab.Merge()).Names);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(Schema)]
    public void One_with_copies_is_not_begun_again_if_that_happens_during_a_run(string? recreated)
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");
        _lab.Protected = ["all.db"];
        _lab.Beat = () =>
        {
            _lab.Beat = () => { };
            File.Delete(_lab.To("all.db"));
            if (recreated is not null)
                Merged(recreated);
        };

        Assert.Equal(0, _lab.Merge().Added);

        Assert.Equal("was deleted or recreated during this run", _lab.FailedTargets["all.db"]);
        Assert.Throws<LostTargetsException>(() => _lab.Merge());
    }

    [Fact]
    public void One_with_copies_goes_on_after_it_was_rebuilt_with_its_games()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        _lab.Protected = ["all.db"];
        File.Delete(_lab.To("all.db"));
        Merged(TwoGames);
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");

        Assert.Equal(1, _lab.Merge().Added);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_retired_one_is_left_alone_and_its_games_are_rejected(bool isRemoved)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", $"{TwoGames} INSERT INTO games (game_id, board) VALUES ('3', 'square')");
        _lab.Merge();
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db", ["hex.db"]) };
        var before = File.ReadAllBytes(_lab.To("hex.db"));
        if (isRemoved)
            File.Delete(_lab.To("hex.db"));
        Source("a.db", "INSERT INTO games (game_id, board) VALUES ('4', 'hex'), ('5', 'square')");

        _lab.Merge();
        _lab.Merge();

        Assert.Equal(
            isRemoved ? null : before,
            File.Exists(_lab.To("hex.db")) ? File.ReadAllBytes(_lab.To("hex.db")) : null
        );
        Assert.Equal(
            3,
            _lab.Results["a.db"]
                .Rejected.Count(one => one is { IsByRule: true, Reason: "its merged database is retired" })
        );
        Assert.Equal(new Dictionary<string, long> { ["square.db"] = 2 }, _lab.Rows);
        Assert.Equal(2, _lab.EverMerged);
    }

    [Fact]
    public void Rows_with_the_key_in_a_file_of_their_own_are_named()
    {
        Source("games.db", $"{TwoGames} DROP TABLE moves");
        Source("moves.db", $"{TwoGames} DROP TABLE games; CREATE TABLE jobs AS SELECT 1 AS id");

        _lab.Merge();
        _lab.Merge();

        var rows = Assert.Single(_lab.Results["moves.db"].LeftOut);
        Assert.Equal(("moves", 3), (rows.Table, rows.Rows));
    }

    [Theory]
    [InlineData("")]
    [InlineData("PRIMARY KEY")]
    public void A_trigger_that_the_source_has_too_does_not_change_its_games_again(string key)
    {
        var triggers = $"""
            CREATE TABLE results (game_id TEXT {key});
            CREATE TRIGGER result AFTER INSERT ON games BEGIN
                INSERT INTO results VALUES (new.game_id);
                UPDATE games SET board = board || '!' WHERE game_id = new.game_id;
            END;
            """;
        Merged(
            $"{Schema} {triggers} CREATE TRIGGER own AFTER INSERT ON games BEGIN UPDATE games SET checked = 'queued'; END"
        );
        Source("a.db", $"{Schema} {triggers} INSERT INTO games (game_id) VALUES ('1')");

        _lab.Merge();

        Assert.Equal(
            ["1 hex! queued"],
            Query("SELECT game_id || ' ' || board || ' ' || checked FROM games JOIN results USING (game_id)")
        );
    }

    [Fact]
    public void A_source_that_began_as_its_copy_brings_no_withdrawn_edit_back()
    {
        Source("a.db", TwoGames);
        _lab.Merge();
        Merged("UPDATE moves SET score = 1");
        File.Copy(_lab.To("all.db"), _lab.From("seeded.db"));
        Merged("UPDATE moves SET score = NULL WHERE game_id = '2'");
        Source("seeded.db", "INSERT INTO games (game_id) VALUES ('3')");

        Assert.Equal(1, _lab.Merge().Added);

        Assert.Equal(["2"], Query("SELECT game_id FROM moves WHERE score IS NULL"));
        Assert.Equal(["score 1.0 contradicted"], Replaced());
    }

    [Theory]
    [InlineData("hex")]
    [InlineData("square")]
    public void One_that_is_rolled_back_during_a_run_gets_its_games_in_the_next(string board)
    {
        _lab.Rule = _lab.Rule with { Into = MergedName.Parse("{board}.db") };
        Source("a.db", TwoGames);
        _lab.Merge();
        var earlier = File.ReadAllBytes(_lab.To("hex.db"));
        Source("a.db", "INSERT INTO games (game_id) VALUES ('3')");
        _lab.Merge();
        Source("b.db", $"{Schema} INSERT INTO games (game_id, board) VALUES ('4', '{board}')");
        _lab.Beat = () =>
        {
            _lab.Beat = () => { };
            File.WriteAllBytes(_lab.To("hex.db"), earlier);
        };

        _lab.Merge();
        Assert.Contains("rolled back during this run", _lab.FailedTargets["hex.db"], StringComparison.Ordinal);
        _lab.Merge();

        Assert.Equal(4, _lab.Rows.Values.Sum());
    }

    private static string Moves(string all) =>
        string.Concat(all.Select((move, n) => $"INSERT INTO moves VALUES ('1', {n}, '{move}', NULL);"));

    private static string GameOf(string name, int moves, string board) =>
        $"{Schema} INSERT INTO games VALUES ('1', '{board}', '{name}');"
        + string.Concat(
            Enumerable.Range(1, moves).Select(n => $"INSERT INTO moves VALUES ('1', {n}, '{name}{n}', NULL);")
        );

    private IReadOnlyList<string> Replaced() =>
        Query("SELECT column || ' ' || value || ' ' || kind FROM holdfast_replaced ORDER BY 1");

    private void Source(string name, string sql) => MergeFixture.Execute(_lab.From(name), sql);

    private void Merged(string sql) => MergeFixture.Execute(_lab.To("all.db"), sql);

    private IReadOnlyList<string> Query(string sql) => _lab.Query("all.db", sql);
}
