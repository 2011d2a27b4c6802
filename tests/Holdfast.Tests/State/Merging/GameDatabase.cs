using System.Globalization;
using Holdfast.State.Sqlite;

namespace Holdfast.Tests.State.Merging;

/// <summary>A game to be recorded.</summary>
internal sealed record Game(string Id, int Moves)
{
    /// <summary>A status with a time, which shows that recordings with other moves are of one game.</summary>
    public static string Dated(string id) => $"completed 2026-01-01 10:00:00 {id}";

    public string Board { get; init; } = "hex8";

    public int Players { get; init; } = 2;

    public string Status { get; init; } = "completed";

    /// <summary>Text that tells one recording from another.</summary>
    public string Note { get; init; } = "";
}

/// <summary>
/// A database of games as an application would write it, in one of several versions of its schema. Later versions have more columns and tables, partly in
/// another order, and triggers that refuse finished games without moves.
/// </summary>
internal sealed class GameDatabase : IDisposable
{
    public const int Versions = 5;

    private readonly int _version;

    public GameDatabase(string path, int version = Versions, string journal = "delete", string? schema = null)
    {
        (_version, Path) = (version, path);
        Connection = Connection.OpenForeign($"file:{path}", null);
        Connection.Execute($"PRAGMA journal_mode = {journal}; PRAGMA synchronous = OFF; PRAGMA foreign_keys = ON");
        if (Connection.Scalar("SELECT count(*) FROM sqlite_schema") == 0) Connection.Execute(schema ?? SchemaOf(version));
    }

    public string Path { get; }

    public Connection Connection { get; }

    public static string SchemaOf(int version) => $"""
        CREATE TABLE schema_metadata (key TEXT PRIMARY KEY, value TEXT NOT NULL);
        CREATE TABLE games ({(version >= 4 ? "quality REAL, " : "")}game_id TEXT PRIMARY KEY, board_type TEXT NOT NULL, num_players INTEGER NOT NULL, status TEXT NOT NULL
            {(version >= 2 ? ", source TEXT DEFAULT 'selfplay'" : "")}{(version >= 3 ? ", metadata BLOB" : "")});
        CREATE INDEX games_by_board ON games(board_type);
        CREATE TABLE moves (game_id TEXT NOT NULL, move_number INTEGER NOT NULL, {(version >= 3 ? "engine_eval REAL, " : "")}move TEXT NOT NULL{(version >= 4 ? ", probabilities TEXT" : "")},
            PRIMARY KEY (game_id, move_number), FOREIGN KEY (game_id) REFERENCES games(game_id) ON DELETE CASCADE);
        {(version >= 2 ? "CREATE TABLE choices (id INTEGER PRIMARY KEY AUTOINCREMENT, game_id TEXT REFERENCES games, previous INTEGER REFERENCES choices, choice TEXT);" : "")}
        {(version >= 3 ? "CREATE TABLE snapshots (game_id TEXT, move_number INTEGER, state TEXT, FOREIGN KEY (game_id, move_number) REFERENCES moves(game_id, move_number));" : "")}
        {(version >= 5 ? """
            CREATE TRIGGER moves_on_insert AFTER INSERT ON games WHEN NEW.status = 'completed'
                BEGIN SELECT CASE WHEN (SELECT count(*) FROM moves WHERE game_id = NEW.game_id) < 1 THEN RAISE(ABORT, 'completed game without moves') END; END;
            """ : "")}
        """;

    /// <summary>Records a game, moves first, because later versions demand it.</summary>
    public GameDatabase Add(params ReadOnlySpan<Game> games)
    {
        Connection.Execute("BEGIN; PRAGMA defer_foreign_keys = ON");
        foreach (var game in games)
        {
            for (var i = 0; i < game.Moves; i++)
                Connection.Prepare("INSERT INTO moves (game_id, move_number, move) VALUES (?1, ?2, ?3)").Bind(1, game.Id).Bind(2, (long)i).Bind(3, string.Create(CultureInfo.InvariantCulture, $"{game.Note}{i}")).Run();
            Connection.Prepare("INSERT INTO games (game_id, board_type, num_players, status) VALUES (?1, ?2, ?3, ?4)").Bind(1, game.Id).Bind(2, game.Board).Bind(3, (long)game.Players).Bind(4, game.Status).Run();
            if (_version >= 2)
            {
                Connection.Prepare("INSERT INTO choices (game_id, choice) VALUES (?1, 'first')").Bind(1, game.Id).Run();
                Connection.Prepare("INSERT INTO choices (game_id, previous, choice) VALUES (?1, last_insert_rowid(), 'second')").Bind(1, game.Id).Run();
            }
            if (_version >= 3 && game.Moves > 0) Connection.Prepare("INSERT INTO snapshots VALUES (?1, 0, 'state')").Bind(1, game.Id).Run();
        }
        Connection.Execute("COMMIT");
        return this;
    }

    public void Dispose() => Connection.Dispose();
}
