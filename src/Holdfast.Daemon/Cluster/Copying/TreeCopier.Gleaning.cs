using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Copying;

// An incomplete copy has older files than its position says, so positions cannot tell which of two copies is better.
// Between such a copy and another one, only files go that are newer, or absent.
internal sealed partial class TreeCopier
{
    // The positions of other holders whose newer files this copy has.
    private readonly Dictionary<string, TreePosition> _gleaned = [];

    private bool IsIncomplete => _copy!.Missing.Count > 0 || IsOf(_copy.Position!, HeldCopy.Incomplete);

    private static bool IsOf(TreePosition position, string kind) =>
        position.Session.EndsWith(kind, StringComparison.Ordinal);

    // An update from a damaged copy would record the files that it has lost as deleted.
    private bool IsAhead(TreePosition other, TreePosition own) =>
        !IsOf(other, HeldCopy.Damaged)
        && !IsOf(other, HeldCopy.Incomplete)
        && (
            other.Session != own.Session.Replace(HeldCopy.Incomplete, "", StringComparison.Ordinal)
            || other.Generation > own.Generation
            || (other.Generation == own.Generation && IsIncomplete)
        );

    /// <returns>Why not everything was taken; null when it was.</returns>
    private async Task<string?> GleanAsync(
        string node,
        TreePosition other,
        CancellationToken waiting,
        CancellationToken cancellation
    )
    {
        var hasMore = IsOf(other, HeldCopy.Incomplete);
        if (IsOf(other, HeldCopy.Damaged) || !(hasMore || IsIncomplete) || _gleaned.GetValueOrDefault(node) == other)
            return null;
        using var turn = await _turn.EnterAsync(0, waiting);
        using var slot = await services.Slots.EnterAsync(Urgency(), waiting);
        var copy = _copy!;
        if (await FindNewerAsync(copy, OpenAsync, waiting) is { Count: > 0 } newer)
        {
            var content = CopyContent.Add(copy.Content ?? "", other.Session, other.Generation, isOrigin: false);
            services.Copies.Note(_copy = copy = copy with { HasMore = copy.HasMore || hasMore, Content = content });
            var run = await TakeAsync(copy, OpenAsync, newer, cancellation);
            services.Copies.Note(
                _copy = copy with { Bytes = copy.Bytes + run.Tally.BytesDone, Files = copy.Files + run.Tally.Creates }
            );
            services.Changed();
            if (run.State != RunState.Succeeded)
                return run.Message ?? "some files could not be copied";
        }
        _gleaned[node] = other;
        return null;

        ValueTask<IStore> OpenAsync(CancellationToken token) =>
            services.Network.OpenTreeAsync(node, _tree, null, token);
    }

    private async Task<List<ScopeItem>> FindNewerAsync(
        HeldCopy copy,
        Func<CancellationToken, ValueTask<IStore>> open,
        CancellationToken cancellation
    )
    {
        await using var source = await open(cancellation);
        return await SortedStreams
            .JoinAsync(
                services.Baselines.ReadAsync(await FindPairAsync(copy, cancellation), Scope.All, cancellation),
                source.ListAsync(ListRequest.Everything, cancellation),
                (row, entry) =>
                    CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory),
                cancellation
            )
            .Where(both => both.Right is { IsDirectory: false } file && !(both.Left?.Source.Mtime >= file.Mtime))
            .Select(both => new ScopeItem(both.Right!.Path, false))
            .ToListAsync(cancellation);
    }

    private async Task<SyncPair> FindPairAsync(HeldCopy copy, CancellationToken cancellation) =>
        (await services.Baselines.PairsAsync(copy.Rule, cancellation))
            .Last(one => one.Store == CopyRuns.NameOf(copy))
            .Pair;

    private Task<RunRecord> TakeAsync(
        HeldCopy copy,
        Func<CancellationToken, ValueTask<IStore>> open,
        List<ScopeItem> names,
        CancellationToken cancellation
    ) =>
        services.Runs.RunAsync(
            copy,
            Rule,
            $"{_tree.Share}@{NameOf(_tree.Node)}",
            open,
            Scope.Of(names),
            _ => { },
            (store, token) => services.Room.OfferAsync(copy, store, token),
            cancellation
        );
}
