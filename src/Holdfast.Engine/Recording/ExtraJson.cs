using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Holdfast.Engine.Model;
using static Holdfast.Engine.Recording.JsonFields;

namespace Holdfast.Engine.Recording;

/// <summary><see cref="ExtraMetadata"/> as a JSON object.</summary>
public static class ExtraJson
{
    // Precedes each rule that stands for files with rules. Programs that do not know those read that anything may have
    // been left out, so their restores remove nothing that the job did not save.
    private const string AnyName = "- ?*";
    private const string Former = "former_";
    private const string Inherited = "inherited_";
    private const string Reused = "reused_";

    private static readonly JsonEncodedText Attributes = JsonEncodedText.Encode("xattrs");

    /// <summary>The object as UTF-8; empty for null.</summary>
    public static ReadOnlyMemory<byte> Encode(ExtraMetadata? extra)
    {
        if (extra is null)
            return default;
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, OperationJson.WriterOptions))
            Write(writer, extra);
        return text.WrittenMemory;
    }

    /// <summary>The inverse of <see cref="Encode"/>.</summary>
    public static ExtraMetadata? Decode(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty)
            return null;
        var reader = new Utf8JsonReader(text);
        return Read(ref reader);
    }

    internal static void Write(Utf8JsonWriter writer, ExtraMetadata extra)
    {
        writer.WriteStartObject();
        if (!extra.Xattrs.IsEmpty)
            XattrsJson.Write(writer, Attributes, extra.Xattrs);
        if (extra.Allocated is { } allocated)
            writer.WriteNumber(JsonNames.Allocated, allocated);
        if (extra.Names is { } names)
        {
            writer.WriteStartObject("names"u8);
            writer.WriteString("location"u8, names.Location);
            if (names.List is { } list)
                writer.WriteString("list"u8, list);
            WriteAccounts(writer, "", names.Names);
            if (!names.Former.IsEmpty)
                WriteAccounts(writer, Former, names.Former);
            if (!names.Inherited.IsEmpty)
                WriteAccounts(writer, Inherited, names.Inherited);
            if (!names.Reused.IsEmpty)
                WriteAccounts(writer, Reused, names.Reused);
            if (!names.Above.IsEmpty)
                WriteAbove(writer, names.Above);
            WriteLocations(writer, "targets"u8, names.Targets);
            WriteLocations(writer, "left"u8, names.Left);
            WriteTexts(writer, "skipped"u8, names.Skipped);
            WriteTexts(writer, "settings"u8, names.Settings);
            WriteTexts(writer, "moves"u8, [.. names.Moves.Select(TextOf)]);
            writer.WriteEndObject();
        }
        if (extra.Selection is { } selection)
            WriteSelection(writer, selection);
        writer.WriteEndObject();
    }

    private static void WriteLocations(
        Utf8JsonWriter writer,
        ReadOnlySpan<byte> name,
        ImmutableDictionary<string, string> locations
    )
    {
        if (locations.IsEmpty)
            return;
        writer.WriteStartObject(name);
        foreach (var (key, location) in locations.OrderBy(one => one.Key, StringComparer.Ordinal))
            writer.WriteString(key, location);
        writer.WriteEndObject();
    }

    internal static ExtraMetadata Read(ref Utf8JsonReader reader)
    {
        var extra = new ExtraMetadata();
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("xattrs"u8))
                extra = extra with { Xattrs = XattrsJson.Read(ref reader) ?? Xattrs.None };
            else if (reader.ValueTextEquals("allocated"u8))
                extra = extra with { Allocated = ReadInt64(ref reader) };
            else if (reader.ValueTextEquals("names"u8))
                extra = extra with { Names = ReadNames(ref reader) };
            else if (reader.ValueTextEquals("selection"u8))
                extra = extra with { Selection = ReadSelection(ref reader) };
            else
                throw Unknown(ref reader);
        }
        return extra;
    }

    private static string TextOf(SourceMove move) =>
        FormattableString.Invariant($"{move.At}//{TreePath.Show(move.From.Bytes)}//{TreePath.Show(move.To.Bytes)}");

    private static SourceMove ParseMove(string text) =>
        text.Split("//") is [var at, var from, var to]
        && long.TryParse(at, CultureInfo.InvariantCulture, out var seconds)
            ? new SourceMove(TopOf(from), TopOf(to), seconds)
            : throw new FormatException("a move of a source is malformed");

    private static TreePath TopOf(string name) => name.Length == 0 ? TreePath.Root : TreePath.From(name);

    private static void WriteSelection(Utf8JsonWriter writer, Selection selection)
    {
        writer.WriteStartObject("selection"u8);
        writer.WriteStartArray("filters"u8);
        foreach (var rule in selection.Filters.Rules.Where(rule => !rule.IsOfPart))
        {
            if (rule.File is not null)
                writer.WriteStringValue(AnyName);
            writer.WriteStringValue(rule.Text);
        }
        writer.WriteEndArray();
        WriteLimit("min_size", selection.Limits.MinSize);
        WriteLimit("max_size", selection.Limits.MaxSize);
        WriteLimit("min_age_ms", (long?)selection.Limits.MinAge?.TotalMilliseconds);
        WriteLimit("max_age_ms", (long?)selection.Limits.MaxAge?.TotalMilliseconds);
        writer.WriteEndObject();

        void WriteLimit(string name, long? limit)
        {
            if (limit is not null)
                writer.WriteNumber(name, limit.Value);
        }
    }

    private static Selection ReadSelection(ref Utf8JsonReader reader)
    {
        var (rules, limits) = (new List<FilterRule>(), default(FileBounds));
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("min_size"u8))
                limits = limits with { MinSize = ReadInt64(ref reader) };
            else if (reader.ValueTextEquals("max_size"u8))
                limits = limits with { MaxSize = ReadInt64(ref reader) };
            else if (reader.ValueTextEquals("min_age_ms"u8))
                limits = limits with { MinAge = ReadAge(ref reader) };
            else if (reader.ValueTextEquals("max_age_ms"u8))
                limits = limits with { MaxAge = ReadAge(ref reader) };
            else if (
                reader.ValueTextEquals("filters"u8)
                && reader.Read()
                && reader.TokenType == JsonTokenType.StartArray
            )
            {
                while (reader.Read() && reader.TokenType == JsonTokenType.String)
                {
                    var text = reader.GetString()!;
                    if (rules is [.., { Text: AnyName }] && RuleFile.Parse(text) is { } file)
                        rules[^1] = FilterRule.OfFile(file, "snapshot");
                    else
                        rules.Add(FilterRule.ParsePattern(text, "snapshot"));
                }
            }
            else
                throw new FormatException("the selection has an unknown field");
        }
        return new Selection(new FilterSet(rules), limits);
    }

    private static TimeSpan ReadAge(ref Utf8JsonReader reader) =>
        TimeSpan.FromMilliseconds(Math.Clamp(ReadInt64(ref reader), 0, long.MaxValue / TimeSpan.TicksPerMillisecond));

    private static void WriteTexts(Utf8JsonWriter writer, ReadOnlySpan<byte> name, IReadOnlyList<string> texts)
    {
        if (texts.Count == 0)
            return;
        writer.WriteStartArray(name);
        foreach (var text in texts)
            writer.WriteStringValue(text);
        writer.WriteEndArray();
    }

    private static List<string> ReadTexts(ref Utf8JsonReader reader)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartArray)
            throw Unknown(ref reader);
        var texts = new List<string>();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            texts.Add(reader.TokenType == JsonTokenType.String ? reader.GetString()! : throw Unknown(ref reader));
        return texts;
    }

    private static void WriteAccounts(
        Utf8JsonWriter writer,
        string prefix,
        ImmutableDictionary<AccountId, string> names
    )
    {
        WriteNames(writer, prefix + "users", names.Where(one => !one.Key.IsGroup));
        WriteNames(writer, prefix + "groups", names.Where(one => one.Key.IsGroup));
    }

    private static void WriteNames(
        Utf8JsonWriter writer,
        string kind,
        IEnumerable<KeyValuePair<AccountId, string>> names
    )
    {
        writer.WriteStartObject(kind);
        foreach (var (account, name) in names.OrderBy(one => one.Key.Id))
            writer.WriteString(account.Id.ToString(CultureInfo.InvariantCulture), name);
        writer.WriteEndObject();
    }

    private static void WriteAbove(Utf8JsonWriter writer, ImmutableDictionary<string, FilePermissions> above)
    {
        writer.WriteStartObject("above"u8);
        foreach (var (path, access) in above.OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            writer.WriteStartObject(path);
            WriteMode(writer, JsonNames.Mode, access.Mode);
            writer.WriteNumber(JsonNames.Uid, access.Owner);
            writer.WriteNumber(JsonNames.Gid, access.Group);
            if (access.AccessList.Count > 0)
                writer.WriteBase64String("acl"u8, Acl.Encode(access.AccessList));
            if (access.DefaultList.Count > 0)
                writer.WriteBase64String("default_acl"u8, Acl.Encode(access.DefaultList));
            writer.WriteEndObject();
        }
        writer.WriteEndObject();
    }

    private static ImmutableDictionary<string, FilePermissions> ReadAbove(ref Utf8JsonReader reader)
    {
        var above = ImmutableDictionary.CreateBuilder<string, FilePermissions>();
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            var (path, access) = (reader.GetString()!, new FilePermissions(0, 0, 0));
            ReadStart(ref reader);
            while (ReadProperty(ref reader))
                access =
                    reader.ValueTextEquals("mode"u8) ? access with { Mode = ReadMode(ref reader) }
                    : reader.ValueTextEquals("uid"u8) ? access with { Owner = ReadInt32(ref reader) }
                    : reader.ValueTextEquals("gid"u8) ? access with { Group = ReadInt32(ref reader) }
                    : reader.ValueTextEquals("acl"u8)
                        ? access with
                        {
                            AccessList = FilePermissions.ParseAccessList(ReadBase64(ref reader)),
                        }
                    : reader.ValueTextEquals("default_acl"u8)
                        ? access with
                        {
                            DefaultList = FilePermissions.ParseAccessList(ReadBase64(ref reader)),
                        }
                    : throw Unknown(ref reader);
            above[path] = access;
        }
        return above.ToImmutable();
    }

    private static RecordedSource ReadNames(ref Utf8JsonReader reader)
    {
        var (location, names) = ("", ImmutableDictionary.CreateBuilder<AccountId, string>());
        var (above, list) = (ImmutableDictionary<string, FilePermissions>.Empty, default(string));
        var targets = ImmutableDictionary.CreateBuilder<string, string>();
        var left = ImmutableDictionary.CreateBuilder<string, string>();
        var skipped = ImmutableSortedSet.CreateBuilder<string>(StringComparer.Ordinal);
        var (former, inherited, reused) = (
            ImmutableDictionary.CreateBuilder<AccountId, string>(),
            ImmutableDictionary.CreateBuilder<AccountId, string>(),
            ImmutableDictionary.CreateBuilder<AccountId, string>()
        );
        List<string> settings = [];
        List<SourceMove> moves = [];
        ReadStart(ref reader);
        while (ReadProperty(ref reader))
        {
            if (reader.ValueTextEquals("location"u8))
            {
                location = ReadString(ref reader);
                continue;
            }
            if (reader.ValueTextEquals("list"u8))
            {
                list = ReadString(ref reader);
                continue;
            }
            if (reader.ValueTextEquals("above"u8))
            {
                above = ReadAbove(ref reader);
                continue;
            }
            if (reader.ValueTextEquals("targets"u8) || reader.ValueTextEquals("left"u8))
            {
                var locations = reader.ValueTextEquals("left"u8) ? left : targets;
                ReadStart(ref reader);
                while (ReadProperty(ref reader))
                    locations[reader.GetString()!] = ReadString(ref reader);
                continue;
            }
            if (reader.ValueTextEquals("skipped"u8))
            {
                skipped.UnionWith(ReadTexts(ref reader));
                continue;
            }
            if (reader.ValueTextEquals("settings"u8))
            {
                settings = ReadTexts(ref reader);
                continue;
            }
            if (reader.ValueTextEquals("moves"u8))
            {
                moves = ReadTexts(ref reader).ConvertAll(ParseMove);
                continue;
            }
            var (accounts, isGroup) = reader.GetString() switch
            {
                "users" => (names, false),
                "groups" => (names, true),
                Former + "users" => (former, false),
                Former + "groups" => (former, true),
                Inherited + "users" => (inherited, false),
                Inherited + "groups" => (inherited, true),
                Reused + "users" => (reused, false),
                Reused + "groups" => (reused, true),
                _ => throw Unknown(ref reader),
            };
            ReadStart(ref reader);
            while (ReadProperty(ref reader))
            {
                if (!int.TryParse(reader.GetString(), CultureInfo.InvariantCulture, out var id))
                    throw Unknown(ref reader);
                accounts[new AccountId(isGroup, id)] = ReadString(ref reader);
            }
        }
        return new RecordedSource(location, names.ToImmutable())
        {
            Former = former.ToImmutable(),
            Inherited = inherited.ToImmutable(),
            Reused = reused.ToImmutable(),
            List = list,
            Above = above,
            Targets = targets.ToImmutable(),
            Left = left.ToImmutable(),
            Skipped = skipped.ToImmutable(),
            Settings = [.. settings],
            Moves = [.. moves],
        };
    }
}
