using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Control;

namespace Holdfast.Cli.Commands;

/// <summary>Selects a path in a configured store, or in a backup that is read without configuration and state.</summary>
internal sealed class BackupOptions
{
    private readonly PathArguments _path = new();

    private readonly Option<string?> _location = new("--backup")
    {
        Description =
            "Read this backup without configuration and state: a directory, s3://BUCKET/PREFIX?region=R&endpoint=URL, sftp://USER@HOST/PATH or rclone://REMOTE/PATH.",
        HelpName = "LOCATION",
    };

    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "Key file of an encrypted backup; repeat it for older keys, in any order.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _passphrase = new("--passphrase-file")
    {
        Description = "File with the passphrase of that key.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _password = new("--password-file")
    {
        Description = "File with the password of a backup in restic's format.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _host = new("--host")
    {
        Description = "Read only the snapshots of this machine in such a backup.",
        HelpName = "NAME",
    };

    /// <summary>Gives the arguments and options to a command.</summary>
    public void AddTo(Command command)
    {
        _path.AddTo(command);
        AddLocationTo(command);
    }

    /// <summary>Gives the options to a command that takes no path.</summary>
    public void AddLocationTo(Command command)
    {
        command.Add(_location);
        command.Add(_keys);
        command.Add(_passphrase);
        command.Add(_password);
        command.Add(_host);
    }

    /// <summary>Whether a backup was named.</summary>
    public bool IsBackup(ParseResult parse) => parse.GetValue(_location) is not null;

    /// <summary>Whether a path or a backup was named.</summary>
    public bool IsGiven(ParseResult parse) => _path.IsGiven(parse) || IsBackup(parse);

    /// <summary>Sends a request with the path, and shows the response.</summary>
    public Task<int> SendAsync(
        GlobalOptions globals,
        ParseResult parse,
        ControlRequest request,
        IView view,
        CancellationToken cancellation
    )
    {
        if (_path.IsGiven(parse))
            request = _path.AddTo(request, parse, globals.Context);
        else if (IsBackup(parse))
            request = request with { Args = ["."] };
        return SendWithoutPathAsync(globals, parse, request, view, cancellation);
    }

    /// <summary>Sends a request as it is, and shows the response.</summary>
    public Task<int> SendWithoutPathAsync(
        GlobalOptions globals,
        ParseResult parse,
        ControlRequest request,
        IView view,
        CancellationToken cancellation
    )
    {
        var (context, keys) = (globals.Context, parse.GetValue(_keys) ?? []);
        if (parse.GetValue(_location) is not { } location)
        {
            if (parse.GetValue(_host) is not null)
                throw new CommandException(ExitCode.Usage, "--host requires --backup");
            return keys.Length == 0 && (parse.GetValue(_passphrase) ?? parse.GetValue(_password)) is null
                ? globals.SendAsync(parse, request, view, cancellation)
                : throw new CommandException(
                    ExitCode.Usage,
                    "--key, --passphrase-file and --password-file require --backup"
                );
        }
        if (parse.GetValue(globals.Server) is not null)
            throw new CommandException(ExitCode.Usage, "--backup cannot be combined with --server");
        location = ResticLocation.AsUrl(location);
        var backup = new BackupChoice(
            location.Contains("://", StringComparison.Ordinal) ? location : context.FullPath(location),
            [.. keys.Select(context.FullPath)],
            parse.GetValue(_passphrase) is { } file ? context.FullPath(file) : null
        )
        {
            PasswordFile = parse.GetValue(_password) is { } password ? context.FullPath(password) : null,
            Host = parse.GetValue(_host),
        };
        var client = new CommandClient(globals.Daemon(parse), null, globals.Screen(parse), context.Time)
        {
            Backup = backup,
        };
        return client.RunAsync(request, view, cancellation);
    }
}
