using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>
/// Restores what an orphans job removed: from the trash in one step while that keeps it and its name is free, else from the backup. What the user
/// has saved there since stays.
/// </summary>
internal static class RemovedDirectoryHandler
{
    private static readonly FilterSet Copies = new([FilterRule.Parse("- /*/*", ""), FilterRule.Parse("+ /orphaned_*", ""), FilterRule.Parse("- *", "")]);

    /// <summary>The removed directory that a path belongs to; null when there is none, or it is back.</summary>
    /// <param name="services">What is configured.</param>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">The path.</param>
    /// <param name="at">The time of which it is wanted: until a directory was removed, nothing in it had changed for long. Null for the latest.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<RemovedDirectory?> FindAsync(Services services, string store, TreePath path, DateTimeOffset? at, CancellationToken cancellation)
    {
        if (path.IsRoot || services.Config.FindStore(store) is not { IsLocal: true }) return null;
        await using var opened = await services.Restorer.OpenAsync(store, writable: false, cancellation);
        var top = TreePath.FromBytes(path.Top.ToArray());
        var standing = await opened.StatAsync(top, cancellation);
        var records = (await RemovedDirectories.ListAsync(opened, cancellation)).Where(one => one.Directory == top && (at is null || one.Removed > at)).ToList();
        if (records.Count > 0) return records.Exists(one => one.Is(standing)) ? null : at is null ? records[^1] : records[0];
        return standing is null && at is null ? await FindCopyAsync(services, store, top, cancellation) : null;
    }

    /// <summary>Restores it, and shows what was done.</summary>
    public static async Task<ExitCode> RunAsync(CommandCall call, RestoreRequest request, RemovedDirectory removed, CancellationToken cancellation)
    {
        await using var records = removed.IsCopied ? await ReadRecordsAsync(call, removed, cancellation) : null;
        var code = await IsKeptAsync(call, request, removed, records, cancellation)
            ? await RestoreHandler.FromTrashAsync(call, request with { Kept = Inside(removed.Kept, removed, request) }, cancellation)
            : await FromBackupsAsync(call, request, removed, records, cancellation);
        if (records?.Damage is not { } damage) return code;
        await call.Sink.ErrorAsync($"{damage}, so the restored files could not all be checked", cancellation);
        return RunHandler.Worse(code, ExitCode.Failed);
    }

    // What is damaged or missing in one backup comes from the next.
    private static async Task<ExitCode> FromBackupsAsync(
        CommandCall call, RestoreRequest request, RemovedDirectory removed, RemovedRecords? records, CancellationToken cancellation)
    {
        IReadOnlyList<string?> backups = removed.IsCopied ? [.. removed.Stores] : [null];
        for (var i = 0; ; i++)
        {
            var next = i + 1 < backups.Count ? backups[i + 1] : null;
            try
            {
                var result = await CopyAsync(call, request, removed, backups[i], records, cancellation);
                if (next is null || result.Failed.Count == 0) return RestoreElsewhereHandler.Exit(result);
                await call.Sink.OutputAsync($"Trying the copy in {next}", cancellation);
            }
            catch (StoreException e) when (next is not null && e.Store == backups[i])
            {
                await call.Sink.OutputAsync($"{e.Message}. Trying the copy in {next}", cancellation);
            }
        }
    }

    // Without a backup, it is copied from the trash.
    private static async Task<ElsewhereResult> CopyAsync(
        CommandCall call, RestoreRequest request, RemovedDirectory removed, string? backup, RemovedRecords? records,
        CancellationToken cancellation)
    {
        var (services, name) = (call.Services, request.Store!);
        var isWhole = request.Path == removed.Directory;
        var result = await RestoreElsewhereHandler.ReportAsync(call, begun => services.Gate.ReserveAsync([name], async token =>
        {
            var before = await StoresBefore.ReadAsync(services.State.Stores, token);
            await using var to = await services.Restorer.OpenAsync(name, writable: true, token);
            await using var from = backup is null ? null : await services.Restorer.OpenAsync(backup, writable: false, token, request.Retrieval);
            var holder = from ?? to.GetCapability<IVersionStore>()?.ReadTrash() ?? throw RestoreElsewhere.Nothing(request);
            IStore source = View(holder, from is null ? removed.Kept : removed.Copy, removed, request);
            source = records?.Check(source, request.Path) ?? source;
            if (await source.StatAsync(request.Path, token) is null) throw RestoreElsewhere.Nothing(request);
            var restore = new RestoreElsewhere(services.State, services.State, services.Ids.Next, services.Time);
            var ended = await restore.CopyAsync(request with { KeepsPath = true }, source, to, before, Scope.Of([new ScopeItem(request.Path, true)]), call.Has("dry-run"), begun, token);
            if (ended.Run.State == RunState.Planned) return ended;
            if (isWhole && ended is { Run.State: RunState.Succeeded, Left.Count: 0 }) await ForgetAsync(to, removed, token);
            RunLog.Write(services.Log, ended.Run);
            services.Events.Publish(RunEvents.Restored(ended.Run));
            return ended;
        }, cancellation));
        return await RestoreElsewhereHandler.ShowAsync(call, services.State, result, cancellation);
    }

    // All backups have the same records. Damaged ones are used only if no store has intact ones.
    private static async Task<RemovedRecords?> ReadRecordsAsync(
        CommandCall call, RemovedDirectory removed, CancellationToken cancellation)
    {
        RemovedRecords? found = null;
        foreach (var name in removed.Stores.Where(name => call.Services.Config.FindStore(name) is not null))
        {
            try
            {
                await using var store = await call.Services.Restorer.OpenAsync(name, writable: false, cancellation);
                if (await RemovedRecords.ReadAsync(store, removed.Copy, call.Services.Time, cancellation) is not { } read) continue;
                if (found is not null) await found.DisposeAsync();
                found = read;
                if (found.Damage is null) break;
            }
            catch (StoreException e) { await call.Sink.OutputAsync(e.Message, cancellation); }
        }
        if (found is null) await call.Sink.OutputAsync($"No hashes of {removed.Directory} were found, so its files are not checked", cancellation);
        return found;
    }

    private static async Task<bool> IsKeptAsync(
        CommandCall call, RestoreRequest request, RemovedDirectory removed, RemovedRecords? records, CancellationToken cancellation)
    {
        await using var opened = await call.Services.Restorer.OpenAsync(request.Store!, writable: false, cancellation);
        if (opened.GetCapability<IVersionStore>()?.ReadTrash() is not { } trash) return false;
        var kept = View(trash, removed.Kept, removed, request);
        if (await opened.StatAsync(request.Path, cancellation) is not null || await kept.StatAsync(request.Path, cancellation) is null) return false;
        if (records is null || await records.IsIntactAsync(kept, request.Path, cancellation)) return true;
        await call.Sink.OutputAsync($"{request.Path} was damaged or changed in the trash, and is restored from its backup", cancellation);
        return false;
    }

    // The wanted part of a copy of the directory, under the path that it had.
    private static RelocatedStore View(IStore store, TreePath copy, RemovedDirectory removed, RestoreRequest request) =>
        new(store, Inside(copy, removed, request), request.Path, new Entry { Path = removed.Directory, Kind = EntryKind.Directory, Mode = Modes.O755 });

    private static TreePath Inside(TreePath copy, RemovedDirectory removed, RestoreRequest request) =>
        TreePath.FromBytes([.. copy.Bytes, .. request.Path.Bytes[removed.Directory.Bytes.Length..]]);

    // Everything is back: nobody has to be told any more where its copy is.
    private static async Task ForgetAsync(IStore store, RemovedDirectory removed, CancellationToken cancellation)
    {
        await using var held = await StoreLocking.TryLockAsync(store, cancellation);
        if (held is not null) await RemovedDirectories.DeleteAsync(store, removed, cancellation);
    }

    /// <summary>Looks for the newest copy in the stores of orphans jobs: the store's own records may be lost together with its disk.</summary>
    private static async Task<RemovedDirectory?> FindCopyAsync(Services services, string store, TreePath directory, CancellationToken cancellation)
    {
        foreach (var name in services.Config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.RemovesDirectories && job.Store == store).SelectMany(job => job.To).Distinct(StringComparer.Ordinal))
        {
            try
            {
                if (await FindCopyInAsync(services, name, directory, cancellation) is { } copy)
                    return new RemovedDirectory { Directory = directory, Inode = 0, Born = 0, Run = "", Removed = default, Kept = copy, Copy = copy, Stores = [name], IsCopied = true };
            }
            catch (StoreException)
            {
                // Others may have a copy too, and tell if none has.
            }
        }
        return null;
    }

    private static async Task<TreePath?> FindCopyInAsync(Services services, string name, TreePath directory, CancellationToken cancellation)
    {
        await using var backup = await services.Restorer.OpenAsync(name, writable: false, cancellation);
        var copies = new List<TreePath>();
        await foreach (var entry in backup.ListAsync(new ListRequest(Scope.All, Copies), cancellation))
            if (entry is { IsDirectory: true, Path.Depth: 1 }) copies.Add(entry.Path.Child(directory.Bytes));
        // Their names begin with the time.
        copies.Sort((x, y) => y.Bytes.SequenceCompareTo(x.Bytes));
        foreach (var copy in copies) if (await backup.StatAsync(copy, cancellation) is { IsDirectory: true }) return copy;
        return null;
    }
}
