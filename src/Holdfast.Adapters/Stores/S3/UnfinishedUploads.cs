using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// The unfinished multipart uploads of this store. The server lists the uploads of all programs, so each of ours has
/// a record in <c>.holdfast/uploads</c>, written before its first part. Only recorded uploads are resumed or aborted.
/// </summary>
internal sealed class UnfinishedUploads(S3Service service, ObjectKeys keys) : IDisposable
{
    private const string Folder = "uploads";
    private const int Version = 1;
    private readonly SemaphoreSlim _loading = new(1);
    private readonly Lock _gate = new();
    private List<Recorded>? _all;

    /// <summary>A recorded upload.</summary>
    /// <param name="Key">The object it will become.</param>
    /// <param name="Upload">The server's id of it.</param>
    /// <param name="Begun">When it was recorded.</param>
    private sealed record Recorded(string Key, string Upload, DateTimeOffset Begun);

    /// <summary>The latest unfinished upload of an object; null when there is none.</summary>
    public async ValueTask<string?> FindAsync(string key, CancellationToken cancellation)
    {
        var all = await LoadAsync(cancellation);
        lock (_gate) return all.FindLast(one => one.Key == key)?.Upload;
    }

    /// <summary>Whether an upload was started by Holdfast.</summary>
    public async ValueTask<bool> ContainsAsync(string upload, CancellationToken cancellation)
    {
        var all = await LoadAsync(cancellation);
        lock (_gate) return all.Exists(one => one.Upload == upload);
    }

    /// <summary>Records a new upload.</summary>
    public async ValueTask AddAsync(string key, string upload, CancellationToken cancellation)
    {
        var all = await LoadAsync(cancellation);
        var record = Write(key, upload);
        await service.PutAsync(Place(key, upload), TreePath.Root, record, ContentParts.Sha256(record), new Dictionary<string, string>(), null, cancellation);
        lock (_gate) all.Add(new Recorded(key, upload, service.ServerTime));
    }

    /// <summary>Deletes the record of an upload that is finished or aborted.</summary>
    public async ValueTask RemoveAsync(string key, string upload)
    {
        lock (_gate)
        {
            if (_all?.RemoveAll(one => one.Upload == upload) is not > 0) return;
        }
        try { await service.DeleteAsync(Place(key, upload), TreePath.Root, null, CancellationToken.None); }
        catch (StoreException) { /* the next run finds that there is no such upload, and deletes the record */ }
    }

    /// <summary>Whether there are any.</summary>
    public async ValueTask<bool> AnyAsync(CancellationToken cancellation) => (await LoadAsync(cancellation)).Count > 0;

    /// <summary>Aborts uploads whose last part is older than a time span, by the server's clock.</summary>
    public async ValueTask AbortOlderThanAsync(TimeSpan age, CancellationToken cancellation)
    {
        var all = await LoadAsync(cancellation);
        Recorded[] recorded;
        lock (_gate) recorded = [.. all];
        foreach (var one in recorded)
        {
            var parts = await service.PartsAsync(one.Key, TreePath.Root, one.Upload, cancellation);
            if (parts is null) await RemoveAsync(one.Key, one.Upload);
            else if (service.ServerTime - parts.Values.Select(part => part.Modified).Append(one.Begun).Max() > age)
                await service.AbortAsync(one.Key, TreePath.Root, one.Upload, cancellation);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _loading.Dispose();

    private async ValueTask<List<Recorded>> LoadAsync(CancellationToken cancellation)
    {
        await _loading.WaitAsync(cancellation);
        try { return _all ??= await ReadAllAsync(cancellation); }
        finally { _loading.Release(); }
    }

    private async ValueTask<List<Recorded>> ReadAllAsync(CancellationToken cancellation)
    {
        var all = new List<Recorded>();
        await foreach (var one in service.ListAllAsync(keys.InOwn($"{Folder}/"), cancellation))
            if (await ReadAsync(one.Key, cancellation) is { } recorded) all.Add(recorded);
        all.Sort(static (left, right) => left.Begun.CompareTo(right.Begun));
        return all;
    }

    private async ValueTask<Recorded?> ReadAsync(string place, CancellationToken cancellation)
    {
        if (await service.OpenAsync(place, TreePath.Root, 0, null, cancellation) is not var (head, content)) return null;
        await using (content)
        {
            using var text = new MemoryStream();
            await content.CopyToAsync(text, cancellation);
            return Read(text.ToArray(), head.Modified);
        }
    }

    // Records of a newer version are left alone.
    private static Recorded? Read(ReadOnlyMemory<byte> text, DateTimeOffset begun) => JsonRecord.Read(text, record =>
        record.GetProperty("version").GetInt32() == Version ? new Recorded(record.GetProperty("key").GetString()!, record.GetProperty("upload").GetString()!, begun) : null);

    private static byte[] Write(string key, string upload) => JsonRecord.Write(Version, json =>
    {
        json.WriteString("key", key);
        json.WriteString("upload", upload);
    });

    // Upload ids can be too long for a key, or have characters that keys cannot have.
    private string Place(string key, string upload) =>
        keys.InOwn(string.Create(CultureInfo.InvariantCulture, $"{Folder}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{key}\n{upload}")))[..32]}"));
}
