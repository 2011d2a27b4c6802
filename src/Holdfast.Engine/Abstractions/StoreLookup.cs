using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>Examines entries whose errors the scan reports.</summary>
internal static class StoreLookup
{
    /// <summary>The entry with a path; null if there is none, or it cannot be examined.</summary>
    /// <exception cref="StoreException">The store is unavailable.</exception>
    public static async ValueTask<Entry?> LookAsync(this IStore store, TreePath path, CancellationToken cancellation)
    {
        try
        {
            return await store.StatAsync(path, cancellation);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return null;
        }
    }
}
