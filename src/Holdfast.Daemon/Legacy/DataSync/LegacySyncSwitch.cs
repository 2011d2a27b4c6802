using Holdfast.Adapters.Programs;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>What became of an attempt to disable something.</summary>
/// <param name="Sync">What was to be disabled.</param>
/// <param name="Problem">Why it is still active; null when it is disabled.</param>
public sealed record LegacySyncResult(LegacySync Sync, string? Problem);

/// <summary>Disables what still keeps the data in the old way. Nothing is removed: units are masked and their files kept, and entries of crontabs become comments.</summary>
/// <param name="finder">Finds what is active.</param>
/// <param name="time">The clock.</param>
public sealed class LegacySyncSwitch(LegacySyncFinder finder, TimeProvider time)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>Runs a command in a shell, and returns its problem; null when it succeeded.</summary>
    internal Func<string, CancellationToken, Task<string?>>? Run { get; init; }

    /// <summary>Disables everything that is active or starts by its name, and checks that it is disabled.</summary>
    /// <param name="destinations">Directories that jobs keep.</param>
    /// <param name="cancellation">Stops between two commands.</param>
    public async Task<IReadOnlyList<LegacySyncResult>> DisableAsync(IReadOnlyCollection<string> destinations, CancellationToken cancellation)
    {
        var results = new List<LegacySyncResult>();
        foreach (var active in finder.FindStartable(destinations)) results.Add(new LegacySyncResult(active, await (Run ?? RunAsync)(active.Disable, cancellation)));
        var left = finder.FindStartable(destinations);
        // A process that ended by itself cannot be ended, and one that another entry started may have begun meanwhile.
        return [.. results.Where(result => left.All(one => one.Name != result.Sync.Name)).Select(result => result with { Problem = null }),
            .. left.Select(one => new LegacySyncResult(one, results.Find(result => result.Sync.Name == one.Name)?.Problem ?? "it is still active"))];
    }

    private async Task<string?> RunAsync(string command, CancellationToken cancellation)
    {
        var result = await ProgramRunner.RunAsync(new ProgramCall { Path = "/bin/sh", Arguments = ["-c", command], Timeout = Limit }, time, cancellation);
        return result.Succeeded ? null : result.Summary;
    }
}
