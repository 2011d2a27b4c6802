using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Configuration;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Api;

/// <summary>Certificates that an intermediate authority signed, as most are.</summary>
[Trait("row", "D13")]
public sealed class CertificateChainTests : IDisposable
{
    private readonly TempDirectory _place = new();
    private readonly Authority _root = Authority.Create("CN=Root", null);
    private readonly Authority _intermediate;

    public CertificateChainTests() => _intermediate = Authority.Create("CN=Intermediate", _root);

    public void Dispose()
    {
        _place.Dispose();
        _intermediate.Certificate.Dispose();
        _root.Certificate.Dispose();
    }

    [Theory]
    [InlineData("root")]
    [InlineData("intermediate")]
    [InlineData("bundle")]
    public async Task A_client_that_knows_only_the_authority_accepts_the_chain_that_the_server_sends(string known)
    {
        await using var stage = await ServeAsync(_intermediate);
        var (root, intermediate) = (_root.Certificate.ExportCertificatePem(), _intermediate.Certificate.ExportCertificatePem());
        Assert.Equal(HttpStatusCode.OK, await GetAsync(stage, known switch { "root" => root, "intermediate" => intermediate, _ => $"{intermediate}\n{root}" }));
    }

    [Fact]
    public async Task The_order_of_the_certificates_in_the_file_does_not_matter()
    {
        await using var stage = await ServeAsync(_intermediate, isReversed: true);
        Assert.Equal(HttpStatusCode.OK, await GetAsync(stage, _root.Certificate.ExportCertificatePem()));
    }

    [Fact]
    public async Task An_authority_with_the_same_name_is_refused()
    {
        await using var stage = await ServeAsync(Authority.Create("CN=Intermediate", Authority.Create("CN=Root", null)));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(stage, _root.Certificate.ExportCertificatePem()));
        await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(stage, _intermediate.Certificate.ExportCertificatePem()));
    }

    private static async Task<HttpStatusCode> GetAsync(ApiFixture stage, string known)
    {
        using var handler = new SocketsHttpHandler { SslOptions = ServerCertificate.From("ca.pem", known) };
        using var client = new HttpClient(handler) { BaseAddress = new Uri(stage.Url) };
        using var response = await client.GetAsync("/api/health", TestContext.Current.CancellationToken);
        return response.StatusCode;
    }

    private async Task<ApiFixture> ServeAsync(Authority issuer, bool isReversed = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var leaf = issuer.Sign(request);
        var (chain, keyFile) = (_place.Path + "/chain.pem", _place.Path + "/key.pem");
        string[] certificates = [leaf.ExportCertificatePem(), issuer.Certificate.ExportCertificatePem()];
        await File.WriteAllLinesAsync(chain, isReversed ? certificates.Reverse() : certificates, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem(), TestContext.Current.CancellationToken);
        File.SetUnixFileMode(keyFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return await ApiFixture.OpenAsync(server => server with { Https = HttpsRule.Certificate, Certificate = chain, Key = keyFile });
    }

    private sealed record Authority(X509Certificate2 Certificate)
    {
        public static Authority Create(string name, Authority? issuer)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
            var now = TimeProvider.System.GetUtcNow();
            if (issuer is null) return new Authority(request.CreateSelfSigned(now.AddDays(-2), now.AddDays(30)));
            using var signed = issuer.Sign(request);
            return new Authority(signed.CopyWithPrivateKey(key));
        }

        public X509Certificate2 Sign(CertificateRequest request)
        {
            var now = TimeProvider.System.GetUtcNow();
            var end = new DateTimeOffset(Certificate.NotAfter).AddDays(-1);
            return request.Create(Certificate, now.AddDays(-1), end, RandomNumberGenerator.GetBytes(8));
        }
    }
}
