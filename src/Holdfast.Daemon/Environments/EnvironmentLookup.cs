using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Environments;

/// <summary>Asks sources of environments, all at once; each answers for itself.</summary>
/// <param name="names">Their names in the configuration; null for all.</param>
/// <param name="cancellation">Gives up.</param>
internal delegate Task<IReadOnlyList<EnvironmentListing>> EnvironmentQuery(IReadOnlyList<string>? names, CancellationToken cancellation);

/// <summary>Which users and environments there are.</summary>
/// <param name="Problems">Why that is not certain, one for each source; none when it is.</param>
/// <param name="Users">The users, by the names of their directories.</param>
/// <param name="Mounts">What environments see of this machine.</param>
internal sealed record KnownEnvironments(IReadOnlyList<string> Problems, IReadOnlyList<(string Directory, KnownUser User)> Users, IReadOnlyList<MountedDirectory> Mounts)
{
    /// <summary>Whether all sources answered completely: only then is anybody gone who is not among them.</summary>
    public bool IsComplete => Problems.Count == 0;
}

/// <summary>Asks a job's sources who exists, and judges whether their answers can be trusted: unknown is never absent.</summary>
internal sealed class EnvironmentLookup(EnvironmentQuery query, IOrphans known, IPathResolver paths, IReadOnlyList<string> platforms, TimeProvider time)
{
    /// <summary>Lists the directories of users, whose names tell whether a list was cut off.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<UserDirectory>>>? ListDirectories { get; init; }

    /// <summary>Asks.</summary>
    public async Task<KnownEnvironments> FindAsync(JobConfig job, CancellationToken cancellation)
    {
        var options = job.OptionsOf<OrphansOptions>();
        var listings = await query(options.Alive, cancellation);
        var problems = options.Alive.Where(name => !listings.Any(listing => listing.Source == name)).Select(name => $"{name}: no answer").ToList();
        var earlier = await known.AnswersAsync(cancellation);
        foreach (var listing in listings)
            if ((Problem(listing, earlier.GetValueOrDefault(listing.Source)) ?? await FindCutAsync(listing, options, cancellation)) is { } problem) problems.Add($"{listing.Source}: {problem}");
        if (problems.Count == 0 && listings.All(listing => CountOf(listing) == 0)) problems.Add("no source lists any user or environment");
        var mounts = new List<MountedDirectory>();
        foreach (var (listing, environment, mount) in listings.SelectMany(listing => listing.Environments.SelectMany(one => one.Mounts.Select(mount => (listing, one, mount)))))
        {
            // The platform itself sees the directories of all users, whether they exist or not.
            if (platforms.Contains(environment.Name, StringComparer.Ordinal)) continue;
            var (directory, trouble) = Follow(environment.Name, mount.Source);
            mounts.Add(directory with { IsReadOnly = !mount.IsWritable });
            if (trouble is not null) problems.Add($"{listing.Source}: cannot tell what environment '{environment.Name}' mounts: {trouble}");
        }
        await known.SaveAnswersAsync(listings.Where(listing => listing.Problem is null).ToDictionary(listing => listing.Source, listing => new KnownAnswer(CountOf(listing), time.GetUtcNow()), StringComparer.Ordinal), cancellation);
        return new KnownEnvironments(problems, [.. Users(listings, DirectoryNames.Parse(options.DirectoryNames))], mounts);
    }

    private static string? Problem(EnvironmentListing listing, KnownAnswer? earlier) =>
        listing.Problem ?? (earlier is { Entries: > 0 } && CountOf(listing) == 0 ? $"lists nothing, but had {HumanFormat.Of(earlier.Entries, "user or environment", "users and environments")} on {earlier.Seen:yyyy-MM-dd}" : null);

    private async Task<string?> FindCutAsync(EnvironmentListing listing, OrphansOptions options, CancellationToken cancellation)
    {
        if (listing.Unended is not { } last || ListDirectories is null) return null;
        var names = DirectoryNames.Parse(options.DirectoryNames).Of(last).ToList();
        var begun = (await ListDirectories(cancellation)).Select(directory => directory.Path.ToString())
            .Where(directory => names.Exists(name => directory.StartsWith(name, StringComparison.Ordinal))).ToList();
        return begun.Count == 0 || begun.Exists(names.Contains) ? null
            : $"ends with '{last}', the beginning of {begun[0]}, as if it was cut off; if it is complete, end it with a line break";
    }

    private static long CountOf(EnvironmentListing listing) => listing.Users.Count + listing.Environments.Count;

    // A user whose id gives no name is listed with an empty one.
    private static IEnumerable<(string Directory, KnownUser User)> Users(IReadOnlyList<EnvironmentListing> listings, DirectoryNames names) =>
        listings.SelectMany(listing => listing.Users.Concat(listing.Environments.Select(environment => environment.User).OfType<string>()).Distinct(StringComparer.Ordinal)
            .SelectMany(user => names.Of(user).DefaultIfEmpty("").Select(directory => (directory, new KnownUser(user, listing.Source)))));

    private (MountedDirectory Directory, string? Trouble) Follow(string environment, string source)
    {
        if (!source.StartsWith('/')) return (new MountedDirectory(environment, source, []), null);
        var found = paths.Resolve(source);
        if (!found.Exists) return (new MountedDirectory(environment, source, []) { RealPath = found.Path }, found.Trouble);
        // The way there may lead through links; what counts are the directories above the end.
        var steps = paths.Resolve(found.Path).Steps.Select(step => new DirectoryIdentity(step.Device, step.Inode));
        return (new MountedDirectory(environment, source, [.. steps]) { RealPath = found.Path }, null);
    }
}
