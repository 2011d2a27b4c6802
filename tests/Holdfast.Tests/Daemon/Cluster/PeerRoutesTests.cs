using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Engine.Cluster;
using Holdfast.TestKit;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Tests.Daemon.Cluster;

/// <summary>Who may use which route, for every route there is.</summary>
public sealed class PeerRoutesTests
{
    private const string Tree = "/peer/v1/trees/{node}/{share}";

    // What each caller gets: a refusal by its status, or "in".
    private static readonly Dictionary<string, (string Stranger, string Ephemeral, string Source, string Storage, string Coordinator)> Expected = new(StringComparer.Ordinal)
    {
        ["GET /peer/v1/hello"] = ("401", "in", "in", "in", "in"),
        ["GET /peer/v1/join"] = ("in", "in", "in", "in", "in"),
        ["POST /peer/v1/join"] = ("in", "in", "in", "in", "in"),
        ["POST /peer/v1/report"] = ("401", "in", "in", "in", "in"),
        ["POST /peer/v1/drop"] = ("401", "403", "403", "in", "in"),
        ["POST /peer/v1/parts/take"] = ("401", "403", "in", "in", "in"),
        ["POST /peer/v1/parts/report"] = ("401", "403", "in", "in", "in"),
        ["POST /peer/v1/renew"] = ("401", "in", "in", "in", "in"),
        ["POST /peer/v1/coordinator"] = ("401", "in", "in", "in", "in"),
        ["GET /peer/v1/registry"] = ("401", "403", "403", "403", "in"),
        ["POST /peer/v1/reverse"] = ("401", "in", "in", "in", "in"),
        [$"POST {Tree}/facts"] = ("401", "403", "403", "in", "in"),
        [$"POST {Tree}/entry"] = ("401", "403", "403", "in", "in"),
        [$"POST {Tree}/list"] = ("401", "403", "403", "in", "in"),
        [$"POST {Tree}/content"] = ("401", "403", "403", "in", "in"),
        [$"POST {Tree}/changes-of-content"] = ("401", "403", "403", "in", "in"),
        [$"GET {Tree}/changes"] = ("401", "403", "403", "in", "in"),
        [$"POST {Tree}/check"] = ("401", "403", "403", "in", "in"),
        [$"GET {Tree}/deleted"] = ("401", "403", "403", "in", "in"),
        [$"GET {Tree}/archived"] = ("401", "403", "403", "in", "in"),
    };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("lane", "slow")]
    public async Task Every_route_lets_in_whom_it_should()
    {
        var time = new TestTime(TimeProvider.System.GetUtcNow());
        await using var cluster = await TestCluster.StartAsync(Cancellation, time);
        var expired = await cluster.JoinAsync("expired", NodeRole.Storage, Cancellation);
        time.Advance(TimeSpan.FromDays(731));
        var routes = cluster.First.Network.Server.Endpoints.OfType<RouteEndpoint>().Select(NameOf).Order(StringComparer.Ordinal).ToArray();
        Assert.Equal(Expected.Keys.Order(StringComparer.Ordinal), routes);
        var callers = new Dictionary<NodeRole, ClusterIdentity>();
        foreach (var role in Enum.GetValues<NodeRole>()) callers[role] = await cluster.JoinAsync($"{role}", role, Cancellation);
        cluster.UpdateNodes();
        var revoked = await cluster.JoinAsync("revoked", NodeRole.Storage, Cancellation);
        cluster.Set(revoked.Id, NodeState.Revoked);
        var suspended = await cluster.JoinAsync("suspended", NodeRole.Storage, Cancellation);
        cluster.Set(suspended.Id, NodeState.Suspended);
        cluster.UpdateNodes();
        var wrong = new List<string>();
        foreach (var route in routes)
        {
            var (stranger, ephemeral, source, storage, coordinator) = Expected[route];
            var isOpen = stranger == "in";
            async Task Check(string who, SslStreamCertificateContext? certificate, string expected)
            {
                var got = await AskAsync(cluster.First.Network.Addresses[0], route, certificate);
                if (got != expected) wrong.Add($"{route}: {who}: expected {expected}, got {got}");
            }
            await Check("nobody", null, stranger);
            await Check("ephemeral", callers[NodeRole.Ephemeral].Shown, ephemeral);
            await Check("source", callers[NodeRole.Source].Shown, source);
            await Check("storage", callers[NodeRole.Storage].Shown, storage);
            await Check("coordinator", callers[NodeRole.Coordinator].Shown, coordinator);
            await Check("revoked", revoked.Shown, isOpen ? "in" : "403");
            await Check("suspended", suspended.Shown, isOpen ? "in" : "403");
            await Check("expired", expired.Shown, isOpen ? "in" : "403");
            await Check("of another cluster", Foreign(), "closed");
        }
        Assert.Empty(wrong);
    }

    [Fact]
    public async Task A_machine_that_replaces_another_reads_its_last_state_and_nothing_else()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var heir = await cluster.JoinAsync("heir", NodeRole.Ephemeral, Cancellation);
        var other = await cluster.JoinAsync("other", NodeRole.Ephemeral, Cancellation);
        cluster.Inherit(heir.Id, new TreeId("lost", "games"));
        cluster.UpdateNodes();
        Task<string> ListAsync(ClusterIdentity caller, string tree) =>
            AskAsync(cluster.First.Network.Addresses[0], $"POST /peer/v1/trees/{tree}/list", caller.Shown);

        Assert.Equal("in", await ListAsync(heir, "lost/games~last"));
        Assert.Equal("403", await ListAsync(other, "lost/games~last"));
        foreach (var tree in new[] { "lost/games", "lost/models~last", "alive/games~last" })
            Assert.Equal("403", await ListAsync(heir, tree));
    }

    [Fact]
    public async Task Only_coordinators_answer_what_is_for_them()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var storage = await cluster.AddAsync("storage", NodeRole.Storage, true, Cancellation);
        foreach (var route in new[] { "GET /peer/v1/join", "POST /peer/v1/join", "POST /peer/v1/report", "POST /peer/v1/drop", "POST /peer/v1/renew" })
            Assert.Equal("421", await AskAsync(storage.Network.Addresses[0], route, cluster.First.Identity.Shown));
    }

    [Fact]
    public async Task A_node_speaks_only_for_itself()
    {
        await using var cluster = await TestCluster.StartAsync(Cancellation);
        var source = await cluster.AddAsync("source", NodeRole.Source, true, Cancellation);
        var report = new NodeReport { Node = cluster.First.Identity.Id, Session = "s", Number = 1 };
        var refusal = await Assert.ThrowsAsync<Holdfast.Daemon.Cluster.PeerException>(async () => await source.Network.ReportAsync(report, Cancellation));
        Assert.Contains("only for itself", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await source.Network.ReportAsync(report with { Node = source.Identity.Id }, Cancellation)).Nodes.Count);
    }

    private static string NameOf(RouteEndpoint route) => $"{route.Metadata.GetMetadata<HttpMethodMetadata>()!.HttpMethods.Single()} {route.RoutePattern.RawText}";

    [Fact]
    public async Task A_failed_connection_is_reported_by_its_cause_alone()
    {
        using var invoker = new HttpMessageInvoker(PeerConnections.Handler(_ => throw new IOException("it has no address")));
        using var request = new HttpRequestMessage(HttpMethod.Get, PeerConnections.Root);

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => PeerConnections.SendAsync(invoker, request, Cancellation));

        Assert.Equal("it has no address", error.Message);
    }

    private static SslStreamCertificateContext Foreign()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(PeerCertificate.Subject("foreign", NodeRole.Coordinator), key, HashAlgorithmName.SHA256);
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)), null, offline: true);
    }

    // A refusal by its status; "closed" when there is no connection; "in" for whatever the route itself answers to an empty request.
    private static async Task<string> AskAsync(string address, string route, SslStreamCertificateContext? certificate)
    {
        var (method, path) = (route.Split(' ')[0], route.Split(' ')[1].Replace("{node}", "n", StringComparison.Ordinal).Replace("{share}", "s", StringComparison.Ordinal));
        using var invoker = new HttpMessageInvoker(PeerConnections.Handler(async cancellation => await PeerDialer.DialAsync(address, new SslClientAuthenticationOptions
        {
            ClientCertificateContext = certificate,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        }, cancellation)));
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://node{path}") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        try
        {
            using var response = await invoker.SendAsync(request, Cancellation);
            return response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden or HttpStatusCode.MisdirectedRequest ? $"{(int)response.StatusCode}"
                : response.StatusCode == HttpStatusCode.InternalServerError ? "500" : "in";
        }
        catch (HttpRequestException) { return "closed"; }
    }
}
