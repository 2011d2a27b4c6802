using System.IO.Compression;
using System.Text;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Sends a file, or a directory as an archive, as it is read from a store: nothing of it is held in memory. Content that is not what was recorded ends it with an
/// exception before the last piece is sent, so that no damaged file looks complete.
/// </summary>
internal sealed class FileDownload : IAsyncDisposable
{
    private const int BufferSize = 256 << 10;

    // Reading a larger file takes longer than a browser waits for the first byte.
    private const long MaxReadTwice = 4L << 30;
    private const long MaxFetchedTwice = 32 << 20;
    private readonly List<FileDownload> _opened = [];
    private readonly List<FileDownload> _parts = [];
    private readonly RestoredView _store;
    private readonly TreePath _path;
    private (TreePath From, TreePath To) _moved;

    private readonly IReadOnlyList<Func<CancellationToken, Task<FileDownload>>> _others;

    private FileDownload(RestoredView store, TreePath path, Entry first, IReadOnlyList<Func<CancellationToken, Task<FileDownload>>> others) => (_store, _path, Entry, _others) = (store, path, first, others);

    /// <summary>The file or directory.</summary>
    public Entry Entry { get; }

    /// <summary>The name of the store that is read first.</summary>
    public string Store => _store.Facts.Name;

    /// <summary>Its name without the directories above it; the store's for all of a store.</summary>
    public string Name => _path.IsRoot ? _store.Facts.Name : Encoding.UTF8.GetString(_path.Name);

    /// <summary>Finds what is to be sent.</summary>
    /// <param name="store">The store at that time; closed with the download.</param>
    /// <param name="path">The path in it.</param>
    /// <param name="at">As it was then; null for as it is.</param>
    /// <param name="others">Open the same path in other copies, which replace what is damaged in this one.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="RestoreException">Nothing of that name is there, or was then.</exception>
    public static async Task<FileDownload> OpenAsync(RestoredView store, TreePath path, DateTimeOffset? at, IReadOnlyList<Func<CancellationToken, Task<FileDownload>>> others, CancellationToken cancellation)
    {
        var first = await ListAsync(store, cancellation).FirstOrDefaultAsync(cancellation)
            ?? throw SnapshotRestore.Nothing(new RestoreRequest { Store = store.Facts.Name, Path = path, At = at });
        return new FileDownload(store, path, path.IsRoot ? new Entry { Path = path, Kind = EntryKind.Directory } : first, others);
    }

    /// <summary>See <see cref="SnapshotStore.Withheld"/>.</summary>
    public long Withheld => _parts.Append(this).Sum(part => part._store.Past.Withheld);

    /// <summary>Adds the files that only the copy of another job has. It is closed with this download.</summary>
    public void Add(FileDownload part) => _parts.Add(part);

    /// <summary>Adds a source that has its place at a path below this directory.</summary>
    public void Add(FileDownload inner, TreePath inside)
    {
        var moved = (inner.Entry.Path, inside.Rebase(TreePath.Root, Entry.Path));
        foreach (var part in inner._parts.Prepend(inner)) part._moved = moved;
        _parts.AddRange(inner._parts.Prepend(inner));
        inner._parts.Clear();
    }

    /// <summary>The file, or the directory with all in it. Each entry comes with the part that opens it.</summary>
    public IAsyncEnumerable<DownloadedEntry> ListAsync(CancellationToken cancellation) =>
        _parts.Prepend(this)
            .Select(part => ListAsync(part._store, cancellation).Select(entry => new DownloadedEntry(entry with { Path = entry.Path.Rebase(part._moved.From, part._moved.To) }, part)))
            .Aggregate((all, more) => SortedStreams.UnionAsync(all, more, (left, right) => CanonicalOrder.Compare(left.Entry, right.Entry), cancellation));

    /// <summary>Why it is not what was asked for; null if it is. A download cannot carry a warning.</summary>
    /// <param name="isPast">Whether it is of an earlier time.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<string?> FindFlawAsync(bool isPast, CancellationToken cancellation)
    {
        if (Entry.IsFile && await new StaleLogs(_store).FindLogsAsync(Entry.Path, cancellation) is [var log, ..])
            return $"{Entry.Path} is incomplete without {log}; download their directory";
        if (isPast) await ListAsync(cancellation).CountAsync(cancellation);
        return _parts.Prepend(this).SelectMany(part => part._store.Past.Inexact.Keys).ToList() is [var expired, ..]
            ? $"the version of {expired} of that time is no longer kept; a restore gives the nearest one"
            : null;
    }

    /// <summary>Sends the content of the file.</summary>
    public Task SendAsync(Stream to, CancellationToken cancellation) => SendAsync(Entry, to, cancellation);

    /// <summary>Does what comes before the first byte of the file is sent. Only until then can an error be shown.</summary>
    public async Task TestAsync(CancellationToken cancellation)
    {
        await using var reader = await OpenIntactAsync(Entry, cancellation);
        await reader.ReadAsync(new byte[BufferSize], cancellation);
    }

    /// <summary>Sends the directory as a .tar, with names, owners, modes and times as they are.</summary>
    public async Task SendTarAsync(Stream to, CancellationToken cancellation)
    {
        var tar = new TarFormat(to);
        await foreach (var (entry, part) in ListAsync(cancellation))
        {
            if (entry is { IsDirectory: true, Unlisted: { } reason }) throw new StoreException(_store.Facts.Name, entry.Path, StoreFault.Other, reason);
            await tar.BeginAsync(await part.WithoutAclAsync(entry, cancellation), cancellation);
            if (!entry.IsFile) continue;
            await part.SendAsync(entry, to, cancellation);
            await tar.EndFileAsync(entry.Size, cancellation);
        }
        await tar.EndAsync(cancellation);
    }

    /// <summary>Sends the directory as a .zip. Bytes of names that are not UTF-8 are written as %NN.</summary>
    public async Task SendZipAsync(Stream to, CancellationToken cancellation)
    {
        var zip = await ZipArchive.CreateAsync(to, ZipArchiveMode.Create, leaveOpen: true, Encoding.UTF8, cancellation);
        await foreach (var (entry, part) in ListAsync(cancellation))
        {
            if (entry is { IsDirectory: true, Unlisted: { } reason }) throw new StoreException(_store.Facts.Name, entry.Path, StoreFault.Other, reason);
            var packed = zip.CreateEntry(ZipName(entry), CompressionLevel.Fastest);
            packed.LastWriteTime = ZipTime(entry.Mtime);
            packed.ExternalAttributes = ((await part.WithoutAclAsync(entry, cancellation)).Mode | TypeBits(entry.Kind)) << 16;
            if (entry.IsDirectory) continue;
            await using var content = await packed.OpenAsync(cancellation);
            if (entry.IsFile) await part.SendAsync(entry, content, cancellation);
            else await content.WriteAsync(entry.Target, cancellation);
        }
        // Only now: an archive that was cut off must not get the directory that makes it complete.
        await zip.DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var other in _opened.Concat(_parts)) await other.DisposeAsync();
        await _store.DisposeAsync();
    }

    // Both formats are written without ACLs.
    private async ValueTask<Entry> WithoutAclAsync(Entry entry, CancellationToken cancellation) =>
        (await _store.ReadXattrsAsync(AsListed(entry), cancellation)).ForStore(keepsAcls: false) with { Path = entry.Path };

    private Entry AsListed(Entry entry) => entry with { Path = entry.Path.Rebase(_moved.To, _moved.From) };

    private async Task SendAsync(Entry entry, Stream to, CancellationToken cancellation)
    {
        await using var reader = await OpenIntactAsync(entry, cancellation);
        var (buffer, size) = (new byte[BufferSize], 0L);
        while (await reader.ReadAsync(buffer, cancellation) is { IsEnd: false } block)
        {
            size += block.Hole + block.Length;
            if (size > entry.Size) break;
            await WriteAsync(to, buffer, block, cancellation);
        }
        if (size != entry.Size) throw new StoreException(_store.Facts.Name, entry.Path, StoreFault.Other, "its size is not the listed one: it was changed meanwhile, or is damaged") { Advice = "'holdfast versions' shows other copies" };
    }

    // What was sent cannot be taken back: where another copy can replace a damaged one, content is read before it is sent.
    public async Task<IContentReader> OpenIntactAsync(Entry entry, CancellationToken cancellation)
    {
        entry = AsListed(entry);
        var most = !_store.Facts.IsRemote ? MaxReadTwice : Entry.IsFile ? MaxFetchedTwice : -1;
        if (_others.Count == 0 || entry.Size > most) return await _store.OpenReadAsync(entry, cancellation);
        try
        {
            await CheckAsync(_store, entry, cancellation);
            return await _store.OpenReadAsync(entry, cancellation);
        }
        catch (StoreException e)
        {
            return await FindOtherAsync(entry, cancellation) ?? throw new StoreException(e.Store, e.Path, e.Fault, e.Cause, e) { Advice = e.Advice };
        }
    }

    private async Task<IContentReader?> FindOtherAsync(Entry entry, CancellationToken cancellation)
    {
        foreach (var open in _others)
        {
            try
            {
                var other = await open(cancellation);
                _opened.Add(other);
                if (await other._store.StatAsync(entry.Path, cancellation) is not { IsFile: true } found || found.Size != entry.Size) continue;
                if (await _store.FindHashAsync(entry, cancellation) is { } wanted && await other._store.FindHashAsync(found, cancellation) is { } hash
                    && wanted.Kind == hash.Kind && !wanted.Equals(hash)) continue;
                await CheckAsync(other._store, found, cancellation);
                return await other._store.OpenReadAsync(found, cancellation);
            }
            catch (Exception e) when (e is StoreException or RestoreException) { /* the next copy may be intact; if none is, the error of the first is reported */ }
        }
        return null;
    }

    private static async Task CheckAsync(RestoredView store, Entry entry, CancellationToken cancellation)
    {
        await using var content = await store.OpenReadAsync(entry, cancellation);
        await CheckedReader.ReadToEndAsync(content, cancellation);
    }

    private static async ValueTask WriteAsync(Stream to, byte[] buffer, ContentBlock block, CancellationToken cancellation)
    {
        if (block.Length > 0) await to.WriteAsync(buffer.AsMemory(0, block.Length), cancellation);
        if (block.Hole == 0) return;
        var zeros = new byte[Math.Min(block.Hole, BufferSize)];
        for (var left = block.Hole; left > 0; left -= Math.Min(left, zeros.Length)) await to.WriteAsync(zeros.AsMemory(0, (int)Math.Min(left, zeros.Length)), cancellation);
    }

    private static string ZipName(Entry entry)
    {
        var name = new StringBuilder();
        for (var rest = entry.Path.Bytes; !rest.IsEmpty;)
        {
            var isText = Rune.DecodeFromUtf8(rest, out var rune, out var used) == System.Buffers.OperationStatus.Done;
            if (isText) name.Append(rune);
            else foreach (var wrong in rest[..used]) name.Append('%').Append(wrong.ToString("X2", System.Globalization.CultureInfo.InvariantCulture));
            rest = rest[used..];
        }
        return entry.IsDirectory ? $"{name}/" : name.ToString();
    }

    // The format has no other years.
    private static DateTimeOffset ZipTime(long mtime)
    {
        var time = FileTimes.ToTime(mtime);
        return time.Year is >= 1980 and < 2107 ? time : new DateTimeOffset(1980, 1, 1, 0, 0, 0, TimeSpan.Zero);
    }

    // FIFOs and devices have no content to send.
    private static IAsyncEnumerable<Entry> ListAsync(RestoredView store, CancellationToken cancellation) =>
        store.ListAsync(ListRequest.Everything, cancellation).Where(entry => entry.Kind != EntryKind.Special);

    private static int TypeBits(EntryKind kind) => kind switch { EntryKind.Directory => 0x4000, EntryKind.Symlink => 0xA000, _ => 0x8000 };
}

/// <summary>An entry of a download, and the part that has it.</summary>
internal sealed record DownloadedEntry(Entry Entry, FileDownload Part);
