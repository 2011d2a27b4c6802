using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// The lock of a store: an object with its holder and expiry, renewed while it is held. It is written under the condition that it has not changed
/// since it was read. Each holder increments the epoch, so that a write that came too late can be recognized.
/// </summary>
internal sealed class S3Lock(S3Service service, S3StoreOptions options, RemoteLease lease, string key, Action<LeaseText> met) : IRemoteLock
{
    /// <summary>The path that requests for the lock are made with.</summary>
    public static readonly TreePath Shown = TreePath.From(".holdfast/lock");

    // Tells a lock of this process from another one when the response to a write was lost.
    private readonly Dictionary<string, string> _words = new() { [ObjectMetadata.Upload] = options.NewId().ToString("N") };
    private long _epoch = 1;
    private string _etag = "";

    /// <summary>Takes the lock; null when another run holds it. Finds out on the way whether the server honours conditions.</summary>
    public static ValueTask<RemoteLease?> TryTakeAsync(string store, S3Service service, ObjectKeys keys, S3StoreOptions options,
        Action<LeaseText> met, CancellationToken cancellation)
    {
        var key = keys.InOwn(NameOf(options));
        return RemoteLease.TryTakeAsync(store, $"{options.Server}/{options.Bucket}/{key}",
            options.Time, options.Lease, lease => new S3Lock(service, options, lease, key, met), cancellation);
    }

    /// <summary>The name of the lock in <c>.holdfast</c>.</summary>
    public static string NameOf(S3StoreOptions options) => options.Part is { } part ? $"parts/{part}/lock" : "lock";

    /// <summary>Whether a run holds the lock of the whole store. Writes nothing.</summary>
    public static async ValueTask<bool> IsHeldAsync(
        S3Service service, ObjectKeys keys, S3StoreOptions options, CancellationToken cancellation) =>
        await ReadAsync(service, options, keys.InOwn("lock"), cancellation) is var (there, _)
        && !there.IsFree(options.Holder, options.Time.GetUtcNow());

    /// <inheritdoc/>
    public async Task<bool> TryTakeAsync(CancellationToken cancellation)
    {
        var condition = WriteCondition.Absent;
        if (await ReadAsync(service, options, key, cancellation) is var (there, etag))
        {
            if (!there.IsFree(options.Holder, options.Time.GetUtcNow()))
            {
                met(there);
                return false;
            }
            (_epoch, condition) = ((there.Epoch ?? 0) + 1, WriteCondition.Match(etag));
        }
        if (!await TryWriteAsync(condition, cancellation)) return false;
        if (!service.HasProbedConditions) await ProbeAsync(cancellation);
        service.HasProbedConditions = true;
        return true;
    }

    /// <inheritdoc/>
    public Task<bool> RenewAsync(CancellationToken cancellation) => TryWriteAsync(WriteCondition.Match(_etag), cancellation);

    /// <inheritdoc/>
    public Task ReleaseAsync() => service.DeleteAsync(key, Shown, _etag, CancellationToken.None);

    /// <summary>Tries a write whose condition does not hold. A server that accepts it ignores conditions.</summary>
    private async ValueTask ProbeAsync(CancellationToken cancellation)
    {
        // AWS documents that it honours them.
        if (!options.Server.Provider.HasConditions || options is { Endpoint: null, Provider: null or "aws" }) return;
        service.HonoursConditions = true;
        try
        {
            var unmet = WriteCondition.Absent with { IsTest = true };
            _etag = await service.PutAsync(key, Shown, Content(), null, _words, unmet, cancellation);
            service.HonoursConditions = false;
        }
        catch (PreconditionFailedException) { /* as it should be */ }
    }

    private async Task<bool> TryWriteAsync(WriteCondition condition, CancellationToken cancellation)
    {
        // Without conditional writes, only reading the lock shows that another run has taken it.
        if (!service.HonoursConditions && (await service.HeadAsync(key, Shown, cancellation))?.ETag != condition.ETag) return false;
        try { _etag = await service.PutAsync(key, Shown, Content(), null, _words, condition, cancellation); }
        catch (PreconditionFailedException) { return false; }
        return true;
    }

    private byte[] Content() => new LeaseText(options.Holder, lease.Until, Epoch: _epoch).Write();

    private static async ValueTask<(LeaseText There, string ETag)?> ReadAsync(
        S3Service service, S3StoreOptions options, string key, CancellationToken cancellation)
    {
        if (await service.OpenAsync(key, Shown, 0, null, cancellation) is not { } opened) return null;
        await using var content = opened.Content;
        using var text = new MemoryStream();
        await content.CopyToAsync(text, cancellation);
        // A lock that cannot be read is treated as valid for the usual time.
        return (LeaseText.Read(text.ToArray()) ?? new LeaseText("", opened.Head.Modified + options.Lease), opened.Head.ETag);
    }
}
