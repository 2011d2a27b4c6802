using System.Collections.Concurrent;
using System.Text;

namespace Holdfast.Engine.Model;

/// <summary>The filter rules that files in the directories of a tree have. Any thread may ask.</summary>
/// <param name="read">Returns the rules of the file with a path; none if there is no such file.</param>
public sealed class RuleTree(Func<RuleFile, TreePath, List<FilterRule>> read)
{
    /// <summary>Larger files are ignored.</summary>
    public const int MaxSize = 64 << 10;

    private const int MaxKept = 20_000;
    private readonly ConcurrentDictionary<(RuleFile, TreePath), Level?> _levels = new();
    private int _kept;

    /// <summary>The rule that matches a name. Those of the nearest directory come first.</summary>
    public FilterRule? Find(RuleFile file, TreePath path, bool isDirectory)
    {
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
        var rules = read(file, directory.Child(Encoding.UTF8.GetBytes(file.FileName)));
        var start = directory.IsRoot ? 0 : directory.Bytes.Length + 1;
        return _levels[(file, directory)] = rules.Count == 0 ? above : new Level(rules, start, above);
    }

    private sealed record Level(List<FilterRule> Rules, int Start, Level? Above);
}
