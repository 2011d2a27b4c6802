using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Runs commands on the server, one at a time, for what SFTP does not show.</summary>
/// <param name="store">The name of the store.</param>
/// <param name="places">Its paths on the server.</param>
/// <param name="options">Its options.</param>
/// <param name="noteRefusal">Called if the account cannot run commands.</param>
internal sealed class SftpCommands(string store, SftpPaths places, SftpStoreOptions options, Action noteRefusal)
    : IAsyncDisposable
{
    private readonly SemaphoreSlim _turn = new(1);
    private RemoteShell? _shell;

    /// <summary>A name as a format of printf. Other bytes than plain ones are numbers, so that nothing interprets them.</summary>
    public static string Escaped(ReadOnlySpan<byte> name)
    {
        var text = new StringBuilder();
        foreach (var one in name)
        {
            if (char.IsAsciiLetterOrDigit((char)one) || "/._-"u8.Contains(one))
                text.Append((char)one);
            else
                text.Append('\\').Append(Convert.ToString(one, 8).PadLeft(3, '0'));
        }
        return text.ToString();
    }

    /// <summary>Whether a process that the account can see has a file open for writing. Needs the /proc of Linux.</summary>
    /// <exception cref="StoreException">The command did not finish.</exception>
    public async Task<bool> HasWritersAsync(TreePath file, CancellationToken cancellation)
    {
        // The link of a descriptor has the access with which it was opened. The x keeps a final newline of the name.
        var command =
            $"name=$(printf './{Escaped(file.Name)}x'); find /proc/[0-9]*/fd -type l -perm -200 | "
            + "while read -r link; do [ \"$link\" -ef \"${name%x}\" ] && echo open; done";
        return (await RunAsync(file.Parent, command, cancellation)).Contains("open");
    }

    /// <summary>Runs commands in a directory.</summary>
    /// <returns>The lines of their output; none if the account cannot run commands.</returns>
    /// <exception cref="StoreException">They did not finish.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(
        TreePath directory,
        string commands,
        CancellationToken cancellation
    )
    {
        // The dot keeps a final newline of the name.
        var line = $"cd \"$(printf '{Escaped(places.Of(directory))}/.')\" || exit; export LC_ALL=C; {commands}";
        await _turn.WaitAsync(cancellation);
        try
        {
            return await SendAsync(line, cancellation);
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            var cause = $"a command on the server failed: {e.Message}";
            throw new StoreException(store, directory, StoreFault.Transient, cause, e)
            {
                Advice = "if the server allows no commands, set 'commands: off'",
            };
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _turn.Dispose();
        if (_shell is not null)
        {
            await options.Account.ReturnAsync(_shell);
        }
    }

    private async Task<IReadOnlyList<string>> SendAsync(string command, CancellationToken cancellation)
    {
        if (_shell is { IsReusable: true })
        {
            try
            {
                return await _shell.RunAsync(command, cancellation);
            }
            catch (IOException)
            {
                // The connection was lost while it was not used.
            }
        }

        if (Interlocked.Exchange(ref _shell, null) is { } broken)
        {
            await broken.DisposeAsync();
        }

        _shell = await options.Account.TakeAsync(StartAsync, cancellation);
        if (!_shell.RunsCommands)
            noteRefusal();
        return await _shell.RunAsync(command, cancellation);
    }

    private async Task<RemoteShell> StartAsync(CancellationToken cancellation)
    {
        var shell = await RemoteShell.StartAsync(options.Command!, options.Time, cancellation);
        if (!shell.RunsCommands)
        {
            options.Note?.Invoke("the account cannot run commands, so access control lists on the server are not seen");
        }

        return shell;
    }
}
