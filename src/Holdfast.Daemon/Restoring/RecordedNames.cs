using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Text;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A number of a user or group, and a name that it had; empty if it never had one.</summary>
internal sealed record NamedAccount(AccountId Account, string Name)
{
    // No distribution, directory service or container manager assigns these numbers by default.
    private const int FirstSpare = 2_000_000_000;
    private const int SpareCount = 100_000_000;

    /// <summary>Whether the account was deleted or renamed. A later account with its name may belong to another person.</summary>
    public bool IsFormer { get; init; }

    /// <summary>Whether it is a spare number of which no record tells whose it is.</summary>
    public bool IsUnknownSpare => Name.Length == 0 && Account.Id is >= FirstSpare and < FirstSpare + SpareCount;

    /// <summary>Stands for the account where it is unknown. It follows from the name, so later snapshots tell whose it is.</summary>
    public int SpareNumber =>
        FirstSpare
        + (int)(
            (Name.Length > 0 ? XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(Name)) : (uint)Account.Id) % SpareCount
        );
}

/// <summary>The names that the numbers in each state had at its own time. They are in the states of the top directory.</summary>
internal sealed class RecordedNames
{
    private const int PageSize = 100;
    private readonly IStateDb _state;

    // For each pair and number: its names, each with the first snapshot that has it, the oldest first.
    private readonly Dictionary<(long Pair, AccountId Account), List<(long Since, NamedAccount Named)>> _names = [];
    private readonly HashSet<(long Pair, AccountId Account)> _unnamed = [];

    // The names of a lost machine, each with a snapshot of its successor that begins to have another for their number.
    private readonly HashSet<(long Pair, NamedAccount Named, long Since)> _inherited = [];
    private readonly Dictionary<string, string> _places = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _targets = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(long Pair, long Before), long> _complete = new();

    private RecordedNames(IStateDb state) => _state = state;

    /// <summary>The path of the source on its machine.</summary>
    public string Location => Top?.Location ?? "";

    /// <summary>The location of each source of a list by its name, with those that have left the list. Otherwise empty.</summary>
    public IReadOnlyDictionary<string, string> Places => _places;

    /// <summary>Each source with its directory in the tree.</summary>
    public IEnumerable<(TreePath Top, string Location)> Sources =>
        _places.Select(one => (TreePath.From(one.Key), one.Value)).DefaultIfEmpty((TreePath.Root, Location));

    /// <summary>What restic has saved, if its tree begins above that, as for several paths or a file. Otherwise empty.</summary>
    public IReadOnlyList<TreePath> Paths { get; private set; } = [];

    /// <summary>
    /// The directory from which restic has saved relative paths; null if there is none. Its owner and mode are not
    /// saved. It has the owner of those paths if it is in a directory of that user's name, as a home is; otherwise root.
    /// </summary>
    public (string Path, int Uid, int Gid)? WorkingDirectory { get; private set; }

    /// <summary>Its location, names and the directories above it; null if they are not recorded.</summary>
    public RecordedSource? Top { get; private set; }

    /// <summary>The names of all times.</summary>
    public IEnumerable<NamedAccount> All =>
        _names
            .Values.SelectMany(names => names)
            .Select(one => one.Named)
            .Concat(_unnamed.Except(_names.Keys).Select(one => new NamedAccount(one.Account, "")))
            .Distinct();

    /// <summary>Reads the names that the jobs of a tree have recorded.</summary>
    public static async ValueTask<RecordedNames> ReadAsync(
        IStateDb state,
        SavedTree tree,
        CancellationToken cancellation
    )
    {
        var recorded = new RecordedNames(state);
        foreach (var part in tree.Parts.Reverse())
        {
            await foreach (var top in state.Snapshots.StatesOfAsync(part.Copy.Pair, TreePath.Root, cancellation))
            {
                if (top.Row.Extra?.Names is not { } names)
                    continue;
                if (recorded.Location.Length == 0 || top.Since <= (part.Found?.Snapshot.Number ?? long.MaxValue))
                    recorded.Take(names, part.Copy.Source);
                foreach (var (account, name) in names.Names)
                {
                    if (name.Length == 0)
                        recorded._unnamed.Add((part.Copy.Pair.Id, account));
                    else
                        recorded.Add(part.Copy.Pair, top.Since, new NamedAccount(account, name), names);
                }
                foreach (var (account, name) in names.Inherited)
                    recorded._inherited.Add((part.Copy.Pair.Id, new NamedAccount(account, name), top.Since));
            }
        }
        if (tree.Parts is [{ Copy: { HasDeletedFiles: true } deleted }] && SourceList.Is(deleted.Source))
            await recorded.TakePlacesOfJobAsync(deleted, cancellation);
        recorded.NameSpareNumbers();
        var tops = tree
            .Parts.Take(1)
            .SelectMany(part => part.Copy.Tops)
            .Select(top => recorded.PathOf($"/{top.Utf8}") ?? TreePath.Root)
            .ToList();
        recorded.Paths = tops.Contains(TreePath.Root) ? [] : tops.FindAll(top => !tops.Exists(top.IsBelow));
        if (
            tree.Parts is [var first, ..]
            && first.Copy.IsOfOtherProgram
            && recorded.FindUnsavedDirectory() is { } directory
            && await tree.FindAsync(recorded.Paths.DefaultIfEmpty(TreePath.Root).First(), cancellation)
                is { Row: { KnowsOwner: true } row }
        )
            recorded.WorkingDirectory =
                recorded.Top?.Names.GetValueOrDefault(new AccountId(false, row.Source.Uid)) is { Length: > 0 } user
                && directory.Split('/').Contains(user)
                    ? (directory, row.Source.Uid, row.Source.Gid)
                    : (directory, 0, 0);
        return recorded;
    }

    // The snapshot of deleted files has a directory for each source of a list, but does not say where they were.
    private async Task TakePlacesOfJobAsync(RecordedCopy deleted, CancellationToken cancellation)
    {
        var copies = await _state.Versions.CopiesToAsync(deleted.Pair.DestinationUuid, cancellation);
        foreach (var job in copies.Where(deleted.HasDeletedFilesOf))
        {
            await foreach (var top in _state.Snapshots.StatesOfAsync(job.Pair, TreePath.Root, cancellation))
            {
                if (top.Row.Extra?.Names is { } names)
                    Take(names, job.Source);
            }
        }
    }

    /// <summary>Forgets a name, because its account got the number after the files did.</summary>
    public void Forget(string name)
    {
        foreach (var (key, _) in _names.Where(one => one.Value.Exists(each => each.Named.Name == name)).ToList())
            _names.Remove(key);
    }

    /// <summary>Uses the name of a removed home as that of its owner, if the account was already deleted.</summary>
    /// <remarks>Another account may have that id now. An id without an account, as in a container, gets no name.</remarks>
    public RecordedNames NameAfter(SavedEntry home, IAccountStore accounts)
    {
        var (pair, name) = (home.Part.Copy.Pair, TreePath.Show(home.Row.Path.Name));
        foreach (var account in RecordedSource.In(home.Row.Source.Uid, home.Row.Source.Gid, null))
        {
            var isInUse =
                accounts.NameOf(account.Id, account.IsGroup) is not null
                || accounts.IdOf(name, account.IsGroup) is not null;
            if (isInUse && !_names.ContainsKey((pair.Id, account)))
                Add(pair, 0, new NamedAccount(account, name));
        }
        return this;
    }

    /// <summary>The directory of the source that has a path. The location of a list has those of its stores.</summary>
    public string LocationOf(TreePath path) => _places.GetValueOrDefault(TreePath.Show(path.Top), Location);

    /// <summary>Whether a path is beside the sources of a list or the paths that restic has saved, and in none of them.</summary>
    public bool IsBesideSources(TreePath path) =>
        (_places.Count > 0 && !_places.ContainsKey(TreePath.Show(path.Top)))
        || (Paths.Count > 0 && !Paths.Any(top => top.Overlaps(path)));

    /// <summary>Whether restic has saved only some paths below a directory.</summary>
    public bool HasPartOf(TreePath path) => Paths.Count > 0 && !Paths.Any(top => path.IsIn(top));

    /// <summary>Whether a path is in a file system that the snapshot skipped.</summary>
    public bool IsInSkippedMount(TreePath path) =>
        Top?.Skipped.Any(mount => $"{path}".StartsWith($"{mount}/", StringComparison.Ordinal)) == true;

    /// <summary>The directory that a location led to.</summary>
    public string TargetOf(string location) => _targets.GetValueOrDefault(location, location);

    /// <summary>The path that a directory of the source's machine has in the tree; null if no source had it.</summary>
    public TreePath? PathOf(string directory)
    {
        var present = SourceList.StoresOf(Top?.List);
        foreach (
            var (top, location) in Sources
                .SelectMany(one => new[] { one with { Location = TargetOf(one.Location) }, one })
                .Reverse()
                // A source that has left may have given way to one around it.
                .OrderByDescending(one => (present.Contains($"{one.Top}"), one.Location.Length))
        )
        {
            if (location == directory)
                return top;
            if (location.StartsWith('/') && OverlapValidator.Below(directory, location) is { } inside)
                return SourceList.Join(top, inside);
        }
        return null;
    }

    /// <summary>What the tree has of a place on its machine: that place, or the saved paths below it.</summary>
    public IEnumerable<TreePath> PartsOf(TreePath place) =>
        from top in Paths.Count > 0 && _places.Count == 0 ? Paths : Sources.Select(one => one.Top)
        from saved in OnMachine(top)
        where saved.Overlaps(place)
        select place.IsBelow(saved) ? place.Rebase(saved, top) : top;

    /// <summary>The path of a place on its machine; null unless the tree has all of that place.</summary>
    public TreePath? PathOf(TreePath place) =>
        PartsOf(place).Where(path => OnMachine(path).Contains(place)).Cast<TreePath?>().FirstOrDefault();

    /// <summary>The places on its machine that a path of the tree stands for.</summary>
    public IEnumerable<TreePath> PlacesBelow(TreePath path) =>
        from top in !path.IsRoot ? [path]
        : _places.Count > 0 ? _places.Keys.Select(TreePath.From)
        : Paths.DefaultIfEmpty(path)
        from place in OnMachine(top)
        select place;

    /// <summary>The path here of a file in another tree, in the innermost source that has it; null if none does.</summary>
    public TreePath? NameOf(TreePath file, RecordedNames other) =>
        other.OnMachine(file).SelectMany(PartsOf).OrderBy(name => name.Depth).Cast<TreePath?>().FirstOrDefault();

    /// <summary>The sources of a list that were in a path of another one, the outer ones first.</summary>
    /// <param name="path">The path, and the store that has the list.</param>
    public IEnumerable<InnerSource> Below(StorePath path) =>
        from place in path.Path.IsRoot ? [] : _places.ToArray()
        let outer = TargetOf(LocationOf(path.Path))
        let inside = OverlapValidator.Below(
            TargetOf(place.Value),
            path.Path.Depth == 1 ? outer : $"{outer.TrimEnd('/')}/{SourceList.Within(path.Path)}"
        ) ?? OverlapValidator.Below(place.Value, Absolute(path.Path))
        where inside is not null
        orderby inside!.Value.Depth
        select new InnerSource(path with { Path = TreePath.From(place.Key) }, place.Value, inside!.Value);

    /// <summary>Where a path was on the machine of the source.</summary>
    public string Absolute(TreePath path) =>
        (SourceList.Is(Location) ? SourceList.Within(path) : path) is { IsRoot: false } inside
            ? $"{LocationOf(path).TrimEnd('/')}/{inside}"
            : LocationOf(path);

    /// <summary>The recorded names of the accounts of a state.</summary>
    public async ValueTask<List<NamedAccount>> FindAsync(
        SavedEntry saved,
        IEnumerable<AccountId> accounts,
        CancellationToken cancellation
    )
    {
        var found = new List<NamedAccount>();
        long? snapshot = null;
        foreach (var account in accounts)
        {
            if (!_names.TryGetValue((saved.Part.Copy.Pair.Id, account), out var names))
            {
                if (_unnamed.Contains((saved.Part.Copy.Pair.Id, account)))
                    found.Add(new NamedAccount(account, ""));
                continue;
            }
            if (names.Count > 1)
                snapshot ??= await FindSnapshotAsync(saved, cancellation);
            var at = Math.Max(0, names.FindLastIndex(one => one.Since <= snapshot));
            // An account that got another number on a new machine still owns what was restored with its old one.
            while (
                at > 0
                && _inherited.Contains((saved.Part.Copy.Pair.Id, names[at - 1].Named, names[at].Since))
                && HasMoved(saved.Part.Copy.Pair, names[at - 1], names[at].Since)
                && await HadAccountAsync(saved, account, names[at].Since - 1, cancellation)
            )
                at--;
            found.Add(names[at].Named);
        }
        return found;
    }

    /// <summary>Where a path was on its machine, from the root: with and without the links in the location of its source.</summary>
    public IEnumerable<TreePath> OnMachine(TreePath path) =>
        from location in new[] { LocationOf(path), TargetOf(LocationOf(path)) }.Distinct()
        where location.StartsWith('/')
        select SourceList.Join(
            TreePath.FromAbsolute(location),
            SourceList.Is(Location) ? SourceList.Within(path) : path
        );

    private static Scope Only(TreePath path) => Scope.Of([new ScopeItem(path, false)]);

    private string? FindUnsavedDirectory()
    {
        var directory = Paths.Count > 0 ? Location : Path.GetDirectoryName(Location);
        while (directory is not null && Top?.Above.ContainsKey(directory) == true)
            directory = Path.GetDirectoryName(directory);
        return directory is ['/', _, ..] ? directory : null;
    }

    // Whether a name had got another number by a snapshot.
    private bool HasMoved(SyncPair pair, (long Since, NamedAccount Named) was, long by) =>
        _names
            .Where(one => one.Key.Pair == pair.Id && one.Key.Account.IsGroup == was.Named.Account.IsGroup)
            .SelectMany(one => one.Value)
            .Any(one => one.Named.Name == was.Named.Name && one.Since > was.Since && one.Since <= by);

    private async ValueTask<bool> HadAccountAsync(
        SavedEntry saved,
        AccountId account,
        long snapshot,
        CancellationToken cancellation
    )
    {
        var (now, pair, snapshots) = (saved.Row, saved.Part.Copy.Pair, _state.Snapshots);
        if (await HasAsync(now.Path))
            return true;
        if (now.IsDirectory)
            return await snapshots.FindFormerPathAsync(pair, now.Path, snapshot, cancellation) is { } former
                && await HasAsync(former);
        // A file that was created and saved since had no other name, and looking for one takes long.
        if (
            await snapshots.ListAsync(pair, snapshot + 1, 1, cancellation) is not [var then]
            || Math.Min(now.PlacedAt, now.Btime / 1_000_000_000) > then.Time.ToUnixTimeSeconds()
        )
            return false;
        return (await snapshots.FindEarlierNamesAsync(pair.DestinationUuid, now.Path, cancellation))
            .SelectMany(name => name.States)
            .Any(one => one.Pair == pair.Id && one.State.Spans(snapshot) && IsSame(one.State.Row));

        ValueTask<bool> HasAsync(TreePath path) =>
            snapshots
                .ReadAsync(pair, snapshot, Only(path), cancellation)
                .AnyAsync(one => one.Row.Path == path && IsSame(one.Row), cancellation);

        bool IsSame(BaselineEntry row) => HasKept(account, row, now);
    }

    // A repair replaces ids. An entry whose ACL only gained or lost other accounts is not repaired yet.
    private static bool HasKept(AccountId account, BaselineEntry earlier, BaselineEntry now)
    {
        if (OwnerOf(earlier) != OwnerOf(now))
            return false;
        var (before, after) = (Listed(earlier), Listed(now));
        return OwnerOf(now) == account.Id
            || (before.Any(one => one.Id == account.Id) && (before.IsSubsetOf(after) || before.IsSupersetOf(after)));

        int OwnerOf(BaselineEntry row) => account.IsGroup ? row.Source.Gid : row.Source.Uid;

        HashSet<(string List, int Id, int Allowed)> Listed(BaselineEntry row) =>
            [
                .. from list in (row.Extra?.Xattrs ?? Xattrs.None).Values
                where Acl.IsName(list.Key)
                from entry in FilePermissions.ParseAccessList(list.Value.AsSpan())
                where entry.Subject == (account.IsGroup ? AccessSubject.Group : AccessSubject.User)
                select (list.Key, entry.Id, (int)entry.Allowed),
            ];
    }

    private void NameSpareNumbers()
    {
        var spares = All.Concat(_inherited.Select(one => one.Named))
            .Where(one => one.Name.Length > 0)
            .ToLookup(one => one.Account with { Id = one.SpareNumber }, one => one.Name);
        foreach (var key in _unnamed.Where(one => spares.Contains(one.Account)))
            _names.TryAdd(key, [(0, new NamedAccount(key.Account, spares[key.Account].First()))]);
    }

    private void Take(RecordedSource top, string source)
    {
        Top = top;
        var (names, locations) = (SourceList.StoresOf(top.List ?? source), SourceList.StoresOf(top.Location));
        foreach (var location in locations)
            _targets[location] = top.Targets.GetValueOrDefault(location, location);
        if (!SourceList.Is(top.Location))
            _places.Clear();
        else if (names.Count == locations.Count)
        {
            foreach (var (name, location) in top.Left)
                _places[name] = location;
            foreach (var (name, location) in names.Zip(locations))
                _places[name] = location;
        }
    }

    private void Add(SyncPair pair, long since, NamedAccount named, RecordedSource? all = null)
    {
        if (!_names.TryGetValue((pair.Id, named.Account), out var names))
            _names[(pair.Id, named.Account)] = names = [];
        named = named with { IsFormer = all?.Former.ContainsKey(named.Account) == true };
        var last = names.LastOrDefault();
        if (last.Named == named)
            return;
        // Only an account that got another number, and was never without one, keeps what it had before.
        var hasEnded =
            last.Named is { } was
            && all is not null
            && all.Inherited.GetValueOrDefault(was.Account) != was.Name
            && (
                all.Reused.GetValueOrDefault(was.Account) == was.Name
                || !all.Names.Any(one =>
                    one.Value == was.Name && one.Key.IsGroup == was.Account.IsGroup && !all.Former.ContainsKey(one.Key)
                )
            );
        if (hasEnded)
            names[^1] = (last.Since, last.Named with { IsFormer = true });
        // The name service was only away.
        else if (last.Named == named with { IsFormer = true })
            names[^1] = (last.Since, named);
        if (names.LastOrDefault().Named != named)
            names.Add((since, named));
    }

    // The last snapshot whose run has seen the state in the source. An incomplete one also has states that it has not.
    private async ValueTask<long> FindSnapshotAsync(SavedEntry saved, CancellationToken cancellation)
    {
        var (pair, row) = (saved.Part.Copy.Pair, saved.Row);
        // A row of the baseline does not tell its snapshots.
        var own =
            saved.State.Since > 0
                ? saved.State
                : await _state
                    .Snapshots.StatesOfAsync(pair, row.Path, cancellation)
                    .LastOrDefaultAsync(one => one.Row.IsDirectory == row.IsDirectory, cancellation);
        if (own is null)
        {
            var placed = DateTimeOffset.FromUnixTimeSeconds(row.PlacedAt);
            return (await _state.Snapshots.FindAsync(pair, placed, cancellation))?.Snapshot.Number ?? 0;
        }
        // Later snapshots of an archive have it too, but the source does not.
        if (JobKinds.Find(saved.Part.Copy.Kind) is { RemovesSource: true })
            return own.Since;
        var before =
            saved.Part.Found?.Snapshot.Number is { } wanted && own.Spans(wanted) ? wanted + 1
            : own.Until > 0 ? own.Until
            : long.MaxValue;
        if (!_complete.TryGetValue((pair.Id, before), out var complete))
            _complete[(pair.Id, before)] = complete = await FindCompleteAsync(pair, before, cancellation);
        return Math.Max(own.Since, complete);
    }

    private async ValueTask<long> FindCompleteAsync(SyncPair pair, long before, CancellationToken cancellation)
    {
        while (await _state.Snapshots.ListAsync(pair, before, PageSize, cancellation) is [.., var oldest] page)
        {
            if (page.FirstOrDefault(snapshot => snapshot.IsComplete) is { } complete)
                return complete.Number;
            before = oldest.Number;
        }
        return 0;
    }
}
