using System.Collections.Concurrent;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Reads the files with filter rules in a tree, for one listing. Links are not followed.</summary>
/// <param name="root">The tree.</param>
/// <param name="store">Name of its store.</param>
/// <param name="report">Takes warnings, from any thread; null for nobody.</param>
internal sealed class DirectoryRules(TreeRoot root, string store, Action<Finding>? report)
{
    private const int MaxSize = 64 << 10;
    private const int MaxKept = 20_000;
    private readonly ConcurrentDictionary<(RuleFile, TreePath), Level?> _levels = new();
    private int _kept;

    /// <summary>The rule that matches a name. Those of the nearest directory come first.</summary>
    public FilterRule? Find(RuleFile file, TreePath path, bool isDirectory)
    {
        if (file.Store is { } only && only != store)
            return null;
        for (var level = LevelOf(file, path.Parent); level is not null; level = level.Above)
        {
            foreach (var rule in level.Rules)
            {
                if (rule.Matches(path.Bytes[level.Start..], isDirectory))
                    return rule;
            }
        }
        return null;
    }

    private Level? LevelOf(RuleFile file, TreePath directory)
    {
        if (_levels.TryGetValue((file, directory), out var level))
            return level;
        if (Interlocked.Increment(ref _kept) % MaxKept == 0)
            _levels.Clear();
        var above = directory.IsRoot ? null : LevelOf(file, directory.Parent);
        var rules = Read(file, directory.Child(Encoding.UTF8.GetBytes(file.Name)));
        var start = directory.IsRoot ? 0 : directory.Bytes.Length + 1;
        return _levels[(file, directory)] = rules.Count == 0 ? above : new Level(rules, start, above);
    }

    // What cannot be read excludes nothing. It is a file of the source too, so the run reports it.
    private List<FilterRule> Read(RuleFile file, TreePath path)
    {
        var number = root.TryOpen(path, OpenFlags.NonBlocking);
        if (number < 0)
            return [];
        using var opened = new Descriptor(root.Calls, number);
        if (
            root.Calls.StatX(number, [], At.EmptyPath, EntryStat.Mask, out var stat) < 0
            || stat.Type != FileType.Regular
        )
            return [];
        var (content, length) = (new byte[MaxSize + 1], 0);
        int read;
        while (length < content.Length && (read = root.Calls.Read(number, content.AsSpan(length))) != 0)
        {
            if (read < 0)
                return [];
            length += read;
        }
        if (length <= MaxSize)
            return file.Read(
                content.AsSpan(0, length),
                $"{store}:{path}",
                line => Warn($"line {line} is not understood, and is ignored")
            );
        Warn("it is larger than 64 KiB, and is ignored");
        return [];

        void Warn(string message) =>
            report?.Invoke(new Finding("filter", Severity.Warning, path, message, "correct this file of filter rules"));
    }

    private sealed record Level(List<FilterRule> Rules, int Start, Level? Above);
}
