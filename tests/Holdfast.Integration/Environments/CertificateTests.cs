using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Holdfast.Adapters.Environments;
using Holdfast.Integration.Drive;
using Holdfast.TestKit.Environments;

namespace Holdfast.Integration.Environments;

/// <summary>Which certificates of a platform are accepted, over real connections.</summary>
[Trait("row", "L5")]
public sealed class CertificateTests : IDisposable
{
    private readonly FakeAiLab _lab = new();
    // The platform makes its own certificate, for a name by which it is not reached.
    private readonly X509Certificate2 _own = Make("CN=ai-lab");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_self_signed_certificate_is_accepted_when_it_is_the_one_in_the_file()
    {
        _lab.Environments.Add(new LabEnvironment("ai-lab-vscode-1", "running"));
        await using var server = await HandlerServer.StartAsync(_lab, _own);
        Assert.Single(await ListAsync(server, _own.ExportCertificatePem()));
    }

    [Fact]
    [Trait("lane", "slow")]
    public async Task Another_certificate_is_refused_and_so_is_any_on_a_port_that_every_user_can_have()
    {
        await using var server = await HandlerServer.StartAsync(_lab, _own);
        using var other = Make("CN=ai-lab");
        Assert.Contains("no secure connection", (await Assert.ThrowsAsync<EnvironmentException>(() => ListAsync(server, other.ExportCertificatePem()))).Message, StringComparison.Ordinal);
        Assert.Contains("no secure connection", (await Assert.ThrowsAsync<EnvironmentException>(() => ListAsync(server, null))).Message, StringComparison.Ordinal);
        Assert.Contains("contains no certificate", (await Assert.ThrowsAsync<EnvironmentException>(() => ListAsync(server, "x"))).Message, StringComparison.Ordinal);
        Assert.Empty(_lab.Requests);
    }

    public void Dispose()
    {
        _lab.Dispose();
        _own.Dispose();
    }

    private static async Task<IReadOnlyList<AiLabEnvironment>> ListAsync(HandlerServer server, string? certificate)
    {
        using var api = new AiLabApi(new WebApiOptions { Url = new Uri(server.Address), Timeout = TimeSpan.FromMinutes(1), CaFile = certificate is null ? null : "lab.pem", Read = _ => System.Text.Encoding.UTF8.GetBytes(certificate!) }, TimeProvider.System);
        return await api.ListAsync(Cancellation);
    }

    private static X509Certificate2 Make(string subject)
    {
        using var key = RSA.Create(2048);
        var now = TimeProvider.System.GetUtcNow();
        using var made = new CertificateRequest(subject, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSelfSigned(now.AddDays(-1), now.AddDays(30));
        // TLS needs the key in the form of a file.
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pfx), null);
    }
}
