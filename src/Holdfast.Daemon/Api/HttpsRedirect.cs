using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Holdfast.Daemon.Api;

/// <summary>Answers requests in plain HTTP on the port of HTTPS with a redirect. Without it the connection would be closed without an answer.</summary>
internal static class HttpsRedirect
{
    private const int LongestHead = 16 << 10;
    // Headers of proxies and browsers.
    private static readonly string[] Foreign = ["Forwarded:", "Via:", "X-Forwarded-", "X-Real-", "Sec-Fetch-"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly SearchValues<char> HostChars = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]");

    /// <summary>Passes connections with TLS on.</summary>
    /// <param name="next">Serves them.</param>
    /// <param name="plain">Serves scripts of this machine without TLS.</param>
    /// <param name="time">The clock.</param>
    public static ConnectionDelegate Before(ConnectionDelegate next, ConnectionDelegate plain, TimeProvider time) => async connection =>
    {
        string? head;
        using (var limit = new CancellationTokenSource(Patience, time))
        using (var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, connection.ConnectionClosed))
        {
            try { head = await ReadHeadAsync(connection.Transport.Input, both.Token); }
            catch (Exception e) when (e is OperationCanceledException or IOException) { return; }
        }
        if (head is null) await next(connection);
        else if (IsOfLocalScript(head, connection.RemoteEndPoint)) await plain(connection);
        else if (Answer(head) is { } answer) await connection.Transport.Output.WriteAsync(answer, connection.ConnectionClosed);
    };

    /// <summary>The answer to a request; null if it is not valid.</summary>
    public static byte[]? Answer(string head)
    {
        var lines = head.Split("\r\n");
        var host = HostOf(lines);
        if (lines[0].Split(' ') is not [_, ['/', ..] path, _] || string.IsNullOrEmpty(host) || host.AsSpan().ContainsAnyExcept(HostChars) || path.Any(char.IsControl)) return null;
        var text = $"This server uses HTTPS: https://{host}{path}\n";
        return Encoding.Latin1.GetBytes($"HTTP/1.1 308 Permanent Redirect\r\nLocation: https://{host}{path}\r\nContent-Type: text/plain\r\nContent-Length: {text.Length}\r\nConnection: close\r\n\r\n{text}");
    }

    /// <summary>Whether a request to the API crosses no network. Scripts do not follow redirects, and report no error for them.</summary>
    public static bool IsOfLocalScript(string head, EndPoint? client)
    {
        var lines = head.Split("\r\n");
        return client is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address)
            && lines[0].Split(' ') is [_, var path, _] && path.StartsWith("/api/", StringComparison.Ordinal)
            && Uri.TryCreate($"http://{HostOf(lines)}/", UriKind.Absolute, out var url) && url.IsLoopback
            && !lines.Any(line => Foreign.Any(name => line.StartsWith(name, StringComparison.OrdinalIgnoreCase)));
    }

    private static string? HostOf(string[] lines) =>
        Array.Find(lines, line => line.StartsWith("Host:", StringComparison.OrdinalIgnoreCase))?["Host:".Length..].Trim();

    // Null if it does not begin as a request in plain HTTP does. Nothing is taken from the connection.
    private static async ValueTask<string?> ReadHeadAsync(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellation);
            var buffer = read.Buffer;
            if (buffer.IsEmpty || !char.IsAsciiLetterUpper((char)buffer.FirstSpan[0]))
            {
                input.AdvanceTo(buffer.Start);
                return null;
            }
            var head = Encoding.Latin1.GetString(buffer.Slice(0, Math.Min(buffer.Length, LongestHead)));
            var end = head.IndexOf("\r\n\r\n", StringComparison.Ordinal);
            if (end >= 0 || read.IsCompleted || buffer.Length >= LongestHead)
            {
                input.AdvanceTo(buffer.Start);
                return end < 0 ? head : head[..end];
            }
            input.AdvanceTo(buffer.Start, buffer.End);
        }
    }
}
