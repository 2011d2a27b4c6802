using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>A repository that was opened without its format and password, and so shows its own files.</summary>
public static class UnopenedRepository
{
    /// <summary>Whether the top of a store has the files of a repository.</summary>
    public static async ValueTask<bool> IsAtAsync(IStore store, CancellationToken cancellation) =>
        !store.Facts.IsRepository
        && await store.StatAsync(TreePath.From("config"), cancellation) is { IsFile: true }
        && await store.StatAsync(TreePath.From("keys"), cancellation) is { IsDirectory: true }
        && await store.StatAsync(TreePath.From("snapshots"), cancellation) is { IsDirectory: true };

    /// <summary>Whether a store is one, and no copy of one that a job has made.</summary>
    public static async ValueTask<bool> IsAsync(IStore store, CancellationToken cancellation) =>
        !StoreFacts.IsMarker(store.Facts.Uuid) && await IsAtAsync(store, cancellation);

    /// <summary>Refuses a run that would put readable files into one. A copy of a repository may continue.</summary>
    internal static async ValueTask<Refusal?> CheckAsync(RunRequest request, CancellationToken cancellation)
    {
        if (
            request is not { IsOfJob: true, Source: { } source, Destination: var store }
            || request.Before.Find(store.Facts) is { IsMarked: true, IsForgotten: false }
            || !await IsAtAsync(store, cancellation)
            || await IsAtAsync(source, cancellation)
        )
            return null;
        var message =
            $"{store.Facts.Name}: {store.Facts.Location} is a repository in restic's format, and nothing was written: "
            + "add 'format: restic' and its 'password' to the store, or choose another place";
        return new Refusal(RunReasons.OtherStore, message, false);
    }
}
