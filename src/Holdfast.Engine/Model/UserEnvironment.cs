namespace Holdfast.Engine.Model;

/// <summary>An environment in which a user works: a container, a notebook server, or an entry in a list.</summary>
public sealed record UserEnvironment
{
    /// <summary>Its name at its source, for example of the container.</summary>
    public required string Name { get; init; }

    /// <summary>What it is doing.</summary>
    public required EnvironmentState State { get; init; }

    /// <summary>The user it belongs to, as the source writes the user's id; null when the source does not know.</summary>
    public string? User { get; init; }

    /// <summary>When it was created; null when the source does not say.</summary>
    public DateTimeOffset? Created { get; init; }

    /// <summary>The directories of the machine that it can see.</summary>
    public IReadOnlyList<EnvironmentMount> Mounts { get; init; } = [];
}

/// <summary>What an environment is doing. Every state is a sign of life: a user who stopped an environment has not left.</summary>
public enum EnvironmentState : byte
{
    /// <summary>The source does not say, or uses a word that is not known.</summary>
    Unknown,

    /// <summary>Created, and not started yet.</summary>
    Created,

    /// <summary>Running.</summary>
    Running,

    /// <summary>Paused.</summary>
    Paused,

    /// <summary>Stopped; it can be started again.</summary>
    Stopped,
}

/// <summary>A directory of the machine that an environment can see.</summary>
/// <param name="Source">The directory on the machine.</param>
/// <param name="Target">Where the environment sees it.</param>
/// <param name="IsWritable">Whether it can write there.</param>
/// <param name="Volume">Name of the volume; null for a directory that is mounted as such.</param>
public sealed record EnvironmentMount(string Source, string Target, bool IsWritable, string? Volume = null);

/// <summary>The answer of one source of environments.</summary>
public sealed record EnvironmentListing
{
    /// <summary>Name of the source in the configuration.</summary>
    public required string Source { get; init; }

    /// <summary>Why the answer is missing or incomplete, with what to do; null for a complete one. Nothing may be concluded from what an incomplete answer lacks.</summary>
    public string? Problem { get; init; }

    /// <summary>The environments, in any state.</summary>
    public IReadOnlyList<UserEnvironment> Environments { get; init; } = [];

    /// <summary>Ids of all users that the source knows, with and without an environment.</summary>
    public IReadOnlyList<string> Users { get; init; } = [];

    /// <summary>The last id of a file without a final line break, which may have been cut off there; otherwise null.</summary>
    public string? Unended { get; init; }
}
