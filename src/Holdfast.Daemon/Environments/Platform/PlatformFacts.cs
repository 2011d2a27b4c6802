using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>What a platform's files and containers say of its data. What could not be read is a problem, not an absence.</summary>
internal sealed record PlatformFacts
{
    /// <summary>The platform as configured.</summary>
    public required PlatformConfig Config { get; init; }

    /// <summary>Its environment file; null when none is configured, or it could not be read.</summary>
    public EnvironmentFile? Environment { get; init; }

    /// <summary>Its compose files; null when none are configured, or they could not be read.</summary>
    public ComposeProject? Compose { get; init; }

    /// <summary>All containers, in any state; null when they could not be listed.</summary>
    public IReadOnlyList<Container>? Containers { get; init; }

    /// <summary>The directory that the backend's container mounts into environments; empty when it was created without one, null when that is not known.</summary>
    public string? Passed { get; init; }

    /// <summary>All volumes.</summary>
    public IReadOnlyList<ContainerVolume> Volumes { get; init; } = [];

    /// <summary>What could not be read, with cause and remedy.</summary>
    public IReadOnlyList<PlatformProblem> Problems { get; init; } = [];

    /// <summary>The backend's container; null when there is none, or containers could not be listed.</summary>
    public Container? Backend => Containers?.FirstOrDefault(container => container.Name == Config.Backend);
}

/// <summary>Something of a platform that could not be read.</summary>
/// <param name="Place">The file, or the source of environments.</param>
/// <param name="Message">Cause and remedy.</param>
internal sealed record PlatformProblem(string Place, string Message);
