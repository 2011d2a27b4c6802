using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Holdfast.State.Sqlite;
using static System.FormattableString;

namespace Holdfast.State.Merging;

/// <summary>
/// A key of several columns as one text, such as <c>'vast-7', 12</c>. Sources compute it, and merged databases store it.
/// SQLite's own <c>quote</c> would not do: its text for a real number differs between versions.
/// </summary>
internal static unsafe class CompositeKey
{
    private const string Separator = ", ";
    private const int Utf8 = 1;
    private const int Deterministic = 0x800;
    private const int DirectOnly = 0x80000;
    private const nint Transient = -1;

    /// <summary>The SQL for the key that some values make; it is NULL if one of them is.</summary>
    public static string Join(IEnumerable<string> values) => $"holdfast_join({string.Join(", ", values)})";

    /// <summary>The SQL for one value of a key.</summary>
    public static string Part(string key, int part) => Invariant($"holdfast_part({key}, {part})");

    /// <summary>Gives a connection the functions of that SQL.</summary>
    public static void Register(Connection connection)
    {
        connection.AddFunction("holdfast_join", Utf8 | Deterministic | DirectOnly, &JoinValues);
        connection.AddFunction("holdfast_part", Utf8 | Deterministic | DirectOnly, &FindPart);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void JoinValues(nint context, int count, nint arguments)
    {
        var parts = new string?[count];
        for (var i = 0; i < count; i++)
            parts[i] = Format(((nint*)arguments)[i]);
        if (Array.IndexOf(parts, null) < 0)
            ReturnText(context, string.Join(Separator, parts));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void FindPart(nint context, int count, nint arguments)
    {
        var (key, wanted) = (ReadText(((nint*)arguments)[0]), Native.sqlite3_value_int64(((nint*)arguments)[1]));
        var (start, isQuoted) = (0, false);
        for (var at = 0; at <= key.Length; at++)
        {
            isQuoted ^= at < key.Length && key[at] == '\'';
            if (at < key.Length && (isQuoted || key[at] != Separator[0]))
                continue;
            if (wanted-- == 0 && start < at)
                Return(context, key[start..at]);
            start = at + Separator.Length;
        }
    }

    private static string? Format(nint value)
    {
        switch ((SqlType)Native.sqlite3_value_type(value))
        {
            case SqlType.Integer:
                return Invariant($"{Native.sqlite3_value_int64(value)}");
            case SqlType.Real:
                var real = Invariant($"{Native.sqlite3_value_double(value):R}");
                return real.AsSpan().ContainsAny(".EI") ? real : $"{real}.0";
            case SqlType.Text:
                return $"'{ReadText(value).Replace("'", "''", StringComparison.Ordinal)}'";
            case SqlType.Blob:
                var bytes = Native.sqlite3_value_blob(value);
                return $"x'{Convert.ToHexStringLower(new ReadOnlySpan<byte>(bytes, Native.sqlite3_value_bytes(value)))}'";
            default:
                return null;
        }
    }

    // The result stays NULL for a text that is no value: an application can write anything into a stored key.
    private static void Return(nint context, string part)
    {
        var bytes = new byte[part.Length];
        if (part is ['\'', .. var text, '\''])
            ReturnText(context, text.Replace("''", "'", StringComparison.Ordinal));
        else if (long.TryParse(part, CultureInfo.InvariantCulture, out var number))
            Native.sqlite3_result_int64(context, number);
        else if (double.TryParse(part, CultureInfo.InvariantCulture, out var real))
            Native.sqlite3_result_double(context, real);
        else if (part is ['x', '\'', .. var hex, '\''] && Convert.FromHexString(hex, bytes, out _, out var length) == 0)
            fixed (byte* start = bytes)
                Native.sqlite3_result_blob(context, start, length, Transient);
    }

    // Latin-1 keeps each byte, also of text that is not valid UTF-8.
    private static string ReadText(nint value)
    {
        var start = Native.sqlite3_value_text(value);
        return Encoding.Latin1.GetString(new ReadOnlySpan<byte>(start, Native.sqlite3_value_bytes(value)));
    }

    // The address of an empty array is null, which SQLite would take for NULL.
    private static void ReturnText(nint context, string text)
    {
        fixed (byte* start = Encoding.Latin1.GetBytes($"{text}\0"))
            Native.sqlite3_result_text(context, start, text.Length, Transient);
    }
}
