using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>A file of the source that is archived.</summary>
/// <param name="Source">The file.</param>
/// <param name="Copy">What is recorded of its copy.</param>
public sealed record ArchivedFile(Entry Source, BaselineEntry Copy)
{
    /// <summary>Bytes that removing it frees. A further name of a file keeps its content.</summary>
    public long Bytes => Source.Links > 1 ? 0 : Source.Data;
}

/// <summary>
/// Chooses which archived files are removed from the source: those that are old enough and still as they were copied, the oldest first. Pure, like all planners. It only
/// remembers as many files as one run removes.
/// </summary>
/// <param name="modifiedBefore">Only files modified and created before this moment (nanoseconds since 1970) are removed.</param>
/// <param name="most">The number of files that are removed at once; the next run removes others.</param>
public sealed class ArchivePlanner(long modifiedBefore, int most = 100_000)
{
    private readonly PriorityQueue<ArchivedFile, long> _oldest = new();

    // A repository of git, restic or borg needs its oldest files, so they stay as long as any of its files is young.
    private readonly HashSet<TreePath> _used = [];
    private readonly HashSet<TreePath> _signs = [];

    /// <summary>Files in the source.</summary>
    public long SourceFiles { get; private set; }

    /// <summary>Number of files that could be removed.</summary>
    public long Removable { get; private set; }

    /// <summary>Bytes that removing all of them would free.</summary>
    public long RemovableBytes { get; private set; }

    /// <summary>Takes the next file of the source, with what is recorded of its copy; null for nothing.</summary>
    public void Take(Entry source, BaselineEntry? copy)
    {
        ArgumentNullException.ThrowIfNull(source);
        // Where restic has its keys, borg has hints with a number.
        if (source.Path.Name.StartsWith("hints."u8)) _signs.Add(source.Path.Parent.Child("keys"u8));
        else if (IsSign(source.Path.Name)) _signs.Add(source.Path);
        if (!source.IsFile) return;
        SourceFiles++;
        if (!IsOld(source) && !_used.Contains(source.Path.Parent)) _used.UnionWith(source.Path.Parent.AndAbove());
        if (copy is null || !IsAsCopied(source, copy) || !IsOld(source)) return;
        var archived = new ArchivedFile(source, copy);
        Removable++;
        RemovableBytes += archived.Bytes;
        // The youngest makes way first.
        _oldest.Enqueue(archived, -source.Mtime);
        if (_oldest.Count > most) _oldest.Dequeue();
    }

    /// <summary>The files to remove, the oldest first.</summary>
    /// <param name="bytes">The bytes to free; null to remove all of them.</param>
    /// <param name="stuck">Files that could not be removed before. They are tried again, but not relied on.</param>
    public IReadOnlyList<ArchivedFile> Choose(long? bytes, IReadOnlySet<TreePath>? stuck = null)
    {
        var chosen = new List<ArchivedFile>();
        var freed = 0L;
        foreach (var (file, _) in _oldest.UnorderedItems.OrderBy(item => item.Element.Source.Mtime).ThenBy(item => item.Element.Source.Path.ToString(), StringComparer.Ordinal))
        {
            if (freed >= bytes) break;
            if (file.Source.Path.Parent.AndAbove().Any(directory => _used.Contains(directory) && IsRepository(directory))) continue;
            chosen.Add(file);
            freed += stuck?.Contains(file.Source.Path) == true ? 0 : file.Bytes;
        }
        return chosen;
    }

    private static bool IsSign(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("config"u8) || name.SequenceEqual("data"u8) || name.SequenceEqual("keys"u8);

    private bool IsRepository(TreePath directory) =>
        directory.Name.EndsWith(".git"u8)
        || (_signs.Contains(directory.Child("config"u8)) && _signs.Contains(directory.Child("data"u8)) && _signs.Contains(directory.Child("keys"u8)));

    private static bool IsAsCopied(Entry source, BaselineEntry copy) =>
        copy is { Kind: EntryKind.File, Hash: not null, IsDamaged: false, IsUnfinished: false, GoneAt: 0 } && copy.Size == source.Size && copy.SourceFor(source) == Stamp.Of(source);

    // What was unpacked or restored has the date of the original, but somebody needs it now.
    private bool IsOld(Entry source) => source.Mtime < modifiedBefore && (source.Btime != 0 ? source.Btime : source.Ctime) < modifiedBefore;
}
