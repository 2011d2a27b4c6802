using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.Databases;

/// <summary>Databases that applications write to are merged, by runs that are killed at any moment.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
[Trait("row", "N7")]
public sealed class MergeTests
{
    private const string Python = "/usr/bin/python3";

    [Fact]
    public async Task Databases_in_use_are_merged_by_runs_that_are_killed_and_no_game_is_lost_doubled_or_without_moves()
    {
        Assert.SkipUnless(File.Exists(Python), "python3 is not installed");
        using var lab = MakeLab();
        Process[] writers = [Write(lab, "a.db", "wal", 1), Write(lab, "b.db", "delete", 2), Write(lab, "c.db", "wal", 2), Write(lab, "d.db", "truncate", 1)];
        foreach (var writer in writers) Assert.Equal("working", await writer.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        for (var round = 0; round < 4; round++)
        {
            using var run = lab.Start("run", "merge");
            await UntilWrittenAsync(lab, run);
            // Sometimes the process that merges goes on for a moment without the other.
            run.Kill(entireProcessTree: round % 2 == 0);
            await run.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
        (await lab.RunAsync("run", "merge")).Ended(0);

        var games = 0;
        foreach (var writer in writers)
        {
            writer.StandardInput.Close();
            games += int.Parse((await writer.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken))!, CultureInfo.InvariantCulture);
            await writer.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, writer.ExitCode);
            writer.Dispose();
        }
        (await lab.RunAsync("run", "merge")).Ended(0);

        Assert.Equal(games, Count(lab, "games"));
        Assert.Equal(0, Count(lab, "games WHERE (SELECT count(*) FROM moves WHERE moves.game_id = games.game_id) != 3 + CAST(substr(game_id, -6) AS INTEGER) % 5"));
        Assert.Empty(Directory.GetFiles(lab.Copy("")).Select(Path.GetFileName).Except(["merged_2p.db", "merged_3p.db"]));
    }

    [Fact]
    public async Task All_versions_of_a_real_schema_are_merged_while_in_use_and_two_mergers_have_every_value()
    {
        Assert.SkipUnless(File.Exists(Python), "python3 is not installed");
        using var lab = MakeLab();
        using var other = MakeLab();
        var script = Script("game-versions.py");
        using var writer = Process.Start(Shell.Info(Python, [script, "write", lab.Source("")]))!;
        Assert.Equal("working", await writer.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
        for (var round = 0; round < 3; round++)
        {
            using var run = lab.Start("run", "merge");
            await UntilWrittenAsync(lab, run);
            run.Kill(entireProcessTree: true);
            await run.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
        (await lab.RunAsync("run", "merge")).Ended(0);
        writer.StandardInput.Close();
        await writer.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, writer.ExitCode);
        var databases = Directory.GetFiles(lab.Source(""), "*.db");
        Assert.Equal(18, databases.Length);
        var played = Read(lab.Source(""));
        // The other one reads the newest version first.
        foreach (var database in databases) File.Copy(database, other.Source($"{99 - int.Parse(Path.GetFileNameWithoutExtension(database)[1..], CultureInfo.InvariantCulture)}.db"));

        foreach (var merger in new[] { lab, other })
        {
            (await merger.RunAsync("run", "merge")).Ended(0);
            Assert.Equal(played, Read(merger.Copy("")));
        }
        Assert.Contains("heuristic_features", played, StringComparison.Ordinal);

        string Read(string directory) => Shell.Run("\"$1\" \"$2\" read \"$3\"/*.db", Python, script, directory);
    }

    [Fact]
    public async Task A_database_that_cannot_be_merged_is_reported_until_it_is_gone()
    {
        using var lab = MakeLab();
        var damaged = lab.Source("damaged.db");
        File.WriteAllBytes(damaged, [.. "SQLite format 3\0"u8, .. new byte[4080]]);
        (await lab.RunAsync("run", "merge")).Ended(1);
        Assert.Contains("damaged.db", (await lab.RunAsync("findings")).Output, StringComparison.Ordinal);

        File.Delete(damaged);
        (await lab.RunAsync("run", "merge")).Ended(0);
        Assert.DoesNotContain("damaged.db", (await lab.RunAsync("findings")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_only_has_the_name_of_a_database_is_reported_and_no_failure()
    {
        using var lab = MakeLab();
        File.WriteAllBytes(lab.Source("other.db"), [.. Enumerable.Repeat((byte)7, 4096)]);

        (await lab.RunAsync("run", "merge")).Ended(0);

        Assert.Contains("other.db", (await lab.RunAsync("findings")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Root_merges_databases_of_several_users()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root reads what others own");
        using var lab = MakeLab();
        foreach (var user in (string[])["65533", "65534"])
        {
            Shell.Run("""
                mkdir "$1"; sqlite3 "$1/games.db" "CREATE TABLE games(game_id TEXT PRIMARY KEY, num_players INT); INSERT INTO games VALUES ('game of $2', 2)"
                chmod 700 "$1"; chmod 600 "$1/games.db"; chown -R "$2:$2" "$1"
                """, lab.Source(user), user);
        }

        (await lab.RunAsync("run", "merge")).Ended(0);

        Assert.Equal("game of 65533\ngame of 65534\n", Shell.Run("sqlite3 \"$1\" \"SELECT game_id FROM games ORDER BY 1\"", lab.Copy("merged_2p.db")));
    }

    [Fact]
    public async Task A_source_that_the_owner_of_the_merged_databases_cannot_read_is_named_whatever_its_name()
    {
        Assert.SkipUnless(Posix.IsRoot, "only root merges as another user");
        using var lab = MakeLab();
        Shell.Run("""
            sqlite3 "$1/sp.games" "CREATE TABLE games(game_id TEXT PRIMARY KEY, num_players INT)"; seq 1000 > "$1/secret"
            chmod 600 "$1/sp.games" "$1/secret"; chmod 755 "$1"; chown 65534 "$2"
            """, lab.Source(""), lab.Copy(""));

        var run = (await lab.RunAsync("run", "merge")).Ended(1);

        Assert.Contains("1 database not merged, such as sp.games", run.Output + run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("to", 0)]
    [InlineData("other", 1)]
    public async Task As_root_the_process_can_only_write_to_its_directories(string place, int code)
    {
        Assert.SkipUnless(Posix.IsRoot, "only root is confined");
        using var directory = new TempDirectory();
        foreach (var name in (string[])["from", "to", "other", "notes"]) Directory.CreateDirectory($"{directory.Path}/{name}");
        using var process = Process.Start(Shell.Info(CliFixture.Executable, ["merge-databases", $"{directory.Path}/from", $"{directory.Path}/to", $"{directory.Path}/notes"]))!;

        await process.StandardInput.WriteAsync($$"""{"version":6,"protected":"","source":"","store":"","from":"{{directory.Path}}/from","mounts":false,"to":"{{directory.Path}}/{{place}}","notes":"{{directory.Path}}/notes","table":"games","key":"game_id","into":"all.db","plan":false}""" + "\n\n");
        await process.StandardInput.FlushAsync(TestContext.Current.CancellationToken);

        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken) + await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(code, process.ExitCode);
        Assert.Contains(code == 0 ? "done" : "permission denied", output, StringComparison.Ordinal);
    }

    private static CliFixture MakeLab()
    {
        var lab = new CliFixture();
        File.WriteAllText(lab.ConfigFile, $$"""
            stores:
              lab:  { kind: local, path: {{lab.Source("")}} }
              copy: { kind: local, path: {{lab.Copy("")}} }
            jobs:
              merge: { kind: consolidate, from: lab, to: copy, key: games.game_id, into: "merged_{num_players}p.db" }
            """);
        return lab;
    }

    private static Process Write(CliFixture lab, string name, string mode, int version) =>
        Process.Start(Shell.Info(Python, [Script("game-writer.py"), lab.Source(name), mode, version.ToString(CultureInfo.InvariantCulture)]))!;

    private static async Task UntilWrittenAsync(CliFixture lab, Process run)
    {
        long Bytes() => new DirectoryInfo(lab.Copy("")).EnumerateFiles().Sum(file => file.Exists ? file.Length : 0);
        var before = Bytes();
        while (!run.HasExited && Bytes() == before) await Task.Yield();
    }

    private static int Count(CliFixture lab, string what) => new[] { "merged_2p.db", "merged_3p.db" }
        .Sum(name => int.Parse(Shell.Run("sqlite3 \"$1\" \"SELECT count(*) FROM $2\"", lab.Copy(name), what), CultureInfo.InvariantCulture));

    private static string Script(string name, [CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, name);
}
