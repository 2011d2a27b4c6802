using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// A directory that is renamed again before the run for its first rename is under neither of the reported names.
/// A backup keeps it under the saved one until the watcher has reported where it is.
/// </summary>
internal static class MovingDirectories
{
    /// <summary>The directories that a plan takes for deleted, while one that was never saved has come and gone.</summary>
    public static async ValueTask<List<ScopeItem>> FindAsync(
        IStateDb state,
        RunRequest request,
        SyncPair pair,
        RunPlan plan,
        CancellationToken cancellation
    )
    {
        if (
            request
                is not { KeepsVersions: true, EmptiesSource: false, Claim: null, Missed: not null, Source: { } source }
            || request.Scope.Items?.Where(item => item.Deep).Select(item => item.Path).ToHashSet()
                is not { Count: > 1 } reported
            || request.IsBehind?.Invoke() != true
        )
            return [];
        var emptied = await plan.PendingAsync(cancellation)
            .Where(one => one is { Kind: OperationKind.Vacate, IsOfDirectory: false })
            .SelectMany(one => one.Path.Parent.AndAbove().Where(reported.Contains))
            .Distinct()
            .Where(IsGoneAsync)
            .ToListAsync(cancellation);
        return
            emptied.Count > 0
            && await reported.ToAsyncEnumerable().Where(IsGoneAsync).AnyAsync(IsUnsavedAsync, cancellation)
            ? emptied.ConvertAll(path => new ScopeItem(path, true))
            : [];

        async ValueTask<bool> IsGoneAsync(TreePath path, CancellationToken token) =>
            await source.LookAsync(path, token) is null;

        async ValueTask<bool> IsUnsavedAsync(TreePath path, CancellationToken token) =>
            !await state
                .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(path, false)]), token)
                .AnyAsync(row => row.Path == path && row.GoneAt == 0, token);
    }
}
