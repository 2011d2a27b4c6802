using System.Text;
using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>The first line of each file of a catalog.</summary>
internal static class CatalogHeaderJson
{
    /// <summary>Version of the format that this program writes, and the newest it reads.</summary>
    public const int Version = 2;

    private const string Format = "holdfast-catalog";

    public static void Write(Utf8JsonWriter writer, CatalogHeader header)
    {
        writer.WriteStartObject();
        writer.WriteString("format", Format);
        writer.WriteNumber("version", Version);
        writer.WriteString("job", header.Job);
        writer.WriteString("source", header.Source);
        writer.WriteString("source_file_system", header.SourceFileSystem);
        writer.WriteString("destination_file_system", header.DestinationFileSystem);
        writer.WriteString("run", header.Run);
        writer.WriteString("written", RunJson.Text(header.Written));
        if (header.Keep is { } keep)
        {
            writer.WritePropertyName("keep");
            writer.WriteRawValue(KeepJson.Encode(keep));
        }
        writer.WriteStartArray("mounts");
        foreach (var (path, fileSystem) in header.Mounts)
        {
            writer.WriteStartObject();
            JsonFields.WriteBytes(writer, JsonNames.Path, JsonNames.PathBase64, path.Bytes);
            writer.WriteString("file_system", fileSystem);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    /// <exception cref="FormatException">It is no header of a catalog.</exception>
    /// <exception cref="NotSupportedException">It is of a newer version.</exception>
    public static CatalogHeader Read(ReadOnlyMemory<byte> line)
    {
        try
        {
            using var document = JsonDocument.Parse(line);
            var root = document.RootElement;
            if (root.GetProperty("format").GetString() != Format) throw new FormatException("this is not a catalog of Holdfast");
            var version = root.GetProperty("version").GetInt32();
            if (version > Version) throw new NotSupportedException($"the catalog has version {version}, and this program knows versions up to {Version}: it was written by a newer Holdfast, which must be used with this store");
            return new CatalogHeader(Text("job"), Text("source"), Text("source_file_system"), Text("destination_file_system"), Text("run"), RunJson.Moment(Text("written")), [.. root.GetProperty("mounts").EnumerateArray().Select(Mount)])
            {
                HasSnapshots = version > 1,
                Keep = root.TryGetProperty("keep", out var keep) ? KeepJson.Decode(keep.GetRawText()) : null,
            };

            string Text(string name) => root.GetProperty(name).GetString() ?? throw new FormatException($"'{name}' is missing");
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw new FormatException($"this is not the first line of a catalog: {wrong.Message}", wrong);
        }
    }

    private static (TreePath Path, string FileSystem) Mount(JsonElement mount)
    {
        var bytes = mount.TryGetProperty("path", out var text) ? Encoding.UTF8.GetBytes(text.GetString()!) : mount.GetProperty("path_b64").GetBytesFromBase64();
        return (TreePath.IsValid(bytes) ? TreePath.FromBytes(bytes) : throw new FormatException($"not a path inside a store: '{TreePath.Show(bytes)}'"), mount.GetProperty("file_system").GetString()!);
    }
}
