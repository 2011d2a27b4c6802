using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Dumps;

/// <summary>
/// What a dump contains. It is the dump's last line, an SQL comment, so the two are always of the same moment.
/// </summary>
/// <param name="Kind">The kind of store that made it.</param>
/// <param name="Database">Name of the database; null for the roles.</param>
/// <param name="Rows">Numbers of rows by table, named as in SQL.</param>
public sealed record DumpManifest(string Kind, string? Database, IReadOnlyDictionary<string, long> Rows)
{
    /// <summary>The file with the roles or users of a server.</summary>
    public const string RolesFile = "_roles.sql";

    private const int Version = 1;
    private const int MaxLength = 64 << 20;
    private const string Prefix = "-- holdfast-manifest ";

    /// <summary>The name of the dump of a database. No two databases get the same one, nor that of the roles.</summary>
    public static string FileOf(string database) =>
        string.Concat(
            database.Select(
                (c, i) =>
                    c is '/' or '%' || char.IsControl(c) || (i == 0 && c is '.' or '_')
                        ? Uri.HexEscape(c)
                        : c.ToString(CultureInfo.InvariantCulture)
            )
        ) + ".sql";

    /// <summary>Reads a dump to its end.</summary>
    /// <returns>Null if it has no manifest.</returns>
    /// <exception cref="ProgramException">A newer version wrote it.</exception>
    public static async Task<DumpManifest?> ReadAsync(IContentReader dump, CancellationToken cancellation)
    {
        var buffer = new byte[1 << 20];
        using var line = new MemoryStream();
        var hasEnded = false;
        while (await dump.ReadAsync(buffer, cancellation) is { IsEnd: false, Length: > 0 and var length })
        {
            var start = buffer.AsSpan(0, length - 1).LastIndexOf((byte)'\n') + 1;
            if (start > 0 || hasEnded || line.Length > MaxLength)
                line.SetLength(0);
            line.Write(buffer, start, length - start);
            hasEnded = buffer[length - 1] == '\n';
        }
        return Parse(Encoding.UTF8.GetString(line.ToArray()));
    }

    internal static string DatabaseOf(string file) => Uri.UnescapeDataString(file[..^".sql".Length]);

    internal string ToLine()
    {
        var rows = new JsonObject(Rows.Select(table => KeyValuePair.Create(table.Key, (JsonNode?)table.Value)));
        var json = new JsonObject
        {
            ["version"] = Version,
            ["kind"] = Kind,
            ["database"] = Database,
            ["rows"] = rows,
        };
        return $"{Prefix}{json.ToJsonString()}\n";
    }

    private static DumpManifest? Parse(string line)
    {
        if (!line.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        using var json = JsonDocument.Parse(line[Prefix.Length..]);
        var root = json.RootElement;
        if (root.GetProperty("version").GetInt32() > Version)
            throw new ProgramException("the dump has a newer format: use a newer Holdfast");
        var rows = root.GetProperty("rows")
            .EnumerateObject()
            .ToDictionary(table => table.Name, table => table.Value.GetInt64());
        return new(root.GetProperty("kind").GetString()!, root.GetProperty("database").GetString(), rows);
    }
}
