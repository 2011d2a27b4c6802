using System.Runtime.InteropServices;

namespace Holdfast.State.Sqlite;

/// <summary>The beginning of <c>struct sqlite3_vfs</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct VfsTable
{
    public int Version;
    public int FileSize;
    public int LongestName;
    public nint Next;
    public nint Name;
    public nint Data;
    public delegate* unmanaged[Cdecl]<nint, byte*, nint, int, int*, int> Open;
    public delegate* unmanaged[Cdecl]<nint, byte*, int, int> Delete;
    public nint Access;
    public delegate* unmanaged[Cdecl]<nint, byte*, int, byte*, int> FullName;

    private const int CommonSize = 136;

    /// <summary>Copies SQLite's usual VFS. The copy lives as long as the process.</summary>
    public static VfsTable* CopyOfUnix(string name)
    {
        Library.Use();
        nint usual;
        fixed (byte* unix = "unix\0"u8)
            usual = Native.sqlite3_vfs_find(unix);
        if (usual == 0)
            throw new StateException("this SQLite has no Unix VFS");
        // Each version of the table is longer than the one before.
        var size = *(int*)usual switch
        {
            >= 3 => CommonSize + 32,
            2 => CommonSize + 8,
            _ => CommonSize,
        };
        var own = (VfsTable*)NativeMemory.AllocZeroed((nuint)size);
        Buffer.MemoryCopy((void*)usual, own, size, size);
        own->Next = 0;
        own->Name = Marshal.StringToCoTaskMemUTF8(name);
        return own;
    }

    /// <summary>Makes a VFS known to SQLite.</summary>
    public static void Register(VfsTable* table)
    {
        if (Native.sqlite3_vfs_register((nint)table, 0) != 0)
            throw new StateException("SQLite could not register a VFS");
    }
}

/// <summary>Version 2 of <c>struct sqlite3_io_methods</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct FileMethods
{
    public int Version;
    public nint Close;
    public delegate* unmanaged[Cdecl]<nint, byte*, int, long, int> Read;
    public delegate* unmanaged[Cdecl]<nint, byte*, int, long, int> Write;
    public nint Truncate;
    public nint Sync;
    public delegate* unmanaged[Cdecl]<nint, long*, int> Size;
    public delegate* unmanaged[Cdecl]<nint, int, int> Lock;
    public nint Unlock;
    public nint CheckReservedLock;
    public nint FileControl;
    public nint SectorSize;
    public nint DeviceCharacteristics;
    public nint MapShared;
    public nint LockShared;
    public nint BarrierShared;
    public nint UnmapShared;
}
