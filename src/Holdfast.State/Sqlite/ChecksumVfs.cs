using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Holdfast.State.Sqlite;

/// <summary>
/// SQLite's Unix VFS, which also writes and checks <see cref="PageChecksums"/> in the databases that have them.
/// </summary>
internal static unsafe class ChecksumVfs
{
    /// <summary>SQLITE_IOERR_DATA, the result of reading a page with a wrong checksum.</summary>
    public const int WrongChecksum = raw.SQLITE_IOERR | (32 << 8);

    private const int DatabaseFile = 0x100;
    private const int LogFile = 0x80000;
    private static readonly Lazy<string> Registered = new(Register);
    private static delegate* unmanaged[Cdecl]<nint, byte*, nint, int, int*, int> _open;
    private static int _stateOffset;

    /// <summary>The name by which SQLite knows it.</summary>
    public static string Name => Registered.Value;

    private static string Register()
    {
        const string name = "checksums";
        var table = VfsTable.CopyOfUnix(name);
        _open = table->Open;
        table->Open = &Open;
        _stateOffset = (table->FileSize + 7) & ~7;
        table->FileSize = _stateOffset + sizeof(OpenFile);
        VfsTable.Register(table);
        return name;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Open(nint table, byte* name, nint file, int flags, int* opened)
    {
        var code = _open(table, name, file, flags, opened);
        if (code != raw.SQLITE_OK || (flags & (DatabaseFile | LogFile)) == 0)
            return code;
        var state = StateOf(file);
        var usual = *(FileMethods**)file;
        var database = (flags & LogFile) == 0 ? state : StateOf(Native.sqlite3_database_file_object(name));
        *state = new OpenFile
        {
            Methods = *usual,
            Usual = usual,
            Database = database,
        };
        // Version 3 can map the file into memory, which would bypass the checks.
        state->Methods.Version = 2;
        state->Methods.Read = &Read;
        state->Methods.Write = &Write;
        *(FileMethods**)file = &state->Methods;
        return code;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(nint file, byte* bytes, int length, long offset)
    {
        var state = StateOf(file);
        var code = state->Usual->Read(file, bytes, length, offset);
        var content = new Span<byte>(bytes, length);
        var isRead = code is raw.SQLITE_OK or raw.SQLITE_IOERR_SHORT_READ;
        return isRead && HasChecksum(state, content) && !PageChecksums.IsIntact(content) ? WrongChecksum : code;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Write(nint file, byte* bytes, int length, long offset)
    {
        var state = StateOf(file);
        var content = new Span<byte>(bytes, length);
        if (HasChecksum(state, content))
            PageChecksums.Update(content);
        return state->Usual->Write(file, bytes, length, offset);
    }

    // Headers and frames of the log have other lengths than pages. Each transaction begins with the first page.
    private static bool HasChecksum(OpenFile* file, ReadOnlySpan<byte> content)
    {
        if (int.IsPow2(content.Length) && PageChecksums.IsHeader(content))
            file->Database->PageSize = content.Length;
        return content.Length == file->Database->PageSize;
    }

    private static OpenFile* StateOf(nint file) => (OpenFile*)(file + _stateOffset);

    // Follows SQLite's own data of an open file.
    [StructLayout(LayoutKind.Sequential)]
    private struct OpenFile
    {
        public FileMethods Methods;
        public FileMethods* Usual;
        public OpenFile* Database;

        // 0 while the database is not known to have checksums.
        public int PageSize;
    }
}
