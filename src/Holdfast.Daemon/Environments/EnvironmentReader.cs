using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments;

/// <summary>Combines the answers of all sources: which environments there are, whose they are, which directories belong to whom, and what environments can open.</summary>
/// <param name="config">The configuration.</param>
/// <param name="sources">The sources.</param>
/// <param name="paths">Looks at paths.</param>
/// <param name="machine">Reads <c>/proc</c>.</param>
/// <param name="removals">Tells which directories are removed, and when.</param>
internal sealed class EnvironmentReader(HoldfastConfig config, EnvironmentSources sources, IPathResolver paths, IMachineFiles machine, RemovalReader removals)
{
    private const int Parallel = 8;

    /// <summary>Entries that are looked at in each directory, unless all are wanted: enough for the upper levels.</summary>
    private const int DefaultEntries = 500;

    /// <summary>Reads everything.</summary>
    /// <param name="isDeep">Whether all files are looked at.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<EnvironmentsRow> ReadAsync(bool isDeep, CancellationToken cancellation)
    {
        var listings = await sources.ListAsync(null, cancellation);
        var stores = new StoreDirectories(config.Stores, paths);
        var elsewhere = MountsElsewhere(listings, stores).ToArray();
        var found = Find(listings, stores, elsewhere);
        var access = new EnvironmentAccess(config, sources, machine, isDeep ? int.MaxValue : DefaultEntries);
        await System.Threading.Tasks.Parallel.ForAsync(0, found.Length, new ParallelOptions { MaxDegreeOfParallelism = Parallel, CancellationToken = cancellation }, async (i, token) => found[i] = await WithAccessAsync(access, found[i], token));
        var directories = await WithRemovalsAsync([.. Directories(listings, found, elsewhere)], cancellation);
        var owners = directories.Where(directory => directory.Users.Count == 1).SelectMany(directory => directory.Environments, (directory, name) => (Name: name, User: directory.Users[0])).ToLookup(one => one.Name, one => one.User);
        return new EnvironmentsRow
        {
            Sources = [.. listings.Select(SourceRow)],
            // Where no source tells the user, the mounted directory does.
            Environments = [.. found.Select(one => one.Row.User is null && owners[one.Row.Name].Distinct().Take(2).ToArray() is [var user] ? one.Row with { User = user } : one.Row)],
            Directories = directories,
        };
    }

    /// <summary>Lists the environments of users, without the platform's services and other containers of the machine.</summary>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The answers of all sources; complete where nothing tells which environments are users'.</returns>
    public async Task<IReadOnlyList<EnvironmentListing>> ListOfUsersAsync(CancellationToken cancellation)
    {
        var listings = await sources.ListAsync(null, cancellation);
        if (config.Jobs.All(job => job.Kind != JobKind.Orphans) && listings.All(listing => listing.Users.Count == 0)) return listings;
        var stores = new StoreDirectories(config.Stores, paths);
        var elsewhere = MountsElsewhere(listings, stores).ToArray();
        var found = Find(listings, stores, elsewhere);
        var users = found.Where(one => one.Row.User is not null).Select(one => one.Row.Name).Concat(Directories(listings, found, elsewhere).SelectMany(directory => directory.Environments)).ToHashSet(StringComparer.Ordinal);
        return [.. listings.Select(listing => listing with { Environments = [.. listing.Environments.Where(one => users.Contains(one.Name))] })];
    }

    /// <summary>Finds out which running environments that see a path of a store can read it, and everything in it.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">The path in the store.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>One row for each; none where no container runtime is configured.</returns>
    public async Task<IReadOnlyList<PathAccessRow>> FindReadersAsync(string store, TreePath path, CancellationToken cancellation)
    {
        var stores = new StoreDirectories(config.Stores.Where(one => one.Name == store), paths);
        var access = new EnvironmentAccess(config, sources, machine, DefaultEntries);
        var found = new List<Task<PathAccessRow>>();
        foreach (var source in config.Environments.Where(source => source.Kind == EnvironmentKind.Docker))
        {
            var listing = (await sources.ListAsync([source.Name], cancellation))[0];
            if (listing.Problem is { } problem) found.Add(Task.FromResult(new PathAccessRow { Environment = source.Name, Message = problem }));
            foreach (var environment in listing.Environments.Where(environment => environment.State == EnvironmentState.Running))
            {
                var mount = environment.Mounts.SelectMany(mount => stores.Find(mount.Source), (mount, directory) => new StoreMount(mount, directory)).FirstOrDefault(mount => Counts(environment.Name, mount.Directory) && path.IsIn(mount.Directory.Path));
                if (mount is not null) found.Add(access.TestAsync(source, environment.Name, mount, path, cancellation));
            }
        }
        return await Task.WhenAll(found);
    }

    private Found[] Find(IReadOnlyList<EnvironmentListing> listings, StoreDirectories stores, MountedDirectory[] elsewhere)
    {
        var users = config.Jobs.Where(job => job.Kind == JobKind.Orphans).SelectMany(job => TopDirectories(config.FindStore(job.Store!)!)).Select(path => path.ToString()).ToArray();
        return [.. listings.SelectMany(listing => listing.Environments, (listing, environment) => (listing.Source, environment)).GroupBy(one => one.environment.Name, StringComparer.Ordinal).Select(group => Combine([.. group], stores))
            .Where(one => one.Row.User is not null || one.Mounts.Count > 0 || elsewhere.Any(mount => mount.Environment == one.Row.Name && users.Any(mount.HasComponent))).OrderBy(one => one.Row.Name, StringComparer.Ordinal)];
    }

    private static string Word(EnvironmentState state) => state.ToString().ToLowerInvariant();

    private static EnvironmentMountRow MountRow(StoreMount mount) => new() { Store = mount.Directory.Store.Name, Path = StorePathText.Of(mount.Directory.Path), Target = mount.Mount.Target, Writable = mount.Mount.IsWritable };

    private static async Task<Found> WithAccessAsync(EnvironmentAccess access, Found found, CancellationToken cancellation)
    {
        if (found is not { Runtime: { } runtime, Row.State: "running", Mounts.Count: > 0 }) return found;
        var result = await access.TestAsync(runtime, found.Row.Name, found.Mounts, cancellation);
        return found with { Row = found.Row with { RunsAs = result.Who?.ToString(), Access = Word(result), Message = result.Unknown, Problems = result.Problems } };
    }

    private static string Word(AccessResult result)
    {
        if (result.Unknown is not null) return "unknown";
        return result.Problems.Count > 0 ? "denied" : "ok";
    }

    private EnvironmentSourceRow SourceRow(EnvironmentListing listing) => new()
    {
        Name = listing.Source,
        Kind = config.FindEnvironments(listing.Source)!.KindWord,
        Complete = listing.Problem is null,
        Message = listing.Problem,
        Environments = listing.Environments.Count,
        Users = listing.Users.Count,
    };

    // Several sources can list the same container: one knows what it mounts, another its user.
    private Found Combine((string Source, UserEnvironment Environment)[] same, StoreDirectories stores)
    {
        var main = same.FirstOrDefault(one => config.FindEnvironments(one.Source)!.Kind == EnvironmentKind.Docker, same[0]);
        var mounts = main.Environment.Mounts.SelectMany(mount => stores.Find(mount.Source).Where(directory => Counts(main.Environment.Name, directory)).Select(directory => new StoreMount(mount, directory))).ToArray();
        return new Found(new EnvironmentRow
        {
            Name = main.Environment.Name,
            Sources = [.. same.Select(one => one.Source)],
            State = Word(main.Environment.State),
            User = same.Select(one => one.Environment.User).FirstOrDefault(user => user is not null),
            Created = main.Environment.Created,
            Mounts = [.. mounts.Select(MountRow)],
        }, mounts, config.FindEnvironments(main.Source) is { Kind: EnvironmentKind.Docker } runtime ? runtime : null);
    }

    // Monitoring tools see the whole machine, and need not open users' files; the platform's backend does.
    private bool Counts(string container, StoreDirectory directory) => !directory.Contains || container == config.Platform.Backend;

    // Users of an earlier installation work in another data tree. The job that looks for orphans keeps their directories for the same reason.
    private IEnumerable<MountedDirectory> MountsElsewhere(IReadOnlyList<EnvironmentListing> listings, StoreDirectories stores) =>
        from environment in listings.SelectMany(listing => listing.Environments)
        where environment.Name != config.Platform.Backend
        from mount in environment.Mounts
        where stores.Find(mount.Source).Count == 0
        select new MountedDirectory(environment.Name, mount.Source, []) { RealPath = mount.Source.StartsWith('/') ? paths.Resolve(mount.Source).Path : mount.Source };

    private IEnumerable<UserDirectoryRow> Directories(IReadOnlyList<EnvironmentListing> listings, Found[] found, MountedDirectory[] elsewhere)
    {
        var mounted = found.SelectMany(one => one.Mounts.Where(mount => !mount.Directory.Path.IsRoot), (one, mount) => (one.Row.Name, mount.Directory)).ToLookup(one => (one.Directory.Store.Name, TopOf(one.Directory.Path)), one => one.Name);
        foreach (var job in config.Jobs.Where(job => job.Kind == JobKind.Orphans).DistinctBy(job => job.Store))
        {
            var names = DirectoryNames.Parse(job.OptionsOf<OrphansOptions>().DirectoryNames);
            var users = listings.SelectMany(listing => listing.Users).Distinct(StringComparer.Ordinal).SelectMany(user => names.Of(user), (user, name) => (user, name)).ToLookup(one => TreePath.From(one.name), one => one.user);
            foreach (var path in TopDirectories(config.FindStore(job.Store!)!))
                yield return new UserDirectoryRow { Store = job.Store!, Path = StorePathText.Of(path), PathB64 = StorePathText.Base64(path), Users = [.. users[path]], Environments = [.. mounted[(job.Store!, path)].Concat(elsewhere.Where(mount => mount.HasComponent(path.ToString())).Select(mount => mount.Environment)).Distinct(StringComparer.Ordinal)] };
        }
    }

    // A user or environment that has appeared since the last check keeps the directory.
    private async Task<UserDirectoryRow[]> WithRemovalsAsync(UserDirectoryRow[] directories, CancellationToken cancellation)
    {
        if (directories.All(IsUsed)) return directories;
        var known = await removals.ReadAsync(cancellation);
        return [.. directories.Select(row => IsUsed(row) ? row : row with { Removal = known.GetValueOrDefault((row.Store, row.Path)) })];

        static bool IsUsed(UserDirectoryRow row) => row.Users.Count + row.Environments.Count > 0;
    }

    private static TreePath TopOf(TreePath path) => path.Bytes.IndexOf((byte)'/') is > 0 and var end ? TreePath.FromBytes(path.Bytes[..end].ToArray()) : path;

    private static IEnumerable<TreePath> TopDirectories(StoreConfig store)
    {
        if (store.Path is null) return [];
        try { return PermissionReader.Read(store.Path, int.MaxValue, levels: 1).Skip(1).Where(entry => entry.IsDirectory).Select(entry => entry.Path).OrderBy(path => path.ToString(), StringComparer.Ordinal); }
        catch (IOException) { return []; }
    }

    /// <summary>An environment while its row is made.</summary>
    /// <param name="Row">The row.</param>
    /// <param name="Mounts">What it sees of stores.</param>
    /// <param name="Runtime">The runtime that it belongs to; null when it is no container of this machine.</param>
    private sealed record Found(EnvironmentRow Row, IReadOnlyList<StoreMount> Mounts, EnvironmentConfig? Runtime);
}
