using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Verifies a backup against its catalog, without configuration, state and source. It changes nothing.</summary>
internal static class VerifyBackupHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        await using var store = await call.Services.CheckedStores.OpenAsync(
            StoreLocation.Backup,
            writable: false,
            cancellation
        );
        var repository = store.GetCapability<IRepository>() is { } own
            ? await own.CheckAsync(_ => call.Has("read"), new RunProgress(), cancellation)
            : null;
        // Reading the record takes as long as reading all data, and only damage needs it to name the files.
        if (repository is { IsIntact: true, Snapshots: > 0 and var count })
        {
            var snapshots = HumanFormat.Of(count, "snapshot");
            await call.Sink.OutputAsync(
                call.Has("read")
                    ? $"Read all data of {snapshots}: everything has its recorded hash"
                    : $"Found all data of {snapshots}; --read also compares its content",
                cancellation
            );
            return ExitCode.Done;
        }
        var isIntact = await BackupCall.ReadAsync(call, store, cancellation);
        var exit = await CheckRecordedAsync(call, store, repository?.Damage ?? [], cancellation);
        return exit == ExitCode.Done && !isIntact ? ExitCode.Failed : exit;
    }

    private static async Task<ExitCode> CheckRecordedAsync(
        CommandCall call,
        IStore store,
        IReadOnlyList<Finding> damaged,
        CancellationToken cancellation
    )
    {
        var removed = await RemovedAsync(call, store, null, cancellation);
        if (
            removed is { } exit
            && await call.Services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation) is []
        )
            return exit;
        return RunHandler.Worse(
            RunHandler.Worse(removed ?? ExitCode.Done, await CheckCatalogsAsync(call, store, cancellation)),
            await CheckAsync(call, call.Services.State, store, "", damaged, cancellation)
        );
    }

    /// <summary>Verifies the copies of removed directories, each against its own catalog.</summary>
    /// <returns>Null if the store has none with a catalog.</returns>
    public static async Task<ExitCode?> RemovedAsync(
        CommandCall call,
        IStore store,
        Func<TreePath, RemovedRecords, Task>? damaged,
        CancellationToken cancellation
    )
    {
        ExitCode? worst = null;
        foreach (var copy in await RemovedCopies.ListAsync(store, cancellation))
        {
            var name = $"{store.Facts.Name}:{copy}: ";
            await using var records = await RemovedRecords.ReadAsync(store, copy, call.Services.Time, cancellation);
            if (records is null)
                await call.Sink.OutputAsync($"{name}it has no catalog of its own", cancellation);
            else if (records.Findings.Count > 0)
            {
                await call.Sink.ErrorAsync($"{name}its catalog is damaged, so it cannot be verified", cancellation);
                worst = ExitCode.Failed;
            }
            else if (await CheckAsync(call, records.State, store, name, [], cancellation) == ExitCode.Done)
                worst ??= ExitCode.Done;
            else
            {
                worst = ExitCode.Failed;
                if (damaged is not null)
                    await damaged(copy, records);
            }
        }
        return worst;
    }

    private static async Task<ExitCode> CheckCatalogsAsync(
        CommandCall call,
        IStore store,
        CancellationToken cancellation
    )
    {
        var (keeper, exit) = (new CatalogKeeper(call.Services.State, call.Services.Time), ExitCode.Done);
        foreach (var copy in await call.Services.State.Versions.CopiesToAsync(store.Facts.Uuid, cancellation))
        {
            if (
                await keeper.FindDamageAsync(copy.Pair, store, isRead: true, cancellation, isJustRead: true)
                is not { } damage
            )
                continue;
            await call.Sink.ErrorAsync(
                $"{damage}; 'holdfast verify --read' with the configuration of {copy.Pair.Job} writes the catalog again",
                cancellation
            );
            exit = ExitCode.Failed;
        }
        return exit;
    }

    private static async Task<ExitCode> CheckAsync(
        CommandCall call,
        IStateDb state,
        IStore store,
        string heading,
        IReadOnlyList<Finding> damaged,
        CancellationToken cancellation
    )
    {
        var copies = await state.Versions.CopiesToAsync(store.Facts.Uuid, cancellation);
        if (copies.Count == 0)
        {
            await call.Sink.ErrorAsync(
                $"{heading}This backup has no intact catalog, so it cannot be verified",
                cancellation
            );
            return ExitCode.Failed;
        }
        var check = new BackupCheck(state, store, call.Has("read"));
        foreach (var finding in damaged)
            await call.RowAsync(
                FindingRows.Of(StoreLocation.Backup, finding),
                RowJson.Default.FindingRow,
                cancellation
            );
        foreach (var copy in copies)
        {
            foreach (var finding in await check.RunAsync(copy, Scope.All, cancellation))
                await call.RowAsync(FindingRows.Of(copy.Pair.Job, finding), RowJson.Default.FindingRow, cancellation);
        }
        var versions = HumanFormat.Of(check.Checked, "file version");
        var summary =
            check.Damaged > 0 ? $"{HumanFormat.Count(check.Damaged)} of {versions} cannot be restored"
            : damaged.Count > 0 ? $"{HumanFormat.Of(damaged.Count, "file")} of the repository damaged or missing"
            : call.Has("read") && check.Unhashed > 0
                ? $"Read {versions} of all kept snapshots; {HumanFormat.Count(check.Unhashed)} of them have no recorded hash, and may be damaged unseen"
            : call.Has("read") ? $"Read {versions} of all kept snapshots: each has its recorded hash"
            : $"Found {versions} of all kept snapshots; --read also compares their contents";
        await call.Sink.OutputAsync(heading + summary, cancellation);
        return check.Damaged + damaged.Count > 0 ? ExitCode.Failed : ExitCode.Done;
    }
}
