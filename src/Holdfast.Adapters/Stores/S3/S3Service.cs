using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Xml;
using System.Xml.Linq;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>The requests to the server, one method each, with retries (<see cref="NetworkCalls"/>). Keys name the objects, paths are for messages.</summary>
internal sealed class S3Service : IDisposable
{
    /// <summary>The parts of one upload that are sent at a time to a server nearby.</summary>
    public const int FewParts = 4;

    private const long CopyPart = 1L << 30;
    private const long Mebi = 1L << 20;
    private const int CopyPartsAtOnce = 4;
    private const int RangesAtOnce = 8;
    private const int LongestDirectoryOfMinio = 246;
    private readonly string _name;
    private readonly S3StoreOptions _options;
    private readonly S3HttpClient _wire;
    private readonly ObjectKeys _keys;
    private readonly SemaphoreSlim _inFlight;
    private readonly SemaphoreSlim _rangeBuffers;
    private readonly TransferWindow _parts;
    private readonly TransferTurns _turns = new(error => S3Errors.Classify(error).Kind == FailureKind.Passing);
    private readonly PastObjects? _past;
    private long _received;
    private bool? _knowsTags;
    private volatile Task<bool>? _listsAsTree;

    // Some older servers expect ETags without quotes in conditions; detected at the first refusal.
    private volatile bool _bareETags;

    // Some servers support conditions for writes but not for copies, and answer with an error instead of ignoring them.
    private volatile bool _refusesCopyConditions;

    // Some servers reject SHA-256 checksums; their requests have an MD5 instead. Buckets with object lock require one of both.
    private volatile bool _sendsSha256;

    public S3Service(string name, S3StoreOptions options)
    {
        (_name, _options) = (name, options);
        (_sendsSha256, HonoursConditions) = (options.SendsChecksums && options.Server.Provider.HasChecksums, options.Server.Provider.HasConditions);
        Bandwidth = new Bandwidth(options.Bandwidth, options.Time);
        _wire = new S3HttpClient(options, Bandwidth);
        _inFlight = new SemaphoreSlim(options.MaxParallel);
        _rangeBuffers = new SemaphoreSlim(Math.Min(RangesAtOnce, options.Parallel - 1));
        Calls = new NetworkCalls(name, options.Rules, S3Errors.Classify, options.Time, options.Random, options.Note);
        _parts = new TransferWindow(options.Time, () => Interlocked.Read(ref _received));
        _keys = new ObjectKeys(options.Prefix);
        _past = options.VersionAt is { } at ? new PastObjects(at, options.Time, () => ServerTime, VersionsAsync) : null;
        Unfinished = new UnfinishedUploads(this, _keys);
    }

    /// <summary>Name of the store, for errors.</summary>
    public string Store => _name;

    /// <summary>Retries and limits.</summary>
    public NetworkCalls Calls { get; }

    /// <summary>Limits bytes to and from the server.</summary>
    public Bandwidth Bandwidth { get; }

    /// <summary>The unfinished multipart uploads of this store.</summary>
    public UnfinishedUploads Unfinished { get; }

    /// <summary>The server's time in its last response; the local time where it sent none.</summary>
    public DateTimeOffset ServerTime => _wire.ServerTime ?? _options.Time.GetUtcNow();

    /// <summary>Whether the server supports conditional writes; detected when the lock is taken.</summary>
    public bool HonoursConditions { get; set; }

    /// <summary>Whether <see cref="HonoursConditions"/> was detected with an earlier lock.</summary>
    public bool HasProbedConditions { get; set; }

    /// <summary>The parts of one upload that are sent at a time: twice as many to a server 32 ms away or more.</summary>
    public int PartsAtOnce => Calls.ConcurrencyBetween(8 * FewParts, 16 * FewParts) / 8;

    /// <summary>Whether requests have SHA-256 checksums that the server accepts.</summary>
    public bool SendsSha256 => _sendsSha256;

    /// <summary>Whether an object in an archive storage class was seen.</summary>
    public bool HasArchived { get; private set; }

    /// <summary>How objects are retrieved when an archive storage class prevents reading them; null to only report them.</summary>
    public Retrieval? Retrieval { get; set; }

    /// <summary>An object's metadata; null when there is none.</summary>
    /// <param name="key">The object.</param>
    /// <param name="path">Its name.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <param name="version">A version of it; null for the latest.</param>
    public async Task<ObjectHead?> HeadAsync(string key, TreePath path, CancellationToken cancellation, string? version = null)
    {
        if (_past is not null && version is null && (version = await _past.FindAsync(key, cancellation)) is null) return null;
        return await CallAsync("look at", path, 0, (_, token) => FindOnceAsync(key, version, token), cancellation);
    }

    /// <summary>How the server answers when it is asked for a key that cannot exist.</summary>
    public Task<HttpStatusCode> StatusOfAsync(string key, CancellationToken cancellation) =>
        CallAsync("look at", TreePath.Root, 0, async (_, token) =>
        {
            try
            {
                using var response = await _wire.SendAsync(new S3Request(HttpMethod.Head, key), token);
                return response.StatusCode;
            }
            // Servers that keep objects as files can answer with an internal error, which would come again.
            catch (S3RefusedException e) when ((int)e.StatusCode is 400 or 403 or 404 or 405 or 409 or 414 or 500)
            {
                return e.StatusCode;
            }
        }, cancellation);

    /// <summary>Opens the content from an offset; null when the object does not exist or has changed.</summary>
    /// <param name="key">The object.</param>
    /// <param name="path">Its name.</param>
    /// <param name="offset">Where to begin.</param>
    /// <param name="etag">The expected ETag; null for any.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <param name="version">A version of it; null for the latest.</param>
    /// <param name="end">Where to end; null at the end of the object.</param>
    public async Task<(ObjectHead Head, Stream Content)?> OpenAsync(string key, TreePath path, long offset, string? etag, CancellationToken cancellation, string? version = null,
        long? end = null)
    {
        if (_past is not null && version is null && (version = await _past.FindAsync(key, cancellation)) is null) return null;
        return await OpenVersionAsync(key, path, offset, etag, version, cancellation, end);
    }

    /// <summary>Fetches ranges of a large object for its reader; null where one connection is enough.</summary>
    public RangeReadAhead? ReadAhead(ObjectHead head, TreePath path) =>
        _options.Bandwidth is null && head.Size > (long)RangeReadAhead.FewRanges * _options.RangeSize
            ? new RangeReadAhead(head.Size, _options.RangeSize, _rangeBuffers,
                (offset, buffer, token) => ReadRangeAsync(head, path, offset, buffer, token))
            : null;

    private async Task<int> ReadRangeAsync(
        ObjectHead head, TreePath path, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        using var slot = await _parts.EnterAsync(buffer.Length, cancellation);
        var (end, version, filled) = (offset + buffer.Length, head.IsPinned ? head.Version : null, 0);
        try
        {
            var opened = await OpenVersionAsync(head.Key, path, offset, head.ETag, version, cancellation, end);
            await using var content = opened?.Content;
            // The object has changed, or the server ignores ranges.
            if (content is null || opened!.Value.Head.ETag != head.ETag || opened.Value.Head.Size != end) return 0;
            for (var read = -1; read != 0 && filled < buffer.Length; filled += read)
            {
                read = await content.ReadAsync(buffer[filled..], _options.Rules.TryLimit, _options.Time, cancellation);
                // On a fast network, further ranges need not wait for the end of the first.
                Interlocked.Add(ref _received, read);
                _parts.Update();
            }
        }
        catch (Exception e) when (e is StoreException || S3Errors.Classify(e).Kind != FailureKind.Permanent)
        {
            // The reader requests the rest itself, and reports the error if it lasts.
        }
        return filled;
    }

    private Task<(ObjectHead Head, Stream Content)?> OpenVersionAsync(string key, TreePath path, long offset, string? etag, string? version, CancellationToken cancellation,
        long? end = null) =>
        RetrievingAsync(key, version, path, () => CallAsync<(ObjectHead, Stream)?>("read", path, 0, async (_, token) =>
    {
        var request = new S3Request(HttpMethod.Get, key).WithHeader("if-match", etag is null ? null : Quoted(etag));
        if (version is not null) request.WithQuery("versionId", version);
        if (offset > 0 || end is not null) request.WithHeader("range", FormattableString.Invariant($"bytes={offset}-{end - 1}"));
        try
        {
            var response = await _wire.SendAsync(request, token);
            return (S3Responses.Head(key, response, offset) with { IsPinned = version is not null }, await response.Content.ReadAsStreamAsync(token));
        }
        catch (S3RefusedException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.PreconditionFailed && e.ErrorCode != "NoSuchBucket") { return null; }
    }, cancellation), cancellation);

    /// <summary>A page of keys in byte order. It is only empty at the end.</summary>
    /// <param name="prefix">What they begin with.</param>
    /// <param name="after">Keys after this one; empty for all.</param>
    /// <param name="limit">The maximum number.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public async Task<(IReadOnlyList<ListedObject> Objects, bool More)> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        if (_past is not null) return await _past.ListAsync(prefix, after, limit, cancellation);
        for (var token = ""; ;)
        {
            var page = await ListOnceAsync(prefix, after, token, limit, cancellation);
            if (page.Objects.Count > 0 || !page.More) return (page.Objects, page.More);
            // Some servers return pages in which everything was filtered out.
            if (page.Token.Length == 0 || page.Token == token)
                throw new StoreException(_name, TreePath.Root, StoreFault.Transient, "the server returned an empty page of a listing that is not complete, and nothing to continue it with");
            token = page.Token;
        }
    }

    /// <summary>Whether the server lists directory by directory, instead of in byte order. Asked once.</summary>
    public Task<bool> ListsAsTreeAsync(CancellationToken cancellation)
    {
        var known = _listsAsTree;
        return known is null or { IsFaulted: true } or { IsCanceled: true } ? _listsAsTree = AskAsync() : known;

        // In byte order '.holdfast/' follows '.holdfast.'. In a tree, the directory '.holdfast' comes first.
        async Task<bool> AskAsync()
        {
            var own = _keys.OwnPrefix[..^1];
            return _options.Endpoint is not null
                && (await ListAsync(own, own + ".", 1, cancellation)).Objects.Count == 0
                && (await ListAsync(_keys.OwnPrefix, "", 1, cancellation)).Objects.Count > 0;
        }
    }

    /// <summary>All pages of the keys with a prefix.</summary>
    public async IAsyncEnumerable<IReadOnlyList<ListedObject>> PagesAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var (after, more) = ("", true); more;)
        {
            (var page, more) = await ListAsync(prefix, after, 1000, cancellation);
            if (page.Count == 0) break;
            yield return page;
            after = page[^1].Key;
        }
    }

    /// <summary>All keys with a prefix.</summary>
    public IAsyncEnumerable<ListedObject> ListAllAsync(string prefix, CancellationToken cancellation) =>
        PagesAsync(prefix, cancellation).SelectMany(page => page);

    /// <summary>A page of the versions that the bucket keeps.</summary>
    public Task<VersionPage> VersionsAsync(VersionRequest wanted, CancellationToken cancellation) => CallAsync("list versions", TreePath.Root, 0, async (_, token) =>
    {
        var request = new S3Request(HttpMethod.Get, "").WithQuery("versions").WithQuery("encoding-type", "url")
            .WithQuery("max-keys", wanted.Limit.ToString(CultureInfo.InvariantCulture)).WithQuery("prefix", wanted.Prefix);
        if (wanted.Key.Length > 0) request.WithQuery("key-marker", wanted.Key);
        if (wanted.Version.Length > 0) request.WithQuery("version-id-marker", wanted.Version);
        var page = VersionPage.Read(await _wire.SendForXmlAsync(request, token));
        HasArchived |= page.Versions.Any(version => version.Object.IsArchived);
        return page;
    }, cancellation);

    private Task<ListedPage> ListOnceAsync(string prefix, string after, string token, int limit, CancellationToken cancellation) =>
        CallAsync("list", TreePath.Root, 0, async (_, inner) =>
    {
        var request = new S3Request(HttpMethod.Get, "").WithQuery("list-type", "2").WithQuery("encoding-type", "url")
            .WithQuery("max-keys", limit.ToString(CultureInfo.InvariantCulture)).WithQuery("prefix", prefix);
        if (token.Length > 0) request.WithQuery("continuation-token", token);
        else if (after.Length > 0) request.WithQuery("start-after", after);
        using var response = await _wire.SendAsync(request, inner);
        using var text = new MemoryStream(await response.Content.ReadAsByteArrayAsync(inner));
        var page = S3Page.Read(text);
        HasArchived |= page.Objects.Any(found => found.IsArchived);
        const string Escaped = S3HttpClient.EscapedBackslash;
        return page.Objects.Any(found => found.Key.Contains(Escaped, StringComparison.Ordinal)) && await _wire.EscapesBackslashesAsync(inner)
            ? page with { Objects = [.. page.Objects.Select(found => found with { Key = found.Key.Replace(Escaped, "\\", StringComparison.Ordinal) })] }
            : page;
    }, cancellation);

    /// <summary>Writes an object in one request.</summary>
    /// <returns>Its ETag.</returns>
    /// <exception cref="PreconditionFailedException">The condition does not hold.</exception>
    public Task<string> PutAsync(string key, TreePath path, ArraySegment<byte> content, byte[]? sha256,
        IReadOnlyDictionary<string, string> words, WriteCondition? condition, CancellationToken cancellation) =>
        CallAsync("write", path, content.Count, async (number, token) =>
        {
            try { return await WriteAsync(key, path, condition, bare => PutOnceAsync(key, content, sha256, words, condition, bare, token), token); }
            catch (S3RefusedException e) when (number.MayHaveBeenDone && e.StatusCode == HttpStatusCode.PreconditionFailed)
            {
                // An earlier attempt may have succeeded although its response was lost.
                return await FindOwnAsync(key, path, content.Count, words, token);
            }
        }, cancellation);

    /// <summary>Deletes an object if it has not changed. A missing object is not an error.</summary>
    public Task<bool> DeleteAsync(string key, TreePath path, string? etag, CancellationToken cancellation) => CallAsync("delete", path, 0, async (_, token) =>
    {
        try
        {
            await WriteAsync(key, path, etag is null ? null : WriteCondition.Match(etag), async bare =>
            {
                (await _wire.SendAsync(new S3Request(HttpMethod.Delete, key).WithHeader("if-match", etag is null || !HonoursConditions ? null : bare ? etag : Quoted(etag)), token)).Dispose();
                return "";
            }, token);
        }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket") { return false; }
        return true;
    }, cancellation);

    /// <summary>Deletes objects in <c>.holdfast</c> unconditionally.</summary>
    public async Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation)
    {
        // XML cannot represent most control characters, not even escaped. Backslashes are escaped only in addresses.
        var isText = keys.ToLookup(key => !key.Contains('\\', StringComparison.Ordinal) && key.EnumerateRunes().All(rune => rune.Value >= 0x10000 || XmlConvert.IsXmlChar((char)rune.Value)));
        if (isText[true].Any()) await DeleteTogetherAsync([.. isText[true]], cancellation);
        foreach (var key in isText[false]) await DeleteAsync(key, TreePath.Root, null, cancellation);
    }

    private Task<bool> DeleteTogetherAsync(IReadOnlyList<string> keys, CancellationToken cancellation) => CallAsync("delete", TreePath.Root, 0, async (_, token) =>
    {
        var body = S3Request.Element("Delete", S3Request.Element("Quiet", "true"), keys.Select(key => S3Request.Element("Object", S3Request.Element("Key", key))));
        var answer = await _wire.SendForXmlAsync(new S3Request(HttpMethod.Post, "").WithQuery("delete").WithBody(body), token);
        return answer.Child("Error") is { } error ? throw S3RefusedException.In(error, HttpStatusCode.OK)! : true;
    }, cancellation);

    /// <summary>Whether the server rejects content that does not match its checksum.</summary>
    public Task<bool> VerifiesChecksumsAsync(string key, ArraySegment<byte> content, byte[] wrong, CancellationToken cancellation) =>
        CallAsync("write", TreePath.Root, content.Count, async (_, token) =>
    {
        var request = Described(new S3Request(HttpMethod.Put, key).WithBody(content), new Dictionary<string, string>(), content.Count);
        AddSha256(request, wrong);
        try { (await _wire.SendAsync(request, token)).Dispose(); }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.BadRequest) { return true; }
        return false;
    }, cancellation);

    /// <inheritdoc/>
    public void Dispose()
    {
        _wire.Dispose();
        Unfinished.Dispose();
        _inFlight.Dispose();
        _rangeBuffers.Dispose();
    }

    /// <summary>Sends a request, and translates its errors.</summary>
    private async Task<T> CallAsync<T>(string what, TreePath path, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        try
        {
            // The lock would expire while its renewal waits for slow uploads.
            if (path == S3Lock.Shown) return await Calls.CallAsync(what, path, bytes, call, cancellation);
            await _inFlight.WaitAsync(cancellation);
            try { return await Calls.CallAsync(what, path, bytes, (number, token) => _turns.RunAsync(bytes, () => call(number, token), token), cancellation); }
            finally { _inFlight.Release(); }
        }
        catch (Exception e) when (S3Errors.Translate(_name, path, e) is var translated && translated != e) { throw translated; }
    }

    private async Task<string> PutOnceAsync(string key, ArraySegment<byte> content, byte[]? sha256,
        IReadOnlyDictionary<string, string> words, WriteCondition? condition, bool bare, CancellationToken cancellation)
    {
        using var response = await CheckedAsync(() =>
        {
            var request = Described(new S3Request(HttpMethod.Put, key), words, content.Count).WithBody(content, sha256);
            if (HonoursConditions) Demand(request, condition, bare);
            return request;
        }, cancellation);
        return S3Responses.ETag(response);
    }

    /// <summary>Sends a request with a checksum of its body for the server to verify. The signature covers the body as well.</summary>
    private async Task<HttpResponseMessage> CheckedAsync(Func<S3Request> make, CancellationToken cancellation)
    {
        if (_sendsSha256)
        {
            var request = make();
            AddSha256(request, request.BodyHash);
            try { return await _wire.SendAsync(request, cancellation); }
            catch (S3RefusedException e) when (e.Rejects("x-amz-checksum") || e.Rejects("x-amz-sdk-checksum")) { _sendsSha256 = false; }
        }
        return await _wire.SendAsync(make().WithMd5(), cancellation);
    }

    // Buckets with object lock require the first header.
    private static void AddSha256(S3Request request, byte[] sha256) =>
        request.WithHeader("x-amz-sdk-checksum-algorithm", "SHA256").WithHeader("x-amz-checksum-sha256", Convert.ToBase64String(sha256));

    private static void Demand(S3Request request, WriteCondition? condition, bool bare)
    {
        request.ClosesConnection = condition is { IsTest: true };
        if (condition is { ETag: { } etag }) request.WithHeader("if-match", bare ? etag : Quoted(etag));
        else if (condition is not null) request.WithHeader("if-none-match", "*");
    }

    /// <summary>Adds metadata, storage class and encryption of a new object.</summary>
    private S3Request Described(S3Request request, IReadOnlyDictionary<string, string> words, long size) => request.WithHeader("content-type", ObjectHeaders.DefaultType)
        .WithMetadata(words)
        .WithHeader("x-amz-storage-class", IsReadAtOnce(request.Key, words, size) ? null : _options.StorageClass)
        .WithHeader("x-amz-server-side-encryption", _options.Encryption)
        .WithHeader("x-amz-server-side-encryption-aws-kms-key-id", _options.EncryptionKey);

    // Our own objects are always readable. So are directories and links, which have next to no content that an archive could store for less.
    private bool IsReadAtOnce(string key, IReadOnlyDictionary<string, string> words, long size) =>
        key.StartsWith(_keys.OwnPrefix, StringComparison.Ordinal) && (!key.StartsWith(_keys.InOwn(S3Trash.Folder), StringComparison.Ordinal) || words.ContainsKey(ObjectMetadata.Version))
        || words.ContainsKey(ObjectMetadata.Structure)
        || S3Responses.IsArchive(_options.StorageClass) && (size == 0 || ObjectMetadata.IsLink(words));

    /// <summary>Sends a conditional request, and again with the other form of the ETag when it is refused. Neither form matches an object that changed.</summary>
    private async Task<T> ConditionallyAsync<T>(WriteCondition condition, Func<bool, Task<T>> request)
    {
        var bare = _bareETags;
        try { return await request(bare); }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.PreconditionFailed && condition.ETag is not null)
        {
            var result = await request(!bare);
            _bareETags = !bare;
            return result;
        }
    }

    /// <summary>Sends a write with a condition for its key. Where the server rejects conditions, the key is checked first.</summary>
    private async Task<T> WriteAsync<T>(string key, TreePath path, WriteCondition? condition, Func<bool, Task<T>> request, CancellationToken cancellation)
    {
        if (condition is not { } demanded || !HonoursConditions) return await request(_bareETags);
        try { return await ConditionallyAsync(demanded, request); }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.NotImplemented)
        {
            HonoursConditions = false;
            if ((await FindOnceAsync(key, null, cancellation))?.ETag != demanded.ETag) throw new PreconditionFailedException(_name, path, "a different file already exists");
            return await request(_bareETags);
        }
    }

    private async Task<string> FindOwnAsync(string key, TreePath path, long size, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        var found = await HeadOnceAsync(key, cancellation);
        return found.Size == size && words.All(word => ObjectHeaders.IsHeader(word.Key) || found.Metadata.GetValueOrDefault(word.Key) == word.Value) ? found.ETag
            : throw new PreconditionFailedException(_name, path, "a different file already exists");
    }

    private async Task<ObjectHead> HeadOnceAsync(string key, CancellationToken cancellation, string? version = null)
    {
        var request = new S3Request(HttpMethod.Head, key);
        if (version is not null) request.WithQuery("versionId", version);
        using var response = await _wire.SendAsync(request, cancellation);
        var head = S3Responses.Head(key, response) with { IsPinned = version is not null };
        HasArchived |= head.IsArchived;
        return head;
    }

    private async Task<ObjectHead?> FindOnceAsync(string key, string? version, CancellationToken cancellation)
    {
        try { return await HeadOnceAsync(key, cancellation, version); }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket") { return null; }
        // MinIO stores a directory under a longer name, so it cannot have one for each name that a file can have.
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.BadRequest && key.Split('/') is [.., var name, ""]
            && System.Text.Encoding.UTF8.GetByteCount(name) > LongestDirectoryOfMinio) { return null; }
    }

    private static string Quoted(string etag) => $"\"{etag}\"";

    /// <summary>Copies an object on the server if it has not changed.</summary>
    /// <param name="from">The object, as it was seen.</param>
    /// <param name="to">The key of the copy.</param>
    /// <param name="path">The name, for messages.</param>
    /// <param name="words">User metadata of the copy.</param>
    /// <param name="condition">The condition for the copy's key; null for none. Some servers ignore it, so callers check first.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <returns>The copy's ETag.</returns>
    public Task<string> CopyAsync(ObjectHead from, string to, TreePath path, IReadOnlyDictionary<string, string> words, WriteCondition? condition, CancellationToken cancellation) =>
        RetrievingAsync(from.Key, from.IsPinned ? from.Version : null, path, () => from.Size > _options.LargestCopy
            ? CopyInPartsAsync(from, to, path, words, condition, cancellation) : CopyWholeAsync(from, to, path, words, condition, cancellation), cancellation);

    private async Task<string> CopyWholeAsync(ObjectHead from, string to, TreePath path, IReadOnlyDictionary<string, string> words, WriteCondition? condition, CancellationToken cancellation)
    {
        // What has no content needs no copy, which an archive storage class would prevent, and SeaweedFS refuses for directories.
        if (from.Size == 0 && (from.IsArchived || from.Key.EndsWith('/') || to.EndsWith('/')))
            return await PutAsync(to, path, ArraySegment<byte>.Empty, null, words, condition, cancellation);
        return await CallAsync("copy", path, from.Size / 64, async (number, token) =>
        {
            try { return await CopyIfSameAsync(from, to, words, condition, token); }
            catch (S3RefusedException e) when (number.MayHaveBeenDone && e.StatusCode == HttpStatusCode.PreconditionFailed)
            {
                // An earlier attempt may have succeeded although its response was lost.
                return await FindOwnAsync(to, path, from.Size, words, token);
            }
        }, cancellation);
    }

    private async Task<string> CopyIfSameAsync(
        ObjectHead source, string to, IReadOnlyDictionary<string, string> words, WriteCondition? condition, CancellationToken cancellation)
    {
        try { return await ConditionallyAsync(WriteCondition.Match(source.ETag), bare => CopyOnceAsync(source, to, words, condition, bare, cancellation)); }
        // SeaweedFS compares an object of parts with another ETag than the one that it shows.
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.PreconditionFailed && source.IsOfParts && _options.Endpoint is not null)
        {
            if ((await FindOnceAsync(source.Key, source.IsPinned ? source.Version : null, cancellation))?.ETag != source.ETag) throw;
            return await CopyOnceAsync(source with { ETag = "" }, to, words, condition, _bareETags, cancellation);
        }
    }

    private async Task<string> CopyOnceAsync(ObjectHead from, string to, IReadOnlyDictionary<string, string> words, WriteCondition? condition, bool bare, CancellationToken cancellation)
    {
        var isConditional = condition is not null && HonoursConditions && !_refusesCopyConditions;
        var request = Described(From(new S3Request(HttpMethod.Put, to), from, bare), words, from.Size).WithHeader("x-amz-metadata-directive", "REPLACE");
        if (isConditional) Demand(request, condition, bare);
        try
        {
            var etag = ObjectMetadata.Bare((await _wire.SendForXmlAsync(request, cancellation)).ChildText("ETag"));
            // 'rclone serve s3' answers with another one than the copy has.
            return etag == from.ETag || !from.HasMd5 ? etag : (await HeadOnceAsync(to, cancellation)).ETag;
        }
        catch (S3RefusedException e) when (isConditional && e.StatusCode == HttpStatusCode.NotImplemented)
        {
            _refusesCopyConditions = true;
            return await CopyOnceAsync(from, to, words, null, bare, cancellation);
        }
    }

    private async Task<string> CopyInPartsAsync(ObjectHead from, string to, TreePath path, IReadOnlyDictionary<string, string> words,
        WriteCondition? condition, CancellationToken cancellation)
    {
        // Tags are not copied with parts. The hash is known before the upload this time, so it becomes metadata.
        if (from.IsOfParts && _options.Server.Provider.HasTags && !words.ContainsKey(ObjectMetadata.Sha256) && await TagOfAsync(from, path, cancellation) is { } sha256)
            words = new Dictionary<string, string>(words, StringComparer.Ordinal) { [ObjectMetadata.Sha256] = sha256 };
        var upload = await BeginAsync(to, path, words, cancellation);
        try
        {
            var size = PartSize(from.Size, Math.Min(CopyPart, _options.LargestCopy));
            var parts = new SentPart[(from.Size + size - 1) / size];
            await Parallel.ForAsync(0, parts.Length, new ParallelOptions { MaxDegreeOfParallelism = CopyPartsAtOnce, CancellationToken = cancellation }, async (index, token) =>
            {
                var (first, last) = (index * size, Math.Min(from.Size, (index + 1) * size) - 1);
                parts[index] = await CallAsync("copy", path, size / 64, (_, inner) => ConditionallyAsync(WriteCondition.Match(from.ETag), async bare =>
                {
                    var range = string.Create(CultureInfo.InvariantCulture, $"bytes={first}-{last}");
                    var answer = await _wire.SendForXmlAsync(From(OfPart(to, upload, index + 1), from, bare).WithHeader("x-amz-copy-source-range", range), inner);
                    return new SentPart(index + 1, ObjectMetadata.Bare(answer.ChildText("ETag")), answer.ChildText("ChecksumSHA256") is { Length: > 0 } sum ? sum : null);
                }), token);
            });
            return await CompleteAsync(to, path, upload, parts, condition, words, cancellation);
        }
        catch
        {
            await AbortAsync(to, path, upload, CancellationToken.None);
            throw;
        }
    }

    /// <summary>The size of the parts of an object: the usual one, or as much as it takes to have no more parts than allowed.</summary>
    public static long PartSize(long size, long usual, int parts = MultipartUpload.MaxParts) =>
        Math.Max(usual, size <= usual * parts ? 0 : ((size - 1) / parts / Mebi + 1) * Mebi);

    /// <summary>Starts a multipart upload and records it.</summary>
    public async Task<string> BeginAsync(string key, TreePath path, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        var upload = await CallAsync("begin to write", path, 0, async (_, token) =>
        {
            S3Request Request() => Described(new S3Request(HttpMethod.Post, key).WithQuery("uploads"), words, long.MaxValue).WithHeader("x-amz-checksum-algorithm", _sendsSha256 ? "SHA256" : null);
            XElement begun;
            try { begun = await _wire.SendForXmlAsync(Request(), token); }
            catch (S3RefusedException e) when (e.Rejects("x-amz-checksum"))
            {
                _sendsSha256 = false;
                begun = await _wire.SendForXmlAsync(Request(), token);
            }
            return begun.ChildText("UploadId") is { Length: > 0 } id ? id : throw new IOException("the server returned no id of the multipart upload");
        }, cancellation);
        try { await Unfinished.AddAsync(key, upload, cancellation); }
        catch
        {
            await AbortAsync(key, path, upload, CancellationToken.None);
            throw;
        }
        return upload;
    }

    /// <summary>Writes one part.</summary>
    public async Task<SentPart> PutPartAsync(string key, TreePath path, string upload, int number, ArraySegment<byte> content, byte[] sha256, CancellationToken cancellation)
    {
        using var slot = await _parts.EnterAsync(content.Count, cancellation);
        return await CallAsync("write a part of", path, content.Count, async (_, token) =>
        {
            using var response = await CheckedAsync(() => OfPart(key, upload, number).WithBody(content, sha256), token);
            return new SentPart(number, S3Responses.ETag(response), _sendsSha256 ? Convert.ToBase64String(sha256) : null);
        }, cancellation);
    }

    /// <summary>The parts of an upload by number; null when the server does not know the upload.</summary>
    public async Task<Dictionary<int, ListedPart>?> PartsAsync(string key, TreePath path, string upload, CancellationToken cancellation)
    {
        var parts = new Dictionary<int, ListedPart>();
        for (string? marker = null; ;)
        {
            var page = await CallAsync("list parts of", path, 0, async (_, token) =>
            {
                var request = new S3Request(HttpMethod.Get, key).WithQuery("uploadId", upload);
                if (marker is not null) request.WithQuery("part-number-marker", marker);
                try { return await _wire.SendForXmlAsync(request, token); }
                catch (S3RefusedException e) when (e.ErrorCode == "NoSuchUpload") { return null; }
            }, cancellation);
            if (page is null) return null;
            foreach (var part in page.All("Part"))
                parts[(int)part.Number("PartNumber")] = new ListedPart(ObjectMetadata.Bare(part.ChildText("ETag")),
                    part.Number("Size"), part.ChildText("ChecksumSHA256"), part.Moment("LastModified"));
            marker = page.ChildText("NextPartNumberMarker");
            if (page.ChildText("IsTruncated") != "true" || marker.Length == 0) return parts;
        }
    }

    /// <summary>Unfinished uploads of all programs.</summary>
    public async Task<IReadOnlyList<ListedUpload>> UploadsAsync(string prefix, CancellationToken cancellation)
    {
        var uploads = new List<ListedUpload>();
        for (var (key, upload) = ("", ""); ;)
        {
            var page = await CallAsync("list uploads", TreePath.Root, 0, (_, token) =>
            {
                var request = new S3Request(HttpMethod.Get, "").WithQuery("uploads").WithQuery("encoding-type", "url").WithQuery("prefix", prefix);
                if (key.Length > 0) request.WithQuery("key-marker", key).WithQuery("upload-id-marker", upload);
                return _wire.SendForXmlAsync(request, token);
            }, cancellation);
            var isEncoded = page.ChildText("EncodingType") == "url";
            string Plain(string name) => isEncoded ? S3Page.Decoded(name) : name;
            uploads.AddRange(page.All("Upload").Select(found => new ListedUpload(Plain(found.ChildText("Key")), found.ChildText("UploadId"))));
            (key, upload) = (Plain(page.ChildText("NextKeyMarker")), page.ChildText("NextUploadIdMarker"));
            if (page.ChildText("IsTruncated") != "true" || key.Length == 0) return uploads;
        }
    }

    /// <summary>Completes a multipart upload.</summary>
    /// <param name="key">The object.</param>
    /// <param name="path">Its name.</param>
    /// <param name="upload">The upload.</param>
    /// <param name="parts">All its parts in order.</param>
    /// <param name="condition">The condition of the write; null for none.</param>
    /// <param name="words">The user metadata of the upload.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <returns>The object's ETag.</returns>
    public async Task<string> CompleteAsync(string key, TreePath path, string upload, IReadOnlyList<SentPart> parts, WriteCondition? condition, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        var etag = await CompleteOnceAsync(key, path, upload, parts, condition, words, cancellation);
        await Unfinished.RemoveAsync(key, upload);
        return etag;
    }

    private Task<string> CompleteOnceAsync(string key, TreePath path, string upload, IReadOnlyList<SentPart> parts, WriteCondition? condition, IReadOnlyDictionary<string, string> words,
        CancellationToken cancellation) => CallAsync("finish", path, parts.Count * (1L << 20), async (number, token) =>
    {
        try
        {
            return await WriteAsync(key, path, condition, async bare =>
            {
                var request = new S3Request(HttpMethod.Post, key).WithQuery("uploadId", upload).WithBody(S3Request.Element("CompleteMultipartUpload", parts.Select(Part)));
                if (HonoursConditions) Demand(request, condition, bare);
                var made = ObjectMetadata.Bare((await _wire.SendForXmlAsync(request, token)).ChildText("ETag"));
                return made.Length > 0 ? made : await FindMadeAsync(key, path, parts, words, token);
            }, token);
        }
        catch (S3RefusedException e) when (number.MayHaveBeenDone && (e.ErrorCode == "NoSuchUpload" || e.StatusCode == HttpStatusCode.PreconditionFailed))
        {
            var found = await HeadOnceAsync(key, token);
            if (found.Metadata.GetValueOrDefault(ObjectMetadata.Upload) is { } own && own == words.GetValueOrDefault(ObjectMetadata.Upload)) return found.ETag;
            throw;
        }
    }, cancellation);

    /// <summary>The ETag of the completed object where the response has none, if the object is the one uploaded.</summary>
    private async Task<string> FindMadeAsync(string key, TreePath path, IReadOnlyList<SentPart> parts, IReadOnlyDictionary<string, string> words, CancellationToken cancellation)
    {
        var found = await HeadOnceAsync(key, cancellation);
        if (words.TryGetValue(ObjectMetadata.Upload, out var own) && found.Metadata.GetValueOrDefault(ObjectMetadata.Upload) == own) return found.ETag;
        // A resumed upload has the id it was started with, so its parts identify the object.
        return found.ETag == ObjectMetadata.OfParts(parts.Select(part => part.ETag)) ? found.ETag
            : throw new PreconditionFailedException(_name, path, "a different file already exists");
    }

    /// <summary>Aborts an upload. A missing upload is not an error.</summary>
    public async Task AbortAsync(string key, TreePath path, string upload, CancellationToken cancellation)
    {
        await CallAsync("abort the upload of", path, 0, async (_, token) =>
        {
            try { (await _wire.SendAsync(new S3Request(HttpMethod.Delete, key).WithQuery("uploadId", upload), token)).Dispose(); }
            catch (S3RefusedException e) when (e.ErrorCode == "NoSuchUpload" || e.StatusCode == HttpStatusCode.NotFound) { return false; }
            return true;
        }, cancellation);
        await Unfinished.RemoveAsync(key, upload);
    }

    /// <summary>Whether versioning is on; null when it is unknown.</summary>
    public async Task<bool?> VersionsAsync(CancellationToken cancellation) => await VersioningAsync(cancellation) is { } status ? status == "Enabled" : null;

    /// <summary>Whether the bucket can have old versions: it keeps them when versioning is suspended. Null when it is unknown.</summary>
    public async Task<bool?> HasOldVersionsAsync(CancellationToken cancellation) => await VersioningAsync(cancellation) is { } status ? status.Length > 0 : null;

    private Task<string?> VersioningAsync(CancellationToken cancellation) => CallAsync("look at", TreePath.Root, 0, async (_, token) =>
    {
        try { return (await _wire.SendForXmlAsync(new S3Request(HttpMethod.Get, "").WithQuery("versioning"), token)).ChildText("Status"); }
        catch (S3RefusedException e) when (IsUnsupported(e)) { return null; }
    }, cancellation);

    /// <summary>The bucket's object lock; null when it is unknown.</summary>
    public Task<BucketLock?> LockedAsync(CancellationToken cancellation) => CallAsync("look at", TreePath.Root, 0, async (_, token) =>
    {
        try { return BucketLock.Read(await _wire.SendForXmlAsync(new S3Request(HttpMethod.Get, "").WithQuery("object-lock"), token)); }
        catch (S3RefusedException e) when (e.ErrorCode == "ObjectLockConfigurationNotFoundError" || e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket")
        {
            return BucketLock.None;
        }
        catch (S3RefusedException e) when (IsUnsupported(e))
        {
            return null;
        }
    }, cancellation);

    /// <summary>The enabled lifecycle rules of the bucket; null when they are unknown.</summary>
    public Task<IReadOnlyList<LifecycleRule>?> RulesAsync(CancellationToken cancellation) => CallAsync<IReadOnlyList<LifecycleRule>?>("look at", TreePath.Root, 0, async (_, token) =>
    {
        try { return LifecycleRule.Read(await _wire.SendForXmlAsync(new S3Request(HttpMethod.Get, "").WithQuery("lifecycle"), token)); }
        catch (S3RefusedException e) when (e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket") { return []; }
        catch (S3RefusedException e) when (IsUnsupported(e)) { return null; }
    }, cancellation);

    /// <summary>Deletes an object, which a bucket with versioning only records.</summary>
    /// <returns>The version of that record; null if the bucket keeps no versions.</returns>
    public Task<string?> MarkDeletedAsync(string key, CancellationToken cancellation) => CallAsync("delete", TreePath.Root, 0, async (_, token) =>
    {
        using var response = await _wire.SendAsync(new S3Request(HttpMethod.Delete, key), token);
        return S3Responses.Header(response, "x-amz-delete-marker") == "true" ? S3Responses.Header(response, "x-amz-version-id") : null;
    }, cancellation);

    /// <summary>Deletes a version for good. False if the server refuses that.</summary>
    /// <param name="key">The object.</param>
    /// <param name="version">Its version.</param>
    /// <param name="bypassesGovernance">Whether a lock in the mode <c>GOVERNANCE</c> is to be ignored.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<bool> DeleteVersionAsync(string key, string version, bool bypassesGovernance, CancellationToken cancellation) => CallAsync("delete", TreePath.Root, 0, async (_, token) =>
    {
        var request = new S3Request(HttpMethod.Delete, key).WithQuery("versionId", version).WithHeader("x-amz-bypass-governance-retention", bypassesGovernance ? "true" : null);
        try { (await _wire.SendAsync(request, token)).Dispose(); }
        catch (S3RefusedException e) when (IsUnsupported(e)) { return false; }
        return true;
    }, cancellation);

    /// <summary>Reads or copies an object, and requests its retrieval if an archive storage class prevents that.</summary>
    private async Task<T> RetrievingAsync<T>(string key, string? version, TreePath path, Func<Task<T>> read, CancellationToken cancellation)
    {
        try { return await read(); }
        catch (StoreException e) when (Retrieval is { } retrieval && e.InnerException is S3RefusedException { ErrorCode: "InvalidObjectState" })
        {
            var isNew = await RetrieveAsync(key, version, path, retrieval, cancellation);
            throw new StoreException(_name, path, StoreFault.Denied,
                $"is in an archive storage class; its retrieval {(isNew ? $"was requested (tier {retrieval.Tier})" : "is in progress")}: repeat the command when the provider has finished it", e);
        }
    }

    private Task<bool> RetrieveAsync(string key, string? version, TreePath path, Retrieval retrieval, CancellationToken cancellation) => CallAsync("retrieve", path, 0, async (_, token) =>
    {
        var wanted = S3Request.Element("RestoreRequest", S3Request.Element("GlacierJobParameters", S3Request.Element("Tier", CultureInfo.InvariantCulture.TextInfo.ToTitleCase(retrieval.Tier))));
        // What returns from an archive tier stays, so the server refuses a number of days.
        if (await FindOnceAsync(key, version, token) is not { IsInArchiveTier: true }) wanted.AddFirst(S3Request.Element("Days", retrieval.Days));
        var request = new S3Request(HttpMethod.Post, key).WithQuery("restore").WithBody(wanted);
        if (version is not null) request.WithQuery("versionId", version);
        try { (await _wire.SendAsync(request, token)).Dispose(); }
        catch (S3RefusedException e) when (e.ErrorCode == "RestoreAlreadyInProgress") { return false; }
        return true;
    }, cancellation);

    /// <summary>Stores the hash of an object as a tag; false where tags are not supported or not permitted.</summary>
    public Task<bool> TagAsync(string key, TreePath path, string sha256, CancellationToken cancellation) => CallAsync("tag", path, 0, async (_, token) =>
    {
        if (!_options.Server.Provider.HasTags || !(_knowsTags ??= await KnowsTagsAsync(key, token))) return false;
        var tag = S3Request.Element("Tag", S3Request.Element("Key", ObjectMetadata.Sha256), S3Request.Element("Value", sha256));
        try { (await _wire.SendAsync(new S3Request(HttpMethod.Put, key).WithQuery("tagging").WithBody(S3Request.Element("Tagging", S3Request.Element("TagSet", tag))), token)).Dispose(); }
        catch (S3RefusedException e) when (IsUnsupported(e))
        {
            return false;
        }
        return true;
    }, cancellation);

    // A server that does not know tags may ignore the query: it returns the object, and would replace it with the tags.
    private async Task<bool> KnowsTagsAsync(string key, CancellationToken cancellation)
    {
        if (_options.Endpoint is null) return true;
        try
        {
            using var response = await _wire.SendAsync(new S3Request(HttpMethod.Get, key).WithQuery("tagging"), cancellation);
            await using var content = await response.Content.ReadAsStreamAsync(cancellation);
            var start = new byte[256];
            var length = await content.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
            return start.AsSpan(0, length).IndexOf("<Tagging"u8) >= 0;
        }
        // Whoever refuses has seen the query.
        catch (S3RefusedException e) when (IsUnsupported(e) || e.StatusCode == HttpStatusCode.NotFound) { return true; }
    }

    /// <summary>The hash in an object's tags; null when there is none, or where tags are not supported or not permitted.</summary>
    public Task<string?> TagOfAsync(ObjectHead head, TreePath path, CancellationToken cancellation) => CallAsync("look at the tags of", path, 0, async (_, token) =>
    {
        var request = new S3Request(HttpMethod.Get, head.Key).WithQuery("tagging");
        if (head.IsPinned) request.WithQuery("versionId", head.Version!);
        try { return (await _wire.SendForXmlAsync(request, token)).Child("TagSet")?.All("Tag").FirstOrDefault(tag => tag.ChildText("Key") == ObjectMetadata.Sha256)?.ChildText("Value"); }
        catch (S3RefusedException e) when (IsUnsupported(e)) { return null; }
    }, cancellation);

    // Servers differ in how they answer requests that they do not know.
    private static bool IsUnsupported(S3RefusedException error) =>
        error.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.NotImplemented or HttpStatusCode.MethodNotAllowed or HttpStatusCode.BadRequest;

    private static S3Request OfPart(string key, string upload, int number) =>
        new S3Request(HttpMethod.Put, key).WithQuery("partNumber", number.ToString(CultureInfo.InvariantCulture)).WithQuery("uploadId", upload);

    /// <summary>Sets the source of a copy.</summary>
    private S3Request From(S3Request request, ObjectHead from, bool bare) => request
        .WithHeader("x-amz-copy-source", S3Address.Joined(_options.Bucket, from.Key) + (from.IsPinned ? $"?versionId={S3Signature.Escaped(from.Version!)}" : ""))
        .WithHeader("x-amz-copy-source-if-match", from.ETag.Length == 0 ? null : bare ? from.ETag : Quoted(from.ETag));

    private static XElement Part(SentPart part)
    {
        var element = S3Request.Element("Part", S3Request.Element("PartNumber", part.Number), S3Request.Element("ETag", Quoted(part.ETag)));
        if (part.Sha256 is { } hash) element.Add(S3Request.Element("ChecksumSHA256", hash));
        return element;
    }
}
