using System.Globalization;
using Amazon.S3;
using Amazon.S3.Model;
using Holdfast.Integration.Cli;

namespace Holdfast.Integration.S3;

/// <summary>Somebody with the key of a backup deletes or overwrites everything in its bucket. The state before that is restored all the same.</summary>
[Trait("lane", "slow")]
[Trait("row", "C5")]
[Trait("row", "N18")]
public sealed class AttackTests(NewCeph server) : IClassFixture<NewCeph>, IDisposable
{
    private readonly CliFixture _lab = new();
    private readonly S3Place _place = new(server);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _lab.Dispose();

    [Theory]
    [InlineData("", false, "")]
    [InlineData("", true, "", Traits = ["lane", "long"])]
    [InlineData(", encrypt: { key: \"file:key\" }", false, "", Traits = ["lane", "long"])]
    [InlineData(", encrypt: { key: \"file:key\" }", true, "")]
    [InlineData("", false, "lab/", Traits = ["lane", "long"])]
    [InlineData("", true, "lab/")]
    [InlineData("", false, "lab/.holdfast/trash/")]
    [InlineData("", true, "lab/.holdfast/trash/", Traits = ["lane", "long"])]
    public async Task The_state_before_an_attack_is_restored_with_and_without_the_records_of_this_machine(string encryption, bool isOverwritten, string attacked)
    {
        server.Need();
        var bucket = $"attacked-{Guid.CreateVersion7():N}";
        using var client = _place.Client();
        await client.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true }, Cancellation);
        (await _lab.RunAsync("key", "create", Path.Combine(_lab.Directory, "key"))).Ended(0);
        await File.WriteAllTextAsync(_lab.ConfigFile, $$"""
            stores:
              lab: { kind: local, path: lab }
              safe: { kind: s3, endpoint: "{{server.Endpoint}}", bucket: {{bucket}}, prefix: lab, path-style: true, access-key: {{S3Place.AccessKey}}, secret-key: {{S3Place.SecretKey}}{{encryption}} }
            jobs:
              save: { kind: backup, from: lab, to: [safe] }
            """, Cancellation);
        _lab.Write("report.txt", "first");
        _lab.Write("sub/deleted.txt", "deleted later");
        _lab.Write("large.bin", new string('x', 9_000_000));
        var first = await SaveAsync();
        _lab.Write("report.txt", "second");
        File.Delete(_lab.Source("sub/deleted.txt"));
        _lab.Write("sub/new.txt", "new");
        var second = await SaveAsync();

        await AttackAsync(client, bucket, attacked, isOverwritten);
        // Ransomware changed the source as well, and the next run saved it before anybody noticed.
        _lab.Write("report.txt", "encrypted");
        await _lab.RunAsync("run", "save");

        for (var hasState = true; ; hasState = false)
        {
            await RestoresAsync(first, new() { ["report.txt"] = "first", ["sub/deleted.txt"] = "deleted later", ["large.bin"] = new string('x', 9_000_000) });
            await RestoresAsync(second, new() { ["report.txt"] = "second", ["sub/new.txt"] = "new", ["large.bin"] = new string('x', 9_000_000) });
            if (!hasState) break;
            Directory.Delete(_lab.StateDirectory, true);
        }
    }

    [Fact]
    [Trait("lane", "long")]
    public async Task Nothing_is_lost_at_a_time_at_which_a_run_was_saving_files()
    {
        server.Need();
        var bucket = $"attacked-{Guid.CreateVersion7():N}";
        using var client = _place.Client();
        await client.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true }, Cancellation);
        await File.WriteAllTextAsync(_lab.ConfigFile, $$"""
            stores:
              lab: { kind: local, path: lab }
              safe: { kind: s3, endpoint: "{{server.Endpoint}}", bucket: {{bucket}}, prefix: lab, path-style: true, access-key: {{S3Place.AccessKey}}, secret-key: {{S3Place.SecretKey}}, bandwidth: 1M }
            jobs:
              save: { kind: backup, from: lab, to: [safe] }
            """, Cancellation);
        string[] names = [.. Enumerable.Range(0, 6).Select(i => $"f{i}")];
        foreach (var name in names) _lab.Write(name, new string('a', 700_000));
        await SaveAsync();
        foreach (var name in names) _lab.Write(name, new string('b', 700_000));
        await SaveAsync();
        var saved = (await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket, Prefix = "lab/f" }, Cancellation)).S3Objects.Select(one => one.LastModified!.Value.ToUniversalTime()).Order().ToList();
        Assert.True(saved[^1] - saved[0] >= TimeSpan.FromSeconds(2));
        await AttackAsync(client, bucket, "", isOverwritten: false);

        var back = Path.Combine(_lab.Directory, "back");
        var answer = await _lab.RunAsync("restore", "safe:.", "--at", saved[0].ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture), "--to", back);
        Assert.True(answer.Code == 0, answer.Output);
        var restored = await Task.WhenAll(names.Select(name => File.ReadAllTextAsync(Path.Combine(back, name), Cancellation)));
        Assert.Equal([new string('a', 700_000)], restored.Distinct());
    }

    // Versions are told apart by whole seconds.
    private async Task<string> SaveAsync()
    {
        (await _lab.RunAsync("run", "save")).Ended(0);
        await Task.Delay(TimeSpan.FromSeconds(1.1), TimeProvider.System, Cancellation);
        var moment = DateTimeOffset.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        await Task.Delay(TimeSpan.FromSeconds(1.1), TimeProvider.System, Cancellation);
        return moment;
    }

    private async Task RestoresAsync(string moment, Dictionary<string, string> expected)
    {
        var back = Path.Combine(_lab.Directory, "back");
        if (Directory.Exists(back)) Directory.Delete(back, true);
        (await _lab.RunAsync("restore", "safe:.", "--at", moment, "--to", back)).Ended(0);
        var restored = Directory.EnumerateFiles(back, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(back, file)).Where(file => !file.StartsWith(".holdfast", StringComparison.Ordinal));
        Assert.Equal(expected.Keys.Order(StringComparer.Ordinal), restored.Order(StringComparer.Ordinal));
        foreach (var (name, content) in expected) Assert.Equal(content, await File.ReadAllTextAsync(Path.Combine(back, name), Cancellation));
    }

    private static async Task AttackAsync(AmazonS3Client client, string bucket, string prefix, bool isOverwritten)
    {
        var objects = (await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = bucket, Prefix = prefix }, Cancellation)).S3Objects;
        Assert.NotEmpty(objects);
        foreach (var key in objects.Select(one => one.Key))
        {
            if (isOverwritten) await client.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, ContentBody = "pay" }, Cancellation);
            else await client.DeleteObjectAsync(bucket, key, Cancellation);
        }
    }
}
