using Holdfast.Adapters.Stores;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Estimates the room in a store that does not report it, from what the store has refused.</summary>
internal sealed class QuotaEstimate(Repository repository)
{
    /// <summary>The bytes that new contents may take; null if there is no estimate.</summary>
    public long? Room =>
        repository.NotedList(Notes.Quota) is [var quota, _]
            ? IObjectStore.RoomForBulk(new Capacity(Math.Max(quota, 1), quota - Used, 0, 0))
            : null;

    /// <summary>How long ago the store refused something; null if there is no estimate.</summary>
    public TimeSpan? Age =>
        repository.NotedList(Notes.Quota) is [_, var time]
            ? TimeSpan.FromSeconds(Math.Abs(repository.Now - time))
            : null;

    private long Used => repository.Index.ListEnds().Values.Sum();

    /// <summary>Takes half of a refused pack to be free. If that is too much, the next refusal is of a smaller one.</summary>
    public void Learn(long refused) => repository.NoteList(Notes.Quota, [Used + (refused / 2), repository.Now]);

    /// <summary>Forgets the estimate.</summary>
    public void Forget() => repository.NoteList(Notes.Quota, [0]);
}
