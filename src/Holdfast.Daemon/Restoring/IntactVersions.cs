using System.Globalization;
using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Jobs.StoreAccess;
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
    /// <param name="at">The moment that was wanted.</param>
    /// <param name="command">The command for a version, without its time.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<IReadOnlyList<string>> DescribeAsync(IReadOnlyCollection<TreePath> files, IReadOnlyCollection<string> stores, Moment at, Func<string, TreePath, string> command, CancellationToken cancellation)
    {
        var (lines, places) = (new List<string>(), string.Join(", ", stores));
        foreach (var path in files.Take(MaxFiles))
        {
            if (await FindAsync(path, stores, at, cancellation) is not var (store, saved)) lines.Add($"{path}: no intact copy in {places}, and no intact earlier version");
            else
            {
                var modified = FileTimes.ToTime(saved.Row.Source.Mtime).UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
                lines.Add($"{path}: no intact copy in {places}. The newest intact earlier version, last modified {modified} UTC, is in {store}; to restore it, run: {command(store, path)} --at {saved.Part.Found!.Snapshot.Run}");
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

    /// <summary>The command that restores a file from a backup that is read without a configuration.</summary>
    public static string FromBackup(string arguments, string place, TreePath path, bool isForced) =>
        $"holdfast restore {arguments} {ShellWord.Of($"{path}")} --to {ShellWord.Of(place)}{(isForced ? " --force" : "")}";

    private async Task<(string Store, SavedEntry Saved)?> FindAsync(
        TreePath path, IReadOnlyCollection<string> names, Moment at, CancellationToken cancellation)
    {
        var stores = new Dictionary<string, IStore>(StringComparer.Ordinal);
        try
        {
            var earlier = new List<(string Store, SavedEntry Saved)>();
            foreach (var name in names)
            {
                try { stores[name] = await open(name, cancellation); }
                catch (StoreException) { continue; /* the restore has reported it */ }
                foreach (var copy in await state.Versions.CopiesToAsync(stores[name].Facts.Uuid, cancellation))
                    earlier.AddRange((await EarlierAsync(copy, path, at, cancellation)).Select(saved => (name, saved)));
            }
            foreach (var one in earlier.OrderByDescending(one => one.Saved.Part.Found!.Snapshot.Time))
                if (await IsIntactAsync(stores[one.Store], one.Saved, cancellation)) return one;
            return null;
        }
        finally
        {
            foreach (var store in stores.Values) await store.DisposeAsync();
        }
    }

    // The states of a file that ended before the wanted snapshot, each with the last snapshot that has it.
    private async Task<List<SavedEntry>> EarlierAsync(
        RecordedCopy copy, TreePath path, Moment at, CancellationToken cancellation)
    {
        var (found, scope) = (new List<SavedEntry>(), Scope.Of([new ScopeItem(path, false)]));
        if (await at.FindAsync(state, copy.Pair, cancellation) is not { } wanted) return found;
        await foreach (var saved in state.Snapshots.ReadAllAsync(copy.Pair, scope, cancellation))
        {
            if (saved is { Until: > 0, Row: { Kind: EntryKind.File, Hash: not null } }
                && saved.Until <= wanted.Snapshot.Number
                && await state.Snapshots.ListAsync(copy.Pair, saved.Until, 1, cancellation) is [var last]
                && saved.Spans(last.Number))
                found.Add(new SavedEntry(new SavedPart(copy, new FoundSnapshot(last)), saved));
        }
        return found;
    }

    private async Task<bool> IsIntactAsync(IStore store, SavedEntry saved, CancellationToken cancellation)
    {
        var contents = new SavedContent(store, state);
        try
        {
            if (!await contents.IsKeptAsync(saved, cancellation)) return false;
            await using var content = await contents.OpenAsync(saved, cancellation);
            await CheckedReader.ReadToEndAsync(content, cancellation);
            return true;
        }
        catch (StoreException) { return false; }
    }
}
