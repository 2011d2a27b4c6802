using Holdfast.State.Merging;
using Holdfast.State.Sqlite;

namespace Holdfast.Tests.State.Merging;

[Trait("row", "C13")]
public sealed class DatabaseMergerTests : IDisposable
{
    private readonly MergeFixture _lab = new();

    public void Dispose() => _lab.Dispose();

    [Fact]
    public void Games_of_all_versions_of_a_schema_are_merged_with_their_moves()
    {
        for (var version = 1; version <= GameDatabase.Versions; version++) _lab.Create($"v{version}.db", version, new Game($"a{version}", 7), new Game($"b{version}", 3) { Board = "square8", Players = 3 });

        Assert.Equal(10, _lab.Merge().Added);

        Assert.Equal(["a1:7", "a2:7", "a3:7", "a4:7", "a5:7"], _lab.Query("merged_hex8_2p.db", "SELECT game_id || ':' || count(*) FROM moves JOIN games USING (game_id) GROUP BY game_id ORDER BY 1"));
        Assert.Equal(["b1:3", "b2:3", "b3:3", "b4:3", "b5:3"], _lab.Query("merged_square8_3p.db", "SELECT game_id || ':' || count(*) FROM moves JOIN games USING (game_id) GROUP BY game_id ORDER BY 1"));
        Assert.Equal(["3"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM snapshots JOIN moves USING (game_id, move_number)"));
        Assert.Equal(["4"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM choices one JOIN choices other ON one.previous = other.id AND one.game_id = other.game_id"));
        Assert.Equal(["merged_hex8_2p.db", "merged_square8_3p.db"], Directory.GetFiles(_lab.To("")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Games_without_moves_are_counted_until_they_have_some()
    {
        _lab.Create("a.db", 2, new Game("1", 9), new Game("2", 0), new Game("3", 9));
        _lab.Merge();
        Assert.Equal([new EmptyRows("moves", 1, 3)], _lab.Empty);
        _lab.Merge();
        Assert.Single(_lab.Empty);

        _lab.Create("b.db", 2, new Game("2", 4));
        _lab.Merge();
        Assert.Empty(_lab.Empty);
    }

    [Fact]
    public void All_new_games_are_checked_for_moves_and_later_only_the_last_ones()
    {
        _lab.Create("a.db", 1, [.. Enumerable.Range(0, 1200).Select(number => new Game($"{number}", number < 100 ? 0 : 1))]);
        _lab.Merge();
        Assert.Equal([new EmptyRows("moves", 100, 1200)], _lab.Empty);
        _lab.Merge();
        Assert.Empty(_lab.Empty);
    }

    [Fact]
    public void A_condition_decides_alone_which_games_are_complete()
    {
        _lab.Rule = _lab.Rule with { Where = "status = 'completed'" };
        _lab.Create("a.db", 1, new Game("1", 9), new Game("2", 0));
        Assert.Equal(2, _lab.Merge().Added);
        Assert.Empty(_lab.Empty);
    }

    [Theory]
    [InlineData("TEXT", "INTEGER", "7", true)]
    [InlineData("TEXT", "INTEGER", "7", false)]
    [InlineData("BIGINT", "VARCHAR(9)", "'7'", true)]
    [InlineData("BIGINT", "VARCHAR(9)", "'7'", false)]
    [InlineData("TEXT", "", "7", true)]
    [InlineData("BIGINT", "", "'7'", true)]
    [InlineData("BIGINT", "", "'7'", false)]
    public void Moves_belong_to_their_game_also_if_the_two_columns_have_different_types(string keyType, string referenceType, string reference, bool isIndexed)
    {
        _lab.Rule = new MergeRule("games", "game_id", MergedName.Parse("all.db"));
        _lab.Open("a.db", schema: $"""
            CREATE TABLE games (game_id {keyType} PRIMARY KEY);
            CREATE TABLE moves (game_id {referenceType} REFERENCES games, move TEXT);
            {(isIndexed ? "CREATE INDEX moves_by_game ON moves (game_id);" : "")}
            INSERT INTO games VALUES ('7'), ('7x'), ('y'), ('0');
            INSERT INTO moves VALUES ({reference}, 'first'), ({reference}, 'second'), ('y', 'other');
            """).Dispose();

        Assert.Equal(4, _lab.Merge().Added);

        Assert.Equal(["7 first", "7 second", "y other"], _lab.Query("all.db", "SELECT game_id || ' ' || move FROM moves ORDER BY 1"));
    }

    [Theory]
    [InlineData("NOCASE", "LOCALIZED")]
    [InlineData("lower", "slug")]
    public void A_database_with_a_collation_or_function_of_its_application_is_merged(string builtIn, string own)
    {
        _lab.Rule = new MergeRule("games", "game_id", MergedName.Parse("all.db"));
        _lab.Open("a.db", schema: $"""
            CREATE TABLE games (game_id TEXT PRIMARY KEY, name TEXT COLLATE NOCASE CHECK (lower(name) != ''));
            CREATE INDEX games_by_name ON games (name);
            INSERT INTO games VALUES ('1', 'first');
            PRAGMA writable_schema = ON;
            UPDATE sqlite_schema SET sql = replace(sql, '{builtIn}', '{own}');
            """).Dispose();

        Assert.Equal(1, _lab.Merge().Added);

        Assert.Equal(["first"], _lab.Query("all.db", "SELECT name FROM games"));
    }

    [Fact]
    public void A_second_run_changes_nothing_and_reads_only_what_is_new()
    {
        _lab.Create("a.db", 3, new Game("1", 5), new Game("2", 5));
        _lab.Create("b.db", 5, new Game("3", 5));
        _lab.Merge();
        var before = _lab.Content();
        var again = _lab.Merge();
        Assert.Equal((0, 0), (again.Added, again.Replaced));

        using (var database = _lab.Open("a.db", 3)) database.Add(new Game("4", 6));

        Assert.Equal(1, _lab.Merge().Added);
        Assert.StartsWith(before[..30], _lab.Content(), StringComparison.Ordinal);
        Assert.Equal(["4"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games"));
    }

    [Fact]
    public void Of_two_recordings_of_a_game_the_more_complete_one_stays_whatever_comes_first()
    {
        static Game Recording(string id, int moves, string note) => new(id, moves) { Note = note, Status = Game.Dated(id) };
        _lab.Create("a.db", 5, Recording("1", 5, "a"), Recording("2", 9, "a"), Recording("3", 4, "a"));
        _lab.Create("b.db", 1, Recording("1", 8, "b"), Recording("2", 3, "b"), Recording("3", 4, "b"));
        using var other = new MergeFixture();
        File.Copy(_lab.From("a.db"), other.From("a.db"));
        File.Copy(_lab.From("b.db"), other.From("b.db"));

        _lab.Merge();
        other.Merge(names => names.Reverse());

        Assert.Equal(["1 b0 8", "2 a0 9"], _lab.Query("merged_hex8_2p.db", "SELECT game_id || ' ' || min(move) || ' ' || count(*) FROM moves WHERE game_id < '3' GROUP BY game_id"));
        Assert.Equal(_lab.Content(), other.Content());
    }

    [Fact]
    public void A_game_that_went_on_after_it_was_merged_is_merged_again()
    {
        using var database = _lab.Open("a.db");
        database.Add(new Game("1", 2) { Status = "active" }, new Game("2", 0) { Status = "active" });
        _lab.Merge();

        database.Connection.Execute("INSERT INTO moves (game_id, move_number, move) VALUES ('2', 0, 'late'); UPDATE games SET status = 'completed'");

        Assert.Equal((2, null), (_lab.Merge().Replaced, _lab.Results["a.db"].Problem));
        Assert.Equal(["completed 2", "completed 1"], _lab.Query("merged_hex8_2p.db", "SELECT status || ' ' || (SELECT count(*) FROM moves WHERE game_id = games.game_id) FROM games ORDER BY game_id"));
    }

    [Fact]
    public void A_game_whose_moves_were_removed_later_keeps_them()
    {
        using var database = _lab.Open("a.db");
        database.Add(new Game("1", 6), new Game("2", 6));
        _lab.Merge();

        database.Connection.Execute("DELETE FROM snapshots; DELETE FROM moves WHERE game_id = '1'; DELETE FROM choices; DELETE FROM games WHERE game_id = '2'");
        _lab.Merge();

        Assert.Equal(["12"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM moves JOIN games USING (game_id)"));
    }

    [Fact]
    public void Games_for_which_the_condition_does_not_hold_are_rejected_until_it_does()
    {
        _lab.Rule = _lab.Rule with { Where = "status IN ('completed', 'finished') AND (SELECT count(*) FROM moves WHERE game_id = games.game_id) >= 5 -- as before" };
        using var database = _lab.Open("a.db", 2);
        database.Add(new Game("1", 6), new Game("2", 4), new Game("3", 9) { Status = "active" });
        Assert.Equal((1, 2), (_lab.Merge().Added, _lab.Rejected.Count));
        Assert.Equal("a.db 2: the condition 'where' does not hold", _lab.Rejected[0]);

        database.Connection.Execute("UPDATE games SET status = 'finished'");

        Assert.Equal((1, 1, null), (_lab.Merge().Added, _lab.Rejected.Count, _lab.Results["a.db"].Problem));
    }

    [Fact]
    public void The_rows_of_merged_databases_are_counted()
    {
        _lab.Create("a.db", 5, new Game("1", 5), new Game("2", 5), new Game("3", 5) { Board = "square8" });
        _lab.Create("b.db", 5, new Game("1", 9), new Game("4", 5));
        _lab.Merge();
        Assert.Equal(new Dictionary<string, long> { ["merged_hex8_2p.db"] = 3, ["merged_square8_2p.db"] = 1 }, _lab.Rows);

        using (var database = _lab.Open("a.db")) database.Add(new Game("5", 5));
        _lab.Merge();
        Assert.Equal(4, _lab.Rows["merged_hex8_2p.db"]);

        using (var merged = Connection.OpenForeign($"file:{_lab.To("merged_hex8_2p.db")}", null)) merged.Execute("DELETE FROM moves WHERE game_id = '4'; DELETE FROM games WHERE game_id = '4'");
        _lab.Create("c.db", 5, new Game("6", 5));
        _lab.Merge();
        Assert.Equal(4, _lab.Rows["merged_hex8_2p.db"]);
        Assert.Equal(["4"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games"));
    }

    [Fact]
    public void A_trigger_of_a_merged_database_rejects_single_games()
    {
        _lab.Create("a.db", 1, new Game("1", 6));
        _lab.Merge();
        using (var merged = Connection.OpenForeign($"file:{_lab.To("merged_hex8_2p.db")}", null))
            merged.Execute(GameDatabase.SchemaOf(5)[GameDatabase.SchemaOf(5).IndexOf("CREATE TRIGGER", StringComparison.Ordinal)..]);

        _lab.Create("b.db", 1, [.. Enumerable.Range(0, 50).Select(i => new Game($"b{i}", i == 17 ? 0 : 3))]);

        Assert.Equal(49, _lab.Merge().Added);
        Assert.Equal(["b.db b17: completed game without moves"], _lab.Rejected);
    }

    [Theory]
    [InlineData("")]
    [InlineData("CREATE INDEX a ON games (game_id); CREATE INDEX b ON moves (game_id);")]
    public void A_key_needs_no_unique_index_and_one_that_occurs_twice_is_rejected(string indexes)
    {
        _lab.Open("a.db", schema: $"""
            CREATE TABLE games (id INTEGER PRIMARY KEY, game_id TEXT, board_type DEFAULT 'hex8', num_players DEFAULT 2);
            CREATE TABLE moves (game_id TEXT, move); {indexes}
            INSERT INTO games (game_id) VALUES ('a'), ('b'), ('b'), ('c');
            INSERT INTO moves VALUES ('a', 1), ('b', 2), ('c', 3), ('c', 4);
            """).Dispose();
        const string Moves = "SELECT game_id || move FROM games JOIN moves USING (game_id) ORDER BY 1";

        _lab.Merge();
        Assert.Equal(["a1", "c3", "c4"], _lab.Query("merged_hex8_2p.db", Moves));
        Assert.Contains("several rows of its database have its key", Assert.Single(_lab.Rejected), StringComparison.Ordinal);

        MergeFixture.Execute(_lab.From("a.db"), "DELETE FROM games WHERE id = 3; INSERT INTO moves VALUES ('a', 5)");
        _lab.Merge();
        Assert.Equal(["a1", "a5", "b2", "c3", "c4"], _lab.Query("merged_hex8_2p.db", Moves));
        Assert.Empty(_lab.Rejected);
    }

    [Theory]
    [InlineData("ended < date('now', '-1 day')", 1)]
    [InlineData("ended < CURRENT_TIMESTAMP", 1)]
    [InlineData("unixepoch(ended) < unixepoch( ) - 10", 1)]
    [InlineData("strftime('%Y', ended) < strftime('%Y')", 1)]
    [InlineData("date(ended) < '2020'", 0)]
    public void Games_that_the_condition_accepts_later_are_tried_again_although_their_source_is_unchanged(string where, long pending)
    {
        _lab.Rule = _lab.Rule with { Where = where };
        _lab.Open("a.db", schema: """
            CREATE TABLE games (game_id TEXT PRIMARY KEY, ended TEXT, board_type DEFAULT 'hex8', num_players DEFAULT 2);
            INSERT INTO games (game_id, ended) VALUES ('old', '2001-01-01'), ('young', '2500-01-01'), ('never', NULL);
            """).Dispose();

        Assert.Equal(1, _lab.Merge().Added);
        _lab.Merge();

        Assert.Equal((2, pending), (_lab.Results["a.db"].Rejected.Count, _lab.Results["a.db"].Pending));
    }

    [Fact]
    public void Databases_that_cannot_be_merged_are_reported_and_the_others_are_merged()
    {
        _lab.Create("good.db", 5, new Game("1", 5));
        _lab.Open("integer-key.db", schema: "CREATE TABLE games (game_id INTEGER PRIMARY KEY, board_type, num_players)").Dispose();
        _lab.Open("no-column.db", schema: "CREATE TABLE games (id TEXT PRIMARY KEY)").Dispose();
        _lab.Open("no-board.db", schema: "CREATE TABLE games (game_id TEXT PRIMARY KEY, num_players)").Dispose();
        _lab.Open("not-unique.db", schema: "CREATE TABLE games (game_id TEXT COLLATE NOCASE, board_type, num_players)").Dispose();
        _lab.Open("other.db", schema: "CREATE TABLE files (name)").Dispose();
        File.WriteAllBytes(_lab.From("encrypted.db"), [.. Enumerable.Range(0, 8192).Select(i => (byte)(i * 31))]);
        using (var damaged = _lab.Open("damaged.db")) damaged.Add([.. Enumerable.Range(0, 500).Select(i => new Game($"d{i}", 5))]);
        using (var file = File.OpenWrite(_lab.From("damaged.db")))
        {
            file.Position = 4096;
            file.Write(new byte[file.Length - 4096]);
        }

        _lab.Merge();

        Assert.Null(_lab.Results["good.db"].Problem);
        Assert.True(_lab.Results["other.db"].IsOther);
        Assert.Contains("each database assigns these numbers itself", _lab.Results["integer-key.db"].Problem, StringComparison.Ordinal);
        Assert.Equal("has no column game_id in its table games", _lab.Results["no-column.db"].Problem);
        Assert.Equal("has no column board_type in its table games, which the name of the merged database needs", _lab.Results["no-board.db"].Problem);
        Assert.Contains("has to be the primary key or unique", _lab.Results["not-unique.db"].Problem, StringComparison.Ordinal);
        Assert.Equal("is encrypted, or not an SQLite database", _lab.Results["encrypted.db"].Problem);
        Assert.StartsWith("is damaged: ", _lab.Results["damaged.db"].Problem, StringComparison.Ordinal);
        Assert.Equal(["1"], _lab.Query("merged_hex8_2p.db", "SELECT game_id FROM games WHERE game_id = '1'"));
    }

    [Theory]
    [InlineData("status == completed AND", "syntax error")]
    [InlineData("\"staus\" <> 0", "no such column: staus")]
    [InlineData("missing > 5", "no such column: missing")]
    [InlineData("\"staus\" <> 'active'", "staus")]
    [InlineData("\"staus\" = \"active\"", "staus")]
    [InlineData("'active' <> \"staus\"", "staus")]
    [InlineData("status = 'active' OR \"staus\"", "staus")]
    public void A_condition_that_is_no_SQL_is_reported(string condition, string reason)
    {
        _lab.Rule = _lab.Rule with { Where = condition };
        _lab.Create("a.db", 5, new Game("1", 5));

        _lab.Merge();

        Assert.Contains(reason, _lab.Results["a.db"].Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status = \"completed\"")]
    [InlineData("\"status\"<>\"active\"")]
    [InlineData("lower(status) like \"comp%\"")]
    [InlineData("status IN (\"finished\", 'won', \"completed\")")]
    public void A_column_can_be_compared_with_text_in_double_quotes(string condition)
    {
        _lab.Rule = _lab.Rule with { Where = condition };
        _lab.Create("a.db", 5, new Game("1", 5), new Game("2", 5) { Status = "active" });

        Assert.Equal((1, 1), (_lab.Merge().Added, _lab.Rejected.Count));
    }

    [Fact]
    public void A_merged_database_that_was_removed_or_is_older_is_completed_again()
    {
        _lab.Create("a.db", 5, new Game("1", 5));
        _lab.Merge();
        File.Copy(_lab.To("merged_hex8_2p.db"), _lab.To("older"));
        using (var database = _lab.Open("a.db")) database.Add(new Game("2", 5));
        _lab.Merge();
        var complete = _lab.Content();

        File.Move(_lab.To("older"), _lab.To("merged_hex8_2p.db"), overwrite: true);
        _lab.Merge();
        Assert.Equal(complete, _lab.Content());

        File.Delete(_lab.To("merged_hex8_2p.db"));
        _lab.Merge();
        Assert.Equal(complete, _lab.Content());
    }

    [Fact]
    public void A_database_of_that_name_that_was_there_before_keeps_its_games_and_gets_the_others()
    {
        using (var old = new GameDatabase(_lab.To("merged_hex8_2p.db"), 2)) old.Add(new Game("old", 0) { Status = "active" }, new Game("both", 9));
        _lab.Rule = _lab.Rule with { Where = "status = 'completed'" };
        _lab.Create("a.db", 5, new Game("both", 3), new Game("new", 3));

        _lab.Merge();

        Assert.Equal(["both 9", "new 3", "old 0"], _lab.Query("merged_hex8_2p.db", "SELECT game_id || ' ' || (SELECT count(*) FROM moves WHERE game_id = games.game_id) FROM games ORDER BY 1"));
    }

    [Fact]
    public void A_file_that_is_no_merged_database_is_not_replaced()
    {
        File.WriteAllText(_lab.To("merged_hex8_2p.db"), "notes of somebody");
        _lab.Create("a.db", 5, new Game("1", 5), new Game("2", 5) { Board = "square8" });

        _lab.Merge();

        Assert.Equal("notes of somebody", File.ReadAllText(_lab.To("merged_hex8_2p.db")));
        Assert.Equal("cannot be merged into merged_hex8_2p.db, which is encrypted, or not an SQLite database", _lab.Results["a.db"].Problem);
        Assert.Equal(["2"], _lab.Query("merged_square8_2p.db", "SELECT game_id FROM games"));
        File.Delete(_lab.To("merged_hex8_2p.db"));
        _lab.Merge();
        Assert.Equal(["1"], _lab.Query("merged_hex8_2p.db", "SELECT game_id FROM games"));
    }

    [Fact]
    public void A_plan_counts_and_changes_nothing()
    {
        _lab.Create("a.db", 5, new Game("1", 5), new Game("2", 5));

        Assert.Equal(2, _lab.Merge(isPlan: true).Added);

        Assert.Empty(Directory.GetFiles(_lab.To("")));
        Assert.Equal(2, _lab.Merge().Added);
    }

    [Fact]
    public void New_rows_are_found_after_the_table_was_emptied_or_numbered_anew()
    {
        using var database = _lab.Open("a.db", 1);
        database.Add([.. Enumerable.Range(0, 20).Select(i => new Game($"a{i}", 1))]);
        _lab.Merge();

        database.Connection.Execute("DELETE FROM games WHERE game_id != 'a10'; VACUUM");
        database.Add(new Game("b", 1));
        Assert.Equal(1, _lab.Merge().Added);

        database.Connection.Execute("DELETE FROM games");
        database.Add(new Game("c", 1));
        Assert.Equal(1, _lab.Merge().Added);
        Assert.Equal(["22"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games JOIN moves USING (game_id)"));
    }

    [Fact]
    public void Rows_that_an_application_numbers_itself_are_found()
    {
        using var database = _lab.Open("a.db", schema: "CREATE TABLE games (id INTEGER PRIMARY KEY, game_id TEXT UNIQUE, board_type, num_players)");
        database.Connection.Execute("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 6000) INSERT INTO games SELECT 2 * i, 'g' || i, 'hex8', 2 FROM n");
        Assert.Equal(6000, _lab.Merge().Added);

        database.Connection.Execute("INSERT INTO games VALUES (3, 'between', 'hex8', 2)");

        Assert.Equal((1, null), (_lab.Merge().Added, _lab.Results["a.db"].Problem));
        Assert.Equal(["6001"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games WHERE game_id IS NOT NULL"));
    }

    [Fact]
    public void No_merged_database_is_made_for_rejected_games_alone()
    {
        _lab.Rule = _lab.Rule with { Where = "status = 'completed'" };
        _lab.Create("a.db", 3, new Game("1", 5) { Status = "active" });

        _lab.Merge();

        Assert.Single(_lab.Rejected);
        Assert.Empty(Directory.GetFiles(_lab.To("")));
    }

    [Fact]
    public void Tables_without_declared_foreign_keys_are_merged_as_others_declare_them()
    {
        _lab.Open("a.db", 1, schema: "CREATE TABLE games (game_id TEXT PRIMARY KEY, board_type, num_players, status); CREATE TABLE moves (game_id TEXT, move_number INTEGER, move TEXT)").Add(new Game("1", 5)).Dispose();
        _lab.Create("b.db", 1, new Game("2", 5));

        _lab.Merge();

        Assert.Equal(["10"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games JOIN moves USING (game_id)"));
    }

    [Theory]
    [InlineData("player_id")]
    [InlineData("next_player_id")]
    public void A_column_that_is_named_after_a_renumbered_table_keeps_its_values_and_is_reported(string column)
    {
        foreach (var name in (string[])["a", "b"])
            MergeFixture.Execute(_lab.From($"{name}.db"), $"""
                CREATE TABLE games (game_id TEXT PRIMARY KEY, board_type, num_players);
                CREATE TABLE players (id INTEGER PRIMARY KEY, game_id TEXT REFERENCES games, name TEXT);
                CREATE TABLE moves (game_id TEXT REFERENCES games, {column} INT);
                INSERT INTO games VALUES ('{name}', 'hex8', 2);
                INSERT INTO players VALUES (1, '{name}', '{name}-white'), (2, '{name}', '{name}-black');
                INSERT INTO moves VALUES ('{name}', 2);
                """);

        _lab.Merge();

        Assert.Equal(["2", "2"], _lab.Query("merged_hex8_2p.db", $"SELECT {column} FROM moves"));
        Assert.StartsWith($"{column} keeps its values", Assert.Single(_lab.Results["b.db"].LeftOut).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Games_that_a_worker_adds_to_a_copy_of_a_merged_database_are_merged()
    {
        _lab.Create("a.db", 3, new Game("1", 5));
        _lab.Merge();
        File.Copy(_lab.To("merged_hex8_2p.db"), _lab.From("worker.db"));
        _lab.Merge();
        Assert.True(_lab.Results["worker.db"].IsOther);

        MergeFixture.Execute(_lab.From("worker.db"), "INSERT INTO games (game_id, board_type, num_players, status) VALUES ('2', 'hex8', 2, 'completed')");

        Assert.Equal((1, 0), (_lab.Merge().Added, _lab.Results["worker.db"].Replaced));
        Assert.Equal(2, _lab.Rows["merged_hex8_2p.db"]);
    }

    [Fact]
    public void A_copy_beside_a_merged_database_is_neither_changed_nor_counted()
    {
        _lab.Create("a.db", 3, new Game("1", 5), new Game("2", 5));
        _lab.Merge();
        File.Copy(_lab.To("merged_hex8_2p.db"), _lab.To("merged_saved_hex8_2p.db"));
        var saved = File.ReadAllBytes(_lab.To("merged_saved_hex8_2p.db"));
        MergeFixture.Execute(_lab.From("a.db"), "UPDATE games SET status = 'rated' WHERE game_id = '2'");

        _lab.Merge();

        Assert.Equal(["merged_hex8_2p.db"], _lab.Rows.Keys);
        Assert.Equal(saved, File.ReadAllBytes(_lab.To("merged_saved_hex8_2p.db")));
    }

    [Fact]
    public void Tables_without_row_numbers_are_merged()
    {
        using var database = _lab.Open("a.db", schema: "CREATE TABLE games (game_id TEXT PRIMARY KEY, board_type, num_players, status) WITHOUT ROWID; CREATE TABLE moves (game_id TEXT REFERENCES games, move_number INTEGER, move TEXT)");
        database.Connection.Execute("INSERT INTO games VALUES ('m', 'hex8', 2, 'completed'); INSERT INTO moves VALUES ('m', 0, 'x')");
        Assert.Equal(1, _lab.Merge().Added);

        database.Connection.Execute("INSERT INTO games VALUES ('a', 'hex8', 2, 'completed'); INSERT INTO moves VALUES ('a', 0, 'x')");

        Assert.Equal(1, _lab.Merge().Added);
        Assert.Equal(["2"], _lab.Query("merged_hex8_2p.db", "SELECT count(*) FROM games JOIN moves USING (game_id)"));
    }
}
