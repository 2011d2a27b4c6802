using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>How a store's room is judged.</summary>
internal static class DiskLevel
{
    private const double LowPercent = 5;
    private const double LowestPercent = 1;

    // Free space that varies around a threshold is not reported again and again.
    private const double Above = 0.5;

    /// <summary>The share, in percent, below which runs into a store are refused.</summary>
    public static double MinOf(HoldfastConfig config, string store) =>
        config
            .Jobs.Where(job => job.To.Contains(store))
            .Select(job => job.Guards.MinFreePercent)
            .DefaultIfEmpty(LowestPercent)
            .Max();

    /// <summary>What is free of bytes or of files, whichever is less, in percent.</summary>
    public static double FreePercent(Capacity room) =>
        Math.Min(
            Share(room.FreeBytes, room.TotalBytes),
            room.TotalFiles > 0 ? Share(room.FreeFiles, room.TotalFiles) : 100
        );

    /// <summary>Null when there is enough room. It becomes better only when there is clearly more room than its threshold.</summary>
    /// <param name="room">The room there is.</param>
    /// <param name="least">The share below which runs are refused.</param>
    /// <param name="before">How it was; null when that is not known.</param>
    public static Severity? Of(Capacity room, double least, Severity? before = null)
    {
        var free = FreePercent(room);
        if (free < least + (before == Severity.Error ? Above : 0))
            return Severity.Error;
        return free < LowPercent + (before is null ? 0 : Above) ? Severity.Warning : null;
    }

    /// <summary>The room in words.</summary>
    public static string Text(Capacity room)
    {
        var files =
            room.TotalFiles > 0
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $", {HumanFormat.Count(room.FreeFiles)} inodes free ({Share(room.FreeFiles, room.TotalFiles):0.#} %)"
                )
                : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{HumanFormat.Bytes(room.FreeBytes)} of {HumanFormat.Bytes(room.TotalBytes)} free ({Share(room.FreeBytes, room.TotalBytes):0.#} %){files}"
        );
    }

    private static double Share(long part, long whole) => whole <= 0 ? 100 : 100.0 * part / whole;
}
