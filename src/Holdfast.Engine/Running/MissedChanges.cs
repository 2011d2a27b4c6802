using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// What the runs of a job for one destination have left unsaved. The run that saves the last of it completes the
/// snapshot, although it does not scan the whole source. It is not stored: without it, that takes a full scan.
/// </summary>
public sealed class MissedChanges
{
    private const int MaxNames = 10_000;
    private List<MissedName> _names = [];

    // The snapshot that lacks nothing but the names; null if none is known.
    private (long Pair, long Number)? _snapshot;

    /// <summary>The last run, if all that it missed is known here.</summary>
    public string? Run { get; private set; }

    /// <summary>Returns the names that the watcher has reported for the next run; null for none.</summary>
    public Func<Scope?> FindPending { get; init; } = static () => null;

    /// <summary>Whether no name is left.</summary>
    public bool IsEmpty => _names.Count == 0;

    /// <summary>Forgets the names of earlier runs, after a full scan that succeeded. Those of that scan stay.</summary>
    public void ClearEarlier()
    {
        // Taking a known result of a full scan has replaced them already.
        if (Run is null)
            _names = [];
    }

    /// <summary>Adds the names that are repeated to the scope of a run.</summary>
    public Scope Widen(Scope scope) =>
        scope.Items is { } items && !IsEmpty
            ? Scope.Of(items.Concat(_names.Where(name => name.IsRepeated).Select(name => name.Item)))
            : scope;

    /// <summary>Whether a snapshot lacks nothing but the names.</summary>
    public bool Explains(SyncPair pair, Snapshot? snapshot) =>
        snapshot is { IsDoubtful: false } && (snapshot.IsComplete || _snapshot == (pair.Id, snapshot.Number));

    /// <summary>Takes the result of a run.</summary>
    /// <param name="run">Its id.</param>
    /// <param name="scanned">What it looked at.</param>
    /// <param name="missed">All that it did not save of that; null if this is unknown.</param>
    /// <returns>Whether the result is known here.</returns>
    public bool Take(string run, Scope scanned, IReadOnlyList<MissedName>? missed)
    {
        (_snapshot, Run) = (null, null);
        if (missed is null || _names.Count + missed.Count > MaxNames)
            return false;
        if (scanned.IsAll)
            _names.Clear();
        else if (!IsEmpty)
        {
            var items = scanned.Items!.ToHashSet();
            _names.RemoveAll(name =>
                items.Contains(name.Item)
                || name.Item.Path.AndAbove().Any(path => items.Contains(new ScopeItem(path, true)))
            );
        }
        _names = [.. _names.Union(missed)];
        Run = run;
        return true;
    }

    /// <summary>Records that a snapshot lacks nothing but the names.</summary>
    public void Explain(SyncPair pair, Snapshot snapshot) => _snapshot = (pair.Id, snapshot.Number);
}
