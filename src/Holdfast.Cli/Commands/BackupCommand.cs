using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast backup FOLDER… DESTINATION</c>: adds a backup to the configuration, and runs it.</summary>
internal sealed class BackupCommand(GlobalOptions globals)
{
    private readonly Argument<string[]> _places = new("path")
    {
        Description =
            "The folders, then the destination: a directory, s3://BUCKET/PREFIX?region=R&endpoint=URL, "
            + "sftp://USER@HOST/PATH, or the name of a configured store.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<bool> _encrypt = new("--encrypt")
    {
        Description = "Encrypt a new destination with a new key. Default for servers.",
    };

    private readonly Option<bool> _plain = new("--no-encrypt")
    {
        Description = "Do not encrypt a new destination. Default for directories.",
    };

    private readonly Option<string[]> _keys = new("--key")
    {
        Description =
            "Encrypt with this key file, which must stay in its place, or with a copy of this recovery sheet. "
            + "Repeat it for the older keys of a backup that is continued, the newest first.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _password = new("--password-file")
    {
        Description =
            "Use or create a repository in restic's format, with the password in this file, which must stay in its place.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _host = new("--host")
    {
        Description = "The name of this machine in the repository, such as that of a machine which it replaces.",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _excluded = new("--exclude")
    {
        Description = "Leave out what matches this name, path or pattern, also in later runs. Can be repeated.",
        HelpName = "PATTERN",
    };

    private readonly Option<string[]> _excludeFiles = new("--exclude-file")
    {
        Description = "Leave out what restic would with this file, which must stay in its place. Can be repeated.",
        HelpName = "FILE",
    };

    private readonly Option<bool> _dryRun = GlobalOptions.DryRun();

    /// <summary>Makes the command.</summary>
    public Command Make()
    {
        var command = new Command("backup", "Back up folders now, and remember it: backup FOLDER... DESTINATION.")
        {
            _places,
            _encrypt,
            _plain,
            _keys,
            _password,
            _host,
            _excluded,
            _excludeFiles,
            _dryRun,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        var (daemon, screen, isDryRun) = (globals.Daemon(parse), globals.Screen(parse), parse.GetValue(_dryRun));
        var request = Read(parse, daemon);
        var change = await daemon.PlanBackupAsync(request, cancellation);
        var isChanged = change.After != change.Before || change.HasSecrets;
        if (isChanged && !isDryRun)
            await daemon.SaveAsync(change, cancellation);
        Show(screen, change, isDryRun);
        var run = RequestForms.Request(CommandNames.Run, change.Job.Name).With("dry-run", isDryRun);
        if (isDryRun)
            return isChanged ? (int)ExitCode.Done : await globals.SendAsync(parse, run, cancellation);

        bool hasDaemon;
        using (var client = await HoldfastClient.TryConnectAsync(daemon.SocketPath, cancellation))
            hasDaemon = client is not null;
        var isRestarted = isChanged && await ServiceCommand.UpdateAsync(globals, parse, joins: false, cancellation);
        if (isChanged && hasDaemon && !isRestarted)
        {
            var reloaded = await globals.SendAsync(parse, RequestForms.Request(CommandNames.Reload), cancellation);
            if (reloaded != (int)ExitCode.Done)
                return reloaded;
        }
        var exitCode = await globals.SendAsync(parse, run, cancellation);
        // Without a backup there is nothing to restore, and the error says what comes next.
        if (!screen.IsJson && (ExitCode)exitCode is ExitCode.Done or ExitCode.Failed or ExitCode.Refused)
            Advise(screen, parse, change, request.Folders[0], hasDaemon || isRestarted);
        return exitCode;
    }

    private BackupArguments Read(ParseResult parse, DaemonFacade daemon)
    {
        var context = globals.Context;
        if (parse.GetValue(_places) is not [_, _, ..] places || places.Contains(""))
            throw Wrong("usage: holdfast backup FOLDER... DESTINATION; to repeat all backups: holdfast run");
        if (
            Array.Find(places, place => place.StartsWith("--", StringComparison.Ordinal)) is { } option
            && !Path.Exists(context.FullPath(option))
        )
            throw Wrong($"backup has no option {option}; usage: holdfast backup FOLDER... DESTINATION");
        if (RemoteServer.Of(context, parse.GetValue(globals.Server), parse.GetValue(globals.TokenFile)) is not null)
            throw Wrong("backup cannot be combined with --server: run it on the machine itself");
        string[] keys = [.. (parse.GetValue(_keys) ?? []).Select(context.FullPath)];
        if (parse.GetValue(_plain) && (parse.GetValue(_encrypt) || keys.Length > 0))
            throw Wrong("--no-encrypt cannot be combined with --encrypt or --key");
        var password = parse.GetValue(_password) is { } file ? context.FullPath(file) : null;
        if (password is not null && (parse.GetValue(_plain) || keys.Length > 0))
            throw Wrong("--password-file cannot be combined with --no-encrypt or --key");
        var folders = places[..^1]
            .Select(place => Path.TrimEndingDirectorySeparator(context.FullPath(place)))
            .ToArray();
        if (Array.FindIndex(folders, folder => !Directory.Exists(folder)) is >= 0 and var at)
        {
            throw Wrong(
                places[at].Contains("://", StringComparison.Ordinal)
                    ? "the folders come first, and the destination last"
                : File.Exists(folders[at]) ? $"not a directory: {folders[at]}; name the folder that contains it"
                : $"directory not found: {folders[at]}"
            );
        }
        return new BackupArguments(
            folders,
            Destination(password is null ? places[^1] : ResticLocation.AsUrl(places[^1]), daemon)
        )
        {
            Encrypts =
                parse.GetValue(_plain) ? false
                : parse.GetValue(_encrypt) ? true
                : null,
            KeyFiles = keys,
            PasswordFile = password,
            Host = parse.GetValue(_host),
            Excluded = parse.GetValue(_excluded) ?? [],
            ExcludeFiles = [.. (parse.GetValue(_excludeFiles) ?? []).Select(context.FullPath)],
        };
    }

    private string Destination(string word, DaemonFacade daemon)
    {
        if (word.StartsWith("s3:http", StringComparison.Ordinal))
            throw Wrong("that is the location of a restic repository; add: --password-file FILE");
        if (word.Contains("://", StringComparison.Ordinal))
            return Uri.TryCreate(word, UriKind.Absolute, out _)
                ? word
                : throw Wrong("the destination is not a valid URL");
        var path = Path.TrimEndingDirectorySeparator(globals.Context.FullPath(word));
        var config = daemon.Load().Config;
        if (config?.Stores.FirstOrDefault(store => store.Name == word) is { } named)
        {
            return named.Path == path || !Path.Exists(path)
                ? word
                : throw Wrong(
                    $"'{word}' is a store ({named.Location}) and a directory here; write ./{word} or the store's location"
                );
        }
        if (Directory.Exists(path) || config?.Stores.Any(store => store.Path == path) == true)
            return path;
        if (Path.Exists(path))
            throw Wrong($"not a directory: {path}");
        // As scp and restic write servers.
        if (word.Split('/')[0].Contains(':', StringComparison.Ordinal))
            throw Wrong(
                "write a server as sftp://USER@HOST/PATH or s3://BUCKET/PREFIX, and a new directory with ./ before it"
            );
        var above = Path.GetDirectoryName(path);
        return Directory.Exists(above) ? path : throw Wrong($"directory not found: {above}; is the disk mounted?");
    }

    // Before the run, which may take days or be cancelled.
    private static void Show(Screen screen, BackupChange change, bool isDryRun)
    {
        var (file, job, isChanged) = (change.Config.File, change.Job, change.After != change.Before);
        if (screen.IsJson)
        {
            screen.Json(json =>
            {
                json.WriteStartObject();
                json.WriteString("type", "backup");
                json.WriteString("file", file);
                json.WriteString("job", job.Name);
                json.WriteString("store", change.Destination.Name);
                json.WriteBoolean("changed", isChanged);
                json.WriteBoolean("encrypted", StoreProtection.IsProtected(change.Destination));
                json.WriteString("recovery_sheet", change.Sheet?.File);
                json.WriteEndObject();
            });
            return;
        }
        if (!isChanged)
            return;
        var what = change.IsNewJob ? $"the job '{job.Name}' to {file}" : $"to the job '{job.Name}' in {file}";
        screen.Line(Printable.Text($"{(isDryRun ? "Would add" : "Added")} {what}"));
        foreach (var gap in change.Warnings)
            screen.Note(Printable.Text($"warning: {gap}"));
        if (isDryRun)
        {
            foreach (var (mark, line) in TextDiff.Of(change.Before, change.After))
                screen.Line(Printable.Text($"{mark} {line}"));
            return;
        }
        foreach (var secret in change.Secrets.Files.Where(secret => secret != change.Sheet?.File))
            screen.Line(Printable.Text($"Saved a copy of a key for later runs in {secret}"));
        if (StoreProtection.DescribeSeveralKeys(change.Destination) is { } keys)
            screen.Note(Printable.Text($"warning: {keys}"));
        // Output that is no terminal may be a log.
        if (change.Sheet is { } sheet && screen.IsTerminal)
            screen.Line($"\n{string.Join('\n', sheet.Text.Split('\n').Select(line => Printable.Text(line)))}");
        if (change.Sheet is not null)
        {
            var warning = $"The backup is encrypted. Print or copy its recovery sheet now: {change.Sheet.File}";
            screen.Line(screen.Paint(Printable.Text(warning), Tone.Warning));
            screen.Line(
                screen.Paint("If this machine and the sheet are lost, nobody can restore the backup.", Tone.Warning)
            );
        }
        var folders = job.Sources.Select(name => change.Config.FindStore(name)?.Path).OfType<string>();
        if (
            change.Destination.Path is { } path
            && folders.FirstOrDefault(one => DaemonFacade.ShareDisk(one, path)) is { } near
        )
            screen.Note(Printable.Text($"warning: {path} is on the same disk as {near}, and would be lost with it"));
    }

    private void Advise(Screen screen, ParseResult parse, BackupChange change, string folder, bool hasDaemon)
    {
        var (context, job) = (globals.Context, change.Job);
        // The service and cron do not have the variables of this shell.
        var options = string.Concat(
            (
                parse.GetValue(globals.Config)
                ?? context.Variable("HOLDFAST_CONFIG")
                ?? context.Variable("XDG_CONFIG_HOME")
            )
                is null
            && (context.IsRoot || Path.GetDirectoryName(change.Config.File) != context.WorkingDirectory)
                ? ""
                : $" --config {DaemonFacade.Quote(change.Config.File)}",
            (parse.GetValue(globals.State) ?? context.Variable("HOLDFAST_STATE") ?? context.Variable("XDG_STATE_HOME"))
                is null
                ? ""
                : $" --state {DaemonFacade.Quote(change.Config.StateDirectory)}"
        );
        var when = job.Cron is { } cron ? CronText.Describe(cron) : "as the job says";
        var schedule =
            hasDaemon ? $"the running daemon repeats it {when}"
            : context.IsRoot ? $"holdfast service install{options}   # runs it {when}"
            : $"add with 'crontab -e': {job.Cron ?? ConfigInit.Cron(ConfigInit.Nightly)} {DaemonFacade.Quote(context.Executable)} run {job.Name}{options}";
        screen.Line(Printable.Text($"Repeat:      holdfast run {job.Name}{options}"));
        screen.Line(Printable.Text($"Schedule:    {schedule}"));
        screen.Line(Printable.Text($"Restore:     holdfast restore {DaemonFacade.Quote(folder)} --at last{options}"));
        if (change.Location is { } location)
            screen.Line(
                Printable.Text(
                    $"New machine: {StoreProtection.RestoreCommand(location, change.Destination)}   # or --in-place"
                )
            );
        if (context.IsRoot && change is { IsNewJob: true, Destination.Kind: "sftp" })
            screen.Note(
                "The service logs in as the user 'holdfast', without the SSH keys of root: see docs/stores/sftp.md"
            );
    }

    private static CommandException Wrong(string why) => new(ExitCode.Usage, why);
}
