using System.Diagnostics;
using System.Globalization;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Integration.Peers;

/// <summary>Filters select what rsync selects with the same rules.</summary>
public sealed class RsyncFilterTests
{
    private const int Sets = 100;
    private static readonly string[] Names = ["a", "b", "ab", "A", "B1", "a.b", ".a", "a b", "a*", "[a]", "a\\b", "a-", "1", "é", "x]"];
    private static readonly string[] Pieces =
        ["a", "b", "A", "1", ".", " ", "-", "]", "é", "/", "/", "*", "*", "**", "?", "[ab]", "[!a]", "[^b]", "[a-z]", "[]a]", "[a\\]]", "[[:upper:]]", "[![:alpha:]1]", "[a-]", "\\*", "\\[", "\\b", "/***", "**/", "/**"];

    [Fact]
    [Trait("lane", "slow")]
    public void They_select_what_rsync_selects()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/rsync"), "rsync is not installed");
        var seed = int.Parse(Environment.GetEnvironmentVariable("HOLDFAST_SEED") ?? "20", CultureInfo.InvariantCulture);
        var chance = new Random(seed);
        using var directory = TempDirectory.InMemory();
        var (tree, excluded) = (directory.Make("tree"), 0);
        Grow(tree, 2, chance);
        for (var set = 0; set < Sets; set++)
        {
            var rules = Enumerable.Range(0, chance.Next(1, 5)).Select(_ => Rule(chance)).Where(IsValid).ToArray();
            var (ours, theirs) = (Selected(tree, rules), Rsync(tree, directory.Path, rules));
            excluded += ours.Count == 0 ? 0 : 1;
            Assert.True(
                ours.SequenceEqual(theirs),
                $"HOLDFAST_SEED={seed}, set {set}\n{string.Join('\n', rules)}\nonly ours: {string.Join(" | ", ours.Except(theirs))}\nonly rsync's: {string.Join(" | ", theirs.Except(ours))}");
        }
        Assert.True(excluded > Sets / 2, $"only {excluded} sets left anything");
    }

    private static void Grow(string directory, int depth, Random chance)
    {
        foreach (var name in Names)
        {
            var path = Path.Combine(directory, name);
            if (depth == 0 || chance.Next(3) > 0) File.WriteAllText(path, "");
            else Grow(Directory.CreateDirectory(path).FullName, depth - 1, chance);
        }
    }

    private static string Rule(Random chance) =>
        (chance.Next(3) == 0 ? "+ " : "- ") + (chance.Next(4) == 0 ? "/" : "") + string.Concat(chance.GetItems(Pieces, chance.Next(1, 5)));

    private static bool IsValid(string rule)
    {
        try { return FilterRule.Parse(rule, "test").Text == rule; }
        catch (FormatException) { return false; }
    }

    private static List<string> Selected(string tree, string[] rules)
    {
        var (filters, selected) = (new FilterSet(rules.Select(rule => FilterRule.Parse(rule, "test"))), new List<string>());
        Walk("");
        selected.Sort(StringComparer.Ordinal);
        return selected;

        void Walk(string below)
        {
            foreach (var path in Directory.EnumerateFileSystemEntries(Path.Combine(tree, below)))
            {
                var (name, isDirectory) = (Path.GetRelativePath(tree, path), Directory.Exists(path));
                if (!filters.Decide(TreePath.From(name), isDirectory).Included) continue;
                selected.Add(isDirectory ? name + "/" : name);
                if (isDirectory) Walk(name);
            }
        }
    }

    private static List<string> Rsync(string tree, string above, string[] rules)
    {
        var start = new ProcessStartInfo("/usr/bin/rsync", ["-rn", "-8", "--out-format=%n", .. rules.Select(rule => "--filter=" + rule), tree + "/", above + "/none"]) { RedirectStandardOutput = true };
        using var rsync = Process.Start(start)!;
        var lines = rsync.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        rsync.WaitForExit();
        Assert.Equal(0, rsync.ExitCode);
        return [.. lines.Where(line => line is not ("./" or "created directory")).Order(StringComparer.Ordinal)];
    }
}
