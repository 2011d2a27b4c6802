using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Adapters.Restic.Format;

/// <summary>Where a tree has a source of a list.</summary>
/// <param name="Name">The name of the source.</param>
/// <param name="Path">Its path.</param>
/// <param name="Added">How many components at the end of that path were added for it; 0 if it fills an empty directory.</param>
internal sealed record SourcePlace(string Name, string Path, int Added);

/// <summary>The tree of a snapshot, and what a reader needs to find the top of its job in it.</summary>
/// <param name="Tree">The tree.</param>
/// <param name="Top">See <see cref="OwnFields.Top"/>.</param>
/// <param name="Places">See <see cref="OwnFields.Places"/>.</param>
internal sealed record LaidOutTree(ObjectId Tree, byte[] Top, IReadOnlyList<SourcePlace> Places);

/// <summary>What a snapshot of Holdfast has beside the fields of restic.</summary>
/// <param name="Header">The job, its source and its rules, as a catalog has them.</param>
/// <param name="Kind">The kind of the job.</param>
/// <param name="Series">The id of the snapshots of that job, which stays when job or machine are renamed.</param>
/// <param name="Number">The number of the snapshot among them.</param>
internal sealed record OwnFields(CatalogHeader Header, string Kind, string Series, long Number)
{
    /// <summary>A snapshot with a later version counts as one of another program. Only <see cref="Places"/> need version 2.</summary>
    public const int Version = 2;

    /// <summary>How often it was written again. Of two files of one snapshot the later one counts.</summary>
    public int Revision { get; init; }

    /// <summary>See <see cref="Snapshot.Consistency"/>.</summary>
    public Consistency Consistency { get; init; }

    /// <summary>Whether its tree may lack recorded files: their content was lost, or it was written while its run went on.</summary>
    public bool LacksFiles { get; init; }

    /// <summary>
    /// Whether another program has given it another tree. Its run then has another id, because the record of the first
    /// one no longer describes it.
    /// </summary>
    public bool IsRewritten { get; init; }

    /// <summary>Whether Holdfast has given it the tag of a pin. That tells the tag of a removed pin from a new one.</summary>
    public bool IsPinned { get; init; }

    /// <summary>What it has and lacks, if its run did not save everything; null if that is not recorded.</summary>
    public SnapshotGaps? Incomplete { get; init; }

    /// <summary>A tree with the nodes of a list and of the source <c>/</c>, which its own tree has no room for; empty for none.</summary>
    public byte[] Top { get; init; } = [];

    /// <summary>The sources of a list, the outer ones first. Without these, the top is at the only path of the snapshot.</summary>
    public IReadOnlyList<SourcePlace> Places { get; init; } = [];

    /// <summary>With <see cref="Places"/>, the path that stands for the whole list.</summary>
    public string? List { get; init; }

    /// <summary>Who wrote it; null if that is not recorded.</summary>
    public WriterRecord? Writer { get; init; }

    /// <summary>The record of open questions; empty for none.</summary>
    public byte[] Questions { get; init; } = [];

    /// <summary>Number and time of the first snapshot of each gap that retention has left in the series.</summary>
    public Dictionary<long, DateTimeOffset> Gaps { get; init; } = [];
}

/// <summary>A file in <c>snapshots</c>.</summary>
internal sealed record SnapshotFile
{
    /// <summary>The tag of snapshots that Holdfast made.</summary>
    public const string OwnTag = "holdfast";

    /// <summary>The tag of pinned snapshots.</summary>
    public const string PinnedTag = "pinned";

    /// <summary>The tag of snapshots that lack files, or have them as they were before.</summary>
    public const string IncompleteTag = "incomplete";

    // restic drops unknown fields when it tags or copies a snapshot. It keeps this list, and never applies it.
    private const string OwnMark = "holdfast:";

    private const string DeletedSuffix = "/.";

    /// <summary>The name of the file, once it is written.</summary>
    public ObjectId Id { get; init; }

    public required DateTimeOffset Time { get; init; }

    public required ObjectId Tree { get; init; }

    public required IReadOnlyList<string> Paths { get; init; }

    /// <summary>What it is a backup of. The deleted files of a job are saved under this path.</summary>
    public string Path => Own?.List ?? string.Join(",", Paths.Order(StringComparer.Ordinal));

    /// <summary>Its <see cref="Path"/> with <c>/./</c> in each path where its tree begins; null if that is not known.</summary>
    public string? Spelling { get; init; }

    public required string Host { get; init; }

    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>Its tags without those that Holdfast gives.</summary>
    public IEnumerable<string> GivenTags =>
        HasDeletedFiles ? []
        : Own is null ? Tags
        : Tags.Except([OwnTag, PinnedTag, IncompleteTag]);

    public IReadOnlyList<string> Excludes { get; init; } = [];

    /// <summary>Null for snapshots of other programs.</summary>
    public OwnFields? Own { get; init; }

    /// <summary>The JSON of all fields that are only passed on when it is written again.</summary>
    public required string Others { get; init; }

    /// <summary>Whether it is no state of its source, but has files that were deleted there.</summary>
    public bool HasDeletedFiles =>
        Own is null && Paths.Count == 1 && Tags.Contains(OwnTag) && Tags.Contains(Series.Deleted);

    /// <summary>Whether restic was used to add the tag <c>pinned</c>, or to remove the tag <c>holdfast</c>.</summary>
    public bool IsPinnedByTag => Own is { IsPinned: false } && (Tags.Contains(PinnedTag) || !Tags.Contains(OwnTag));

    // 'restic forget' groups snapshots by the text of their paths, and keeps the last of each group.
    // With such an ending, those of archived and deleted files are not displaced by backups of the same directory.
    private string PathSuffix =>
        Own is { Kind: "archive" } ? "/"
        : HasDeletedFiles ? DeletedSuffix
        : "";

    /// <summary>The number of its files; 0 if it does not say.</summary>
    public long CountFiles() => FindTotal("total_files_processed") ?? 0;

    /// <summary>
    /// Whether a job made it, and another program has cut its files down to some bytes without accounting for that,
    /// as 'restic repair snapshots' does.
    /// </summary>
    public bool WasCutTo(long bytes) => IsRewrittenOfJob && !(FindTotal("total_bytes_processed") <= bytes);

    /// <summary>Whether another program has written it again, which may have cut files.</summary>
    public bool MayBeCut => IsRewrittenOfJob || IsRepaired || (Own is null && FindOriginalBytes() is not null);

    private bool IsRewrittenOfJob => Own is null or { IsRewritten: true } && Tags.Contains(OwnTag) && !HasDeletedFiles;

    /// <summary>Whether restic says that it has repaired it, which leaves out what was damaged.</summary>
    public bool IsRepaired => Tags.Contains("repaired");

    /// <summary>The bytes that it had when it was made, if it was written again since; otherwise null.</summary>
    public long? FindOriginalBytes() =>
        !HasDeletedFiles && JsonNode.Parse(Others)?["original"] is not null ? FindTotal("total_bytes_processed") : null;

    /// <summary>The id of a run that another program has made.</summary>
    public static string RunOf(DateTimeOffset time, ObjectId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.UtcDateTime:yyyyMMdd-HHmmss}-{id.Abbreviated}");

    /// <summary>Such a snapshot.</summary>
    public static SnapshotFile OfDeletedFiles(DateTimeOffset time, ObjectId tree, string host, string path) =>
        new()
        {
            Time = time,
            Tree = tree,
            Paths = [path],
            Host = host,
            Tags = [OwnTag, Series.Deleted],
            Others = Encoding.UTF8.GetString(Json.Write(json => json.WriteString("time", time)).Span),
        };

    /// <summary>The fields of a new snapshot that only restic shows.</summary>
    public static string Describe(
        Snapshot snapshot,
        ObjectId? parent,
        (long Plain, long Packed) added,
        DateTimeOffset now
    ) =>
        Encoding.UTF8.GetString(
            Json.Write(json =>
            {
                json.WriteString("time", snapshot.Time);
                if (parent is not null)
                    json.WriteString("parent", parent.ToString());
                json.WriteString("username", Environment.UserName);
                json.WriteString("program_version", "holdfast");
                json.WriteStartObject("summary");
                json.WriteString("backup_start", snapshot.Time);
                json.WriteString("backup_end", now);
                json.WriteNumber("files_new", snapshot.Added);
                json.WriteNumber("files_changed", snapshot.Changed);
                json.WriteNumber("files_unmodified", Math.Max(0, snapshot.Files - snapshot.Added - snapshot.Changed));
                json.WriteNumber("data_added", added.Plain);
                json.WriteNumber("data_added_packed", added.Packed);
                json.WriteNumber("total_files_processed", snapshot.Files);
                json.WriteNumber("total_bytes_processed", snapshot.Bytes);
                json.WriteEndObject();
            }).Span
        );

    /// <summary>Reads the file.</summary>
    /// <exception cref="DamageException">It is none.</exception>
    public static SnapshotFile Read(ObjectId id, ReadOnlyMemory<byte> text) => Json.Read(text, json =>
        {
            var time = DateTimeOffset.UnixEpoch.AddTicks(
                TreeFormat.ParseTime(Encoding.UTF8.GetBytes(json.Text("time"))) / 100
            );
            var excludes = json.Texts("excludes");
            var own = Array.Find(excludes, one => one.StartsWith(OwnMark + "{", StringComparison.Ordinal));
            var read = new SnapshotFile
            {
                Id = id,
                Time = time,
                Tree = json.Id("tree"),
                Paths = json.Texts("paths"),
                Host = json.Text("hostname"),
                Tags = json.Texts("tags"),
                Excludes = [.. excludes.Where(one => one != own)],
                Own = own is null
                    ? null
                    : Json.Read(Encoding.UTF8.GetBytes(own[OwnMark.Length..]), fields =>
                        ReadOwn(fields, json.Id("tree"), time)
                    ),
                Others = json.GetRawText(),
            };
            // Unlike its tags, the ending outlasts 'restic tag --set'.
            if (read is { Own: null, Paths: [var only] } && only.EndsWith(DeletedSuffix, StringComparison.Ordinal))
                return read with
                {
                    Paths = [only[..^DeletedSuffix.Length]],
                    Tags = [.. read.Tags.Union([OwnTag, Series.Deleted])],
                };
            return read.PathSuffix == "/"
                ? read with
                {
                    Paths = [.. read.Paths.Select(path => path is [_, .., '/'] ? path[..^1] : path)],
                }
                : read;
        });

    /// <summary>The same with another tree.</summary>
    /// <param name="saved">The tree.</param>
    /// <param name="path">Its <see cref="Path"/>.</param>
    public SnapshotFile With(LaidOutTree saved, string path) =>
        this with
        {
            Tree = saved.Tree,
            Paths =
            [
                .. saved.Places.Select(one => one.Path).DefaultIfEmpty(path).Distinct().Order(StringComparer.Ordinal),
            ],
            Own = Own! with { Top = saved.Top, Places = saved.Places, List = saved.Places.Count > 0 ? path : null },
        };

    /// <summary>The text of the file.</summary>
    public byte[] Write()
    {
        var json = JsonNode.Parse(Others)!.AsObject();
        json["tree"] = Tree.ToString();
        json["paths"] = ArrayOf(Paths.Select(path => path + PathSuffix));
        json["hostname"] = Host;
        json["tags"] = ArrayOf(Tags);
        json["excludes"] = ArrayOf(
            Own is null
                ? Excludes
                : [OwnMark + Encoding.UTF8.GetString(Json.Write(writer => WriteOwn(writer, Own)).Span)]
        );
        // restic reads no time in which the sign of the zone is escaped.
        return Encoding.UTF8.GetBytes(
            json.ToJsonString(new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping })
        );

        static JsonArray ArrayOf(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];
    }

    private long? FindTotal(string name) =>
        JsonNode.Parse(Others)?["summary"] is JsonObject summary
        && summary[name] is JsonValue value
        && value.TryGetValue<long>(out var total)
            ? total
            : null;

    private static OwnFields? ReadOwn(JsonElement json, ObjectId tree, DateTimeOffset time)
    {
        if (json.GetProperty("version").GetInt32() is < 1 or > OwnFields.Version)
            return null;
        var isOther = json.Id("tree") != tree;
        var mounts = json.GetProperty("mounts")
            .EnumerateArray()
            .Select(mount =>
                (TreePath.FromBytes(mount.GetProperty("path").GetBytesFromBase64()), mount.Text("file_system"))
            );
        var header = new CatalogHeader(
            json.Text("job"),
            json.Text("source"),
            json.Text("file_system"),
            "",
            isOther ? RunOf(time, tree) : json.Text("run"),
            time,
            [.. mounts]
        )
        {
            Keep = json.Find("keep") is { } keep ? KeepJson.Decode(keep.GetRawText()) : null,
        };
        return new OwnFields(header, json.Text("kind"), json.Text("series"), json.GetProperty("number").GetUInt32())
        {
            Revision = json.GetProperty("revision").GetInt32(),
            Consistency =
                json.GetProperty("changing").GetBoolean() ? Consistency.Changing
                : json.Find("watched")?.GetBoolean() == true ? Consistency.Watched
                : Consistency.Exact,
            LacksFiles = json.GetProperty("lacks_files").GetBoolean(),
            IsRewritten = isOther || json.Find("rewritten")?.GetBoolean() == true,
            IsPinned = json.Find("pinned")?.GetBoolean() == true,
            Incomplete = json.Find("unsaved") is null
                ? null
                : new SnapshotGaps(json.Texts("complete_sources"), json.Texts("unsaved")),
            Top = json.GetProperty("top").GetBytesFromBase64(),
            Places = json.Find("places") is { } places ? [.. places.EnumerateArray().Select(ReadPlace)] : [],
            List = json.Find("list")?.GetString(),
            Writer = json.Find("writer") is { } writer ? WriterRecord.Read(writer.GetBytesFromBase64()) : null,
            Questions = json.GetProperty("questions").GetBytesFromBase64(),
            Gaps = json.GetProperty("gaps")
                .EnumerateArray()
                .ToDictionary(
                    gap => gap.GetProperty("first").GetInt64(),
                    gap => gap.GetProperty("time").GetDateTimeOffset()
                ),
        };
    }

    private static SourcePlace ReadPlace(JsonElement json)
    {
        var place = new SourcePlace(json.Text("name"), json.Text("path"), json.GetProperty("added").GetInt32());
        return place.Added == 0 || (place.Added > 0 && place.Path.Trim('/').Length > 0)
            ? place
            : throw new FormatException("the place of a source is invalid");
    }

    private void WriteOwn(Utf8JsonWriter json, OwnFields own)
    {
        json.WriteNumber("version", own.Places.Count > 0 ? OwnFields.Version : 1);
        json.WriteString("tree", Tree.ToString());
        json.WriteString("job", own.Header.Job);
        json.WriteString("kind", own.Kind);
        json.WriteString("source", own.Header.Source);
        json.WriteString("file_system", own.Header.SourceFileSystem);
        json.WriteString("run", own.Header.Run);
        json.WriteNumber("number", own.Number);
        json.WriteString("series", own.Series);
        json.WriteNumber("revision", own.Revision);
        json.WriteBoolean("changing", own.Consistency == Consistency.Changing);
        json.WriteBoolean("watched", own.Consistency == Consistency.Watched);
        json.WriteBoolean("lacks_files", own.LacksFiles);
        if (own.IsRewritten)
            json.WriteBoolean("rewritten", true);
        if (own.IsPinned)
            json.WriteBoolean("pinned", true);
        if (own.Incomplete is var (complete, unsaved))
        {
            json.WriteTexts("complete_sources", complete);
            json.WriteTexts("unsaved", unsaved);
        }
        json.WriteBase64String("top", own.Top);
        if (own.Places.Count > 0)
        {
            json.WriteString("list", own.List);
            json.WriteStartArray("places");
            foreach (var (name, path, added) in own.Places)
            {
                json.WriteStartObject();
                json.WriteString("name", name);
                json.WriteString("path", path);
                json.WriteNumber("added", added);
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        json.WriteBase64String("questions", own.Questions);
        if (own.Writer is { } writer)
            json.WriteBase64String("writer", writer.Write());
        if (own.Header.Keep is { } keep)
        {
            json.WritePropertyName("keep");
            json.WriteRawValue(KeepJson.Encode(keep));
        }
        json.WriteStartArray("gaps");
        foreach (var (first, time) in own.Gaps)
        {
            json.WriteStartObject();
            json.WriteNumber("first", first);
            json.WriteString("time", time);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteStartArray("mounts");
        foreach (var (path, fileSystem) in own.Header.Mounts)
        {
            json.WriteStartObject();
            json.WriteBase64String("path", path.Bytes);
            json.WriteString("file_system", fileSystem);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
