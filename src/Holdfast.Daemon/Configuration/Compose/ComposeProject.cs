namespace Holdfast.Daemon.Configuration.Compose;

/// <summary>What compose files say of data: which service sees which directories and volumes.</summary>
internal sealed record ComposeProject
{
    /// <summary>Name of the project, with which the names of its volumes begin.</summary>
    public required string Name { get; init; }

    /// <summary>Its services by name.</summary>
    public required IReadOnlyDictionary<string, ComposeService> Services { get; init; }

    /// <summary>Its named volumes by the key with which services mount them.</summary>
    public required IReadOnlyDictionary<string, ComposeVolume> Volumes { get; init; }

    /// <summary>The service that runs as a container of a name; null for none.</summary>
    public ComposeService? ServiceOf(string container) => Services.Values.FirstOrDefault(service => service.Container == container)
        ?? Services.Values.FirstOrDefault(service => service.Container is null && container == $"{Name}-{service.Name}-1");
}

/// <summary>A service.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Place">Where it is defined first.</param>
internal sealed record ComposeService(string Name, Origin Place)
{
    /// <summary>The name of its container; null when Docker Compose chooses one.</summary>
    public string? Container { get; init; }

    /// <summary>Its image; null when it is built.</summary>
    public string? Image { get; init; }

    /// <summary>Its variables.</summary>
    public IReadOnlyDictionary<string, ComposeVariable> Environment { get; init; } = new Dictionary<string, ComposeVariable>();

    /// <summary>Files with further variables, absolute.</summary>
    public IReadOnlyList<string> EnvironmentFiles { get; init; } = [];

    /// <summary>What it sees of the machine.</summary>
    public IReadOnlyList<ComposeMount> Mounts { get; init; } = [];
}

/// <summary>A variable of a service.</summary>
/// <param name="Value">Its value; null when it is taken from the environment and not set there.</param>
/// <param name="Place">Where it is said.</param>
internal sealed record ComposeVariable(string? Value, Origin Place);

/// <summary>A directory or volume that a service mounts.</summary>
/// <param name="Source">An absolute path, or the key of a volume.</param>
/// <param name="Target">Where the service sees it.</param>
/// <param name="IsVolume">Whether the source is a volume.</param>
/// <param name="Place">Where it is said.</param>
internal sealed record ComposeMount(string Source, string Target, bool IsVolume, Origin Place);

/// <summary>A named volume.</summary>
/// <param name="Name">Its name for the container runtime.</param>
/// <param name="Device">The directory of the machine that it stands for; null for a volume with content of its own.</param>
/// <param name="Place">Where it is defined.</param>
internal sealed record ComposeVolume(string Name, string? Device, Origin Place);
