using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster;

/// <summary>Shows what a tree has of its shared store, for reading alone.</summary>
/// <param name="inner">The store; disposed with this one.</param>
/// <param name="part">The part of the share.</param>
/// <param name="filters">What is shared.</param>
internal sealed class TreeStore(IStore inner, SharePart part, FilterSet filters) : ReadOnlyWrapper(inner)
{
    /// <inheritdoc/>
    public override StoreFacts Facts { get; } = inner.Facts with { IsPart = inner.Facts.IsPart || part.Count > 1 };

    /// <summary>Which paths it has, besides the filters; null for all.</summary>
    public Func<TreePath, bool>? Selects { get; init; }

    /// <summary>Whether listings leave out directories without files.</summary>
    public bool HidesEmptyDirectories { get; init; }

    /// <summary>Hides some paths of a store.</summary>
    public static IStore Without(IStore store, IReadOnlySet<TreePath> hidden) =>
        hidden.Count == 0 ? store : new TreeStore(store, new SharePart(1, 1), FilterSet.Empty) { Selects = path => !hidden.Contains(path) };

    /// <inheritdoc/>
    public override async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Nothing below an excluded directory is listed, unless the reader has filters of its own.
        var isFiltered = request.Filters.Rules.Count == 0;
        var above = new List<Entry>();
        await foreach (var entry in Inner.ListAsync(isFiltered ? request with { Filters = filters } : request, cancellation))
        {
            if (!(isFiltered && Selects is null ? PathParts.Has(part, entry) : Has(entry))) continue;
            above.RemoveAll(directory => !entry.Path.IsBelow(directory.Path));
            above.Add(entry);
            // A directory is held back until something is found in it.
            if (HidesEmptyDirectories && entry is { IsDirectory: true, Path.IsRoot: false, Unlisted: null }) continue;
            foreach (var found in above) yield return found;
            above.Clear();
        }
    }

    /// <inheritdoc/>
    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        await Inner.StatAsync(path, cancellation) is { } entry && Has(entry) ? entry : null;

    /// <inheritdoc/>
    public override ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        Has(expected) ? Inner.OpenReadAsync(expected, cancellation) : throw new StoreException(Facts.Name, expected.Path, StoreFault.NotFound, "it does not belong to what is shared here");

    private bool Has(Entry entry) => PathParts.Has(part, entry) && Selects?.Invoke(entry.Path) != false
        && filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included;
}
