using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds the files that a new installation has made under saved names, such as a key or an empty database. They were
/// there before any saved file came back, so they are no later states of the saved ones, whatever their times say.
/// </summary>
public sealed class InstalledFiles
{
    // Further files count as later states.
    private const int MaxFiles = 100_000;

    // A restore begins many files at once, and the first of them may have been edited since.
    private const long TogetherNanoseconds = 100_000_000;

    private readonly List<ComparedEntry> _candidates = [];
    private readonly Dictionary<TreePath, bool> _isNew = [];
    private long _firstKnown = long.MaxValue;
    private long _latestKnown = long.MinValue;

    /// <summary>Those among all entries that were added. A plan can have several operations for one of them.</summary>
    public IEnumerable<ComparedEntry> All => _candidates.Where(IsInstalled).DistinctBy(file => file.Path);

    /// <summary>
    /// The edited files that were saved after all files which came back unchanged. They may as well have come from an
    /// older backup.
    /// </summary>
    public IEnumerable<ComparedEntry> Unproven =>
        _candidates
            .Where(file => file.Wanted!.PlacedAt > _latestKnown)
            .Where(file => _latestKnown > long.MinValue || _isNew.GetValueOrDefault(file.Entry.Path.Parent))
            .DistinctBy(file => file.Path);

    /// <summary>Whether an entry is another one than that which was saved under its name.</summary>
    public static bool IsAnother(Entry entry, BaselineEntry saved) =>
        entry.Inode != saved.Source.Inode || (saved.Btime != 0 && entry.Btime != saved.Btime);

    /// <summary>Takes an entry of the source.</summary>
    public void Add(ComparedEntry compared, EntryAge age)
    {
        if (compared is not { Entry: { Btime: not 0 } entry, Wanted: { } saved })
            return;
        if (entry.IsFile && age == EntryAge.Same && IsAnother(entry, saved))
            _latestKnown = Math.Max(_latestKnown, saved.PlacedAt);
        if (entry.IsDirectory)
            _isNew[entry.Path] = IsAnother(entry, saved);
        else if (entry.IsFile && age is EntryAge.Same or EntryAge.Older or EntryAge.Stricter)
            _firstKnown = Math.Min(_firstKnown, entry.Btime);
        else if (entry.IsFile && age == EntryAge.Newer && IsAnother(entry, saved) && _candidates.Count < MaxFiles)
            _candidates.Add(compared);
    }

    // In directories that have stayed, programs also replace their files when they save them.
    private bool IsInstalled(ComparedEntry file)
    {
        var (entry, directory) = (file.Entry, file.Entry.Path.Parent);
        var isInNew = _isNew.GetValueOrDefault(directory);
        if (entry.Size < file.Wanted!.Size / 2)
            return entry.Btime < _firstKnown && (isInNew || _firstKnown < long.MaxValue);
        // It was restored first, and is in use since.
        if (entry.Mtime > _firstKnown && entry.Size >= file.Wanted.Size)
            return false;
        return entry.Btime < _firstKnown - TogetherNanoseconds
            && isInNew
            && directory.AndAbove().Append(TreePath.Root).All(one => _isNew.GetValueOrDefault(one, true));
    }
}
