using System.Text;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Small uploaded files that stay open until many are synced together.</summary>
/// <param name="server">Syncs the whole file system, where the server allows commands.</param>
/// <param name="end">Syncs and closes files of one connection.</param>
internal sealed class SftpPendingSync(ServerFlush server, Func<IReadOnlyList<SftpOpenFile>, Task> end) : IAsyncDisposable
{
    // Opening a shell costs as much as this many syncs.
    private const int WorthACommand = 64;

    // Files of a connection: the server handles their requests in sequence.
    private const int AtOnce = 64;
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turn = new(1);
    private List<SftpStage> _waiting = [];

    /// <summary>Adds a file.</summary>
    public void Add(SftpStage staged)
    {
        lock (_gate) _waiting.Add(staged);
    }

    /// <summary>Syncs all files. An error is reported when the file is renamed. Where the server runs the command, earlier renames are synced too.</summary>
    public async ValueTask FlushAsync(CancellationToken cancellation)
    {
        SftpStage[] waiting;
        lock (_gate) waiting = [.. _waiting];
        foreach (var staged in waiting) _ = await OpenFileAsync(staged);
        await FlushSentAsync(cancellation);
    }

    /// <summary>Syncs the files that the server has already, so that others can wait open.</summary>
    public async ValueTask FlushSentAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            var open = new List<SftpOpenFile>();
            foreach (var staged in TakeSent())
            {
                if (await OpenFileAsync(staged) is { } file) open.Add(file);
            }
            if (open.Count >= WorthACommand || server.Works) await server.RunAsync(cancellation);
            await Task.WhenAll(open.GroupBy(file => file.Session).Select(EndAsync));
        }
        finally { _turn.Release(); }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => server.DisposeAsync();

    private List<SftpStage> TakeSent()
    {
        lock (_gate)
        {
            var sent = _waiting.ToLookup(staged => staged.IsSent);
            _waiting = [.. sent[false]];
            return [.. sent[true]];
        }
    }

    // The task keeps the error and throws it again when the file is renamed.
    private static async ValueTask<SftpOpenFile?> OpenFileAsync(SftpStage staged)
    {
        try { return await staged.SentAsync(); }
        catch (StoreException) { return null; }
    }

    private async Task EndAsync(IEnumerable<SftpOpenFile> ofOneConnection)
    {
        foreach (var files in ofOneConnection.Where(file => file.TryBeginEnd()).Chunk(AtOnce)) await end(files);
    }
}

/// <summary>
/// Runs <c>sync</c> on the server for a whole file system. This only saves time: each file is still synced by itself afterwards, which is fast because its
/// data is on disk already. A server that allows no commands, or is slow, is not asked again.
/// </summary>
/// <param name="run">Runs a command on the server; null for never.</param>
/// <param name="place">A directory in the file system.</param>
/// <param name="time">The clock.</param>
internal sealed class ServerFlush(Func<string, SftpTransport>? run, byte[] place, TimeProvider time) : IAsyncDisposable
{
    private const string Shell = "exec /bin/sh";
    private const string Done = "holdfast-flushed";
    private const int ListensFor = 16 << 10;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly byte[] _heard = new byte[ListensFor];
    private readonly byte[]? _command = CommandFor(place);
    private SftpTransport? _shell;
    private volatile bool _isOff = run is null;

    /// <summary>Whether the command works on this server.</summary>
    public bool Works => _shell is not null && !_isOff;

    /// <summary>Runs the command and waits for its end. Not for concurrent use.</summary>
    public async ValueTask RunAsync(CancellationToken cancellation)
    {
        if (_isOff || _command is null) return;
        using var limit = new CancellationTokenSource(Patience, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            _shell ??= run!(Shell);
            _isOff = !await TryAsync(_shell, both.Token);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException || (e is OperationCanceledException && !cancellation.IsCancellationRequested)) { _isOff = true; }
        if (_isOff) await DisposeAsync();
    }

    /// <summary>The command line; null for a directory whose name cannot be quoted safely.</summary>
    public static byte[]? CommandFor(ReadOnlySpan<byte> place)
    {
        foreach (var one in place) if (one is < 0x20 or > 0x7E) return null;
        return Encoding.ASCII.GetBytes($"sync -f -- '{Encoding.ASCII.GetString(place).Replace("'", @"'\''", StringComparison.Ordinal)}' </dev/null && echo {Done} || exit\n");
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _isOff = true;
        if (_shell is { } shell) await shell.DisposeAsync();
    }

    private async Task<bool> TryAsync(SftpTransport shell, CancellationToken cancellation)
    {
        await shell.ToServer.WriteAsync(_command, cancellation);
        await shell.ToServer.FlushAsync(cancellation);
        var length = 0;
        while (length < _heard.Length && await shell.FromServer.ReadAsync(_heard.AsMemory(length), cancellation) is > 0 and var read)
        {
            length += read;
            if (_heard.AsSpan(0, length).IndexOf(Encoding.ASCII.GetBytes(Done + "\n")) >= 0) return true;
        }
        return false;
    }
}
