using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Service;

/// <summary>Makes the service, or brings one that is there up to date. What is right already is left alone.</summary>
internal sealed class ServiceInstaller(CommandContext context, IProcessRunner runner, ServiceLayout layout, Screen screen, bool isDryRun)
{
    private readonly Systemd _systemd = new(runner, layout);
    private readonly ServiceAccount _account = new(runner, layout);

    /// <summary>Whether the machine is about to become a node of a cluster.</summary>
    public bool Joins { get; init; }

    /// <summary>Whether changes saved in the dashboard are applied by themselves; null to leave it as it is.</summary>
    public bool? AppliesChanges { get; init; }

    /// <summary>Installs, enables and starts.</summary>
    /// <param name="load">Reads the configuration of the service, or that text instead.</param>
    /// <param name="firstConfig">Text of a first configuration, used when none exists; null to start without jobs.</param>
    /// <param name="cancellation">Gives up between two steps.</param>
    /// <exception cref="CommandException">A requirement is missing, or a step failed.</exception>
    public async Task InstallAsync(Func<string?, ConfigResult> load, string? firstConfig, CancellationToken cancellation)
    {
        CheckCaller();
        var version = await _systemd.VersionAsync(cancellation);
        var hasConfig = File.Exists(layout.ConfigFile);
        if (await _account.ExistsAsync(cancellation)) Report($"System user {ServiceLayout.Account} already exists");
        else await DoAsync($"create system user {ServiceLayout.Account}", () => _account.MakeAsync(cancellation));
        if (firstConfig is not null && !hasConfig) await DoAsync($"write {layout.ConfigFile}", () => Write(firstConfig));
        await DoAsync($"restrict {Path.GetDirectoryName(layout.ConfigFile)} to root and the service", () => ShareConfigAsync(cancellation));
        var unwritten = isDryRun && !hasConfig ? firstConfig : null;
        if (unwritten is not null) screen.Text(unwritten);
        await AllowChangesAsync(cancellation);
        var unit = Unit(load(unwritten).Required, version);
        var isNew = !File.Exists(layout.UnitFile) || await File.ReadAllTextAsync(layout.UnitFile, cancellation) != unit;
        if (isNew) await DoAsync($"write {layout.UnitFile}", () => File.WriteAllTextAsync(layout.UnitFile, unit, cancellation));
        else Report($"{layout.UnitFile} is up to date");
        if (isDryRun) screen.Text(unit);
        await StartAsync(isNew, cancellation);
    }

    /// <summary>Writes the unit again and restarts the service, if the changed configuration needs other access than the unit allows.</summary>
    /// <param name="load">Reads the configuration of the service, or that text instead.</param>
    /// <param name="cancellation">Gives up between two steps.</param>
    /// <returns>False when the unit is right, or belongs to another program or configuration.</returns>
    /// <exception cref="CommandException">A step failed.</exception>
    public async Task<bool> UpdateAsync(Func<string?, ConfigResult> load, CancellationToken cancellation)
    {
        if (!context.IsRoot || !File.Exists(layout.UnitFile)) return false;
        var unit = await File.ReadAllTextAsync(layout.UnitFile, cancellation);
        var wanted = Unit(load(null).Required, await _systemd.VersionAsync(cancellation));
        if (unit == wanted || Start(unit) != Start(wanted)) return false;
        Report("The service needs other access than before: updating its unit and restarting it");
        await InstallAsync(load, null, cancellation);
        return true;

        static string? Start(string unit) => unit.Split('\n').FirstOrDefault(line => line.StartsWith("ExecStart=", StringComparison.Ordinal));
    }

    private string Unit(HoldfastConfig config, int systemdVersion) => UnitFile.Write(Needs(config, systemdVersion));

    private UnitNeeds Needs(HoldfastConfig config, int systemdVersion)
    {
        var needs = UnitNeeds.Of(config, context.Executable, layout, systemdVersion, Joins);
        return needs with { AppliesChanges = AppliesChanges ?? needs.AppliesChanges };
    }

    private async Task AllowChangesAsync(CancellationToken cancellation)
    {
        var isAllowed = File.Exists(layout.ApplyPathFile);
        if (AppliesChanges ?? isAllowed)
        {
            var (path, service) = (ApplyUnits.Path(layout), ApplyUnits.Service(context.Executable, layout));
            if (isAllowed && await File.ReadAllTextAsync(layout.ApplyPathFile, cancellation) == path && File.Exists(layout.ApplyFile) && await File.ReadAllTextAsync(layout.ApplyFile, cancellation) == service) return;
            await DoAsync($"write {layout.ApplyFile}, which applies changes saved in the dashboard", () => File.WriteAllTextAsync(layout.ApplyFile, service, cancellation));
            await DoAsync($"write {layout.ApplyPathFile}", () => File.WriteAllTextAsync(layout.ApplyPathFile, path, cancellation));
        }
        else if (isAllowed) await ApplyUnits.RemoveAsync(layout, _systemd, DoAsync, cancellation);
    }

    private void CheckCaller()
    {
        if (!context.IsRoot && !isDryRun) throw new CommandException(ExitCode.Failed, "root is required: sudo holdfast service install");
        if (Path.GetFileNameWithoutExtension(context.Executable) == "dotnet") throw new CommandException(ExitCode.Failed, "cannot install a service that runs through 'dotnet': use the 'holdfast' program");
        // A build of several files is as safe as each of them.
        string[] parts = [context.Executable, .. Directory.EnumerateFiles(Path.GetDirectoryName(context.Executable)!, "*.dll")];
        if (parts.Select(DaemonFacade.Distrust).FirstOrDefault(problem => problem is not null) is not { } problem) return;
        throw new CommandException(ExitCode.Failed, [$"unsafe program location, other users can replace the file: {problem}", "move it to a directory that only root can write to, such as /usr/local/bin, and install from there"]);
    }

    private Task Write(string text)
    {
        ConfigInit.Save(layout.ConfigFile, text);
        return Task.CompletedTask;
    }

    private async Task ShareConfigAsync(CancellationToken cancellation)
    {
        var directory = Path.GetDirectoryName(layout.ConfigFile)!;
        if (!File.Exists(layout.ConfigFile))
        {
            Directory.CreateDirectory(directory);
            await ProgramAsync("chown", [$"root:{ServiceLayout.Account}", directory], cancellation);
            await ProgramAsync("chmod", ["0750", directory], cancellation);
            return;
        }
        await ProgramAsync("chown", [$"root:{ServiceLayout.Account}", directory, layout.ConfigFile], cancellation);
        await ProgramAsync("chmod", ["0750", directory], cancellation);
        await ProgramAsync("chmod", ["0640", layout.ConfigFile], cancellation);
    }

    private async Task StartAsync(bool isNew, CancellationToken cancellation)
    {
        if (!_systemd.IsRunning)
        {
            await DoAsync($"enable {ServiceLayout.Unit}", () => _systemd.AskAsync(["enable", ServiceLayout.Unit], cancellation));
            screen.Line("systemd is not running: the service starts at the next boot");
            return;
        }
        await DoAsync("reload systemd units", () => _systemd.AskAsync(["daemon-reload"], cancellation));
        await DoAsync($"enable {ServiceLayout.Unit}", () => _systemd.AskAsync(["enable", "--quiet", ServiceLayout.Unit], cancellation));
        await DoAsync($"start {ServiceLayout.Unit}", () => _systemd.AskAsync([isNew ? "restart" : "start", ServiceLayout.Unit], cancellation));
        if (!isNew) await ReloadAsync(cancellation);
        if (AppliesChanges ?? File.Exists(layout.ApplyPathFile))
            await DoAsync($"start {Path.GetFileName(layout.ApplyPathFile)}", () => _systemd.AskAsync(["enable", "--now", "--quiet", Path.GetFileName(layout.ApplyPathFile)], cancellation));
        if (!isDryRun) screen.Line("Show its status with 'holdfast service status', and its log with 'journalctl -u holdfast'");
    }

    // A reload waits for current runs, which can take hours. systemd completes it after this timeout too.
    private async Task ReloadAsync(CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(TimeSpan.FromSeconds(15));
        try
        {
            await DoAsync("apply the configuration", () => _systemd.AskAsync(["reload", ServiceLayout.Unit], patience.Token));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            screen.Line("The service keeps its previous configuration until its current runs have ended");
        }
    }

    private async Task ProgramAsync(string program, IReadOnlyList<string> arguments, CancellationToken cancellation)
    {
        var answer = await runner.RunAsync(program, arguments, cancellation);
        if (answer?.ExitCode != 0) throw new CommandException(ExitCode.Failed, $"{program} {string.Join(' ', arguments)} failed: {answer?.Error.Trim() ?? "program not found"}");
    }

    private async Task DoAsync(string what, Func<Task> step)
    {
        if (!isDryRun) await step();
        Report(isDryRun ? $"Would {what}" : $"Done: {what}");
    }

    private void Report(string text) => screen.Line(Printable.Text(text));
}
