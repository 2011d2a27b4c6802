using System.CommandLine;
using System.Net;
using System.Net.NetworkInformation;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Legacy;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Legacy.DriveBackup;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Formatting;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast import FILE</c>: converts the configuration of an older system, and reports the result of each line.</summary>
internal static class ImportCommand
{
    private const string Imported = ".imported";

    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var file = new Argument<string>("file") { Description = "A data-sync.conf, the config.yaml of a Drive-to-S3 backup, or the distributed_hosts.yaml of a cluster." };
        var from = new Option<string?>("--from") { Description = "Shared directory. Default: the one next to the file.", HelpName = "DIR" };
        var to = new Option<string?>("--to") { Description = "Legacy directory. Default: the one the old script used.", HelpName = "DIR" };
        var owner = new Option<string?>("--owner") { Description = "Owner of all files. Default: the current owner of the shared directory.", HelpName = "USER:GROUP" };
        var account = new Option<string?>("--account") { Description = "Google account whose Drive is backed up (config.yaml only).", HelpName = "ADDRESS" };
        var node = new Option<string?>("--node") { Description = "Host to configure (distributed_hosts.yaml only). Default: this machine, or else the coordinator.", HelpName = "NAME" };
        var others = new Option<string?>("--others") { Description = "How to get the data of other hosts (distributed_hosts.yaml only): read them over SSH (ssh), or wait until they run Holdfast (join). Default: ssh on the coordinator.", HelpName = "ssh|join" };
        others.AcceptOnlyFromAmong("ssh", "join");
        var disable = new Option<bool>("--disable-old") { Description = "Disable old scripts, units and cron entries that are still active (data-sync.conf), or replace the old sync_state.db by a link to the new one (config.yaml)." };
        var dryRun = GlobalOptions.DryRun();
        var command = new Command("import", "Convert the configuration of an older system.") { file, from, to, owner, account, node, others, disable, dryRun };
        command.SetAction(async (parse, cancellation) =>
        {
            var (screen, path) = (globals.Screen(parse), globals.Context.FullPath(parse.GetRequiredValue(file)));
            if (HostsImport.Recognizes(ForeignFileReader.Read(path))) return (int)Hosts(globals, parse, path, parse.GetValue(node), parse.GetValue(others) is { } how ? how == "ssh" : null, parse.GetValue(dryRun));
            return (int)(IsYaml(path) ? await BackupAsync(globals, parse, path, parse.GetValue(account), parse.GetValue(disable), parse.GetValue(dryRun), cancellation)
                : await DataSyncAsync(globals, parse, new DataSyncRequest
                {
                    File = path,
                    Text = ForeignFileReader.Read(path),
                    From = FullPath(globals.Context, parse.GetValue(from)),
                    To = FullPath(globals.Context, parse.GetValue(to)),
                    Owner = parse.GetValue(owner),
                    Ask = question => screen.Ask(question),
                    AskHidden = screen.AskHidden,
                    PasswordFile = globals.Daemon(parse).SaveMailPassword("", isDryRun: true),
                    ConfigFile = globals.Daemon(parse).NewConfigFile,
                    StateDirectory = globals.Daemon(parse).StateDirectory,
                    DockerHost = globals.Context.Environment.GetValueOrDefault("DOCKER_HOST"),
                    Machine = globals.Context.Machine,
                    LegacySync = new LegacySyncFinder(globals.Context.Machine),
                }, parse.GetValue(disable), parse.GetValue(dryRun), cancellation));
        });
        return command;
    }

    private static async Task<ExitCode> DataSyncAsync(GlobalOptions globals, ParseResult parse, DataSyncRequest request, bool disables, bool isDryRun, CancellationToken cancellation)
    {
        var result = await DataSyncImport.ImportAsync(request, cancellation);
        if (disables && !isDryRun && IsImported(globals.Daemon(parse), result.Yaml))
        {
            globals.Screen(parse).Note(Printable.Text($"{globals.Daemon(parse).NewConfigFile} was imported before and is not changed"));
            return await DisableAsync(globals.Screen(parse), request, cancellation);
        }
        if (result.MailPassword is { } password && !isDryRun)
        {
            ConfigInit.CheckFree(globals.Daemon(parse).NewConfigFile);
            globals.Daemon(parse).SaveMailPassword(password, isDryRun);
        }
        var code = Save(globals, parse, result.Yaml, result.Lines, result.Errors, isDryRun);
        if (code != ExitCode.Done || isDryRun) return code;
        // Backups of private files are for nobody else.
        foreach (var directory in result.NewDirectories) CreatePrivate(directory);
        if (result.Active == 0) return code;
        if (!disables && globals.Screen(parse).Ask("Disable the old programs? (yes/no)") is not ("yes" or "y")) return code;
        return await DisableAsync(globals.Screen(parse), request, cancellation);
    }

    // Without jobs that keep the same data, nothing would replace the old programs.
    private static bool IsImported(DaemonFacade daemon, string? yaml)
    {
        if (yaml is null || !File.Exists(daemon.NewConfigFile)) return false;
        if (daemon.Load(daemon.NewConfigFile, null).Config is not { Jobs.Count: > 0 } present || daemon.Load(daemon.NewConfigFile, yaml).Config is not { } imported) return false;
        return imported.Stores.Select(store => store.Path).OfType<string>().Intersect(present.Stores.Select(store => store.Path), StringComparer.Ordinal).Any();
    }

    private static async Task<ExitCode> DisableAsync(Screen screen, DataSyncRequest request, CancellationToken cancellation)
    {
        var lines = await DataSyncImport.DisableAsync(request, cancellation);
        foreach (var line in lines) Print(screen, line);
        return lines.Any(line => line.NeedsALook) ? ExitCode.Failed : ExitCode.Done;
    }

    private static ExitCode Hosts(GlobalOptions globals, ParseResult parse, string path, string? node, bool? readsOthers, bool isDryRun)
    {
        var result = HostsImport.Import(new HostsRequest { File = path, Text = ForeignFileReader.Read(path), Node = node, ReadsOthers = readsOthers, Names = [.. MachineNames()] });
        var code = Save(globals, parse, result.Yaml, result.Lines, result.Errors, isDryRun);
        if (code != ExitCode.Done || isDryRun) return code;
        foreach (var directory in result.NewDirectories) CreatePrivate(directory);
        foreach (var directory in result.NewSetDirectories) Directory.CreateDirectory(directory);
        return code;
    }

    // Its name with and without the domain, and the addresses of its network interfaces.
    private static IEnumerable<string> MachineNames() =>
        new[] { Environment.MachineName, Environment.MachineName.Split('.')[0] }.Concat(NetworkInterface.GetAllNetworkInterfaces().SelectMany(network => network.GetIPProperties().UnicastAddresses)
            .Select(address => address.Address).Where(address => !IPAddress.IsLoopback(address)).Select(address => address.ToString()));

    // The .env and the sync_state.db are next to the config.yaml.
    private static async Task<ExitCode> BackupAsync(GlobalOptions globals, ParseResult parse, string path, string? account, bool disables, bool isDryRun, CancellationToken cancellation)
    {
        var (daemon, screen, directory) = (globals.Daemon(parse), globals.Screen(parse), Path.GetDirectoryName(path)!);
        var (environment, records) = (Path.Combine(directory, ".env"), Path.Combine(directory, DaemonFacade.SyncStateFile));
        // After --disable-old, the old records have another name.
        if (new FileInfo(records).LinkTarget is not null && File.Exists(records + Imported)) records += Imported;
        var request = new BackupRequest
        {
            File = path,
            Text = ForeignFileReader.Read(path),
            Environment = File.Exists(environment) ? ForeignFileReader.Read(environment) : null,
            SyncState = File.Exists(records) ? records : null,
            Secrets = Path.Combine(Path.GetDirectoryName(daemon.NewConfigFile)!, "secrets"),
            Account = account,
        };
        var result = BackupImport.Import(request);
        var secrets = result.Secrets.Where(secret => !IsSaved(secret)).ToArray();
        var present = !isDryRun && result.Yaml is not null && File.Exists(daemon.NewConfigFile) ? daemon.Settings.Read() : null;
        if (present is not null && present == result.Yaml)
        {
            screen.Note(Printable.Text($"{daemon.NewConfigFile} was imported before and is not changed"));
            LinkRecords(screen, daemon, records, disables);
            return ExitCode.Done;
        }
        // What an import without the chosen folders made is replaced, unless somebody changed it.
        if (present is not null && present != BackupImport.Import(request with { SyncState = null }).Yaml)
            throw new CommandException(ExitCode.Usage, [$"{daemon.NewConfigFile} already exists, and is not what an earlier import of this file created", "rename it, then import again"]);
        var code = Save(globals, parse, result.Yaml, result.Lines, result.Errors, isDryRun, present);
        if (code != ExitCode.Done || isDryRun) return code;
        foreach (var secret in secrets) Save(secret);
        if (!File.Exists(records)) return code;
        var (files, lines) = await daemon.ImportSyncStateAsync(records, result.Jobs, cancellation);
        screen.Note(Printable.Text($"Imported {HumanFormat.Of(files, "file record")} and {HumanFormat.Of(lines, "log line")} from {records}. The first run recognizes the files already in the buckets."));
        LinkRecords(screen, daemon, records, disables);
        return code;
    }

    // Queries in the old directory would get stale answers. Only the user knows whether the old program still needs its file.
    private static void LinkRecords(Screen screen, DaemonFacade daemon, string old, bool isWanted)
    {
        var current = daemon.SyncStatePath;
        if (old.EndsWith(Imported, StringComparison.Ordinal) || !File.Exists(old) || DaemonFacade.Resolve(old) == DaemonFacade.Resolve(current)) return;
        if (!isWanted && screen.Ask($"Is the old program stopped for good? Then {old} becomes a link to the current records. (yes/no)") is not ("yes" or "y"))
        {
            screen.Note(Printable.Text($"{old} is no longer updated; the current records are in {current}. When the old program is stopped, import again with --disable-old to link them."));
            return;
        }
        // Its last changes are in these files.
        if (File.Exists($"{old}-wal") || File.Exists($"{old}-journal"))
            throw new CommandException(ExitCode.Failed, $"{old} is open, or was not closed: stop the old program, run 'sqlite3 {DaemonFacade.Quote(old)} .tables', and import again");
        File.Move(old, old + Imported);
        File.CreateSymbolicLink(old, current);
        screen.Note(Printable.Text($"{old} is now a link to {current}; the old file is {old}{Imported}"));
    }

    private static ExitCode Save(GlobalOptions globals, ParseResult parse, string? yaml, IReadOnlyList<ImportedLine> lines, IReadOnlyList<ConfigError> errors, bool isDryRun, string? replaced = null)
    {
        foreach (var line in lines) Print(globals.Screen(parse), line);
        return yaml is null ? throw new ConfigException(errors) : InitCommand.Save(globals, parse, yaml, isDryRun, replaced, isImport: true);
    }

    // By an earlier import. A file with another secret is not overwritten.
    private static bool IsSaved(ImportedSecret secret)
    {
        if (!Path.Exists(secret.Path)) return false;
        return File.ReadAllText(secret.Path) == secret.Text ? true : throw new CommandException(ExitCode.Usage, $"{secret.Path} already exists with another content: remove it first");
    }

    // Each secret gets a file and a directory that only the owner can read.
    private static void Save(ImportedSecret secret)
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        CreatePrivate(Path.GetDirectoryName(secret.Path)!);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = Owner;
        using var writer = new StreamWriter(secret.Path, options);
        writer.Write(secret.Text);
    }

    private static void CreatePrivate(string directory)
    {
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(directory);
        else Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private static string? FullPath(CommandContext context, string? path) => path is null ? null : context.FullPath(path);

    private static bool IsYaml(string file) => file.EndsWith(".yaml", StringComparison.OrdinalIgnoreCase) || file.EndsWith(".yml", StringComparison.OrdinalIgnoreCase);

    private static void Print(Screen screen, ImportedLine line)
    {
        if (screen.IsJson)
        {
            screen.Json(json =>
            {
                json.WriteStartObject();
                json.WriteNumber("line", line.Line);
                json.WriteString("text", line.Text);
                json.WriteString("became", line.Became);
                json.WriteBoolean("needs_a_look", line.NeedsALook);
                if (line.OtherLine > 0) json.WriteNumber("other_line", line.OtherLine);
                json.WriteEndObject();
            });
            return;
        }
        var text = line.OtherLine > 0 ? $"{line.Text}: {line.Became}" : line.Line > 0 ? $"line {line.Line}: {line.Text}: {line.Became}" : line.Became;
        screen.Note(line.NeedsALook ? $"check: {Printable.Text(text)}" : Printable.Text(text));
    }
}
