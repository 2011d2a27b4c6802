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

    /// <summary>Begins the name of a dump that lacks something, so that it never replaces a complete one.</summary>
    public const string IncompletePrefix = "_incomplete.";

    // Only incomplete dumps have this version. Earlier programs must not take them for complete ones.
    private const int Version = 2;
    private const int MaxLength = 64 << 20;
    private const string Prefix = "-- holdfast-manifest ";

    /// <summary>Numbers of earlier rows, by system-versioned table.</summary>
    public IReadOnlyDictionary<string, long> History { get; init; } = new Dictionary<string, long>();

    /// <summary>What the dump lacks; null if it is complete.</summary>
    public string? Gap { get; init; }

    /// <summary>The name of the complete dump for which a file stands.</summary>
    public static string CompleteFileOf(string file) =>
        file.StartsWith(IncompletePrefix, StringComparison.Ordinal) ? file[IncompletePrefix.Length..] : file;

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
        var json = new JsonObject
        {
            ["version"] = Gap is null ? 1 : Version,
            ["kind"] = Kind,
            ["database"] = Database,
            ["rows"] = Write(Rows),
        };
        if (History.Count > 0)
            json["history"] = Write(History);
        if (Gap is not null)
            json["gap"] = Gap;
        return $"{Prefix}{json.ToJsonString()}\n";

        static JsonObject Write(IReadOnlyDictionary<string, long> counts) =>
            new(counts.Select(table => KeyValuePair.Create(table.Key, (JsonNode?)table.Value)));
    }

    private static DumpManifest? Parse(string line)
    {
        if (!line.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        using var json = JsonDocument.Parse(line[Prefix.Length..]);
        var root = json.RootElement;
        if (root.GetProperty("version").GetInt32() > Version)
            throw new ProgramException("the dump has a newer format: use a newer Holdfast");
        var rows = Read(root.GetProperty("rows"));
        return new(root.GetProperty("kind").GetString()!, root.GetProperty("database").GetString(), rows)
        {
            History = root.TryGetProperty("history", out var history) ? Read(history) : [],
            Gap = root.TryGetProperty("gap", out var gap) ? gap.GetString() : null,
        };

        static Dictionary<string, long> Read(JsonElement counts) =>
            counts.EnumerateObject().ToDictionary(table => table.Name, table => table.Value.GetInt64());
    }
}
