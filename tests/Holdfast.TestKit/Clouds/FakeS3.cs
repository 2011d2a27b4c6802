using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Web;
using System.Xml.Linq;

namespace Holdfast.TestKit.Clouds;

/// <summary>
/// A server that speaks S3, inside the process, in the place of the network. It is strict where a mistake would cost data: bodies
/// are compared with the hash that was signed and with the checksum sent, conditions hold at every call, parts have a least size, a
/// listing is in the order of bytes. Its switches make it answer like services that differ from a plain server. It is simpler than a real one in that
/// signatures are not computed again and there is one bucket. What it promises beyond that, the same tests ask of real servers.
/// </summary>
public sealed class FakeS3(TimeProvider time) : HttpMessageHandler
{
    private const int MinPart = 5 << 20;
    private const int MaxParts = 10_000;
    private const string Tiering = "INTELLIGENT_TIERING";
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, StoredObject> _objects = new(Utf8Order.Instance);
    private readonly List<(string Key, StoredObject Object)> _old = [];
    private readonly Dictionary<string, StoredUpload> _uploads = new(StringComparer.Ordinal);
    private int _lastUpload;
    private int _lastVersion;

    /// <summary>Parts other than the last have at least so many bytes.</summary>
    public int SmallestPart { get; init; } = MinPart;

    /// <summary>Whether it tells the ETag of an object that was made of parts: Ceph 16 leaves it empty.</summary>
    public bool ReturnsETagOfParts { get; set; } = true;

    /// <summary>Whether it knows tags.</summary>
    public bool KeepsTags { get; init; } = true;

    /// <summary>Whether it supports conditions of writes and deletes; Backblaze B2 rejects them.</summary>
    public bool HasConditions { get; init; } = true;

    /// <summary>Whether it supports SHA-256 checksums; Backblaze B2 rejects them.</summary>
    public bool HasChecksums { get; init; } = true;

    /// <summary>Whether it knows other storage classes than the default one.</summary>
    public bool HasClasses { get; init; } = true;

    /// <summary>Whether the bucket has a default retention by object lock: uploads must have a checksum then.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Mode of the default retention of a locked bucket.</summary>
    public string LockMode { get; init; } = "COMPLIANCE";

    /// <summary>Days of the default retention of a locked bucket.</summary>
    public int LockDays { get; init; } = 1;

    /// <summary>Whether the bucket keeps versions.</summary>
    public bool KeepsVersions { get; init; }

    /// <summary>The maximum number of versions in a page.</summary>
    public int VersionsAtOnce { get; init; } = 1000;

    /// <summary>Whether a page of versions has all deletions at its end, as some servers send it.</summary>
    public bool ListsDeletionsLast { get; init; }

    /// <summary>Text of a lifecycle rule of the bucket; null for none.</summary>
    public string? Lifecycle { get; init; }

    /// <summary>The storage class to which a lifecycle rule moves objects; null for no rule.</summary>
    public string? Transition { get; init; }

    /// <summary>Empty pages before each page of a listing.</summary>
    public int EmptyPages { get; init; }

    /// <summary>Whether an empty page is continued by itself.</summary>
    public bool RepeatsToken { get; init; }

    /// <summary>Actions that the account may not do, in the words of AWS. With a key behind it, one is denied for that content alone.</summary>
    public ISet<string> Denied { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Requests answered.</summary>
    public int Requests { get; private set; }

    /// <summary>What is stored, by key.</summary>
    public IReadOnlyDictionary<string, byte[]> Contents
    {
        get { lock (_gate) return _objects.ToDictionary(pair => pair.Key, pair => pair.Value.Content, StringComparer.Ordinal); }
    }

    /// <summary>What stands for the content of each object.</summary>
    public IReadOnlyDictionary<string, string> ETags
    {
        get { lock (_gate) return _objects.ToDictionary(pair => pair.Key, pair => pair.Value.ETag, StringComparer.Ordinal); }
    }

    /// <summary>Puts an object there, as another program would.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="content">Its content.</param>
    /// <param name="headers">What it is served with, and user metadata, by the names of the headers; null for none.</param>
    /// <param name="etag">Its ETag; null for that of an upload in one piece.</param>
    public void Plant(string key, byte[] content, IReadOnlyDictionary<string, string>? headers = null, string? etag = null)
    {
        lock (_gate) _objects[key] = new StoredObject(content, etag ?? Md5(content), headers ?? new Dictionary<string, string>(), time.GetUtcNow());
    }

    /// <summary>Deletes an object, as another program or a lifecycle rule would.</summary>
    public void Lose(string key)
    {
        lock (_gate) _objects.Remove(key);
    }

    /// <summary>Deletes or overwrites all objects, as somebody with the key of the account can. Versions remain.</summary>
    public void Attack(bool overwrites)
    {
        lock (_gate)
        {
            foreach (var key in _objects.Keys.ToArray())
            {
                if (overwrites) Store(key, new StoredObject("pay"u8.ToArray(), Md5("pay"u8.ToArray()), new Dictionary<string, string>(), time.GetUtcNow()));
                else Delete(key);
            }
        }
    }

    /// <summary>The versions of an object, the oldest first; null for a deletion.</summary>
    public IReadOnlyList<byte[]?> VersionsOf(string key)
    {
        lock (_gate) return [.. AllOf(key).Reverse().Select(version => version.IsDeletion ? null : version.Content)];
    }

    /// <summary>What an object is served with, and its user metadata, by the names of the headers.</summary>
    public IReadOnlyDictionary<string, string> HeadersOf(string key)
    {
        lock (_gate) return _objects[key].Headers;
    }

    /// <summary>Moves an object to an archive storage class, as a lifecycle rule does.</summary>
    public void Archive(string key)
    {
        lock (_gate) _objects[key] = _objects[key] with { Class = "GLACIER" };
    }

    /// <summary>Moves an object to an archive tier of the storage class that chooses tiers by itself.</summary>
    public void ArchiveByItself(string key)
    {
        lock (_gate) _objects[key] = _objects[key] with { Class = Tiering };
    }

    /// <summary>Finishes all retrievals from the archive that were requested.</summary>
    /// <returns>What was requested, by key.</returns>
    public IReadOnlyDictionary<string, string> Retrieve()
    {
        lock (_gate)
        {
            var requested = _objects.Select(pair => (pair.Key, Object: pair.Value)).Concat(_old).Where(one => one.Object.Retrieval is not null).ToDictionary(one => one.Key, one => one.Object.Retrieval!);
            foreach (var (key, there) in _objects.Where(pair => pair.Value.Retrieval is not null).ToArray()) _objects[key] = there with { Class = "STANDARD", Retrieval = null };
            for (var i = 0; i < _old.Count; i++) if (_old[i].Object.Retrieval is not null) _old[i] = (_old[i].Key, _old[i].Object with { Class = "STANDARD", Retrieval = null });
            return requested;
        }
    }

    /// <summary>Turns a bit of an object's content over, as rot does: nothing else tells of it.</summary>
    public void Rot(string key, int at)
    {
        lock (_gate)
        {
            var content = _objects[key].Content.ToArray();
            content[at] ^= 1;
            _objects[key] = _objects[key] with { Content = content };
        }
    }

    /// <summary>Puts something else in the place of an object's content, and says nothing of it but in the ETag.</summary>
    public void Spoil(string key)
    {
        lock (_gate)
        {
            var content = (byte[])_objects[key].Content.Clone();
            content[0] ^= 1;
            _objects[key] = _objects[key] with { Content = content, ETag = Md5(content) };
        }
    }

    /// <summary>Uploads that were begun and not ended.</summary>
    public int Uploads
    {
        get { lock (_gate) return _uploads.Count; }
    }

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(cancellationToken);
        lock (_gate)
        {
            Requests++;
            var call = new FakeCall(request, body);
            var response = Deny(call) ?? OverQuota(call, body.Length) ?? Body(call) ?? (call.Key.Length == 0 ? OfBucket(call) : call.UploadId is { } upload ? OfUpload(call, upload) : OfObject(call));
            response.Headers.Date = time.GetUtcNow();
            return response;
        }
    }

    /// <summary>Bytes that all objects may take; null for no limit.</summary>
    public long? Quota { get; set; }

    private HttpResponseMessage? OverQuota(FakeCall call, int sent)
    {
        if (Quota is null || call.Method != HttpMethod.Put) return null;
        var contents = Contents;
        var added = (call.Source is { } copied ? contents.GetValueOrDefault(copied)?.Length ?? 0 : sent) - (contents.GetValueOrDefault(call.Key)?.Length ?? 0);
        return contents.Values.Sum(content => (long)content.Length) + added > Quota
            ? Fault(HttpStatusCode.BadRequest, "XMinioAdminBucketQuotaExceeded", "Bucket quota exceeded") : null;
    }

    // Without the permission to list, a missing object is answered like a forbidden one.
    private HttpResponseMessage? Deny(FakeCall call) => call.Actions(_objects.GetValueOrDefault(call.Source ?? "") is { Tags.Count: > 0 }, _objects.ContainsKey(call.Key))
        .Any(action => Denied.Contains(action) || (call.Method != HttpMethod.Head && Denied.Contains($"{action} {call.Key}"))) ? Fault(HttpStatusCode.Forbidden, call.Method == HttpMethod.Head ? null : "AccessDenied") : null;

    private HttpResponseMessage? Body(FakeCall call)
    {
        if (!HasChecksums && call.Names.FirstOrDefault(name => name.StartsWith("x-amz-checksum-", StringComparison.OrdinalIgnoreCase) || name.StartsWith("x-amz-sdk-checksum-", StringComparison.OrdinalIgnoreCase)) is { } unknown)
            return Fault(HttpStatusCode.BadRequest, "InvalidArgument", $"Unsupported header '{unknown}' received for this API call.");
        if (!HasConditions && call.Method != HttpMethod.Get && call.Method != HttpMethod.Head && (call.Header("If-None-Match") ?? call.Header("If-Match")) is not null)
            return Fault(HttpStatusCode.NotImplemented, "NotImplemented", "A header you provided implies functionality that is not implemented.");
        var (md5, sum) = (call.Header("Content-MD5"), call.Header("x-amz-checksum-sha256"));
        if (IsLocked && call.Method == HttpMethod.Put && call.Key.Length > 0 && call.Source is null && !call.Has("tagging") && md5 is null && (sum is null || call.Header("x-amz-sdk-checksum-algorithm") is null))
            return Fault(HttpStatusCode.BadRequest, "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters");
        var signed = call.Header("x-amz-content-sha256");
        if (signed is { Length: 64 } && signed != Convert.ToHexStringLower(SHA256.HashData(call.Body))) return Fault(HttpStatusCode.BadRequest, "XAmzContentSHA256Mismatch");
        if (md5 is not null && md5 != Convert.ToBase64String(Convert.FromHexString(Md5(call.Body)))) return Fault(HttpStatusCode.BadRequest, "BadDigest");
        return sum is not null && sum != Convert.ToBase64String(SHA256.HashData(call.Body)) ? Fault(HttpStatusCode.BadRequest, "BadDigest") : null;
    }

    private HttpResponseMessage OfBucket(FakeCall call)
    {
        if (call.Has("versions")) return ListVersions(call);
        if (call.Method == HttpMethod.Put) return Fine();
        if (call.Has("uploads")) return Xml("ListMultipartUploadsResult", _uploads.Where(pair => pair.Value.Key.StartsWith(call.Query("prefix") ?? "", StringComparison.Ordinal)).OrderBy(pair => pair.Value.Key, Utf8Order.Instance)
            .Select(pair => new XElement("Upload", new XElement("Key", Escaped(pair.Value.Key)), new XElement("UploadId", pair.Key), new XElement("Initiated", Stamp(pair.Value.Begun)))).Prepend(new XElement("IsTruncated", "false")).Prepend(new XElement("EncodingType", "url")));
        if (call.Has("object-lock")) return !IsLocked ? Fault(HttpStatusCode.NotFound, "ObjectLockConfigurationNotFoundError") : Xml("ObjectLockConfiguration",
            [new XElement("ObjectLockEnabled", "Enabled"), new XElement("Rule", new XElement("DefaultRetention", new XElement("Mode", LockMode), new XElement("Days", LockDays)))]);
        if (call.Has("versioning")) return Xml("VersioningConfiguration", KeepsVersions ? [new XElement("Status", "Enabled")] : []);
        if (call.Has("lifecycle") && Lifecycle is not null) return Xml("LifecycleConfiguration", [XElement.Parse(Lifecycle)]);
        if (call.Has("lifecycle")) return Transition is null ? Fault(HttpStatusCode.NotFound, "NoSuchLifecycleConfiguration") : Xml("LifecycleConfiguration",
            [new XElement("Rule", new XElement("Status", "Enabled"), new XElement("Transition", new XElement("Days", 30), new XElement("StorageClass", Transition)))]);
        if (call.Method == HttpMethod.Post && call.Has("delete"))
        {
            XDocument wanted;
            try { wanted = XDocument.Parse(Encoding.UTF8.GetString(call.Body)); }
            catch (System.Xml.XmlException) { return Fault(HttpStatusCode.BadRequest, "MalformedXML"); }
            foreach (var key in wanted.Descendants().Where(node => node.Name.LocalName == "Key")) Delete(key.Value);
            return Xml("DeleteResult", []);
        }
        return List(call);
    }

    private HttpResponseMessage List(FakeCall call)
    {
        // A token is the number of empty pages so far, and what the listing begins after.
        var token = call.Query("continuation-token")?.Split(' ', 2) ?? ["0", call.Query("start-after") ?? call.Query("marker") ?? ""];
        var empty = int.Parse(token[0], CultureInfo.InvariantCulture);
        if (empty < EmptyPages)
            return Xml("ListBucketResult", [new XElement("IsTruncated", "true"), new XElement("NextContinuationToken", $"{(RepeatsToken ? 0 : empty + 1)} {token[1]}")]);
        var (prefix, after, most) = (call.Query("prefix") ?? "", token[1], int.Parse(call.Query("max-keys") ?? "1000", CultureInfo.InvariantCulture));
        var found = _objects.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal) && Utf8Order.Instance.Compare(pair.Key, after) > 0).Take(most + 1).ToArray();
        var more = found.Length > most;
        var isEscaped = call.Query("encoding-type") == "url";
        return Xml("ListBucketResult", found.Take(most).Select(pair => new XElement("Contents", new XElement("Key", isEscaped ? Escaped(pair.Key) : pair.Key), new XElement("Size", pair.Value.Content.Length),
            new XElement("ETag", $"\"{pair.Value.ETag}\""), new XElement("LastModified", Stamp(pair.Value.Modified)), new XElement("StorageClass", pair.Value.Class))).Concat(isEscaped ? [new XElement("EncodingType", "url")] : []).Prepend(new XElement("IsTruncated", more ? "true" : "false")));
    }

    private HttpResponseMessage OfObject(FakeCall call)
    {
        var there = call.Query("versionId") is { } version ? Find(call.Key, version) : _objects.GetValueOrDefault(call.Key);
        if (call.Has("restore")) return Request(call, there);
        if (call.Has("tagging")) return OfTags(call, there);
        if (call.Method == HttpMethod.Post && call.Has("uploads"))
        {
            var id = $"upload-{++_lastUpload}";
            _uploads[id] = new StoredUpload(call.Key, call.ObjectHeaders(), time.GetUtcNow()) { Class = call.Header("x-amz-storage-class") ?? "STANDARD", HasChecksums = call.Header("x-amz-checksum-algorithm") is not null };
            return Xml("InitiateMultipartUploadResult", [new XElement("Key", call.Key), new XElement("UploadId", id)]);
        }
        if (call.Method == HttpMethod.Put) return Put(call, there);
        if (call.Method == HttpMethod.Delete)
        {
            if (there is not null && call.Header("If-Match") is { } expected && !Is(expected, there)) return Fault(HttpStatusCode.PreconditionFailed, "PreconditionFailed");
            if (call.Query("versionId") is { } id) return DeleteVersion(call, id);
            var deleted = new HttpResponseMessage(HttpStatusCode.NoContent);
            if (Delete(call.Key) is not { } deletion) return deleted;
            deleted.Headers.TryAddWithoutValidation("x-amz-delete-marker", "true");
            deleted.Headers.TryAddWithoutValidation("x-amz-version-id", deletion.Version);
            return deleted;
        }
        // The version of a deletion has no content.
        if (there is { IsDeletion: true }) return Fault(HttpStatusCode.MethodNotAllowed, call.Method == HttpMethod.Head ? null : "MethodNotAllowed");
        if (there is null) return Fault(HttpStatusCode.NotFound, call.Method == HttpMethod.Head ? null : "NoSuchKey");
        return call.Header("If-Match") is { } match && !Is(match, there) ? Fault(HttpStatusCode.PreconditionFailed, "PreconditionFailed") : Get(call, there);
    }

    private StoredObject? Find(string key, string version) =>
        _objects.GetValueOrDefault(key) is { } latest && (latest.Version ?? "null") == version ? latest : _old.Find(old => old.Key == key && old.Object.Version == version).Object;

    private void Store(string key, StoredObject made)
    {
        Remove(key);
        _objects[key] = made with { Version = KeepsVersions ? $"v{++_lastVersion}" : null };
    }

    private void Remove(string key)
    {
        if (_objects.Remove(key, out var old) && old.Version is not null) _old.Add((key, old));
    }

    /// <summary>Deletes an object. A bucket that keeps versions records that, also of an object that does not exist.</summary>
    private StoredObject? Delete(string key)
    {
        Remove(key);
        if (!KeepsVersions) return null;
        var deletion = new StoredObject([], "", new Dictionary<string, string>(), time.GetUtcNow()) { Version = $"v{++_lastVersion}", IsDeletion = true };
        _old.Add((key, deletion));
        return deletion;
    }

    /// <summary>Deletes a version for good, unless it is locked. Deletions are never locked.</summary>
    private HttpResponseMessage DeleteVersion(FakeCall call, string id)
    {
        if (Find(call.Key, id) is not { } version) return new HttpResponseMessage(HttpStatusCode.NoContent);
        var isBypassed = LockMode == "GOVERNANCE" && call.Header("x-amz-bypass-governance-retention") == "true" && !Denied.Contains("s3:BypassGovernanceRetention");
        if (IsLocked && !version.IsDeletion && !isBypassed && time.GetUtcNow() < version.Modified.AddDays(LockDays)) return Fault(HttpStatusCode.Forbidden, "AccessDenied", "Access Denied because object protected by object lock.");
        if (_objects.GetValueOrDefault(call.Key) == version) _objects.Remove(call.Key);
        else _old.RemoveAll(old => old.Key == call.Key && old.Object == version);
        // The newest version that is left is the object again.
        if (!_objects.ContainsKey(call.Key) && _old.FindLastIndex(old => old.Key == call.Key) is >= 0 and var last && !_old[last].Object.IsDeletion)
        {
            _objects[call.Key] = _old[last].Object;
            _old.RemoveAt(last);
        }
        return new HttpResponseMessage(HttpStatusCode.NoContent);
    }

    private IEnumerable<StoredObject> AllOf(string key) =>
        (_objects.TryGetValue(key, out var latest) ? [latest] : Array.Empty<StoredObject>()).Concat(_old.Where(old => old.Key == key).Select(old => old.Object).Reverse());

    // Documented: keys in byte order, the newest version of each first. A key marker without a version continues with the next key.
    private HttpResponseMessage ListVersions(FakeCall call)
    {
        var (prefix, key, id) = (call.Query("prefix") ?? "", call.Query("key-marker") ?? "", call.Query("version-id-marker"));
        var most = Math.Min(VersionsAtOnce, int.Parse(call.Query("max-keys") ?? "1000", CultureInfo.InvariantCulture));
        var keys = _objects.Keys.Concat(_old.Select(old => old.Key)).Distinct().Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Order(Utf8Order.Instance);
        var all = keys.SelectMany(name => AllOf(name).Select((version, i) => (Key: name, Version: version, IsLatest: i == 0))).ToList();
        var start = key.Length == 0 ? 0 : id is null ? all.FindIndex(one => Utf8Order.Instance.Compare(one.Key, key) > 0) : all.FindIndex(one => one.Key == key && (one.Version.Version ?? "null") == id) + 1;
        var page = start < 0 ? [] : all.Skip(start).Take(most).ToList();
        var more = start >= 0 && start + page.Count < all.Count;
        var entries = page.Select(one => new XElement(one.Version.IsDeletion ? "DeleteMarker" : "Version", new XElement("Key", Escaped(one.Key)), new XElement("VersionId", one.Version.Version ?? "null"),
            new XElement("IsLatest", one.IsLatest ? "true" : "false"), new XElement("LastModified", Stamp(one.Version.Modified)),
            one.Version.IsDeletion ? null : new[] { new XElement("ETag", $"\"{one.Version.ETag}\""), new XElement("Size", one.Version.Content.Length), new XElement("StorageClass", one.Version.Class) }));
        if (ListsDeletionsLast) entries = entries.OrderBy(entry => entry.Name.LocalName == "DeleteMarker");
        return Xml("ListVersionsResult", [new XElement("EncodingType", "url"), new XElement("IsTruncated", more ? "true" : "false"),
            .. more ? [new XElement("NextKeyMarker", Escaped(page[^1].Key)), new XElement("NextVersionIdMarker", page[^1].Version.Version ?? "null")] : Array.Empty<XElement>(), .. entries]);
    }

    private HttpResponseMessage Request(FakeCall call, StoredObject? there)
    {
        if (there is null) return Fault(HttpStatusCode.NotFound, "NoSuchKey");
        if (!there.IsArchived) return Fault(HttpStatusCode.Forbidden, "InvalidObjectState");
        if (there.Retrieval is not null) return Fault(HttpStatusCode.Conflict, "RestoreAlreadyInProgress");
        var wanted = XDocument.Parse(Encoding.UTF8.GetString(call.Body)).Descendants().Where(node => !node.HasElements).ToDictionary(node => node.Name.LocalName, node => node.Value);
        // Documented: a number of days must not be given for this class. The documentation does not say which error follows.
        if (there.Class == Tiering && wanted.ContainsKey("Days")) return Fault(HttpStatusCode.BadRequest, "InvalidArgument");
        var requested = there with { Retrieval = $"{wanted["Tier"]} {wanted.GetValueOrDefault("Days", "for good")}" };
        if (_objects.GetValueOrDefault(call.Key) == there) _objects[call.Key] = requested;
        else _old[_old.FindIndex(old => old.Object == there)] = (call.Key, requested);
        return new HttpResponseMessage(HttpStatusCode.Accepted) { Content = new ByteArrayContent([]) };
    }

    private HttpResponseMessage OfTags(FakeCall call, StoredObject? there)
    {
        if (!KeepsTags) return Fault(HttpStatusCode.NotImplemented, "NotImplemented");
        if (there is null) return Fault(HttpStatusCode.NotFound, "NoSuchKey");
        if (call.Method == HttpMethod.Get) return Xml("Tagging", [new XElement("TagSet", there.Tags.Select(tag => new XElement("Tag", new XElement("Key", tag.Key), new XElement("Value", tag.Value))))]);
        var tags = XDocument.Parse(Encoding.UTF8.GetString(call.Body)).Descendants().Where(node => node.Name.LocalName == "Tag").Select(tag => tag.Elements().ToDictionary(node => node.Name.LocalName, node => node.Value));
        _objects[call.Key] = there with { Tags = tags.ToDictionary(tag => tag["Key"], tag => tag["Value"], StringComparer.Ordinal) };
        return Fine();
    }

    private static HttpResponseMessage Get(FakeCall call, StoredObject there)
    {
        if (there.IsArchived && call.Method == HttpMethod.Get) return Fault(HttpStatusCode.Forbidden, "InvalidObjectState");
        var from = call.Header("Range") is { } range ? int.Parse(range["bytes=".Length..].Split('-')[0], CultureInfo.InvariantCulture) : 0;
        var end = call.Header("Range")?.Split('-') is [_, { Length: > 0 } last]
            ? Math.Min(there.Content.Length, int.Parse(last, CultureInfo.InvariantCulture) + 1) : there.Content.Length;
        var response = new HttpResponseMessage(from > 0 ? HttpStatusCode.PartialContent : HttpStatusCode.OK)
        {
            Content = call.Method == HttpMethod.Head ? new EmptyContent(there.Content.Length) : new ByteArrayContent(there.Content, from, end - from),
        };
        response.Content.Headers.TryAddWithoutValidation("Last-Modified", there.Modified.ToString("R", CultureInfo.InvariantCulture));
        response.Headers.TryAddWithoutValidation("ETag", $"\"{there.ETag}\"");
        if (there.Version is { } version) response.Headers.TryAddWithoutValidation("x-amz-version-id", version);
        // AWS names no class for the usual one.
        if (there.Class != "STANDARD") response.Headers.TryAddWithoutValidation("x-amz-storage-class", there.Class);
        if (there.Class == Tiering) response.Headers.TryAddWithoutValidation("x-amz-archive-status", "ARCHIVE_ACCESS");
        if (there.Retrieval is not null) response.Headers.TryAddWithoutValidation("x-amz-restore", "ongoing-request=\"true\"");
        if (there.Tags.Count > 0) response.Headers.TryAddWithoutValidation("x-amz-tagging-count", there.Tags.Count.ToString(CultureInfo.InvariantCulture));
        foreach (var (name, value) in there.Headers)
            if (!response.Headers.TryAddWithoutValidation(name, value)) response.Content.Headers.TryAddWithoutValidation(name, value);
        return response;
    }

    private HttpResponseMessage Put(FakeCall call, StoredObject? there)
    {
        if (Refuses(call, there) is { } refusal) return refusal;
        if (!HasClasses && call.Header("x-amz-storage-class") is not (null or "STANDARD")) return Fault(HttpStatusCode.BadRequest, "InvalidArgument");
        if (call.Source is not { } source)
        {
            Store(call.Key, new StoredObject(call.Body, Md5(call.Body), call.ObjectHeaders(), time.GetUtcNow()) { Class = call.Header("x-amz-storage-class") ?? "STANDARD" });
            return Tagged(Fine(), _objects[call.Key].ETag);
        }
        if ((call.SourceVersion is { } version ? Find(source, version) : _objects.GetValueOrDefault(source)) is not { } original) return Fault(HttpStatusCode.NotFound, "NoSuchKey");
        if (call.Header("x-amz-copy-source-if-match") is { } expected && !Is(expected, original)) return Fault(HttpStatusCode.PreconditionFailed, "PreconditionFailed");
        if (original.IsArchived) return Fault(HttpStatusCode.Forbidden, "InvalidObjectState");
        Store(call.Key, new StoredObject(original.Content, Md5(original.Content), call.Header("x-amz-metadata-directive") == "REPLACE" ? call.ObjectHeaders() : original.Headers, time.GetUtcNow()) { Tags = original.Tags, Class = call.Header("x-amz-storage-class") ?? "STANDARD" });
        return Xml("CopyObjectResult", [new XElement("ETag", $"\"{_objects[call.Key].ETag}\"")]);
    }

    private HttpResponseMessage OfUpload(FakeCall call, string id)
    {
        if (!_uploads.TryGetValue(id, out var upload) || upload.Key != call.Key) return Fault(HttpStatusCode.NotFound, "NoSuchUpload");
        if (call.Method == HttpMethod.Delete)
        {
            _uploads.Remove(id);
            return new HttpResponseMessage(HttpStatusCode.NoContent);
        }
        if (call.Method == HttpMethod.Get) return Xml("ListPartsResult", upload.Parts.Select(part => new XElement("Part", new XElement("PartNumber", part.Key), new XElement("ETag", $"\"{Md5(part.Value.Content)}\""), new XElement("Size", part.Value.Content.Length), new XElement("LastModified", Stamp(part.Value.Sent)), upload.HasChecksums ? new XElement("ChecksumSHA256", Convert.ToBase64String(SHA256.HashData(part.Value.Content))) : null)).Prepend(new XElement("IsTruncated", "false")));
        if (call.Method == HttpMethod.Post) return Complete(call, id, upload);
        var content = call.Body;
        if (call.Source is { } source)
        {
            var bounds = call.Header("x-amz-copy-source-range")!["bytes=".Length..].Split('-');
            var original = call.SourceVersion is { } version ? Find(source, version)! : _objects[source];
            if (original.IsArchived) return Fault(HttpStatusCode.Forbidden, "InvalidObjectState");
            content = original.Content[int.Parse(bounds[0], CultureInfo.InvariantCulture)..(int.Parse(bounds[1], CultureInfo.InvariantCulture) + 1)];
        }
        var number = int.Parse(call.Query("partNumber")!, CultureInfo.InvariantCulture);
        if (number is < 1 or > MaxParts) return Fault(HttpStatusCode.BadRequest, "InvalidArgument");
        upload.Parts[number] = (content, time.GetUtcNow());
        return call.Source is null ? Tagged(Fine(), Md5(content)) : Xml("CopyPartResult",
            [new XElement("ETag", $"\"{Md5(content)}\""), .. upload.HasChecksums ? [new XElement("ChecksumSHA256", Convert.ToBase64String(SHA256.HashData(content)))] : Array.Empty<XElement>()]);
    }

    private HttpResponseMessage Complete(FakeCall call, string id, StoredUpload upload)
    {
        if (Refuses(call, _objects.GetValueOrDefault(call.Key)) is { } refusal) return refusal;
        var sums = XDocument.Parse(Encoding.UTF8.GetString(call.Body)).Descendants().Where(node => node.Name.LocalName == "Part").Select(part => part.Elements().FirstOrDefault(node => node.Name.LocalName == "ChecksumSHA256")?.Value).ToArray();
        if (upload.HasChecksums && sums.Contains(null))
            return Fault(HttpStatusCode.BadRequest, "InvalidRequest", "The upload was created using a sha256 checksum. The complete request must include the checksum for each part.");
        if (upload.HasChecksums && !sums.SequenceEqual(upload.Parts.Values.Select(part => Convert.ToBase64String(SHA256.HashData(part.Content))))) return Fault(HttpStatusCode.BadRequest, "InvalidPart");
        var named = XDocument.Parse(Encoding.UTF8.GetString(call.Body)).Descendants().Where(node => node.Name.LocalName == "Part")
            .Select(part => (Number: int.Parse(part.Elements().First(node => node.Name.LocalName == "PartNumber").Value, CultureInfo.InvariantCulture), ETag: part.Elements().First(node => node.Name.LocalName == "ETag").Value.Trim('"'))).ToArray();
        if (Array.Exists(named, part => !upload.Parts.TryGetValue(part.Number, out var sent) || Md5(sent.Content) != part.ETag)) return Fault(HttpStatusCode.BadRequest, "InvalidPart");
        if (named[..^1].Any(part => upload.Parts[part.Number].Content.Length < SmallestPart)) return Fault(HttpStatusCode.BadRequest, "EntityTooSmall");
        var whole = named.SelectMany(part => upload.Parts[part.Number].Content).ToArray();
        var etag = $"{Md5([.. named.SelectMany(part => Convert.FromHexString(part.ETag))])}-{named.Length}";
        Store(call.Key, new StoredObject(whole, etag, upload.Headers, time.GetUtcNow()) { Class = upload.Class });
        _uploads.Remove(id);
        return Xml("CompleteMultipartUploadResult", [new XElement("ETag", ReturnsETagOfParts ? $"\"{etag}\"" : "")]);
    }

    private static HttpResponseMessage? Refuses(FakeCall call, StoredObject? there) =>
        (call.Header("If-None-Match") == "*" && there is not null) || (call.Header("If-Match") is { } expected && (there is null || !Is(expected, there)))
            ? Fault(there is null ? HttpStatusCode.NotFound : HttpStatusCode.PreconditionFailed, there is null ? "NoSuchKey" : "PreconditionFailed") : null;

    /// <summary>An answer that tells of a fault.</summary>
    public static HttpResponseMessage Fault(HttpStatusCode status, string? code, string message = "scripted") => new(status)
    {
        Content = code is null ? new ByteArrayContent([]) : new StringContent($"<?xml version=\"1.0\"?><Error><Code>{code}</Code><Message>{message}</Message></Error>", Encoding.UTF8, "application/xml"),
    };

    private static HttpResponseMessage Fine() => new(HttpStatusCode.OK) { Content = new ByteArrayContent([]) };

    private static HttpResponseMessage Tagged(HttpResponseMessage response, string etag)
    {
        response.Headers.TryAddWithoutValidation("ETag", $"\"{etag}\"");
        return response;
    }

    private static HttpResponseMessage Xml(string root, IEnumerable<XElement> parts) =>
        new(HttpStatusCode.OK) { Content = new StringContent(new XElement(root, parts).ToString(), Encoding.UTF8, "application/xml") };

    private static bool Is(string expected, StoredObject there) => expected.Trim('"') == there.ETag;

    private static string Escaped(string key) => HttpUtility.UrlEncode(key);

    private static string Stamp(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

#pragma warning disable CA5351 // What S3 calls an ETag.
    private static string Md5(byte[] content) => Convert.ToHexStringLower(MD5.HashData(content));
#pragma warning restore CA5351

    private sealed record StoredObject(byte[] Content, string ETag, IReadOnlyDictionary<string, string> Headers, DateTimeOffset Modified)
    {
        public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>();

        public string Class { get; init; } = "STANDARD";

        public string? Version { get; init; }

        // A record that the object was deleted.
        public bool IsDeletion { get; init; }

        // Tier and days that were asked for, while it is retrieved.
        public string? Retrieval { get; init; }

        public bool IsArchived => Class is "GLACIER" or "DEEP_ARCHIVE" or Tiering;
    }

    private sealed record StoredUpload(string Key, IReadOnlyDictionary<string, string> Headers, DateTimeOffset Begun)
    {
        public string Class { get; init; } = "STANDARD";

        public bool HasChecksums { get; init; }

        public SortedDictionary<int, (byte[] Content, DateTimeOffset Sent)> Parts { get; } = [];
    }
}
