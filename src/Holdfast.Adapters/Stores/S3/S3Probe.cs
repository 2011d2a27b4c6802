using System.Net;
using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>Tests the features of a server with a temporary object.</summary>
internal sealed class S3Probe(S3Service service, ObjectKeys keys, S3StoreOptions options)
{
    private const string NoETag = "00000000000000000000000000000000";
    private static readonly byte[] Content = "holdfast"u8.ToArray();
    private static readonly byte[] OtherHash = ContentParts.Sha256("something else"u8.ToArray());
    private static readonly TimeSpan Harmless = TimeSpan.FromSeconds(30);
    private readonly string _key = keys.InOwn($"probe-{options.NewId():N}");
    private int _writes;

    /// <summary>Runs the tests.</summary>
    public async IAsyncEnumerable<Finding> LookAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (options.Server.Url is { Scheme: "http", IsLoopback: false })
            yield return Lacks("encryption", "requests are sent unencrypted", "use https:// in the endpoint");
        await PutAsync(WriteCondition.Absent, cancellation);
        if (options.StorageClass is not null) yield return await CheckAsync("storage-class", StoreAsync, cancellation);
        yield return Clock();
        yield return await RefusedAsync("conditional-writes", token => PutAsync(WriteCondition.Absent, token), "supports conditional writes",
            "does not support conditional writes: each write checks first, but two programs that write the same name at the same moment can overwrite each other", cancellation);
        yield return await RefusedAsync("conditional-replaces", token => PutAsync(WriteCondition.Match(NoETag), token),
            "supports conditional replacement", "does not support conditional replacement: each write checks first", cancellation);
        yield return await ChecksumAsync(cancellation);
        yield return await CheckAsync("parts", PartsAsync, cancellation);
        if (await OthersAsync(cancellation) is { } uploads) yield return uploads;
        yield return await service.TagAsync(_key, TreePath.Root, "0", cancellation) ? Fine("tags", "supports tags: the hash of a large file is stored as its tag")
            : new Finding("tags", Severity.Info, TreePath.Root, "does not support tags, or denies them (s3:PutObjectTagging): hashes of large files are stored in .holdfast/sha256");
        // After the tag was set: copying an object with tags requires more permissions.
        yield return await CheckAsync("copy", token => CopyAsync(null, token), cancellation);
        yield return await RefusedAsync("conditional-copies", token => CopyAsync(WriteCondition.Absent, token), "supports conditional copies",
            "does not support conditional copies: each rename, restore and change of metadata checks first", cancellation) with { Severity = Severity.Info };
        var hasVersions = await service.VersionsAsync(cancellation);
        yield return Versions(hasVersions);
        if (await ArchiveAsync(hasVersions, cancellation) is { } archive) yield return archive;
        var locked = await service.LockedAsync(cancellation);
        if (locked is { IsEnabled: true })
            yield return Fine("object-lock",
                $"locks what is written ({(locked.LocksNew ? $"{locked.Mode}, {locked.Period}" : "for what is locked by itself")}): what we replace or remove stays as an old version until then, which nobody else can remove either, and is paid for");
        yield return await RefusedAsync("conditional-removals", token => service.DeleteAsync(_key, TreePath.Root, NoETag, token),
            "refuses to delete a file that was changed meanwhile",
            "cannot refuse to delete a file that was changed meanwhile: Holdfast checks each one first", cancellation);
        await service.DeleteAsync(_key, TreePath.Root, null, cancellation);
        foreach (var finding in await new S3Protection(service, keys, _key).ExamineAsync(hasVersions, locked, cancellation)) yield return finding;
    }

    // Each write has an id. A refused one that is repeated after a lost connection would otherwise find the object of
    // an earlier write, and count as done.
    private Task<string> PutAsync(WriteCondition condition, CancellationToken cancellation)
    {
        var words = new Dictionary<string, string> { ["mtime"] = "1.5", [ObjectMetadata.Upload] = $"{++_writes}" };
        return service.PutAsync(_key, TreePath.Root, Content, null, words, condition with { IsTest = true }, cancellation);
    }

    // Our own objects have the storage class of the bucket, except for those in the trash.
    private async Task<bool> StoreAsync(CancellationToken cancellation)
    {
        var key = keys.InOwn($"{S3Trash.Folder}/probe-{options.NewId():N}");
        await service.PutAsync(key, TreePath.Root, Content, null, new Dictionary<string, string>(), null, cancellation);
        await service.DeleteAsync(key, TreePath.Root, null, cancellation);
        return true;
    }

    private async Task<string> CopyAsync(WriteCondition? condition, CancellationToken cancellation)
    {
        var head = await service.HeadAsync(_key, TreePath.Root, cancellation)
            ?? throw new StoreException(service.Store, TreePath.Root, StoreFault.NotFound, "the file just written no longer exists");
        return await service.CopyAsync(head, _key, TreePath.Root, head.Metadata, condition, cancellation);
    }

    private async Task<bool> PartsAsync(CancellationToken cancellation)
    {
        var (path, words) = (TreePath.Root, new Dictionary<string, string>());
        await service.AbortAsync(_key, path, await service.BeginAsync(_key, path, words, cancellation), cancellation);
        // Only the last part may be small, so this is the only one.
        var upload = await service.BeginAsync(_key, path, words, cancellation);
        try
        {
            var part = await service.PutPartAsync(_key, path, upload, 1, Content, ContentParts.Sha256(Content), cancellation);
            if (await service.PartsAsync(_key, path, upload, cancellation) is not { Count: 1 })
                throw new IOException("the server does not list the parts of an upload");
            await service.CompleteAsync(_key, path, upload, [part], null, words, cancellation);
        }
        catch
        {
            await service.AbortAsync(_key, path, upload, CancellationToken.None);
            throw;
        }
        return true;
    }

    /// <summary>Reports unfinished uploads of other programs; null if there are none.</summary>
    private async Task<Finding?> OthersAsync(CancellationToken cancellation)
    {
        var others = 0;
        try
        {
            foreach (var upload in await service.UploadsAsync(keys.Prefix, cancellation)) if (!await service.Unfinished.ContainsAsync(upload.Id, cancellation)) others++;
        }
        catch (StoreException e) when (e.Fault is StoreFault.Denied or StoreFault.Other)
        {
            return new Finding("unfinished-uploads", Severity.Info, TreePath.Root, $"unfinished uploads of other programs cannot be listed: {e.Cause}");
        }
        return others == 0 ? null : Fine("unfinished-uploads",
            $"{others} unfinished {(others == 1 ? "upload is" : "uploads are")} not recorded here: {(others == 1 ? "its" : "their")} parts are paid for until the program that began {(others == 1 ? "it" : "them")}, or a lifecycle rule of the bucket, ends {(others == 1 ? "it" : "them")}");
    }

    private Finding Clock()
    {
        var apart = (service.ServerTime - options.Time.GetUtcNow()).Duration();
        return apart < Harmless ? Fine("clock", "the clocks of server and client agree")
            : new Finding("clock", Severity.Warning, TreePath.Root,
                $"the clocks of server and client differ by {apart.TotalSeconds:0} seconds; at 15 minutes the server rejects requests", "synchronize both with NTP");
    }

    private async Task<Finding> ChecksumAsync(CancellationToken cancellation)
    {
        if (!options.SendsChecksums) return Fine("checksums", "checksums are off in the configuration: uploads have an MD5 instead");
        if (!service.SendsSha256) return Fine("checksums", "does not support SHA-256 checksums: uploads have an MD5 instead");
        return Fine("checksums", await service.VerifiesChecksumsAsync(_key, Content, OtherHash, cancellation) ? "verifies SHA-256 checksums"
            : "ignores SHA-256 checksums: uploads are verified by their signature only");
    }

    /// <summary>Reports storage classes from which objects cannot be read directly; null if there are none.</summary>
    private async Task<Finding?> ArchiveAsync(bool? hasVersions, CancellationToken cancellation)
    {
        var moved = (await service.RulesAsync(cancellation))?.SelectMany(rule => rule.Classes).FirstOrDefault(S3Responses.IsArchive);
        var cause = S3Responses.IsArchive(options.StorageClass) ? $"files are stored in the archive storage class {options.StorageClass}"
            : moved is not null ? $"a lifecycle rule moves objects to the archive storage class {moved}" : null;
        if (cause is null) return null;
        cause += ": they must be retrieved before they can be read, which takes hours and is charged";
        return hasVersions == true ? Fine("archive", cause)
            : Lacks("archive", $"{cause}. Without versioning they cannot be replaced or deleted, because the trash cannot keep them", "enable versioning of the bucket");
    }

    private static Finding Versions(bool? isOn) => isOn switch
    {
        true => Fine("versions", "versioning is on: besides the trash, the bucket keeps old versions, which use space until a lifecycle rule deletes them"),
        false => Fine("versions", "versioning is off: only the trash keeps old versions"),
        null => Fine("versions", "it is unknown whether versioning is on: the account lacks s3:GetBucketVersioning"),
    };

    private static Task<Finding> CheckAsync<T>(string code, Func<CancellationToken, Task<T>> call, CancellationToken cancellation) =>
        TestAsync(code, $"may {code switch { "parts" => "send files in parts", "copy" => "copy files on the server", "storage-class" => "write with the configured storage class", _ => code }}", () => call(cancellation));

    /// <summary>Sends a request whose condition is not met.</summary>
    private async Task<Finding> RefusedAsync<T>(string code, Func<CancellationToken, Task<T>> call, string refuses, string lets, CancellationToken cancellation)
    {
        try { await call(cancellation); }
        // If the server does not support conditions, this program checked it before the request.
        catch (PreconditionFailedException) when (service.HonoursConditions) { return Fine(code, refuses); }
        catch (PreconditionFailedException) { /* as if it had been ignored */ }
        catch (StoreException e) when (e.InnerException is S3RefusedException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.PreconditionFailed }) { return Fine(code, refuses); }
        catch (StoreException e) { return Lacks(code, e.Cause); }
        return Lacks(code, lets);
    }
}
