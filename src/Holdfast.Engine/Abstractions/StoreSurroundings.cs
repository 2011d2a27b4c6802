using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>What protects a store from outside.</summary>
public static class StoreSurroundings
{
    /// <summary>The directories above the location of a store or of one of its members, on this machine or a server.</summary>
    public static IEnumerable<(string Path, FilePermissions Access)> DirectoriesAbove(
        this IStore store,
        string location
    ) =>
        location.StartsWith('/')
            ? store.GetCapability<IAccountStore>()?.DirectoriesAbove(location) ?? []
            : store.Facts.Above.Where(one => location.StartsWith($"{one.Path}/", StringComparison.Ordinal));
}
