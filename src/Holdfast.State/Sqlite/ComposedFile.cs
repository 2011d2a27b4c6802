using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using SQLitePCL;

namespace Holdfast.State.Sqlite;

/// <summary>
/// Lets SQLite read a database that exists in no single file: <see cref="HeldVfs"/> opens a placeholder, whose content
/// comes from a function. A process has at most one.
/// </summary>
internal static unsafe class ComposedFile
{
    /// <summary>The name by which it is opened.</summary>
    public const string Placeholder = "/dev/null";

    private static readonly byte[] Name = Encoding.UTF8.GetBytes(Placeholder);
    private static readonly FileMethods* Table = (FileMethods*)NativeMemory.AllocZeroed((nuint)sizeof(FileMethods));
    private static (long Size, Func<Span<byte>, long, int> Read)? _defined;

    /// <summary>Defines the content.</summary>
    /// <param name="size">Bytes of the content.</param>
    /// <param name="read">Fills a buffer from an offset, and returns the number of bytes.</param>
    public static void Define(long size, Func<Span<byte>, long, int> read) => _defined = (size, read);

    /// <summary>Redirects the reads of a file that was just opened, if it is the placeholder.</summary>
    public static void Redirect(byte* name, nint file)
    {
        if (_defined is null || !MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name).SequenceEqual(Name))
            return;
        var methods = (FileMethods**)file;
        *Table = **methods;
        // Later versions can map the file into memory, which would bypass the function.
        Table->Version = 1;
        Table->Read = &Read;
        Table->Size = &Size;
        *methods = Table;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(nint file, byte* bytes, int length, long offset)
    {
        var buffer = new Span<byte>(bytes, length);
        try
        {
            var read = _defined!.Value.Read(buffer, offset);
            buffer[read..].Clear();
            return read == length ? raw.SQLITE_OK : raw.SQLITE_IOERR_SHORT_READ;
        }
        catch (IOException)
        {
            return raw.SQLITE_IOERR_READ;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Size(nint file, long* size)
    {
        *size = _defined!.Value.Size;
        return raw.SQLITE_OK;
    }
}
