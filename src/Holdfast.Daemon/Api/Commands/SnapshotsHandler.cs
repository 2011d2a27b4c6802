using System.Globalization;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Lists the snapshots of a store, and compares two of them.</summary>
internal static class SnapshotsHandler
{
    private const int DefaultLimit = 50;

    public static async Task<ExitCode> ListAsync(CommandCall call, CancellationToken cancellation)
    {
        var config = call.Services.Config;
        if (call.Option("store") is null && call.Request.Args is [])
        {
            var stores = config.Jobs.Where(job => job.KindInfo.KeepsVersions).SelectMany(job => job.To).Distinct();
            return stores.Any()
                ? await ListAsync(call, stores, cancellation)
                : throw new UsageException("snapshots: no job makes backups; name a store, or use --backup LOCATION");
        }
        // The name of a store comes before a file of that name: this command is about stores.
        var where =
            call.Option("store") is null && call.Request.Args is [var name] && config.FindStore(name) is not null
                ? call.Services.Names.Choose(new StorePath(name, TreePath.Root))
                : call.Path();
        return await ListAsync(call, where, cancellation);
    }

    private static async Task<ExitCode> ListAsync(
        CommandCall call,
        IEnumerable<string> stores,
        CancellationToken cancellation
    )
    {
        var exit = ExitCode.Done;
        foreach (var store in stores)
            exit = RunHandler.Worse(exit, await ListAsync(call, new StorePath(store, TreePath.Root), cancellation));
        return exit;
    }

    private static async Task<ExitCode> ListAsync(CommandCall call, StorePath where, CancellationToken cancellation)
    {
        var (store, limit) = (where.Store, DefaultLimit);
        if (
            call.Option("limit") is { } text
            && !(int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out limit) && limit > 0)
        )
            throw new UsageException($"snapshots: --limit: expected a number above 0, got '{text}'");
        await using var catalogs = await call.Services.CatalogsOfAsync(store, cancellation);
        var count = 0;
        var names = new SnapshotNames(catalogs?.State ?? call.Services.State, store)
        {
            Others = call.Services.Names.Around(where).Select(one => one.Store),
        };
        await foreach (var one in await names.ListAsync(cancellation))
        {
            if (count++ == limit && !call.Has("all"))
            {
                await call.Sink.ErrorAsync("There are older snapshots; --all lists them", cancellation);
                break;
            }
            await call.RowAsync(Row(one, call.Services.Config), RowJson.Default.SnapshotRow, cancellation);
        }
        if (count > 0)
            return ExitCode.Done;
        // Each copy that the store holds for a cluster has snapshots of its own.
        if (
            !call.Has("backup")
            && call.Services.CopyChecks.List().Where(copy => copy.Place.Store == store).ToList() is [_, ..] held
        )
            return await ListAsync(call, held.Select(copy => copy.Place.Name), cancellation);
        var cause = call.Has("backup")
            ? "if the backup is in a directory or prefix below, add that to --backup"
            : "no job has copied from or to it";
        await call.Sink.OutputAsync($"{store}: no snapshots; {cause}", cancellation);
        return ExitCode.Failed;
    }

    public static async Task<ExitCode> DiffAsync(CommandCall call, CancellationToken cancellation)
    {
        await using var catalogs = await call.Services.CatalogsOfAsync(call.Path().Store, cancellation);
        var state = catalogs?.State ?? call.Services.State;
        var (from, _) = await FindAsync(call.Needed("from"));
        var (to, shown) = await FindAsync(call.Option("to") ?? SnapshotNames.Last);
        var isSame = true;
        await foreach (var difference in SnapshotDiff.ReadAsync(state, from, to, cancellation))
        {
            await call.RowAsync(
                Row(difference.Rebase(to.Name.Path, shown.Path)),
                RowJson.Default.DifferenceRow,
                cancellation
            );
            isSame = false;
        }
        if (isSame && call.Option("to") is null)
            await call.Sink.ErrorAsync(
                "No changes up to the last snapshot. 'holdfast plan' shows what has changed since",
                cancellation
            );
        return ExitCode.Done;

        async Task<(PastPath, StorePath)> FindAsync(string wanted) =>
            await PastPaths.FindAsync(
                await BackupCall.WithSavedPathAsync(call, wanted, cancellation),
                state,
                wanted,
                cancellation
            );
    }

    public static SnapshotRow Row(StoredSnapshot stored, HoldfastConfig config)
    {
        var (copy, snapshot) = stored;
        return new SnapshotRow
        {
            Number = snapshot.Number,
            Run = snapshot.Run,
            ResticId = snapshot.ResticId,
            Tags = snapshot.Tags.Length > 0 ? snapshot.Tags.Split(',') : null,
            Time = snapshot.Time,
            Job = copy.Pair.Job,
            Store = copy.Destination,
            Disk = stored.Disk,
            State = snapshot switch
            {
                _ when stored.IsDamaged => "damaged",
                { IsExact: true } => copy.IsOfOtherProgram ? "unknown" : "exact",
                { IsDoubtful: true } => "doubtful",
                { IsExpired: true } => "expired",
                { IsReconstructed: true } => "reconstructed",
                { IsChanging: true } => "changing",
                { Consistency: Consistency.Watched } => "watched",
                _ => "incomplete",
            },
            Pinned = snapshot.IsPinned,
            Files = snapshot.Files,
            Bytes = snapshot.Bytes,
            Added = snapshot.Added,
            Changed = snapshot.Changed,
            Removed = snapshot.Removed,
            MassChange = stored.MassChange(
                config.FindJob(SharePart.ShareOf(copy.Pair.Job) ?? copy.Pair.Job)?.Guards ?? GuardRules.Default
            ),
        };
    }

    public static DifferenceRow Row(SavedDifference difference)
    {
        var (before, after) = difference;
        var row = after ?? before!;
        var from = before is not null && before.Path != row.Path ? before.Path : (TreePath?)null;
        return new DifferenceRow
        {
            Change =
                before is null ? "added"
                : after is null ? "removed"
                : from is null ? "changed"
                : "renamed",
            Path = Rows.Text(row.Path),
            PathB64 = Rows.Base64(row.Path),
            From = from is null ? null : Rows.Text(from.Value),
            FromB64 = from is null ? null : Rows.Base64(from.Value),
            Kind = Rows.Word(row.Kind),
            Bytes = row.Kind == EntryKind.File ? row.Size : null,
            Parts = difference.Parts().ToArray() is { Length: > 0 } parts ? parts : null,
        };
    }
}
