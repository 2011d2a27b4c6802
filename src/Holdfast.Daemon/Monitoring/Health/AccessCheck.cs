using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Is every store there, is it the one it was, and can it be read and, where a job changes it, written?</summary>
internal sealed class AccessCheck : IHealthCheck
{
    public string Name => "access";

    public async Task<IReadOnlyList<HealthResult>> LookAsync(HealthContext context, CancellationToken cancellation)
    {
        var results = new List<HealthResult>();
        foreach (var store in context.Config.Stores) results.Add(await LookAsync(context, store, cancellation));
        return results;
    }

    private static async Task<HealthResult> LookAsync(HealthContext context, StoreConfig store, CancellationToken cancellation)
    {
        var unavailableStores = context.UnavailableStores!;
        await unavailableStores.LoadAsync(context.State.Events, cancellation);
        var (opened, problem) = await context.Stores.FindAsync(store.Name, cancellation);
        if (opened is null || store.Removable) problem = await StorePresence.LookAsync(store, context.Stores, unavailableStores, cancellation);
        if (problem is not null && store.Removable && StorePresence.IsAbsence(problem) && unavailableStores.Find(store.Name) is { } absence)
        {
            return StorePresence.IsLong(context.Config, store.Name, absence.Since, context.Time.GetUtcNow())
                ? HealthResult.Warning(store.Name, $"disconnected for longer than max-away allows: {absence.Text}", "reconnect it, or raise max-away")
                : HealthResult.Ok(store.Name, $"disconnected, as allowed for a removable store: {absence.Text}");
        }
        if (opened is null || problem is not null) return HealthResult.Error(store.Name, $"unavailable: {problem!.Cause}", problem.Advice ?? Advice(store));
        try
        {
            if (!context.Config.Jobs.Any(job => job.Needs(store.Name))) return await ReadableAsync(opened, cancellation);
            var isInUse = context.Daemon is not null || context.StateHolder is not null;
            if (isInUse && await KnownAsync(context, opened, cancellation) is { } other) return other;
            // Another process has the state, and may run as another user: the store's own directory is left to it.
            if (context.StateHolder is not null) return await ReadableAsync(opened, cancellation);
            // Remote stores do not need this test, and opening them takes requests.
            if (isInUse && opened.GetCapability<IRemoteStore>() is not null) return await ReadableAsync(opened, cancellation);
            await using var writable = await context.Open(store.Name, true, cancellation);
            if (!isInUse && await KnownAsync(context, writable, cancellation) is { } changed) return changed;
            // Taking the lock, if only for a moment, would make a run that begins just now fail; beside a daemon its runs tell.
            return isInUse ? await ReadableAsync(opened, cancellation) : await WritableAsync(context, writable, cancellation);
        }
        catch (StoreException e)
        {
            return HealthResult.Error(store.Name, e.Cause, e.Fault == StoreFault.Denied ? "run as root or as the service user, or grant this user access" : null);
        }
    }

    private static string Advice(StoreConfig store) => store.IsRemote
        ? $"check its settings and the network, then try it with 'holdfast stores test {store.Name}'"
        : "check its path, and whether its file system is mounted";

    private static async Task<HealthResult> ReadableAsync(IStore store, CancellationToken cancellation) =>
        await store.StatAsync(TreePath.Root, cancellation) is null ? HealthResult.Error(store.Facts.Name, "cannot read its root directory")
            : HealthResult.Ok(store.Facts.Name, $"readable ({store.Facts.Location})");

    private static async Task<HealthResult> WritableAsync(HealthContext context, IStore store, CancellationToken cancellation)
    {
        var facts = store.Facts;
        var known = (await context.Stores.BeforeAsync(cancellation)).Find(facts);
        // A store never seen before is not locked: that would write its marker, and perhaps into an empty mount point.
        if (known is null || facts.MarkerIsNew) return HealthResult.Ok(facts.Name, $"available, not written by any job yet ({facts.Location})");
        if (store.GetCapability<ILockingStore>() is null) return await ReadableAsync(store, cancellation);
        await using var held = await StoreLocking.TryLockAsync(store, cancellation);
        return HealthResult.Ok(facts.Name, held is null ? $"available, in use by a run ({facts.Location})" : $"writable ({facts.Location})");
    }

    /// <summary>Why it is not the store that was seen before; null when it is, or none was.</summary>
    private static async Task<HealthResult?> KnownAsync(HealthContext context, IStore store, CancellationToken cancellation)
    {
        var facts = store.Facts;
        var refusal = (await context.Stores.BeforeAsync(cancellation)).Check(facts);
        return refusal is null ? null : HealthResult.Error(facts.Name, refusal.Message[$"{facts.Name}: ".Length..]);
    }
}
