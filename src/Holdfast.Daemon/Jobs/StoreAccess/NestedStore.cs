using System.Text;
using System.Text.Json.Serialization;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>A directory of a configured store that is a store of its own.</summary>
/// <param name="Store">Name of the configured store.</param>
/// <param name="Directory">The directory.</param>
/// <param name="StoredDirectory">The name under which it is stored, if the store encrypts names; null for the same.</param>
internal sealed record NestedStore(string Store, string Directory, string? StoredDirectory = null)
{
    private const int DirectoryMode = Modes.O755;

    /// <summary>The name under which runs and commands know it.</summary>
    [JsonIgnore]
    public string Name => $"{Store}/{Directory}";

    /// <summary>A directory of an open store, whether it exists or not.</summary>
    public static NestedStore In(IStore store, string directory)
    {
        var stored = store.Facts.Encryption is { HidesNames: true } encrypted ? encrypted.StoredPath(TreePath.From(directory)).ToString() : null;
        return new NestedStore(store.Facts.Name, directory, stored);
    }

    /// <summary>Creates a directory, unless it is there.</summary>
    /// <exception cref="StoreException">The store has no directories, or no room.</exception>
    public static async Task<NestedStore> CreateAsync(IStore store, string directory, CancellationToken cancellation)
    {
        var directories = store.GetCapability<IDirectoryStore>() ?? throw new StoreException(store.Facts.Name, TreePath.Root, StoreFault.Refused, "stores of this kind cannot hold copies of other nodes' data");
        var path = TreePath.Root;
        foreach (var name in directory.Split('/'))
        {
            path = path.Child(Encoding.UTF8.GetBytes(name));
            if (await store.StatAsync(path, cancellation) is not null) continue;
            var made = await directories.MakeDirectoryAsync(new Entry { Path = path, Kind = EntryKind.Directory, Mode = DirectoryMode }, cancellation);
            if (store.GetCapability<IMetadataStore>() is { } metadata) await metadata.SetMetadataAsync(made, new Metadata { Parts = MetadataParts.Mode, Mode = DirectoryMode }, AclRule.Skip, cancellation);
        }
        return In(store, directory);
    }

    /// <summary>Its configuration, which is that of the store around it with another root.</summary>
    /// <exception cref="JobException">That store is no longer configured.</exception>
    public StoreConfig ConfigIn(HoldfastConfig config)
    {
        var store = config.FindStore(Store) ?? throw new JobException($"there is no store '{Store}' in {config.File}; it holds {Directory}");
        var directory = StoredDirectory ?? Directory;
        return store with
        {
            Name = Name,
            Path = store.Path is null ? null : Path.Combine(store.Path, directory),
            Network = store.Network?.Below(directory),
            Encrypt = store.Encrypt is { } encrypt ? encrypt with { IsNested = true } : null,
            Share = null,
            Watch = false,
        };
    }
}
