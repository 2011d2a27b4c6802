using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Holdfast.State.Sqlite;

/// <summary>
/// SQLite's own way to files, but for two things: names are taken as they are, so that one below a held descriptor stays there however
/// often somebody moves what it was found by; and outside of directories of our own everything is opened for reading alone, nothing is
/// made, and nothing removed. By itself SQLite opens logs for writing even where it only reads, and a journal may name any file.
/// </summary>
internal static unsafe class HeldVfs
{
    /// <summary>What it is called when a database is opened.</summary>
    public const string Name = "held";

    private const int CannotOpen = 14;
    private const int ReadOnly = 1;
    private const int Changing = 2 | 4 | 8 | 16; // to write, to make, to remove at the end, to make alone
    private const int CannotDelete = 2570;
    private static readonly Lazy<bool> Registered = new(Register);
    private static byte[][] _ours = [];
    private static delegate* unmanaged[Cdecl]<nint, byte*, nint, int, int*, int> _open;
    private static delegate* unmanaged[Cdecl]<nint, byte*, int, int> _delete;

    /// <summary>Makes it known to SQLite.</summary>
    public static void Use() => _ = Registered.Value;

    /// <summary>Lets files be made, written and removed in some directories.</summary>
    public static void MayWriteBelow(params string[] directories) => _ours = Array.ConvertAll(directories, System.Text.Encoding.UTF8.GetBytes);

    private static bool Register()
    {
        var own = VfsTable.CopyOfUnix(Name);
        _open = own->Open;
        _delete = own->Delete;
        own->Open = &Open;
        own->Delete = &Delete;
        own->FullName = &FullName;
        VfsTable.Register(own);
        return true;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int FullName(nint table, byte* name, int room, byte* answer)
    {
        var text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name);
        if (text.Length >= room) return CannotOpen;
        text.CopyTo(new Span<byte>(answer, room));
        answer[text.Length] = 0;
        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Delete(nint table, byte* name, int syncs) =>
        IsOurs(name) ? _delete(table, name, syncs) : CannotDelete;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Open(nint table, byte* name, nint file, int flags, int* opened)
    {
        var code = _open(table, name, file, name is null || IsOurs(name) ? flags : (flags & ~Changing) | ReadOnly, opened);
        if (code != 0) return code;
        ComposedFile.Redirect(name, file);
        UnlockedFile.Redirect(name, file, flags);
        return code;
    }

    private static bool IsOurs(byte* name)
    {
        var text = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(name);
        foreach (var directory in _ours)
            if (text.StartsWith(directory)) return true;
        return false;
    }
}
