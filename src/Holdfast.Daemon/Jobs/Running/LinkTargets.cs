using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Names the links in a backup's sources that lead to folders and files which no job saves. A file manager shows
/// such a link like any other entry.
/// </summary>
internal sealed class LinkTargets(HoldfastConfig config, JobConfig job, IPathResolver paths)
{
    // A run keeps no more findings of one kind.
    private const int MaxNamed = 10_000;
    private static readonly string[] OfSystem = ["/dev", "/nix", "/proc", "/run", "/snap", "/sys", "/usr"];

    private int _named;

    // Most runs meet no link.
    private Dictionary<string, string> Places =>
        field ??= config
            .Jobs.Where(one => one.CopiesFiles)
            .SelectMany(one => one.Sources.Concat(one.To))
            .Distinct()
            .Select(config.FindStore)
            .Where(store => store?.Path is not null)
            .ToDictionary(store => store!.Name, store => paths.Resolve(store!.Path!).Path);

    /// <summary>The finding about a link of the job's source; null if its target is saved, or does not exist.</summary>
    public Finding? Examine(Entry link)
    {
        if (_named >= MaxNamed || PlaceOf(link.Path) is not { } place || link.Target.Span.Contains((byte)0))
            return null;
        // Most links stay in their source, which their text tells. Further links on the way are examined by themselves.
        var written = Path.GetFullPath(Encoding.UTF8.GetString(link.Target.Span), Path.GetDirectoryName(place)!);
        if (IsKnown(written))
            return null;
        var found = paths.Resolve(written);
        if (found is { Exists: false, IsUnanswered: false } || IsKnown(found.Path))
            return null;
        _named++;
        var what = found.End is { Kind: not PathStepKind.Directory } ? "the file" : "the files of";
        return new Finding(
            Finding.LeftOut,
            Severity.Info,
            link.Path,
            $"only the link is saved, and not {what} {found.Path}",
            "add that folder to the job if you need it"
        );
    }

    private string? PlaceOf(TreePath link)
    {
        var text = Encoding.UTF8.GetString(link.Bytes);
        string[] parts = SourceList.Is(job.From) ? text.Split('/', 2) : [job.Sources[0], text];
        return parts is [var store, var inside] && Places.TryGetValue(store, out var top)
            ? Path.Join(top, inside)
            : null;
    }

    private bool IsKnown(string path) =>
        Places
            .Values.Concat(OfSystem)
            .Any(top =>
                path.StartsWith(top, StringComparison.Ordinal)
                && (top == "/" || path.Length == top.Length || path[top.Length] == '/')
            );
}
