using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>A directory of users' files that is merged into another one.</summary>
/// <param name="From">The directory.</param>
/// <param name="To">Where its content goes.</param>
internal sealed record MergedDirectory(string From, string To);

/// <summary>Which directories are merged, so that a platform has its data in one place, and what is to be done afterwards. Removes nothing.</summary>
/// <param name="facts">What the platform's files and containers say.</param>
/// <param name="table">The places that name its data.</param>
/// <param name="mergedBefore">The directories of earlier merges. Environments wrote to them until they were recreated, and then nothing else names them.</param>
/// <param name="to">The directory that shall hold the data.</param>
/// <param name="paths">Follows paths to directories.</param>
internal sealed class DataMigration(PlatformFacts facts, DataPathTable table, IReadOnlyList<string> mergedBefore, string to, IPathResolver paths)
{
    private static readonly string[] Parts = ["shared", "users"];
    private readonly IReadOnlyList<string> _others =
        [.. table.Others.Append(table.Expected).Concat(RootsOf(mergedBefore, paths)).OfType<string>().Where(path => PlatformReader.Identity(paths, path) != PlatformReader.Identity(paths, to)).DistinctBy(path => PlatformReader.Identity(paths, path))];

    /// <summary>The directories to merge.</summary>
    /// <exception cref="JobException">One lies inside the other.</exception>
    public IReadOnlyList<MergedDirectory> Directories()
    {
        var merged = new List<MergedDirectory>();
        foreach (var (from, part) in _others.SelectMany(from => Parts.Select(part => (from, part))))
        {
            var (source, target) = (paths.Resolve($"{from}/{part}"), paths.Resolve($"{to}/{part}"));
            if (source.End is not { Kind: PathStepKind.Directory } || PlatformReader.Identity(paths, source.Path) == PlatformReader.Identity(paths, target.Path)) continue;
            if ($"{target.Path}/".StartsWith($"{source.Path}/", StringComparison.Ordinal) || $"{source.Path}/".StartsWith($"{target.Path}/", StringComparison.Ordinal))
                throw new JobException($"{source.Path} and {target.Path} lie inside each other: choose another directory with --to");
            merged.Add(new MergedDirectory(source.Path, target.Path));
        }
        return merged;
    }

    /// <summary>Sets the directory in the environment file, after a copy of that.</summary>
    /// <param name="now">Now, in the zone of the machine.</param>
    /// <param name="isDry">Whether nothing is changed.</param>
    /// <exception cref="IOException">The file could not be read or written; it is as it was.</exception>
    public DataPathRow SetPath(DateTimeOffset now, bool isDry)
    {
        var file = ExternalFile.Read(facts.Config.EnvFile!);
        var place = $"{facts.Config.EnvFile} {DataPaths.Variable}";
        if (facts.Environment?.Find(DataPaths.Variable) is ['/', ..] set && PlatformReader.Identity(paths, set) == PlatformReader.Identity(paths, to)) return new DataPathRow(place, set, Severity.Info, "unchanged");
        if (isDry) return new DataPathRow(place, to, Severity.Info, "would be set");
        var backup = file.Backup(now);
        file.Replace(EnvironmentFile.Set(file.Content.Span, DataPaths.Variable, to));
        return new DataPathRow(place, to, Severity.Info, $"set; the previous file is {backup}");
    }

    /// <summary>What uses another directory until somebody changes it, and what else lies there.</summary>
    public IEnumerable<DataPathRow> Remaining() => [.. Backend(), .. Environments(), .. _others.SelectMany(Left)];

    private static IEnumerable<string?> RootsOf(IEnumerable<string> directories, IPathResolver paths) =>
        from directory in directories.Order(StringComparer.Ordinal)
        where Parts.Contains(Path.GetFileName(directory)) && paths.Resolve(directory).End is { Kind: PathStepKind.Directory }
        select Path.GetDirectoryName(directory);

    private IEnumerable<DataPathRow> Backend()
    {
        var compose = string.Concat(facts.Config.Compose.Select(file => $" -f {ShellWord.Of(file)}"));
        var recreate = $"recreate it: docker compose --env-file {ShellWord.Of(facts.Config.EnvFile!)}{compose} up -d {facts.Compose?.ServiceOf(facts.Config.Backend)?.Name ?? "backend"}";
        if (table.Backend is { } mounted && PlatformReader.Identity(paths, mounted) != PlatformReader.Identity(paths, to))
            yield return new DataPathRow($"container {facts.Config.Backend}", mounted, Severity.Warning, "still used by the backend", $"change its volume in the compose file to {to}:{DataPaths.Inside}, then {recreate}");
        else if ((facts.Passed ?? facts.Environment?.Find(DataPaths.Variable)) is var set && (string.IsNullOrEmpty(set) || PlatformReader.Identity(paths, set) != PlatformReader.Identity(paths, to)))
            yield return new DataPathRow($"container {facts.Config.Backend}", set is { Length: > 0 } ? set : null, Severity.Warning, "still used for new environments", recreate);
    }

    private IEnumerable<DataPathRow> Environments()
    {
        foreach (var mount in UserMount.Find(facts.Containers ?? [], facts.Config.Backend, root => _others.Contains(root)).Where(mount => PlatformReader.Identity(paths, mount.Root) != PlatformReader.Identity(paths, to)).DistinctBy(mount => mount.Container.Name))
        {
            yield return new DataPathRow($"environment {mount.Container.Name}", mount.Root, Severity.Warning, $"still used ({Word(mount.Container.State)}, user directory {mount.Directory})",
                "delete and create it again in the platform, then run 'holdfast migrate' once more for what was saved there meanwhile");
        }
    }

    private IEnumerable<DataPathRow> Left(string root)
    {
        if (paths.Resolve(root).End is not { Kind: PathStepKind.Directory })
        {
            yield return new DataPathRow(root, null, Severity.Warning, "does not exist, so nothing was merged from it", "if its disk is not mounted, mount it and run 'holdfast migrate' again");
            yield break;
        }
        var users = new List<(string Path, string User)>();
        users.AddRange((facts.Compose?.Volumes.Values ?? []).Where(volume => volume.Device is not null).Select(volume => (volume.Device!, $"the volume {volume.Name}")));
        users.AddRange(facts.Volumes.Where(volume => volume.Device is not null).Select(volume => (volume.Device!, $"the volume {volume.Name}")));
        users.AddRange((facts.Containers ?? []).SelectMany(container => container.Mounts.Where(mount => mount.Volume is null).Select(mount => (mount.Source, $"the container {container.Name}"))));
        foreach (var path in Directory.EnumerateFileSystemEntries(root).Order(StringComparer.Ordinal))
        {
            var name = Path.GetFileName(path);
            if (Parts.Contains(name) || name == ".holdfast") continue;
            var by = users.Where(one => one.Path == path || one.Path.StartsWith($"{path}/", StringComparison.Ordinal)).Select(one => one.User).Distinct().ToArray();
            yield return by.Length == 0 ? new DataPathRow(path, null, Severity.Info, "not part of users' data, stays where it is")
                : new DataPathRow(path, null, Severity.Warning, $"used by {string.Join(", ", by)}", $"do not remove {root}");
        }
    }

    private static string Word(EnvironmentState state) => state.ToString().ToLowerInvariant();
}
