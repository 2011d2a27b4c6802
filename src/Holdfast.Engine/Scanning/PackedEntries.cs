using Holdfast.Engine.Model;

namespace Holdfast.Engine.Scanning;

/// <summary>Consecutive entries of a listing, which are created only when they are needed.</summary>
public abstract class PackedEntries<T>
    where T : class
{
    /// <summary>Number of entries, at least one.</summary>
    public abstract int Count { get; }

    /// <summary>Creates the entries.</summary>
    public abstract ValueTask<List<T>> UnpackAsync(CancellationToken cancellation);
}

/// <summary>Part of a listing: an entry, or several packed ones.</summary>
/// <param name="Entry">The entry; null for packed ones.</param>
/// <param name="Packed">The packed entries; null for a single one.</param>
public readonly record struct Listed<T>(T? Entry, PackedEntries<T>? Packed = null)
    where T : class;

/// <summary>Files and links of one directory that a store lists packed.</summary>
public abstract class PackedFiles : PackedEntries<Entry>
{
    /// <summary>The first of them.</summary>
    public abstract TreePath First { get; }

    /// <summary>The symbolic links among them.</summary>
    public abstract IEnumerable<Entry> Links { get; }

    /// <summary>SHA-256 of all that the listing tells about them.</summary>
    public abstract byte[] ComputeDigest();
}

/// <summary>Recorded files that were found settled.</summary>
/// <param name="files">Which they are.</param>
/// <param name="read">Reads their records.</param>
public sealed class SettledEntries(SettledFiles files, Func<SettledFiles, CancellationToken, ValueTask<List<BaselineEntry>>> read) : PackedEntries<BaselineEntry>
{
    /// <inheritdoc/>
    public override int Count => files.Count;

    /// <summary>Whether source and destination list the same files, and as they did when these were found settled.</summary>
    public bool AreStillSettled(PackedFiles source, PackedFiles destination)
    {
        return source.Count == Count && destination.Count == Count && source.First == files.First && destination.First == files.First
            && source.ComputeDigest().AsSpan().SequenceEqual(files.SourceDigest.Span) && destination.ComputeDigest().AsSpan().SequenceEqual(files.DestinationDigest.Span);
    }

    /// <inheritdoc/>
    public override ValueTask<List<BaselineEntry>> UnpackAsync(CancellationToken cancellation) => read(files, cancellation);
}
