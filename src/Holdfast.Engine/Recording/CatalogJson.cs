using System.Text.Json;
using Holdfast.Engine.Model;
using static Holdfast.Engine.Recording.JsonFields;

namespace Holdfast.Engine.Recording;

/// <summary>A line of a catalog as a JSON object with one property, whose name says what kind of line it is. See docs/reference/catalog.md.</summary>
internal static class CatalogJson
{
    private static readonly JsonEncodedText Entry = JsonEncodedText.Encode("entry"), Absent = JsonEncodedText.Encode("absent"), Operation = JsonEncodedText.Encode("operation"),
        Dropped = JsonEncodedText.Encode("dropped");

    public static void Write(Utf8JsonWriter writer, CatalogLine line)
    {
        writer.WriteStartObject();
        switch (line)
        {
            case CatalogEntry entry:
                writer.WritePropertyName(Entry);
                BaselineJson.Write(writer, new SavedState(entry.Row, entry.Since, 0), TreePath.Root);
                break;
            case CatalogState ended:
                writer.WritePropertyName("state"u8);
                BaselineJson.Write(writer, ended.State, TreePath.Root);
                break;
            case CatalogSnapshot snapshot:
                writer.WritePropertyName("snapshot"u8);
                SnapshotJson.Write(writer, snapshot.Snapshot);
                break;
            case CatalogAbsence absence:
                writer.WriteStartObject(Absent);
                WriteBytes(writer, JsonNames.Path, JsonNames.PathBase64, absence.Path.Bytes);
                if (absence.IsDirectory) writer.WriteString(JsonNames.Kind, JsonNames.Of(EntryKind.Directory));
                writer.WriteEndObject();
                break;
            case CatalogOutcome outcome:
                writer.WritePropertyName(Operation);
                WriteOutcome(writer, outcome.Run, outcome.Outcome);
                break;
            case CatalogDrop drop:
                writer.WriteStartObject(Dropped);
                writer.WriteString(JsonNames.Run, drop.Run);
                if (drop.Seq is { } seq) writer.WriteNumber(JsonNames.Seq, seq);
                writer.WriteEndObject();
                break;
            case CatalogRun run:
                writer.WritePropertyName(JsonNames.Run);
                RunJson.Write(writer, run);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(line), line, "no such line");
        }
        writer.WriteEndObject();
    }

    /// <exception cref="FormatException">It is no line of a catalog, or says something this program does not know.</exception>
    public static CatalogLine Read(ReadOnlySpan<byte> text)
    {
        try
        {
            var reader = new Utf8JsonReader(text);
            ReadStart(ref reader);
            if (!ReadProperty(ref reader)) throw new FormatException("the line is empty");
            CatalogLine line = reader.ValueTextEquals("entry"u8) ? EntryOf(BaselineJson.ReadState(ref reader, TreePath.Root))
                : reader.ValueTextEquals("state"u8) ? new CatalogState(BaselineJson.ReadState(ref reader, TreePath.Root))
                : reader.ValueTextEquals("snapshot"u8) ? new CatalogSnapshot(SnapshotJson.Read(ref reader))
                : reader.ValueTextEquals("absent"u8) ? ReadAbsence(ref reader)
                : reader.ValueTextEquals("operation"u8) ? ReadOutcome(ref reader)
                : reader.ValueTextEquals("dropped"u8) ? ReadDrop(ref reader)
                : reader.ValueTextEquals("run"u8) ? RunJson.Read(ref reader)
                : throw Unknown(ref reader);
            return ReadProperty(ref reader) ? throw Unknown(ref reader) : line;
        }
        catch (Exception wrong) when (wrong is JsonException or InvalidOperationException)
        {
            throw new FormatException(wrong.Message, wrong);
        }
    }

    private static CatalogEntry EntryOf(SavedState state) => new(state.Row, state.Since);

    private static CatalogAbsence ReadAbsence(ref Utf8JsonReader reader)
    {
        var (path, kind) = (TreePath.Root, EntryKind.File);
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("path"u8)) path = ReadPath(ref reader, false);
            else if (reader.ValueTextEquals("path_b64"u8)) path = ReadPath(ref reader, true);
            else if (reader.ValueTextEquals("kind"u8)) kind = JsonNames.EntryKind(ref reader);
            else throw Unknown(ref reader);
        }
        return new CatalogAbsence(path, kind == EntryKind.Directory);
    }

    private static CatalogDrop ReadDrop(ref Utf8JsonReader reader)
    {
        var (run, seq) = ("", (long?)null);
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("run"u8)) run = ReadString(ref reader);
            else if (reader.ValueTextEquals("seq"u8)) seq = ReadInt64(ref reader);
            else throw Unknown(ref reader);
        }
        return new CatalogDrop(run, seq);
    }

    // How the source looked, and what was to be set, matter no more once it is done.
    private static void WriteOutcome(Utf8JsonWriter writer, string run, Outcome outcome)
    {
        var operation = outcome.Operation;
        var was = outcome.Before ?? operation.Destination;
        if (was is { IsFile: true } && operation.Baseline is { } recorded && recorded.Describes(was)) was = was with { Headers = recorded.Headers };
        // The record of the source is not written, so the entry says that it had an ACL, and has the limited mode.
        if (was is { Xattrs: not { ContainsAcl: true } } && operation.Baseline is { HasAcl: true } source)
            was = source.WithSafeMode(was) with { Xattrs = Xattrs.None with { HasAcl = true } };
        writer.WriteStartObject();
        writer.WriteString(JsonNames.Run, run);
        writer.WriteNumber(JsonNames.Seq, operation.Seq);
        writer.WriteString(JsonNames.Kind, JsonNames.Of(operation.Kind));
        WriteBytes(writer, JsonNames.Path, JsonNames.PathBase64, operation.Path.Bytes);
        if (operation.From is { } from) WriteBytes(writer, JsonNames.From, JsonNames.FromBase64, from.Bytes);
        if (outcome.TrashPath is { } trash) WriteBytes(writer, JsonNames.Trash, JsonNames.TrashBase64, trash.Bytes);
        writer.WriteString(JsonNames.Reason, operation.Reason);
        if (was is not null)
        {
            writer.WritePropertyName(JsonNames.Was);
            EntryJson.Write(writer, was, operation.Path);
        }
        if (operation.Baseline is { } row)
        {
            if (row.Hash is { } hash && (outcome.TrashPath is null || row.Describes(was))) WriteHash(writer, JsonNames.WasHash, hash);
            if (row.PlacedAt != 0) writer.WriteNumber(JsonNames.PlacedUnix, row.PlacedAt);
            if (row.GoneAt != 0) writer.WriteNumber(JsonNames.GoneUnix, row.GoneAt);
        }
        if (outcome.Written is { } left)
        {
            writer.WritePropertyName(JsonNames.Left);
            EntryJson.Write(writer, left, operation.Path, was);
        }
        if (outcome.Hash is { } content) WriteHash(writer, JsonNames.Hash, content);
        writer.WriteEndObject();
    }

    private static CatalogOutcome ReadOutcome(ref Utf8JsonReader reader)
    {
        var (run, reason, seq, kind, placed, gone) = ("", "", 0L, (OperationKind)0, 0L, 0L);
        TreePath? path = null, from = null, trash = null;
        Entry? was = null, left = null;
        ContentHash? hash = null, wasHash = null;
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("run"u8)) run = ReadString(ref reader);
            else if (reader.ValueTextEquals("seq"u8)) seq = ReadInt64(ref reader);
            else if (reader.ValueTextEquals("kind"u8)) kind = JsonNames.OperationKind(ref reader);
            else if (reader.ValueTextEquals("path"u8)) path = ReadPath(ref reader, false);
            else if (reader.ValueTextEquals("path_b64"u8)) path = ReadPath(ref reader, true);
            else if (reader.ValueTextEquals("from"u8)) from = ReadPath(ref reader, false);
            else if (reader.ValueTextEquals("from_b64"u8)) from = ReadPath(ref reader, true);
            else if (reader.ValueTextEquals("trash"u8)) trash = ReadPath(ref reader, false);
            else if (reader.ValueTextEquals("trash_b64"u8)) trash = ReadPath(ref reader, true);
            else if (reader.ValueTextEquals("reason"u8)) reason = ReadString(ref reader);
            else if (reader.ValueTextEquals("was"u8)) was = EntryJson.Read(ref reader, path ?? throw NoPath());
            else if (reader.ValueTextEquals("was_hash"u8)) wasHash = ContentHash.Parse(ReadString(ref reader));
            else if (reader.ValueTextEquals("placed_unix"u8)) placed = ReadInt64(ref reader);
            else if (reader.ValueTextEquals("gone_unix"u8)) gone = ReadInt64(ref reader);
            else if (reader.ValueTextEquals("left"u8)) left = EntryJson.Read(ref reader, path ?? throw NoPath(), was);
            else if (reader.ValueTextEquals("hash"u8)) hash = ContentHash.Parse(ReadString(ref reader));
            else throw Unknown(ref reader);
        }
        if (kind == 0 || run.Length == 0) throw new FormatException("the run or the kind is missing");
        var uncopied = UncopiedAttributes.None;
        if (was is { Xattrs.IsAclUnknown: true })
            (was, uncopied) = (was with { Xattrs = null }, UncopiedAttributes.AccessList | UncopiedAttributes.AclChecked);
        var known = was is null ? null : new BaselineEntry
        {
            Path = was.Path, Kind = was.Kind, Size = was.Size, Target = was.Target, Headers = was.Headers, Hash = wasHash, Source = Stamp.Of(was), Destination = Stamp.Of(was), PlacedAt = placed, GoneAt = gone,
            Uncopied = uncopied,
        };
        var operation = new Operation { Seq = seq, Kind = kind, Path = path ?? throw NoPath(), From = from, Reason = reason, Destination = was, Baseline = known };
        return new CatalogOutcome(run, new Outcome(operation, OutcomeKind.Done, Written: left, Hash: hash, TrashPath: trash) { Before = was });
    }

    private static FormatException NoPath() => new("the path is missing, or does not come first");
}
