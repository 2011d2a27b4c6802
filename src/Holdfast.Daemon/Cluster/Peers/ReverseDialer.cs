using System.Net.Security;
using System.Text;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Peers;

/// <summary>
/// Keeps a connection to each node that holds copies, for a node that nobody can reach. After the other side has agreed, it sends the requests.
/// </summary>
internal sealed class ReverseDialer(ClusterIdentity identity, PeerDirectory directory, PeerDialer dialer, ReverseListener listener, ILog log, TimeProvider time, Random random) : IAsyncDisposable
{
    /// <summary>What the connection becomes.</summary>
    public const string Protocol = "holdfast-peer-1";

    private const int MaxHead = 8 << 10;
    private static readonly Backoff Delay = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)) { Jitter = (0.5, 1) };
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly byte[] Request = Encoding.ASCII.GetBytes($"POST /peer/v1/reverse HTTP/1.1\r\nHost: node\r\nConnection: Upgrade\r\nUpgrade: {Protocol}\r\nContent-Length: 0\r\n\r\n");
    private readonly Dictionary<string, (CancellationTokenSource End, Task Done)> _links = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private bool _isDisposed;

    /// <summary>Connects to nodes that are new, and leaves those that are gone.</summary>
    public void Update()
    {
        lock (_gate)
        {
            if (_isDisposed || directory.View is not { } view) return;
            var wanted = view.Nodes.Where(node => node.Id != identity.Id && node.MayHoldCopies && node.Addresses.Count > 0 && node.State is NodeState.Active or NodeState.Draining)
                .Select(node => node.Id).ToHashSet(StringComparer.Ordinal);
            foreach (var (node, link) in _links.Where(link => !wanted.Contains(link.Key)).ToArray())
            {
                link.End.Cancel();
                _links.Remove(node);
            }
            foreach (var node in wanted.Where(node => !_links.ContainsKey(node)))
            {
                var end = new CancellationTokenSource();
                _links.Add(node, (end, Task.Run(() => KeepAsync(node, end.Token))));
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Task[] ends;
        lock (_gate)
        {
            _isDisposed = true;
            foreach (var (end, _) in _links.Values) end.Cancel();
            ends = [.. _links.Values.Select(link => link.Done)];
        }
        await Task.WhenAll(ends);
    }

    private async Task KeepAsync(string node, CancellationToken cancellation)
    {
        string? lastError = null;
        for (var failures = 0; !cancellation.IsCancellationRequested;)
        {
            try
            {
                var (stream, peer) = await ConnectAsync(node, cancellation);
                log.Write(LogLevel.Info, "cluster", $"connected to {directory.NameOf(node)}");
                (var began, lastError) = (time.GetTimestamp(), null);
                await listener.ServeAsync(stream, peer, cancellation);
                // Two machines with one identity end each other's connections.
                failures = time.GetElapsedTime(began) < Steady ? failures + 1 : 0;
                if (!cancellation.IsCancellationRequested) log.Write(LogLevel.Info, "cluster", $"the connection to {directory.NameOf(node)} ended; connecting again");
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { return; }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                failures++;
                // Once for each cause: a node can be away for weeks.
                if (e.Message != lastError) log.Write(LogLevel.Warning, "cluster", $"cannot connect to {directory.NameOf(node)}: {e.Message}");
                lastError = e.Message;
            }
            try { await Task.Delay(Delay.After(failures + 1, random), time, cancellation); }
            catch (OperationCanceledException) { return; }
        }
    }

    private async Task<(Stream Stream, PeerCertificate Peer)> ConnectAsync(string node, CancellationToken cancellation)
    {
        var (stream, peer) = await dialer.DialAsync(directory.Find(node)?.Addresses ?? [], SslApplicationProtocol.Http11, found =>
        {
            if (found.Id != node) throw new IOException("another node answers there");
            directory.Check(found);
        }, cancellation);
        using var limit = new CancellationTokenSource(Patience, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            await stream.WriteAsync(Request, both.Token);
            var head = await ReadHeadAsync(stream, both.Token);
            if (!head.StartsWith("HTTP/1.1 101 ", StringComparison.Ordinal)) throw new IOException($"the node refused the connection: {head.Split('\r')[0]}");
            return (stream, peer);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    // Byte by byte: what follows the head belongs to the other protocol.
    private static async Task<string> ReadHeadAsync(Stream stream, CancellationToken cancellation)
    {
        var (head, next) = (new List<byte>(256), new byte[1]);
        while (!head.TakeLast(4).SequenceEqual("\r\n\r\n"u8.ToArray()))
        {
            if (head.Count == MaxHead || await stream.ReadAsync(next, cancellation) == 0) throw new IOException("the node ended the connection");
            head.Add(next[0]);
        }
        return Encoding.ASCII.GetString([.. head]);
    }
}
