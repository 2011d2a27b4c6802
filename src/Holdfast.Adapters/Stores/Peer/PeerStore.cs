using System.Collections.Concurrent;
using System.IO.Compression;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Peers;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Peer;

/// <summary>Options of a share on another node.</summary>
public sealed record PeerStoreOptions
{
    /// <summary>Name of the store, for messages.</summary>
    public required string Name { get; init; }

    /// <summary>Address of the share on the other node, without a trailing slash.</summary>
    public required string Address { get; init; }

    /// <summary>Sends a request to the other node.</summary>
    public required PeerRequest Send { get; init; }

    /// <summary>An earlier copy of the tree on this machine, whose unchanged blocks are not transferred again. It is not disposed. Null for none.</summary>
    public IStore? Basis { get; init; }

    /// <summary>Whether the share is one of several parts of a store.</summary>
    public bool IsPart { get; init; }

    /// <summary>Files read in parallel. For small ones, the round trip takes most of the time.</summary>
    public int Parallel { get; init; } = 32;

    /// <summary>Receives lines for the log, such as requests that are retried.</summary>
    public Action<string>? Note { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Retries and time limits.</summary>
    internal NetworkRules Rules { get; init; } = new() { MaxAttempts = 3, BreaksAfter = 12 };
}

/// <summary>A read-only share of another node. Identity, supported metadata and content are those of the store there.</summary>
public sealed class PeerStore : IStore, IMetadataStore, IMountStore
{
    /// <summary>Before the other node sends a large database that is in use, it copies and checks it: at least so many bytes in a second.</summary>
    private const long SlowestCopy = 10 << 20;

    private readonly PeerStoreOptions _options;
    private readonly NetworkCalls _calls;
    private readonly string _session = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8));
    private readonly ConcurrentDictionary<TreePath, bool> _differing = new();
    private bool _listsMounts;
    private long _received;

    private PeerStore(PeerStoreOptions options)
    {
        _options = options;
        _calls = new NetworkCalls(options.Name, options.Rules, PeerErrors.Classify, options.Time, new Random(RandomNumberGenerator.GetInt32(int.MaxValue)), options.Note);
        Facts = new StoreFacts(options.Name, "", "", "", Fidelity.Full, false, "");
    }

    /// <inheritdoc/>
    public StoreFacts Facts { get; private set; }

    /// <summary>Connects to a share.</summary>
    /// <exception cref="StoreException">The node cannot be reached, or does not have the share.</exception>
    public static async ValueTask<PeerStore> OpenAsync(PeerStoreOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        var store = new PeerStore(options);
        (store.Facts, store._listsMounts) = PeerFormat.FactsOf(await store.RequestAsync("open", "facts", TreePath.Root, [], cancellation) ?? [], options.Name);
        store.Facts = store.Facts with { IsPart = options.IsPart, Server = new(() => options.Parallel) };
        return store;
    }

    /// <inheritdoc/>
    public T? GetCapability<T>() where T : class => typeof(T) == typeof(IMountStore) && !_listsMounts ? null : this as T;

    /// <inheritdoc/>
    public async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        using var response = await _calls.CallAsync("list", TreePath.Root, 0, (_, token) => SendAsync("list", TreePath.Root, new ByteArrayContent(PeerFormat.Of(request)), token), cancellation);
        await using var content = await response.Content.ReadAsStreamAsync(cancellation);
        await using var known = new KnownEntries(request.Known, cancellation);
        await using var unpacked = new DeflateStream(content, CompressionMode.Decompress);
        var records = new ListingReader(unpacked);
        while (await NextAsync(records, cancellation) is { } entry)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return await known.CompleteAsync(entry);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await LookAsync(LookKind.Entry, new Entry { Path = path, Kind = EntryKind.File }, cancellation) is { } found ? PeerFormat.EntryOf(found) : null;

    /// <inheritdoc/>
    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return await LookAsync(LookKind.Xattrs, entry, cancellation) is { } found ? PeerFormat.EntryOf(found) : throw StoreErrors.NotFound(Facts.Name, entry.Path);
    }

    /// <inheritdoc/>
    public async ValueTask<string?> FileSystemAtAsync(TreePath path, CancellationToken cancellation) =>
        await LookAsync(LookKind.Mount, new Entry { Path = path, Kind = EntryKind.Directory }, cancellation) is { } id ? Encoding.UTF8.GetString(id) : null;

    /// <inheritdoc/>
    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(expected);
        return await _calls.CallAsync("read", expected.Path, expected.Size / SlowestCopy * _options.Rules.SlowestLine, async (_, token) =>
        {
            var record = PeerFormat.Of(expected);
            var basis = await FindBasisAsync(expected, token) is { } copy ? new BasisReader(_options.Basis!, copy, record) : null;
            var check = await DescribeCopyAsync(expected, token);
            HttpResponseMessage? response = null;
            FrameReader? frames = null;
            try
            {
                response = await SendAsync(basis is null ? "content" : "changes-of-content", expected.Path, basis?.Messages ?? new ByteArrayContent(record), token, check);
                frames = new FrameReader(await response.Content.ReadAsStreamAsync(token));
                if (basis is not null) basis.Frames = frames;
                return await frames.HeadAsync(token) is (FrameKind.Opened, var length)
                    ? new PeerReader(this, response, frames, PeerFormat.EntryOf(await frames.ExactlyAsync(length, token)), basis)
                    : throw new InvalidDataException("the answer does not begin with the file");
            }
            catch (Exception e)
            {
                response?.Dispose();
                frames?.Dispose();
                if (basis is not null) await basis.DisposeAsync();
                if (PeerErrors.IsOfConnection(e, token)) throw Broken(expected.Path, e);
                throw;
            }
        }, cancellation);
    }

    /// <inheritdoc/>
    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        throw ReadOnly(request.Wanted.Path);
    }

    /// <inheritdoc/>
    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(expected);
        throw ReadOnly(expected.Path);
    }

    /// <inheritdoc/>
    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(expected);
        throw ReadOnly(expected.Path);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Counts content that has arrived.</summary>
    internal void CountReceived(int bytes) => Interlocked.Add(ref _received, bytes);

    /// <summary>The connection failed during reading.</summary>
    internal StoreException Broken(TreePath path, Exception error) => new(Facts.Name, path, StoreFault.Transient, $"the connection to the other node failed: {error.Message}", error);

    /// <summary>The file built from an earlier copy is not the file of the other node, because the copy changed meanwhile. The next attempt transfers the whole file.</summary>
    internal PreconditionFailedException Differs(TreePath path)
    {
        _differing[path] = true;
        return StoreErrors.ChangedWhileRead(Facts.Name, path);
    }

    private async ValueTask<Entry?> FindBasisAsync(Entry expected, CancellationToken cancellation)
    {
        if (_options.Basis is not { } basis || expected.Size is < BlockHashes.From or > BlockHashes.UpTo || _differing.ContainsKey(expected.Path)) return null;
        // Without the earlier copy, only the transfer takes longer.
        try { return await basis.StatAsync(expected.Path, cancellation) is { IsFile: true, Size: >= BlockHashes.From and <= BlockHashes.UpTo } copy ? copy : null; }
        catch (StoreException) { return null; }
    }

    // The other node checks a database only if it would replace a copy. A server is asked only about whole pages.
    private async ValueTask<string> DescribeCopyAsync(Entry expected, CancellationToken cancellation)
    {
        const string check = "&check=format";
        if (expected.IsUncheckedDatabase) return "&check=none";
        if (_options.Basis is not { } basis) return "";
        var mayBeBlank = !expected.IsSizeUnknown && BlankDatabase.MayBe(expected);
        if (!mayBeBlank && expected.Size < BlockHashes.From && basis.Facts.IsRemote && expected.Size % DatabaseFiles.SmallestPage != 0) return "";
        try
        {
            if (await basis.StatAsync(expected.Path, cancellation) is not { IsFile: true } copy) return "";
            if (!mayBeBlank || copy.Size == 0 || copy.Size % DatabaseFiles.SmallestPage != 0) return check;
            await using var content = await basis.OpenReadAsync(copy, cancellation);
            var start = await content.ReadStartAsync(DatabaseFiles.Magic.Length, cancellation);
            return DatabaseFiles.Magic.SequenceEqual(start) ? $"{check}&copy=database" : check;
        }
        // Checking is the safe choice.
        catch (StoreException) { return check; }
    }

    private async ValueTask<Entry?> NextAsync(ListingReader records, CancellationToken cancellation)
    {
        try { return await records.NextAsync(Facts.Name, cancellation); }
        catch (Exception e) when (PeerErrors.IsOfConnection(e, cancellation))
        {
            throw new StoreException(Facts.Name, TreePath.Root, StoreFault.Transient, $"the listing is not complete: {e.Message}", e);
        }
    }

    private ValueTask<byte[]?> LookAsync(LookKind kind, Entry entry, CancellationToken cancellation) => RequestAsync("look at", "entry", entry.Path, [(byte)kind, .. PeerFormat.Of(entry)], cancellation);

    private async ValueTask<byte[]?> RequestAsync(string what, string route, TreePath path, byte[] request, CancellationToken cancellation) =>
        await _calls.CallAsync(what, path, 0, async (_, token) =>
        {
            using var response = await SendAsync(route, path, new ByteArrayContent(request), token);
            try { return response.StatusCode == System.Net.HttpStatusCode.NoContent ? null : await response.Content.ReadAsByteArrayAsync(token); }
            catch (Exception e) when (PeerErrors.IsOfConnection(e, token)) { throw Broken(path, e); }
        }, cancellation);

    private async Task<HttpResponseMessage> SendAsync(string route, TreePath path, HttpContent content, CancellationToken cancellation, string query = "")
    {
        // The response queues behind the content of other files on the same connection.
        StallTimer.Current?.Watch(() => Volatile.Read(ref _received));
        var request = new HttpRequestMessage(HttpMethod.Post, $"{_options.Address}/{route}?session={_session}{query}") { Content = content };
        HttpResponseMessage response;
        try { response = await _options.Send(request, cancellation); }
        catch (Exception e) when (PeerErrors.IsOfConnection(e, cancellation)) { throw Broken(path, e); }
        if (response.IsSuccessStatusCode) return response;
        using (response) throw await PeerErrors.ReadAsync(response, Facts.Name, path, cancellation);
    }

    private StoreException ReadOnly(TreePath path) => new(Facts.Name, path, StoreFault.Denied, "the store is open for reading only");
}

/// <summary>Reads a listing while it is being received.</summary>
internal sealed class ListingReader(Stream content)
{
    private byte[] _buffer = new byte[64 << 10];
    private int _next;
    private int _held;
    private long _count;

    /// <summary>The next entry; null at the end of a complete listing.</summary>
    /// <exception cref="StoreException">The other node could not list everything.</exception>
    /// <exception cref="InvalidDataException">The data is not a listing, or is incomplete.</exception>
    /// <exception cref="EndOfStreamException">The connection ended.</exception>
    public async ValueTask<Entry?> NextAsync(string store, CancellationToken cancellation)
    {
        await HoldAsync(EntryRecord.Head, cancellation);
        var length = EntryRecord.Length(_buffer.AsSpan(_next));
        await HoldAsync(length, cancellation);
        var record = _buffer.AsSpan(_next, length);
        _next += length;
        if (ListingEnd.Is(record))
        {
            ListingEnd.Check(record, _count, store);
            return null;
        }
        _count++;
        return EntryRecord.Read(record, PeerFormat.PathOf(EntryRecord.Name(record)));
    }

    private async ValueTask HoldAsync(int length, CancellationToken cancellation)
    {
        if (_held - _next >= length) return;
        var target = length > _buffer.Length ? new byte[length] : _buffer;
        _buffer.AsSpan(_next, _held - _next).CopyTo(target);
        (_buffer, _held, _next) = (target, _held - _next, 0);
        while (_held < length)
        {
            var read = await content.ReadAsync(_buffer.AsMemory(_held), cancellation);
            if (read == 0) throw new EndOfStreamException("the connection ended");
            _held += read;
        }
    }
}
