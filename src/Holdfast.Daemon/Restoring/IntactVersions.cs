using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds earlier versions of files whose copies cannot be read. They are never restored in the place of what was asked for, but offered: work of yesterday is better than
/// nothing, if its owner knows that it is not that of today.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="open">Opens a store for reading.</param>
internal sealed class IntactVersions(IStateDb state, Func<string, CancellationToken, ValueTask<IStore>> open)
{
    // Each version is read as a whole.
    private const int MaxFiles = 20;

    /// <summary>A sentence for each file, with the command that restores its newest intact version.</summary>
    /// <param name="files">Paths in the stores.</param>
    /// <param name="stores">The stores that have copies.</param>
    /// <param name="command">The command for a version, without its time.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<IReadOnlyList<string>> DescribeAsync(IReadOnlyCollection<TreePath> files, IReadOnlyCollection<string> stores, Func<string, TreePath, string> command, CancellationToken cancellation)
    {
        var (lines, places) = (new List<string>(), string.Join(", ", stores));
        foreach (var path in files.Take(MaxFiles))
        {
            if (await FindAsync(path, stores, cancellation) is not var (store, version)) lines.Add($"{path}: no intact copy in {places}, and no intact earlier version");
            else
            {
                // A version was in place until the run that replaced it began.
                var last = DateTimeOffset.FromUnixTimeSeconds(version.Span.Until - 1).UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
                var modified = DateTimeOffset.UnixEpoch.AddTicks(version.Was!.Mtime / 100).UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
                lines.Add($"{path}: no intact copy in {places}. The newest intact earlier version, last modified {modified} UTC, is in {store}; to restore it, run: {command(store, path)} --at {last}");
            }
        }
        if (files.Count > MaxFiles) lines.Add($"'holdfast versions' lists earlier versions of the other {(files.Count - MaxFiles).ToString(CultureInfo.InvariantCulture)} files");
        return lines;
    }

    /// <summary>The command that restores a file to where it was.</summary>
    public static string ToOrigin(string origin, string store, TreePath path, bool isForced) =>
        $"holdfast restore {ShellWord.Of($"{origin}:{path}")}{(origin == store ? "" : $" --from {ShellWord.Of(store)}")}{(isForced ? " --force" : "")}";

    /// <summary>The command that restores a file to another place.</summary>
    public static string ToPlace(string place, string store, TreePath path, bool isForced) =>
        $"holdfast restore {ShellWord.Of($"{store}:{path}")} --to {ShellWord.Of(place)}{(isForced ? " --force" : "")}";

    private async Task<(string Store, TrashedVersion Version)?> FindAsync(TreePath path, IReadOnlyCollection<string> names, CancellationToken cancellation)
    {
        var stores = new Dictionary<string, IStore>(StringComparer.Ordinal);
        try
        {
            var versions = new List<(string Store, TrashedVersion Version)>();
            foreach (var name in names)
            {
                try { stores[name] = await open(name, cancellation); }
                catch (StoreException) { continue; /* the restore has reported it */ }
                await foreach (var version in state.Versions.OfStoreAsync(stores[name].Facts.Uuid, Scope.Of([new ScopeItem(path, false)]), cancellation))
                    if (version is { Was.IsFile: true } && version.Path == path && version.Span.From < version.Span.Until) versions.Add((name, version));
            }
            foreach (var one in versions.OrderByDescending(one => one.Version.Span.Until))
                if (await IsIntactAsync(stores[one.Store], one.Version, cancellation)) return one;
            return null;
        }
        finally
        {
            foreach (var store in stores.Values) await store.DisposeAsync();
        }
    }

    private async Task<bool> IsIntactAsync(IStore store, TrashedVersion version, CancellationToken cancellation)
    {
        try { return await new RecordedHashes(state, store).CheckAsync(version, cancellation) is not null; }
        catch (StoreException) { return false; }
    }
}
