using Holdfast.Adapters;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Checks of the stores that are available.</summary>
internal static class StoreHealthChecks
{
    /// <summary>Can each store be read and, where a job changes it, written?</summary>
    public static async Task AccessAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var store in (await context.Current).Stores.Where(one => one.Error is null))
        {
            var name = store.Store.Name;
            try
            {
                report.Ok(name, await DescribeAccessAsync(context, name, cancellation));
            }
            catch (StoreException e)
            {
                var remedy =
                    e.Fault == StoreFault.Denied
                        ? "run as root or as the service user, or grant this user access"
                        : e.Advice;
                report.Error(name, e.Cause, remedy ?? $"holdfast stores test {name}");
            }
        }
    }

    public static async Task DiskAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        foreach (var (store, _, _, capacity) in (await context.Current).Stores.Where(one => one.Capacity is not null))
        {
            List<string> facts = await context.HasProblemAsync("disk", store.Name) ? [] : [DiskLevel.Text(capacity!)];
            await using var opened = context.IsDeep ? await context.Open(store.Name, true, cancellation) : null;
            if (opened is { Facts.MarkerIsNew: false } && opened.GetCapability<ITrashStore>() is { } trash)
                facts.Add(
                    $"{HumanFormat.Bytes((await trash.ListTrashAsync(cancellation)).Sum(run => run.Bytes))} in the trash"
                );
            if (facts.Count > 0)
                report.Ok(store.Name, string.Join(", ", facts));
        }
    }

    /// <summary>Would the key of an encrypted store still be there when its backup is needed?</summary>
    public static async Task EncryptionAsync(HealthContext context, CheckReport report, CancellationToken cancellation)
    {
        var config = context.Config;
        foreach (var store in config.Stores.Where(store => store.Protection is not null))
        {
            var (secret, remedy) = store.Encrypt is null
                ? ("password", "keep a copy of the password elsewhere")
                : ("key", "print the key with 'holdfast key show-recovery FILE' and keep it elsewhere");
            // A key in the state directory came with its recovery sheet.
            var holder =
                store.Protection is { Place: SecretPlace.File } key
                && OverlapValidator.Below(key.Value, config.StateDirectory) is null
                    ? FindStore(context, key.Value)
                    : null;
            var copies = config
                .Jobs.Where(job => job.Sources.Contains(holder?.Name) && job.CopiesFiles)
                .SelectMany(job => job.To)
                .ToArray();
            if (holder?.Protection is not null)
                report.Error(
                    store.Name,
                    $"its {secret} is stored in {holder.Name}, which is encrypted itself: losing one key means losing both",
                    remedy
                );
            else if (
                holder is not null
                && copies.Length > 0
                && copies.All(name => config.FindStore(name)?.Protection is not null)
            )
                report.Warning(
                    store.Name,
                    $"its {secret} is stored in {holder.Name}, of which only encrypted copies exist: if {holder.Name} is lost, they cannot be decrypted",
                    remedy
                );
            else if (store.Encrypt is null)
                report.Ok(store.Name, $"encrypted; the data cannot be recovered without the password, so {remedy}");
            else
            {
                var opened = context.Stores is null
                    ? null
                    : (await context.Stores.FindAsync(store.Name, cancellation)).Store;
                var id = opened?.Facts.Encryption is { } encrypted ? $" with key {encrypted.Key}" : "";
                report.Ok(
                    store.Name,
                    $"encrypted{id}; "
                        + (
                            StoreProtection.DescribeSeveralKeys(store)
                            ?? "the data cannot be recovered without the key, so keep a printed copy: holdfast key show-recovery FILE"
                        )
                );
            }
        }
        if (report.IsEmpty)
            report.Ok(null, "no store is encrypted by Holdfast");
    }

    /// <exception cref="StoreException">Its root directory cannot be read.</exception>
    public static async Task<string> DescribeReadableAsync(IStore store, CancellationToken cancellation)
    {
        // Only a listing asks a database server.
        var top = StoreCatalog.ServerOf(store) is null
            ? await store.StatAsync(TreePath.Root, cancellation)
            : await store.ListAsync(ListRequest.Everything, cancellation).FirstOrDefaultAsync(cancellation);
        return top is null
            ? throw new StoreException(
                store.Facts.Name,
                TreePath.Root,
                StoreFault.Unavailable,
                "cannot read its root directory"
            )
            : $"readable ({store.Facts.Location})";
    }

    // The store of this machine that contains a file.
    private static StoreConfig? FindStore(HealthContext context, string file)
    {
        var path = context.Paths.Resolve(file).Path;
        return context.Config.Stores.FirstOrDefault(one =>
            one.Path is not null
            && path.StartsWith(context.Paths.Resolve(one.Path).Path.TrimEnd('/') + "/", StringComparison.Ordinal)
        );
    }

    private static async Task<string> DescribeAccessAsync(
        HealthContext context,
        string name,
        CancellationToken cancellation
    )
    {
        var opened = (await context.Stores!.FindAsync(name, cancellation)).Store!;
        if (!context.Config.Jobs.Any(job => job.Needs(name)))
            return await DescribeReadableAsync(opened, cancellation);
        var before = await context.Stores.BeforeAsync(cancellation);
        if (context.Daemon is not null || context.IsStateHeld)
        {
            CheckIdentity(opened);
            // Another process may run as another user, so the store's own directory is left to it. Remote stores do not
            // need this test, and opening them takes requests.
            if (context.Daemon is not null && !opened.Facts.IsRemote)
                await (await context.Open(name, true, cancellation)).DisposeAsync();
            // Taking the lock, if only for a moment, would make a run fail that begins just now.
            return await DescribeReadableAsync(opened, cancellation);
        }
        await using var store = await context.Open(name, true, cancellation);
        CheckIdentity(store);
        // A store never seen before is not locked: that would write its marker, and perhaps into an empty mount point.
        if (before.Find(store.Facts) is null || store.Facts.MarkerIsNew)
            return $"available, not written by any job yet ({store.Facts.Location})";
        if (store.GetCapability<ILockingStore>() is null)
            return await DescribeReadableAsync(store, cancellation);
        await using var held = await StoreLocking.TryLockAsync(store, cancellation);
        return $"{(held is null ? "available, in use by a run" : "writable")} ({store.Facts.Location})";

        void CheckIdentity(IStore found)
        {
            if (before.Check(found.Facts) is { } refusal)
                throw new StoreException(
                    name,
                    TreePath.Root,
                    StoreFault.Refused,
                    refusal.Message[$"{name}: ".Length..]
                );
        }
    }
}
