using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>The content of the marker of a store.</summary>
/// <param name="Uuid">The UUID of the store.</param>
/// <param name="HasChanges">See <see cref="StoreFacts.HasChanges"/>.</param>
/// <param name="HasCompressed">See <see cref="StoreFacts.HasCompressed"/>.</param>
internal readonly record struct StoreMarker(Guid Uuid, bool HasChanges, bool HasCompressed)
{
    /// <summary>See <see cref="StoreFacts.Division"/>.</summary>
    public StoreDivision? Division { get; init; }

    /// <summary>The content of its file on a server, which may be damaged or missing if the copy was read.</summary>
    public byte[]? Stored { get; init; }

    /// <inheritdoc/>
    public override string ToString() => Uuid.ToString("D");
}

/// <summary>The content of <c>.holdfast/marker</c>, which identifies a store however it is accessed: JSON with a version and a UUID.</summary>
internal static class MarkerText
{
    /// <summary>The version of markers with encryption, which older programs refuse.</summary>
    public const int EncryptedVersion = 2;

    /// <summary>The version of markers of stores in which versions are stored as changes, which older programs refuse.</summary>
    public const int ChainsVersion = 3;

    /// <summary>
    /// The version that each store gets when it is written. Programs that know only earlier ones would change it without
    /// recording snapshots. Those that know it refuse a catalog that is too new for them instead.
    /// </summary>
    public const int LeastVersion = ChainsVersion;

    /// <summary>
    /// The version of markers of stores in which newer contents of files are stored as changes to them, which older programs refuse: they would take outdated files
    /// for the newest.
    /// </summary>
    public const int IncrementalVersion = 4;

    /// <summary>
    /// The version of markers of stores in which files are stored compressed under other names, which older programs refuse: they would take them for missing. The field
    /// <c>changes</c> says whether the store also is what <see cref="IncrementalVersion"/> says.
    /// </summary>
    public const int CompressedVersion = 5;

    /// <summary>
    /// The version of markers of stores that are written in parts, which older programs refuse: they would change the store as a whole. The fields <c>changes</c> and
    /// <c>compressed</c> say what else the store is. Newer versions are refused.
    /// </summary>
    public const int DividedVersion = 6;

    private const string Damage =
        "the marker cannot be read, because it is damaged: restore it, or delete it to create a new one";

    private static readonly string[] Raised = ["version", "changes", "compressed", "parts"];

    /// <summary>The maximum size in bytes.</summary>
    public const int MaxBytes = 64 << 10;

    /// <summary>Its path in a store, for messages.</summary>
    public static readonly TreePath Shown = TreePath.From(".holdfast/marker");

    /// <summary>Writes a marker.</summary>
    /// <param name="uuid">The UUID of the store.</param>
    /// <param name="now">The current time.</param>
    /// <param name="encryption">The encryption of the store; null for none.</param>
    public static byte[] Write(Guid uuid, DateTimeOffset now, StoreEncryption? encryption = null) => JsonRecord.Write(LeastVersion, json =>
    {
        json.WriteString("uuid", uuid);
        json.WriteString("made", now);
        json.WriteString("checksum", ChecksumOf(uuid, encryption));
        if (encryption is null)
        {
            json.WriteNull("encryption");
            return;
        }
        json.WriteStartObject("encryption");
        json.WriteNumber("format", StoreEncryption.Format);
        json.WriteString("key", encryption.Key);
        json.WriteBoolean("names", encryption.Names);
        json.WriteEndObject();
    }, indented: true);

    /// <summary>A marker with a higher version; null if it has that version already.</summary>
    /// <param name="text">The current marker.</param>
    /// <param name="version"><see cref="ChainsVersion"/>, <see cref="IncrementalVersion"/>, <see cref="CompressedVersion"/> or <see cref="DividedVersion"/>.</param>
    /// <param name="division">How the store is divided, for the last one. It never changes.</param>
    public static byte[]? Raise(ReadOnlyMemory<byte> text, int version, StoreDivision? division = null)
    {
        using var json = JsonDocument.Parse(text);
        var present = json.RootElement.GetProperty("version").GetInt32();
        var hadChanges = HasChanges(present, json.RootElement);
        var hasChanges = hadChanges || version == IncrementalVersion;
        var hadCompressed = HasCompressed(present, json.RootElement);
        var hasCompressed = hadCompressed || version == CompressedVersion;
        division = DivisionOf(present, json.RootElement) ?? division;
        if (present >= version && hasChanges == hadChanges && hasCompressed == hadCompressed) return null;
        var raised = Math.Max(present, version);
        return JsonRecord.Write(raised, output =>
        {
            foreach (var field in json.RootElement.EnumerateObject().Where(field => !Array.Exists(Raised, field.NameEquals))) field.WriteTo(output);
            if (!json.RootElement.TryGetProperty("encryption"u8, out _)) output.WriteNull("encryption");
            if (raised >= CompressedVersion) output.WriteBoolean("changes", hasChanges);
            if (raised < DividedVersion) return;
            output.WriteBoolean("compressed", hasCompressed);
            output.WriteStartObject("parts");
            output.WriteString("job", division!.Job);
            output.WriteNumber("count", division.Parts);
            output.WriteEndObject();
        }, indented: true);
    }

    /// <summary>What is known of a store after its marker was raised.</summary>
    public static StoreFacts Marked(StoreFacts facts, int version) => version switch
    {
        IncrementalVersion => facts with { HasChanges = true },
        CompressedVersion => facts with { HasCompressed = true },
        _ => facts,
    };

    /// <summary>Reads a marker.</summary>
    /// <param name="store">Name of the store, for errors.</param>
    /// <param name="text">The content of the marker.</param>
    /// <param name="encryption">The configured encryption; null for none.</param>
    /// <exception cref="StoreException"><see cref="StoreFault.Refused"/>: the marker is not valid, has a newer version, or another encryption.</exception>
    public static StoreMarker Read(string store, ReadOnlyMemory<byte> text, StoreEncryption? encryption = null)
    {
        try
        {
            var (marker, found) = Parse(store, text);
            EncryptionMismatchException.Check(store, found, encryption);
            return marker;
        }
        catch (Exception failure) when (JsonRecord.IsMalformed(failure))
        {
            throw new StoreException(store, Shown, StoreFault.Refused, Damage, failure);
        }
    }

    /// <summary>Whether a marker cannot be read by any version of the program.</summary>
    public static bool IsDamaged(ReadOnlyMemory<byte> text)
    {
        try { _ = Parse("", text); }
        catch (Exception failure) when (failure is StoreException || JsonRecord.IsMalformed(failure))
        {
            return failure is not StoreException;
        }
        return false;
    }

    private static (StoreMarker Marker, StoreEncryption? Encryption) Parse(string store, ReadOnlyMemory<byte> text)
    {
        using var json = JsonDocument.Parse(text);
        var root = json.RootElement;
        var version = root.GetProperty("version").GetInt32();
        if (version > DividedVersion)
            throw new StoreException(store, Shown, StoreFault.Refused, $"the marker has version {version}, this program knows {DividedVersion}: use a newer Holdfast");
        var encryption = EncryptionOf(store, version, root);
        var uuid = root.GetProperty("uuid").GetGuid();
        if (root.TryGetProperty("checksum", out var sum) && !sum.ValueEquals(ChecksumOf(uuid, encryption)))
            throw new FormatException("its checksum does not match");
        var marker = new StoreMarker(uuid, HasChanges(version, root), HasCompressed(version, root));
        return (marker with { Division = DivisionOf(version, root) }, encryption);
    }

    // Covers only what never changes: earlier programs keep the checksum when they raise the version.
    private static string ChecksumOf(Guid uuid, StoreEncryption? encryption) =>
        Convert.ToHexStringLower(XxHash64.Hash(Encoding.UTF8.GetBytes($"{uuid:D} {encryption?.Key} {encryption?.Names}")));

    private static bool HasChanges(int version, JsonElement marker) => version == IncrementalVersion || (version > IncrementalVersion && marker.GetProperty("changes").GetBoolean());

    private static bool HasCompressed(int version, JsonElement marker) => version == CompressedVersion || (version > CompressedVersion && marker.GetProperty("compressed").GetBoolean());

    private static StoreDivision? DivisionOf(int version, JsonElement marker) => version < DividedVersion ? null
        : marker.GetProperty("parts") is var parts ? new StoreDivision(parts.GetProperty("job").GetString()!, parts.GetProperty("count").GetInt32()) : null;

    private static StoreEncryption? EncryptionOf(string store, int version, JsonElement marker)
    {
        // A damaged marker must not make an encrypted store look unencrypted.
        if (!marker.TryGetProperty("encryption", out var encryption)) return version < EncryptedVersion ? null : throw new FormatException("it does not say how the store is encrypted");
        if (version >= ChainsVersion && encryption.ValueKind == JsonValueKind.Null) return null;
        var format = encryption.GetProperty("format").GetInt32();
        if (format > StoreEncryption.Format)
            throw new StoreException(store, Shown, StoreFault.Refused,
                $"the store is encrypted in format {format}, this program knows {StoreEncryption.Format}: use a newer Holdfast");
        return new StoreEncryption(encryption.GetProperty("key").GetString() ?? "", encryption.GetProperty("names").GetBoolean());
    }
}
