using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Status;

namespace Holdfast.Integration.Weeks;

/// <summary>Compares what the destinations have, and what the status says of them, with what is true.</summary>
internal sealed class Checks(World world, SimulatedDisk source, IReadOnlyList<SimulatedDisk> destinations, TimeProvider time)
{
    /// <summary>How old a change may be before each destination that works has it.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(6);

    // Changes reach the scheduler a moment later.
    private static readonly TimeSpan Notice = TimeSpan.FromSeconds(1);

    // What each destination had at the last look.
    private readonly Dictionary<string, HashSet<string>> _had = [];

    /// <summary>Whether destinations lose what was deleted in the source.</summary>
    public bool IsMirror { get; init; }

    /// <summary>Returns everything that is wrong now.</summary>
    public IReadOnlyList<string> Run(StatusRow status)
    {
        var (wrong, lacks) = (new List<string>(), new List<string>());
        var job = status.Jobs.Single(job => job.Name == "work");
        foreach (var destination in destinations)
        {
            var copies = destination.Read();
            var copy = job.Copies.Single(copy => copy.Store == destination.Name);
            var missing = Missing(destination.Name, copies, time.GetUtcNow() - Delay, mayKeep: copy.State == "refused").ToArray();
            // Nothing is expected of a disk before its connection was noticed.
            var isExpected = !destination.IsRemovable || (destination.Away is null && destination.IsSettled);
            if (!isExpected) missing = [];
            lacks.AddRange(missing.Select(file => file.Text));
            wrong.AddRange(missing.Where(file => !destination.Excuses(file.Path) && !source.Excuses(file.Path)).Select(file => file.Text));
            wrong.AddRange(Lost(destination.Disk.Name, copies));
            wrong.AddRange(Unknown(destination.Name, copies));
            if (isExpected) wrong.AddRange(OfCopy(copy, copies));
            var state = status.Stores.Single(store => store.Name == destination.Name).State;
            if (copy.State == "absent" ? isExpected : destination is { IsRemovable: true, Away: not null }) wrong.Add($"status says that the copy in {destination.Name} is {copy.State}");
            if (state == "present" != destination.Away is null) wrong.Add($"status says that store {destination.Name} is {state}, but it {(destination.Away is null ? "can" : "cannot")} be reached");
        }
        // That something is being copied is not a problem yet.
        if (lacks.Count > 0 && job is { Health: "healthy", State: not "running" }) wrong.Add($"status says that job {job.Name} is healthy, but {lacks[0]}");
        if (lacks.Count == 0 && job.Health != "healthy" && source.IsSettled && destinations.All(destination => destination.IsSettled) && job.Problem?.Contains("needs approval", StringComparison.Ordinal) != true
            && !IsAboutAbsentDisk(status, job))
            wrong.Add($"status says that job {job.Name} has {job.Health}, but nothing is missing: {job.Problem}");
        return wrong;
    }

    // A copy that skipped a part of the source stays a problem while its disk is away. Nothing may be held against the other copies.
    private bool IsAboutAbsentDisk(StatusRow status, JobStatus job) =>
        destinations.FirstOrDefault(disk => disk is { Away: not null, WasTakenIncomplete: true }) is { } absent
        && status.Findings.Where(finding => finding.Severity != "info").Select(finding => finding.Store).Distinct().SequenceEqual([absent.Name])
        && job.Copies.All(copy => copy.Store == absent.Name || copy.State is "succeeded" or "running");

    private IEnumerable<string> OfCopy(CopyStatus copy, IReadOnlyDictionary<string, SavedFile> copies) => copy.UpToDate is not { } complete ? []
        : Missing(copy.Store, copies, complete - Notice, mayKeep: true).Take(1).Select(file => $"status says that {copy.Store} had everything at {complete:HH:mm:ss}, but {file.Text}");

    // Files that were as they are in the destination neither at that moment nor later.
    private IEnumerable<(string Path, string Text)> Missing(string destination, IReadOnlyDictionary<string, SavedFile> copies, DateTimeOffset since, bool mayKeep)
    {
        foreach (var path in world.Paths)
        {
            var copy = copies.GetValueOrDefault(path);
            var allowed = world.Since(path, since).ToArray();
            if (Array.Exists(allowed, file => file == copy || (file is null && (mayKeep || !IsMirror)))) continue;
            yield return (path, $"{destination} has {(copy is null ? "no" : $"{copy} as")} {path}, which is {allowed[^1]?.ToString() ?? "deleted"}");
        }
    }

    // Whatever goes wrong, a destination does not lose a file that the source still has.
    private IEnumerable<string> Lost(string destination, IReadOnlyDictionary<string, SavedFile> copies)
    {
        var had = _had.GetValueOrDefault(destination) ?? [];
        _had[destination] = [.. copies.Keys];
        return had.Where(path => !copies.ContainsKey(path) && world.Since(path, time.GetUtcNow() - Delay).All(file => file is not null)).Select(path => $"{destination} has lost {path}");
    }

    private IEnumerable<string> Unknown(string destination, IReadOnlyDictionary<string, SavedFile> copies) =>
        copies.Where(copy => !world.Paths.Contains(copy.Key) || !world.Since(copy.Key, DateTimeOffset.MinValue).Contains(copy.Value))
            .Select(copy => $"{destination} has {copy.Value} as {copy.Key}, which it never was");
}
