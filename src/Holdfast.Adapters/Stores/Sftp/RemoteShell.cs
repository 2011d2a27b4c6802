using System.Text;
using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>A shell on a server that runs one command after the other, and returns their output.</summary>
internal sealed class RemoteShell : ReusableConnection
{
    private const string Done = "holdfast-done";
    private const int MaxOutput = 256 << 20;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);
    private readonly SftpTransport _server;
    private readonly TimeProvider _time;
    private bool _isBusy;

    private RemoteShell(SftpTransport server, TimeProvider time) => (_server, _time) = (server, time);

    /// <summary>Whether the account has a shell. Without one, commands have no output.</summary>
    public bool RunsCommands { get; private set; } = true;

    /// <inheritdoc/>
    public override bool IsReusable => !_isBusy;

    /// <summary>Logs in. An account without a shell is no error.</summary>
    public static async Task<RemoteShell> StartAsync(
        Func<string, SftpTransport> run,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        for (var isLast = false; ; isLast = true)
        {
            var shell = new RemoteShell(run("exec /bin/sh"), time);
            try
            {
                await shell.ExchangeAsync(":", cancellation).WaitAsync(StartTimeout, time, cancellation);
                return shell;
            }
            catch (Exception e) when (e is IOException or TimeoutException)
            {
                // ssh reports a server that refuses commands like one that cannot be reached.
                var isLost = e is IOException && await shell._server.IsLostAsync();
                (shell.RunsCommands, shell._isBusy) = (false, false);
                await shell.DisposeAsync();
                if (isLast || !isLost)
                {
                    return shell;
                }
            }
            catch
            {
                await shell.DisposeAsync();
                throw;
            }
        }
    }

    /// <summary>Runs a command of one line.</summary>
    /// <returns>The lines of its output, with one character for each byte.</returns>
    /// <exception cref="IOException">The connection has ended.</exception>
    /// <exception cref="TimeoutException">The command did not finish.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(string command, CancellationToken cancellation) =>
        RunsCommands ? await ExchangeAsync(command, cancellation).WaitAsync(CommandTimeout, _time, cancellation) : [];

    /// <inheritdoc/>
    public override Task PingAsync(CancellationToken cancellation) => RunAsync(":", cancellation);

    /// <inheritdoc/>
    public override ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task<string[]> ExchangeAsync(string command, CancellationToken cancellation)
    {
        _isBusy = true;
        var request = Encoding.ASCII.GetBytes($"({command}) </dev/null 2>/dev/null; echo; echo {Done}\n");
        await _server.ToServer.WriteAsync(request, cancellation);
        await _server.ToServer.FlushAsync(cancellation);
        var (end, buffer) = (Encoding.ASCII.GetBytes($"\n{Done}\n"), new byte[16 << 10]);
        using var output = new MemoryStream();
        while (!output.GetBuffer().AsSpan(0, (int)output.Length).EndsWith(end))
        {
            var read = await _server.FromServer.ReadAsync(buffer, cancellation);
            if (read == 0 || output.Length > MaxOutput)
            {
                throw new IOException(read == 0 ? "the shell on the server has ended" : "the output is too long");
            }

            output.Write(buffer, 0, read);
        }

        _isBusy = false;
        return Encoding.Latin1.GetString(output.GetBuffer(), 0, (int)output.Length - end.Length).Split('\n');
    }
}
