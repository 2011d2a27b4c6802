using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>Something on this machine that still keeps the data in the old way, beside Holdfast.</summary>
/// <param name="Name">The unit, the crontab or the script.</param>
/// <param name="State">What it is and does, in a sentence.</param>
/// <param name="Disable">The command that disables it.</param>
/// <param name="Enable">The command that enables it again; null for a process, which ends.</param>
public sealed record LegacySync(string Name, string State, string Disable, string? Enable)
{
    /// <summary>Whether it works, or will by itself; otherwise it starts when somebody types its name.</summary>
    public bool IsActive { get; init; } = true;
}

/// <summary>
/// Finds what still copies with <c>rsync --delete</c> into places that Holdfast keeps: units and timers that are enabled or running, entries of
/// crontabs, and scripts at work. Both at once undo each other's work, and the old way deletes what it does not know.
/// </summary>
/// <param name="machine">The files of the machine.</param>
public sealed class LegacySyncFinder(IMachineFiles machine)
{
    private const string Mark = "# disabled: ";
    private const string AdministratorUnits = "/etc/systemd/system";
    private static readonly string[] UnitDirectories = [AdministratorUnits, "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];
    private static readonly string[] SystemTables = ["/etc/crontab", "/etc/anacrontab", "/etc/rc.local"];
    private static readonly string[] UserTables = ["/var/spool/cron/crontabs", "/var/spool/cron"];
    private static readonly string[] Periods = ["/etc/cron.hourly", "/etc/cron.daily", "/etc/cron.weekly", "/etc/cron.monthly"];
    private static readonly string[] Shells = ["bash", "sh", "dash", "ksh", "zsh"];

    /// <summary>Everything that is active.</summary>
    /// <param name="destinations">Directories that jobs keep.</param>
    public IReadOnlyList<LegacySync> Find(IReadOnlyCollection<string> destinations) => [.. FindStartable(destinations).Where(one => one.IsActive)];

    /// <summary>Everything that is active, and disabled units, which a <c>systemctl restart</c> out of habit starts again.</summary>
    /// <param name="destinations">Directories that jobs keep.</param>
    public IReadOnlyList<LegacySync> FindStartable(IReadOnlyCollection<string> destinations)
    {
        var running = Running();
        var units = Units(destinations, running);
        return [.. units, .. Tables(destinations), .. Scripts(running.Where(process => units.All(unit => unit.Name != process.Unit)))];
    }

    private List<LegacySync> Units(IReadOnlyCollection<string> destinations, IReadOnlyList<(string Id, string Script, string Unit)> running)
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal);
        // A unit in a directory that comes first hides others of its name.
        foreach (var directory in UnitDirectories)
            foreach (var name in machine.List(directory).Where(name => name.EndsWith(".service", StringComparison.Ordinal) || name.EndsWith(".timer", StringComparison.Ordinal)))
                if (!files.ContainsKey(name)) files[name] = machine.Read($"{directory}/{name}") ?? "";
        var enabled = UnitDirectories
            .SelectMany(directory => machine.List(directory).Where(name => name.EndsWith(".wants", StringComparison.Ordinal) || name.EndsWith(".requires", StringComparison.Ordinal)).SelectMany(name => machine.List($"{directory}/{name}")))
            .ToHashSet(StringComparer.Ordinal);
        var found = new List<LegacySync>();
        foreach (var (name, text) in files.Where(file => file.Key.EndsWith(".service", StringComparison.Ordinal)).OrderBy(file => file.Key, StringComparer.Ordinal))
        {
            var command = Lines(text).Where(line => line.StartsWith("Exec", StringComparison.Ordinal)).Select(line => LegacyCommand.Find(line, destinations)).FirstOrDefault(one => one is not null);
            if (command is null) continue;
            var timers = files.Where(file => enabled.Contains(file.Key) && Starts(file.Key, file.Value, name)).Select(file => file.Key).Order(StringComparer.Ordinal).ToArray();
            string[] states = [.. enabled.Contains(name) ? ["enabled"] : Array.Empty<string>(), .. timers.Select(timer => $"started by {timer}"), .. running.Any(process => process.Unit == name) ? ["running"] : Array.Empty<string>()];
            var (unit, file) = (ShellWord.Of(name), machine.List(AdministratorUnits).Contains(name) ? ShellWord.Of($"{AdministratorUnits}/{name}") : null);
            var wanted = string.Join(' ', (enabled.Contains(name) ? [.. timers, name] : timers).Select(ShellWord.Of));
            var start = wanted.Length > 0 ? $"systemctl enable --now {wanted}" : states.Length > 0 ? $"systemctl daemon-reload; systemctl start {unit}" : "systemctl daemon-reload";
            found.Add(new LegacySync(name, $"the systemd unit {name} ({(states.Length > 0 ? string.Join(", ", states) : "disabled")}) {command.Does}",
                $"systemctl disable --now {string.Join(' ', timers.Append(name).Select(ShellWord.Of))}; {Mask(unit, file)}", $"{Unmask(unit, file)}; {start}") { IsActive = states.Length > 0 });
        }
        return found;
    }

    // A disabled unit still starts by its name. systemctl masks none whose file is in the administrator's directory, so that is renamed first.
    private static string Mask(string unit, string? file) => file is null ? $"systemctl mask {unit}" : $"mv {file} {file}.disabled; systemctl mask {unit}";

    private static string Unmask(string unit, string? file) => file is null ? $"systemctl unmask {unit}" : $"systemctl unmask {unit}; mv {file}.disabled {file}";

    private static bool Starts(string timer, string text, string service) => timer.EndsWith(".timer", StringComparison.Ordinal)
        && (Lines(text).FirstOrDefault(line => line.StartsWith("Unit=", StringComparison.Ordinal)) is { } unit ? unit[5..].Trim() == service : Path.ChangeExtension(timer, ".service") == service);

    private IEnumerable<LegacySync> Tables(IReadOnlyCollection<string> destinations)
    {
        foreach (var file in SystemTables.Concat(machine.List("/etc/cron.d").Select(name => $"/etc/cron.d/{name}")))
            foreach (var command in Commands(file, destinations))
                yield return new LegacySync(file, $"an entry in {file} {command.Does}", $"sed -i {Comment(command)} {ShellWord.Of(file)}", $"sed -i {Uncomment(command)} {ShellWord.Of(file)}");
        foreach (var directory in UserTables)
        {
            foreach (var user in machine.List(directory))
                foreach (var command in Commands($"{directory}/{user}", destinations))
                    yield return new LegacySync($"crontab of {user}", $"an entry in the crontab of {user} {command.Does}", Crontab(user, Comment(command)), Crontab(user, Uncomment(command)));
        }
        foreach (var file in Periods.SelectMany(directory => machine.List(directory).Select(name => $"{directory}/{name}")).Where(machine.IsExecutable))
            if (Commands(file, destinations).FirstOrDefault() is { } command) yield return new LegacySync(file, $"{file} {command.Does}", $"chmod a-x {ShellWord.Of(file)}", $"chmod a+x {ShellWord.Of(file)}");
    }

    // Entries with the same text are commented out by the same command.
    private IEnumerable<LegacyCommand> Commands(string file, IReadOnlyCollection<string> destinations) =>
        machine.Read(file) is { } text ? Lines(text).Select(line => LegacyCommand.Find(line, destinations)).OfType<LegacyCommand>().DistinctBy(command => command.Text) : [];

    private static string Crontab(string user, string edit) => $"crontab -u {ShellWord.Of(user)} -l | sed {edit} | crontab -u {ShellWord.Of(user)} -";

    private static string Comment(LegacyCommand command) => ShellWord.Of($"{Lines(command)}s/^[^#]/{Mark}&/");

    // Only what was disabled this way: other comments may name the same script.
    private static string Uncomment(LegacyCommand command) => ShellWord.Of($"{Lines(command)}s/^{Mark}//");

    private static string Lines(LegacyCommand command) => $"/{string.Concat(command.Text.Select(c => c is '/' or '\\' or '.' or '*' or '[' or ']' or '^' or '$' ? $"\\{c}" : $"{c}"))}/";

    private static IEnumerable<LegacySync> Scripts(IEnumerable<(string Id, string Script, string Unit)> running) => running
        .GroupBy(process => process.Script, StringComparer.Ordinal)
        .Select(script => new LegacySync(script.Key, $"{script.Key} is running (process {string.Join(", ", script.Select(process => process.Id))})", $"kill {string.Join(' ', script.Select(process => process.Id))}", null));

    private List<(string Id, string Script, string Unit)> Running()
    {
        var found = new List<(string Id, string Script, string Unit)>();
        foreach (var id in machine.List("/proc").Where(name => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out _)))
        {
            var words = machine.Read($"/proc/{id}/cmdline")?.Split('\0', StringSplitOptions.RemoveEmptyEntries) ?? [];
            // Whoever edits or reads a script names it too; only a shell runs it.
            var script = words.Length > 0 && Shells.Contains(Path.GetFileName(words[0]).TrimStart('-')) ? words.Skip(1).FirstOrDefault(word => word[0] != '-') : words.FirstOrDefault();
            if (script is null || LegacyCommand.ScriptOf(script) is null) continue;
            var unit = machine.Read($"/proc/{id}/cgroup")?.Split('/', '\n').LastOrDefault(part => part.EndsWith(".service", StringComparison.Ordinal));
            found.Add((id, script, unit ?? ""));
        }
        return found;
    }

    private static string[] Lines(string text) => text.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
