using System.CommandLine;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Cli.Requests;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast config apply</c>: puts a configuration into effect that was saved in the dashboard of a daemon which cannot write its file.</summary>
internal static class ConfigApply
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var yes = new Option<bool>("--yes") { Description = "Apply without asking." };
        var dryRun = GlobalOptions.DryRun();
        var unattended = new Option<bool>("--unattended") { Description = "Apply without asking, unless it needs write access to directories of the system.", Hidden = true };
        var command = new Command("apply", "Apply the configuration that was proposed in the dashboard.") { yes, dryRun, unattended };
        command.SetAction(async (parse, cancellation) =>
        {
            var (screen, settings) = (globals.Screen(parse), globals.Daemon(parse).Settings);
            if (settings.Proposal() is not { } proposal)
            {
                screen.Note("No configuration is proposed");
                return (int)ExitCode.Done;
            }
            var before = settings.Read();
            if (SettingsFile.Digest(before) != proposal.WasDigest) throw Outdated(settings);
            if (!Check(screen, settings, proposal.Text, parse.GetValue(unattended))) return (int)ExitCode.Usage;
            // Nobody reads it then, and the journal must not get what may be a secret.
            if (!parse.GetValue(unattended)) Show(screen, settings.Path, proposal.Time, [.. TextDiff.Of(before, proposal.Text)]);
            if (parse.GetValue(dryRun)) return (int)ExitCode.Done;
            if (!parse.GetValue(yes) && !parse.GetValue(unattended) && !screen.Confirm("Apply this configuration?"))
            {
                screen.Note("Nothing was changed");
                return (int)ExitCode.Done;
            }
            if (!settings.Save(proposal.Text, proposal.WasDigest, isForDaemon: true, keepsProposal: true)) throw Outdated(settings);
            screen.Note(Printable.Text($"Saved {settings.Path}; the previous file is {settings.Path}.before"));
            try
            {
                return await ServiceCommand.UpdateAsync(globals, parse, joins: false, cancellation) ? (int)ExitCode.Done : await globals.SendAsync(parse, RequestForms.Request(CommandNames.Reload), cancellation);
            }
            // Delete the proposal last: the dashboard waits for that before it starts a restore, which a reload would interrupt.
            finally { settings.Drop(proposal); }
        });
        return command;
    }

    private static void Show(Screen screen, string file, DateTimeOffset proposed, IReadOnlyList<(char Mark, string Line)> changes)
    {
        if (screen.IsJson)
        {
            screen.Json(json =>
            {
                json.WriteStartObject();
                json.WriteString("file", file);
                json.WriteString("proposed", proposed);
                json.WriteStartArray("changes");
                foreach (var (mark, line) in changes) json.WriteStringValue($"{mark} {line}");
                json.WriteEndArray();
                json.WriteEndObject();
            });
            return;
        }
        screen.Line(Printable.Text($"Changes to {file}, proposed {proposed.ToLocalTime():yyyy-MM-dd HH:mm}:"));
        foreach (var (mark, line) in changes) screen.Line(screen.Paint(Printable.Text($"{mark} {line}"), mark switch { '+' => Tone.Good, '-' => Tone.Bad, _ => Tone.Plain }));
    }

    // The service can write the proposal, and root applies it: the checks of the API are repeated.
    private static bool Check(Screen screen, SettingsFile settings, string text, bool isUnattended)
    {
        var result = settings.Check(text);
        if (result.Config is { } config)
        {
            var present = settings.Load().Config ?? settings.LoadEmpty();
            result = result with { Errors = [.. ProgramSettings.Changes(present, config), .. isUnattended ? settings.SystemChanges(present, config) : []] };
        }
        ConfigCommand.Print(screen, result);
        return result.Errors.Count == 0;
    }

    private static CommandException Outdated(SettingsFile settings) =>
        new(ExitCode.PlanOutdated, $"{settings.Path} was changed after the proposal was made; open the settings in the dashboard and save them again");
}
