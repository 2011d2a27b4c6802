using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring.Status;

/// <summary>Says of disks that are used in turn which one is connected, and how old the copy on each is.</summary>
internal static class DiskText
{
    /// <summary>The text, such as <c>disk HOME (connected): copied 2 h ago; disk OFFICE: copied 6 days ago</c>.</summary>
    /// <param name="disks">The disks.</param>
    /// <param name="connected">The store that is there now; null when none is.</param>
    /// <param name="now">The time.</param>
    public static string Of(IReadOnlyList<KnownDisk> disks, StoreFacts? connected, DateTimeOffset now) => string.Join("; ", disks.Select(disk =>
        $"{Title(disk, disk.Store.Uuid == connected?.Uuid)}: {(disk.CopiedAt is { } copied ? $"copied {HumanFormat.Ago(copied, now)}" : "no complete copy yet")}"));

    // People know a disk without a label only by where it is.
    private static string Title(KnownDisk disk, bool isConnected) =>
        disk.Name == disk.Store.Label ? $"disk {disk.Name}{(isConnected ? " (connected)" : "")}"
        : isConnected ? "the connected disk"
        : $"the disk last used {HumanFormat.Utc(disk.Store.SeenAt)}";
}
