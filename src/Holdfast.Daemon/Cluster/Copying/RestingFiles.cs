using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Copying;

/// <summary>
/// Chooses the files of a copy on a server that are stored whole again, so that other programs find their newest
/// content: those that no longer change.
/// </summary>
internal sealed class RestingFiles(TimeProvider time)
{
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(10);

    private readonly Dictionary<TreePath, long> _rewritten = [];
    private HashSet<(TreePath Path, long Modified)> _seen = [];
    private long _looked = time.GetTimestamp();
    private bool _mayHaveDeltas = true;
    private bool _mayComeToRest = true;

    /// <summary>Whether the copy is to be asked for its files with deltas, which costs requests.</summary>
    public bool IsLookDue(bool isOriginGone) =>
        isOriginGone ? _mayHaveDeltas : _mayComeToRest && time.GetElapsedTime(_looked) >= Rest;

    /// <summary>Notes an update that has replaced files.</summary>
    public void Replaced() => _mayHaveDeltas = _mayComeToRest = true;

    /// <summary>Rewrites the files that are as they were at the last look, or all if their origin is gone.</summary>
    public async Task LookAsync(IReadOnlyList<Entry> withDeltas, bool isOriginGone, Func<List<Entry>, Task> rewrite)
    {
        // A file that rests between small changes would cost its whole size for each.
        var affordable = withDeltas
            .Where(file => isOriginGone || file.Size >= 2 * _rewritten.GetValueOrDefault(file.Path))
            .ToList();
        var due = affordable.FindAll(file => isOriginGone || _seen.Contains((file.Path, file.Mtime)));
        (_seen, _looked) = ([.. affordable.Select(file => (file.Path, file.Mtime))], time.GetTimestamp());
        if (due.Count > 0)
            await rewrite(due);
        foreach (var file in due)
            _rewritten[file.Path] = file.Size;
        (_mayHaveDeltas, _mayComeToRest) = (withDeltas.Count > due.Count, affordable.Count > due.Count);
    }
}
