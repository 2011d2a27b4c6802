namespace Holdfast.Engine.Model;

/// <summary>Findings of one kind in one directory: one thing to look at, however many files it concerns.</summary>
/// <typeparam name="T">What has the finding.</typeparam>
/// <param name="Directory">The directory; the root also for what is about the store as a whole.</param>
/// <param name="Members">The findings.</param>
/// <param name="Count">How many there are, with those that are only counted.</param>
public sealed record FindingGroup<T>(TreePath Directory, IReadOnlyList<T> Members, long Count);

/// <summary>Puts findings into groups.</summary>
public static class FindingGroups
{
    /// <summary>
    /// Groups findings with the same code, severity and store by their directory, in the order in which the first of each comes. Where a directory has such a finding
    /// itself, all below it belongs to it: one that was emptied is one group with all its subdirectories.
    /// </summary>
    /// <param name="items">What has the findings.</param>
    /// <param name="finding">The finding of one.</param>
    /// <param name="kind">What else the members of a group have in common.</param>
    public static IReadOnlyList<FindingGroup<T>> Of<T>(IEnumerable<T> items, Func<T, Finding> finding, Func<T, object?> kind) where T : class
    {
        var groups = new List<FindingGroup<T>>();
        var order = new Dictionary<T, int>(ReferenceEqualityComparer.Instance);
        foreach (var item in items) order.TryAdd(item, order.Count);
        foreach (var alike in order.Keys.GroupBy(item => (finding(item).Code, finding(item).Severity, finding(item).Store, kind(item))))
        {
            if (alike.All(item => finding(item) is { IsOfWhole: true, More: 0 }))
            {
                groups.AddRange(alike.Select(item => new FindingGroup<T>(TreePath.Root, [item], 1)));
                continue;
            }
            var single = alike.Where(item => finding(item).More == 0).ToList();
            var paths = single.Select(item => finding(item).Path).Where(path => !path.IsRoot).ToHashSet();
            var above = paths.ToDictionary(path => path, path => TopOf(path, paths));
            var tops = above.Values.OfType<TreePath>().ToHashSet();
            var own = single.GroupBy(item => finding(item).Path is { IsRoot: false } path ? above[path] ?? (tops.Contains(path) ? path : path.Parent) : (TreePath?)null)
                .SelectMany(same => same.Key is { } directory ? [new FindingGroup<T>(directory, [.. same], same.Count())] : same.Select(item => new FindingGroup<T>(TreePath.Root, [item], 1))).ToList();
            // What is only counted is mostly of the largest.
            foreach (var rest in alike.Where(item => finding(item).More > 0))
            {
                if (own.MaxBy(group => group.Count) is not { } largest) own.Add(new FindingGroup<T>(TreePath.Root, [rest], finding(rest).More));
                else own[own.IndexOf(largest)] = largest with { Members = [.. largest.Members, rest], Count = largest.Count + finding(rest).More };
            }
            groups.AddRange(own);
        }
        return [.. groups.OrderBy(group => order[group.Members[0]])];
    }

    // The topmost directory above a path that has such a finding itself.
    private static TreePath? TopOf(TreePath path, HashSet<TreePath> paths)
    {
        TreePath? top = null;
        for (var above = path.Parent; !above.IsRoot; above = above.Parent) if (paths.Contains(above)) top = above;
        return top;
    }
}
