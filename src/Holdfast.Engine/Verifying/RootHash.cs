using Holdfast.Engine.Model;

namespace Holdfast.Engine.Verifying;

/// <summary>A side of the baseline.</summary>
public enum TreeSide : byte
{
    /// <summary>The source as last recorded.</summary>
    Source,

    /// <summary>The destination as last recorded.</summary>
    Destination,
}

/// <summary>The two hashes of a directory with everything below it.</summary>
/// <param name="Path">The directory.</param>
/// <param name="Content">Its content node, 32 bytes.</param>
/// <param name="Metadata">Its metadata node, 32 bytes.</param>
public readonly record struct DirectoryHash(TreePath Path, ReadOnlyMemory<byte> Content, ReadOnlyMemory<byte> Metadata);

/// <summary>
/// A hash of the content of a tree and one of its metadata. Two trees with the same content hash have the same names, kinds, contents and
/// link targets; with the same metadata hash also the same modes, owners and times, as far as both stores support them. Version 1; the
/// format is described in <see cref="RootHasher"/>.
/// </summary>
public sealed record RootHash
{
    /// <summary>Version of the format; hashes of different versions cannot be compared.</summary>
    public const int Version = 1;

    /// <summary>The root directory's content node, 32 bytes.</summary>
    public required ReadOnlyMemory<byte> Content { get; init; }

    /// <summary>The root directory's metadata node, 32 bytes.</summary>
    public required ReadOnlyMemory<byte> Metadata { get; init; }

    /// <summary>Entries in the tree, without the root.</summary>
    public long Entries { get; init; }

    /// <summary>Regular files among them.</summary>
    public long Files { get; init; }

    /// <summary>Bytes of their content.</summary>
    public long Bytes { get; init; }

    /// <summary>Files whose content was never read, and is not part of the content hash.</summary>
    public long Unread { get; init; }

    /// <summary>Files whose content was verified.</summary>
    public long Verified { get; init; }

    /// <summary>The oldest verification of a file, in seconds since 1970-01-01 UTC; 0 for none.</summary>
    public long OldestVerified { get; init; }

    /// <summary>The latest verification of a file, in seconds since 1970-01-01 UTC; 0 for none.</summary>
    public long NewestVerified { get; init; }

    /// <summary>Whether the content of every file is known.</summary>
    public bool IsComplete => Unread == 0;

    /// <summary>The content hash for people: <c>sha256:…</c>.</summary>
    public string ContentText => "sha256:" + Convert.ToHexStringLower(Content.Span);

    /// <summary>The metadata hash for people: <c>sha256:…</c>.</summary>
    public string MetadataText => "sha256:" + Convert.ToHexStringLower(Metadata.Span);

    /// <summary>Computes the root hash of one side of a baseline.</summary>
    /// <param name="baseline">Rows in canonical order.</param>
    /// <param name="side">Whose metadata is hashed; the content is the same on both sides.</param>
    /// <param name="common">What both stores can keep: the rest is left out.</param>
    /// <param name="directory">Called for every directory after all directories below it; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="InvalidDataException">The rows are out of order.</exception>
    public static async ValueTask<RootHash> OfAsync(
        IAsyncEnumerable<BaselineEntry> baseline, TreeSide side, Fidelity common, Action<DirectoryHash>? directory, CancellationToken cancellation)
    {
        using var hasher = new RootHasher(side, common, directory);
        await foreach (var row in baseline.WithCancellation(cancellation)) hasher.Add(row);
        return hasher.Finish();
    }
}
