using System.Buffers.Binary;
using System.Text;
using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// A connection to an SFTP server with many concurrent requests. Each request has a number, and answers can come in any
/// order. Answers that nobody waits for are ignored. After a protocol error the connection is closed, and all waiting
/// callers get the reason.
/// <para>
/// Callers continue on the thread that receives the answers. Their new requests are sent together after all received answers were
/// processed, because each separate packet wakes up four processes. So code that follows an answer must be short and must not block.
/// </para>
/// </summary>
internal sealed class SftpConnection : ReusableConnection
{
    private const uint Version = 3;
    private const int Together = 128 << 10;
    private readonly SftpTransport _transport;
    private readonly Dictionary<uint, (TaskCompletionSource<SftpReply> Answer, int Length)> _waiting = [];
    private readonly SftpWindow _window;
    private readonly Queue<PacketWriter> _outgoing = new();
    private readonly byte[] _together = new byte[Together];
    private readonly PacketStream _packets;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private Task _receiving = Task.CompletedTask;
    private Task _sending = Task.CompletedTask;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isClosing;
    private bool _isSending;
    private bool _isTaking;
    private int _gathering;
    private Exception? _end;
    private uint _last;

    private SftpConnection(SftpTransport transport, TimeProvider time) => (_transport, _packets, _window) = (transport, new PacketStream(transport.FromServer), new SftpWindow(time));

    /// <summary>The extensions of the server, with their versions.</summary>
    public IReadOnlyDictionary<string, string> Offers { get; private set; } = new Dictionary<string, string>();

    /// <summary>Whether the connection can be used.</summary>
    public bool IsAlive => Volatile.Read(ref _end) is null;

    /// <inheritdoc cref="PacketStream.Received"/>
    public long Received => _packets.Received;

    /// <inheritdoc/>
    public override bool IsReusable => IsAlive;

    /// <summary>Opens a connection, which owns the transport.</summary>
    /// <exception cref="SftpConnectionException">The server could not be reached, or closed the connection.</exception>
    /// <exception cref="SftpProtocolException">It is not an SFTP server.</exception>
    public static async Task<SftpConnection> OpenAsync(SftpTransport transport, TimeProvider time, CancellationToken cancellation)
    {
        var connection = new SftpConnection(transport, time);
        try
        {
            await connection.GreetAsync(cancellation);
            connection._receiving = Task.Run(connection.ReceiveAsync, CancellationToken.None);
            return connection;
        }
        catch (Exception e) when (e is IOException and not (SftpConnectionException or SftpProtocolException))
        {
            var lost = await connection.LostAsync(e);
            await transport.DisposeAsync();
            throw lost;
        }
        catch
        {
            await transport.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    /// <remarks>A refusal is an answer too.</remarks>
    public override async Task PingAsync(CancellationToken cancellation)
    {
        (await SendAsync(new PacketWriter(PacketKind.RealPath).Text("/"u8), cancellation)).Dispose();
        // The caller must not continue on the thread that receives responses.
        await Task.Yield();
    }

    /// <summary>Sends a request and waits for the answer. A request that was sent is executed even if the caller stops waiting.</summary>
    /// <param name="packet">The request; disposed here.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public Task<SftpReply> SendAsync(PacketWriter packet, CancellationToken cancellation) => WaitAsync(PostAsync(packet), cancellation);

    /// <summary>Waits for an answer. If the wait is cancelled, the answer is ignored.</summary>
    public static async Task<SftpReply> WaitAsync(Task<SftpReply> answer, CancellationToken cancellation)
    {
        try { return await answer.WaitAsync(cancellation); }
        catch (OperationCanceledException) when (!answer.IsCompleted)
        {
            _ = DropAsync(answer);
            throw;
        }
    }

    /// <summary>Sends a request and returns its answer as a task, which must be awaited or passed to <see cref="DropAsync"/>. Requests are sent in the order of the calls.</summary>
    public Task<SftpReply> PostAsync(PacketWriter packet)
    {
        var answer = new TaskCompletionSource<SftpReply>();
        lock (_gate)
        {
            if (_end is not null)
            {
                packet.Dispose();
                return Task.FromException<SftpReply>(Again(_end));
            }
            packet.Number = ++_last;
            _waiting[_last] = (answer, packet.Finish().Length);
            _outgoing.Enqueue(packet);
        }
        SendOut();
        return answer.Task;
    }

    /// <summary>Holds back requests until the result is disposed, so that they are sent together. The code in between must be short and must not wait.</summary>
    public Gathering Gather()
    {
        lock (_gate) _gathering++;
        return new Gathering(this);
    }

    /// <summary>Starts sending, unless it is in progress, or received answers are being processed that may lead to more requests.</summary>
    private void SendOut()
    {
        TaskCompletionSource done;
        lock (_gate)
        {
            if (_isSending || _isTaking || _gathering > 0 || _outgoing.Count == 0) return;
            _isSending = true;
            done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _sending = done.Task;
        }
        _ = SendOutAsync(done);
    }

    /// <summary>Sends the waiting requests, small ones together: each write wakes up the program on the other side.</summary>
    private async Task SendOutAsync(TaskCompletionSource done)
    {
        var together = new List<PacketWriter>();
        try
        {
            while (TakeOutgoing(together)) await SendAsync(together);
        }
        finally { done.SetResult(); }
    }

    private async ValueTask SendAsync(List<PacketWriter> together)
    {
        try
        {
            if (together is [var single]) await _transport.ToServer.WriteAsync(single.Finish(), _stop.Token);
            else await WriteAsync(together);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // Also ends all waiting calls.
            End(await LostAsync(e));
        }
        finally
        {
            foreach (var packet in together) packet.Dispose();
            together.Clear();
        }
    }

    private async ValueTask WriteAsync(List<PacketWriter> packets)
    {
        var length = 0;
        foreach (var packet in packets)
        {
            packet.Finish().CopyTo(_together.AsMemory(length));
            length += packet.Finish().Length;
        }
        await _transport.ToServer.WriteAsync(_together.AsMemory(0, length), _stop.Token);
    }

    /// <summary>Takes the next requests; false if there are none, or the server has enough to do. Sending continues after its next answers.</summary>
    private bool TakeOutgoing(List<PacketWriter> packets)
    {
        lock (_gate)
        {
            if (_end is not null)
            {
                while (_outgoing.TryDequeue(out var unsent)) unsent.Dispose();
            }
            for (var length = 0; !_window.IsFull && _outgoing.TryPeek(out var next) && (packets.Count == 0 || length + next.Finish().Length <= _together.Length); length += next.Finish().Length)
            {
                packets.Add(_outgoing.Dequeue());
                _window.Send(next.Finish().Length);
            }
            return _isSending = packets.Count > 0;
        }
    }

    /// <summary>Waits for an answer and ignores it.</summary>
    public static async Task DropAsync(Task<SftpReply> answer)
    {
        try { (await answer).Dispose(); }
        catch (IOException) { /* nobody wanted it */ }
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        // Several callers may close the same connection after a timeout.
        if (Interlocked.Exchange(ref _isClosing, true))
        {
            await _closed.Task;
            return;
        }
        try
        {
            End(new SftpConnectionException("the connection was closed"));
            await _stop.CancelAsync();
            await _transport.DisposeAsync();
            await _receiving;
            await _sending;
            _stop.Dispose();
        }
        finally { _closed.SetResult(); }
    }

    private async Task GreetAsync(CancellationToken cancellation)
    {
        var hello = new byte[9];
        BinaryPrimitives.WriteUInt32BigEndian(hello, 5);
        hello[4] = (byte)PacketKind.Init;
        BinaryPrimitives.WriteUInt32BigEndian(hello.AsSpan(5), Version);
        await _transport.ToServer.WriteAsync(hello, cancellation);
        using var greeting = await FirstAsync(cancellation);
        Offers = Greeting(greeting.Whole);
    }

    private async Task<SftpReply> FirstAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                if (_packets.TryTake() is { } first) return first;
                if (!await _packets.FillAsync(cancellation)) throw await LostAsync(null);
            }
        }
        // Text that is read as a length is larger than any packet.
        catch (SftpProtocolException) { throw new SftpTextException(_packets.Text()); }
    }

    private static Dictionary<string, string> Greeting(ReadOnlySpan<byte> packet)
    {
        var reader = new PacketReader(packet);
        if (reader.Byte() != (byte)PacketKind.Version) throw new SftpProtocolException("unexpected response when connecting");
        var version = reader.UInt32();
        if (version < Version) throw new SftpProtocolException($"the server uses SFTP version {version}, version {Version} is required");
        var offers = new Dictionary<string, string>(StringComparer.Ordinal);
        while (!reader.IsEnd) offers[Encoding.ASCII.GetString(reader.Text())] = Encoding.ASCII.GetString(reader.Text());
        return offers;
    }

    private async Task ReceiveAsync()
    {
        try
        {
            do Take();
            while (await _packets.FillAsync(_stop.Token));
            End(await LostAsync(null));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            End(e is SftpProtocolException ? e : await LostAsync(e));
        }
    }

    /// <summary>Processes the received answers, and sends the requests that follow from them.</summary>
    private void Take()
    {
        lock (_gate) _isTaking = true;
        try
        {
            while (_packets.TryTake() is { } reply) Answer(reply);
        }
        finally
        {
            lock (_gate) _isTaking = false;
            SendOut();
        }
    }

    private void Answer(SftpReply reply)
    {
        if (reply.Whole.Length < 5) throw new SftpProtocolException("the server sent a packet without a request id");
        (TaskCompletionSource<SftpReply> Answer, int Length) waiting;
        lock (_gate)
        {
            if (!_waiting.Remove(BinaryPrimitives.ReadUInt32BigEndian(reply.Whole[1..]), out waiting)) throw new SftpProtocolException("the server sent a response to an unknown request");
            _window.Answer(waiting.Length);
        }
        waiting.Answer.SetResult(reply);
    }

    private void End(Exception why)
    {
        TaskCompletionSource<SftpReply>[] waiting;
        lock (_gate)
        {
            if (_end is not null) return;
            Volatile.Write(ref _end, why);
            waiting = [.. _waiting.Values.Select(one => one.Answer)];
            _waiting.Clear();
        }
        foreach (var answer in waiting) answer.SetException(Again(why));
        // Disposes the remaining requests.
        SendOut();
    }

    // Each caller gets an exception of its own, so that the stack traces are right.
    private static Exception Again(Exception why) => why is SftpProtocolException ? new SftpProtocolException(why.Message) : new SftpConnectionException(why.Message, why);

    private void SendGathered()
    {
        lock (_gate) _gathering--;
        SendOut();
    }

    private async ValueTask<SftpConnectionException> LostAsync(Exception? inner) =>
        new(await _transport.WhyAsync() is { Length: > 0 } why ? why : inner is null or OperationCanceledException ? "the server closed the connection" : inner.Message, inner);

    /// <summary>Holds back requests until it is disposed.</summary>
    internal readonly struct Gathering(SftpConnection connection) : IDisposable
    {
        public void Dispose() => connection.SendGathered();
    }
}
