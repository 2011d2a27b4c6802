using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Names the links in a backup's sources that lead to folders and files which no job saves. A file manager shows
/// such a link like any other entry.
/// </summary>
internal static class LinkedFolders
{
    private const int MaxExamined = 5000;
    private const int MaxInDirectory = 1000;
    private const int MaxNamed = 20;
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
        var mounts =
            job.Kind == JobKind.Backup
                ? DriveInfo.GetDrives().Select(drive => drive.Name).Concat(OfSystem).ToHashSet()
                : [];
        var found =
            from name in job.Kind == JobKind.Backup ? job.Sources : []
            let top = config.FindStore(name)?.Path
            where top is not null
            from link in LinksIn(
                top,
                directory =>
                    !mounts.Contains(directory)
                    && job.Filters.DecideFromRoot(PathOf(name, top, directory), true).Included
            )
            let path = PathOf(name, top, link)
            let target = paths.Resolve(link).Path
            where Path.Exists(target)
            where job.Filters.DecideFromRoot(path, false).Included
            where !known.Exists(other => other == target || OverlapValidator.Below(target, other) is not null)
            select new Finding(
                Finding.LeftOut,
                Severity.Info,
                path,
                $"only the link is saved, and not {(Directory.Exists(target) ? "the files of" : "the file")} {target}",
                "add that folder to the job if you need it"
            );
        return found.Take(MaxNamed);

        TreePath PathOf(string name, string top, string entry) =>
            TreePath.From((SourceList.Is(job.From) ? $"{name}/" : "") + Path.GetRelativePath(top, entry));
    }

    // Hidden entries belong to programs, and are left out. The upper directories come first.
    private static List<string> LinksIn(string top, Func<string, bool> enters)
    {
        var options = new EnumerationOptions { IgnoreInaccessible = true, AttributesToSkip = FileAttributes.Hidden };
        var (links, open, examined) = (new List<string>(), new Queue<string>([top]), 0);
        while (examined < MaxExamined && open.TryDequeue(out var directory))
        {
            try
            {
                foreach (
                    var entry in new DirectoryInfo(directory)
                        .EnumerateFileSystemInfos("*", options)
                        .Take(MaxInDirectory)
                )
                {
                    examined++;
                    if (
                        entry.Attributes is not (FileAttributes)(-1) and var kind
                        && kind.HasFlag(FileAttributes.ReparsePoint)
                    )
                        links.Add(entry.FullName);
                    else if (entry is DirectoryInfo && enters(entry.FullName))
                        open.Enqueue(entry.FullName);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The run reports a directory that it cannot list.
            }
        }
        return links;
    }
}
