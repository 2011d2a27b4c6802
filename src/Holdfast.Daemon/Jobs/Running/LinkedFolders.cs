using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Names the links near the top of a backup's sources that lead to folders which no job saves. A file manager shows
/// such a link like any other folder.
/// </summary>
internal static class LinkedFolders
{
    private const int MaxExamined = 1000;
    private static readonly string[] OfSystem = ["/dev", "/nix", "/proc", "/run", "/snap", "/sys", "/usr"];

    /// <summary>The findings of a job; none if it is no backup.</summary>
    public static IEnumerable<Finding> Find(HoldfastConfig config, JobConfig job, IPathResolver paths)
    {
        var known = config
            .Jobs.Where(one => one.CopiesFiles)
            .SelectMany(one => one.Sources.Concat(one.To))
            .Select(name => config.FindStore(name)?.Path)
            .OfType<string>()
            .Select(path => paths.Resolve(path).Path)
            .Concat(OfSystem)
            .ToList();
        return from name in job.Kind == JobKind.Backup ? job.Sources : []
            let top = config.FindStore(name)?.Path
            where top is not null
            from link in LinksIn(top)
            let inside = Path.GetRelativePath(top, link)
            let path = TreePath.From(SourceList.Is(job.From) ? $"{name}/{inside}" : inside)
            let target = paths.Resolve(link).Path
            where job.Filters.DecideFromRoot(path, false).Included
            where !known.Exists(other => other == target || OverlapValidator.Below(target, other) is not null)
            select new Finding(
                Finding.LeftOut,
                Severity.Info,
                path,
                $"only the link is saved, and not the files of {target}",
                "add that folder to the job if you need them"
            );
    }

    // Hidden entries belong to programs, and are left out.
    private static List<string> LinksIn(string top)
    {
        var options = new EnumerationOptions { IgnoreInaccessible = true, AttributesToSkip = FileAttributes.Hidden };
        try
        {
            var first = new DirectoryInfo(top).EnumerateFileSystemInfos("*", options).Take(MaxExamined).ToList();
            var second = first
                .OfType<DirectoryInfo>()
                .Where(one => one.LinkTarget is null)
                .SelectMany(one => one.EnumerateFileSystemInfos("*", options));
            return
            [
                .. first
                    .Concat(second.Take(MaxExamined))
                    .Where(one => one is DirectoryInfo { LinkTarget: not null })
                    .Select(one => one.FullName),
            ];
        }
        // The run reports a source that it cannot list.
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
