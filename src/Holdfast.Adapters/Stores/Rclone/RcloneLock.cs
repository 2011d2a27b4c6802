using Holdfast.Adapters.Networking;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>
/// The lock of a store: a file in <c>.holdfast/locks</c> with its holder and expiry, renewed while it is held. Remotes cannot create a file only if its name
/// is free. Therefore each process creates a file of its own, lists all of them, and deletes its file again if there is another valid one.
/// Two processes that start at the same time may both give up, but never both have the lock.
/// </summary>
internal sealed class RcloneLock(RcloneService service, RcloneOwnFiles files, RcloneStoreOptions options, RemoteLease lease) : IRemoteLock
{
    private static readonly TreePath Shown = TreePath.From(RclonePaths.Locks);
    private readonly string _token = options.NewId().ToString("N");

    private string File => RclonePaths.Below(RclonePaths.Locks, _token);

    /// <summary>Takes the lock; null if another run holds it.</summary>
    public static ValueTask<RemoteLease?> TryTakeAsync(string store, RcloneService service, RcloneOwnFiles files, RcloneStoreOptions options, CancellationToken cancellation) =>
        RemoteLease.TryTakeAsync(store, $"rclone:{options.ConfigFile}|{options.Remote}",
            options.Time, options.Lease, lease => new RcloneLock(service, files, options, lease), cancellation);

    /// <inheritdoc/>
    public async Task<bool> TryTakeAsync(CancellationToken cancellation)
    {
        var isTaken = false;
        try
        {
            // On a full disk this leaves an empty file, which would keep the next attempt out.
            await files.WriteAsync(File, Content(), cancellation);
            var dead = new List<string>();
            foreach (var other in await service.ListAsync(RclonePaths.Locks, Shown, cancellation) ?? [])
            {
                if (other.IsDirectory || other.Name == _token) continue;
                if (await IsAliveAsync(other, cancellation)) return false;
                dead.Add(other.Name);
            }
            // Deletes expired locks.
            foreach (var name in dead) await service.RemoveAsync(RclonePaths.Below(RclonePaths.Locks, name), Shown, cancellation);
            return isTaken = true;
        }
        finally
        {
            if (!isTaken) await service.RemoveAsync(File, Shown, CancellationToken.None);
        }
    }

    /// <inheritdoc/>
    public async Task ReleaseAsync() => await service.RemoveAsync(File, Shown, CancellationToken.None);

    /// <inheritdoc/>
    public async Task<bool> RenewAsync(CancellationToken cancellation)
    {
        if (await service.LookAsync(File, Shown, cancellation) is null) return false;
        await files.WriteAsync(File, Content(), cancellation);
        return true;
    }

    // A lock that cannot be read is valid as long as a new one would be.
    private async ValueTask<bool> IsAliveAsync(RcloneItem other, CancellationToken cancellation)
    {
        if (await files.ReadAsync(RclonePaths.Below(RclonePaths.Locks, other.Name), cancellation) is not { } text) return false;
        var there = LeaseText.Read(text) ?? new LeaseText("", FileTimes.ToTime(other.Modified) + options.Lease);
        return !there.IsFree(options.Holder, options.Time.GetUtcNow());
    }

    private byte[] Content() => new LeaseText(options.Holder, lease.Until).Write();
}
