using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>Pins of a job in parts. Each part has its own snapshots, and a moment needs one of each.</summary>
/// <param name="state">The records of all parts.</param>
/// <param name="storeUuid">The marker of the destination.</param>
internal sealed class PartPins(IStateDb state, string storeUuid)
{
    /// <summary>Pins the snapshots that a restore of a moment reads, or removes their pins.</summary>
    /// <returns>A note about pins that stay; null for none.</returns>
    /// <exception cref="RestoreException">No part has such a snapshot.</exception>
    public async Task<string?> SetAsync(Moment moment, bool isPinned, CancellationToken cancellation)
    {
        var (chosen, others) = (new List<Span>(), new List<Span>());
        foreach (var copy in await state.Versions.CopiesToAsync(storeUuid, cancellation))
        {
            var number = (await moment.FindAsync(state, copy.Pair, cancellation))?.Snapshot.Number;
            var until = DateTimeOffset.MaxValue;
            foreach (
                var snapshot in await state.Snapshots.ListAsync(copy.Pair, long.MaxValue, int.MaxValue, cancellation)
            )
            {
                if (snapshot.Number == number)
                    chosen.Add(new Span(copy.Pair, snapshot, until));
                else if (snapshot.IsPinned)
                    others.Add(new Span(copy.Pair, snapshot, until));
                until = snapshot.Time;
            }
        }
        if (chosen.Count == 0)
            throw new RestoreException("that snapshot is no longer kept; see: holdfast snapshots");
        // A part that did not change has one snapshot for several moments.
        var shared = isPinned ? [] : chosen.FindAll(one => one.Snapshot.IsPinned && others.Exists(one.Overlaps));
        if (shared.Count == chosen.Count(one => one.Snapshot.IsPinned))
            shared.RemoveAll(one => one.Pair.Job == moment.Snapshot?.Job);
        foreach (var one in chosen.Except(shared))
            await state.Snapshots.PinAsync(one.Pair, one.Snapshot.Number, isPinned, cancellation);
        var runs = string.Join(", ", shared.Select(one => one.Snapshot.Run));
        return shared.Count == 0
            ? null
            : $"Still pinned, because other pins may need them: {HumanFormat.Of(shared.Count, "snapshot")} of parts ({runs})";
    }

    /// <summary>Releases the versions that are held because pins may have been lost.</summary>
    public async Task<string?> ConfirmAsync(CancellationToken cancellation)
    {
        foreach (var copy in await state.Versions.CopiesToAsync(storeUuid, cancellation))
            await state.Snapshots.ConfirmPinsAsync(copy.Pair, cancellation);
        return null;
    }

    /// <summary>A snapshot of a part, until the next one.</summary>
    private sealed record Span(SyncPair Pair, Snapshot Snapshot, DateTimeOffset Until)
    {
        public bool Overlaps(Span other) =>
            other.Pair != Pair && other.Snapshot.Time < Until && Snapshot.Time < other.Until;
    }
}
