using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Adapters.Files;

/// <summary>One directory of a walk: waiting to be listed, being listed, or listed.</summary>
internal sealed class WalkedDirectory(Entry entry) : IDisposable
{
    private static readonly Comparison<Entry> Order = CanonicalOrder.Compare;
    private EntrySpill? _spill;

    /// <summary>The directory as it was seen from above.</summary>
    public Entry Entry { get; set; } = entry;

    /// <summary>Whether somebody has begun to list it; guarded by the walk's lock.</summary>
    public bool IsTaken { get; set; }

    /// <summary>Whether it is listed, or listing it failed; guarded by the walk's lock.</summary>
    public bool IsDone { get; set; }

    /// <summary>What is in it, in canonical order.</summary>
    public IEnumerator<Listed<Entry>> Children { get; private set; } = Enumerable.Empty<Listed<Entry>>().GetEnumerator();

    /// <summary>The directories in it, in canonical order; directories that are not entered are not among them.</summary>
    public Queue<WalkedDirectory> Below { get; } = new();

    /// <summary>Number of entries held in memory for it.</summary>
    public int Held { get; private set; }

    /// <summary>Whether its entries lie in files; the directories in it are then listed when their turn comes.</summary>
    public bool IsSpilled { get; private set; }

    /// <summary>Why it could not be listed in full; null when it was.</summary>
    public string? Trouble { get; set; }

    /// <summary>Whether it was removed or replaced since its name was listed.</summary>
    public bool HasVanished { get; set; }

    /// <summary>What went wrong in a way that ends the walk.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Takes what was found.</summary>
    public void Fill(List<Entry> found, FilePacker packer)
    {
        found.Sort(Order);
        Held = found.Count + packer.Count;
        foreach (var entry in found)
        {
            if (entry.IsDirectory && entry.Unlisted is null) Below.Enqueue(new WalkedDirectory(entry));
        }
        Children = (packer.Count > 0 ? packer.PackBetween(found, Entry.Path) : found.ConvertAll(entry => new Listed<Entry>(entry))).GetEnumerator();
    }

    /// <summary>Takes what was found in a directory too large for memory: the parts already spilled, and the last.</summary>
    public void Fill(EntrySpill spill, List<Entry> last)
    {
        spill.Add(last);
        IsSpilled = true;
        _spill = spill;
        Children = spill.Merge().Select(entry => new Listed<Entry>(entry)).GetEnumerator();
    }

    /// <summary>Closes the file of its entries. Their enumerator does that too, but only if it was begun.</summary>
    public void Dispose() => _spill?.Dispose();

    /// <summary>The listing of a directory in this one, as they come in order.</summary>
    public WalkedDirectory Next(Entry directory) => IsSpilled ? new WalkedDirectory(directory) : Below.Dequeue();
}
