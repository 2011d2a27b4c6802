using System.CommandLine;
using System.Globalization;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Formatting;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast recover --from PLACE</c>: brings Holdfast's own configuration, state and keys back on a machine that has none.</summary>
internal static class RecoverCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var from = new Option<string>("--from") { Description = "Archive file, directory with archives, sftp://USER@HOST/PATH, s3://BUCKET/PREFIX?region=R, or a .yaml file that defines the store.", HelpName = "PLACE", Required = true };
        var store = new Option<string?>("--store") { Description = "Store to use, if the .yaml file defines several.", HelpName = "NAME" };
        var machine = new Option<string?>("--machine") { Description = "Machine to recover, if there are archives of several.", HelpName = "NAME" };
        var keys = new Option<string[]>("--key") { Description = "Key file, if the archives are in an encrypted store; repeat it for older keys.", HelpName = "FILE" };
        var at = new Option<string?>("--at")
        {
            Description = "Read a bucket with versioning as it was at this time, such as before an attack.",
            HelpName = "TIME",
        };
        var passphrase = new Option<string?>("--passphrase-file") { Description = "File whose first line is the passphrase; - reads standard input. Default: prompt.", HelpName = "FILE" };
        var force = new Option<bool>("--force") { Description = "Rename existing files and continue, without asking." };
        var dryRun = GlobalOptions.DryRun();
        var command = new Command("recover", "Recover Holdfast's own configuration, state and keys from a self-backup.") { from, store, keys, machine, at, passphrase, force, dryRun };
        command.SetAction(async (parse, cancellation) =>
        {
            var screen = globals.Screen(parse);
            var wish = new RecoverOptions(parse.GetRequiredValue(from), Passphrase(globals.Context, parse.GetValue(passphrase), screen))
            {
                Store = parse.GetValue(store), Machine = parse.GetValue(machine), IsDry = parse.GetValue(dryRun),
                Keys = [.. (parse.GetValue(keys) ?? []).Select(globals.Context.FullPath)],
                ConfigFile = parse.GetValue(globals.Config) ?? globals.Context.Variable("HOLDFAST_CONFIG"),
                StateDirectory = parse.GetValue(globals.State) ?? globals.Context.Variable("HOLDFAST_STATE"),
                At = parse.GetValue(at) is { } text
                    ? DateTimeOffset.Parse(PastTime.Parse("--at", text, globals.Context.Time), CultureInfo.InvariantCulture)
                    : null,
                MayReplace = inTheWay => parse.GetValue(force) || (globals.Context.IsInTerminal && Asks(screen, inTheWay)),
                Note = text => screen.Note(Printable.Text(text)),
            };
            var back = await globals.Daemon(parse).RecoverAsync(wish, cancellation);
            Print(screen, back);
            return (int)(back.InTheWay.Count > 0 && !back.IsDry ? ExitCode.Usage : ExitCode.Done);
        });
        return command;
    }

    // A passphrase on the command line could be read by every user of the machine.
    private static string Passphrase(CommandContext context, string? file, Screen screen)
    {
        string? line;
        if (file is null) line = context.IsInTerminal ? screen.AskHidden("Passphrase:") : throw new CommandException(ExitCode.Usage, "not interactive: pass --passphrase-file FILE");
        else if (file == "-") line = context.In.ReadLine();
        else if (!File.Exists(context.FullPath(file))) throw new CommandException(ExitCode.Usage, $"{file}: file not found");
        else line = TextDecoder.FirstLine(context.FullPath(file));
        return string.IsNullOrEmpty(line) ? throw new CommandException(ExitCode.Usage, "the passphrase is empty") : line;
    }

    private static bool Asks(Screen screen, IReadOnlyList<string> inTheWay)
    {
        foreach (var path in inTheWay) screen.Note(Printable.Text($"already exists: {path}"));
        return screen.Ask("Rename these and continue? (yes/no)", "no") is "yes";
    }

    private static void Print(Screen screen, RecoveredFacts back)
    {
        if (screen.IsJson)
        {
            screen.Json(json =>
            {
                json.WriteStartObject();
                json.WriteString("machine", back.Machine);
                json.WriteString("made", back.Made);
                json.WriteString("config_file", back.ConfigFile);
                json.WriteString("state_directory", back.StateDirectory);
                json.WriteBoolean("recovered", back is { IsDry: false, InTheWay.Count: 0 });
                Write("in_the_way", back.InTheWay);
                Write("outside", back.Outside);
                json.WriteEndObject();

                void Write(string name, IReadOnlyList<string> values)
                {
                    json.WriteStartArray(name);
                    foreach (var value in values) json.WriteStringValue(value);
                    json.WriteEndArray();
                }
            });
            return;
        }
        var what = $"the state of {back.Machine} as of {HumanFormat.Utc(back.Made)}";
        if (back.InTheWay.Count > 0)
        {
            screen.Line(Printable.Text($"Not recovered: {what}. These files already exist and differ:"));
            foreach (var path in back.InTheWay) screen.Line(Printable.Text($"  {path}"));
            screen.Line("Use --force to rename them and continue.");
            return;
        }
        screen.Line(Printable.Text($"{(back.IsDry ? "Would recover" : "Recovered")} {what}"));
        screen.Line(Printable.Text($"  configuration: {back.ConfigFile}"));
        screen.Line(Printable.Text($"  state:         {back.StateDirectory}"));
        foreach (var one in back.Outside) screen.Line(Printable.Text($"  not in the archive, restore separately: {one}"));
        if (!back.IsDry) screen.Line("Check the result with: holdfast doctor");
    }
}
