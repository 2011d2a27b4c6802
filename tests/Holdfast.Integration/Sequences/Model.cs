namespace Holdfast.Integration.Sequences;

/// <summary>
/// What must stand in a job's destination after a run, from what stands in the source, what stood in the destination before, and the rules of the
/// job. This is docs/guides/mirror.md and docs/guides/backup.md in code: nothing here asks the product.
/// </summary>
internal sealed class Model(JobRules job)
{
    /// <summary>The objects that last had a name in the source and can be carried: at the last whole run, and at those that were interrupted since.</summary>
    private readonly Dictionary<string, List<Item>> _known = new(StringComparer.Ordinal);

    /// <summary>What is wrong, a line each.</summary>
    /// <param name="source">The source, at the run.</param>
    /// <param name="away">Directories of the source whose disk is not mounted now and was at the run before.</param>
    /// <param name="before">The destination before the run.</param>
    /// <param name="after">The destination now.</param>
    /// <param name="trash">Contents the destination's trash keeps.</param>
    /// <param name="theirs">What others saved in the destination.</param>
    public IReadOnlyList<string> Check(Snapshot source, IReadOnlySet<string> away, Snapshot before, Snapshot after, IReadOnlySet<string> trash, IReadOnlyDictionary<string, string> theirs)
    {
        var wrong = new List<string>();
        bool IsUnknown(string path) => Model.IsUnknown(path, source, away);
        bool IsTheirs(string path) => theirs.ContainsKey(path) || theirs.Keys.Any(file => Tree.IsBelow(file, path));
        // Where others saved something, neither that nor the directories it lies in make way.
        bool IsTaken(string path, Item item) => theirs.ContainsKey(path) || (item.Sort != Sort.Directory && IsTheirs(path)) || Tree.Above(path).Any(theirs.ContainsKey);
        // A backup may take the name for a new or changed file: theirs is a version then.
        wrong.AddRange(theirs.Where(file => after.Find(file.Key)?.Content != file.Value && !(job.KeepsVersions && (Has(source, file.Key) || before.Find(file.Key)?.Content != file.Value) && trash.Contains(file.Value))).Select(file => $"theirs: {file.Key}, which others saved in the destination, is not there as they left it"));
        foreach (var (path, item) in source.Items.Where(item => item.Value.Sort != Sort.Special && !IsUnknown(item.Key) && !IsTaken(item.Key, item.Value)))
        {
            // A directory makes way only with all that is in it, and what was on a disk that is away stays.
            if (item.Sort != Sort.Directory && after.Find(path) is { Sort: Sort.Directory } && after.Items.Keys.Any(below => Tree.IsBelow(below, path) && IsUnknown(below))) continue;
            wrong.AddRange(Carried(path, item, source, after, away.Contains(path) || IsTheirs(path), twin => !IsUnknown(twin) && !IsTaken(twin, item)));
        }
        foreach (var (path, item) in after.Items.Where(item => !Has(source, item.Key) && !IsTheirs(item.Key)))
        {
            if (before.Find(path) is not { } old) wrong.Add($"appeared: {path} is in the destination, and neither was nor is in the source");
            else if (IsUnknown(path) || !job.Removes) { if (old.Sort != item.Sort || old.Content != item.Content) wrong.Add($"changed: {path} is not in the source, and is another in the destination than before"); }
            else if (!after.Items.Keys.Any(below => Tree.IsBelow(below, path) && IsUnknown(below))) wrong.Add($"stays: {path} is not in the source any more");
        }
        foreach (var (path, old) in before.Items.Where(item => after.Find(item.Key) is null))
        {
            if (IsUnknown(path)) wrong.Add($"removed-unknown: {path} lies on a disk that is away, and left the destination");
            // The record of a FIFO takes the place of that of the file, which goes to the trash.
            else if (old.Sort != Sort.Directory && source.Find(path) is { Sort: Sort.Special }) continue;
            else if (!job.Removes && !Has(source, path) && !MadeWay(path, source) && !WasRenamed(path, source)) wrong.Add($"removed: {path} left the destination, which keeps what the source loses");
        }
        var kept = after.Items.Values.Where(item => item.Sort == Sort.File).Select(item => item.Content).ToHashSet(StringComparer.Ordinal);
        wrong.AddRange(before.Items.Where(item => item.Value.Sort == Sort.File && !kept.Contains(item.Value.Content) && !trash.Contains(item.Value.Content)).Select(item => $"lost: what {item.Key} held is neither in the destination nor in its trash"));
        See(source, away, isWhole: true);
        return wrong;
    }

    /// <summary>Remembers which objects have which names in the source at a run.</summary>
    public void See(Snapshot source, IReadOnlySet<string> away, bool isWhole)
    {
        foreach (var (path, item) in source.Items.Where(item => Has(source, item.Key) && !IsUnknown(item.Key, source, away)))
        {
            if (isWhole || !_known.TryGetValue(path, out var known)) _known[path] = known = [];
            known.Add(item);
        }
    }

    // Nothing is known of what lies on a disk that is away, nor of what has taken the place of its mount point.
    private static bool IsUnknown(string path, Snapshot source, IReadOnlySet<string> away) =>
        away.Any(disk => Tree.IsBelow(path, disk) || (path == disk && source.Find(path) is not { Sort: Sort.Directory }));

    // What the source has, the destination has: content, look and hard links.
    private static IEnumerable<string> Carried(string path, Item item, Snapshot source, Snapshot after, bool looksAlone, Func<string, bool> isMeant)
    {
        if (after.Find(path) is not { } there) yield return $"missing: {path} is in the source alone";
        else if (there.Sort != item.Sort) yield return $"kind: {path} is {item.Sort} in the source and {there.Sort} in the destination";
        else if (there.Content != item.Content) yield return $"content: {path} is '{Short(item.Content)}' in the source and '{Short(there.Content)}' in the destination";
        else if (there.Look != item.Look && !looksAlone) yield return $"look: {path} has {item.Look} in the source and {there.Look} in the destination";
        else if (item.Sort == Sort.File && !source.Twins(path).Where(isMeant).SequenceEqual(after.Twins(path).Where(twin => isMeant(twin) && source.Find(twin) is { Sort: Sort.File })))
            yield return $"links: {path} is one file with [{string.Join(' ', source.Twins(path))}] in the source and with [{string.Join(' ', after.Twins(path))}] in the destination";
    }

    // Devices, sockets and FIFOs are not carried: to the destination such a name is gone.
    private static bool Has(Snapshot source, string path) => source.Find(path) is { Sort: not Sort.Special };

    // A file, or a link, stands where a directory above it stood.
    private static bool MadeWay(string path, Snapshot source) => Tree.Above(path).Any(above => source.Find(above) is { Sort: Sort.File or Sort.Link });

    private bool WasRenamed(string path, Snapshot source) =>
        job.FollowsRenames && _known.TryGetValue(path, out var known) && source.Items.Values.Any(item => known.Exists(one => item.Identity == one.Identity && item.Content == one.Content));

    private static string Short(string text) => text.Length <= 40 ? text : $"{text[..40]}… ({text.Length} bytes)";
}
