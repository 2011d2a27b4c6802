using Holdfast.Integration.Cli;
using Holdfast.Integration.Drive;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Integration.S3;

/// <summary>The whole program with services that differ from a plain server.</summary>
[Trait("lane", "slow")]
[Trait("row", "C5")]
public sealed class ServiceLimitsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backup_to_a_service_without_conditions_checksums_and_tags_keeps_and_restores_all_versions()
    {
        var bucket = new FakeS3(TimeProvider.System) { HasConditions = false, HasChecksums = false, KeepsTags = false, KeepsVersions = true };
        await using var s3 = await HandlerServer.StartAsync(bucket);
        using var lab = await LabAsync(s3, "provider: b2");
        var large = new byte[6 << 20];
        new Random(1).NextBytes(large);
        lab.Write("f", "first");
        await File.WriteAllBytesAsync(lab.Source("large"), large, Cancellation);
        (await lab.RunAsync("run")).Ended(0);
        lab.Write("f", "second");
        File.Move(lab.Source("large"), lab.Source("renamed"));
        (await lab.RunAsync("run")).Ended(0);

        Assert.Contains("does not support conditional writes", (await lab.RunAsync("stores", "test", "cloud")).Output, StringComparison.Ordinal);
        (await lab.RunAsync("restore", "cloud:.", "--to", lab.Directory + "/back")).Ended(0);
        Assert.Equal("second", await File.ReadAllTextAsync(lab.Directory + "/back/f", Cancellation));
        Assert.Equal(large, await File.ReadAllBytesAsync(lab.Directory + "/back/renamed", Cancellation));
        (await lab.RunAsync("restore", "cloud:f")).Ended(0);
        Assert.Equal("first"u8.ToArray(), bucket.Contents["f"]);
    }

    [Fact]
    public async Task A_backup_to_an_archive_takes_changes_and_is_restored_after_its_retrieval()
    {
        var bucket = new FakeS3(TimeProvider.System) { KeepsVersions = true };
        await using var s3 = await HandlerServer.StartAsync(bucket);
        using var lab = await LabAsync(s3, "storage-class: DEEP_ARCHIVE");
        foreach (var name in new[] { "changed", "renamed", "removed" }) lab.Write(name, $"{name} before");
        (await lab.RunAsync("run")).Ended(0);
        lab.Write("changed", "after");
        File.Move(lab.Source("renamed"), lab.Source("moved"));
        File.Delete(lab.Source("removed"));
        (await lab.RunAsync("run")).Ended(0);
        Assert.Contains("nothing to do", (await lab.RunAsync("run")).Ended(0).Output, StringComparison.Ordinal);

        var back = lab.Directory + "/back";
        var refused = await lab.RunAsync("restore", "cloud:.", "--to", back);
        Assert.Contains("archive storage class", refused.Output + refused.Error, StringComparison.Ordinal);
        Assert.Contains("retrieval was requested", (await lab.RunAsync("restore", "cloud:.", "--to", back, "--retrieve", "bulk", "--retrieve-days", "2")).Output, StringComparison.Ordinal);
        Assert.Contains(KeyValuePair.Create("changed", "Bulk 2"), bucket.Retrieve());
        (await lab.RunAsync("restore", "cloud:.", "--to", back)).Ended(0);
        Assert.Equal("after", await File.ReadAllTextAsync(back + "/changed", Cancellation));
        Assert.Equal("renamed before", await File.ReadAllTextAsync(back + "/moved", Cancellation));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task An_unreadable_object_counts_as_a_copy_only_in_an_archive(bool isArchived, int code)
    {
        var bucket = new FakeS3(TimeProvider.System);
        await using var s3 = await HandlerServer.StartAsync(bucket);
        using var lab = await LabAsync(s3, "region: us-east-1");
        lab.Write("f", "first");
        File.SetLastWriteTimeUtc(lab.Source("f"), DateTime.UnixEpoch.AddSeconds(1_700_000_000));
        bucket.Plant("f", "first"u8.ToArray(), new Dictionary<string, string> { ["x-amz-meta-mtime"] = "1700000000" }, "\"opaque\"");
        if (isArchived) bucket.Archive("f");
        else bucket.Denied.Add("s3:GetObject f");

        (await lab.RunAsync("run")).Ended(code);
    }

    private static async Task<CliFixture> LabAsync(HandlerServer s3, string words)
    {
        var lab = new CliFixture();
        await File.WriteAllTextAsync(lab.ConfigFile, $$"""
            stores:
              lab: { kind: local, path: {{lab.Source("")}} }
              cloud: { kind: s3, endpoint: "{{s3.Address}}", bucket: b, access-key: key, secret-key: secret, part-size: 5M, {{words}} }
            jobs:
              backup: { kind: backup, from: lab, to: [cloud], settle: 100ms, max-overwrite: none }
            """, Cancellation);
        return lab;
    }
}
