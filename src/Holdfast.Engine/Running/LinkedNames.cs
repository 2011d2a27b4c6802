using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Diffing;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>Finds the other names of hard-linked files in the baseline.</summary>
internal sealed class LinkedNames(IStateDb state, RunRequest request)
{
    private const int MaxKept = 10_000;

    private const ulong Gone = 0, NoFile = ulong.MaxValue;

    // By the number of a file in the destination: the numbers of the source's files that have its names now, how many names it has, and their recorded status times.
    private readonly Dictionary<ulong, (HashSet<ulong> Files, int Names, HashSet<long> Ctimes)> _linked = [];

    // Files of the destination whose other names were looked for by FollowAsync.
    private readonly HashSet<ulong> _followed = [];

    /// <summary>
    /// Adds the other names of hard-linked files to the scope of a run over a few paths: a watcher reports a change under one name only, and the
    /// others would keep the old content and links until the next full scan.
    /// </summary>
    public async ValueTask<Scope> WidenAsync(SyncPair? pair, CancellationToken cancellation)
    {
        if (pair is not { Entries: > 0 } || !request.DetectsRenames || request.Scope.Items is not { } items) return request.Scope;
        if (request.Source is not { Facts.Fidelity.HardLinks: true } source) return request.Scope;
        var files = await FindLinkedAsync(source, items, cancellation);
        // A name that is gone, or is another file now, may have been written to before.
        var inodes = await state.Baselines.ReadAsync(pair, request.Scope, cancellation)
            .Where(row => row is { IsDirectory: false, Links: > 1, GoneAt: 0 })
            .Select(row => row.Source.Inode)
            .ToHashSetAsync(cancellationToken: cancellation);
        var (names, unknown) = (new List<TreePath>(), new HashSet<ulong>());
        foreach (var inode in inodes.Union(files.Select(file => file.Key)))
        {
            var rows = await state.Baselines.NamesAsync(pair, inode, cancellation);
            var recorded = rows.Where(row => row.GoneAt == 0).Select(row => row.Path).ToArray();
            names.AddRange(recorded);
            var known = files[inode].Select(file => file.Path).Union(recorded).Count();
            if (files[inode].Any(file => file.Links > known)) unknown.Add(inode);
        }
        if (unknown.Count > 0) names.AddRange(await state.Baselines.FindSingleNamesAsync(pair, unknown, cancellation));
        if (names.Count == 0) return request.Scope;
        return Scope.Of(items.Concat(Scope.Of(names.Select(name => new ScopeItem(name, false))).WithParents().Items!));
    }

    // The files of a scope that have several names, by their inodes.
    private async ValueTask<ILookup<ulong, Entry>> FindLinkedAsync(
        IStore source, IReadOnlyList<ScopeItem> items, CancellationToken cancellation)
    {
        var files = new List<Entry>();
        foreach (var item in items.Where(item => !item.Deep && !item.Path.IsRoot))
        {
            if (await source.LookAsync(item.Path, cancellation) is { IsDirectory: false, Links: > 1 } file)
                files.Add(file);
        }
        if (Scope.Of(items.Where(item => item.Deep)) is { Items.Count: > 0 } directories)
        {
            await foreach (var entry in source.ListAsync(new ListRequest(directories, request.Filters), cancellation))
                if (entry is { IsDirectory: false, Links: > 1 }) files.Add(entry);
        }
        return files.ToLookup(file => file.Inode);
    }

    /// <summary>Compares the hard links of a changed file in the destination with those in the source.</summary>
    /// <param name="pair">What the two stores agree on.</param>
    /// <param name="change">The change.</param>
    /// <param name="fileSystems">The file systems of the source.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<Change> CompareAsync(SyncPair pair, Change change, SourceFileSystems fileSystems, CancellationToken cancellation)
    {
        if (change is not { Source: { IsFile: true } source, Destination: { IsFile: true, Links: > 1 } copy, Baseline: { Kind: EntryKind.File, Links: > 1 } row }) return change;
        if (row.Destination.Inode != copy.Inode) return change;
        // The records of its other names may be older than the links.
        if (source.Links == 1 && source.Inode != row.Source.Inode) return change with { HardLinks = HardLinkState.Separated };
        if (!_linked.TryGetValue(copy.Inode, out var linked))
        {
            if (_linked.Count == MaxKept) _linked.Clear();
            var names = (await state.Baselines.NamesAsync(pair, row.Source.Inode, cancellation)).Where(name => name.Destination.Inode == copy.Inode).ToArray();
            linked = ([], names.Length, [.. names.Select(name => name.Destination.Ctime)]);
            foreach (var name in names) linked.Files.Add(await request.Source!.LookAsync(name.Path, cancellation) is { } found ? Number(found) : Gone);
            _linked[copy.Inode] = linked;
        }
        // Adding a name changes the status time, and only the record of that name has the new one.
        change = change with { IsLinkedCopyTouched = copy.Links == linked.Names && !linked.Ctimes.Contains(copy.Ctime) };
        var hasOthers = linked.Files.Any(file => file != Gone && file != Number(source));
        // A file that still has as many names has lost none: what is gone was renamed.
        // The copy under that name may stay all the same, and snapshots need it with its metadata.
        var isRestamped = (source.Mtime, source.Mode, source.Uid, source.Gid) != (row.Source.Mtime, row.Source.Mode, row.Source.Uid, row.Source.Gid);
        var hasFewer = linked.Files.Contains(Gone) && (source.Links < linked.Names || isRestamped);
        if (!hasOthers && !hasFewer) return change;
        // A name that still is the recorded file stays as it is.
        return change with { HardLinks = hasOthers && source.Inode != row.Source.Inode ? HardLinkState.Separated : HardLinkState.Outdated };

        ulong Number(Entry there) => there.IsFile ? there.Inode ^ fileSystems.KeyOf(there.Path) : NoFile;
    }

    /// <summary>Finds a name of a file that is unchanged in both stores, to which another name can be linked; null when there is none.</summary>
    /// <param name="pair">What the two stores agree on.</param>
    /// <param name="file">The file in the source, by the name that is to be linked.</param>
    /// <param name="fileSystems">The file systems of the source: names on different ones are never one file.</param>
    /// <param name="replaces">
    /// The file in the destination that makes way; null for a new name. The name found must then have been agreed on since the file was last written, and not be
    /// one more name of what makes way.
    /// </param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<TreePath?> AgreedAsync(SyncPair pair, Entry file, SourceFileSystems fileSystems, Entry? replaces, CancellationToken cancellation)
    {
        var asItIs = replaces is not null;
        var fileSystem = fileSystems.KeyOf(file.Path);
        foreach (var known in await state.Baselines.FindLinksAsync(pair, file, asItIs, cancellation))
        {
            if (known.Destination.Inode != replaces?.Inode && fileSystems.KeyOf(known.Path) == fileSystem && await IsAgreedAsync(known, file, asItIs, cancellation)) return known.Path;
        }
        return null;
    }

    /// <summary>
    /// Finds the other names of a file that is replaced, as far as they are as recorded and therefore not in the plan: an interrupted run may have made them hard
    /// links of the old file. They become links to the new one.
    /// </summary>
    /// <param name="pair">What the two stores agree on.</param>
    /// <param name="replacement">The operation that replaces the file.</param>
    /// <param name="fileSystems">The file systems of the source.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<IReadOnlyList<Operation>> FollowAsync(SyncPair pair, Operation replacement, SourceFileSystems fileSystems, CancellationToken cancellation)
    {
        if (replacement is not { Source: { Links: > 1 } source, Destination: { IsFile: true, Links: > 1 } copy }) return [];
        if (_followed.Count == MaxKept) _followed.Clear();
        if (!_followed.Add(copy.Inode)) return [];
        var (differ, operations) = (new Differ(new DiffOptions(request.CommonFidelity)), new List<Operation>());
        foreach (var row in await state.Baselines.NamesAsync(pair, source.Inode, cancellation))
        {
            if (row.Path == replacement.Path || row.Destination.Inode != copy.Inode || row.Source.Ctime != source.Ctime || fileSystems.KeyOf(row.Path) != fileSystems.KeyOf(source.Path)) continue;
            if (await request.Source!.LookAsync(row.Path, cancellation) is not { } name || await request.Destination.LookAsync(row.Path, cancellation) is not { } there) continue;
            if (differ.Next(row, name, there).Change is not null) continue;
            operations.Add(replacement with { Kind = OperationKind.Link, Path = row.Path, From = replacement.Path, Source = name, Destination = there, Baseline = row, CompareContent = false, Reason = "another name of the same file" });
        }
        return operations;
    }

    private async ValueTask<bool> IsAgreedAsync(BaselineEntry known, Entry file, bool asItIs, CancellationToken cancellation)
    {
        if (known.IsDamaged || await request.Source!.LookAsync(known.Path, cancellation) is not { } there || there.Inode != file.Inode) return false;
        if (asItIs && !await IsAsAgreedAsync(known, file, cancellation)) return false;
        return await request.Destination.LookAsync(known.Path, cancellation) is { IsFile: true } copy
            && copy.Inode == known.Destination.Inode && copy.Mtime == known.Destination.Mtime && copy.Size == known.Size;
    }

    // Equal size and date under another name do not prove that the content is the recorded one.
    private async ValueTask<bool> IsAsAgreedAsync(BaselineEntry known, Entry file, CancellationToken cancellation)
    {
        if (known.Source.Ctime == file.Ctime && !known.IsRacy) return true;
        if (known.Hash is not { } agreed) return false;
        try { return agreed.Equals((await ContentComparer.HashAsync(request.Source!, file, agreed.Kind, request.Progress, cancellation)).Hash); }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable) { return false; }
    }
}
