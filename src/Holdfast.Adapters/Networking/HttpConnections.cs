using System.Net;

namespace Holdfast.Adapters.Networking;

/// <summary>HTTP connections to the server of a store.</summary>
internal static class HttpConnections
{
    /// <summary>Connections without redirects, cookies and compression: a redirect could lead credentials to another server.</summary>
    /// <param name="parallel">Concurrent transfers; some connections more are for other requests.</param>
    /// <param name="connect">Opens a connection; null for the usual way.</param>
    public static SocketsHttpHandler Create(int parallel, Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        MaxConnectionsPerServer = parallel + 8,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        PooledConnectionLifetime = TimeSpan.FromMinutes(10),
        ConnectTimeout = TimeSpan.FromSeconds(20),
        ConnectCallback = connect ?? QuickAckStream.ConnectAsync,
        AutomaticDecompression = DecompressionMethods.None,
    };
}
