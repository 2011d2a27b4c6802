using System.Globalization;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Engine.Cluster;

/// <summary>Decides which set a job distributes.</summary>
public static class SetRules
{
    /// <summary>A set without this many bytes is too small to judge by its size.</summary>
    private const long FewBytes = 1_000_000;

    /// <summary>Ages that differ by less may be those of one moment.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    /// <summary>What a job distributes now.</summary>
    /// <param name="known">All that is known of sets.</param>
    /// <param name="job">Name of the job.</param>
    /// <param name="share">Name of its share.</param>
    public static SetDelivery DeliveryOf(SetOverview known, string job, string share)
    {
        ArgumentNullException.ThrowIfNull(known);
        return known.Deliveries.FirstOrDefault(one => one.Job == job && one.Share == share) ?? new SetDelivery { Job = job, Share = share };
    }

    /// <summary>Finds the set that is to replace the one which a job distributes now.</summary>
    /// <param name="sets">What nodes have.</param>
    /// <param name="delivery">What is distributed now.</param>
    /// <param name="quiet">How long nothing must have changed in a complete set.</param>
    /// <param name="marker">Name of the file that is written last; null for any.</param>
    /// <returns>The set; null when the present one stays.</returns>
    public static KnownSet? FindNewer(IReadOnlyList<KnownSet> sets, SetDelivery delivery, TimeSpan quiet, string? marker)
    {
        ArgumentNullException.ThrowIfNull(sets);
        ArgumentNullException.ThrowIfNull(delivery);
        var complete = sets.Where(set => set.Report.Share == delivery.Share && set.Silence < Patience.Present && IsComplete(set.Report, quiet, marker)).OrderBy(set => set.Report.Age).ThenBy(set => set.Node.Id, StringComparer.Ordinal);
        if (complete.FirstOrDefault() is not { } newest || newest.Report.Set!.Id == delivery.Set?.Id) return null;
        if (delivery.Set is null || newest.Report.Age + Tolerance < delivery.Age) return newest;
        // Files with earlier dates were put there, or some were removed.
        if (newest.Node.Id == delivery.Origin) return newest;
        // Nobody can copy the present one any more.
        var origin = sets.FirstOrDefault(set => set.Node.Id == delivery.Origin);
        return delivery.From.Count == 0 && (origin is null || origin.Silence > Patience.Lost) ? newest : null;
    }

    /// <summary>The age of the set that is distributed, or of the newest files while none is, if that is above a limit.</summary>
    /// <param name="sets">What nodes have.</param>
    /// <param name="delivery">What is distributed now.</param>
    /// <param name="limit">How old a set may get; null for any age.</param>
    /// <returns>The age; null when it is within the limit, or there are no files.</returns>
    public static TimeSpan? FindStaleAge(IReadOnlyList<KnownSet> sets, SetDelivery delivery, TimeSpan? limit)
    {
        ArgumentNullException.ThrowIfNull(sets);
        ArgumentNullException.ThrowIfNull(delivery);
        var age = delivery.Set is not null ? delivery.Age : sets.Where(set => set.Report.Share == delivery.Share && set.Report.Set is { Files: > 0 }).Min(set => (TimeSpan?)set.Report.Age);
        return age > limit ? age : null;
    }

    /// <summary>Why a share has no complete set; null when it has one.</summary>
    public static string? Explain(SetReport report, TimeSpan quiet, string? marker)
    {
        ArgumentNullException.ThrowIfNull(report);
        if (report.Set is not { } set) return report.Problem ?? "its files are not known yet";
        if (set.Files == 0) return report.IsChanging ? "files are being written" : "it is empty";
        if (report.IsChanging) return "files are being written";
        if (report.Quiet < quiet) return $"files changed {HumanFormat.Time(report.Quiet)} ago";
        if (report.IsBeingChecked) return "its files are being checked";
        return marker is null || NameOf(set.Newest) == marker ? null : $"its newest file is {set.Newest}, not {marker}";
    }

    /// <summary>Whether a share may soon have another complete set than the one that is distributed.</summary>
    public static bool IsComing(KnownSet set, SetDelivery delivery, TimeSpan quiet)
    {
        ArgumentNullException.ThrowIfNull(set);
        ArgumentNullException.ThrowIfNull(delivery);
        if (set.Report.Share != delivery.Share || set.Silence >= Patience.Present) return false;
        return set.Report.IsChanging || set.Report.IsBeingChecked || set.Report.Export is { IsRunning: true } || set.Report is { Set.Files: > 0 } report && report.Set.Id != delivery.Set?.Id && report.Quiet < quiet;
    }

    /// <summary>Compares a set with the one before it.</summary>
    /// <param name="before">The set before.</param>
    /// <param name="after">The new one.</param>
    /// <param name="limit">How much smaller a set may be without approval. Its number of files only counts without a percentage: sets often have few files.</param>
    /// <returns>Why the new one needs approval; null when it does not.</returns>
    public static string? FindLoss(FileSet before, FileSet after, MassLimit limit)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
        ArgumentNullException.ThrowIfNull(limit);
        if (limit.IsNone) return null;
        var missing = before.Files - after.Files;
        var allowed = limit.Percent is { } percent ? before.Files * percent / 100 : limit.Files ?? 0;
        if (missing > allowed) return $"the new set has {HumanFormat.Of(after.Files, "file")}, and the one before had {HumanFormat.Count(before.Files)}";
        if (limit.Percent is { } share && before.Bytes >= FewBytes && after.Bytes < before.Bytes * (100 - share) / 100)
            return string.Create(CultureInfo.InvariantCulture, $"the new set has {HumanFormat.Bytes(after.Bytes)}, and the one before had {HumanFormat.Bytes(before.Bytes)} (limit {share:0.##} %)");
        // One file of many that lost its content hardly changes the size of the set.
        var sizes = after.Names.ToDictionary(file => file.Path, file => file.Size, StringComparer.Ordinal);
        var shrunk = before.Names.FirstOrDefault(file => file.Size >= FewBytes && sizes.TryGetValue(file.Path, out var size) && size < file.Size / 2);
        return shrunk is null ? null : $"{shrunk.Path} has {HumanFormat.Bytes(sizes[shrunk.Path])} in the new set, and had {HumanFormat.Bytes(shrunk.Size)}";
    }

    private static bool IsComplete(SetReport report, TimeSpan quiet, string? marker) => Explain(report, quiet, marker) is null;

    private static string? NameOf(string? path) => path?[(path.LastIndexOf('/') + 1)..];
}
