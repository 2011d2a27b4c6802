using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Holdfast.Daemon.Configuration;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Api;

/// <summary>Nothing that should not be read on the way is sent in the clear.</summary>
[Trait("row", "D13")]
public sealed class HttpsTests
{
    [Fact]
    public async Task A_self_made_certificate_serves_https_and_stays_over_a_new_start()
    {
        await using var stage = await ApiFixture.OpenAsync(server => server with { Https = HttpsRule.SelfMade, Hosts = ["nas.example.org"] });
        var file = Path.Combine(stage.Config.StateDirectory, Holdfast.Daemon.Api.Certificates.FileName);
        var before = await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
        using var kept = X509Certificate2.CreateFromPem(before);
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, errors) => shown!.GetCertHashString() == kept.Thumbprint && errors == SslPolicyErrors.RemoteCertificateChainErrors;
        using var client = new HttpClient(handler) { BaseAddress = new Uri(stage.Url) };

        using var answer = await client.GetAsync("/api/health", TestContext.Current.CancellationToken);

        Assert.StartsWith("https://", stage.Url, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.True(answer.Headers.Contains("Strict-Transport-Security"));
        Assert.True(kept.MatchesHostname("nas.example.org") && kept.MatchesHostname("localhost") && kept.MatchesHostname("127.0.0.1"));
        _ = new Holdfast.Daemon.Api.Certificates(stage.Config.Server, stage.Config.StateDirectory, stage.Time);
        Assert.Equal(before, await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(stage.Config.StateDirectory, "tls.key")));
    }

    [Fact]
    public async Task Plain_http_on_the_port_of_https_is_redirected()
    {
        await using var stage = await ApiFixture.OpenAsync(server => server with { Https = HttpsRule.SelfMade });
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        var address = new UriBuilder(stage.Url) { Scheme = "http", Path = "/jobs", Query = "a=b" }.Uri;

        using var answer = await client.GetAsync(address, TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.PermanentRedirect, answer.StatusCode);
        Assert.Equal(new UriBuilder(address) { Scheme = "https" }.Uri, answer.Headers.Location);
    }

    [Fact]
    public async Task A_script_of_this_machine_reaches_the_api_without_tls_and_must_still_sign_in()
    {
        await using var stage = await ApiFixture.OpenAsync(server => server with { Https = HttpsRule.SelfMade });
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        client.BaseAddress = new UriBuilder(stage.Url) { Scheme = "http" }.Uri;

        using var health = await client.GetAsync("/api/health", TestContext.Current.CancellationToken);
        using var pause = await client.PostAsync("/api/sync/pause", null, TestContext.Current.CancellationToken);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.Unauthorized), (health.StatusCode, pause.StatusCode));
    }

    [Theory]
    [InlineData("127.0.0.1", "localhost:8080", true)]
    [InlineData("::ffff:127.0.0.1", "[::1]:8080", true)]
    [InlineData("192.0.2.1", "localhost:8080", false)]
    [InlineData("127.0.0.1", "nas.example.org", false)]
    [InlineData("127.0.0.1", "localhost\r\nX-Forwarded-For: 192.0.2.1", false)]
    public void Only_requests_that_cross_no_network_are_served_without_tls(string client, string host, bool expected) =>
        Assert.Equal(expected, Holdfast.Daemon.Api.HttpsRedirect.IsOfLocalScript(
            $"POST /api/sync/pause HTTP/1.1\r\nHost: {host}", new IPEndPoint(IPAddress.Parse(client), 1)));

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: a b")]
    [InlineData("GET / HTTP/1.1\r\nHost: a/../b")]
    [InlineData("GET http://other/ HTTP/1.1\r\nHost: a")]
    [InlineData("GET / HTTP/1.1")]
    [InlineData("X")]
    public void Only_valid_requests_are_redirected(string head) => Assert.Null(Holdfast.Daemon.Api.HttpsRedirect.Answer(head));

    [Theory]
    [InlineData("listen: \"0.0.0.0:8080\"", "server.listen")]
    [InlineData("listen: \"*:8080\"", "server.listen")]
    [InlineData("listen: \"[::]:8080\"", "server.listen")]
    [InlineData("listen: \"192.168.1.2:8080\"", "server.listen")]
    [InlineData("https: certificate", "server.certificate")]
    [InlineData("https: certificate, certificate: c.pem", "server.key")]
    public void What_could_be_overheard_or_cannot_be_served_is_refused(string words, string field)
    {
        var result = Reading.Load($"{Reading.Short}\nserver: {{ {words} }}\n");

        Assert.Contains(result.Errors, error => error.Field == field);
    }

    [Theory]
    [InlineData("listen: \"*:8080\", https: self-made")]
    [InlineData("listen: \"*:8080\", insecure: true")]
    [InlineData("listen: 9000")]
    [InlineData("listen: \"[::1]:9000\"")]
    [InlineData("listen: off")]
    public void What_is_safe_is_taken(string words) => Assert.Empty(Reading.Load($"{Reading.Short}\nserver: {{ {words} }}\n").Errors);
}
