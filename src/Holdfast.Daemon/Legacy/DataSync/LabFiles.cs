using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>What the AI lab's platform has beside a <c>data-sync.conf</c>. What is null does not exist.</summary>
internal sealed record LabFiles
{
    private static readonly string[] Sockets = ["/run/docker.sock", "/run/podman/podman.sock"];

    /// <summary>The data tree, with the shared data and the data of users.</summary>
    public required string Data { get; init; }

    /// <summary>The data of users.</summary>
    public string Users => Path.Combine(Data, "users");

    /// <summary>Where copies of removed users' directories are kept.</summary>
    public string Attic => Path.Combine(Data, "admin", "backups");

    /// <summary>The file that tells whose environments are whose.</summary>
    public string? Tracking { get; private init; }

    /// <summary>The environment file.</summary>
    public string? EnvironmentFile { get; private init; }

    /// <summary>The compose file.</summary>
    public string? Compose { get; private init; }

    /// <summary>Socket of the container runtime.</summary>
    public string? Socket { get; private init; }

    /// <summary>Where the environment file has backups written to.</summary>
    public string? Backups { get; private init; }

    /// <summary>Days for which it keeps them.</summary>
    public int? BackupDays { get; private init; }

    /// <summary>The data tree that the environment file names.</summary>
    public string? NamedData { get; private init; }

    private EnvironmentFile Environment { get; init; } = new("");

    /// <summary>A value of the environment file as it stands; null when it is empty, or still that of the template.</summary>
    public string? Value(string name) => Environment.Values.GetValueOrDefault(name) is { IsPlaceholder: false, Value: var value } ? value : null;

    /// <summary>The same with the variables in it replaced.</summary>
    public string? Text(string name) => Value(name) is null || Environment.Find(name) is not { Length: > 0 } text ? null : text;

    /// <summary>The socket of the container runtime; null if there is none.</summary>
    public static string? FindSocket(DataSyncRequest request) =>
        (request.DockerHost?.Split("unix://", 2) is ["", var named] ? [named] : Sockets)
        .FirstOrDefault(socket => request.Paths.Resolve(socket).End?.Kind == PathStepKind.Other);

    /// <summary>Looks for them.</summary>
    /// <param name="directory">The platform's directory.</param>
    /// <param name="shared">The shared data.</param>
    /// <param name="request">Looks at paths, and reads the environment file.</param>
    /// <returns>Null when there is no data of users beside the shared data.</returns>
    public static LabFiles? Find(string directory, string shared, DataSyncRequest request)
    {
        var (paths, machine) = (request.Paths, request.Machine);
        if (Path.GetDirectoryName(shared) is not { Length: > 1 } data || Path.GetFileName(shared) != "shared" || !Is(Path.Combine(data, "users"), PathStepKind.Directory)) return null;
        var environment = File("production.env", ".env");
        var found = new LabFiles { Data = data, Environment = new EnvironmentFile(environment is null ? "" : machine.Read(environment) ?? "") };
        return found with
        {
            Tracking = Is(Path.Combine(data, "resource_tracking.json"), PathStepKind.File) ? Path.Combine(data, "resource_tracking.json") : null,
            EnvironmentFile = environment,
            Compose = File("docker-compose.production.yml", "docker-compose.yml", "compose.yaml"),
            Socket = FindSocket(request),
            Backups = found.Value("BACKUP_PATH") is { } backups && Path.IsPathRooted(backups) && Is(backups, PathStepKind.Directory) ? Path.TrimEndingDirectorySeparator(backups) : null,
            BackupDays = int.TryParse(found.Value("BACKUP_RETENTION_DAYS"), NumberStyles.None, CultureInfo.InvariantCulture, out var days) && days is > 0 and <= 10_000 ? days : null,
            NamedData = found.Value("HOST_DATA_PATH"),
        };

        bool Is(string path, PathStepKind kind) => paths.Resolve(path).End?.Kind == kind;
        string? File(params string[] names) => names.Select(name => Path.Combine(directory, name)).FirstOrDefault(path => Is(path, PathStepKind.File));
    }
}
