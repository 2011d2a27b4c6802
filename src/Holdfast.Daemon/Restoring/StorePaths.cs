using Holdfast.Adapters.Files;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A name in a configured store.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="Path">The name in it.</param>
public readonly record struct StorePath(string Store, TreePath Path);

/// <summary>Finds out which name of which store people mean: <c>STORE:PATH</c>, <c>STORE</c>, an absolute path inside a local store, or a path inside a job's store.</summary>
/// <param name="config">The configuration.</param>
/// <param name="paths">Follows the configured paths of stores; paths inside them are never followed.</param>
public sealed class StorePaths(HoldfastConfig config, IPathResolver paths)
{
    /// <summary>The name that is meant.</summary>
    /// <param name="text">What was written, as <see cref="ByteText"/> where it is not UTF-8.</param>
    /// <param name="directory">Where relative paths begin, absolute; null where nobody said.</param>
    /// <param name="job">The job in whose source a relative path lies; null for none.</param>
    /// <exception cref="JobException">It lies in no store; the message says what would.</exception>
    public StorePath Find(string text, string? directory, string? job)
    {
        if (text.StartsWith('/')) return FindAbsolute(System.IO.Path.GetFullPath(text));
        var colon = text.IndexOf(':', StringComparison.Ordinal);
        if (colon > 0 && config.FindStore(text[..colon]) is { } named) return Inside(named.Name, text[(colon + 1)..].TrimStart('/'));
        if (job is null && config.FindStore(text) is { } whole && !(directory is not null && paths.Resolve(System.IO.Path.GetFullPath(text, directory)).Exists)) return new StorePath(whole.Name, TreePath.Root);
        if (job is null && directory is not null) return FindAbsolute(System.IO.Path.GetFullPath(text, directory));
        if (job is null) throw new JobException($"'{Shown(text)}' is neither an absolute path nor in a store; use an absolute path or STORE:PATH, or name a job");
        var found = config.FindJob(job) ?? throw new JobException($"unknown job '{job}' in {config.File}");
        return new StorePath(found.From ?? found.Store ?? found.To[0], Parse(text));
    }

    /// <summary>A name below the root of a store.</summary>
    /// <exception cref="JobException">There is no such store, or it can have no such name.</exception>
    public StorePath Find(string text, string store)
    {
        var found = config.FindStore(store) ?? throw new JobException($"unknown store '{store}' (configuration: {config.File})");
        return new StorePath(found.Name, Parse(text.TrimStart('/')));
    }

    /// <summary>The name of an absolute path, if links are followed only until it enters a store; null if it enters none.</summary>
    public StorePath? FindUnfollowed(string absolute)
    {
        var names = System.IO.Path.GetFullPath(absolute).Split('/', StringSplitOptions.RemoveEmptyEntries);
        return Enumerable.Range(0, names.Length + 1)
            .Select(depth => (Above: paths.Resolve("/" + string.Join('/', names[..depth])).Path, Below: string.Join('/', names[depth..])))
            .Where(one => FindInStores(one.Above) is not null)
            .Select(one => FindInStores($"{one.Above.TrimEnd('/')}/{one.Below}".TrimEnd('/')))
            .FirstOrDefault();
    }

    /// <summary>See <see cref="SavedNames.InList"/>.</summary>
    public StorePath AsSaved(StorePath where) => new SavedNames(config, paths).InList(where);

    /// <summary>The stores that a directory of this machine is in.</summary>
    public IEnumerable<StoreConfig> Around(string directory) =>
        config.Stores.Where(store => store.Path is { } top
            && $"{paths.Resolve(directory).Path}/".StartsWith(paths.Resolve(top).Path.TrimEnd('/') + "/", StringComparison.Ordinal));

    /// <summary>The same name in stores that contain its store: their jobs decide about it too.</summary>
    public IEnumerable<StorePath> InOuterStores(StorePath where)
    {
        if (config.FindStore(where.Store)?.Path is not { } inner) yield break;
        var directory = paths.Resolve(inner).Path;
        foreach (var store in config.Stores.Where(store => store.Path is not null && store.Name != where.Store))
        {
            if (OverlapValidator.Below(directory, paths.Resolve(store.Path!).Path) is { } prefix)
                yield return new StorePath(store.Name, where.Path.IsRoot ? prefix : TreePath.FromBytes([.. prefix.Bytes, (byte)'/', .. where.Path.Bytes]));
        }
    }

    // Copies of other nodes' data are stores of their own, named after their directories in the store that holds them.
    private StorePath Inside(string store, string text)
    {
        var whole = $"{store}/{Plain(text)}/";
        var inner = config.Stores.FirstOrDefault(one => one.Name.StartsWith(store + "/", StringComparison.Ordinal) && whole.StartsWith(one.Name + "/", StringComparison.Ordinal));
        return inner is null ? new StorePath(store, Parse(text)) : new StorePath(inner.Name, Parse(whole[(inner.Name.Length + 1)..]));
    }

    // People know a store by links that lead to it, or to directories in it. The last name is not followed: it may be a link that was lost.
    private StorePath FindAbsolute(string absolute)
    {
        var path = absolute.Length > 1 ? absolute.TrimEnd('/') : absolute;
        var above = System.IO.Path.GetDirectoryName(path);
        var followed = above is null ? path : $"{paths.Resolve(above).Path.TrimEnd('/')}/{System.IO.Path.GetFileName(path)}";
        return FindInStores(followed) ?? FindInStores(path) ?? FindInStores(paths.Resolve(path).Path)
            ?? throw new JobException($"{Shown(absolute)} is not inside a configured store. Stores: {string.Join(", ", config.Stores.Select(store => store.Path is null ? store.Name : $"{store.Name} ({store.Path})"))}");
    }

    private StorePath? FindInStores(string absolute)
    {
        var best = FindInStores(absolute, config.Stores);
        // A store that no job uses any more may be a directory of a source now.
        var isUnused = best is { Store: var name } && !config.Jobs.Any(job => job.Needs(name) || job.Sources.Contains(name));
        var sources = config.Stores.Where(store => config.Jobs.Any(job => job.KindInfo.KeepsVersions && job.Sources.Contains(store.Name)));
        return isUnused ? FindInStores(absolute, sources) ?? best : best;
    }

    private StorePath? FindInStores(string absolute, IEnumerable<StoreConfig> stores)
    {
        StorePath? best = null;
        var depth = -1;
        foreach (var store in stores.Where(store => store.Path is not null))
        {
            foreach (var root in new[] { store.Path!, paths.Resolve(store.Path!).Path }.Select(path => path.TrimEnd('/')))
            {
                if (root.Length <= depth || (absolute != root && !absolute.StartsWith(root + "/", StringComparison.Ordinal))) continue;
                (best, depth) = (new StorePath(store.Name, Parse(absolute[root.Length..].TrimStart('/'))), root.Length);
            }
        }
        return best;
    }

    private static TreePath Parse(string text)
    {
        var name = ByteText.Bytes(Plain(text));
        return TreePath.IsValid(name) ? TreePath.FromBytes(name) : throw new JobException($"not a relative path: {Shown(text)}");
    }

    // Without what says nothing: ./a//b/ is a/b.
    private static string Plain(string text) => string.Join('/', text.Split('/').Where(part => part is not ("" or ".")));

    private static string Shown(string text) => TreePath.Show(ByteText.Bytes(text));
}
