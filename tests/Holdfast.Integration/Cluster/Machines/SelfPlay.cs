using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Holdfast.Integration.Cluster.Machines;

/// <summary>What machines that let a program play against itself do with their files: new games in a live database, others as text, new models in the place of old ones, and new training sets.</summary>
internal static class SelfPlay
{
    /// <summary>While this file exists on a machine, it makes no training sets.</summary>
    public const string NoExports = "/var/tmp/no-exports";

    /// <summary>A Python program that writes finished games without their moves into the database that its argument names.</summary>
    public const string WithoutMoves = """
        import sqlite3, sys
        db = sqlite3.connect(sys.argv[1])
        db.execute("CREATE TABLE games (game_id TEXT PRIMARY KEY, board_type TEXT, num_players INTEGER, game_status TEXT)")
        db.executemany("INSERT INTO games VALUES (?, ?, 2, ?)", [(f"empty-{number}", "hex8", "completed") for number in range(200)])
        db.commit()
        """;

    private const string Script = """
        import json, os, random, sqlite3, sys, time, zipfile

        number, places = int(sys.argv[1]), json.loads(sys.argv[2])
        chance = random.Random(number)
        games, models, training = (places.get(name) for name in ("games", "models", "training"))
        for place in places.values(): os.makedirs(place, exist_ok=True)
        # Versions of the program differ in the order of columns, and in what they record.
        columns = ("game_id TEXT PRIMARY KEY", "board_type TEXT", "num_players INTEGER", "game_status TEXT", *(["source TEXT"] if number % 2 else []))
        fields = [column.split()[0] for column in (columns if number % 3 else columns[:1] + columns[:0:-1])]

        def replace(path: str, size: int) -> None:
            with open(path + ".tmp", "wb") as file: file.write(chance.randbytes(size))
            os.replace(path + ".tmp", path)

        def export() -> None:
            for name in ("hex8_2p", "square8_2p"):
                with zipfile.ZipFile(f"{training}/{name}.npz", "w") as file: file.writestr("made.npy", chance.randbytes(3_000_000))

        def play(db: sqlite3.Connection, made: int) -> None:
            game = {"game_id": f"{number}-{made}", "board_type": chance.choice(("hex8", "square8")), "num_players": 2, "game_status": "completed", "source": "selfplay"}
            db.execute("BEGIN")
            db.execute(f"INSERT INTO games ({','.join(fields)}) VALUES ({','.join('?' * len(fields))})", [game[name] for name in fields])
            db.executemany("INSERT INTO game_moves VALUES (?, ?, ?)", [(game["game_id"], move, "e4" * 100) for move in range(chance.randint(5, 60))])
            db.execute("COMMIT")

        db = None
        if games:
            db = sqlite3.connect(f"{games}/selfplay.db", isolation_level=None)
            db.executescript(f"PRAGMA journal_mode=WAL; CREATE TABLE IF NOT EXISTS games ({','.join(next(c for c in columns if c.split()[0] == name) for name in fields)});"
                "CREATE TABLE IF NOT EXISTS game_moves (game_id TEXT REFERENCES games, move_number INTEGER, move_json TEXT, PRIMARY KEY (game_id, move_number));")
            made = db.execute("SELECT count(*) FROM games").fetchone()[0]
            for made in range(made, made + 100): play(db, made)
        if models: replace(f"{models}/canonical_hex8_2p.pth", 2_000_000)
        exported = 0.0
        for step in range(1, 1 << 30):
            if sys.argv[3] == "export" and time.time() - exported > 200 and not os.path.exists(sys.argv[4]):
                export()
                exported = time.time()
            time.sleep(chance.uniform(3, 9))
            if db:
                made += 1
                play(db, made)
            if games and step % 7 == 0:
                with open(f"{games}/games_{step // 70}.jsonl", "a") as file: file.write(json.dumps({"step": step}) + "\n")
            if models and step % 20 == 0: replace(f"{models}/canonical_hex8_2p.pth", 2_000_000)
            if models and step % 30 == 0:
                replace(f"{models}/checkpoint_epoch{step // 30}.pth", 500_000)
                if step > 90: os.remove(f"{models}/checkpoint_epoch{step // 30 - 3}.pth")
        """;

    /// <summary>Starts it on a machine.</summary>
    /// <param name="machine">The machine.</param>
    /// <param name="number">Another one for each machine.</param>
    /// <param name="places">Directories there, by kind: <c>games</c>, <c>models</c>, <c>training</c>.</param>
    /// <param name="exports">Whether it makes training sets.</param>
    public static Process Start(Machine machine, int number, IReadOnlyDictionary<string, string> places, bool exports) =>
        machine.Start("/usr/bin/python3", "-c", Script, number.ToString(CultureInfo.InvariantCulture), JsonSerializer.Serialize(places), exports ? "export" : "", NoExports);

    /// <summary>The games of a database with the number of their moves, and a line that says what is wrong if it is damaged.</summary>
    /// <param name="path">The database.</param>
    /// <param name="machine">The machine that uses it; null if nothing does.</param>
    public static IReadOnlySet<string> Read(string path, Machine? machine = null)
    {
        // SQLite does not open databases in another root directory.
        string[] command = [.. machine?.Launcher ?? [], "/usr/bin/python3", "-c", """
            import os, shutil, sqlite3, sys, tempfile
            with tempfile.TemporaryDirectory() as place:
                path = sys.argv[1]
                if sys.argv[2] == "unused":
                    for end in ("", "-wal"):
                        if os.path.exists(path + end): shutil.copyfile(path + end, f"{place}/games.db{end}")
                    path = f"{place}/games.db"
                try:
                    db = sqlite3.connect(path)
                    found = db.execute("PRAGMA integrity_check").fetchone()[0]
                    if found != "ok": print("damaged:", found)
                    for row in db.execute("SELECT game_id, (SELECT count(*) FROM game_moves WHERE game_moves.game_id = games.game_id) FROM games"): print(*row)
                except sqlite3.DatabaseError as error: print("damaged:", error)
            """, path, machine is null ? "unused" : "used"];
        using var reader = Process.Start(new ProcessStartInfo(command[0], command.Skip(1)) { RedirectStandardOutput = true })!;
        return reader.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).ToHashSet(StringComparer.Ordinal);
    }
}
