using System.Collections.Immutable;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Recording;

/// <summary>
/// Records what holds for a whole source: the names of its users and groups, the directories above it, and what the job
/// selects of it. These are part of the row of its top directory, so that each snapshot has those of its time.
/// </summary>
public sealed class TopRecorder
{
    private static readonly Scope Top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
    private readonly IStateDb _state;
    private readonly SyncPair _pair;
    private readonly IStore _source;
    private readonly IAccountStore? _accounts;
    private readonly string _location;
    private readonly string? _list;
    private readonly Selection? _selection;
    private readonly AccountNames? _names;
    private readonly bool _isFull;
    private readonly bool _listsOwners;
    private ImmutableDictionary<string, FilePermissions>? _above;
    private bool _hasEarlierRows;
    private bool _hasLooked;

    private TopRecorder(IStateDb state, SyncPair pair, IStore source, Selection selection, bool isFull)
    {
        (_state, _pair, _location, _isFull) = (state, pair, source.Facts.Location, isFull);
        (_accounts, _listsOwners) = (source.GetCapability<IAccountStore>(), source.Facts.ListsOwners);
        _names = _accounts is null ? null : new AccountNames(state, pair, source, _accounts);
        _list = SourceList.Is(source.Facts.Name) ? source.Facts.Name : null;
        _selection = selection.Equals(Selection.All) ? null : selection;
        (_source, _hasEarlierRows) = (source, pair.Entries > 0);
    }

    private ImmutableArray<string>? Settings { get; init; }

    private DateTimeOffset Began { get; init; }

    /// <summary>The recorder of a run; null if it records nothing of a source.</summary>
    /// <param name="state">The records.</param>
    /// <param name="pair">The pair of stores.</param>
    /// <param name="source">The source.</param>
    /// <param name="selection">What the job saves of it.</param>
    /// <param name="isFull">Whether all recorded names are looked up again, not only those of changed entries.</param>
    /// <param name="settings">See <see cref="RecordedSource.Settings"/>; null keeps the recorded ones.</param>
    /// <param name="began">When the run began.</param>
    public static TopRecorder? For(
        IStateDb state,
        SyncPair? pair,
        IStore? source,
        Selection selection,
        bool isFull,
        ImmutableArray<string>? settings = null,
        DateTimeOffset began = default
    ) =>
        pair is not null && source is not null
            ? new TopRecorder(state, pair, source, selection, isFull) { Settings = settings, Began = began }
            : null;

    /// <summary>The recorded moves of the sources of a job, the oldest first.</summary>
    public static async ValueTask<IReadOnlyList<SourceMove>> ReadMovesAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    ) => (await ReadAsync(state, pair, cancellation))?.Moves ?? [];

    /// <summary>The sources of the record that have since given way to one above or below them.</summary>
    public static async ValueTask<List<SourceMove>> FindNestedAsync(
        IStateDb state,
        SyncPair pair,
        IStore? source,
        CancellationToken cancellation
    ) =>
        source is not null && await ReadAsync(state, pair, cancellation) is { } known
            ? await FindNestedAsync(state, pair, source, known, 0, cancellation)
            : [];

    /// <summary>The directories of the sources that no run has recorded yet, beside others that one has.</summary>
    public static async ValueTask<List<TreePath>> FindAddedAsync(
        IStateDb state,
        SyncPair pair,
        StoreFacts source,
        CancellationToken cancellation
    ) =>
        await ReadAsync(state, pair, cancellation) is { } known
            ? [.. SourceMove.Added(known, known with { Location = source.Location, List = source.Name })]
            : [];

    /// <summary>The sources of a recorded list whose files are not those of the single source that takes its place.</summary>
    public static async ValueTask<List<string>> FindDroppedAsync(
        IStateDb state,
        SyncPair pair,
        IStore source,
        CancellationToken cancellation
    )
    {
        if (
            SourceList.Is(source.Facts.Name)
            || await ReadAsync(state, pair, cancellation) is not { List: not null } known
        )
            return [];
        return
        [
            .. from was in known.Left.SetItems(known.Members)
            where was.Key != source.Facts.Name && was.Value != source.Facts.Location
            where !SourceMove.IsInside(was.Value, source.Facts.Location)
            orderby was.Key
            select was.Key,
        ];
    }

    /// <summary>Adds the names that some changes need to these changes, so that one transaction has both.</summary>
    /// <param name="changes">The changes of the baseline.</param>
    /// <param name="announced">Rows that follow, and may be recorded by the recovery after a crash.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask AddAsync(
        List<BaselineChange> changes,
        IReadOnlyList<BaselineEntry> announced,
        CancellationToken cancellation
    )
    {
        for (var i = 0; _listsOwners && i < changes.Count; i++)
        {
            if (changes[i].Entry is { KnowsOwner: false, Source.Mtime: not 0 } row)
                changes[i] = changes[i] with
                {
                    Entry = row with { Uncopied = row.Uncopied | UncopiedAttributes.OwnerListed },
                };
        }
        foreach (var row in changes.Select(change => change.Entry).OfType<BaselineEntry>().Concat(announced))
            See(row);
        var at = changes.FindLastIndex(change => change is { Path.IsRoot: true, Entry: not null, IsGoneOnly: false });
        if (at < 0 && (_hasLooked || changes.Count == 0) && _names is not { HasNew: true })
            return;
        _hasLooked = true;
        var stored = await _state.Baselines.ReadAsync(_pair, Top, cancellation).FirstOrDefaultAsync(cancellation);
        // A first run records the top directory last.
        if ((at < 0 ? stored : changes[at].Entry) is not { Path.IsRoot: true } top)
            return;
        var known = stored?.Extra?.Names;
        if (known is null && _hasEarlierRows && _accounts is not null)
        {
            _hasEarlierRows = false;
            await foreach (var row in _state.Baselines.ReadAsync(_pair, Scope.All, cancellation))
                See(row);
        }

        _above ??= ReadAbove(known);
        var names =
            _accounts is null && _above.IsEmpty && known is null && Settings is null or []
                ? null
                : await DescribeAsync(known, cancellation);
        if (names is null && _selection is null && top.Extra is null)
            return;
        var named = top with
        {
            Extra = (top.Extra ?? new ExtraMetadata()) with { Names = names, Selection = _selection },
        };
        if (at >= 0)
            changes[at] = changes[at] with { Entry = named };
        else if (!named.Extra.Equals(top.Extra))
            changes.Add(new BaselineChange(TreePath.Root, true, named));
    }

    /// <summary>The change that records the skipped mounts, the place, the names and the rules at the end of a run; null for none.</summary>
    /// <remarks>Only a full run knows that a mount is no longer skipped. The rest can change without any file.</remarks>
    public async ValueTask<BaselineChange?> FinishAsync(IReadOnlyList<string> mounts, CancellationToken cancellation)
    {
        if (!_isFull && mounts.Count == 0)
            return null;
        var top = await _state.Baselines.ReadAsync(_pair, Top, cancellation).FirstOrDefaultAsync(cancellation);
        if (top is not { Path.IsRoot: true, Extra.Names: { } names })
            return null;
        var now = await DescribeAsync(names, cancellation) with
        {
            Skipped = (_isFull ? names.Skipped.Clear() : names.Skipped).Union(mounts),
        };
        var extra = top.Extra with { Names = now, Selection = _selection };
        return extra.Equals(top.Extra) ? null : new BaselineChange(TreePath.Root, true, top with { Extra = extra });
    }

    private static async ValueTask<RecordedSource?> ReadAsync(
        IStateDb state,
        SyncPair pair,
        CancellationToken cancellation
    ) => (await state.Baselines.ReadAsync(pair, Top, cancellation).FirstOrDefaultAsync(cancellation))?.Extra?.Names;

    private async ValueTask<RecordedSource> DescribeAsync(RecordedSource? known, CancellationToken cancellation)
    {
        _above ??= ReadAbove(known);
        known ??= await BeginAsync(cancellation);
        var now = (_names is null ? known : await _names.LookUpAsync(known, _isFull, cancellation)) with
        {
            Location = _location,
            List = _list,
            Above = _above,
            Targets = ReadTargets(),
            Settings = Settings ?? known.Settings,
        };
        if ((known.Location, known.List) == (now.Location, now.List))
            return now;
        var at = Began.ToUnixTimeSeconds();
        var nested = await FindNestedAsync(_state, _pair, _source, known, at, cancellation);
        // A source that has only got another name has moved.
        var left = known
            .Left.SetItems(known.Members)
            .Where(was =>
                now.List is not null && !now.Members.Any(one => one.Key == was.Key || one.Value == was.Value)
            );
        return now with
        {
            Left = left.ToImmutableDictionary(),
            Moves =
            [
                .. known.Moves,
                .. SourceMove.Between(known, now, at),
                .. nested.Where(move => move.From != move.To),
            ],
        };
    }

    // Files that were restored with the numbers of a lost machine have them in a new destination too.
    private async ValueTask<RecordedSource> BeginAsync(CancellationToken cancellation)
    {
        var inherited = ImmutableDictionary<AccountId, string>.Empty;
        foreach (var copy in await _state.Versions.CopiesAsync(_source.Facts.Name, cancellation))
        {
            var top = await _state.Baselines.ReadAsync(copy.Pair, Top, cancellation).FirstOrDefaultAsync(cancellation);
            if (top?.Extra?.Names is not { } names || copy.Source != _source.Facts.Name)
                continue;
            // No run of this machine has compared those of an unconfirmed backup with its accounts.
            var isOfLost = await _state.Catalogs.FindAsync(copy.Pair, cancellation) is { IsUnconfirmed: true };
            var own = names.Names.Where(one => isOfLost && one.Value.Length > 0 && !names.Former.ContainsKey(one.Key));
            inherited = names.Inherited.SetItems(own).SetItems(inherited);
        }
        return new RecordedSource(_location, inherited) { Inherited = inherited };
    }

    // Their inner directories have files, both in the record and in the source.
    private static ValueTask<List<SourceMove>> FindNestedAsync(
        IStateDb state,
        SyncPair pair,
        IStore source,
        RecordedSource known,
        long at,
        CancellationToken cancellation
    )
    {
        var now = known with { Location = source.Facts.Location, List = source.Facts.Name };
        return SourceMove.Nested(known, now, at).ToAsyncEnumerable().Where(HaveStayedAsync).ToListAsync(cancellation);

        async ValueTask<bool> HaveStayedAsync(SourceMove move, CancellationToken token) =>
            await state
                .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(move.From, true)]), token)
                .AnyAsync(row => row is { IsDirectory: false, GoneAt: 0 }, token)
            && await source
                .ListAsync(new ListRequest(Scope.Of([new ScopeItem(move.To, true)]), FilterSet.Empty), token)
                .AnyAsync(entry => !entry.IsDirectory, token);
    }

    private ImmutableDictionary<string, string> ReadTargets() =>
        SourceList
            .StoresOf(_location)
            .Where(location => location.StartsWith('/'))
            .Select(location => KeyValuePair.Create(location, _accounts?.Resolve(location) ?? location))
            .Where(one => one.Key.TrimEnd('/') != one.Value.TrimEnd('/'))
            .ToImmutableDictionary();

    // A directory of root that is open to all is what a restore creates anyway.
    private ImmutableDictionary<string, FilePermissions> ReadAbove(RecordedSource? known)
    {
        // Those of a server that is away stay as they were.
        var away =
            _source.GetCapability<IJoinedStore>() is { Failures: not [] } && known is not null
                ? known.Above.Where(one => !one.Key.StartsWith('/')).Select(one => (Path: one.Key, Access: one.Value))
                : [];
        var above = SourceList
            .StoresOf(_location)
            .SelectMany(_source.DirectoriesAbove)
            .Concat(away)
            .Where(one => one.Access is not { Owner: 0, Group: 0, Mode: Modes.O755, AccessList: [], DefaultList: [] })
            .DistinctBy(one => one.Path)
            .ToImmutableDictionary(one => one.Path, one => one.Access);
        foreach (var access in above.Values)
            _names?.See(access.Owner, access.Group, Xattrs.With([.. access.AccessList, .. access.DefaultList]));
        return above;
    }

    private void See(BaselineEntry row) => _names?.See(row.Source.Uid, row.Source.Gid, row.Extra?.Xattrs);
}
