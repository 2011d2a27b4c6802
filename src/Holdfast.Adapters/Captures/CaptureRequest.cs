using System.Buffers;
using System.Text;
using System.Text.Json;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>What the process that copies a database is asked, as one line of JSON.</summary>
/// <param name="Place">The database.</param>
/// <param name="Staging">The empty directory, ours alone, where the copy goes.</param>
public sealed record CaptureRequest(DatabasePlace Place, string Staging)
{
    /// <summary>Name of the copy.</summary>
    public const string CopyName = "snapshot";

    /// <summary>Whether the copy is there already, and is only checked.</summary>
    public bool IsReceived { get; init; }

    /// <summary>Whether no program uses the database, and its file is only checked.</summary>
    public bool IsClosed { get; init; }

    /// <summary>Whether the database may be held instead of copied.</summary>
    public bool MayHold { get; init; }

    /// <summary>Whether there is room for a copy.</summary>
    public bool MayCopy { get; init; } = true;

    /// <summary>Whether a database that is held is only checked when that is asked for.</summary>
    public bool IsCheckedLater { get; init; }

    /// <summary>
    /// How long it may be held while it is read, as its log cannot be reset meanwhile: 10 seconds, and of a large one the time in which 50 MB are read each second.
    /// </summary>
    public TimeSpan LongestHold => TimeSpan.FromSeconds(Math.Max(10, Place.Size / 50_000_000));

    // Who asks and who is asked may be of two versions of the program, when it was replaced meanwhile.
    private const int Version = 1;

    /// <summary>The request as it is sent.</summary>
    public string Write()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteNumber("version", Version);
            json.WriteString("root", Place.Root);
            json.WriteBoolean("mounts", Place.Mounts == MountRule.Include);
            json.WriteBase64String("path", Place.Path.Bytes);
            json.WriteNumber("inode", Place.Inode);
            json.WriteNumber("size", Place.Size);
            json.WriteString("staging", Staging);
            if (Place.IsUnchecked) json.WriteBoolean("unchecked", true);
            if (IsReceived) json.WriteBoolean("received", true);
            if (IsClosed) json.WriteBoolean("closed", true);
            if (MayHold) json.WriteBoolean("hold", true);
            if (!MayCopy) json.WriteBoolean("copy", false);
            if (IsCheckedLater) json.WriteBoolean("later", true);
            if (Place.IsReopened) json.WriteBoolean("reopened", true);
            if (Place.IsRescue) json.WriteBoolean("rescue", true);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Reads what was sent.</summary>
    /// <exception cref="CaptureException">It is not what this version understands.</exception>
    public static CaptureRequest Read(string line)
    {
        using var document = Parse(line);
        var root = document.RootElement;
        if (root.GetProperty("version").GetInt32() != Version) throw new CaptureException(CaptureFault.Failed, "the program was replaced by another version: restart the daemon");
        var place = new DatabasePlace(
            root.GetProperty("root").GetString()!,
            root.GetProperty("mounts").GetBoolean() ? MountRule.Include : MountRule.Skip,
            TreePath.FromBytes(root.GetProperty("path").GetBytesFromBase64()),
            root.GetProperty("inode").GetUInt64(),
            root.GetProperty("size").GetInt64())
        {
            IsUnchecked = root.TryGetProperty("unchecked", out var skips) && skips.GetBoolean(),
            IsReopened = root.TryGetProperty("reopened", out var reopened) && reopened.GetBoolean(),
            IsRescue = root.TryGetProperty("rescue", out var rescue) && rescue.GetBoolean(),
        };
        return new CaptureRequest(place, root.GetProperty("staging").GetString()!)
        {
            IsReceived = root.TryGetProperty("received", out var received) && received.GetBoolean(),
            IsClosed = root.TryGetProperty("closed", out var closed) && closed.GetBoolean(),
            MayHold = root.TryGetProperty("hold", out var hold) && hold.GetBoolean(),
            MayCopy = !root.TryGetProperty("copy", out var copy) || copy.GetBoolean(),
            IsCheckedLater = root.TryGetProperty("later", out var later) && later.GetBoolean(),
        };
    }

    private static JsonDocument Parse(string line)
    {
        try { return JsonDocument.Parse(line); }
        catch (JsonException e) { throw new CaptureException(CaptureFault.Failed, $"got an unexpected request: {e.Message}"); }
    }
}
