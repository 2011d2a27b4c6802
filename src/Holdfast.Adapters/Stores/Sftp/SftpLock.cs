using Holdfast.Adapters.Networking;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// The lock of a store: a file with its holder and expiry, created under a name that must not exist and renewed while it is held. Expired locks are
/// deleted by one process at a time, which a second file of the same kind ensures.
/// </summary>
internal sealed class SftpLock(SftpService service, SftpPaths places, SftpStoreOptions options, RemoteLease lease, Action<LeaseText> met) : IRemoteLock
{
    private static readonly TreePath Shown = TreePath.From(".holdfast/lock-remote");

    // A file is created by one request and written by the next, and a process can be killed between them.
    private static readonly TimeSpan EmptyLease = TimeSpan.FromSeconds(20);

    private readonly string _token = options.NewId().ToString("N");

    private byte[] File => places.InOwn("lock-remote"u8);

    private byte[] Turn => places.InOwn("lock-remote.turn"u8);

    /// <summary>Takes the lock; null when another run holds it.</summary>
    public static ValueTask<RemoteLease?> TryTakeAsync(string store, SftpService service, SftpPaths places, SftpStoreOptions options,
        Action<LeaseText> met, CancellationToken cancellation) =>
        RemoteLease.TryTakeAsync(store, $"{options.Server}:{TreePath.Show(places.Root)}",
            options.Time, options.Lease, lease => new SftpLock(service, places, options, lease, met), cancellation);

    /// <summary>Whether a run holds the lock. Writes nothing.</summary>
    public static Task<bool> IsHeldAsync(
        SftpService service, SftpPaths places, SftpStoreOptions options, CancellationToken cancellation) =>
        service.CallAsync("read the lock", Shown, 0, async (session, _, token) =>
            await ReadAsync(session, places.InOwn("lock-remote"u8), options, token) is { } there
            && !there.IsFree(options.Holder, options.Time.GetUtcNow()), cancellation);

    /// <inheritdoc/>
    public Task<bool> TryTakeAsync(CancellationToken cancellation) =>
        service.CallAsync("lock", Shown, 0, async (session, _, token) => await TakeAsync(session, token), cancellation);

    /// <inheritdoc/>
    public Task<bool> RenewAsync(CancellationToken cancellation) =>
        // On a connection with an upload, each of its requests would wait for the data before it.
        service.TransferAsync("renew the lock", Shown, 0, async (session, _, token) => await RenewAsync(session, token), cancellation);

    /// <inheritdoc/>
    public Task ReleaseAsync() => service.CallAsync("unlock", Shown, async (session, _, token) => await GiveBackAsync(session, token), CancellationToken.None);

    private async Task<bool> TakeAsync(SftpSession session, CancellationToken cancellation)
    {
        while (true)
        {
            var began = options.Time.GetTimestamp();
            // After a long delay another process may have deleted it while it was empty.
            if (await SmallFiles.TryCreateAsync(session, File, Content(), cancellation)
                && options.Time.GetElapsedTime(began) < EmptyLease / 4) return true;
            if (await ReadAsync(session, File, options, cancellation) is not { } there) continue;
            // Created by an earlier attempt whose response was lost.
            if (there.Token == _token) return true;
            if (!there.IsFree(options.Holder, options.Time.GetUtcNow()))
            {
                met(there);
                return false;
            }
            if (!await TryTakeAwayAsync(session, there.Token, cancellation)) return false;
        }
    }

    /// <summary>Deletes an expired lock; false when another process is doing so.</summary>
    private async ValueTask<bool> TryTakeAwayAsync(SftpSession session, string? token, CancellationToken cancellation)
    {
        if (!await SmallFiles.TryCreateAsync(session, Turn, Content(), cancellation))
        {
            if (await ReadAsync(session, Turn, options, cancellation) is not { } turn) return true;
            if (turn.Token != _token)
            {
                if (!turn.IsFree(options.Holder, options.Time.GetUtcNow())) return false;
                // The other process ended before it was done.
                await RemoveAsync(session, Turn, cancellation);
                return true;
            }
        }
        // No other process can delete the lock now. If one did before, the token has changed.
        if (await ReadAsync(session, File, options, cancellation) is { } there && there.Token == token) await RemoveAsync(session, File, cancellation);
        await RemoveAsync(session, Turn, cancellation);
        return true;
    }

    private static async ValueTask RemoveAsync(SftpSession session, byte[] place, CancellationToken cancellation)
    {
        try { await session.RemoveAsync(place, cancellation); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { /* as it should be */ }
    }

    private static async ValueTask<LeaseText?> ReadAsync(
        SftpSession session, byte[] place, SftpStoreOptions options, CancellationToken cancellation)
    {
        if (await SmallFiles.ReadAsync(session, place, cancellation) is not { } text) return null;
        if (LeaseText.Read(text) is { Token: not null } known) return known;
        // A lock that cannot be read is treated as valid for the usual time.
        var lasts = text.Length == 0 ? EmptyLease : options.Lease;
        return await session.LStatAsync(place, cancellation) is { } file
            ? new LeaseText("", DateTimeOffset.FromUnixTimeSeconds(file.Times?.Modification ?? 0) + lasts) : null;
    }

    private async Task<bool> RenewAsync(SftpSession session, CancellationToken cancellation)
    {
        if (await ReadAsync(session, File, options, cancellation) is not { } there || there.Token != _token) return false;
        await SmallFiles.WriteAsync(session, places.InOwn("lock-remote.new"u8), File, Content(), cancellation);
        return true;
    }

    private async Task GiveBackAsync(SftpSession session, CancellationToken cancellation)
    {
        if (await ReadAsync(session, File, options, cancellation) is { } there && there.Token == _token) await session.RemoveAsync(File, cancellation);
    }

    private byte[] Content() => new LeaseText(options.Holder, lease.Until, _token).Write();
}
