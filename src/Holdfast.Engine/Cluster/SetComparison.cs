namespace Holdfast.Engine.Cluster;

/// <summary>What a set lacks of the one before. It takes one file at a time, so the sets can have any size.</summary>
public sealed class SetComparison
{
    private readonly List<SetFile> _missing = [];

    /// <summary>Number of files in the set before.</summary>
    public long Files { get; private set; }

    /// <summary>Their size in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Number of those that the new set lacks.</summary>
    public long MissingCount { get; private set; }

    /// <summary>The first of them.</summary>
    public IReadOnlyList<SetFile> Missing => _missing;

    /// <summary>The first file that has lost most of its content, with its new size; null if none has.</summary>
    public (SetFile Before, long Size)? Shrunk { get; private set; }

    /// <summary>Compares two sets by their names; null unless both name all their files.</summary>
    public static SetComparison? Of(FileSet before, FileSet after)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
        if (!before.HasNames || !after.HasNames)
            return null;
        var sizes = after.Names.ToDictionary(file => file.Path, file => file.Size, StringComparer.Ordinal);
        var comparison = new SetComparison();
        foreach (var file in before.Names)
            comparison.Add(file, sizes.TryGetValue(file.Path, out var size) ? size : null);
        return comparison;
    }

    /// <summary>Adds a file of the set before.</summary>
    /// <param name="file">The file.</param>
    /// <param name="size">Its size in the new set; null if that lacks it.</param>
    public void Add(SetFile file, long? size)
    {
        ArgumentNullException.ThrowIfNull(file);
        (Files, Bytes) = (Files + 1, Bytes + file.Size);
        if (size is null && ++MissingCount <= FileSet.MaxNames)
            _missing.Add(file);
        if (size is { } left && SetRules.HasShrunk(file, left))
            Shrunk ??= (file, left);
    }
}
