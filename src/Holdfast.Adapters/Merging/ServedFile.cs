using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Merging;

/// <summary>
/// Lets the process that merges read a database which exists in no single file, through a Unix socket. A request has
/// an offset and a length; its answer has the number of bytes, or -1 after an error, and the bytes.
/// </summary>
public sealed class ServedFile : IAsyncDisposable
{
    /// <summary>The name of the socket.</summary>
    public const string Name = "database.socket";

    private const int RequestLength = sizeof(long) + sizeof(int);
    private const int MaxLength = 1 << 20;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _serving;

    private ServedFile(Socket listener, Func<Span<byte>, long, int> read) => _serving = ServeAsync(listener, read);

    /// <summary>Answers the first process that connects.</summary>
    /// <param name="directory">Where the socket is made, inside a directory that only this user can enter.</param>
    /// <param name="read">Fills a buffer from an offset, and returns the number of bytes.</param>
    /// <exception cref="MergeFailedException">The socket cannot be made.</exception>
    public static ServedFile Listen(string directory, Func<Span<byte>, long, int> read)
    {
        var calls = new RestartingCalls(LinuxSystemCalls.Instance);
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            // The path of a socket has at most 107 bytes.
            using var held = TreeRoot.Open(calls, Encoding.UTF8.GetBytes(directory), MountRule.Skip);
            _ = calls.UnlinkAt(held.Number, Encoding.ASCII.GetBytes(Name), 0);
            listener.Bind(new UnixDomainSocketEndPoint($"{MergeSite.Path(held.Number)}/{Name}"));
            listener.Listen(1);
            return new ServedFile(listener, read);
        }
        catch (Exception e) when (e is SocketException or SystemCallException)
        {
            listener.Dispose();
            throw new MergeFailedException($"cannot create the socket {directory}/{Name}: {e.Message}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _serving;
        _end.Dispose();
    }

    /// <summary>Connects to the socket in an open directory.</summary>
    /// <exception cref="MergeFailedException">The socket has no listener.</exception>
    internal static NetworkStream Connect(int directory)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint($"{MergeSite.Path(directory)}/{Name}"));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new MergeFailedException($"cannot connect to {Name}: {e.Message}");
        }
    }

    /// <summary>Fills a buffer from an offset, and returns the number of bytes.</summary>
    /// <exception cref="IOException">The other process cannot read them.</exception>
    internal static int Read(NetworkStream server, Span<byte> buffer, long offset)
    {
        Span<byte> request = stackalloc byte[RequestLength];
        BinaryPrimitives.WriteInt64LittleEndian(request, offset);
        BinaryPrimitives.WriteInt32LittleEndian(request[sizeof(long)..], buffer.Length);
        server.Write(request);
        server.ReadExactly(request[..sizeof(int)]);
        var count = BinaryPrimitives.ReadInt32LittleEndian(request);
        server.ReadExactly(count >= 0 ? buffer[..count] : throw new IOException("the version cannot be read"));
        return count;
    }

    private async Task ServeAsync(Socket listener, Func<Span<byte>, long, int> read)
    {
        var (request, answer) = (new byte[RequestLength], new byte[sizeof(int) + MaxLength]);
        try
        {
            await using var client = new NetworkStream(await listener.AcceptAsync(_end.Token), ownsSocket: true);
            while (true)
            {
                await client.ReadExactlyAsync(request, _end.Token);
                var count = Answer();
                BinaryPrimitives.WriteInt32LittleEndian(answer, count);
                await client.WriteAsync(answer.AsMemory(0, sizeof(int) + Math.Max(count, 0)), _end.Token);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException)
        {
            // The process has ended, or reports the broken connection.
        }
        finally
        {
            listener.Dispose();
        }

        int Answer()
        {
            var offset = BinaryPrimitives.ReadInt64LittleEndian(request);
            var length = BinaryPrimitives.ReadInt32LittleEndian(request.AsSpan(sizeof(long)));
            try
            {
                return offset < 0 || length is < 0 or > MaxLength
                    ? -1
                    : read(answer.AsSpan(sizeof(int), length), offset);
            }
            // The process reports it as an error of that version.
            catch (IOException)
            {
                return -1;
            }
        }
    }
}
