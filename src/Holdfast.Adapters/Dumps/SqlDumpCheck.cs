using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Programs;

namespace Holdfast.Adapters.Dumps;

/// <summary>Counts the rows of an SQL dump while it passes, and requires the line that ends a complete one.</summary>
internal abstract partial class SqlDumpCheck(string kind, string? database, string end) : DumpCheck
{
    private const int MaxLine = 256 << 10;
    private readonly Dictionary<string, long> _rows = [];
    private readonly ArrayBufferWriter<byte> _line = new();
    private string? _table;

    /// <summary>See <see cref="DumpManifest.Gap"/>.</summary>
    public string? Gap { get; set; }

    /// <summary>How many of the rows of each table are earlier ones; known at the end of the dump.</summary>
    public IReadOnlyDictionary<string, long> History { get; init; } = new Dictionary<string, long>();

    /// <summary>Rows of the current table so far.</summary>
    protected long Count { get; set; }

    public override void Take(ReadOnlySpan<byte> data)
    {
        base.Take(data);
        while (!data.IsEmpty)
        {
            if (_table is null)
                data = data[TakeLine(data)..];
            else if (TakeRows(data) is { } length)
            {
                (_rows[_table], _table, Count) = (Count, null, 0);
                data = data[length..];
            }
            else
                return;
        }
    }

    public override string Finish(string errors)
    {
        if (Error().IsMatch(errors))
            throw new ProgramException($"the dump program reported: {errors}");
        var rows = _rows.ToDictionary(table => table.Key, table => table.Value - History.GetValueOrDefault(table.Key));
        return _table is null && Tail.EndsWith('\n') && Tail.Contains($"\n{end}", StringComparison.Ordinal)
            ? new DumpManifest(kind, database, rows) { History = History, Gap = Gap }.ToLine()
            : throw new ProgramException("the dump ended early");
    }

    /// <summary>The table whose rows follow a line; null if none do.</summary>
    protected abstract string? FindTable(string line);

    /// <summary>Counts rows. Returns the number of bytes up to their end; null if they go on.</summary>
    protected abstract int? TakeRows(ReadOnlySpan<byte> data);

    [GeneratedRegex(@"^\S+ (got )?(error|fatal|couldn't)\b", RegexOptions.IgnoreCase | RegexOptions.Multiline)]
    private static partial Regex Error();

    private int TakeLine(ReadOnlySpan<byte> data)
    {
        var newline = data.IndexOf((byte)'\n');
        var part = newline < 0 ? data : data[..newline];
        _line.Write(part[..Math.Min(part.Length, MaxLine - _line.WrittenCount)]);
        if (newline < 0)
            return data.Length;
        _table = FindTable(Encoding.UTF8.GetString(_line.WrittenSpan));
        _line.ResetWrittenCount();
        return newline + 1;
    }
}

/// <summary>Dumps of PostgreSQL: each row is a line after <c>COPY</c>.</summary>
internal sealed partial class PostgresDumpCheck(string? database)
    : SqlDumpCheck("postgres", database, $"-- PostgreSQL database {(database is null ? "cluster " : "")}dump complete")
{
    private string? _encoding;
    private string? _header;
    private bool _isAnnounced;
    private int _column;
    private bool _isEscape;

    protected override string? FindTable(string line)
    {
        if (_encoding is null && line.Split('\'') is ["SET client_encoding = ", var encoding, ";"])
            _encoding = encoding;
        _isAnnounced |= line.StartsWith("-- Data for Name: ", StringComparison.Ordinal);
        if (_header is null && !(_isAnnounced && line.StartsWith("COPY ", StringComparison.Ordinal)))
            return null;
        // Names can contain line breaks.
        _header = _header is null ? line : $"{_header}\n{line}";
        if (!line.EndsWith("FROM stdin;", StringComparison.Ordinal))
            return null;
        var table = Copy().Match(_header).Groups[1].Value;
        (_header, _isAnnounced) = (null, false);
        // In another encoding, bytes that are valid UTF-8 mean other letters.
        return _encoding is null or "UTF8" or "SQL_ASCII" || Ascii.IsValid(table) ? table : $"{table}\uFFFD";
    }

    // The rows end with the line "\.", which no row can begin with.
    protected override int? TakeRows(ReadOnlySpan<byte> data)
    {
        for (var at = 0; at < data.Length; )
        {
            if (_column < 2)
            {
                var next = data[at++];
                if (_column == 1 && _isEscape && next == '.')
                {
                    _column = 0;
                    return at;
                }
                _isEscape = next == '\\';
                (_column, Count) = next == '\n' ? (0, Count + 1) : (_column + 1, Count);
            }
            else if (data[at..].IndexOf((byte)'\n') is >= 0 and var length)
                (at, _column, Count) = (at + length + 1, 0, Count + 1);
            else
                break;
        }
        return null;
    }

    [GeneratedRegex("""^COPY ((?:"[^"]*"|[^" ])+)""")]
    private static partial Regex Copy();
}

/// <summary>Dumps of MySQL and MariaDB: each row is in parentheses, between two comments about keys.</summary>
internal sealed class MySqlDumpCheck(string? database) : SqlDumpCheck("mysql", database, "-- Dump completed")
{
    private const string Before = "/*!40000 ALTER TABLE ";
    private const string After = " DISABLE KEYS */;";
    private byte _quote;
    private byte _last;
    private bool _isEscaped;

    protected override string? FindTable(string line) =>
        line.StartsWith(Before, StringComparison.Ordinal) && line.EndsWith(After, StringComparison.Ordinal)
            ? line[Before.Length..^After.Length]
            : null;

    protected override int? TakeRows(ReadOnlySpan<byte> data)
    {
        for (var at = 0; at < data.Length; at++)
        {
            var next = data[at];
            if (_isEscaped)
                _isEscaped = false;
            else if (_quote != 0)
                (_isEscaped, _quote) = (_quote == '\'' && next == '\\', next == _quote ? (byte)0 : _quote);
            else if (next == '/')
                return at;
            else
            {
                // A list of columns is no row.
                if (_last == '(' && next != '`')
                    Count++;
                (_last, _quote) = (next, next is (byte)'\'' or (byte)'`' ? next : (byte)0);
            }
        }
        return null;
    }
}
