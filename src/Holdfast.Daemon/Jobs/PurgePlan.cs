using Holdfast.Adapters.Captures;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs;

/// <summary>All that a store has of a path: under that name and earlier ones, with and without records.</summary>
internal sealed class PurgePlan(IStateDb state, IStore store, TreePath path)
{
    private const int MaxNamed = 10;
    private readonly Scope _scope = Scope.Of([new ScopeItem(path, true)]);
    private readonly List<Operation> _operations = [];
    private readonly List<string> _notes = [];
    private readonly HashSet<TreePath> _names = [];
    private readonly HashSet<ContentHash> _contents = [];
    private readonly Dictionary<SyncPair, IReadOnlyList<Snapshot>> _snapshots = [];
    private bool _isBackup;

    /// <summary>The path.</summary>
    public TreePath Path => path;

    /// <summary>What is removed; none if the store has nothing of the path. The first one has the path itself.</summary>
    public IEnumerable<Operation> Operations => _operations.Select((one, i) => one with { Seq = i + 1 });

    /// <summary>What people must know before they approve it.</summary>
    public string Message => string.Join(". ", _notes);

    /// <summary>The places in the trash that are deleted.</summary>
    public List<TreePath> Places { get; } = [];

    /// <summary>The entries of the store that are deleted, directories before what is in them.</summary>
    public List<(TreePath Path, EntryKind Kind)> Copies { get; } = [];

    /// <summary>The records that an orphans job has removed it from this store.</summary>
    public List<RemovedDirectory> Removals { get; } = [];

    /// <summary>The names that it has in snapshots.</summary>
    public List<SavedPath> Saved { get; } = [];

    /// <summary>The names under which other disks of the store keep it.</summary>
    public List<(TreePath Path, KnownDisk Disk)> Elsewhere { get; } = [];

    /// <summary>In a repository, the source whose snapshots are changed, and their pairs; otherwise null.</summary>
    public (string Source, long[] Pairs)? Only { get; private set; }

    /// <summary>In a repository that other machines have written to, what to say about them; otherwise null.</summary>
    public string? OfOtherHosts { get; private set; }

    /// <summary>Whether the path is in the copy of a removed directory, which has records of its own.</summary>
    public bool IsOfRemoved { get; private init; }

    private bool HasLostRecords => _snapshots.Values.Any(all => all.Any(one => one.IsDoubtful));

    /// <summary>Makes the plan. The store must be open for writing, but is not changed.</summary>
    /// <exception cref="JobException">No source is named, and several have the path in a repository.</exception>
    public static async Task<PurgePlan> ReadAsync(
        HoldfastConfig config,
        IStateDb state,
        IStore store,
        TreePath path,
        string? source,
        CancellationToken cancellation
    )
    {
        var plan = new PurgePlan(state, store, path)
        {
            IsOfRemoved = RemovedCopies.Contains(config, store.Facts.Name, path),
        };
        await plan.ReadAsync(source, cancellation);
        return plan;
    }

    // The jobs of a store of files share one tree. In a repository the same path of another source is another file.
    private async Task<IReadOnlyList<RecordedCopy>> ChooseAsync(string? source, CancellationToken cancellation)
    {
        var copies = await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation);
        _isBackup = copies.Any(copy => JobKinds.Find(copy.Kind) is { KeepsVersions: true });
        if (!store.Facts.IsRepository)
            return copies;
        var having = new List<RecordedCopy>();
        foreach (
            var same in copies
                .Where(copy => source is null || (copy.Source == source && copy.Host.Length == 0))
                .GroupBy(copy => (copy.Source, copy.Host))
        )
        {
            var only = (same.Key.Source, same.Select(copy => copy.Pair.Id).ToArray());
            var earlier = await state.Snapshots.FindEarlierNamesAsync(store.Facts.Uuid, path, cancellation, only);
            var pairs = earlier.SelectMany(name => name.States).Select(one => one.Pair).ToHashSet();
            foreach (var copy in same)
            {
                if (
                    pairs.Contains(copy.Pair.Id)
                    || await state.Snapshots.ReadAllAsync(copy.Pair, _scope, cancellation).AnyAsync(cancellation)
                    || await FindAliasesAsync(copy.Pair, cancellation) is [_, ..]
                )
                    having.Add(copy);
            }
        }
        var names = having.Select(copy => copy.Pair.Job).Order(StringComparer.Ordinal).ToList();
        if (having.DistinctBy(copy => (copy.Source, copy.Host)).Count() > 1)
            throw new JobException(
                $"{store.Facts.Name}: several sources have {path} ({string.Join(", ", names)}); name one: holdfast purge SOURCE:PATH"
            );
        Only = (having.FirstOrDefault()?.Source ?? "", [.. having.Select(copy => copy.Pair.Id)]);
        Note("It changes the snapshots of", names);
        return having;
    }

    private async Task ReadAsync(string? source, CancellationToken cancellation)
    {
        var own = new List<(long Pair, SavedState State)>();
        foreach (var copy in (await ChooseAsync(source, cancellation)).OrderBy(one => one.Pair.Id))
        {
            _snapshots[copy.Pair] = await state.Snapshots.ListAsync(
                copy.Pair,
                long.MaxValue,
                int.MaxValue,
                cancellation
            );
            await foreach (var saved in state.Snapshots.ReadAllAsync(copy.Pair, _scope, cancellation))
                own.Add((copy.Pair.Id, saved));
        }
        var found = await state.Snapshots.FindEarlierNamesAsync(store.Facts.Uuid, path, cancellation, Only);
        var earlier = found.Where(name => !name.IsGuessed).ToList();
        Saved.AddRange(_snapshots.Keys.Select(pair => new SavedPath(pair, path)));
        Saved.AddRange(
            from name in earlier
            from one in name.States
            join pair in _snapshots.Keys on one.Pair equals pair.Id
            select new SavedPath(pair, name.Path, one.State.Since, one.State.Until)
        );
        AddStates(path, own, "");
        foreach (var pair in _snapshots.Keys)
        {
            foreach (var alias in await FindAliasesAsync(pair, cancellation))
            {
                Saved.Add(new SavedPath(pair, alias));
                Add(OperationKind.Forget, alias, "deleted, and kept under this name");
            }
        }
        var logs = await AddLogsAsync(own, cancellation);
        await AddCopiesAsync(cancellation);
        await foreach (var version in state.Versions.OfStoreAsync(store.Facts.Uuid, _scope, cancellation))
            AddVersion(version);
        foreach (var name in earlier)
        {
            AddStates(name.Path, name.States, " from before it was renamed");
            foreach (var version in name.Versions)
                AddVersion(version);
            foreach (var (_, row) in name.Copies)
                AddCopy(row);
        }
        var unsearched = await AddUnrecordedAsync([.. earlier.Select(name => name.Path)], cancellation);
        // Most stores know only a hash of their names, so any of them may be of the path.
        var hasPartialFiles =
            store.GetCapability<IInterruptedStore>() is { } interrupted
            && await interrupted.HasPartialFilesAsync(cancellation);
        if (own.Count == 0 && _operations.Count == 1 && !hasPartialFiles)
            _operations.Clear();
        await AddOtherDisksAsync(earlier, cancellation);

        if (
            store.GetCapability<IRepository>() is { } shared
            && await shared.ListOtherHostsAsync(state, cancellation) is [_, ..] hosts
        )
            OfOtherHosts = Describe(
                "Snapshots of other machines are not searched, unless you purge with their name in snapshot-host",
                hosts
            );
        var place =
            OfOtherHosts is not null ? "the snapshots of this machine"
            : IsOfRemoved ? "the copy of a removed directory"
            : _snapshots.Count > 0 ? "all snapshots"
            : "the trash";
        _notes.Add($"removes {path} from {place}{(Elsewhere.Count > 0 ? " on this disk" : "")}; this cannot be undone");
        _notes.AddRange(OfOtherHosts is null ? [] : [OfOtherHosts]);
        if (hasPartialFiles)
            _notes.Add("It also deletes what interrupted transfers of any file have left, so these begin again");
        var directories = earlier.Where(name => name.IsDirectory).Select(name => name.Path).ToHashSet();
        Note(
            "It is also removed under its earlier names",
            earlier.Where(name => !directories.Contains(name.Path.Parent)).Select(name => $"{name.Path}")
        );
        Note(
            "Its files seem to have come from other directories, of which the rest stays until you purge them",
            found.Where(name => name.IsGuessed).Select(name => $"{name.Path}")
        );
        Note(
            "Before the sources of the job changed, this path stood for another directory, of which it deletes too",
            await FindOfOtherDirectoryAsync(own, cancellation)
        );
        Note(
            "What was deleted from its earlier directories stays until you purge it",
            await FindLeftInParentsAsync(earlier, cancellation)
        );
        Note(
            "Stores that have missed a rename keep it until you purge",
            await FindUnrenamedAsync(earlier, cancellation)
        );
        Note(
            store.Facts.IsRepository
                ? "The logs of this database go with it"
                : "Its rows can also be in these files, which stay until you purge them",
            logs.Select(log => $"{log}")
        );
        AddPins([.. own, .. earlier.SelectMany(name => name.States)]);
        Note("The same content stays under other names", await FindOtherNamesAsync(earlier, cancellation));
        Note(
            "It seems to have been renamed and changed at once, and its earlier contents stay until you purge",
            (await FindChangedNamesAsync(own, cancellation))
                .Except(earlier.Select(name => name.Path))
                .Select(name => $"{name}")
        );
        Note("It may stay in the trash of runs without complete records, which cannot be listed", unsearched);
        var isInJob = Only is null || _snapshots.Keys.Any(pair => !Series.HasDeletedFiles(pair.Job));
        if (isInJob && _operations.Exists(operation => operation.Baseline is { GoneAt: 0 }))
            _notes.Add("If the source still has it, delete or exclude it there, or it is saved again");
    }

    // restic, and jobs with 'databases: as-files', save the log of a database as a file of its own.
    private async Task<List<TreePath>> AddLogsAsync(
        List<(long Pair, SavedState State)> own,
        CancellationToken cancellation
    )
    {
        var found = new List<(SyncPair Pair, SavedState State)>();
        var names = Scope.Of([
            .. DatabaseFiles.LogsOf(path).Select(one => one.Log).Distinct().Select(log => new ScopeItem(log, false)),
        ]);
        foreach (var pair in _snapshots.Keys)
        {
            await foreach (var saved in state.Snapshots.ReadAllAsync(pair, names, cancellation))
            {
                if (saved.Row is { Kind: EntryKind.File, Size: > 0 })
                    found.Add((pair, saved));
            }
        }
        if (found.Count == 0 || (store.Facts.IsRepository && !await IsDatabaseAsync(own, cancellation)))
            return [];
        foreach (var log in found.Where(_ => store.Facts.IsRepository).GroupBy(one => one.State.Row.Path))
        {
            Saved.AddRange(log.Select(one => new SavedPath(one.Pair, log.Key)).Distinct());
            AddStates(log.Key, [.. log.Select(one => (one.Pair.Id, one.State))], "");
        }
        return [.. found.Select(one => one.State.Row.Path).Distinct()];
    }

    // A name alone does not make a file the log of another.
    private async Task<bool> IsDatabaseAsync(List<(long Pair, SavedState State)> own, CancellationToken cancellation)
    {
        var rows = own.Select(one => one.State.Row);
        if (rows.LastOrDefault(row => row.Path == path && row is { Kind: EntryKind.File, Size: > 0 }) is not { } file)
            return false;
        await using var content = await store.OpenReadAsync(file.AsSeen(file.Destination), cancellation);
        var start = await content.ReadStartAsync(DatabaseFiles.Magic.Length, cancellation);
        return DatabaseFiles.Magic.SequenceEqual(start);
    }

    // Among the deleted files of a repository, the later of a file and a directory with one name has a tilde.
    private async Task<List<TreePath>> FindAliasesAsync(SyncPair pair, CancellationToken cancellation)
    {
        var found = new List<TreePath>();
        foreach (var name in Series.HasDeletedFiles(pair.Job) ? path.AndAbove() : [])
        {
            var alias = TreePath.Trusted([.. name.Bytes, (byte)'~']);
            if (
                await FindAsync(name) is { } first
                && (await FindAsync(alias))?.IsDirectory == !first.IsDirectory
                && await FindAsync(path.Rebase(name, alias)) is { GoneAt: 0 } row
            )
                found.Add(row.Path);
        }
        return found;

        ValueTask<BaselineEntry?> FindAsync(TreePath name) =>
            state
                .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(name, false)]), cancellation)
                .FirstOrDefaultAsync(row => row.Path == name, cancellation);
    }

    // A plan that is for what a source has left behind has no later states.
    private async Task<List<string>> FindOfOtherDirectoryAsync(
        List<(long Pair, SavedState State)> own,
        CancellationToken cancellation
    )
    {
        var found = new List<string>();
        foreach (var pair in _snapshots.Keys)
        {
            var moves = await TopRecorder.ReadMovesAsync(state, pair, cancellation);
            var rows = own.Where(one => one.Pair == pair.Id && !one.State.Row.IsDirectory).Select(one => one.State.Row);
            var byMove = rows.ToLookup(row =>
                SourceMove.Follow(row.Path, moves.Where(move => move.At > row.PlacedAt)) != row.Path
            );
            found.AddRange(byMove.Contains(false) ? byMove[true].Select(row => $"{row.Path}") : []);
        }
        return found;
    }

    // Once the snapshots around the rename of a directory have expired, only its files tell of it.
    private async Task<List<string>> FindLeftInParentsAsync(List<EarlierName> earlier, CancellationToken cancellation)
    {
        var names = earlier.Select(name => name.Path).ToHashSet();
        var parents = names
            .Select(name => name.Parent)
            .Where(one => !one.IsRoot && !names.Contains(one) && !path.IsBelow(one) && !IsWithin(one));
        var scope = Scope.Of(parents.Distinct().Select(one => new ScopeItem(one, true)));
        return await (await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation))
            .Where(copy => copy.HasDeletedFiles && copy.Source == Only?.Source)
            .ToAsyncEnumerable()
            .SelectMany(copy => state.Baselines.ReadAsync(copy.Pair, scope, cancellation))
            .Where(row => !row.IsDirectory && !names.Contains(row.Path))
            .Select(row => $"{row.Path}")
            .ToListAsync(cancellation);
    }

    // No run records such a rename. The same inode ends under one name where it begins under the other.
    private async Task<List<TreePath>> FindChangedNamesAsync(
        List<(long Pair, SavedState State)> own,
        CancellationToken cancellation
    )
    {
        var names = new List<TreePath>();
        var firsts = own.Where(one => one.State.Row is { Kind: EntryKind.File, Source.Inode: not 0 })
            .GroupBy(one => (one.Pair, one.State.Row.Source.Inode, one.State.Row.Btime))
            .Select(states => states.MinBy(one => one.State.Since));
        foreach (var begun in firsts.GroupBy(one => (one.Pair, one.State.Since)).Where(one => one.Key.Since > 1))
        {
            var (pair, since) = (_snapshots.Keys.First(one => one.Id == begun.Key.Pair), begun.Key.Since);
            var files = begun.Select(one => (one.State.Row.Source.Inode, one.State.Row.Btime)).ToHashSet();
            var changes = await state.Snapshots.FindChangesAsync(pair, since - 1, since, TreePath.Root, cancellation);
            await foreach (var (row, _, until) in state.Snapshots.ReadAsync(pair, since - 1, changes, cancellation))
            {
                if (until == since && !IsWithin(row.Path) && files.Contains((row.Source.Inode, row.Btime)))
                    names.Add(row.Path);
            }
        }
        return names;
    }

    // Other destinations of the source that have one of the files under an earlier name, and do not know it as that.
    private async Task<List<string>> FindUnrenamedAsync(List<EarlierName> earlier, CancellationToken cancellation)
    {
        var found = new List<string>();
        var sources = (await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation)).Select(copy => copy.Source);
        foreach (var source in sources.Distinct().Where(_ => earlier.Count > 0))
        {
            var copies = await state.Versions.CopiesAsync(source, cancellation);
            foreach (var copy in copies.Where(one => one.Source == source && one.Destination != store.Facts.Name))
            {
                var known = await state.Snapshots.FindEarlierNamesAsync(copy.Pair.DestinationUuid, path, cancellation);
                foreach (var name in earlier.ExceptBy(known.Select(one => one.Path), one => one.Path))
                {
                    var files = name.States.Select(one => (one.State.Row.Source.Inode, one.State.Row.Btime)).ToList();
                    var states = state.Snapshots.StatesOfAsync(copy.Pair, name.Path, cancellation);
                    if (
                        await states.AnyAsync(
                            one => files.Contains((one.Row.Source.Inode, one.Row.Btime)),
                            cancellation
                        )
                    )
                        found.Add($"{copy.Destination}:{name.Path}");
                }
            }
        }
        return found;
    }

    private async Task AddOtherDisksAsync(IReadOnlyList<EarlierName> earlier, CancellationToken cancellation)
    {
        var disks = await StoreDisks.OthersAsync(state, store.Facts, cancellation);
        foreach (var disk in await StoreDisks.WithPathAsync(state, disks, path, cancellation))
            Elsewhere.Add((path, disk));
        // A disk that has not seen a rename yet has the file under its earlier name alone.
        foreach (var (disk, name) in disks.SelectMany(disk => earlier.Select(name => (disk, name.Path))))
        {
            if (
                !Elsewhere.Contains((name, disk))
                && await StoreDisks
                    .StatesAsync(state, disk, name, cancellation)
                    .AnyAsync(one => one.Row.Hash is { } hash && _contents.Contains(hash), cancellation)
            )
                Elsewhere.Add((name, disk));
        }
    }

    private void Note(string text, IEnumerable<string> items)
    {
        if (items.Distinct().ToList() is [_, ..] all)
            _notes.Add(Describe(text, all));
    }

    private static string Describe(string text, IReadOnlyList<string> items) =>
        $"{text}: {string.Join(", ", items.Take(MaxNamed))}{(items.Count > MaxNamed ? $" and {items.Count - MaxNamed} more" : "")}";

    private void Add(
        OperationKind kind,
        TreePath name,
        string reason,
        Entry? entry = null,
        BaselineEntry? row = null
    ) =>
        _operations.Add(
            new Operation
            {
                Kind = kind,
                Path = name,
                Reason = reason,
                Destination = entry,
                Baseline = row,
            }
        );

    private void AddStates(TreePath name, IReadOnlyList<(long Pair, SavedState State)> states, string when)
    {
        Add(OperationKind.Forget, name, HumanFormat.Of(states.Count, "recorded state") + when);
        var files = states.Select(one => one.State.Row).Where(row => !row.IsDirectory).ToList();
        _names.UnionWith(files.Select(row => row.Path));
        _contents.UnionWith(files.Where(row => row.Size > 0).Select(row => row.Hash).OfType<ContentHash>());
    }

    // They are operations, so that a plan is refused after a snapshot was pinned.
    private void AddPins(List<(long Pair, SavedState State)> states)
    {
        var changed = _snapshots
            .SelectMany(pair =>
                pair.Value.Where(one =>
                        one.IsPinned && states.Exists(at => at.Pair == pair.Key.Id && at.State.Spans(one.Number))
                    )
                    .Select(one => $"{one.Number} of job {pair.Key.Job}")
            )
            .ToList();
        foreach (var snapshot in changed)
            Add(OperationKind.Forget, path, $"is part of the pinned snapshot {snapshot}");
        Note("It changes pinned snapshots", changed);
    }

    private void AddVersion(TrashedVersion version)
    {
        Add(OperationKind.Remove, version.Path, $"version of run {version.Run}", version.Was);
        if (version.Was is { IsDirectory: true })
            return;
        Places.Add(version.Place);
        _names.Add(version.Path);
    }

    private void AddCopy(BaselineEntry row)
    {
        var kind = row.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove;
        Add(kind, row.Path, "current copy", row.AsSeen(row.Destination), row);
        Copies.Add((row.Path, row.Kind));
    }

    private async Task AddCopiesAsync(CancellationToken cancellation)
    {
        foreach (var pair in _snapshots.Keys)
        {
            await foreach (var row in state.Baselines.ReadAsync(pair, _scope, cancellation))
                AddCopy(row);
        }
        Removals.AddRange(
            (await RemovedDirectories.ListAsync(store, cancellation)).Where(one => one.Directory == path)
        );
        foreach (var removal in Removals)
            Add(OperationKind.Forget, path, $"record of its removal by run {removal.Run}");
        // Outside of a backup, files without a record are those of its users.
        if (Only is not null || !(HasLostRecords || _isBackup || IsOfRemoved))
            return;
        // They can come from a killed run or from another program, so the plan lists them.
        var (recorded, unrecorded) = (Copies.ToHashSet(), new List<string>());
        await foreach (var entry in store.ListAsync(new ListRequest(_scope, FilterSet.Empty), cancellation))
        {
            if (
                (entry.IsDirectory && !IsOfRemoved)
                || !IsWithin(entry.Path)
                || recorded.Contains((entry.Path, entry.Kind))
            )
                continue;
            var kind = entry.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove;
            Add(kind, entry.Path, IsOfRemoved ? "copy" : "file without a record", entry);
            Copies.Add((entry.Path, entry.Kind));
            if (!IsOfRemoved)
                unrecorded.Add($"{entry.Path}");
        }
        Note("It also deletes files that are in no snapshot", unrecorded);
    }

    // A damaged catalog or an interrupted run leaves versions that only the trash knows.
    // Returns the runs that can have more of them.
    private async Task<List<string>> AddUnrecordedAsync(HashSet<TreePath> earlier, CancellationToken cancellation)
    {
        if (store.GetCapability<ITrashStore>() is not { } trash || store.GetCapability<IVersionStore>() is not { } kept)
            return [];
        var (runs, hasLostRecords) = (new List<string>(), HasLostRecords);
        foreach (
            var run in (await trash.ListTrashAsync(cancellation)).Select(one => one.Run).Order(StringComparer.Ordinal)
        )
        {
            var ended = (await state.Runs.FindAsync(run, cancellation))?.State;
            if (hasLostRecords || ended is not (RunState.Succeeded or RunState.Partial or RunState.Refused))
                runs.Add(run);
        }
        var known = await state
            .Versions.OfStoreAsync(
                store.Facts.Uuid,
                Scope.Of([.. _scope.Items!, .. earlier.Select(name => new ScopeItem(name, false))]),
                cancellation
            )
            .Select(version => version.Place)
            .ToHashSetAsync(null, cancellation);
        var listed = store.GetCapability<IVersionStore>()?.ReadTrash();
        await foreach (
            var entry in listed?.ListAsync(ListRequest.Everything, cancellation) ?? AsyncEnumerable.Empty<Entry>()
        )
        {
            if (!entry.IsDirectory && FormerPath(entry.Path) is { } name && IsWithin(name) && known.Add(entry.Path))
                AddPlace(name, entry.Path);
        }
        // Versions that are stored as differences are in no listing.
        List<TreePath> names = _names.Count == 0 ? [path] : [.. _names.Union(earlier)];
        foreach (var (run, name) in runs.SelectMany(run => names.Select(name => (run, name))))
        {
            foreach (var place in await trash.PlacesOfAsync(run, name, cancellation))
            {
                if (known.Add(place) && await ExistsAsync(kept, place, listed is not null, cancellation))
                    AddPlace(name, place);
            }
        }
        var isFile = _names.Count == 0 || _names.Contains(path);
        return listed is null && !isFile ? runs : [];

        void AddPlace(TreePath name, TreePath place)
        {
            Add(OperationKind.Remove, name, $"version without a record, in the trash as {place}");
            Places.Add(place);
        }
    }

    private static async Task<bool> ExistsAsync(
        IVersionStore kept,
        TreePath place,
        bool isListed,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var content = await kept.OpenKeptAsync(place, cancellation);
            return true;
        }
        // A file that cannot be read is deleted too. One that a listing lacks is a directory.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return e.Fault != StoreFault.NotFound && !isListed;
        }
    }

    // A place is RUN/PATH, or RUN/.again-N/PATH.
    private static TreePath? FormerPath(TreePath place)
    {
        var rest = place.Bytes[place.Top.Length..];
        if (rest.StartsWith("/.again-"u8) && rest[1..].IndexOf((byte)'/') is > 0 and var length)
            rest = rest[(length + 1)..];
        return rest.IsEmpty ? null : TreePath.Trusted(rest[1..].ToArray());
    }

    private bool IsWithin(TreePath name) => name.IsIn(path);

    // Later names, hard links and copies are files of their own, which the source may still need.
    private async Task<List<string>> FindOtherNamesAsync(
        IReadOnlyList<EarlierName> earlier,
        CancellationToken cancellation
    )
    {
        var removed = earlier
            .SelectMany(name => name.States)
            .Select(one => (one.Pair, one.State.Row.Path, one.State.Since))
            .ToHashSet();
        return await (await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation))
            .Select(copy => copy.Pair)
            .Where(_ => _contents.Count > 0)
            .ToAsyncEnumerable()
            .SelectMany(pair =>
                state
                    .Snapshots.ReadAllAsync(pair, Scope.All, cancellation)
                    .Where(one =>
                        one.Row.Hash is { } hash
                        && _contents.Contains(hash)
                        && !(IsWithin(one.Row.Path) && _snapshots.ContainsKey(pair))
                        && !removed.Contains((pair.Id, one.Row.Path, one.Since))
                    )
                    .Select(one => _snapshots.ContainsKey(pair) ? $"{one.Row.Path}" : $"{one.Row.Path} ({pair.Job})")
            )
            .ToListAsync(cancellation);
    }
}
