using System.Text.RegularExpressions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Reads the files with filter rules in a tree, for one listing. Links are not followed.</summary>
/// <param name="root">The tree.</param>
/// <param name="store">Name of its store.</param>
/// <param name="report">Takes warnings, from any thread; null for nobody.</param>
internal sealed partial class DirectoryRules(TreeRoot root, string store, Action<Finding>? report)
{
    /// <summary>The filters with the rules of these files.</summary>
    public FilterSet AddTo(FilterSet filters) => filters.With(new RuleTree(Read).Find);

    [GeneratedRegex(@"(^|/)(overlay2?/[0-9a-z]{25,64}/diff|io\.containerd\.snapshotter\.[^/]+/snapshots)/")]
    private static partial Regex Layer();

    // What cannot be read excludes nothing. It is a file of the source too, so the run reports it.
    private List<FilterRule> Read(RuleFile file, TreePath path)
    {
        if (file.Store is { } only && only != store)
            return [];
        // No program fills the caches in the layer of an image again.
        if (file.Syntax == RuleSyntax.Cache && Layer().IsMatch($"{path}"))
            return [];
        var number = root.TryOpen(path, OpenFlags.NonBlocking);
        if (number < 0)
            return [];
        using var opened = new Descriptor(root.Calls, number);
        if (root.Calls.StatX(number, [], At.EmptyPath, EntryStat.Mask, out var stat) < 0)
            return [];
        // A directory can be a marker, and has no text.
        if (stat.Type != FileType.Regular)
            return stat.Type == FileType.Directory ? file.Read([], $"{store}:{path}", _ => { }) : [];
        var (content, length) = (new byte[RuleTree.MaxSize + 1], 0);
        int read;
        while (length < content.Length && (read = root.Calls.Read(number, content.AsSpan(length))) != 0)
        {
            if (read < 0)
                return [];
            length += read;
        }
        if (length <= RuleTree.MaxSize)
            return file.Read(content.AsSpan(0, length), $"{store}:{path}", line =>
                Warn($"line {line} is not understood, and is ignored")
            );
        Warn("it is larger than 64 KiB, and is ignored");
        return [];

        void Warn(string message) =>
            report?.Invoke(new Finding("filter", Severity.Warning, path, message, "correct this file of filter rules"));
    }
}
