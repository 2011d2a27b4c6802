using System.Runtime.CompilerServices;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Trees;

/// <summary>
/// All contents that a copy has of its files, the current one and the versions, each as <c>PATH/MTIME</c>. A version
/// whose time a later content has too is <c>PATH/MTIME.HASH</c>. A listing has no directories, and its scope names the
/// files. It has the contents of a file in the order in which the copy got them, which their times need not show.
/// Versions and deleted files have a link count of 0. The status time is when the copy got a content; 0 if unknown.
/// A name that a rename has left free has the content that it had last.
/// </summary>
internal sealed class FileStates(IStore copy, IStateDb records, IAsyncDisposable? owner = null) : ReadOnlyWrapper(copy)
{
    // Names of shares have no such sign.
    private const string Suffix = "~states";

    private const long NanosecondsPerSecond = 1_000_000_000;

    private IIncrementalStore? Deltas => Inner.GetCapability<IIncrementalStore>();

    /// <summary>The name under which holders serve the states of a tree.</summary>
    public static TreeId NameOf(TreeId tree) => tree with { Share = tree.Share + Suffix };

    /// <summary>The tree that such a name stands for; null for other names.</summary>
    public static TreeId? Parse(TreeId name) =>
        name.Share.EndsWith(Suffix, StringComparison.Ordinal)
            ? name with
            {
                Share = name.Share[..^Suffix.Length],
            }
            : null;

    public override async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var (deleted, placed) = (new HashSet<TreePath>(), new Dictionary<(TreePath, long), long>());
        foreach (var known in await records.Versions.CopiesToAsync(Facts.Uuid, cancellation))
        {
            await foreach (var row in records.Baselines.ReadAsync(known.Pair, request.Scope, cancellation))
            {
                placed[(row.Path, row.Destination.Mtime)] = row.PlacedAt * NanosecondsPerSecond;
                if (row.GoneAt > 0)
                    deleted.Add(row.Path);
            }
        }
        var last = await Inner
            .ListAsync(request, cancellation)
            .Where(entry => entry.IsFile)
            .Select(entry =>
                StateOf(
                    entry.Path,
                    entry with
                    {
                        Links = deleted.Contains(entry.Path) ? 0 : 1,
                        Ctime = entry.Ctime != 0 ? entry.Ctime : placed.GetValueOrDefault((entry.Path, entry.Mtime)),
                    }
                )
            )
            .Concat(
                ListRenamedAsync(request.Scope, cancellation)
                    .Select(one => StateOf(one.From, one.Content with { Links = 0 }))
            )
            .ToListAsync(cancellation);
        var (names, earlier) = (last.Select(state => state.Path).ToHashSet(), new Stack<Entry>());
        await foreach (var version in ListVersionsAsync(request.Scope, cancellation).Reverse())
        {
            var content = version.Was! with { Links = 0, Ctime = version.Span.From * NanosecondsPerSecond };
            var state = StateOf(version.Path, content);
            if (names.Contains(state.Path))
                state = StateOf(version.Path, content, StateId.ContentOf(version.Hash));
            if (names.Add(state.Path))
                earlier.Push(state);
        }
        // The records lack a version whose next delta is lost. Its place is between the states of its chain.
        var chained = await ListBasesAsync(request.Scope, cancellation).ToListAsync(cancellation);
        var recorded = earlier.ToDictionary(state => state.Path);
        chained = [.. chained.Where(state => recorded.ContainsKey(state.Path) || names.Add(state.Path))];
        var ordered = earlier
            .ExceptBy(chained.Select(state => state.Path), state => state.Path)
            .Concat(chained.Select(state => recorded.GetValueOrDefault(state.Path, state)).Distinct());
        foreach (var state in ordered.Concat(last))
            yield return state;
    }

    public override ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        ListAsync(new ListRequest(ScopeOf(path), FilterSet.Empty), cancellation)
            .FirstOrDefaultAsync(state => state.Path == path, cancellation);

    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var (path, named) = (expected.Path.Parent, StateId.Of(expected).Content);
        if (
            named is null
            && await Inner.StatAsync(path, cancellation) is { IsFile: true } file
            && file.Mtime == expected.Mtime
        )
        {
            var current = await Inner.OpenReadAsync(file, cancellation);
            if (current.Entry.Mtime == expected.Mtime)
                return current;
            await current.DisposeAsync();
        }
        var version = await ListVersionsAsync(ScopeOf(expected.Path), cancellation)
            .LastOrDefaultAsync(
                one => one.Was!.Mtime == expected.Mtime && (named is null || named == StateId.ContentOf(one.Hash)),
                cancellation
            );
        if (version is null)
        {
            await foreach (var (_, to, moved) in ListRenamedAsync(ScopeOf(expected.Path), cancellation))
                if (moved.Mtime == expected.Mtime)
                    return await OpenReadAsync(StateOf(to, moved), cancellation);
            return (Deltas is null ? null : await Deltas.OpenEarlierAsync(path, expected.Mtime, cancellation))
                ?? throw new StoreException(Facts.Name, path, StoreFault.NotFound, "that version is no longer there");
        }
        var content = await Inner.GetCapability<IVersionStore>()!.OpenKeptAsync(version.Place, cancellation);
        return version.Hash is { } hash
            ? new CheckedReader(content, hash, () => new(Facts.Name, path, StoreFault.Other, "that version is damaged"))
            : content;
    }

    public override async ValueTask DisposeAsync()
    {
        if (owner is not null)
            await owner.DisposeAsync();
        await base.DisposeAsync();
    }

    private static Scope ScopeOf(TreePath state) => Scope.Of([new ScopeItem(state.Parent, false)]);

    private static Entry StateOf(TreePath path, Entry content, string? hash = null) =>
        content with
        {
            Path = path.Child(System.Text.Encoding.ASCII.GetBytes(new StateId(content.Mtime, hash).Name)),
        };

    // If a delta is lost, these are the newest contents that are left.
    private async IAsyncEnumerable<Entry> ListBasesAsync(
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var paths = scope.Items?.Select(item => item.Path).ToHashSet();
        var files = Deltas is null ? [] : await Deltas.ListChangedAsync(cancellation);
        foreach (
            var content in files
                .Where(file => paths?.Contains(file.Entry.Path) != false)
                .SelectMany(file => file.Earlier)
        )
            yield return StateOf(content.Path, content with { Links = 0 });
    }

    private async IAsyncEnumerable<(TreePath From, TreePath To, Entry Content)> ListRenamedAsync(
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var paths = scope.Items?.Select(item => item.Path).ToHashSet();
        var renames = (await records.Versions.RenamedAsync(Facts.Uuid, 0, cancellation)).ToLookup(one => one.From);
        foreach (var last in renames.Where(same => paths?.Contains(same.Key) != false).Select(same => same.First()))
        {
            if (await Inner.StatAsync(last.From, cancellation) is null && await FollowAsync(last) is var (to, content))
                yield return (last.From, to, content);
        }

        // Its content has since become a version of the new name, was renamed again, or is still there.
        async Task<(TreePath, Entry)?> FollowAsync(Renamed rename)
        {
            var next = renames[rename.To].LastOrDefault(one => one.At > rename.At);
            var version = await ListVersionsAsync(Scope.Of([new ScopeItem(rename.To, false)]), cancellation)
                .FirstOrDefaultAsync(one => one.Span.Until > rename.At && !(one.Span.Until > next?.At), cancellation);
            return version is not null ? (rename.To, version.Was!)
                : next is not null ? await FollowAsync(next)
                : await Inner.StatAsync(rename.To, cancellation) is { IsFile: true } file ? (rename.To, file)
                : null;
        }
    }

    private IAsyncEnumerable<TrashedVersion> ListVersionsAsync(Scope scope, CancellationToken cancellation)
    {
        var paths = scope.Items?.Select(item => item.Path).ToHashSet();
        return records
            .Versions.OfStoreAsync(Facts.Uuid, scope, cancellation)
            .Where(one => one is { Was.IsFile: true, WasDamaged: false } && paths?.Contains(one.Path) != false);
    }
}
