using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace Holdfast.State.Sqlite;

/// <summary>
/// Lets SQLite read a database in WAL mode without the lock on its file; those on its shared memory stay.
/// That lock tells an application which closes the database that it is not the last user, so it skips its checkpoint.
/// </summary>
internal static unsafe class UnlockedFile
{
    /// <summary>The parameter of a URI that asks for this.</summary>
    public const string Parameter = "unlocked";

    private const int SharedLock = 1;
    private static readonly byte[] Key = System.Text.Encoding.ASCII.GetBytes($"{Parameter}\0");
    private static readonly FileMethods* Table = (FileMethods*)NativeMemory.AllocZeroed((nuint)sizeof(FileMethods));

    /// <summary>Redirects the locks of a file that was just opened, if it is a database whose URI asks for that.</summary>
    public static void Redirect(byte* name, nint file, int flags)
    {
        fixed (byte* key = Key)
            if ((flags & raw.SQLITE_OPEN_MAIN_DB) == 0 || Native.sqlite3_uri_boolean(name, key, 0) == 0)
                return;
        var methods = (FileMethods**)file;
        var own = **methods;
        own.Version = 2;
        own.Lock = &Lock;
        *Table = own;
        *methods = Table;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Lock(nint file, int level) => level == SharedLock ? raw.SQLITE_OK : raw.SQLITE_BUSY;
}
