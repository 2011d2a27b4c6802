using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Plans the directories that must stand before something can be brought back into them, with the metadata they had.</summary>
internal sealed class MissingDirectories(IStateDb state, IStore store, IReadOnlyList<SyncPair> pairs)
{
    private const int HistoryDepth = 50;
    private readonly HashSet<TreePath> _planned = [];
    private readonly HashSet<TreePath> _cleared = [];

    /// <summary>Notes that a step removes what has a name now, with everything in it.</summary>
    public void Clear(TreePath path) => _cleared.Add(path);

    /// <summary>The entry of the store; null if there is none, or it is to be removed.</summary>
    public ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        _cleared.Count > 0 && path.AndAbove().Any(_cleared.Contains) ? default : store.StatAsync(path, cancellation);

    /// <summary>Steps that make the directories above a name, from the top; none when they stand.</summary>
    /// <param name="path">The name.</param>
    /// <param name="kept">Where the trash keeps it, in directories that were removed whole; null when it keeps no such directories.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<IReadOnlyList<RestoreStep>> AboveAsync(TreePath path, TreePath? kept, CancellationToken cancellation)
    {
        var missing = new Stack<TreePath>();
        var above = path.Parent;
        Entry? standing = null;
        for (; !above.IsRoot && !_planned.Contains(above); above = above.Parent)
        {
            if ((standing = await StatAsync(above, cancellation)) is not null) break;
            missing.Push(above);
        }
        if (missing.Count == 0) return [];
        standing ??= await StatAsync(above, cancellation) ?? await store.StatAsync(TreePath.Root, cancellation);
        if (standing is not null) standing = (await WithXattrsAsync(store, standing, cancellation)).ForStore(keepsAcls: false);
        var steps = new List<RestoreStep>();
        while (missing.TryPop(out var directory))
        {
            var (recorded, place) = await RecordedAsync(directory, cancellation);
            if (kept is { } whole) recorded = await RemovedAsync(path, directory, whole, cancellation) ?? recorded;
            steps.AddRange(Make(recorded ?? Like(directory, standing), place, recorded is null ? "parent directory, without recorded metadata" : "parent directory"));
        }
        return steps;
    }

    /// <summary>Steps that make one directory as it was; none when they are planned already.</summary>
    public IReadOnlyList<RestoreStep> Make(Entry was, TreePath? kept, string reason)
    {
        if (!_planned.Add(was.Path)) return [];
        return
        [
            new RestoreStep(new Operation { Kind = OperationKind.MakeDirectory, Path = was.Path, From = kept, Source = was, Reason = reason }),
            new RestoreStep(new Operation
            {
                Kind = OperationKind.FinishDirectory,
                Path = was.Path,
                Source = was,
                Metadata = Metadata.Of(was, MetadataParts.Owner | MetadataParts.Mode | (was.Mtime == 0 ? 0 : MetadataParts.Mtime)
                    | (was.Xattrs is { ContainsAcl: true } ? MetadataParts.Acl : 0)),
                Reason = "directory metadata, after its contents",
            }),
        ];
    }

    // As it lies in the trash, with what it had when it was removed.
    private async ValueTask<Entry?> RemovedAsync(TreePath path, TreePath directory, TreePath kept, CancellationToken cancellation)
    {
        for (; path != directory; path = path.Parent) kept = kept.Parent;
        if (store.GetCapability<IVersionStore>()?.ReadTrash() is not { } trash) return null;
        if (await trash.StatAsync(kept, cancellation) is not { IsDirectory: true } found) return null;
        return await WithXattrsAsync(trash, found, cancellation) with { Path = directory };
    }

    private async ValueTask<(Entry? Was, TreePath? Kept)> RecordedAsync(TreePath directory, CancellationToken cancellation)
    {
        foreach (var (run, outcome) in await state.Runs.HistoryAsync(directory, HistoryDepth, cancellation))
        {
            if (run.IsTo(store.Facts) && outcome is { Kind: OutcomeKind.Done, Operation.Kind: OperationKind.RemoveDirectory, Before: not null }) return (outcome.Found(), outcome.TrashPath);
        }
        foreach (var pair in pairs)
        {
            if (await state.Baselines.FindDirectoryAsync(pair, directory, cancellation) is { } row)
                return (row.WithUnknownAcl(new Entry { Path = directory, Kind = EntryKind.Directory, Mode = row.Destination.Mode, Uid = row.Destination.Uid, Gid = row.Destination.Gid, Mtime = row.Destination.Mtime }), null);
        }
        return (null, null);
    }

    private static async ValueTask<Entry> WithXattrsAsync(IStore of, Entry entry, CancellationToken cancellation) =>
        of.GetCapability<IMetadataStore>() is { } metadata ? await metadata.ReadXattrsAsync(entry, cancellation) : entry;

    private static Entry Like(TreePath directory, Entry? above) =>
        new() { Path = directory, Kind = EntryKind.Directory, Mode = above?.Mode ?? Modes.O755, Uid = above?.Uid ?? 0, Gid = above?.Gid ?? 0 };
}
