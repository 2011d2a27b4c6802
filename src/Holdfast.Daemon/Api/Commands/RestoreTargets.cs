using Holdfast.Adapters.Files;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>
/// Restores to another store, or to a directory. A directory is written by the command's own process with the rights of its
/// user, and not recorded: a daemon that wrote to any directory would lend its rights to every client.
/// </summary>
internal static class RestoreTargets
{
    private const string Own = ".holdfast";

    // In a .holdfast that a restore has made, until that restore or a repetition of it ends.
    private const string MarkFolder = RestoreMark.Folder;
    private const string MarkOfNew = "new-directory";
    private const string MarkOfExisting = "existing-directory";

    /// <summary>Whether a place is a directory rather than a store.</summary>
    public static bool IsDirectory(string place) => place.StartsWith('/');

    public static async Task<SnapshotRestoreResult> RunAsync(
        CommandCall call,
        RestoreRequest request,
        string place,
        CancellationToken cancellation
    )
    {
        if (!IsDirectory(place))
            return await ToStoreAsync(call, request, place, cancellation);
        if (call.Services.Gate.Daemon is not null)
            throw new UsageException(
                "restore: the daemon only writes to configured stores. To restore to a directory, run 'holdfast restore' on the machine itself"
            );
        if (
            new StorePaths(call.Services.Config, call.Services.Paths)
                .Around(place)
                .FirstOrDefault(store => store.Encrypt is not null) is
            { } encrypted
        )
            throw new UsageException(
                $"restore: {place} is inside the encrypted store {encrypted.Name}, where the files would be readable; choose another directory"
            );
        foreach (var written in new[] { place, Path.Join(place, request.Outside(request.Path).Utf8) }.Distinct())
        {
            if (await IsInBackupAsync(call, request, written, cancellation))
                throw new UsageException(
                    $"restore: {written} is a part of the backup itself, whose snapshots would be damaged; choose another directory"
                );
        }
        return await ToDirectoryAsync(call, request, request.Store!, place, cancellation);
    }

    /// <summary>The exit code for a result.</summary>
    public static ExitCode Exit(SnapshotRestoreResult result) =>
        result.Left.Any(IsIncomplete) && result.Run.State == RunState.Succeeded
            ? ExitCode.Failed
            : Rows.Exit(result.Run);

    /// <summary>Whether something was not restored as it was, although it could be.</summary>
    public static bool IsIncomplete(Finding finding) => finding.Severity > Severity.Info;

    /// <summary>Restores from one store to another, and shows what was done.</summary>
    public static async Task<SnapshotRestoreResult> ToStoreAsync(
        CommandCall call,
        RestoreRequest request,
        string place,
        CancellationToken cancellation
    )
    {
        var services = call.Services;
        var result = await ReportAsync(call, begun =>
            StoreRestore.RunAsync(
                services,
                request,
                place,
                call.Has("dry-run"),
                damage => ShowAsync(call, damage, cancellation),
                begun,
                cancellation
            )
        );
        return await ShowAsync(call, services.State, result, cancellation);
    }

    private static async Task<SnapshotRestoreResult> ToDirectoryAsync(
        CommandCall call,
        RestoreRequest request,
        string store,
        string place,
        CancellationToken cancellation
    )
    {
        if (Path.Exists(place) && !Directory.Exists(place))
            throw new RestoreException($"{place} is a file; --to needs the directory to restore into");
        if (!call.Has("dry-run") && HostAbilities.IsPlaceholder(place))
            Directory.Delete(place);
        var made = new List<string>();
        for (var at = Path.GetFullPath(place); !Path.Exists(at); at = Path.GetDirectoryName(at)!)
            made.Add(at);
        // A snapshot of restic may not know the mode of its top, which can be a private home.
        if (
            made.Count > 0
            && (request.IsWhole || request.KeepsPath)
            && call.Services.Config.FindStore(store)?.Repository is not null
        )
            Directory.CreateDirectory(place, (UnixFileMode)Modes.O700);
        Directory.CreateDirectory(place);
        var time = (Directory.GetLastWriteTimeUtc(place) - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var (hasRestored, mark) = (false, FindMark(call, place));
        var wasStore = mark is null && Path.Exists(Path.Combine(place, Own));
        request = request with
        {
            IsResumed = mark is not null,
            IsRecordTemporary = call.Has("brief"),
            IsNewPlace =
                request.IsNewPlace || made.Count > 0 || mark == MarkOfNew || (request.IsWhole && IsUnused(place)),
        };
        try
        {
            var result = await CopyToDirectoryAsync(call, request, store, place, marks: !wasStore, cancellation);
            hasRestored = !call.Has("dry-run") && result.Run.State is RunState.Succeeded or RunState.Partial;
            var isUntouched =
                mark is null
                && !request.Force
                && result.Run.Tally
                    is { Creates: 0, Replaces: 0, Removes: 0, Moves: 0, Links: 0, Directories: 0, Metadata: 0 };
            if (hasRestored && !wasStore)
                await RemoveOwnAsync(call, place, isUntouched && !request.IsNewPlace ? time : null, cancellation);
            return result;
        }
        finally
        {
            if (!hasRestored)
                RemoveEmpty(made);
        }
    }

    // As mkdir and mkfs make it. One that is closed or shared was set up on purpose.
    private static bool IsUnused(string place) =>
        OuterDirectories.IsEmpty(place)
        && PermissionReader.Read(place, most: 1, levels: 0)[0].Permissions is { Mode: Modes.O755 } access
        && access.Owner == Ownership.CurrentUser;

    // A disk can have other directories beside the copies, and a new directory replaces nothing.
    private static async Task<bool> IsInBackupAsync(
        CommandCall call,
        RestoreRequest request,
        string directory,
        CancellationToken cancellation
    )
    {
        var (config, paths) = (call.Services.Config, call.Services.Paths);
        var kept = config
            .Jobs.Where(job => job.KindInfo.KeepsVersions || job.Kind == JobKind.Replicate)
            .SelectMany(job => job.To);
        foreach (var store in new StorePaths(config, paths).Around(directory))
        {
            if (!request.IsOfBackup && !kept.Contains(store.Name))
                continue;
            if (OverlapValidator.Below(paths.Resolve(directory).Path, paths.Resolve(store.Path!).Path) is not { } path)
                return true;
            if (
                Directory.Exists(directory)
                && Directory.EnumerateFileSystemEntries(directory).Any()
                && FindMark(call, directory) is null
                && (request.IsOfBackup || await MayHaveCopiesAsync(call.Services.State, store.Name, path, cancellation))
            )
                return true;
        }
        return false;
    }

    // Without a record of plain files, every directory in the store counts as part of the backup.
    private static async Task<bool> MayHaveCopiesAsync(
        IStateDb state,
        string store,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var copies = (await state.Versions.CopiesAsync(store, cancellation))
            .Where(copy => copy.Destination == store)
            .ToList();
        var top = TreePath.FromBytes(path.Top.ToArray());
        return copies.Count == 0
            || top.Utf8 == Own
            || await copies
                .ToAsyncEnumerable()
                .AnyAsync(
                    async (copy, token) =>
                        copy.IsSeries || await state.Baselines.FindDirectoryAsync(copy.Pair, top, token) is not null,
                    cancellation
                );
    }

    // What an interrupted restore has left. A job may have begun to use the directory since.
    private static string? FindMark(CommandCall call, string place)
    {
        var isUsed =
            Path.Exists(Path.Combine(place, Own, "catalog"))
            || call.Services.Config.Stores.Any(store => store.Path?.TrimEnd('/') == place.TrimEnd('/'));
        string[] marks = isUsed ? [] : [MarkOfNew, MarkOfExisting];
        return Array.Find(marks, mark => Path.Exists(Path.Combine(place, Own, MarkFolder, mark)));
    }

    // The directory for work in progress is no part of what was restored. It stays if it has what was overwritten.
    private static async Task RemoveOwnAsync(CommandCall call, string place, long? time, CancellationToken cancellation)
    {
        var trash = Path.Combine(place, Own, "trash");
        if (Directory.Exists(trash) && Directory.EnumerateFileSystemEntries(trash).Any())
        {
            await using var kept = await call.Services.Stores.OpenDirectoryAsync(place, cancellation);
            foreach (var mark in new[] { MarkOfNew, MarkOfExisting })
                await kept.GetCapability<ISystemFileStore>()!.DeleteSystemFileAsync(MarkFolder, mark, cancellation);
            return;
        }
        Entry? top;
        await using (var store = await call.Services.Stores.OpenDirectoryAsync(place, writable: false, cancellation))
        {
            // Another restore to this directory has not ended.
            if ((await RestoreMark.ReadAsync(store, cancellation)).Count > 0)
                return;
            top = await store.StatAsync(TreePath.Root, cancellation);
        }
        try
        {
            PrivateTree.RemoveAndSetTime(place, Own, time ?? top!.Mtime);
        }
        catch (IOException e)
        {
            await call.Sink.ErrorAsync(
                $"{Path.Combine(place, Own)} is no longer needed, but cannot be removed: {e.Message}",
                cancellation
            );
        }
    }

    // Directories that were made for nothing. One with anything in it stays, and those above it.
    private static void RemoveEmpty(IEnumerable<string> directories)
    {
        try
        {
            foreach (var directory in directories)
                Directory.Delete(directory);
        }
        catch (IOException)
        { /* it is not empty */
        }
    }

    private static async Task<SnapshotRestoreResult> CopyToDirectoryAsync(
        CommandCall call,
        RestoreRequest request,
        string store,
        string place,
        bool marks,
        CancellationToken cancellation
    )
    {
        using var scratch = ScratchDirectory.Make();
        await using var record = SqliteStateDb.Open(scratch.Path);
        var before = await StoresBefore.ReadAsync(record.Stores, cancellation);
        await using var from = await call.Services.OpenCopyAsync(request with { Store = store }, cancellation);
        await using var to = await call.Services.Stores.OpenTargetAsync(place, cancellation);
        // A read-only state cannot import the store's catalog: for an unknown store, and after an older state was restored, this temporary state does.
        // With --backup the catalog was just read. A run may have added to it before files are tried again.
        if (request is { IsOfBackup: true, Only: not null, IsSalvage: false })
            await StoreRecords.ReadSteadyAsync(call.Services.State, call.Services.Time, from, cancellation);
        await using var removed = await RemovedRecords.OfPathAsync(
            from,
            request.Path,
            call.Services.Time,
            cancellation
        );
        // The last snapshot of the store is that of another job.
        if (removed is not null && request is { WantsLatest: true, IsExact: false })
            request = request with { At = null, Snapshot = null, WantsLatest = false };
        var isKnown =
            removed is not null
            || call.Has("backup")
            || (
                (await call.Services.State.Versions.CopiesToAsync(from.Facts.Uuid, cancellation)).Count > 0
                && !await StoreRecords.HasNewsAsync(call.Services.State, call.Services.Time, from, cancellation)
            );
        var damage = isKnown
            ? removed?.Findings ?? []
            : await StoreRecords.ReadAsync(record, call.Services.Time, from, request.At, cancellation);
        await ShowAsync(call, damage, cancellation);
        var restore = new SnapshotRestore(
            removed?.State ?? (isKnown ? call.Services.State : record),
            record,
            call.Services.Ids.Next,
            call.Services.Time
        )
        {
            Disks = call.Services.State,
        };
        if (marks && !call.Has("dry-run"))
            restore.BeforeChanges = token => MarkAsync(to, request, token);
        var result = await ReportAsync(call, begun =>
            restore.RunAsync(request, from, to, before, call.Has("dry-run"), begun, cancellation)
        );
        return await ShowAsync(call, record, result.With(damage), cancellation);
    }

    private static ValueTask MarkAsync(IStore to, RestoreRequest request, CancellationToken cancellation) =>
        to.GetCapability<ISystemFileStore>()!
            .WriteSystemFileAsync(
                MarkFolder,
                request.IsNewPlace ? MarkOfNew : MarkOfExisting,
                ReadOnlyMemory<byte>.Empty,
                cancellation
            );

    /// <summary>Reports the progress of a restore while it runs.</summary>
    public static async Task<SnapshotRestoreResult> ReportAsync(
        CommandCall call,
        Func<Action<RunRecord, RunProgress>, Task<SnapshotRestoreResult>> restore
    )
    {
        ProgressReporter? reporter = null;
        try
        {
            return await restore(
                (run, progress) => reporter = new ProgressReporter(call.Sink, call.Services.Time, run, progress)
            );
        }
        finally
        {
            reporter?.Dispose();
        }
    }

    private static string Describe(Finding finding) =>
        finding.Code == Finding.Conflict
            ? $"Skipped: {finding.Path}: {finding.Message.Replace("skipped: ", "", StringComparison.Ordinal)}"
            : $"{Heading(finding)}: {finding.Path}: {finding.Message}{(finding.Advice is { } advice ? $"; {advice}" : "")}";

    private static string Heading(Finding finding) =>
        finding.Code switch
        {
            SalvagedView.Code => "Salvaged",
            SnapshotFindings.Note => "Note",
            OwnerMap.Code => "Owners",
            SnapshotFindings.Doubtful or CatalogKeeper.Unreadable => "Not exact",
            Finding.DamagedDatabase => "Damaged",
            SnapshotRestore.Changed => "Not as copied",
            SnapshotRestore.OtherVersion => "Not of that time",
            SnapshotRestore.Headers or SnapshotRestore.Protected => "Note",
            SnapshotRestore.SetIds or SnapshotRestore.Attributes => "Not fully restored",
            _ => "Not restored",
        };

    private static async Task ShowAsync(CommandCall call, IReadOnlyList<Finding> damage, CancellationToken cancellation)
    {
        foreach (var finding in damage)
            await call.Sink.OutputAsync(finding.Message, cancellation);
    }

    private static ValueTask<Tally> PreviewAsync(IStateDb record, RunRecord plan, CancellationToken cancellation) =>
        record
            .Runs.OutcomesAsync(plan.Id, cancellation)
            .Select(outcome => outcome.Operation)
            .Where(operation => RestorePreview.AsCheck(operation) is not null)
            .AggregateAsync(
                plan.Tally,
                (sum, operation) =>
                    sum with
                    {
                        Replaces = sum.Replaces - 1,
                        Checks = sum.Checks + 1,
                        Bytes = sum.Bytes - operation.Bytes,
                    },
                cancellation
            );

    /// <summary>Shows what a restore did, and what it left alone.</summary>
    public static async Task<SnapshotRestoreResult> ShowAsync(
        CommandCall call,
        IStateDb record,
        SnapshotRestoreResult result,
        CancellationToken cancellation
    )
    {
        // The summary says what the exit code does.
        var run = result.Run;
        if (run.State == RunState.Succeeded && (call.LacksRecords || result.Left.Any(IsIncomplete)))
        {
            var cause = call.LacksRecords ? "the catalog is missing or damaged" : "not everything is as it was saved";
            run = run with { State = RunState.Partial, Message = cause };
            await RunLifecycle.AmendAsync(record.Runs, run);
        }
        var isPlan = run.State == RunState.Planned;
        if (isPlan)
            run = run with { Tally = await PreviewAsync(record, run, cancellation) };
        await call.RowAsync(Rows.Of(run), RowJson.Default.RunRow, cancellation);
        var outcomes =
            !call.Has("brief") ? record.Runs.OutcomesAsync(result.Run.Id, cancellation)
            : result.Run.Tally is { Failed: 0, Changed: 0, Skipped: 0 } ? AsyncEnumerable.Empty<Outcome>()
            : record.Runs.OutcomesAsync(result.Run.Id, cancellation).Where(outcome => outcome.Kind != OutcomeKind.Done);
        await foreach (var outcome in outcomes)
        {
            var shown = (isPlan ? RestorePreview.AsCheck(outcome.Operation) : null) ?? outcome.Operation;
            await call.RowAsync(
                Rows.Of(result.Run.Id, shown, outcome.Kind == OutcomeKind.Planned ? null : outcome),
                RowJson.Default.OperationRow,
                cancellation
            );
        }
        foreach (var finding in result.Left)
            await call.Sink.OutputAsync(Describe(finding), cancellation);
        if (!isPlan && run.Tally.Removes > 0)
            await call.Sink.OutputAsync(
                $"What was deleted is in the trash of {run.Destination}: {Own}/trash/{run.Id}",
                cancellation
            );
        if (result.Left.Any(finding => finding.Code == Finding.Conflict))
            await call.Sink.OutputAsync(
                call.Has("update")
                    ? "To overwrite one of these files (moved to trash), restore it by its name with --force"
                    : "Use --force to overwrite existing files (moved to trash)",
                cancellation
            );
        return result;
    }
}
