using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Replaced and deleted files, copied on the server to <c>.holdfast/trash/RUN/name</c>. An object in an archive storage class cannot be copied: the
/// bucket keeps it as a version, and the trash has an object that names the version.
/// </summary>
internal sealed class S3Trash(S3Service service, ObjectKeys keys)
{
    /// <summary>Its directory in <c>.holdfast</c>.</summary>
    public const string Folder = "trash";

    // The version of objects that were written before the bucket had versioning.
    private const string Unversioned = "null";

    /// <summary>Refuses objects that cannot be kept.</summary>
    /// <exception cref="StoreException">The object is in an archive storage class, and the bucket keeps no versions.</exception>
    public async ValueTask CheckAsync(ObjectHead head, TreePath path, CancellationToken cancellation)
    {
        if (!head.IsArchived || head.Size == 0 || head.Version is { } version && (version != Unversioned || await service.VersionsAsync(cancellation) == true)) return;
        throw new StoreException(service.Store, path, StoreFault.Denied, "is in an archive storage class and cannot be moved to the trash, and the bucket keeps no old versions: it was not replaced or deleted")
        {
            Advice = "enable versioning of the bucket",
        };
    }

    /// <summary>Copies an object to the trash, or records its version there. The original stays.</summary>
    /// <returns>Its path in the trash.</returns>
    public async ValueTask<TreePath> KeepAsync(ObjectHead head, TreePath path, bool isDirectory, string run, CancellationToken cancellation)
    {
        for (var n = 1; ; n++)
        {
            var place = PlaceOf(run, path, isDirectory, n);
            var key = keys.InOwn(Folder, place);
            if (await service.HeadAsync(key, path, cancellation) is not null) continue;
            var words = ObjectMetadata.ForCopy(head);
            words[ObjectMetadata.Was] = head.ETag;
            if (isDirectory && !words.ContainsKey("mode")) words["mode"] = ObjectMetadata.Mode(FileType.Directory | Modes.O755);
            if (head is { IsArchived: true, Size: > 0 }) await KeepVersionAsync(head, key, path, words, cancellation);
            else await service.CopyAsync(head, key, path, words, WriteCondition.Absent, cancellation);
            return place;
        }
    }

    /// <summary>A path in the trash of a run. Where its key would be too long, it is named by a hash.</summary>
    public TreePath PlaceOf(string run, TreePath path, bool isDirectory, int number)
    {
        var place = TrashPlaces.Flat(run, path, isDirectory, number);
        return Encoding.UTF8.GetByteCount(keys.InOwn(Folder, place)) <= ObjectKeys.Longest
            ? place
            : TreePath.From($"{run}/.long-{Convert.ToHexStringLower(SHA256.HashData(place.Bytes))}");
    }

    /// <summary>Opens the content of an object in the trash; null when there is none.</summary>
    public async ValueTask<(ObjectHead Head, Stream Content)?> OpenAsync(TreePath place, CancellationToken cancellation)
    {
        if (await service.OpenAsync(keys.InOwn(Folder, place), place, 0, null, cancellation) is not { } opened) return null;
        if (!opened.Head.Metadata.TryGetValue(ObjectMetadata.Version, out var version)) return opened;
        var key = await ReadKeyAsync(opened.Content, cancellation);
        return await service.OpenAsync(key, place, 0, null, cancellation, version) is var (head, content) ? (head with { Metadata = Plain(opened.Head.Metadata) }, content) : null;
    }

    /// <summary>The object to copy in order to restore one from the trash, with its original metadata; null when there is none.</summary>
    public async ValueTask<ObjectHead?> FindContentAsync(TreePath place, CancellationToken cancellation)
    {
        if (await HeadAsync(place, cancellation) is not { } kept) return null;
        if (!kept.Metadata.TryGetValue(ObjectMetadata.Version, out var version)) return kept with { Metadata = Plain(kept.Metadata) };
        if (await service.OpenAsync(kept.Key, place, 0, null, cancellation) is not { } opened) return null;
        var key = await ReadKeyAsync(opened.Content, cancellation);
        return await service.HeadAsync(key, place, cancellation, version) is { } old ? old with { Metadata = Plain(kept.Metadata) } : null;
    }

    /// <summary>The object at a path in the trash; null when there is none.</summary>
    public Task<ObjectHead?> HeadAsync(TreePath place, CancellationToken cancellation) => service.HeadAsync(keys.InOwn(Folder, place), place, cancellation);

    /// <summary>Deletes an object from the trash.</summary>
    public async ValueTask DropAsync(TreePath place, CancellationToken cancellation) => await service.DeleteAsync(keys.InOwn(Folder, place), place, null, cancellation);

    /// <summary>The path of an entry in the trash of a run; null when it is not there.</summary>
    public async ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation)
    {
        for (var n = 1; ; n++)
        {
            var place = PlaceOf(run, was.Path, was.IsDirectory, n);
            if (await HeadAsync(place, cancellation) is not { } kept) return null;
            if (was.IsDirectory || (kept.Metadata.GetValueOrDefault(ObjectMetadata.Was) is { } etag && ObjectMetadata.NumberOf(etag) == was.Inode)) return place;
        }
    }

    /// <summary>The size of a run's trash.</summary>
    public async ValueTask<long> MeasureAsync(string run, CancellationToken cancellation)
    {
        var sum = 0L;
        await foreach (var found in service.ListAllAsync(keys.InOwn($"{Folder}/{run}/"), cancellation)) sum += found.Size;
        return sum;
    }

    /// <summary>The runs that have something in the trash.</summary>
    public async ValueTask<IReadOnlyList<TrashedRun>> ListAsync(CancellationToken cancellation)
    {
        var above = keys.InOwn($"{Folder}/");
        var runs = new Dictionary<string, TrashedRun>(StringComparer.Ordinal);
        await foreach (var found in service.ListAllAsync(above, cancellation))
        {
            var run = found.Key[above.Length..].Split('/')[0];
            var known = runs.GetValueOrDefault(run) ?? new TrashedRun(run, found.Modified, 0);
            runs[run] = known with { Since = known.Since < found.Modified ? known.Since : found.Modified, Bytes = known.Bytes + found.Size };
        }
        return [.. runs.Values];
    }

    /// <summary>Deletes the trash of a run.</summary>
    public ValueTask EmptyAsync(string run, CancellationToken cancellation) => RemoveAsync(keys.InOwn($"{Folder}/{run}/"), cancellation);

    /// <summary>Whether an object in the trash is a directory.</summary>
    public static bool IsDirectory(ObjectHead kept) =>
        kept.Metadata.TryGetValue("mode", out var text) && (ObjectMetadata.Mode(text) & FileType.Mask) == FileType.Directory;

    /// <summary>Deletes all objects whose keys begin in the same way.</summary>
    public async ValueTask RemoveAsync(string prefix, CancellationToken cancellation)
    {
        await foreach (var page in service.PagesAsync(prefix, cancellation))
            await service.DeleteAsync([.. page.Select(one => one.Key)], cancellation);
    }

    private async ValueTask KeepVersionAsync(ObjectHead head, string key, TreePath path, Dictionary<string, string> words, CancellationToken cancellation)
    {
        await CheckAsync(head, path, cancellation);
        words[ObjectMetadata.Version] = head.Version!;
        var text = Encoding.UTF8.GetBytes(head.Key);
        await service.PutAsync(key, path, text, null, words, WriteCondition.Absent, cancellation);
    }

    // The key is content because metadata can only have ASCII characters.
    private static async ValueTask<string> ReadKeyAsync(Stream content, CancellationToken cancellation)
    {
        using var reader = new StreamReader(content, Encoding.UTF8);
        return await reader.ReadToEndAsync(cancellation);
    }

    private static Dictionary<string, string> Plain(IReadOnlyDictionary<string, string> words) =>
        words.Where(word => word.Key is not (ObjectMetadata.Was or ObjectMetadata.Version)).ToDictionary(StringComparer.Ordinal);
}
