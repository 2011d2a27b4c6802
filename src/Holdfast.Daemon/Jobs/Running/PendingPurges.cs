using Holdfast.Adapters.Programs;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Keeps a finding open for each path that a purge could not reach on a disk, until that disk no longer has it.
/// The subject of the finding lists the markers of the disks.
/// </summary>
internal sealed class PendingPurges(IStateDb state, string store, TimeProvider time)
{
    /// <summary>Code of the findings.</summary>
    public const string Code = "purge-pending";

    /// <summary>A sentence about what some disks still have; null for none.</summary>
    public static string? Describe(IEnumerable<(TreePath Path, KnownDisk Disk)> left) =>
        left.GroupBy(one => one.Disk.Name, one => one.Path).ToList() is { Count: > 0 } disks
            ? string.Join(
                ". ",
                disks.Select(disk =>
                    $"Disk {disk.Key} is not connected and still has {string.Join(", ", disk)}: connect it and purge again"
                )
            )
            : null;

    /// <summary>Adds paths that stay on absent disks, and closes the findings of those that are gone.</summary>
    public async Task UpdateAsync(IEnumerable<(TreePath Path, KnownDisk Disk)> added, CancellationToken cancellation)
    {
        var disks = await state.Stores.DisksAsync(store, cancellation);
        var open =
            from one in await state.Findings.OpenAsync(RecordEditor.Purge, int.MaxValue, cancellation)
            where one.Finding.Store == store
            from disk in disks
            where one.Finding.Subject!.Split(' ').Contains(disk.Store.Uuid)
            select (one.Finding.Path, Disk: disk);
        var findings = new List<Finding>();
        foreach (var path in open.Concat(added).GroupBy(one => one.Path, one => one.Disk))
        {
            var left = await StoreDisks.WithPathAsync(
                state,
                path.DistinctBy(disk => disk.Store.Uuid),
                path.Key,
                cancellation
            );
            if (left.Count == 0)
                continue;
            var message = $"not purged yet from {string.Join(", ", left.Select(disk => $"disk {disk.Name}"))}";
            var advice = $"connect the disk and run: holdfast purge {ShellWord.Of($"{store}:{path.Key}")}";
            findings.Add(
                new Finding(Code, Severity.Warning, path.Key, message, advice)
                {
                    Store = store,
                    Subject = string.Join(' ', left.Select(disk => disk.Store.Uuid)),
                }
            );
        }
        await state.Findings.ReplaceAsync(
            RecordEditor.Purge,
            store,
            Scope.All,
            findings,
            time.GetUtcNow(),
            cancellation
        );
    }
}
