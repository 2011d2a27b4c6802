using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// The program on a server that sends databases, one after the other, with <c>python3</c> or <c>sqlite3</c>. It is sent over the connection and not installed.
/// Names are sent as numbers, so that the shell does not interpret them.
/// </summary>
/// <param name="server">A shell on the server.</param>
/// <param name="time">The clock.</param>
internal sealed class DatabaseProgram(SftpTransport server, TimeProvider time) : ReusableConnection
{
    private const string Shell = "exec /bin/sh";
    private const string Python = "holdfast-python3";
    private const string Sqlite = "holdfast-sqlite3";
    private const string None = "holdfast-none";
    private const string SayReady = @"printf 'R\000\000\000\000\000\000\000\000'";
    private const int ListensFor = 16 << 10;
    private const int HeadSize = 9;

    // Longer than the program's own timeout, so that it can report why it ended.
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(2);

    // The shell reads the whole script before it reports which program it found. That program then reads the following data.
    // The directory of the account, its PYTHON variables and installed packages must not bring code into the program.
    private const string Begin = $"""
        cd /; if python3 -I -S -B -c 'import fcntl, shutil, sqlite3, tempfile, threading; sqlite3.Connection.backup' </dev/null >/dev/null 2>&1; then echo {Python}; exec python3 -I -S -B -c 'import sys;exec(sys.stdin.buffer.read(int(sys.stdin.buffer.readline())))'; elif command -v sqlite3 >/dev/null 2>&1; then echo {Sqlite}; else echo {None}; fi

        """;

    private bool _hasPython;
    private bool _isFinished;

    /// <summary>Why the server cannot send databases; null if it can.</summary>
    public string? Problem { get; private set; }

    /// <inheritdoc/>
    public override bool IsReusable => _isFinished;

    /// <summary>Starts it.</summary>
    /// <param name="run">Runs a command on the server.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="CaptureException">The server cannot be reached.</exception>
    public static async Task<DatabaseProgram> StartAsync(Func<string, SftpTransport> run, TimeProvider time, CancellationToken cancellation)
    {
        DatabaseProgram program;
        try { program = new DatabaseProgram(run(Shell), time); }
        catch (SftpConnectionException e) { throw new CaptureException(CaptureFault.Busy, e.Message); }
        try { await program.ExplainAsync(program.BeginAsync(cancellation)); }
        catch
        {
            await program.DisposeAsync();
            throw;
        }
        return program;
    }

    /// <summary>Receives a copy of a database.</summary>
    /// <exception cref="CaptureException">The database could not be copied.</exception>
    public Task CopyAsync(byte[] path, DatabaseLimits limits, bool isReopened, Action<ReadOnlyMemory<byte>> write, CancellationToken cancellation)
    {
        _isFinished = false;
        return ExplainAsync(AskAsync());

        async Task AskAsync()
        {
            await SendAsync(_hasPython ? ForPython(path, limits, isReopened) : ForShell(path, limits), cancellation);
            await ReceiveAsync(write, cancellation);
        }
    }

    /// <inheritdoc/>
    public override async Task PingAsync(CancellationToken cancellation)
    {
        _isFinished = false;
        // The first answer follows the last copy, and may be old. Nothing may be sent before it.
        await ExpectReadyAsync(cancellation);
        await SendAsync(_hasPython ? "\n" : $"{SayReady}\n", cancellation);
        await ExpectReadyAsync(cancellation);
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task BeginAsync(CancellationToken cancellation)
    {
        await SendAsync(Begin, cancellation);
        switch (await ListenAsync(cancellation))
        {
            case Python:
                var script = Read("read-database.py");
                await SendAsync(string.Create(CultureInfo.InvariantCulture, $"{Encoding.UTF8.GetByteCount(script)}\n{script}"), cancellation);
                _hasPython = true;
                break;
            case Sqlite: break;
            case None: Problem = "the server has neither python3 nor sqlite3"; break;
            // It says nothing about the account, and the next attempt may succeed.
            case null when await server.IsLostAsync(): throw new EndOfStreamException("the server cannot be reached");
            default: Problem = "the account on the server cannot run commands"; break;
        }
    }

    private async Task ExplainAsync(Task exchange)
    {
        try { await exchange; }
        catch (TimeoutException) { throw new CaptureException(CaptureFault.Busy, $"the server sent nothing for {Silence.TotalSeconds:0} s"); }
        catch (Exception e) when (e is IOException and not CaptureException)
        {
            throw new CaptureException(CaptureFault.Busy, await server.WhyAsync() is { Length: > 0 } why ? why : $"the connection ended: {e.Message}");
        }
    }

    private static string ForPython(byte[] path, DatabaseLimits limits, bool isReopened) =>
        string.Create(CultureInfo.InvariantCulture, $"{Convert.ToHexString(path)} {limits.Longest.TotalSeconds:0.###} {limits.Patience.TotalSeconds:0.###} {limits.Growth} {(isReopened ? 1 : 0)}\n");

    /// <summary>The script for a shell. The additional character after the name preserves line breaks at its end.</summary>
    private static string ForShell(byte[] path, DatabaseLimits limits)
    {
        var (octal, percent) = (new StringBuilder(), new StringBuilder());
        foreach (var one in path)
        {
            octal.Append('\\').Append(Convert.ToString(one, 8).PadLeft(3, '0'));
            percent.Append(CultureInfo.InvariantCulture, $"%{one:x2}");
        }
        var variables = string.Create(CultureInfo.InvariantCulture, $"path=$(printf '{octal}x'); path=${{path%x}}; uri='file:{percent}'; longest={Math.Max(1, (long)limits.Longest.TotalSeconds)}");
        return $"({variables}\n{Read("read-database.sh")}) </dev/null || exit; {SayReady}\n";
    }

    private static string Read(string name)
    {
        using var stream = typeof(DatabaseProgram).Assembly.GetManifestResourceStream(name) ?? throw new InvalidOperationException($"{name} was not built into the program");
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    private async Task SendAsync(string text, CancellationToken cancellation)
    {
        await server.ToServer.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation).AsTask().WaitAsync(Silence, time, cancellation);
        await server.ToServer.FlushAsync(cancellation);
    }

    // Returns the program that the shell found. The profile of the account may have written other text before.
    private async Task<string?> ListenAsync(CancellationToken cancellation)
    {
        var (heard, length) = (new byte[ListensFor], 0);
        while (length < heard.Length && await ReadAsync(heard.AsMemory(length), cancellation) is > 0 and var read)
        {
            length += read;
            foreach (var word in new[] { Python, Sqlite, None })
                if (heard.AsSpan(0, length).EndsWith(Encoding.ASCII.GetBytes(word + "\n"))) return word;
        }
        return null;
    }

    private async Task ReceiveAsync(Action<ReadOnlyMemory<byte>> write, CancellationToken cancellation)
    {
        var (head, buffer) = (new byte[HeadSize], new byte[1 << 20]);
        while (true)
        {
            await FillAsync(head, cancellation);
            var left = BinaryPrimitives.ReadInt64BigEndian(head.AsSpan(1));
            switch ((char)head[0])
            {
                case 'D':
                    _isFinished = true;
                    return;
                case '.': break;
                case 'E' when left is > 0 and <= 10_000:
                    await FillAsync(buffer.AsMemory(0, (int)left), cancellation);
                    _isFinished = true;
                    throw Failure(Encoding.UTF8.GetString(buffer, 0, (int)left));
                case 'M' when left >= 0:
                    for (int size; left > 0; left -= size)
                    {
                        size = (int)Math.Min(left, buffer.Length);
                        await FillAsync(buffer.AsMemory(0, size), cancellation);
                        write(buffer.AsMemory(0, size));
                    }
                    break;
                default: throw new CaptureException(CaptureFault.Failed, "the server sent something else than a database");
            }
        }
    }

    private async Task ExpectReadyAsync(CancellationToken cancellation)
    {
        var head = new byte[HeadSize];
        await FillAsync(head, cancellation);
        if (head[0] != 'R') throw new SftpProtocolException("the server sent something else than that it is ready");
    }

    // The reply begins with the name of the fault.
    private static CaptureException Failure(string reply)
    {
        var space = reply.IndexOf(' ', StringComparison.Ordinal);
        return space > 0 && Enum.TryParse<CaptureFault>(reply[..space], out var fault) ? new CaptureException(fault, reply[(space + 1)..].ReplaceLineEndings(" ")) : new CaptureException(CaptureFault.Failed, reply.ReplaceLineEndings(" "));
    }

    private async Task FillAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (!buffer.IsEmpty)
        {
            var read = await ReadAsync(buffer, cancellation);
            if (read == 0) throw new EndOfStreamException("not all of the database was sent");
            buffer = buffer[read..];
        }
    }

    private Task<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) =>
        server.FromServer.ReadAsync(buffer, cancellation).AsTask().WaitAsync(Silence, time, cancellation);
}
