namespace Holdfast.Adapters.Networking;

/// <summary>Remembers for a moment what programs have answered: each question starts a process, and stores are opened several times for one update.</summary>
/// <param name="time">The clock.</param>
internal sealed class RecentAnswers(TimeProvider time)
{
    /// <summary>How long a change may go unnoticed.</summary>
    internal static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (Task<string> Answer, long Asked)> _known = new(StringComparer.Ordinal);

    /// <summary>Returns a recent answer to a question, or asks it.</summary>
    public Task<string> GetAsync(string question, Func<Task<string>> ask)
    {
        lock (_gate)
        {
            foreach (var (old, _) in _known.Where(known => time.GetElapsedTime(known.Value.Asked) >= Lifetime).ToArray()) _known.Remove(old);
            if (!_known.TryGetValue(question, out var recent)) _known[question] = recent = (Task.Run(ask), time.GetTimestamp());
            return recent.Answer;
        }
    }
}
