using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Programs;

namespace Holdfast.Adapters.Dumps;

/// <summary>
/// A program in a container, started through Docker's API. The connection becomes its input, and carries its output in
/// frames. Closing it ends the program at its next write.
/// </summary>
internal sealed class ContainerProgram(ContainerApi api, StreamingCall call)
    : StreamingProgram(call.Patience, call.Time)
{
    private const int StandardOutput = 1;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly byte[] _header = new byte[8];
    private Stream _stream = Stream.Null;
    private string _id = "";
    private int _left;

    protected override Stream Input => _stream;

    public static async Task<StreamingProgram> StartAsync(
        string socket,
        string container,
        StreamingCall call,
        CancellationToken cancellation
    )
    {
        var program = new ContainerProgram(new ContainerApi(socket, call.Patience, call.Time), call);
        try
        {
            await program.ConnectAsync(container, cancellation);
            return program;
        }
        catch (Exception e)
        {
            program.Dispose();
            if (e is EnvironmentException or SocketException or IOException or TimeoutException)
                throw new ProgramException($"container {container}: {e.Message}");
            throw;
        }
    }

    public override void CloseInput()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // It has ended already; its exit code tells how.
        }
    }

    public override void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
        api.Dispose();
    }

    protected override async Task<int> ReadOutputAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (true)
        {
            if (_left == 0)
            {
                if (await _stream.ReadAtLeastAsync(_header, _header.Length, false, cancellation) < _header.Length)
                    return 0;
                _left = BinaryPrimitives.ReadInt32BigEndian(_header.AsSpan(4));
                continue;
            }
            var read = await _stream.ReadAtLeastAsync(buffer[..Math.Min(_left, buffer.Length)], 1, true, cancellation);
            _left -= read;
            if (_header[0] == StandardOutput)
                return read;
            AddErrors(buffer.Span[..read]);
        }
    }

    protected override async Task<int> WaitAsync(CancellationToken cancellation)
    {
        try
        {
            int? code;
            while ((code = await api.FindExitCodeAsync(_id, cancellation)) is null)
                await Task.Delay(Pause, call.Time, cancellation);
            return code.Value;
        }
        catch (EnvironmentException e)
        {
            throw new ProgramException(e.Message);
        }
    }

    private async Task ConnectAsync(string container, CancellationToken cancellation)
    {
        var exec = new JsonObject
        {
            ["Cmd"] = new JsonArray([.. call.Command.Select(word => (JsonNode)word)]),
            ["Env"] = new JsonArray([.. call.Environment.Select(one => (JsonNode)$"{one.Key}={one.Value}")]),
            ["User"] = call.Account ?? "",
            ["AttachStdin"] = true,
            ["AttachStdout"] = true,
            ["AttachStderr"] = true,
        };
        _id = await api.CreateExecAsync(container, exec, cancellation);
        await _socket.ConnectAsync(new UnixDomainSocketEndPoint(api.Socket), cancellation);
        _stream = new NetworkStream(_socket);
        const string Body = """{"Detach":false,"Tty":false}""";
        var request =
            $"POST /exec/{_id}/start HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
            + $"Content-Type: application/json\r\nContent-Length: {Body.Length}\r\n\r\n{Body}";
        await _stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
        var answer = "";
        while (!answer.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await _stream
                .ReadExactlyAsync(_header.AsMemory(0, 1), cancellation)
                .AsTask()
                .WaitAsync(call.Patience, call.Time, cancellation);
            answer += (char)_header[0];
        }
        if (answer.Split(' ') is not [_, "101" or "200", ..])
            throw new IOException($"the runtime did not start the program: {answer.Split('\r')[0]}");
    }
}
