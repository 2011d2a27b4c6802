namespace Holdfast.Engine.Model;

/// <summary>
/// The directory <c>lost+found</c> at the top of a file system, into which a check of a damaged disk puts what it recovers. Only root may open it. It belongs to
/// the file system, so stores do not list it, unless a directory of that name is copied there.
/// </summary>
public static class LostAndFound
{
    private const int RootOnly = Modes.O700;

    private static ReadOnlySpan<byte> Name => "lost+found"u8;

    /// <summary>Its path at the top of a store.</summary>
    public static TreePath AtTop { get; } = TreePath.Root.Child(Name);

    /// <summary>Whether a directory at the top of a file system is this one.</summary>
    public static bool Is(Entry directory)
    {
        return directory is { IsDirectory: true, Mode: RootOnly } && directory.Path.Name.SequenceEqual(Name);
    }

    /// <summary>Whether a directory at the top of a store on a server is this one. The server does not tell whether a file system begins there.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="isClosed">Whether it cannot be listed.</param>
    public static bool IsOfServer(Entry directory, bool isClosed)
    {
        return directory is { IsDirectory: true, Path.Depth: 1 } && (isClosed || directory.Mode == RootOnly) && directory.Path.Name.SequenceEqual(Name);
    }

    /// <summary>Whether a directory that is not listed may be this one. Then its absence proves nothing, and earlier copies are kept.</summary>
    /// <param name="path">Its path.</param>
    /// <param name="mode">Its last mode; null if that is not known.</param>
    public static bool MayBe(TreePath path, int? mode) =>
        !path.IsRoot && path.Name.SequenceEqual(Name) && (path.Depth == 1 || mode is null or RootOnly);
}
