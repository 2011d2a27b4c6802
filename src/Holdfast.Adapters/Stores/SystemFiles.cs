using System.Buffers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Names and limits of system files (<see cref="ISystemFileStore"/>), for every kind of store.</summary>
internal static class SystemFiles
{
    /// <summary>The maximum size of a file in a store: the largest system file, encrypted.</summary>
    public const int MaxKept = ISystemFileStore.MaxSize + (64 << 10);

    private static readonly SearchValues<char> Allowed = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789-.");

    /// <summary>Names in <c>.holdfast</c> that have another purpose.</summary>
    private static readonly string[] Taken = ["lock", "lock-remote", "locks", "marker", "marker.copy", "marker.new", "partial", "parts", "probe", "root", "sha256", "swap", "tmp", "trash", "uploads", "versions"];

    /// <summary>The path of a file, for messages.</summary>
    public static TreePath Shown(string folder, string name = "") => TreePath.From(name.Length == 0 ? $".holdfast/{folder}" : $".holdfast/{folder}/{name}");

    /// <summary>Whether a name can be that of a system file. Other files in such a folder belong to the server.</summary>
    public static bool IsName(ReadOnlySpan<char> name) => name is [not ('.' or '-'), ..] && name.Length <= 256 && !name.ContainsAnyExcept(Allowed);

    /// <summary>Refuses invalid names of folders.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static void Check(string folder)
    {
        if (!IsName(folder) || Taken.Contains(folder, StringComparer.Ordinal)) throw new ArgumentException($"'{folder}' cannot be a folder of system files", nameof(folder));
    }

    /// <summary>Refuses invalid names of files.</summary>
    /// <exception cref="ArgumentException">A name is invalid.</exception>
    public static void Check(string folder, string name)
    {
        Check(folder);
        if (!IsName(name)) throw new ArgumentException($"'{name}' cannot be the name of a system file", nameof(name));
    }

    /// <summary>Refuses invalid names and content that is too large.</summary>
    /// <exception cref="ArgumentException">A name is invalid, or the content is too large.</exception>
    public static void Check(string folder, string name, ReadOnlyMemory<byte> content)
    {
        Check(folder, name);
        if (content.Length > MaxKept) throw TooMany(content);
    }

    /// <summary>The error for content that is too large to be written.</summary>
    public static ArgumentException TooMany(ReadOnlyMemory<byte> content) => new($"{content.Length} bytes are too many for a system file", nameof(content));

    /// <summary>The error for a file that is too large to be a system file.</summary>
    public static StoreException TooLarge(string store, string folder, string name) =>
        new(store, Shown(folder, name), StoreFault.Refused, "is larger than any file Holdfast writes");

    /// <summary>Reads a file of a known size. Content that ends early is a lost connection.</summary>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(string store, string folder, string name, Stream content, long size, CancellationToken cancellation)
    {
        if (size > MaxKept) throw TooLarge(store, folder, name);
        var read = new byte[size];
        try
        {
            await content.ReadExactlyAsync(read, cancellation);
            return read;
        }
        catch (IOException e) { throw new StoreException(store, Shown(folder, name), StoreFault.Transient, e.Message, e); }
    }

    /// <summary>The system files of a folder, in order.</summary>
    public static IReadOnlyList<SystemFile> Ordered(IEnumerable<SystemFile> found) =>
        [.. found.Where(file => IsName(file.Name)).OrderBy(file => file.Name, StringComparer.Ordinal)];
}
