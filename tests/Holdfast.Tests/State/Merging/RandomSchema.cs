using static System.FormattableString;

namespace Holdfast.Tests.State.Merging;

/// <summary>
/// A random schema with games, their moves, notes on moves, and models. Each row has a <c>tag</c> that is unique
/// everywhere but not declared so: only the judge knows rows by it.
/// </summary>
internal sealed class RandomSchema
{
    public static readonly string[] Tables = ["models", "games", "moves", "notes"];
    public static readonly string[] Values = ["v0", "v1", "v2"];
    private static readonly string[] Types = ["INTEGER", "TEXT", "REAL", "BLOB", "", "NUMERIC", "VARCHAR(9)"];
    private static readonly string[] StrictTypes = ["INTEGER", "TEXT", "REAL", "BLOB", "ANY"];
    private static readonly string[] Literals =
    [
        "NULL",
        "0",
        "-7",
        "9223372036854775807",
        "1.0",
        "2.5",
        "1e300",
        "'007'",
        "'1.10'",
        "''",
        "'ü😀'",
        "'18446744073709551557'",
        "x''",
        "x'00ff'",
        "printf('%.6000c', 'x')",
    ];

    private readonly Random _random;
    private readonly bool _isStrict;
    private readonly bool _hasGenerated;
    private readonly bool _numbersGames;
    private readonly bool _movesByNumber;
    private readonly bool _numbersModels;
    private readonly bool _declaresKeys;
    private readonly bool _withoutRowId;
    private readonly MoveKey _moveKey;
    private readonly string[] _types;

    public RandomSchema(Random random)
    {
        _random = random;
        (_isStrict, _hasGenerated, _numbersGames, _numbersModels, _withoutRowId) = (
            Flip(),
            Flip(),
            Flip(),
            Flip(),
            Flip()
        );
        _movesByNumber = _numbersGames && Flip();
        _declaresKeys = _movesByNumber || Flip();
        _moveKey = (MoveKey)random.Next(3);
        _types =
        [
            .. Enumerable.Range(0, Tables.Length * Values.Length).Select(_ => Pick(_isStrict ? StrictTypes : Types)),
        ];
        HasDrift = !_isStrict && random.Next(3) == 0;
    }

    private enum MoveKey
    {
        Composite,
        Numbered,
        None,
    }

    /// <summary>
    /// Whether databases declare a column with different types, so that games may have to be refused.
    /// </summary>
    public bool HasDrift { get; }

    /// <summary>A key of two columns, by which the tables of a game are found.</summary>
    public string CompositeKey => _numbersGames && _declaresKeys ? "n.tag" : "game_id.tag";

    private string GameKey => _numbersGames ? "n" : "game_id";

    private string ModelKey => _numbersModels ? "id" : "tag";

    private string Owner => _movesByNumber ? "n" : "game_id";

    /// <summary>The statements that create a database.</summary>
    public string Create()
    {
        var (owner, references) = (
            _movesByNumber ? "n INTEGER NOT NULL" : "game_id TEXT NOT NULL",
            _declaresKeys ? $" REFERENCES games ({Owner})" : ""
        );
        var (gameType, modelType) = (_numbersGames ? "INTEGER" : "TEXT", _numbersModels ? "INTEGER" : "TEXT");
        var moves = _moveKey switch
        {
            MoveKey.Composite => Table(
                "moves",
                $"{owner}{references}, ply INTEGER NOT NULL",
                $", PRIMARY KEY ({Owner}, ply)",
                _withoutRowId
            ) + Table("notes", $"{owner}, ply INTEGER", $", FOREIGN KEY ({Owner}, ply) REFERENCES moves", false),
            MoveKey.Numbered => Table(
                "moves",
                $"id INTEGER PRIMARY KEY, {owner}{references}, ply INTEGER, previous INTEGER REFERENCES moves",
                "",
                false
            ) + Table("notes", "move INTEGER REFERENCES moves (id)", "", false),
            _ => Table("moves", $"{owner}{references}, ply INTEGER", "", false)
                + Table("notes", $"{owner}{references}", "", false),
        };
        return $"PRAGMA encoding = '{Pick(["UTF-8", "UTF-8", "UTF-16le", "UTF-16be"])}'; PRAGMA page_size = {Pick(["512", "4096"])};"
            + Table(
                "models",
                _numbersModels ? "id INTEGER PRIMARY KEY" : "kind TEXT",
                _numbersModels && _withoutRowId ? "" : ", UNIQUE (tag)",
                false
            )
            + Table(
                "games",
                $"{(_numbersGames ? "n INTEGER PRIMARY KEY, game_id TEXT UNIQUE" : "game_id TEXT PRIMARY KEY")}, board TEXT, rematch {gameType} REFERENCES games ({GameKey}), "
                    + $"white {modelType} REFERENCES models ({ModelKey}), black {modelType} REFERENCES models ({ModelKey})",
                "",
                _withoutRowId && !_numbersGames
            )
            + moves
            + (Flip() ? $"CREATE INDEX moves_of_games ON moves ({Owner});" : "");
    }

    public string AddModel(string tag) =>
        $"INSERT INTO models (tag, v0, v1, v2) VALUES ('{tag}', {ValuesOf("models")});";

    public string AddGame(string key)
    {
        var rematch = Flip()
            ? $"(SELECT {GameKey} FROM games WHERE board = '{BoardOf(key)}' ORDER BY game_id LIMIT 1 OFFSET {Offset(3)})"
            : "NULL";
        return $"INSERT INTO games (game_id, tag, board, rematch, white, black, v0, v1, v2) VALUES ('{key}', '{key}', '{BoardOf(key)}', {rematch}, {Model()}, {Model()}, {ValuesOf("games")});";

        string Model() => $"(SELECT {ModelKey} FROM models ORDER BY tag LIMIT 1 OFFSET {Offset(3)})";
    }

    /// <summary>Makes a game refer to another of its board, which may be a later one.</summary>
    public string SetRematch(string key) =>
        $"UPDATE games SET rematch = (SELECT {GameKey} FROM games WHERE board = '{BoardOf(key)}' ORDER BY game_id DESC LIMIT 1 OFFSET {Offset(2)}) WHERE game_id = '{key}';";

    public string AddMove(string key, string tag)
    {
        var game = $"(SELECT {Owner} FROM games WHERE game_id = '{key}')";
        var (column, previous) =
            _moveKey == MoveKey.Numbered
                ? (", previous", $", (SELECT max(id) FROM moves WHERE {Owner} = {game})")
                : ("", "");
        var link = _moveKey switch
        {
            MoveKey.Composite => ($"{Owner}, ply", $"{Owner}, ply"),
            MoveKey.Numbered => ("move", "id"),
            _ => (Owner, Owner),
        };
        return $"INSERT INTO moves ({Owner}, ply, tag, v0, v1, v2{column}) VALUES ({game}, (SELECT count(*) FROM moves WHERE {Owner} = {game}), '{tag}', {ValuesOf("moves")}{previous});"
            + (
                Flip()
                    ? $"INSERT INTO notes ({link.Item1}, tag, v0, v1, v2) SELECT {link.Item2}, '{tag}/note', {ValuesOf("notes")} FROM moves WHERE tag = '{tag}';"
                    : ""
            );
    }

    public string DeleteGame(string key) =>
        $"DELETE FROM notes WHERE tag LIKE '{key}/%'; DELETE FROM moves WHERE tag LIKE '{key}/%'; DELETE FROM games WHERE game_id = '{key}';";

    /// <summary>A random value that a column accepts.</summary>
    public string ValueOf(string table, string column) =>
        _isStrict && TypeOf(table, column) is not "ANY" and var type
            ? $"CAST({Pick(Literals)} AS {(type == "TEXT" ? "NUMERIC" : type)})"
            : Pick(Literals);

    /// <summary>A value that a column accepts, and that no source has.</summary>
    public string EditOf(string table, string column, int number) =>
        _isStrict && TypeOf(table, column) == "BLOB" ? Invariant($"x'{number:x8}'") : Invariant($"{number + 1000}");

    /// <summary>
    /// The judge: a line <c>tag column=value</c> for each value with its type, and for each reference with the tag of
    /// the row that it leads to.
    /// </summary>
    public string Describe()
    {
        var parts = Tables
            .SelectMany(table =>
                Values
                    .Append("g")
                    .Where(column => column != "g" || _hasGenerated)
                    .Select(column => $"SELECT tag || ' {column}=' || quote({column}) FROM {table}")
            )
            .ToList();
        Refer("games", "rematch", "games", $"o.{GameKey} = t.rematch");
        Refer("games", "white", "models", $"o.{ModelKey} = t.white");
        Refer("games", "black", "models", $"o.{ModelKey} = t.black");
        Refer("moves", Owner, "games", $"o.{Owner} = t.{Owner}");
        if (_moveKey == MoveKey.Numbered)
        {
            Refer("moves", "previous", "moves", "o.id = t.previous");
            Refer("notes", "move", "moves", "o.id = t.move");
        }
        else
        {
            Refer(
                "notes",
                Owner,
                _moveKey == MoveKey.None ? "games" : "moves",
                $"o.{Owner} = t.{Owner}{(_moveKey == MoveKey.None ? "" : " AND o.ply = t.ply")}"
            );
        }
        return string.Join(" UNION ALL ", parts);

        void Refer(string table, string column, string other, string on) =>
            parts.Add(
                $"SELECT t.tag || ' {column}=>' || iif(t.{column} IS NULL, 'nothing', coalesce((SELECT o.tag FROM {other} o WHERE {on}), 'missing')) FROM {table} t"
            );
    }

    private static string BoardOf(string key) => key[^1] % 2 == 0 ? "even" : "odd";

    private string Table(string name, string keys, string constraints, bool withoutRowId)
    {
        var columns = Values
            .Select(column =>
                $"{column} {(HasDrift && name != "models" && _random.Next(6) == 0 ? Pick(Types) : TypeOf(name, column))}"
            )
            .OrderBy(_ => _random.Next());
        var generated = _hasGenerated ? $", g TEXT AS (upper(tag)) {Pick(["STORED", "VIRTUAL"])}" : "";
        string[] options =
        [
            .. withoutRowId ? ["WITHOUT ROWID"] : Array.Empty<string>(),
            .. _isStrict ? ["STRICT"] : Array.Empty<string>(),
        ];
        return $"CREATE TABLE {name} ({keys}, tag TEXT NOT NULL, {string.Join(", ", columns)}{generated}{constraints}) {string.Join(", ", options)};";
    }

    private string TypeOf(string table, string column) =>
        _types[(Array.IndexOf(Tables, table) * Values.Length) + Array.IndexOf(Values, column)];

    private string ValuesOf(string table) => string.Join(", ", Values.Select(column => ValueOf(table, column)));

    private string Offset(int below) => Invariant($"{_random.Next(below)}");

    private bool Flip() => _random.Next(2) == 0;

    private string Pick(string[] choices) => choices[_random.Next(choices.Length)];
}
