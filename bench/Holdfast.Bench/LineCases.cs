namespace Holdfast.Bench;

/// <summary>
/// Backups and restores over distant and slow connections, beside a tuned rclone. Needs <c>minio</c> and a current
/// <c>rclone</c> in the path. The sizes are fixed, and small enough for the connection to decide.
/// </summary>
internal sealed class LineCases : IDisposable
{
    private const string Flags =
        "--transfers 64 --checkers 64 --fast-list --s3-no-check-bucket --s3-no-head --s3-upload-concurrency 8 "
        + "--s3-upload-cutoff 16M --s3-chunk-size 8M --multi-thread-streams 8 --multi-thread-cutoff 16M "
        + "--multi-thread-chunk-size 8M";
    private readonly BenchFixture _lab;
    private readonly string _directory;
    private readonly MinioServer _server;
    private int _copies;

    private LineCases(BenchFixture lab)
    {
        (_lab, _directory) = (lab, Path.Combine(lab.Options.Work, "line"));
        Shell.Run($"rm -rf {_directory} && mkdir -p {_directory}");
        _server = new MinioServer(lab);
    }

    public static Action<BenchFixture> Small(int milliseconds) =>
        lab => Run(lab, $"1,000 files at {milliseconds} ms", 0.9, milliseconds, null, files: 1000, size: 8 << 10);

    public static void Large(BenchFixture lab) =>
        Run(lab, "160 MiB at 50 ms", 1.0, 50, null, files: 1, size: 160 << 20);

    public static void Slow(BenchFixture lab) =>
        Run(lab, "40 × 100 kB at 2 Mbit/s", 1.0, 50, 250_000, files: 40, size: 100_000);

    public static void SlowFull(BenchFixture lab) =>
        Run(lab, "40 × 1 MB at 2 Mbit/s", 1.0, 50, 250_000, files: 40, size: 1_000_000);

    public void Dispose()
    {
        _server.Dispose();
        Shell.Run($"rm -rf {_directory}");
    }

    private static void Run(BenchFixture lab, string name, double goal, int delay, int? rate, int files, int size)
    {
        using var cases = new LineCases(lab);
        using var line = new DelayingProxy(cases._server.Port, delay, rate);
        cases.Compare(name, goal, line, cases.MakeSource(files, size), isSlow: rate is not null);
    }

    private void Compare(string name, double goal, DelayingProxy line, string source, bool isSlow)
    {
        var remote = $"""
            type = s3
            provider = Minio
            endpoint = {line.Endpoint}
            access_key_id = {MinioServer.User}
            secret_access_key = {MinioServer.Password}
            """;
        var rclone = $"{Servers.RcloneConfig(_lab, "far", remote)} copy {Flags}";
        var (flags, theirs) = ("", "");
        Pairs.Run(
            $"{name}, up",
            goal,
            "rclone copy",
            isSlow ? 1 : _lab.Options.Pairs,
            () => Shell.Measure($"{_lab.Holdfast} run copy {flags = _lab.Config("line", Job(source, line))}"),
            () => Shell.Measure($"{rclone} {source} {theirs = $"far:bench/{++_copies}"}"),
            warmsUp: !isSlow
        );
        if (isSlow)
            return;
        var target = Path.Combine(_directory, "restored");
        Pairs.Run(
            $"{name}, down",
            goal,
            "rclone copy; sync -f",
            _lab.Options.Pairs,
            () => Restore($"{_lab.Holdfast} restore b:. --to {target} {flags}"),
            () => Restore($"{rclone} {theirs} {target} && sync -f {target}"),
            warmsUp: false
        );

        Cost Restore(string command)
        {
            var cost = Shell.Measure(command);
            Shell.Run($"diff -r -x .holdfast {source} {target} && rm -rf {target}");
            return cost;
        }
    }

    private string Job(string source, DelayingProxy line) =>
        $$"""
            stores:
              a: { kind: local, path: {{source}} }
              b: { kind: s3, endpoint: "{{line.Endpoint}}", bucket: bench, prefix: "p{{++_copies}}",
                   access-key: {{MinioServer.User}}, secret-key: {{MinioServer.Password}} }
            jobs:
              copy: { kind: backup, from: a, to: [b], watch: off }

            """;

    // Twenty files in a directory.
    private string MakeSource(int files, int size)
    {
        var (source, random, content) = (Path.Combine(_directory, "source"), new Random(42), new byte[size]);
        for (var i = 0; i < files; i++)
        {
            var directory = Directory.CreateDirectory(Path.Combine(source, $"d{i / 20:d2}")).FullName;
            random.NextBytes(content);
            File.WriteAllBytes(Path.Combine(directory, $"f{i:d4}"), content);
        }
        Shell.Run($"find {source} -exec touch -d '2 days ago' {{}} + && sync -f {source}");
        return source;
    }
}
