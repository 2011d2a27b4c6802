using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>How a tree is walked.</summary>
internal sealed record WalkSettings
{
    /// <summary>The tree.</summary>
    public required TreeRoot Root { get; init; }

    /// <summary>Names that stay out; an excluded directory is not entered.</summary>
    public FilterSet Filters { get; init; } = FilterSet.Empty;

    /// <summary>Threads that list ahead; 0 lists in the reader's own.</summary>
    public int Workers { get; init; }

    /// <summary>Counts names of files that have several; null when nobody asks.</summary>
    public HardLinkCounter? Census { get; init; }

    /// <summary>Entries of which <see cref="Entry.Xattrs"/> is set when they have none; null for no entry.</summary>
    public Func<Entry, bool>? WantsXattrs { get; init; }

    /// <summary>Whether a name keeps the files of its directory from being returned packed; null when none are.</summary>
    public Func<ReadOnlySpan<byte>, bool>? KeepsUnpacked { get; init; }

    /// <summary>Object number of the store's own directory, which stays out wherever it lies; 0 for none.</summary>
    public ulong OwnInode { get; init; }

    /// <summary>Told of each <c>.holdfast</c> that stays out and is not the store's own; null when nobody asks.</summary>
    public Action<TreePath>? SawReserved { get; init; }

    /// <summary>See <see cref="Engine.Abstractions.ListRequest.LeavesOut"/>.</summary>
    public IReadOnlySet<string> LeavesOut { get; init; } = new HashSet<string>();

    /// <summary>See <see cref="Engine.Abstractions.ListRequest.IncludesLostAndFound"/>.</summary>
    public bool IncludesLostAndFound { get; init; }

    /// <summary>So many entries of one directory are sorted in memory; more go through files.</summary>
    public int SpillFrom { get; init; } = 250_000;

    /// <summary>Where those files are made, without a name.</summary>
    public string SpillDirectory { get; init; } = "/tmp";
}
