using Holdfast.Adapters.Secrets;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring.Health;

namespace Holdfast.Tests.Daemon.Monitoring.Health;

/// <summary>Where the key of an encrypted store lies.</summary>
[Trait("row", "N15")]
public sealed class EncryptionCheckTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Theory]
    [InlineData("/etc/holdfast/backup.key", false, "ok", "the data cannot be recovered without the key")]
    [InlineData("/opt/lab/shared/backup.key", false, "error", "its key is stored in legacy, which is encrypted itself")]
    [InlineData("/srv/lab/shared/keys/backup.key", false, "warning", "its key is stored in lab, of which only encrypted copies exist")]
    [InlineData("/srv/lab/shared/keys/backup.key", true, "ok", "the data cannot be recovered without the key")]
    public async Task A_key_that_would_be_lost_with_what_it_opens_is_told(string key, bool hasPlainCopy, string result, string message)
    {
        var config = new LabConfig(_lab);
        var (lab, legacy, job) = (config.Config.Stores[0], config.Config.Stores[1], config.Job);
        config.Config = config.Config with
        {
            Stores = [lab, legacy with { Encrypt = new EncryptedStoreOptions { Keys = [new Secret(SecretPlace.File, key)] } }, new StoreConfig { Name = "plain", Kind = "memory", Path = "/mnt/plain" }],
            Jobs = [job with { To = hasPlainCopy ? ["legacy", "plain"] : ["legacy"] }],
        };
        var told = Assert.Single(await Doctor.LookAsync(Doctor.Checks.Where(check => check.Name == "encryption"), config.Health() with { Open = (_, writable, token) => config.Open("lab", writable, token) }, DaemonFixture.None));
        Assert.Equal((result, "legacy"), (told.Result, told.Subject));
        Assert.Contains(message, told.Message, StringComparison.Ordinal);
    }
}
