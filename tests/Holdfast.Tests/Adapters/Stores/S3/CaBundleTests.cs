using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Stores.S3;

public sealed class CaBundleTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("127.0.0.1", "own", null)]
    [InlineData("127.0.0.1", "other", "UntrustedRoot")]
    [InlineData("127.0.0.1", "missing", "AWS_CA_BUNDLE cannot be read")]
    [InlineData("127.0.0.2", "own", "NameMismatch")]
    [InlineData("127.0.0.1", "own", null, true)]
    [InlineData("127.0.0.1", "other", "PartialChain", true)]
    public async Task A_server_is_trusted_if_the_bundle_has_its_certificate(
        string name,
        string bundle,
        string? problem,
        bool hasAuthority = false
    )
    {
        using var directory = new TempDirectory();
        using var own = CertificateFor(name, hasAuthority);
        using var other = CertificateFor(name, hasAuthority);
        await File.WriteAllTextAsync(Path.Combine(directory.Path, "own"), own.ExportCertificatePem(), Cancellation);
        await File.WriteAllTextAsync(Path.Combine(directory.Path, "other"), other.ExportCertificatePem(), Cancellation);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = AnswerAsync(listener, own);
        var options = new S3Fixture().Options with
        {
            Endpoint = $"https://{listener.LocalEndpoint}",
            Transport = null,
            CaBundle = Path.Combine(directory.Path, bundle),
        };
        using var service = new S3Service("bucket", options);

        var error = await Record.ExceptionAsync(() => service.HeadAsync("key", TreePath.Root, Cancellation));

        if (problem is null)
            Assert.Null(error);
        else
            Assert.Contains(problem, Assert.IsType<StoreException>(error).Cause, StringComparison.Ordinal);
        await serving;
    }

    private static X509Certificate2 CertificateFor(string address, bool hasAuthority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        var (start, end) = (DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(200));
        if (!hasAuthority)
            return request.CreateSelfSigned(start, end);
        using var authority = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signed = request.Create(
            new("CN=authority"),
            X509SignatureGenerator.CreateForECDsa(authority),
            start,
            end,
            [1]
        );
        return signed.CopyWithPrivateKey(key);
    }

    private static async Task AnswerAsync(TcpListener listener, X509Certificate2 certificate)
    {
        using var client = await listener.AcceptTcpClientAsync(Cancellation);
        await using var secure = new SslStream(client.GetStream());
        try
        {
            await secure.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions { ServerCertificate = certificate },
                Cancellation
            );
            if (await secure.ReadAsync(new byte[4096], Cancellation) > 0)
                await secure.WriteAsync("HTTP/1.1 404 Not Found\r\n\r\n"u8.ToArray(), Cancellation);
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // The client has refused the certificate.
        }
    }
}
