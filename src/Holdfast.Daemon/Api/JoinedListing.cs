using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api;

/// <summary>
/// Lists a directory from the records of all jobs that save it. One job can have its store alone, and another in a list.
/// </summary>
/// <param name="where">The name of the directory in the listing.</param>
/// <param name="own">What a limited account may see; null for everything.</param>
internal sealed class JoinedListing(StorePath where, ReadLimit? own) : IAsyncDisposable
{
    private readonly List<(StorePath Name, IStateDb State, RecordedTree Tree)> _trees = [];
    private readonly List<IAsyncDisposable> _opened = [];

    /// <summary>Opens the records of some names of the directory.</summary>
    /// <exception cref="RestoreException">None of them has a snapshot of that time.</exception>
    public async Task OpenAsync(
        ApiContext parts,
        IReadOnlyList<StorePath> names,
        Moment? moment,
        CancellationToken cancellation
    )
    {
        foreach (var name in names)
        {
            var records = await parts.Records.OpenAsync(name.Store, cancellation);
            var returned = moment is null ? parts.Services.ReturnedTo(name.Store) : null;
            _opened.AddRange(returned is null ? [records] : [records, returned]);
            var tree = new RecordedTree(records.State, name.Store, moment ?? Moment.Latest, returned);
            try
            {
                if (names.Count == 1 || await tree.PartsAsync(cancellation) is [_, ..])
                    _trees.Add((name, records.State, tree));
            }
            catch (RestoreException) when (_trees.Count > 0 || name != names[^1])
            {
                // These jobs began later than the others.
            }
        }
    }

    /// <summary>See <see cref="RecordedTree.ListAsync"/>.</summary>
    public IAsyncEnumerable<ListedEntry> ListAsync(bool withDeleted, byte[]? after, CancellationToken cancellation) =>
        _trees
            .Select(one =>
                ListAsync(one.Name, one.State, one.Tree, withDeleted || _trees.Count > 1, after, cancellation)
            )
            .DefaultIfEmpty(AsyncEnumerable.Empty<ListedEntry>())
            .Aggregate(
                (all, more) =>
                    SortedStreams
                        .JoinAsync(
                            all,
                            more,
                            (left, right) => left.Entry.Key.AsSpan().SequenceCompareTo(right.Entry.Key),
                            cancellation
                        )
                        .Select(both =>
                            RecordedTree.Choose([
                                .. new[] { both.Left, both.Right }
                                    .OfType<ListedEntry>()
                                    .OrderByDescending(one => one.Copy.Latest),
                            ])
                        )
            )
            .Where(listed => withDeleted || listed.Entry.DeletedAt == 0);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var one in _opened)
            await one.DisposeAsync();
    }

    private static byte[] PrefixOf(StorePath directory) => CanonicalOrder.Key(directory.Path, isDirectory: true);

    private IAsyncEnumerable<ListedEntry> ListAsync(
        StorePath name,
        IStateDb state,
        RecordedTree tree,
        bool withDeleted,
        byte[]? after,
        CancellationToken cancellation
    )
    {
        if (name != where && after is not null && after.AsSpan().StartsWith(PrefixOf(where)))
            after = [.. PrefixOf(name), .. after.AsSpan(PrefixOf(where).Length)];
        var limit = own?.For(name.Store);
        return tree.ListAsync(name.Path, withDeleted, after, cancellation)
            .Where(
                async (one, token) =>
                    own is null || (limit is not null && await limit.ShowsAsync(state, one.Entry.Path, token))
            )
            .Select(one =>
                name == where
                    ? one
                    : one with
                    {
                        Entry = one.Entry with { Path = where.Path.Child(one.Entry.Path.Name) },
                        CopyPath = one.Entry.Path,
                    }
            );
    }
}
