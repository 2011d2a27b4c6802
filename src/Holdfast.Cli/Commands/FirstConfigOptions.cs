using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Commands;

/// <summary>The options for a first configuration. What they leave open is asked for if <c>--from</c> is missing too.</summary>
internal sealed class FirstConfigOptions
{
    private readonly Option<string?> _from = new("--from") { Description = "Directory that holds the data.", HelpName = "DIR" };
    private readonly Option<string?> _to = new("--to") { Description = "Directory for the copy.", HelpName = "DIR" };
    private readonly Option<string?> _kind = new("--kind") { Description = "Kind of the copy: backup, which keeps earlier versions, or mirror (default with --from).", HelpName = "KIND" };
    private readonly Option<string?> _owner = new("--owner") { Description = "Owner of all files, by name or number, such as labuser:docker.", HelpName = "USER:GROUP" };
    private readonly Option<string?> _directories = new("--directories") { Description = "Mode of directories, such as 775.", HelpName = "MODE" };
    private readonly Option<string?> _files = new("--files") { Description = "Mode of files, such as 664.", HelpName = "MODE" };
    private readonly Option<string?> _every = new("--every") { Description = "Interval between runs, such as 5m.", HelpName = "TIME" };
    private readonly Option<string?> _cron = new("--cron") { Description = "When to run: a time of day such as 02:00 (default for a backup), or a cron expression.", HelpName = "WHEN" };
    private readonly Option<string?> _keep = new("--keep") { Description = "How long to keep earlier versions (default 30d).", HelpName = "TIME" };
    private readonly Option<bool> _create = new("--create") { Description = "Create the directory of --to if it does not exist." };
    private readonly Option<string?> _mailTo = new("--mail-to") { Description = "Address that gets a mail when something fails.", HelpName = "ADDRESS" };
    private readonly Option<string?> _mailFrom = new("--mail-from") { Description = "Sender address of these mails.", HelpName = "ADDRESS" };
    private readonly Option<string?> _mailHost = new("--mail-host") { Description = "Mail server.", HelpName = "HOST" };
    private readonly Option<int?> _mailPort = new("--mail-port") { Description = "Port of the mail server (default 587).", HelpName = "PORT" };
    private readonly Option<string?> _mailUser = new("--mail-user") { Description = "User name for the mail server.", HelpName = "NAME" };
    private readonly Option<string?> _mailPassword = new("--mail-password-file") { Description = "File whose first line is the password for the mail server; - reads standard input.", HelpName = "FILE" };

    private IEnumerable<Option> All => [_from, _to, _kind, _owner, _directories, _files, _every, _cron, _keep, _create, _mailTo, _mailFrom, _mailHost, _mailPort, _mailUser, _mailPassword];

    /// <summary>Gives them to a command.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in All) command.Add(option);
    }

    /// <summary>Whether any of them was given.</summary>
    public bool IsUsed(ParseResult parse) => All.Any(option => parse.GetResult(option) is { Implicit: false });

    /// <summary>Creates the text of a first configuration from the options or interactively; null when neither is possible.</summary>
    /// <param name="parse">The command line.</param>
    /// <param name="context">The command's context.</param>
    /// <param name="screen">Asks.</param>
    /// <param name="daemon">Where the configuration belongs.</param>
    /// <param name="isDryRun">Whether no directory and no password file is created.</param>
    /// <exception cref="CommandException">An answer is invalid, a directory is missing, or nothing would be done.</exception>
    public string? Text(ParseResult parse, CommandContext context, Screen screen, DaemonFacade daemon, bool isDryRun)
    {
        var isAsked = string.IsNullOrEmpty(parse.GetValue(_from));
        if ((isAsked ? AskSource(context, screen) : context.FullPath(parse.GetValue(_from)!)) is not { } from) return null;
        if (!Directory.Exists(from)) throw Wrong($"--from: directory not found: {from}");
        string? Answer(Option<string?> option, string question, string? proposal = null) => parse.GetValue(option) ?? (isAsked ? screen.Ask(question, proposal) : null);

        var answers = new InitAnswers { From = from, Owner = parse.GetValue(_owner), Directories = parse.GetValue(_directories), Files = parse.GetValue(_files) };
        if (Answer(_to, "Where to? A directory, best on another disk. (For S3, SFTP, Google Drive and rclone see docs/reference/configuration.md.)") is { } to)
        {
            answers = answers with { To = context.FullPath(to) };
            var kind = Answer(_kind, "Keep earlier versions of changed and deleted files (backup), or only the current files (mirror)?", "backup") ?? "mirror";
            answers = answers with { IsBackup = kind == "backup" ? true : kind == "mirror" ? false : throw Wrong($"--kind: expected backup or mirror, got '{kind}'") };
        }
        if (answers is { To: null, Owner: null, Directories: null, Files: null }) throw Wrong("nothing to do: pass --to, or one of --owner, --directories and --files");
        answers = Scheduled(answers, parse.GetValue(_every), parse.GetValue(_every) is null && answers.To is not null ? Answer(_cron, "When? A time of day, or a cron expression.", ConfigInit.Nightly) : parse.GetValue(_cron));
        if (answers.To is not null && Answer(_keep, answers.IsBackup ? "How long are earlier versions kept?" : "How long are replaced and deleted files kept?", ConfigInit.DefaultKeep) is { } keep)
            answers = answers with { KeepDays = ConfigInit.Days(keep) ?? throw Wrong($"--keep: expected a number of days such as 30d, got '{keep}'") };
        if (Answer(_mailTo, "Which address gets a mail when something fails? (empty for none)") is { } address) answers = answers with { Mail = Mail(address) };
        if (answers.To is not null && !Directory.Exists(answers.To)) MakeDestination(answers.To);
        return ConfigInit.Write(answers);

        InitMail Mail(string recipient)
        {
            var host = Answer(_mailHost, "Mail server?") ?? throw Wrong("--mail-host is required with --mail-to");
            var user = Answer(_mailUser, "User name for it? (empty for none)");
            var password = parse.GetValue(_mailPassword) is { } file ? UserCommand.Read(context, file) : isAsked && user is not null ? screen.AskHidden("Password? (It is stored in a file of its own.)") : null;
            return new InitMail(recipient, parse.GetValue(_mailFrom), host, parse.GetValue(_mailPort), user, string.IsNullOrEmpty(password) ? null : daemon.SaveMailPassword(password, isDryRun));
        }

        void MakeDestination(string path)
        {
            var isWanted = parse.GetValue(_create) || (isAsked && screen.Ask($"{path} does not exist. Create it?", "yes") is ['y' or 'Y', ..]);
            if (!isWanted) screen.Note(Printable.Text($"warning: {path} does not exist yet; create it before the first run"));
            else if (!isDryRun) Directory.CreateDirectory(path);
        }
    }

    private static InitAnswers Scheduled(InitAnswers answers, string? every, string? when)
    {
        if (every is not null && when is not null) throw Wrong("pass either --every or --cron");
        if (every is not null) return answers with { Every = every };
        // A mirror made by options alone follows its source.
        if (when is null && !answers.IsBackup) return answers;
        return answers with { Cron = ConfigInit.Cron(when ?? ConfigInit.Nightly) ?? throw Wrong($"--cron: expected a time such as 02:00, or a cron expression such as \"0 2 * * *\", got '{when}'") };
    }

    // Asks again after a typing error.
    private static string? AskSource(CommandContext context, Screen screen)
    {
        while (screen.Ask("Which directory holds the data?", context.WorkingDirectory) is { } answer)
        {
            var path = context.FullPath(answer);
            if (Directory.Exists(path)) return path;
            screen.Note(Printable.Text($"directory not found: {path}"));
        }
        return null;
    }

    private static CommandException Wrong(string why) => new(ExitCode.Usage, why);
}
