using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Options of a store that is a repository in restic's format; a store of any kind can be one.</summary>
public sealed record RepositoryOptions
{
    /// <summary>Its password.</summary>
    public Secret? Password { get; init; }

    /// <summary>The name under which this machine has its snapshots; null for its host name.</summary>
    public string? Host { get; init; }

    /// <summary>That name.</summary>
    internal string HostName => Host ?? System.Net.Dns.GetHostName();

    /// <summary>Whether a host name is the configured one, or the real one, which restic uses.</summary>
    internal bool IsOfThisMachine(string host) =>
        host == HostName || (!ShowsOnlyHost && host == System.Net.Dns.GetHostName());

    /// <summary>Whether it is read as if it had only the snapshots of <see cref="Host"/>.</summary>
    public bool ShowsOnlyHost { get; init; }

    /// <summary>The configured jobs that write to it, the one that opens it first.</summary>
    public IReadOnlyList<RepositoryJob> Jobs { get; init; } = [];

    /// <summary>The state whose rows the store shows; null for none.</summary>
    public IStateDb? State { get; init; }

    /// <summary>Whether it is read without an intact <c>config</c>. It then has another id, which no lasting state may record.</summary>
    public bool ReadsWithoutConfig { get; init; }

    /// <summary>Opens the index of the repository with some id.</summary>
    public Func<ObjectId, IRepositoryIndex>? OpenIndex { get; init; }
}

/// <summary>A job that writes to a repository.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Source">The name of its source.</param>
/// <param name="Directory">The path of that, if it is a directory of this machine.</param>
/// <param name="Directories">The same for each source of a list, by its name.</param>
public sealed record RepositoryJob(
    string Name,
    string Source,
    string? Directory,
    IReadOnlyDictionary<string, string> Directories
)
{
    /// <summary>Its filters.</summary>
    public FilterSet Filters { get; init; } = FilterSet.Empty;
}
