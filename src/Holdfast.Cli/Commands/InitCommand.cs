using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast init</c>: asks or takes flags, and writes a first configuration.</summary>
internal static class InitCommand
{
    private const string OldSettings = "data-sync.conf";

    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var first = new FirstConfigOptions();
        var dryRun = GlobalOptions.DryRun();
        var command = new Command("init", "Create a first configuration, from options or interactively.") { dryRun };
        first.AddTo(command);
        command.SetAction(parse =>
        {
            var (daemon, isDryRun) = (globals.Daemon(parse), parse.GetValue(dryRun));
            if (!isDryRun) ConfigInit.CheckFree(daemon.NewConfigFile);
            if (File.Exists(globals.Context.FullPath(OldSettings))) globals.Screen(parse).Note($"{OldSettings} of an older system is here. To convert it: holdfast import {OldSettings}");
            var text = first.Text(parse, globals.Context, globals.Screen(parse), daemon, isDryRun) ?? throw new CommandException(ExitCode.Usage,
                ["not interactive: pass --from DIR", "usage: holdfast init --from DIR [--to DIR] [--kind backup] [--owner USER:GROUP] [--directories 775] [--files 664]"]);
            return (int)Save(globals, parse, text, isDryRun);
        });
        return command;
    }

    /// <summary>Checks a new configuration and saves it, or prints it.</summary>
    /// <param name="globals">Options of all commands.</param>
    /// <param name="parse">The command line.</param>
    /// <param name="text">The configuration.</param>
    /// <param name="isDryRun">Whether it is only printed.</param>
    /// <param name="replaced">The configuration that it replaces; null if there is none.</param>
    /// <param name="isImport">Whether its jobs wait until somebody resumes them, because nobody has seen what they do.</param>
    public static ExitCode Save(
        GlobalOptions globals, ParseResult parse, string text, bool isDryRun, string? replaced = null, bool isImport = false)
    {
        var screen = globals.Screen(parse);
        var daemon = globals.Daemon(parse);
        var result = daemon.Load(daemon.NewConfigFile, text);
        ConfigCommand.Print(screen, result);
        if (isDryRun) screen.Text(text);
        if (result.Config is not { } config) return ExitCode.Usage;
        if (isDryRun) return ExitCode.Done;
        if (replaced is null) ConfigInit.CheckFree(daemon.NewConfigFile);
        // A running daemon loads the file as soon as it exists.
        var (paused, unpaused) = isImport ? daemon.PauseJobs(config) : ([], []);
        if (replaced is null) ConfigInit.Save(daemon.NewConfigFile, text);
        else if (!daemon.Settings.Save(text, SettingsFile.Digest(replaced), isForDaemon: true)) throw new CommandException(ExitCode.Failed, $"{daemon.NewConfigFile} was changed meanwhile; try again");
        if (screen.IsJson) screen.Json(json =>
        {
            json.WriteStartObject();
            json.WriteString("file", daemon.NewConfigFile);
            json.WriteStartArray("paused");
            foreach (var job in paused) json.WriteStringValue(job);
            json.WriteEndArray();
            json.WriteStartArray("unpaused");
            foreach (var job in unpaused) json.WriteStringValue(job);
            json.WriteEndArray();
            json.WriteEndObject();
        });
        else Print(screen, daemon.NewConfigFile, config, paused, unpaused);
        return ExitCode.Done;
    }

    private static void Print(
        Screen screen, string file, HoldfastConfig config, IReadOnlyList<string> paused, IReadOnlyList<string> unpaused)
    {
        screen.Line(Printable.Text($"Created {file}"));
        if (unpaused.Count > 0)
        {
            var names = string.Join(", ", unpaused);
            screen.Line(Printable.Text($"Not paused, as that could stop jobs of the configuration in use: {names}"));
            screen.Line("To see their plans first, run 'holdfast pause JOB' before you put this file in place.");
        }
        if (paused.Count > 0)
        {
            screen.Line(Printable.Text($"Paused until you resume them: {string.Join(", ", paused)}"));
            screen.Line("Next: holdfast plan JOB       show changes without making them");
            screen.Line("      holdfast resume --all   let the service or 'holdfast daemon' run the jobs");
            return;
        }
        if (config.Jobs.LastOrDefault(job => job.KindInfo.NotPlannable is null) is not { } planned) return;
        screen.Line(Printable.Text($"Next: holdfast plan {planned.Name}   show changes without making them"));
        screen.Line("      holdfast run           run all jobs now");
        screen.Line("      holdfast daemon        run jobs on schedule and when files change");
    }
}
