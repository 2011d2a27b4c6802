using System.Collections.Concurrent;
using System.Globalization;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Environments;

/// <summary>A directory that an environment sees, with the store it belongs to.</summary>
/// <param name="Mount">The mount.</param>
/// <param name="Directory">The directory in the store.</param>
internal sealed record StoreMount(EnvironmentMount Mount, StoreDirectory Directory);

/// <summary>What an environment can open.</summary>
/// <param name="Who">As whom it opens files; null when that is not known.</param>
/// <param name="Unknown">Why the access is not known; null when it is.</param>
/// <param name="Problems">What it cannot open as it should.</param>
internal sealed record AccessResult(ProcessIdentity? Who, string? Unknown, IReadOnlyList<AccessProblemRow> Problems);

/// <summary>Tests whether running containers can read and write the directories of stores that they mount: by owners, modes and access control lists, and where configured by reading inside them.</summary>
/// <param name="config">The configuration.</param>
/// <param name="sources">Opens the container runtime.</param>
/// <param name="machine">Reads <c>/proc</c>.</param>
/// <param name="most">Number of entries to look at in each directory.</param>
internal sealed class EnvironmentAccess(HoldfastConfig config, EnvironmentSources sources, IMachineFiles machine, int most)
{
    private const int NotExecutable = 126;
    private const int NotFound = 127;

    // Environments share directories: each is read once.
    private readonly ConcurrentDictionary<string, Lazy<IReadOnlyList<PermissionEntry>>> _trees = new(StringComparer.Ordinal);

    private static readonly string[] WrittenKinds = ["reports", "logs"];

    // Reports and logs in directories of users, which nobody else writes.
    private readonly Lazy<HashSet<string>> _ownFiles = new(() =>
        WrittenKinds.SelectMany(kind => new WrittenFiles(config.StateDirectory, kind).All().Keys).ToHashSet(StringComparer.Ordinal));

    /// <summary>Tests a running container.</summary>
    /// <param name="source">The runtime that it belongs to.</param>
    /// <param name="name">Its name.</param>
    /// <param name="mounts">What it sees of stores.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<AccessResult> TestAsync(EnvironmentConfig source, string name, IReadOnlyList<StoreMount> mounts, CancellationToken cancellation)
    {
        try
        {
            using var api = sources.OpenContainers(source.Name)!;
            var who = await IdentifyAsync(api, name, cancellation);
            var problems = new List<AccessProblemRow>();
            // A store can lie inside another one.
            var reported = new HashSet<string>(StringComparer.Ordinal);
            foreach (var mount in mounts)
            {
                var entries = Entries(mount);
                var denied = AccessReview.Find(entries, who, mount.Mount.IsWritable).Where(one => !IsOwnFile(mount, one) && reported.Add(Join(LocationOf(mount), one.Entry.Path))).ToArray();
                if (denied.Length > 0) problems.Add(Describe(mount, denied, who));
                else if (source.Inside && await ReadInsideAsync(api, name, mount, entries, who, cancellation) is { } problem) problems.Add(problem);
            }
            return new AccessResult(who, null, problems);
        }
        catch (Exception e) when (e is EnvironmentException or IOException) { return new AccessResult(null, e.Message, []); }
    }

    /// <summary>Tests whether a running container can read a path, and everything in it.</summary>
    /// <param name="source">The runtime that it belongs to.</param>
    /// <param name="name">Its name.</param>
    /// <param name="mount">The mount in which it sees the path.</param>
    /// <param name="path">The path in the store.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<PathAccessRow> TestAsync(EnvironmentConfig source, string name, StoreMount mount, TreePath path, CancellationToken cancellation)
    {
        try
        {
            using var api = sources.OpenContainers(source.Name)!;
            var who = await IdentifyAsync(api, name, cancellation);
            var start = mount.Directory.Path.IsRoot ? path : path == mount.Directory.Path ? TreePath.Root : TreePath.FromBytes(path.Bytes[(mount.Directory.Path.Bytes.Length + 1)..].ToArray());
            var denied = AccessReview.Find(PermissionReader.Read(LocationOf(mount), most, start: start), who, writes: false).ToArray();
            return new PathAccessRow { Environment = name, CanRead = denied.Length == 0, Message = denied.Length == 0 ? null : Describe(mount, denied, who).Message };
        }
        catch (Exception e) when (e is EnvironmentException or IOException) { return new PathAccessRow { Environment = name, Message = e.Message }; }
    }

    // Nobody needs to change a report, whichever program wrote it.
    private bool IsOwnFile(StoreMount mount, DeniedAccess denied)
    {
        if (denied is not { Missing: AccessKinds.Write, Entry.IsDirectory: false }) return false;
        var file = Join(LocationOf(mount), denied.Entry.Path);
        return _ownFiles.Value.Contains(file) || ReportNames.DayOf(Path.GetFileName(file)) is not null;
    }

    private async Task<ProcessIdentity> IdentifyAsync(ContainerApi api, string name, CancellationToken cancellation)
    {
        var process = await api.FindProcessAsync(name, cancellation) ?? throw new EnvironmentException("it ended meanwhile");
        return ContainerProcess.Find(machine, process)
            ?? throw new EnvironmentException(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/status cannot be read: run Holdfast as root, or run 'holdfast service install' again after adding a source of kind docker"));
    }

    // A file that may be read by its mode, but not inside the container, is hidden from it in another way.
    private static async Task<AccessProblemRow?> ReadInsideAsync(ContainerApi api, string name, StoreMount mount, IReadOnlyList<PermissionEntry> entries, ProcessIdentity who, CancellationToken cancellation)
    {
        if (mount.Directory.Contains) return null;
        var file = entries.FirstOrDefault(entry => !entry.IsDirectory && entry.Path.Utf8 is not null && entry.Permissions.Allows(who, AccessKinds.Read)) ?? entries[0];
        var target = Join(mount.Mount.Target, file.Path);
        var code = await api.RunAsync(name, file.IsDirectory ? ["ls", target] : ["head", "-c", "1", target], cancellation);
        return code is 0 or NotExecutable or NotFound ? null : Row(mount, file, 1, $"cannot read {target} inside the container, although owner and mode allow it",
            "if its directory was replaced after the container had started, restart the container; with SELinux, mount it with the option z");
    }

    private static AccessProblemRow Row(StoreMount mount, PermissionEntry entry, int count, string message, string advice)
    {
        var path = PathOf(mount, entry);
        return new AccessProblemRow { Store = mount.Directory.Store.Name, Path = StorePathText.Of(path), PathB64 = StorePathText.Base64(path), Count = count, Message = message, Advice = advice };
    }

    private static TreePath PathOf(StoreMount mount, PermissionEntry entry) =>
        mount.Directory.Path.IsRoot ? entry.Path : entry.Path.IsRoot ? mount.Directory.Path : TreePath.FromBytes([.. mount.Directory.Path.Bytes, (byte)'/', .. entry.Path.Bytes]);

    private static string LocationOf(StoreMount mount) => mount.Directory.Contains ? mount.Directory.Store.Path! : mount.Mount.Source;

    private static string Join(string directory, TreePath path) => path.IsRoot ? directory : $"{directory.TrimEnd('/')}/{path}";

    private IReadOnlyList<PermissionEntry> Entries(StoreMount mount) =>
        _trees.GetOrAdd(LocationOf(mount), path => new Lazy<IReadOnlyList<PermissionEntry>>(() => PermissionReader.Read(path, most))).Value;

    private AccessProblemRow Describe(StoreMount mount, DeniedAccess[] denied, ProcessIdentity who)
    {
        var (first, store) = (denied[0], mount.Directory.Store.Name);
        var what = first.Missing.HasFlag(AccessKinds.Enter) ? "enter" : first.Missing.HasFlag(AccessKinds.Read) ? "read" : "write to";
        var job = FindPermissionsJob(mount) is { } found && Includes(found, mount, first.Entry) ? found : null;
        var location = ShellWord.Of(denied.Length > 1 ? LocationOf(mount) : Join(LocationOf(mount), first.Entry.Path));
        return Row(mount, first.Entry, denied.Length, $"cannot {what} {store}:{PathOf(mount, first.Entry)}: {first.Entry.Permissions}, and it runs as {who}",
            job is not null ? $"holdfast run {job.Name}; if this stays, its owner and modes do not fit {who}" : mount.Mount.IsWritable ? $"chown -R {who} {location}" : $"chmod -R o+rX {location}");
    }

    // A run does not correct what the filters of its job leave out.
    private bool Includes(JobConfig job, StoreMount mount, PermissionEntry entry)
    {
        var inner = Path.GetRelativePath(config.FindStore(job.Store!)!.Path!, mount.Directory.Store.Path!);
        var path = PathOf(mount, entry);
        if (inner != ".") path = path.IsRoot ? TreePath.From(inner) : TreePath.FromBytes([.. TreePath.From(inner).Bytes, (byte)'/', .. path.Bytes]);
        return path.IsRoot || job.Filters.DecideFromRoot(path, entry.IsDirectory).Included;
    }

    // The job of a store sets the permissions of stores inside it too: other advice would be undone by its next run.
    private JobConfig? FindPermissionsJob(StoreMount mount)
    {
        var jobs = config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.SetsPermissions).ToArray();
        return Array.Find(jobs, job => job.Store == mount.Directory.Store.Name)
            ?? Array.Find(jobs, job => job.Store is { } store && config.FindStore(store)?.Path is { } root && mount.Directory.Store.Path!.StartsWith($"{root.TrimEnd('/')}/", StringComparison.Ordinal));
    }
}
