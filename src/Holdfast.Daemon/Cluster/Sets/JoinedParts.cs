using System.Runtime.CompilerServices;
using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>The parts of a share as one tree.</summary>
/// <param name="name">Its name.</param>
/// <param name="parts">All parts, in the order of their numbers; disposed with this.</param>
internal sealed class JoinedParts(string name, IReadOnlyList<IStore> parts) : MappedStore
{
    public override StoreFacts Facts { get; } = FactsOf(parts[0]) with { Name = name, IsPart = false };

    public override async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var listings = parts
            .Select(part => part.ListAsync(request, cancellation).GetAsyncEnumerator(cancellation))
            .ToArray();
        var next = new PriorityQueue<IAsyncEnumerator<Entry>, Entry>(Comparer<Entry>.Create(CanonicalOrder.Compare));
        try
        {
            foreach (var listing in listings)
                await AdvanceAsync(listing);
            for (Entry? last = null; next.TryDequeue(out var listing, out var entry); last = entry)
            {
                // Directories are in all parts.
                if (entry.Path != last?.Path)
                    yield return Shown(entry);
                await AdvanceAsync(listing);
            }
        }
        finally
        {
            foreach (var listing in listings)
                await listing.DisposeAsync();
        }

        async ValueTask AdvanceAsync(IAsyncEnumerator<Entry> listing)
        {
            if (await listing.MoveNextAsync())
                next.Enqueue(listing, listing.Current);
        }
    }

    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await LocateAsync(path, cancellation) is var (_, entry) ? Shown(entry) : null;

    public override async ValueTask DisposeAsync()
    {
        foreach (var part in parts)
            await part.DisposeAsync();
    }

    protected override async ValueTask<(IStore Store, Entry Entry)?> LocateAsync(
        TreePath path,
        CancellationToken cancellation
    )
    {
        var part = parts[PathParts.Of(path, parts.Count) - 1];
        return await part.StatAsync(path, cancellation) is { } entry ? (part, entry) : null;
    }

    // The numbers of files on different machines say nothing about each other.
    private static Entry Shown(Entry entry) => entry with { Links = 1, Inode = 0 };
}
