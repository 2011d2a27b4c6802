using System.Globalization;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Guarding;

/// <summary>
/// Judges whether somebody else writes to a store too. Two machines that mirror or back up into one place take each other's files for
/// changes, and what one of them has is then stored nowhere.
/// </summary>
/// <remarks>
/// A state may write if it made the last run, if it was told to take over, or if it has never written there and the
/// last run was of this machine and source. What it has only read from the store counts for none of these.
/// </remarks>
public static class WriterGuard
{
    /// <summary>The reason not to change the store, or null.</summary>
    /// <param name="store">The store.</param>
    /// <param name="last">Who changed it last; null when that cannot be read.</param>
    /// <param name="known">What the state knows of that.</param>
    /// <param name="self">Who we are.</param>
    /// <param name="source">Where what we carry comes from.</param>
    /// <param name="tops">Its top directories, if it is local.</param>
    public static Refusal? Check(StoreFacts store, WriterRecord? last, KnownWriter known, Installation self, string source, IReadOnlyList<SourceTop>? tops = null)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(self);
        if (known.Run || known.TakesOver) return null;
        var isThisMachine = last?.Installation.Machine == self.Machine;
        if (isThisMachine && known.IsResumed) return null;
        // The state of this very machine was lost.
        if (isThisMachine && !known.Store && last!.Sources.Contains(source, StringComparer.Ordinal))
        {
            // A machine whose /etc was restored has the id of the original. A container can be a new system at each start.
            if (last.Installation.IsSameSystem(self) || tops is null or [] || last.Tops is [] || tops.Intersect(last.Tops).Any()) return null;
            isThisMachine = false;
        }
        return new Refusal(RunReasons.OtherWriter, $"{store.Name}: {Cause(last, isThisMachine)}. Use a separate {store.WritersDifferBy} for each, or take over with: holdfast stores take-over {store.Name}", false);
    }

    /// <summary>The reason not to change a store whose files are divided differently, or null. Records of parts would no longer fit the files.</summary>
    /// <param name="store">The store.</param>
    /// <param name="division">How the run divides it; null for a run that changes all of it.</param>
    public static Refusal? CheckDivision(StoreFacts store, StoreDivision? division)
    {
        ArgumentNullException.ThrowIfNull(store);
        // A new store is divided by the first run that changes it.
        if (store.Division == division || (store.Division is null && store.MarkerIsNew)) return null;
        var remedy = store.Division is null ? "" : string.Create(CultureInfo.InvariantCulture, $"use job '{store.Division.Job}' with 'parts: {store.Division.Parts}', or ");
        return new Refusal(RunReasons.Parts, $"{store.Name}: {Describe(store.Division)}, but this run would change it {(division is null ? "as a whole" : string.Create(CultureInfo.InvariantCulture, $"in {division.Parts} parts"))}; {remedy}rename its directory .holdfast: files that are equal are then not copied again, but earlier versions are only in that directory", false);
    }

    private static string Describe(StoreDivision? division) =>
        division is null ? "it is written as a whole" : string.Create(CultureInfo.InvariantCulture, $"job '{division.Job}' writes it in {division.Parts} parts");

    private static string Cause(WriterRecord? last, bool isThisMachine)
    {
        if (last is null) return "its writer record cannot be read: .holdfast/writers/last.json is damaged, or was written by a newer Holdfast";
        var run = $"run {last.Run} from {string.Join(", ", last.Sources.Take(3))}";
        return isThisMachine ? $"another installation on this machine also writes to it, or this state is an old copy: {run} is unknown here" : $"another machine, {last.Installation.Host}, also writes to it ({run})";
    }
}
