using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast user add|list|setup|password|role|remove</c>.</summary>
internal static class UserCommand
{
    private static readonly string[] Roles = ["viewer", "operator", "admin"];

    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals) => new(CommandNames.User, "Manage user accounts.")
    {
        Add(globals),
        globals.Forward(new("list", "List accounts."), CommandNames.User, "list"),
        globals.Forward(new("setup", "Show the link to create the first account in a browser."), CommandNames.User, "setup"),
        Password(globals),
        ChangeRole(globals),
        globals.Forward(new("remove", "Remove an account and end its sessions.") { Name() }, CommandNames.User, "remove"),
    };

    /// <summary>An option that says a role.</summary>
    public static Option<string> Role(string about)
    {
        var role = new Option<string>("--role") { Description = about, HelpName = "ROLE", Required = true };
        role.AcceptOnlyFromAmong(Roles);
        return role;
    }

    private static Command Add(GlobalOptions globals)
    {
        var (name, role, file) = (Name(), Role("Permissions: viewer (read only), operator (also run, stop, approve and restore) or admin (everything)."), PasswordFile());
        var command = new Command("add", "Create an account.") { name, role, file };
        command.SetAction((parse, cancellation) => globals.SendAsync(parse,
            RequestForms.Request(CommandNames.User, "add", parse.GetRequiredValue(name)).With("role", parse.GetRequiredValue(role)).With("password", Secret(globals, parse, file)), cancellation));
        return command;
    }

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
