using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Cluster;

/// <summary>Computes the id of a set from its entries. Nodes of all versions must arrive at the same id.</summary>
/// <param name="maxNames">A set with more files does not list them.</param>
public sealed class FileSetBuilder(int maxNames) : IDisposable
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    // The end of the year 9999: files can have any time.
    private const long LastSecond = 253_402_300_799;

    private readonly IncrementalHash _digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly IncrementalHash _paths = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly List<SetFile> _names = [];
    private long _files;
    private long _bytes;
    private Entry? _newest;

    /// <summary>The entries of a tree that has only these files, with their directories, in canonical order.</summary>
    public static IReadOnlyList<Entry> TreeOf(IEnumerable<SetFile> files)
    {
        var entries = files.Select(file => file.ToEntry()).ToList();
        var directories = entries
            .SelectMany(entry => entry.Path.Parent.AndAbove())
            .Append(TreePath.Root)
            .Distinct()
            .ToArray();
        entries.AddRange(directories.Select(path => new Entry { Path = path, Kind = EntryKind.Directory }));
        entries.Sort(CanonicalOrder.Compare);
        return entries;
    }

    /// <summary>Adds the next entry in canonical order.</summary>
    /// <returns>Whether it counts as a file of the set.</returns>
    public bool Add(Entry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        // Sockets and the like are never copied.
        if (entry.Path.IsRoot || entry.Kind == EntryKind.Special)
            return false;
        Span<byte> facts = stackalloc byte[21];
        facts[0] = (byte)entry.Kind;
        BinaryPrimitives.WriteInt32LittleEndian(facts[1..], entry.Path.Bytes.Length);
        BinaryPrimitives.WriteInt64LittleEndian(facts[5..], entry.IsDirectory ? 0 : entry.Size);
        BinaryPrimitives.WriteInt64LittleEndian(facts[13..], entry.IsFile ? entry.Mtime : 0);
        _digest.AppendData(facts);
        _digest.AppendData(entry.Path.Bytes);
        _digest.AppendData(entry.Target.Span);
        if (entry.IsDirectory)
            return false;
        _paths.AppendData(facts[1..5]);
        _paths.AppendData(entry.Path.Bytes);
        _bytes += entry.IsFile ? entry.Size : 0;
        if (++_files <= maxNames)
            _names.Add(SetFile.Of(entry));
        // A marker is small, and often written in the same tick of the clock as the last file.
        if (_newest is null || (entry.Mtime, -entry.Size).CompareTo((_newest.Mtime, -_newest.Size)) >= 0)
            _newest = entry;
        return true;
    }

    /// <summary>The set of the entries that were added.</summary>
    public FileSet Build()
    {
        var made = DateTimeOffset.FromUnixTimeSeconds(
            Math.Clamp((_newest?.Mtime ?? 0) / NanosecondsPerSecond, 0, LastSecond)
        );
        return new FileSet
        {
            Id = string.Create(CultureInfo.InvariantCulture, $"{made:yyyyMMdd-HHmmss}-{Short(_digest)}"),
            Files = _files,
            Bytes = _bytes,
            Newest = _newest?.Path.ToString(),
            Names = _files > maxNames ? [] : _names,
            PathDigest = Short(_paths),
        };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _digest.Dispose();
        _paths.Dispose();
    }

    private static string Short(IncrementalHash hash) => Convert.ToHexStringLower(hash.GetCurrentHash().AsSpan(0, 8));
}
