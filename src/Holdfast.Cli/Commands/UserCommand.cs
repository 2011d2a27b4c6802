using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Control;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast user add|import|list|setup|password|role|set|remove</c>.</summary>
internal static class UserCommand
{
    private static readonly string[] Roles = ["viewer", "operator", "admin"];

    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals) => new(CommandNames.User, "Manage user accounts.")
    {
        Add(globals),
        Import(globals),
        globals.Forward(new("list", "List accounts."), CommandNames.User, "list"),
        globals.Forward(new("setup", "Show the link to create the first account in a browser."), CommandNames.User, "setup"),
        Password(globals),
        ChangeRole(globals),
        Set(globals),
        globals.Forward(new("remove", "Remove an account and end its sessions.") { Name() }, CommandNames.User, "remove"),
    };

    /// <summary>An option that says a role.</summary>
    public static Option<string> Role(string about, params string[] more)
    {
        var role = new Option<string>("--role") { Description = about, HelpName = "ROLE", Required = true };
        role.AcceptOnlyFromAmong([.. more, .. Roles]);
        return role;
    }

    private static Command Add(GlobalOptions globals)
    {
        var (name, role, file) = (Name(), Role("Permissions: limited (only its directories), viewer (read only), operator (also run, stop, approve and restore) or admin (everything).", "limited"), PasswordFile());
        var command = new Command("add", "Create an account.") { name, role, file };
        var request = AddLimits(globals, command, name);
        command.SetAction((parse, cancellation) => globals.SendAsync(parse,
            request(parse).With("role", parse.GetRequiredValue(role)).With("password", Secret(globals, parse, file)), cancellation));
        return command;
    }

    private static Command Set(GlobalOptions globals)
    {
        var (name, role) = (Name(), Role("New permissions: limited, viewer, operator or admin.", "limited"));
        role.Required = false;
        var command = new Command("set", "Change the directories or the quota of an account and end its sessions.") { name, role };
        var request = AddLimits(globals, command, name);
        command.SetAction((parse, cancellation) =>
            globals.SendAsync(parse, request(parse).With("role", parse.GetValue(role)), cancellation));
        return command;
    }

    private static Command Import(GlobalOptions globals)
    {
        var homes = new Argument<string?>("directory")
        {
            Description = "Directory of the homes. Default: those of the platform, with its users.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var isDry = new Option<bool>("--dry-run", "-n") { Description = "Show the accounts without creating them." };
        var quota = Quota();
        var command = new Command("import", "Create a limited account for each home directory, and show its password.")
        {
            homes, quota, isDry,
        };
        command.SetAction((parse, cancellation) => globals.SendAsync(parse,
            RequestForms.Request(CommandNames.User, parse.GetValue(homes) is { } path ? ["import", path] : ["import"])
                .With(parse, quota, isDry).With("directory", globals.Context.WorkingDirectory), cancellation));
        return command;
    }

    // Adds the options of a limited account, and returns what makes the request.
    private static Func<ParseResult, ControlRequest> AddLimits(GlobalOptions globals, Command command, Argument<string> name)
    {
        var directories = new Option<string[]>("--directory")
        {
            Description = "Directory of a limited account, in the source of a backup; repeat it for several.",
            HelpName = "PATH",
        };
        Option[] options =
        [
            new Option<string?>("--as")
            {
                Description = "User as whom it reads and restores files there. Default: the owner of each directory.",
                HelpName = "USER[:GROUP]",
            },
            Quota(),
            new Option<string?>("--email") { Description = "Address for mail about the quota.", HelpName = "ADDRESS" },
        ];
        foreach (var option in options.Prepend(directories)) command.Add(option);
        return parse => RequestForms
            .Request(CommandNames.User, [command.Name, parse.GetRequiredValue(name), .. parse.GetValue(directories) ?? []])
            .With(parse, options).With("directory", globals.Context.WorkingDirectory);
    }

    private static Option<string?> Quota() => new("--quota")
    {
        Description = "Size of the directories above which the user is notified, such as 50G; 0 for none.",
        HelpName = "SIZE",
    };

    private static Command Password(GlobalOptions globals)
    {
        var (name, file) = (Name(), PasswordFile());
        var command = new Command("password", "Change the password of an account and end its sessions.") { name, file };
        command.SetAction((parse, cancellation) => globals.SendAsync(parse,
            RequestForms.Request(CommandNames.User, "password", parse.GetRequiredValue(name)).With("password", Secret(globals, parse, file)), cancellation));
        return command;
    }

    private static Command ChangeRole(GlobalOptions globals)
    {
        var (name, role) = (Name(), Role("New permissions: viewer, operator or admin."));
        return globals.Forward(new("role", "Change the role of an account and end its sessions.") { name, role }, CommandNames.User, "role");
    }

    private static Argument<string> Name() => new("name") { Description = "Account name." };

    private static Option<string?> PasswordFile() => new("--password-file") { Description = "File whose first line is the password; - reads standard input. Default: prompt.", HelpName = "FILE" };

    private static string Secret(GlobalOptions globals, ParseResult parse, Option<string?> file)
    {
        if (parse.GetValue(file) is { } named) return Read(globals.Context, named);
        var screen = globals.Screen(parse);
        var password = screen.AskHidden("Password:") ?? throw new CommandException(ExitCode.Usage, "not interactive: pass --password-file FILE");
        return password == screen.AskHidden("Confirm password:") ? password : throw new CommandException(ExitCode.Usage, "the passwords do not match");
    }

    /// <summary>The first line of a file. A password on the command line could be read by every user of the machine.</summary>
    public static string Read(CommandContext context, string file, string what = "password")
    {
        var line = file == "-" ? context.In.ReadLine() : TextDecoder.FirstLine(context.FullPath(file));
        if (string.IsNullOrEmpty(line)) throw new CommandException(ExitCode.Usage, $"{file}: the first line must contain the {what}");
        if (line != line.Trim()) context.Error.WriteLine(Printable.Text($"{file}: the {what} begins or ends with a space, which is part of it"));
        return line;
    }
}
