using System.Globalization;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>What is asked of an import of <c>data-sync.conf</c>.</summary>
public sealed record DataSyncRequest
{
    /// <summary>The old file.</summary>
    public required string File { get; init; }

    /// <summary>Its text.</summary>
    public required string Text { get; init; }

    /// <summary>The tree that is kept right; null to find it beside the file.</summary>
    public string? From { get; init; }

    /// <summary>The legacy tree; null for the one the old script used.</summary>
    public string? To { get; init; }

    /// <summary>The directories that the old scripts write to.</summary>
    public IReadOnlyList<string> Destinations => [To ?? DataSyncImport.LegacyTree];

    /// <summary>The owner; null to take the tree's own.</summary>
    public string? Owner { get; init; }

    /// <summary>Asks the user for what was not found; null, or an answer of null, when there is nobody to ask.</summary>
    public Func<string, string?>? Ask { get; init; }

    /// <summary>Asks for a password without showing it.</summary>
    public Func<string, string?>? AskHidden { get; init; }

    /// <summary>The file for the password of a mail account, which the caller saves.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The file for the new configuration; null if that is not known.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>Holdfast's state directory; null if that is not known.</summary>
    public string? StateDirectory { get; init; }

    /// <summary>The value of <c>DOCKER_HOST</c>; null if it is not set.</summary>
    public string? DockerHost { get; init; }

    /// <summary>The containers of this machine; null if no runtime has listed them.</summary>
    public IReadOnlyList<Container>? Containers { get; init; }

    /// <summary>Their volumes.</summary>
    public IReadOnlyList<ContainerVolume> Volumes { get; init; } = [];

    /// <summary>Looks at paths.</summary>
    public IPathResolver Paths { get; init; } = new SystemPathResolver();

    /// <summary>Looks up names.</summary>
    public IAccounts Accounts { get; init; } = new SystemAccounts();

    /// <summary>Reads the platform's environment file.</summary>
    public IMachineFiles Machine { get; init; } = new MachineFiles();

    /// <summary>Finds what of the old system is still active.</summary>
    public LegacySyncFinder LegacySync { get; init; } = new(new MachineFiles());
}

/// <summary>What came of an import.</summary>
/// <param name="Yaml">The new configuration; null when something was missing.</param>
/// <param name="Lines">What became of each line, in order.</param>
/// <param name="Errors">What was missing.</param>
public sealed record DataSyncResult(string? Yaml, IReadOnlyList<ImportedLine> Lines, IReadOnlyList<ConfigError> Errors)
{
    /// <summary>Directories of stores that do not exist yet.</summary>
    public IReadOnlyList<string> NewDirectories { get; init; } = [];

    /// <summary>The password that belongs into <see cref="DataSyncRequest.PasswordFile"/>; null for none.</summary>
    public string? MailPassword { get; init; }

    /// <summary>Number of old scripts, units and cron entries that are still active, or start when somebody types their name.</summary>
    public int Active { get; init; }
}

/// <summary>Carries a <c>data-sync.conf</c> over to a configuration that does what the old script did, and no more.</summary>
public static class DataSyncImport
{
    internal const string LegacyTree = "/opt/ai-lab-data/shared";

    /// <summary>Imports with the containers that run on this machine, which may be of several compose files.</summary>
    public static async Task<DataSyncResult> ImportAsync(DataSyncRequest request, CancellationToken cancellation)
    {
        if (LabFiles.FindSocket(request) is not { } socket) return Import(request);
        try
        {
            using var api = new ContainerApi(socket, TimeSpan.FromSeconds(30), TimeProvider.System);
            var containers = await api.ListAsync(cancellation);
            return Import(request with { Containers = containers, Volumes = await api.ListVolumesAsync(cancellation) });
        }
        catch (EnvironmentException e)
        {
            var (result, message) = (Import(request), $"not known which running containers need a backup: {e.Message}");
            return result with { Lines = [.. result.Lines, new ImportedLine(0, "", message, true)] };
        }
    }

    /// <summary>Reads the old file, finds the trees, and writes the new configuration as text.</summary>
    public static DataSyncResult Import(DataSyncRequest request)
    {
        var lines = new List<ImportedLine>();
        var errors = new List<ConfigError>();
        var here = Path.GetDirectoryName(Path.GetFullPath(request.File)) ?? "/";
        var settings = new DataSyncSettings(DataSyncConf.Read(request.Text), lines, here);
        if (lines.Count == 0) lines.Add(new ImportedLine(0, "", "the file contains no settings; the old defaults are used", true));
        var old = request.LegacySync.FindStartable(request.Destinations);
        foreach (var sync in old)
        {
            var state = sync.IsActive ? $"still active: {sync.State}" : $"'systemctl restart' would start {sync.State}";
            lines.Add(new ImportedLine(0, "", $"{state}; it deletes files that exist only in the copy. Disable it before you start Holdfast: {sync.Disable}", true));
        }
        var shared = Path.Combine(here, "ai-lab-data", "shared");
        var from = Directory(request, request.From, shared, "Which directory holds the shared data?");
        if (from is null) errors.Add(new ConfigError(new Origin(OriginKind.File, request.File), "", $"no directory {shared}", "the directory of the old script", "pass it with --from"));
        if (from is null) return new DataSyncResult(null, lines, errors);
        // Machines that were set up later have no environments that read the legacy directory, and never had one.
        var to = settings.Legacy ? Directory(request, request.To, LegacyTree, "Which directory is the legacy copy? Leave empty for none") : null;
        if (settings.Legacy && to is null) settings.LeaveOutLegacy($"{LegacyTree} does not exist; if the copy is elsewhere, pass it with --to");
        if (to is not null && IsSame(request.Paths.Resolve(from), request.Paths.Resolve(to)))
        {
            settings.LeaveOutLegacy($"{to} is the same directory as {from}");
            to = null;
        }
        var owner = Owner(request, from, lines);
        if (to is not null) lines.Add(new ImportedLine(0, "", "files changed in the legacy directory are kept and reported; to overwrite them as before, set 'conflict: overwrite' (moved to trash)"));
        var reports = Path.Combine(here, "ai-lab-data", "admin");
        var hasReports = request.Paths.Resolve(reports).End is { Kind: PathStepKind.Directory };
        if (hasReports) lines.Add(new ImportedLine(0, "", $"daily reports are written to {reports} and kept for 7 days, as before"));
        var lab = LabFiles.Find(here, from, request);
        // Beside other backups in that directory, which are left alone.
        var backups = lab?.Backups is { } place ? Path.Combine(place, "users") : null;
        if (lab is not null) ReportPlatform(lab, settings, backups, lines);
        var rest = lab is null ? null : new PlatformBackup(request, lab, lines);
        if (settings.Cleanup && !DataSyncYaml.HasOrphans(lab)) lines.Add(new ImportedLine(0, "", "data of deleted users is kept, because nothing here tells which users exist; see docs/guides/environments.md", true));
        var mail = lab is null ? null : LabMail.Find(request, lab, (text, needsALook) => lines.Add(new ImportedLine(0, "", text, needsALook)));
        var plan = new DataSyncPlan(request.File, settings, from) { Legacy = to, Owner = owner, Reports = hasReports ? reports : null, Lab = lab, Backups = backups, Mail = mail };
        plan = plan with { Rest = rest };
        return new DataSyncResult(DataSyncYaml.Write(plan), lines, errors)
        {
            Active = old.Count,
            MailPassword = mail?.Password,
            NewDirectories = [.. new[] { DataSyncYaml.HasOrphans(lab) ? lab!.Attic : null, backups, rest?.Destination }.OfType<string>().Where(directory => request.Paths.Resolve(directory).End is null)],
        };
    }

    /// <summary>Disables what of the old system is still active, or starts when somebody types its name.</summary>
    /// <returns>What became of each, with the command that enables it again.</returns>
    public static async Task<IReadOnlyList<ImportedLine>> DisableAsync(DataSyncRequest request, CancellationToken cancellation)
    {
        var results = await new LegacySyncSwitch(request.LegacySync, TimeProvider.System).DisableAsync(request.Destinations, cancellation);
        return [.. results.Select(result => result.Problem is { } problem
            ? new ImportedLine(0, "", $"not disabled: {result.Sync.State}: {problem}. Disable it with: {result.Sync.Disable}", true)
            : new ImportedLine(0, "", $"disabled: {result.Sync.State}{(result.Sync.Enable is { } enable ? $". To enable it again: {enable}" : "")}"))];
    }

    private static void ReportPlatform(LabFiles lab, DataSyncSettings settings, string? backups, List<ImportedLine> lines)
    {
        Add($"owners and modes are set for each part of {lab.Data}: users 1000:100, everything else as the platform needs it");
        if (DataSyncYaml.HasOrphans(lab)) Add($"job 'orphans' {(settings.Cleanup ? $"backs up directories of deleted users to {lab.Attic}, verifies the copies and removes the directories" : "reports directories of deleted users")}. Users with a stopped environment are not deleted");
        else Add("no job 'orphans': there is neither a container runtime nor a resource_tracking.json to tell which users exist", true);
        if (backups is not null) Add($"job 'backup-users' backs up {lab.Users} to {backups} every night; the old job packed an empty directory", true);
        else Add($"{lab.Users} is not backed up: BACKUP_PATH is not set or does not exist. The configuration shows how to add a backup", true);
        if (lab.NamedData is { } named && Path.TrimEndingDirectorySeparator(named) != lab.Data) Add($"HOST_DATA_PATH is {named}, but the backend uses {lab.Data}: 'holdfast doctor' shows what disagrees, 'holdfast migrate' merges the data", true);

        void Add(string text, bool needsALook = false) => lines.Add(new ImportedLine(0, "", text, needsALook));
    }

    private static string? Directory(DataSyncRequest request, string? named, string usual, string question)
    {
        if (named is not null) return Path.GetFullPath(named);
        if (request.Paths.Resolve(usual).End is { Kind: PathStepKind.Directory }) return usual;
        return request.Ask?.Invoke($"{question} ({usual} does not exist)") is { Length: > 0 } answer ? Path.GetFullPath(answer) : null;
    }

    private static string? Owner(DataSyncRequest request, string from, List<ImportedLine> lines)
    {
        if (request.Owner is not null) return request.Owner;
        if (request.Paths.Resolve(from).End is { Uid: not 0 } tree)
        {
            // Numbers: the same number has another name, or none, on other machines and in containers.
            var owner = string.Create(CultureInfo.InvariantCulture, $"{tree.Uid}:{tree.Gid}");
            var names = request.Accounts.UserName(tree.Uid) is { } user && request.Accounts.GroupName(tree.Gid) is { } group ? $" ({user}:{group})" : "";
            lines.Add(new ImportedLine(0, "", $"owner: {owner}{names}, the current owner of {from}; use --owner to change it", true));
            return owner;
        }
        // To give people's files to root because somebody once made the directory as root would lock them out.
        if (request.Ask?.Invoke($"Owner of the files in {from}? (such as labuser:docker)") is { Length: > 0 } answer) return answer;
        lines.Add(new ImportedLine(0, "", $"owners are not changed: {from} is owned by root or does not exist; use --owner to set one", true));
        return null;
    }

    private static bool IsSame(ResolvedPath left, ResolvedPath right) =>
        left.Path == right.Path || (left.End is { } one && right.End is { } other && one.Device == other.Device && one.Inode == other.Inode);
}
