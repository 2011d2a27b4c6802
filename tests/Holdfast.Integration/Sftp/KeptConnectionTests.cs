using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Integration.Sftp;

/// <summary>Connections to OpenSSH's server that outlast their stores.</summary>
[Trait("row", "C2")]
public sealed class KeptConnectionTests : IAsyncLifetime
{
    private readonly SshServer _server = new();
    private readonly TestTime _time = new();
    private readonly SshConnections _kept;

    public KeptConnectionTests() => _kept = new SshConnections(_time);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => new(_server.StartAsync());

    public async ValueTask DisposeAsync()
    {
        await _kept.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_login_is_reused_until_ssh_config_says_something_else_about_the_host()
    {
        await UseAsync();
        // From now on a login fails.
        await _server.ForgeKnownHostsAsync();
        _time.Advance(RecentAnswers.Lifetime);
        await UseAsync();

        await File.WriteAllTextAsync(_server.ConfigFile, $"Host direct\n  User nobody\n{await File.ReadAllTextAsync(_server.ConfigFile, Cancellation)}", Cancellation);
        _time.Advance(RecentAnswers.Lifetime);
        Assert.Equal(StoreFault.Refused, (await Assert.ThrowsAsync<StoreException>(UseAsync)).Fault);
    }

    private async Task UseAsync()
    {
        await using var store = await _server.OpenAsync("direct", kept: _kept);
        Assert.NotNull(await store.StatAsync(TreePath.Root, Cancellation));
    }
}
