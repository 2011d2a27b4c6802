using Holdfast.Integration.Cli;
using Holdfast.Integration.Drive;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Integration.S3;

/// <summary>Making room in a bucket, which does not tell its free space.</summary>
[Trait("row", "N2")]
[Trait("lane", "slow")]
public sealed class BucketQuotaTests : IDisposable
{
    private const int Size = 100_000;
    private readonly CliFixture _lab = new();
    private readonly FakeS3 _bucket = new(TimeProvider.System);

    private int Versions =>
        _bucket.Contents.Keys.Count(key =>
            key.Contains("/trash/", StringComparison.Ordinal) && key.EndsWith("/db", StringComparison.Ordinal)
        );

    public void Dispose()
    {
        _lab.Dispose();
        _bucket.Dispose();
    }

    [Fact]
    public async Task Versions_make_room_on_request_as_far_as_needed_and_not_in_vain()
    {
        await using var server = await HandlerServer.StartAsync(_bucket);
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              far: { kind: s3, endpoint: "{{server.Address}}", bucket: b, path-style: true, access-key: key, secret-key: secret }
            jobs:
              job: { kind: backup, from: lab, to: far, keep: { days: 30 }, max-overwrite: none, retries: 1 }
            """
        );
        foreach (var content in "abcd")
        {
            _lab.Write("db", new string(content, Size));
            (await _lab.RunAsync("run", "job", "--make-room")).Ended(0);
        }
        _bucket.Quota = _bucket.Contents.Values.Sum(content => content.Length) + 20_000;

        _lab.Write("new", new string('n', 5 * Size));
        (await _lab.RunAsync("run", "job", "--make-room")).Ended(1);
        Assert.Equal(3, Versions);

        _lab.Write("new", new string('n', 3 * Size / 2));
        (await _lab.RunAsync("run", "job")).Ended(1);
        Assert.Contains(
            "would delete 2 earlier versions",
            (await _lab.RunAsync("run", "job", "--make-room", "-n")).Output,
            StringComparison.Ordinal
        );
        Assert.Equal(3, Versions);

        (await _lab.RunAsync("run", "job", "--make-room")).Ended(0);
        Assert.Equal(1, Versions);
        Assert.Equal(3 * Size / 2, _bucket.Contents["new"].Length);
    }
}
