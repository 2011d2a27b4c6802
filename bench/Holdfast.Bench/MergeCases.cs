using System.Globalization;

namespace Holdfast.Bench;

/// <summary>How long merging databases of games takes: all of them beside plain SQL, then 1,000 new or changed ones.</summary>
internal static class MergeCases
{
    private const int Databases = 10;
    private const int Moves = 20;
    private const int New = 1000;

    private const string Schema = """
        create table games (game_id text primary key, board_type text not null, num_players integer not null, game_status text not null, created_at text);
        create table game_players (game_id text not null references games, player_number integer not null, player_type text, primary key (game_id, player_number));
        create table game_moves (game_id text not null references games, move_number integer not null, player integer not null, move_json text not null, primary key (game_id, move_number));
        """;

    /// <summary>Merges as many games as the option for files says, from ten databases into three.</summary>
    public static void Run(BenchFixture lab)
    {
        var (source, destination) = (lab.Fresh("source", "20G"), lab.FreshMemory("ours"));
        foreach (var i in Enumerable.Range(0, Databases)) Sql(Path.Combine(source, $"{i}.db"), Schema + Insert(i, 0, lab.Options.Files / Databases));
        var flags = lab.Config("merge", $$"""
            stores:
              a: { kind: local, path: {{source}} }
              b: { kind: local, path: {{destination}} }
            jobs:
              merge: { kind: consolidate, from: a, to: b, key: games.game_id, into: "merged_{num_players}p.db" }

            """);
        var command = $"{lab.Holdfast} run merge {flags}";
        var (plain, first) = (MergePlainly(source, lab.FreshMemory("plain")), Shell.Measure(command));
        Print("ATTACH; INSERT OR IGNORE", plain);
        Print($"{lab.Options.Files:N0} games of {Moves} moves, first run, {first.Cpu / plain.Cpu:0.00} x that CPU time", first);
        for (var round = 0; round < lab.Options.Pairs; round++)
        {
            Sql(Path.Combine(source, $"{round % Databases}.db"), Insert(round % Databases, lab.Options.Files + (round * New), New));
            Print($"{New:N0} new ones", Shell.Measure(command));
            var chosen = $"select game_id from games order by random() limit {New}";
            Sql(
                Path.Combine(source, $"{round % Databases}.db"),
                $"update game_moves set player = player + 2 where game_id in ({chosen});");
            Print($"{New:N0} changed ones", Shell.Measure(command));
        }
        Print("nothing new", Shell.Measure(command));
    }

    private static Cost MergePlainly(string source, string destination)
    {
        string[] tables = ["games", "game_players", "game_moves"];
        var copy = string.Concat(tables.Select(table => $"insert or ignore into {table} select * from s.{table};"));
        var all = Enumerable.Range(0, Databases).Select(i => $"attach '{source}/{i}.db' as s; begin; {copy} commit; detach s;");
        File.WriteAllText(Path.Combine(destination, "merge.sql"), Schema + string.Join('\n', all));
        var cost = Shell.Measure($"sqlite3 {destination}/plain.db '.read {destination}/merge.sql'");
        File.Delete(Path.Combine(destination, "plain.db"));
        return cost;
    }

    private static string Insert(int database, int first, int count) => $"""
        begin;
        insert into games select lower(hex(randomblob(12))) || '-{database}-' || value, 'hex8', 2 + value % 3, 'completed', datetime('now') from generate_series({first + 1}, {first + count});
        insert into game_players select game_id, p.value, 'ai' from games, generate_series(1, 2) p where games.rowid > (select max(rowid) from games) - {count};
        insert into game_moves select game_id, m.value, m.value % 2, 'move from ' || abs(random() % 100) || ' to ' || abs(random() % 100) from games, generate_series(1, {Moves}) m where games.rowid > (select max(rowid) from games) - {count};
        commit;
        """;

    private static void Sql(string file, string statements)
    {
        var script = Path.GetTempFileName();
        File.WriteAllText(script, statements);
        Shell.Run($"sqlite3 {file} < {script}");
        File.Delete(script);
    }

    private static void Print(string name, Cost cost) =>
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name}: {cost.Wall:0.0} s, CPU {cost.Cpu:0.0} s, {cost.PeakKiB / 1024} MiB"));
}
