using System.Text;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>What a platform's tracking file, its containers and users' directories say, each complete.</summary>
internal sealed record TrackingFacts
{
    /// <summary>The environments of each user id, as the tracking file has them.</summary>
    public required IReadOnlyDictionary<string, IReadOnlyList<string>> Users { get; init; }

    /// <summary>All containers, in any state.</summary>
    public required IReadOnlyList<Container> Containers { get; init; }

    /// <summary>Those of them that mount a user's directory, with its name.</summary>
    public required IReadOnlyDictionary<string, string> Owned { get; init; }

    /// <summary>Names of the users' directories.</summary>
    public required IReadOnlyList<string> Directories { get; init; }

    /// <summary>Address of the platform, for the commands that findings name.</summary>
    public required Uri Address { get; init; }

    /// <summary>Whether the backend runs.</summary>
    public required bool IsBackendRunning { get; init; }

    /// <summary>When all this was read.</summary>
    public required DateTimeOffset Now { get; init; }
}

/// <summary>Compares a platform's record of its users' environments with its containers. Whose an environment is, its mount decides.</summary>
internal sealed class TrackingReview
{
    /// <summary>How long a container may take until it is started and recorded.</summary>
    public static readonly TimeSpan StartTime = TimeSpan.FromMinutes(10);

    private static readonly DirectoryNames Names = DirectoryNames.Parse(["ai-lab"]);
    private readonly List<Finding> _findings = [];
    private readonly List<Finding> _cleanable = [];
    private readonly HashSet<TrackedEntry> _stale = [];

    /// <summary>Compares.</summary>
    public TrackingReview(TrackingFacts facts)
    {
        IsBackendRunning = facts.IsBackendRunning;
        var existing = facts.Containers.Select(container => container.Name).ToHashSet(StringComparer.Ordinal);
        var tracked = facts.Users.SelectMany(user => user.Value.Select(environment => new TrackedEntry(user.Key, environment))).Distinct().ToArray();
        foreach (var gone in tracked.Where(entry => !existing.Contains(entry.Environment)).GroupBy(entry => entry.Environment))
        {
            _stale.UnionWith(gone);
            AddCleanable("tracked-gone", gone.Key, $"no longer exists, but counts against the quota of {string.Join(", ", gone.Select(entry => entry.User))}");
        }
        foreach (var environment in tracked.Where(entry => existing.Contains(entry.Environment)).GroupBy(entry => entry.Environment).Where(same => same.Count() > 1)) Shared(environment.Key, [.. environment], facts);
        var known = tracked.Select(entry => entry.Environment).ToHashSet(StringComparer.Ordinal);
        // The platform forgets stopped environments, and records new ones after their start.
        foreach (var container in facts.Containers.Where(container => container.State is EnvironmentState.Running or EnvironmentState.Paused && facts.Now - container.Created > StartTime))
            if (!known.Contains(container.Name) && facts.Owned.TryGetValue(container.Name, out var directory)) Untracked(container.Name, directory, facts);
        var directories = facts.Directories.ToHashSet(StringComparer.Ordinal);
        foreach (var directory in directories.Order(StringComparer.Ordinal))
        {
            if (Names.Of(directory) is [var seen] && seen != directory && directories.Contains(seen))
                Add("duplicate-directory", $"users/{directory}", $"a second directory of the user of users/{seen}: environments do not see it", $"move what is needed to users/{seen}, then remove it");
        }
    }

    /// <summary>What does not agree.</summary>
    public IReadOnlyList<Finding> Findings => _findings;

    /// <summary>The findings that <see cref="TrackingCleaner"/> settles.</summary>
    public IReadOnlyList<Finding> Cleanable => _cleanable;

    /// <summary>Entries of the tracking file that are surely wrong.</summary>
    public IReadOnlySet<TrackedEntry> Stale => _stale;

    /// <summary>Whether the backend runs.</summary>
    public bool IsBackendRunning { get; }

    /// <summary>
    /// Whether the platform may be told to remove containers that were never started: it removes those too that are just starting.
    /// </summary>
    public static bool MayCleanUp(IEnumerable<AiLabEnvironment> environments, DateTimeOffset now)
    {
        var created = environments.Where(environment => environment.State == EnvironmentState.Created).ToArray();
        return created.Length > 0 && Array.TrueForAll(created, environment => environment.Created is { } time && now - time > StartTime);
    }

    private void Shared(string environment, TrackedEntry[] entries, TrackingFacts facts)
    {
        var users = string.Join(", ", entries.Select(entry => entry.User));
        var owners = facts.Owned.TryGetValue(environment, out var directory) ? entries.Where(entry => Names.Of(entry.User).Contains(directory)).ToArray() : [];
        if (owners.Length == 1)
        {
            foreach (var entry in entries.Where(entry => entry != owners[0])) _stale.Add(entry);
            AddCleanable("two-owners", environment, $"listed for {users}; it mounts the directory of {owners[0].User}");
        }
        else Add("two-owners", environment, $"listed for {users}{(directory is null ? "; it mounts no user's directory" : $", who share the directory users/{directory}")}", "delete it in the platform, and create it again for one of them");
    }

    private void Untracked(string environment, string directory, TrackingFacts facts)
    {
        var users = facts.Users.Keys.Where(user => Names.Of(user).Contains(directory)).ToArray();
        var body = new JsonObject { ["user_id"] = users.Length == 1 ? users[0] : "USER_ID" }.ToJsonString();
        var address = new Uri(facts.Address, $"/api/environments/{Uri.EscapeDataString(environment)}/register-user");
        Add("untracked", environment, $"not in the tracking file: the user of users/{directory} does not see it in the platform",
            $"register it: curl -k -X POST -H 'Content-Type: application/json' -d {ShellWord.Of(body)} {ShellWord.Of(address.AbsoluteUri)}");
    }

    private void AddCleanable(string code, string path, string message)
    {
        Add(code, path, message, "run 'holdfast tracking clean', which restarts the backend");
        _cleanable.Add(_findings[^1]);
    }

    // A damaged file may hold any text where the name of a container belongs.
    private void Add(string code, string path, string message, string advice) =>
        _findings.Add(TreePath.IsValid(Encoding.UTF8.GetBytes(path)) ? new Finding(code, Severity.Warning, TreePath.FromBytes(Encoding.UTF8.GetBytes(path)), message, advice)
            : new Finding(code, Severity.Warning, TreePath.Root, $"'{path}': {message}", advice));
}
