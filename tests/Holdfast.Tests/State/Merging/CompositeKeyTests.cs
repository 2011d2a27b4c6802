using Holdfast.State.Merging;

namespace Holdfast.Tests.State.Merging;

/// <summary>Games that are the same by several columns, of which one may be a number of their database.</summary>
[Trait("row", "C13")]
public sealed class CompositeKeyTests : IDisposable
{
    private const string Numbered = "CREATE TABLE games (id INTEGER PRIMARY KEY, host, result);";
    private const string Moves = "CREATE TABLE moves (game INTEGER REFERENCES games, move);";
    private const string Played =
        "SELECT host || ' ' || result || ' ' || move FROM games JOIN moves ON game = id ORDER BY 1";

    private readonly MergeFixture _lab = new() { Rule = new MergeRule("games", "host.id", MergedName.Parse("all.db")) };

    public void Dispose() => _lab.Dispose();

    [Theory]
    [InlineData("games.host + games.id", "host.id")]
    [InlineData("games.a+GAMES.b+games.c", "a.b.c")]
    [InlineData("games.a+b", "a+b")]
    [InlineData("games.host + moves.id", null)]
    [InlineData("games.host + games.", null)]
    [InlineData("games.host.id", null)]
    public void A_key_names_columns_of_one_table(string text, string? key)
    {
        if (key is null)
            Assert.Throws<FormatException>(() => MergeRule.ParseKey(text));
        else
            Assert.Equal(("games", key), MergeRule.ParseKey(text));
    }

    [Theory]
    [InlineData(Moves, null)]
    [InlineData("CREATE TABLE moves (game INTEGER, move);", "moves.game")]
    public void Games_with_the_same_number_get_new_ones_and_keep_their_rows_and_later_changes(
        string moves,
        string? link
    )
    {
        _lab.Rule = _lab.Rule with { Tables = link is null ? null : [link] };
        In("a.db", Numbered + moves + Game(1, "a", "e4"));
        In("b.db", Numbered + moves + Game(1, "b", "d4") + Game(2, "b", "c4"));
        Assert.Equal(3, _lab.Merge(isPlan: true).Added);
        _lab.Merge();
        InMerged("DELETE FROM games WHERE id IN (SELECT game FROM moves WHERE move = 'c4')");

        In("b.db", "UPDATE games SET result = 'won'; INSERT INTO moves VALUES (1, 'd5')");
        File.Move(_lab.From("a.db"), _lab.From("rotated.db"));
        _lab.Merge();

        Assert.Equal(["a open e4", "b won d4", "b won d5"], _lab.Query("all.db", Played));
        Assert.Equal(["'a', 1", "'b', 1"], _lab.Query("all.db", "SELECT holdfast_host_id FROM games ORDER BY 1"));
        Assert.Equal((1, 3), (_lab.Removed, _lab.EverMerged));
        Assert.Empty(_lab.Rejected);
    }

    [Theory]
    [InlineData("", "(host, id, move)", null)]
    [InlineData("WITHOUT ROWID", "(host, game, move, FOREIGN KEY (host, game) REFERENCES games)", null)]
    [InlineData("", "(machine, game, move)", "moves.machine + moves.game")]
    public void Rows_belong_to_a_game_by_all_columns_of_its_key(string option, string moves, string? link)
    {
        _lab.Rule = _lab.Rule with { Tables = link is null ? null : [link] };
        In(
            "a.db",
            $"""
            CREATE TABLE games (host, id, PRIMARY KEY (host, id)) {option}; CREATE TABLE moves {moves};
            INSERT INTO games VALUES ('a', 1), ('b', 1); INSERT INTO moves VALUES ('a', 1, 'e4'), ('b', 1, 'd4');
            """
        );
        _lab.Rule = _lab.Rule with { Where = "host = 'b'" };

        _lab.Merge();

        Assert.Equal(["d4"], _lab.Query("all.db", "SELECT move FROM moves"));
    }

    [Theory]
    [InlineData("UTF-8")]
    [InlineData("UTF-16be")]
    public void Keys_differ_by_type_and_bytes_and_a_row_without_one_is_rejected(string encoding)
    {
        const string hosts =
            "(1), (1.0), ('1'), (x'31'), (x''), (''), ('A'), ('a'), ('a'', ''b'), ('ü😀'), (0.1 + 0.2), (0.3), (-1e300), (9e999)";
        const string list = "SELECT quote(host) FROM games ORDER BY 1";
        In(
            "a.db",
            $"""
            PRAGMA encoding = '{encoding}'; CREATE TABLE games (host COLLATE NOCASE, id DEFAULT 7);
            INSERT INTO games (host) VALUES {hosts}, (NULL);
            """
        );
        MergeFixture.Execute(_lab.To("expected"), $"CREATE TABLE games (host); INSERT INTO games VALUES {hosts}");

        _lab.Merge();

        Assert.Equal(_lab.Query("expected", list).Order(), _lab.Query("all.db", list).Order());
        Assert.Equal(["a.db row 15: it has no key"], _lab.Rejected);
    }

    [Fact]
    public void A_worker_that_begins_with_a_copy_of_the_merged_database_adds_only_its_own_games()
    {
        In("a.db", Numbered + Moves + Game(7, "a", "e4"));
        _lab.Merge();
        File.Copy(_lab.To("all.db"), _lab.From("b.db"));
        In("b.db", Game(2, "b", "d4"));

        _lab.Merge();

        Assert.Equal(["a open e4", "b open d4"], _lab.Query("all.db", Played));
    }

    [Fact]
    public void A_database_whose_games_lack_their_keys_gets_none_because_they_could_be_there_already()
    {
        In("a.db", Numbered + Moves + Game(7, "a", "e4"));
        InMerged(Numbered + Moves + Game(1, "a", "e4"));

        _lab.Merge();

        Assert.Contains("no column holdfast_host_id", Assert.Single(_lab.Rejected), StringComparison.Ordinal);
        Assert.Equal(["a open e4"], _lab.Query("all.db", Played));
    }

    [Fact]
    public void An_empty_database_of_the_application_gets_the_column_for_keys()
    {
        In("a.db", Numbered + Moves + Game(7, "a", "e4"));
        InMerged(Numbered + Moves);

        _lab.Merge();

        Assert.Equal(["a open e4"], _lab.Query("all.db", Played));
    }

    [Fact]
    public void A_number_alone_is_refused_with_a_key_that_would_do()
    {
        _lab.Rule = _lab.Rule with { Key = "id" };
        In("a.db", Numbered + Moves + Game(1, "a", "e4"));

        _lab.Merge();

        Assert.Contains("'games.id + games.", _lab.Results["a.db"].Problem, StringComparison.Ordinal);
    }

    private static string Game(int id, string host, string move) =>
        FormattableString.Invariant(
            $"INSERT INTO games (id, host, result) VALUES ({id}, '{host}', 'open'); INSERT INTO moves VALUES ({id}, '{move}');"
        );

    private void In(string source, string sql) => MergeFixture.Execute(_lab.From(source), sql);

    private void InMerged(string sql) => MergeFixture.Execute(_lab.To("all.db"), sql);
}
