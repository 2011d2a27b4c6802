using System.Runtime.InteropServices;

namespace Holdfast.State.Sqlite;

/// <summary>
/// The calls that are made a dozen times for every row. They take the bare pointer, because guarding a handle costs more
/// than what they do, and tell the collector nothing, because none of them waits for anything.
/// And some that the provider does not have, or not with plain function pointers.
/// </summary>
internal static unsafe partial class Native
{
    /// <summary>The file of the library. Another name would only be found where its development files are installed.</summary>
    public const string Name = "libsqlite3.so.0";

    /// <summary>SQLite copies what is bound before the call returns.</summary>
    public static readonly nint Transient = -1;

#pragma warning disable IDE1006, SA1300 // the names are SQLite's
    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_bind_int64(nint statement, int index, long value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_bind_null(nint statement, int index);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_bind_blob(nint statement, int index, byte* bytes, int length, nint destructor);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_bind_text(nint statement, int index, byte* bytes, int length, nint destructor);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_column_type(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial long sqlite3_column_int64(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* sqlite3_column_blob(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_column_bytes(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* sqlite3_column_text(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_bind_double(nint statement, int index, double value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial nint sqlite3_column_value(nint statement, int column);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_value_type(nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial long sqlite3_value_int64(nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial double sqlite3_value_double(nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial byte* sqlite3_value_blob(nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_value_bytes(nint value);

    [LibraryImport(Name), SuppressGCTransition]
    public static partial int sqlite3_value_bytes16(nint value);

    // Variadic in C. On Linux, x64 and arm64 pass its arguments like fixed ones.
    [LibraryImport(Name)]
    public static partial int sqlite3_db_config(nint database, int option, int value, int* result);

    [LibraryImport(Name)]
    public static partial int sqlite3_file_control(nint database, nint schema, int operation, nint* value);

    // Variadic as well.
    [LibraryImport(Name)]
    public static partial int sqlite3_config(int option, int value);

    [LibraryImport(Name)]
    public static partial int sqlite3_step(nint statement);

    [LibraryImport(Name)]
    public static partial nint sqlite3_vfs_find(byte* name);

    [LibraryImport(Name)]
    public static partial int sqlite3_uri_boolean(byte* name, byte* parameter, int otherwise);

    [LibraryImport(Name)]
    public static partial int sqlite3_vfs_register(nint table, int asDefault);

    [LibraryImport(Name)]
    public static partial nint sqlite3_database_file_object(byte* name);

    [LibraryImport(Name)]
    public static partial int sqlite3_file_control(nint database, nint schema, int operation, ref int value);

    [LibraryImport(Name)]
    public static partial int sqlite3_create_collation(
        nint database, byte* name, int encoding, nint data,
        delegate* unmanaged[Cdecl]<nint, int, nint, int, nint, int> compare);

    [LibraryImport(Name)]
    public static partial int sqlite3_create_function(
        nint database, byte* name, int parameters, int flags, nint data,
        delegate* unmanaged[Cdecl]<nint, int, nint, void> call, nint step, nint final);

    [LibraryImport(Name)]
    public static partial void sqlite3_result_error(nint context, byte* message, int length);

    [LibraryImport(Name)]
    public static partial void sqlite3_result_int64(nint context, long value);

    [LibraryImport(Name)]
    public static partial void sqlite3_result_double(nint context, double value);

    [LibraryImport(Name)]
    public static partial void sqlite3_result_text(nint context, byte* text, int length, nint destructor);

    [LibraryImport(Name)]
    public static partial void sqlite3_result_blob(nint context, byte* bytes, int length, nint destructor);

    [LibraryImport(Name)]
    public static partial byte* sqlite3_value_text(nint value);
#pragma warning restore IDE1006, SA1300
}
