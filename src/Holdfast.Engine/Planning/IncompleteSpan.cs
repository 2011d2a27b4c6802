using Holdfast.Engine.Model;

namespace Holdfast.Engine.Planning;

/// <summary>The time in which an incomplete snapshot was the newest one, in seconds since 1970.</summary>
/// <param name="From">Its first second.</param>
/// <param name="Until">The second after its last one.</param>
/// <param name="LastComplete">The last second of the complete snapshot before it.</param>
public readonly record struct IncompleteSpan(long From, long Until, long LastComplete)
{
    /// <summary>Whether a second is in it.</summary>
    public bool Contains(long second) => From <= second && second < Until;

    /// <summary>Finds the spans in the snapshots of a job, which are given with the newest first.</summary>
    public static List<IncompleteSpan> Find(IReadOnlyList<Snapshot> snapshots)
    {
        var spans = new List<IncompleteSpan>();
        long? complete = null;
        for (var i = snapshots.Count - 1; i >= 0; i--)
        {
            var until =
                i == 0 ? long.MaxValue : (snapshots[i - 1].Gap?.Time ?? snapshots[i - 1].Time).ToUnixTimeSeconds();
            if (snapshots[i].IsComplete)
                complete = snapshots[i].IsExpired ? null : until - 1;
            else if (complete is { } last)
                spans.Add(new IncompleteSpan(snapshots[i].Time.ToUnixTimeSeconds(), until, last));
        }
        return spans;
    }
}
