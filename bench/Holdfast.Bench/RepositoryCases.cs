using System.Diagnostics;
using System.Text.Json;

namespace Holdfast.Bench;

/// <summary>Backups in restic's format beside restic, each program with a repository and a cache of its own.</summary>
internal sealed class RepositoryCases(BenchFixture lab, string source, MinioServer? server = null, string job = "")
{
    // As long as a generated one, for which Holdfast makes a key that takes less time to open.
    private const string Password = "0123456789abcdef0123456789abcdef";
    private const string Keys = $"AWS_ACCESS_KEY_ID={MinioServer.User} AWS_SECRET_ACCESS_KEY={MinioServer.Password}";
    private readonly string _top = server?.Bucket ?? lab.Fresh("backup", "24G");
    private string _flags = "";

    private string Restic =>
        $"{Keys} RESTIC_PASSWORD={Password} restic -q --cache-dir {lab.Options.Work}/cache "
        + $"-r {(server is null ? _top : $"s3:{server.Endpoint}/bench")}/theirs";

    public static void OnDisk(BenchFixture lab) => new RepositoryCases(lab, lab.Source()).Compare();

    public static void InBucket(BenchFixture lab)
    {
        using var server = new MinioServer(lab);
        new RepositoryCases(lab, lab.Source(), server).Compare();
    }

    /// <summary>A first backup of many empty files, and then one changed file that the daemon saves.</summary>
    public static void Many(BenchFixture lab)
    {
        var source = lab.FreshMemory("source");
        MemoryCases.MakeTiny(source, lab.Options.Files);
        var cases = new RepositoryCases(lab, source, job: ", every: 1s");
        Pairs.Run("first backup", 0.8, "restic", 1, cases.BeginOurs, cases.BeginTheirs, warmsUp: false);
        using var daemon = DaemonCases.Daemon.Start(lab, cases._flags, "repository");
        Shell.Run($"{lab.Holdfast} run {cases._flags}");
        var seen = 0;
        Pairs.Run("one changed file", 0.02, "restic", lab.Options.Pairs, NextRun, cases.SaveTheirs, Change);

        void Change()
        {
            seen = Directory.GetFiles($"{cases._top}/ours/snapshots").Length;
            File.AppendAllText($"{source}/d0000/s00/f00000000.dat", "changed");
        }

        // From the start of the run to its end, without the time for which the daemon collects changes.
        Cost NextRun()
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < TimeSpan.FromMinutes(5); Thread.Sleep(200))
            {
                if (Directory.GetFiles($"{cases._top}/ours/snapshots").Length == seen)
                    continue;
                using var run = JsonDocument.Parse(
                    Shell.Read($"{lab.Holdfast} history --limit 1 --json {cases._flags}")
                );
                if (run.RootElement.TryGetProperty("ended", out var ended))
                    return new Cost(
                        (
                            ended.GetDateTimeOffset() - run.RootElement.GetProperty("started").GetDateTimeOffset()
                        ).TotalSeconds,
                        0,
                        0
                    );
            }
            throw new InvalidOperationException("the change was not saved within five minutes");
        }
    }

    /// <summary>The peak memory of two backups of three times as many tiny files, each with a content of its own.</summary>
    public static void Memory(BenchFixture lab)
    {
        var source = lab.Fresh("source", "8G", "inline");
        MemoryCases.MakeTiny(source, 3 * lab.Options.Files, haveNumbers: true);
        var cases = new RepositoryCases(lab, source);
        Pairs.Run("first backup", 0.8, "restic", 1, cases.BeginOurs, cases.BeginTheirs, warmsUp: false);
        Pairs.Run("nothing changed", 0.2, "restic", 1, cases.SaveOurs, cases.SaveTheirs, warmsUp: false);
    }

    /// <summary>The space of one more version of a database with 50 new games.</summary>
    public static void Database(BenchFixture lab)
    {
        var source = lab.FreshMemory("source");
        VersionCases.Fill(lab, $"{source}/games.db");
        var cases = new RepositoryCases(lab, source);
        cases.BeginOurs();
        cases.BeginTheirs();
        var (ours, theirs) = (cases.SizeOf("ours"), cases.SizeOf("theirs"));
        Report("first version, bytes", ours, theirs, 1.05);
        Pairs.Run(
            "one more version",
            1,
            "restic",
            lab.Options.Pairs,
            cases.SaveOurs,
            cases.SaveTheirs,
            () => VersionCases.Play($"{source}/games.db"),
            warmsUp: false
        );
        Report("further ones, bytes", cases.SizeOf("ours") - ours, cases.SizeOf("theirs") - theirs, 0.2);
    }

    private static void Report(string name, double ours, double theirs, double goal) =>
        Console.WriteLine($"{name, -22} {ours / theirs:0.00} × restic (goal {goal:0.00}); {ours:N0} / {theirs:N0}");

    private void Compare()
    {
        var (pairs, requests) = (lab.Options.Pairs, new double[2]);
        Pairs.Run("first backup", 0.8, "restic", pairs, () => Counted(0, BeginOurs), () => Counted(1, BeginTheirs));
        Report("space", SizeOf("ours"), SizeOf("theirs"), 1.05);
        if (server is not null)
            Report("requests", requests[0], requests[1], 1.05);
        Pairs.Run("nothing changed", 0.2, "restic", pairs, SaveOurs, SaveTheirs);
        Pairs.Run(
            "restore",
            0.8,
            "restic",
            pairs,
            () => Restore($"{lab.Holdfast} restore b:. {_flags} --to"),
            () => Restore($"{Restic} restore latest --target")
        );
        Pairs.Run(
            "reading all data",
            0.8,
            "restic",
            pairs,
            () => Shell.Measure($"{lab.Holdfast} verify --read {_flags}"),
            () => Shell.Measure($"{Restic} check --read-data")
        );
        // Like restic, this does not read the source.
        var place = server is null ? $"{_top}/ours" : $"'s3://bench/ours?endpoint={server.Endpoint}'";
        var alone = $"verify --read --backup {place} --password-file {lab.Options.Work}/password";
        Pairs.Run(
            "the backup alone",
            0.8,
            "restic",
            pairs,
            () => Shell.Measure($"{Keys} {lab.Holdfast} {alone}"),
            () => Shell.Measure($"{Restic} check --read-data")
        );

        Cost Counted(int side, Func<Cost> work)
        {
            var before = server?.CountRequests() ?? 0;
            var cost = work();
            requests[side] = (server?.CountRequests() ?? 0) - before;
            return cost;
        }
    }

    private Cost BeginOurs()
    {
        Shell.Run($"rm -rf {_top}/ours {(server is null ? $"&& mkdir {_top}/ours" : "")}");
        var password = Path.Combine(lab.Options.Work, "password");
        Shell.Run($"(umask 077; echo {Password} > {password})");
        var place = server is null
            ? $"kind: local, path: {_top}/ours"
            : $"kind: s3, endpoint: \"{server.Endpoint}\", bucket: bench, prefix: ours, path-style: true, "
                + $"access-key: {MinioServer.User}, secret-key: {MinioServer.Password}";
        _flags = lab.Config(
            "repository",
            $$"""
            stores:
              a: { kind: local, path: {{source}} }
              b: { {{place}}, format: restic, password: "file:{{password}}" }
            jobs:
              backup: { kind: backup, from: a, to: b, keep: { days: 30 }{{job}} }
            """
        );
        return SaveOurs();
    }

    // Only Holdfast is timed with the creation of its repository.
    private Cost BeginTheirs()
    {
        Shell.Run($"rm -rf {_top}/theirs {lab.Options.Work}/cache && {Restic} init");
        return SaveTheirs();
    }

    private Cost SaveOurs() => Shell.Measure($"{lab.Holdfast} run {_flags}");

    private Cost SaveTheirs() => Shell.Measure($"{Restic} backup {source}");

    private Cost Restore(string command)
    {
        var place = lab.Fresh("back");
        return Shell.Measure($"{command} {place}/back && sync -f {place}");
    }

    private double SizeOf(string name) =>
        new DirectoryInfo($"{_top}/{name}").EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
}
