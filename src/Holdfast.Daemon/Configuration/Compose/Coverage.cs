using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Stores.Dumps;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Compose;

/// <summary>Data of a container that no backup has.</summary>
/// <param name="Name">A name for its store.</param>
/// <param name="What">What it is, for people.</param>
/// <param name="Store">The settings of that store.</param>
internal sealed record UnprotectedData(string Name, string What, string Store)
{
    /// <summary>The directories that have it.</summary>
    public IReadOnlyList<string> Paths { get; init; } = [];

    /// <summary>The container of its database server; null for a directory.</summary>
    public string? Server { get; init; }

    /// <summary>The line to add under <c>stores</c>.</summary>
    public string Line => $"{Name}: {{ {Store} }}";
}

/// <summary>Finds the databases, volumes and writable directories of containers that no backup covers.</summary>
/// <param name="hasDirectory">Whether a directory is backed up.</param>
/// <param name="hasDatabase">Whether the server in a container is.</param>
internal sealed class Coverage(Func<string, bool> hasDirectory, Func<string, bool> hasDatabase)
{
    private static readonly string[] Volatile = ["/proc", "/sys", "/dev", "/run", "/var/run"];

    /// <summary>Asks the container runtimes that are configured under <c>environments</c>.</summary>
    /// <exception cref="EnvironmentException">One did not answer.</exception>
    public static async Task<IReadOnlyList<UnprotectedData>> FindAsync(
        HoldfastConfig config,
        Func<string, ContainerApi?> open,
        IPathResolver paths,
        CancellationToken cancellation
    )
    {
        var found = new List<UnprotectedData>();
        foreach (var runtime in config.Environments.Where(one => one.Kind == EnvironmentKind.Docker))
        {
            using var api = open(runtime.Name)!;
            found.AddRange(
                Of(config, paths)
                    .Find(
                        await api.ListAsync(cancellation),
                        await api.ListVolumesAsync(cancellation),
                        api.Socket,
                        paths
                    )
            );
        }
        return found;
    }

    /// <summary>What the jobs of a configuration back up.</summary>
    public static Coverage Of(HoldfastConfig config, IPathResolver paths)
    {
        var sources = (
            from job in config.Jobs
            where job.Kind == JobKind.Backup
            from name in job.Sources
            let store = config.FindStore(name)
            where store is not null
            select (
                Store: store,
                job.Filters,
                Mounts: HoldfastConfig.MountsOf(job, store),
                Top: SourceList.Is(job.From) ? TreePath.From(name) : TreePath.Root
            )
        ).ToArray();
        return new(
            path =>
                sources.Any(one =>
                    one.Store.Path is { } root
                    && Includes(paths.Resolve(root).Path, one.Top, one.Filters, paths.Resolve(path).Path)
                    && (one.Mounts == MountRule.Include || !IsOnOtherMount(paths.Resolve(root), paths.Resolve(path)))
                ),
            container =>
                sources.Any(one => one.Store.Dumps is DatabaseStoreOptions server && server.Container == container)
        );
    }

    /// <summary>Whether a path is a directory, or lies in it.</summary>
    public static bool IsIn(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    /// <summary>The containers that a compose file would start, with volumes where Docker keeps them.</summary>
    public static IEnumerable<Container> ContainersOf(ComposeProject project) =>
        project.Services.Values.Select(service => new Container
        {
            Id = service.Name,
            Name = service.Container ?? $"{project.Name}-{service.Name}-1",
            State = EnvironmentState.Running,
            Created = default,
            Image = service.Image ?? "",
            Mounts =
            [
                .. service.Mounts.Select(mount =>
                    mount.IsVolume && project.Volumes.GetValueOrDefault(mount.Source) is { } volume
                        ? new EnvironmentMount(
                            volume.Device ?? $"/var/lib/docker/volumes/{volume.Name}/_data",
                            mount.Target,
                            true,
                            mount.Source
                        )
                        : new EnvironmentMount(mount.Source, mount.Target, true)
                ),
            ],
        });

    /// <summary>Examines the running ones of some containers.</summary>
    /// <param name="containers">The containers.</param>
    /// <param name="volumes">The volumes of their runtime.</param>
    /// <param name="socket">Its socket; null if that is not known.</param>
    /// <param name="paths">Tells directories from files and sockets.</param>
    public IReadOnlyList<UnprotectedData> Find(
        IEnumerable<Container> containers,
        IReadOnlyList<ContainerVolume> volumes,
        string? socket,
        IPathResolver paths
    )
    {
        var (found, directories) = (
            new List<UnprotectedData>(),
            new SortedDictionary<string, UnprotectedData>(StringComparer.Ordinal)
        );
        foreach (var container in containers.Where(one => one.State == EnvironmentState.Running))
        {
            var kind = KindOf(container);
            if (kind is not null && !hasDatabase(container.Name))
            {
                var store =
                    $"kind: {kind}, container: {YamlText.Scalar(container.Name)}{(socket is null ? "" : $", socket: {YamlText.Scalar(socket)}")}";
                found.Add(
                    new(
                        NameOf(container.Name),
                        $"the {(kind == "postgres" ? "PostgreSQL" : "MySQL")} server in {container.Name}",
                        store
                    )
                    {
                        Paths = [.. container.Mounts.Where(mount => KindOf(mount) is not null).Select(PathOf)],
                        Server = container.Name,
                    }
                );
            }
            foreach (var mount in container.Mounts.Where(one => one.IsWritable && KindOf(one) is null))
            {
                var path = PathOf(mount);
                var isData =
                    path is ['/', _, ..]
                    && !Volatile.Any(other => IsIn(path, other))
                    && (mount.Volume is not null || paths.Resolve(path).End is { Kind: PathStepKind.Directory });
                if (!isData || hasDirectory(path))
                    continue;
                var what =
                    $"the {(mount.Volume is null ? $"directory {path}" : $"volume {mount.Volume}")} of {container.Name}";
                directories.TryAdd(
                    path,
                    new(
                        NameOf(mount.Volume ?? Path.GetFileName(path)),
                        what,
                        $"kind: local, path: {YamlText.Scalar(path)}"
                    )
                    {
                        Paths = [path],
                    }
                );
            }
        }
        return
        [
            .. found,
            .. directories
                .Where(one => !directories.Keys.Any(other => other != one.Key && IsIn(one.Key, other)))
                .Select(one => one.Value),
        ];

        string PathOf(EnvironmentMount mount) =>
            volumes.FirstOrDefault(volume => volume.Name == mount.Volume)?.Device ?? mount.Source;
    }

    private static bool IsOnOtherMount(ResolvedPath root, ResolvedPath path) =>
        root.End is { } top && path.End is { } end && (top.Device, top.Mount) != (end.Device, end.Mount);

    private static bool Includes(string root, TreePath top, FilterSet filters, string path) =>
        IsIn(path, root)
        && (
            path == root
            || filters
                .DecideFromRoot(SourceList.Join(top, TreePath.From(Path.GetRelativePath(root, path))), true)
                .Included
        );

    private static string? KindOf(Container container) =>
        container.Image.Split('/')[^1].Split(':', '@')[0] switch
        {
            "postgres" or "postgresql" or "postgis" or "timescaledb" or "pgvector" => "postgres",
            "mysql" or "mariadb" or "percona-server" => "mysql",
            _ => container.Mounts.Select(KindOf).FirstOrDefault(kind => kind is not null),
        };

    // The files of a server are covered by its dumps.
    private static string? KindOf(EnvironmentMount mount) =>
        IsIn(mount.Target, "/var/lib/postgresql") ? "postgres"
        : IsIn(mount.Target, "/var/lib/mysql") ? "mysql"
        : null;

    private static string NameOf(string text) =>
        string.Concat(text.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-').Take(40)).Trim('-')
            is { Length: > 0 } name
            ? name
            : "data";
}
