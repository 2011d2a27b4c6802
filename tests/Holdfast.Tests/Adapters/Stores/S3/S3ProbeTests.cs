using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds;

namespace Holdfast.Tests.Adapters.Stores.S3;

/// <summary>A test of a store names what the service does not support or requires, before the first run.</summary>
[Trait("row", "C5")]
public sealed class S3ProbeTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_service_without_conditions_checksums_and_tags_is_described()
    {
        var found = await ProbeAsync(new FakeS3(TimeProvider.System) { HasConditions = false, HasChecksums = false, KeepsTags = false });
        Assert.All(found.Values, one => Assert.NotEqual(Severity.Error, one.Severity));
        foreach (var code in new[] { "conditional-writes", "conditional-replaces", "conditional-removals" }) Assert.Equal(Severity.Warning, found[code].Severity);
        Assert.Contains("does not support SHA-256 checksums", found["checksums"].Message, StringComparison.Ordinal);
        Assert.Contains("does not support tags", found["tags"].Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Object_lock_is_described()
    {
        var found = await ProbeAsync(new FakeS3(TimeProvider.System) { IsLocked = true, KeepsVersions = true });
        Assert.Contains("COMPLIANCE, 1 day", found["object-lock"].Message, StringComparison.Ordinal);
        Assert.Equal("verifies SHA-256 checksums", found["checksums"].Message);
    }

    [Theory]
    [InlineData(false, false, "GOVERNANCE", null, Severity.Info, "versioning is off")]
    [InlineData(true, false, "GOVERNANCE", null, Severity.Info, "whoever has this key can delete all files for good")]
    [InlineData(true, false, "GOVERNANCE", "s3:DeleteObjectVersion", Severity.Info, "this key cannot delete old versions")]
    [InlineData(true, true, "GOVERNANCE", "s3:DeleteObjectVersion", Severity.Info, "this key cannot delete old versions")]
    [InlineData(true, true, "GOVERNANCE", null, Severity.Warning, "this key may ignore the lock")]
    [InlineData(true, true, "GOVERNANCE", "s3:BypassGovernanceRetention", Severity.Warning, "the lock of the bucket ends 1 day after a file was written")]
    [InlineData(true, true, "COMPLIANCE", null, Severity.Warning, "the lock of the bucket ends 1 day after a file was written")]
    public async Task It_says_whether_somebody_with_the_key_can_delete_everything_for_good(bool hasVersions, bool isLocked, string mode, string? denied, Severity severity, string message)
    {
        var server = new FakeS3(TimeProvider.System) { KeepsVersions = hasVersions, IsLocked = isLocked, LockMode = mode };
        if (denied is not null) server.Denied.Add(denied);
        var found = (await ProbeAsync(server))["protection"];
        Assert.Equal(severity, found.Severity);
        Assert.Contains(message, found.Message, StringComparison.Ordinal);
        // Nothing remains that could be listed, and no version that can be deleted.
        Assert.Empty(server.Contents);
    }

    [Theory]
    [InlineData("<Rule><Status>Enabled</Status><Filter><Prefix></Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>14</NoncurrentDays></NoncurrentVersionExpiration></Rule>", "for 14 days", null)]
    [InlineData("<Rule><Status>Disabled</Status><Expiration><Days>3</Days></Expiration></Rule>", "permanently", null)]
    [InlineData("<Rule><Status>Enabled</Status><Prefix>other/</Prefix><Expiration><Days>3</Days></Expiration></Rule>", "permanently", null)]
    [InlineData("<Rule><Status>Enabled</Status><Prefix>la</Prefix><Expiration><Days>3</Days></Expiration></Rule>", "permanently", "deletes everything below 'la' 3 days after it was written")]
    [InlineData("<Rule><Status>Enabled</Status><Expiration><Date>2030-12-01T00:00:00Z</Date></Expiration></Rule>", "permanently", "all objects from 2030-12-01 on")]
    [InlineData("<Rule><Status>Enabled</Status><Filter><And><Prefix>la</Prefix><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter><Expiration><Days>3</Days></Expiration></Rule>", "permanently", "of certain sizes 3 days")]
    [InlineData("<Rule><Status>Enabled</Status><Filter><Tag><Key>tmp</Key><Value>1</Value></Tag></Filter><Expiration><Days>3</Days></Expiration></Rule>", "permanently", null)]
    public async Task Lifecycle_rules_are_named_that_end_the_protection_or_delete_the_backup(string rule, string protectedFor, string? harm)
    {
        var server = new FakeS3(TimeProvider.System) { KeepsVersions = true, Lifecycle = rule };
        server.Denied.Add("s3:DeleteObjectVersion");
        var found = await ProbeAsync(server);
        Assert.Contains(protectedFor, found["protection"].Message, StringComparison.Ordinal);
        Assert.Equal(harm is not null, found.ContainsKey("lifecycle"));
        if (harm is not null) Assert.Contains(harm, found["lifecycle"].Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_storage_class_that_the_server_refuses_is_named()
    {
        var found = await ProbeAsync(new FakeS3(TimeProvider.System) { HasClasses = false }, "INTELLIGENT_TIERING");
        Assert.Equal(Severity.Error, found["storage-class"].Severity);
        Assert.Contains("INTELLIGENT_TIERING", found["storage-class"].Message, StringComparison.Ordinal);
        Assert.Equal(Severity.Info, (await ProbeAsync(new FakeS3(TimeProvider.System), "INTELLIGENT_TIERING"))["storage-class"].Severity);
    }

    [Theory]
    [InlineData("GLACIER", null, false, Severity.Warning)]
    [InlineData(null, "DEEP_ARCHIVE", false, Severity.Warning)]
    [InlineData(null, "DEEP_ARCHIVE", true, Severity.Info)]
    public async Task An_archive_storage_class_is_described_and_needs_versions(string? storage, string? transition, bool hasVersions, Severity severity)
    {
        var found = await ProbeAsync(new FakeS3(TimeProvider.System) { Transition = transition, KeepsVersions = hasVersions }, storage);
        Assert.Equal(severity, found["archive"].Severity);
        Assert.Contains($"archive storage class {storage ?? transition}", found["archive"].Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rule_that_moves_objects_to_a_class_that_can_be_read_is_no_archive() =>
        Assert.DoesNotContain("archive", (await ProbeAsync(new FakeS3(TimeProvider.System) { Transition = "STANDARD_IA" })).Keys);

    private static async Task<Dictionary<string, Finding>> ProbeAsync(FakeS3 server, string? storage = null)
    {
        var bench = new S3Fixture { Server = server };
        await using var store = await bench.OpenAsync(bench.Options with { StorageClass = storage });
        return await store.ProbeAsync(Cancellation).ToDictionaryAsync(one => one.Code, cancellationToken: Cancellation);
    }
}
