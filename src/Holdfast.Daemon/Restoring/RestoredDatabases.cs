using Holdfast.Adapters;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Stores;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Checks restored SQLite databases that were saved as ordinary files, whose parts can be of different times.</summary>
internal static class RestoredDatabases
{
    private const int BufferSize = 1 << 20;

    /// <summary>Names those that are damaged or cannot be checked. None of their files is changed.</summary>
    /// <param name="paths">Restored files that may be databases.</param>
    /// <param name="to">The store that has them.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<List<Finding>> CheckAsync(
        IReadOnlyList<TreePath> paths,
        IStore to,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        if (paths.Count == 0)
            return [];
        if (to.GetCapability<IPrivilegeStore>() is null)
            return await paths
                .ToAsyncEnumerable()
                .Where(new StaleLogs(to).HasDatabaseAsync)
                .Take(1)
                .Select(path => Unchecked(path, "databases are only checked on this machine"))
                .ToListAsync(cancellation);
        using var scratch = ScratchDirectory.Make();
        using var captures = new DatabaseCaptures([.. CurrentProgram.Words(), CaptureProgram.Word], scratch.Path, time);
        var settings = new StoreSettings
        {
            Name = to.Facts.Name,
            Kind = "local",
            Path = to.Facts.Location,
            Mounts = MountRule.Include,
            Databases = captures,
        };
        await using var store = await StoreCatalog.OpenAsync(settings, time, cancellation);
        var findings = new List<Finding>();
        foreach (var path in paths.TakeWhile(_ => findings.Count < SnapshotRestore.MaxLeft))
        {
            try
            {
                if (await store.StatAsync(path, cancellation) is { IsFile: true } file)
                    await CheckAsync(store, file, cancellation);
            }
            catch (StoreException e)
            {
                findings.Add(e.IsMalformed ? Damaged(path) : Unchecked(path, e.InnerException?.Message ?? e.Cause));
            }
        }
        return findings;
    }

    private static async Task CheckAsync(IStore store, Entry file, CancellationToken cancellation)
    {
        if (!file.IsSizeUnknown)
        {
            await store.GetCapability<IFormatCheckingStore>()!.CheckFormatAsync(file, _ => new([]), cancellation);
            return;
        }
        // One with a log is checked while it is read.
        await using var reader = await store.OpenReadAsync(file, cancellation);
        var buffer = new byte[BufferSize];
        while (!(await reader.ReadAsync(buffer, cancellation)).IsEnd) { }
    }

    private static Finding Damaged(TreePath path) =>
        new(
            Finding.DamagedDatabase,
            Severity.Warning,
            path,
            "the restored database is damaged; it was saved as an ordinary file, perhaps while it was in use",
            "'holdfast versions' lists other versions; move it away with its log, and restore one of them"
        );

    private static Finding Unchecked(TreePath path, string cause) =>
        new(
            SnapshotFindings.Note,
            Severity.Info,
            path,
            $"a database that was saved as an ordinary file while it was in use can be damaged, and this one was not checked: {cause}",
            "check it with SQLite's integrity_check"
        );
}
