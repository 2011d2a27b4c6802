using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Recognizes a database that a power cut has left empty, or with zeros in place of its header.</summary>
internal static class BlankDatabase
{
    /// <summary>Whether a file with such a size can be one.</summary>
    public static bool MayBe(Entry file) => file.Size % DatabaseFiles.SmallestPage == 0;

    /// <summary>Checks a file that is about to replace its copy.</summary>
    /// <param name="store">Name of its store.</param>
    /// <param name="file">The file.</param>
    /// <param name="start">Its first bytes.</param>
    /// <param name="readCopy">Reads those of the copy.</param>
    /// <exception cref="StoreException">It is one.</exception>
    public static async ValueTask CheckAsync(
        string store,
        Entry file,
        byte[] start,
        Func<int, ValueTask<byte[]>> readCopy
    )
    {
        if (start.AsSpan().ContainsAnyExcept((byte)0))
            return;
        var earlier = await readCopy(DatabaseFiles.Magic.Length);
        if (!DatabaseFiles.Magic.SequenceEqual(earlier))
            return;
        var cause =
            $"it {(file.Size == 0 ? "is empty" : "begins with zeros, which its application may repair from a log")}; "
            + "if that is intended, delete it or write to it";
        throw CaptureErrors.Translate(new CaptureException(CaptureFault.Damaged, cause), store, file.Path);
    }
}
