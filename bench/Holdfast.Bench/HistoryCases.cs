using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Holdfast.Bench;

/// <summary>Restores, and questions about a long history.</summary>
internal static class HistoryCases
{
    private const int Snapshots = 100_000;

    /// <summary>Restores the last snapshot from one disk to a new one.</summary>
    public static Action<BenchFixture> Restore(bool besideRestic) =>
        lab =>
        {
            var (source, disk) = (lab.Source(), lab.Fresh("backup"));
            var restic = $"RESTIC_PASSWORD=bench restic --no-cache -q -r {disk}/restic";
            var flags = lab.Config("restore", Backup(source, $"{disk}/holdfast"));
            Shell.Run($"mkdir {disk}/holdfast && {lab.Holdfast} run {flags}");
            if (besideRestic)
                Shell.Run($"{restic} init && cd {source} && {restic} backup .");
            Pairs.Run(
                "restore",
                besideRestic ? 0.8 : 0.9,
                besideRestic ? "restic" : "rsync -a",
                lab.Options.Pairs,
                () => To(place => $"{lab.Holdfast} restore b:. --at last --to {place}/back {flags}"),
                () =>
                    To(place =>
                        besideRestic
                            ? $"{restic} restore latest --target {place}/back"
                            : $"rsync -a --exclude=/.holdfast {disk}/holdfast/ {place}/back"
                    )
            );

            Cost To(Func<string, string> command)
            {
                var place = lab.Fresh("back");
                return Shell.Measure($"{command(place)} && sync -f {place}");
            }
        };

    /// <summary>Asks about a record that was filled with SQL: making 100,000 snapshots by runs would take hours.</summary>
    public static void History(BenchFixture lab)
    {
        var place = Path.Combine(lab.Options.Work, "history");
        Shell.Run($"rm -rf {place} && mkdir -p {place}/a {place}/b && echo words > {place}/a/real");
        var flags = lab.Config("history", Backup($"{place}/a", $"{place}/b"));
        Shell.Run($"{lab.Holdfast} run {flags}");
        Fill(lab, flags, Files(lab.Options.Files));
        foreach (var (first, last) in new[] { (2, Snapshots), (Snapshots + 1, 10 * Snapshots) })
        {
            Fill(lab, flags, Changes(first, last, lab.Options.Files));
            var middle = DateTimeOffset.UtcNow.AddSeconds(last / 2).UtcDateTime.ToString("s") + "Z";
            string[] commands =
            [
                "snapshots b",
                $"ls b:. --at {middle}",
                $"ls b:d0000/s00 --at {middle}",
                $"diff b:. --from {last / 2} --to {(last / 2) + 100}",
                $"restore b:real --at {middle} --to {place}/back",
                $"restore a:real --at {middle} --to {place}/back",
            ];
            foreach (var command in commands)
            {
                var times = Enumerable
                    .Range(0, lab.Options.Pairs + 1)
                    .Select(_ =>
                        Shell.Measure($"rm -rf {place}/back; {lab.Holdfast} {command} {flags} > /dev/null").Wall
                    )
                    .Skip(1)
                    .Order()
                    .ToArray();
                Console.WriteLine($"{last, 9:N0} snapshots  {times[times.Length / 2]:0.00} s (goal 0.20)  {command}");
            }
        }
    }

    /// <summary>Sends the requests of the dashboard's pages to a daemon with such a record.</summary>
    public static void Pages(BenchFixture lab)
    {
        const string Address = "127.0.0.1:18474";
        var (place, files) = (Path.Combine(lab.Options.Work, "history"), lab.Options.Files);
        Shell.Run($"rm -rf {place} && mkdir -p {place}/a {place}/b && echo words > {place}/a/real");
        // The source does not have the generated files, so the job must not run again.
        var job = Backup($"{place}/a", $"{place}/b")
            .Replace("to: [b]", "to: [b], watch: off, cron: '0 0 29 2 *'", StringComparison.Ordinal);
        var flags = lab.Config("history", job);
        Shell.Run($"{lab.Holdfast} run mirror {flags}");
        Fill(lab, flags, Files(files) + Changes(2, Snapshots, files));
        // A purge builds the indexes of names and sizes anew.
        var plan = Shell.Read($"{lab.Holdfast} purge b:real --json {flags} || true");
        var run = JsonNode.Parse(
            plan.Split('\n').First(line => line.Contains("\"refused\"", StringComparison.Ordinal))
        )!["id"];
        Shell.Run($"{lab.Holdfast} approve {run} {flags}");

        using var daemon = DaemonCases.Daemon.Start(lab, $"{flags} --listen {Address}", "history");
        var token = Shell
            .Read($"{lab.Holdfast} token create bench --role viewer {flags} 2>&1 | grep ^holdfast_")
            .Trim();
        using var client = new HttpClient { BaseAddress = new Uri($"http://{Address}/api/v1/") };
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        var (middle, last) = (Snapshots / 2, $"F{files - 1:d8}");
        (double Goal, string Route)[] requests =
        [
            (0.3, "files/browse?store=a&sort=kind&deleted=true&limit=200"),
            (0.3, "files/browse?store=a&sort=size&deleted=true&limit=200"),
            (0.3, $"files/browse?store=a&sort=kind&deleted=true&limit=200&snapshot={middle}"),
            (0.3, "files/browse?store=a&path=d0000/s00&sort=kind&deleted=true&limit=200"),
            (0.3, "runs?store=a&changed=true&limit=200"),
            (0.3, "files/versions?store=a&path=d0000/s00/f00000001"),
            (0.3, "snapshots?store=a"),
            (0.3, $"snapshots?store=a&at={middle}"),
            (0.3, "snapshots?store=a&mass_change=true&limit=1"),
            (0.3, $"files/diff?store=a&from={middle}&to={middle + 1}"),
            (0.3, "files/usage?store=a"),
            (0.3, "files/usage?store=a&days=30"),
            (0.3, "files/usage?store=a&path=d0000&days=30"),
            (1, "files?q=f0"),
            (1, $"files?q={last}"),
            (1, "files?q=übersicht"),
            (1, $"files?q={last}+S"),
            (1, "files?q=*.md"),
            (1, "files?q=f*0*s"),
        ];
        foreach (var (goal, route) in requests)
        {
            Ask(route);
            var before = daemon.Cpu();
            var times = Enumerable.Range(0, lab.Options.Pairs).Select(_ => Ask(route)).Order().ToArray();
            var cpu = (daemon.Cpu() - before) / times.Length;
            Console.WriteLine($"{times[times.Length / 2]:0.00} s (goal {goal:0.00}), CPU {cpu:0.00} s  {route}");
        }

        double Ask(string route)
        {
            var clock = Stopwatch.StartNew();
            client.GetStringAsync(route).GetAwaiter().GetResult();
            return clock.Elapsed.TotalSeconds;
        }
    }

    private static string Backup(string source, string destination) =>
        BenchFixture.Mirror(source, destination).Replace("kind: mirror", "kind: backup", StringComparison.Ordinal);

    private static void Fill(BenchFixture lab, string flags, string sql)
    {
        var script = Path.Combine(lab.Options.Work, "fill.sql");
        File.WriteAllText(script, $"PRAGMA synchronous = OFF; PRAGMA cache_size = -1000000; {sql}");
        // sqlite3 does not update the checksums of pages, so it fills a copy that has none.
        var state = $"{lab.Options.Work}/cfg-history/state/state.db";
        const string Header =
            "SELECT 'PRAGMA user_version = ' || user_version || '; PRAGMA application_id = ' || application_id "
            + "|| '; PRAGMA journal_mode = WAL;' FROM pragma_user_version, pragma_application_id";
        Shell.Run(
            $"sqlite3 {state} .dump \"{Header}\" | sqlite3 -bail {state}.plain && rm -f {state}-* && mv {state}.plain {state}"
        );
        Shell.Run($"sqlite3 -bail {state} < {script}");
        // A command that writes adds them again.
        Shell.Run($"{lab.Holdfast} pin b 1 {flags}");
    }

    private const string Columns =
        "kind, size, mtime_ns, ctime_ns, inode, mode, uid, gid, links, flags, verified_unix, hash_kind, hash, placed_unix, gone_unix, btime_ns";

    private const string Values = "1, i, i, i, i, 420, 0, 0, 1, 8, 0, 1, randomblob(32), 0, 0, 0";

    private static string Key(string number) =>
        $"CAST(printf('d%04d/s%02d/f%08d', {number} / 2500, {number} / 50 % 50, {number}) AS BLOB)";

    private static string Count(int first, int last) =>
        $"WITH RECURSIVE n (i) AS (SELECT {first} UNION ALL SELECT i + 1 FROM n WHERE i < {last})";

    private static string Files(int files) =>
        $"{Count(0, files - 1)} INSERT INTO baseline (leg, key, {Columns}) SELECT 1, {Key("i")}, {Values} FROM n; "
        + $"UPDATE legs SET entries = entries + {files};";

    // A run each second replaces another file.
    private static string Changes(int first, int last, int files) =>
        $"""
            CREATE TEMP TABLE changed AS {Count(first, last)} SELECT i, {Key($"(i * 7919 % {files})")} AS key FROM n;
            INSERT OR IGNORE INTO states (leg, key, since, until, {Columns})
              SELECT 1, key, (SELECT since FROM baseline b WHERE leg = 1 AND b.key = changed.key), i, {Values.Replace(
                "1, i,",
                "1, i + 1,",
                StringComparison.Ordinal
            )} FROM changed;
            UPDATE baseline SET since = changed.i FROM changed WHERE leg = 1 AND baseline.key = changed.key;
            INSERT INTO snapshots (leg, number, run, time_ns, complete, reconstructed, doubtful, expired, pinned, files, bytes, added, changed, removed, ended, set_back, segment)
              SELECT 1, i, 'run-' || i, (SELECT time_ns FROM snapshots WHERE leg = 1 AND number = 1) + i * 1000000000, 1, 0, 0, 0, 0, {files}, 0, 0, 1, 0, 1, 0, 1 FROM changed;
            CREATE TEMP TABLE more AS SELECT runs.* FROM changed, runs WHERE runs.number = 1;
            UPDATE more SET number = rowid + {first} - 1, id = 'run-' || (rowid + {first} - 1), was_full = 0,
              started = strftime('%Y-%m-%dT%H:%M:%S.0000000Z', substr(started, 1, 19), (rowid + {first} - 1) || ' seconds');
            INSERT INTO runs SELECT * FROM more;
            """;
}
