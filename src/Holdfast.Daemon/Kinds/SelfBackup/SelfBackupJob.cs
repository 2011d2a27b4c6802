using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring.SelfBackup;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;
using Holdfast.State.Registry;

namespace Holdfast.Daemon.Kinds.SelfBackup;

/// <summary>Copies a database as it is at one moment into a new file, beside those who write it.</summary>
internal delegate Task CopyState(string file, CancellationToken cancellation);

/// <summary>
/// Writes an encrypted archive of Holdfast's own configuration, state and keys, reads it back, and deletes the oldest.
/// Archives without a run in this state are left alone: another machine of the same name may have written them.
/// </summary>
internal sealed class SelfBackupJob(
    HoldfastConfig config,
    IStateDb state,
    SecretReader secrets,
    IAccounts accounts,
    CopyState snapshot,
    TimeProvider time
) : IJobKind
{
    /// <summary>How the directories begin in which archives are made.</summary>
    public const string Scratch = "own-state-";

    private const int MinPassphrase = 12;
    private const int MaxRuns = 100_000;
    private readonly SelfBackupFiles _files = new(config, new SystemPathResolver(), accounts);

    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        var (job, destination, progress) = (run.Job, run.Order.Destination, run.Progress);
        var store = await run.OpenAsync(destination, writable: true, cancellation);
        var passphrase = await PassphraseAsync(job, cancellation);
        using var place = ScratchDirectory.Make(config.StateDirectory, $"{Scratch}{destination}-{run.Record.Id}");
        var ours = await OursAsync(job, destination, cancellation);
        run.Lifecycle.Run = run.Record with
        {
            Started = await FreeMomentAsync(store, ours, run.Record.Started, cancellation),
        };
        var writer = new SelfBackupWriter(config.StateDirectory);
        writer.Prepare();
        // Before the run begins: the state in the archive must not have a run that never ends.
        var archive = await MakeAsync(place, run.Record, passphrase, cancellation);
        (progress.Phase, progress.TotalOperations, progress.TotalBytes) = ("transfer", 1, new FileInfo(archive).Length);
        await run.LockAsync(store, cancellation);
        if (await writer.IsReplacedAsync(store, cancellation))
            throw new JobException(
                $"job '{job.Name}': an installation that was recovered from this one writes its self-backups to {destination}. "
                    + $"Stop this machine if it was replaced; otherwise run: holdfast stores take-over {destination}"
            );
        var name = ArchiveName.Of(Environment.MachineName, run.Record.Started);
        // A restored system starts with an empty state, whose archive would hide the one that it needs.
        if (
            await writer.IsStrangerAsync(store, cancellation)
            && await new ArchiveDirectory(store).ListAsync(name.Machine, time.GetUtcNow(), cancellation)
                is [var newest, ..] earlier
            && !earlier.Any(one => ours.Contains(one.Name))
            && await IsOfThisDirectoryAsync(store, newest.Entry, place, passphrase, cancellation)
        )
            throw new JobException(
                $"job '{job.Name}': {destination} has self-backups of an earlier state of this machine, such as {newest.Name.Text}. "
                    + $"To continue that state, stop the service and run 'holdfast recover'. To begin anew, run: holdfast stores take-over {destination}"
            );
        await writer.ClaimAsync(store, cancellation);
        await WriteAsync(store, name, archive, mayReplace: ours.Contains(name), cancellation);
        await ProveAsync(store, name, passphrase, cancellation);
        ours.Add(name);
        var removed = await PruneAsync(
            store,
            name.Machine,
            ours,
            job.OptionsOf<SelfBackupOptions>().Archives,
            time.GetUtcNow(),
            cancellation
        );
        return await ReportAsync(
            job,
            run.Record,
            new Tally
            {
                Creates = 1,
                Removes = removed,
                Done = 1 + removed,
                Bytes = progress.TotalBytes,
                BytesDone = progress.TotalBytes,
            },
            cancellation
        );
    }

    private async ValueTask<string> PassphraseAsync(JobConfig job, CancellationToken cancellation)
    {
        try
        {
            var passphrase = await secrets.ReadAsync(job.OptionsOf<SelfBackupOptions>().Passphrase!, cancellation);
            return passphrase.Length >= MinPassphrase
                ? passphrase
                : throw new JobException(
                    $"job '{job.Name}': the passphrase must have at least {MinPassphrase} characters"
                );
        }
        catch (SecretException e)
        {
            throw new JobException($"job '{job.Name}': cannot read the passphrase: {e.Message}");
        }
    }

    private async Task<string> MakeAsync(
        ScratchDirectory place,
        RunRecord run,
        string passphrase,
        CancellationToken cancellation
    )
    {
        var databases = new List<OwnFile> { _files.Database(SqliteStateDb.FileName) };
        await snapshot(In(place, SqliteStateDb.FileName), cancellation);
        await RecordAsync(place, run, cancellation);
        if (await new SyncStateDb(config.StateDirectory).SnapshotAsync(In(place, SyncStateDb.FileName), cancellation))
            databases.Add(_files.Database(SyncStateDb.FileName));
        if (Registry.Snapshot(config.StateDirectory, In(place, Registry.FileName)))
            databases.Add(_files.Database(Registry.FileName));
        var copies = databases.ToDictionary(own => own, own => In(place, own.Path));
        var manifest = new Manifest
        {
            Program = ProgramVersion.Text,
            Machine = Environment.MachineName,
            Made = time.GetUtcNow(),
            ConfigFile = config.File,
            StateDirectory = config.StateDirectory,
            Outside = _files.Outside(),
            Files = [.. _files.Find().Where(own => !own.IsState || TryCopy(own)), .. databases],
        };
        var archive = In(place, "archive");
        await Restoring.SelfBackup.Archive.WriteAsync(
            manifest,
            PathOf,
            In(place, "plain"),
            archive,
            passphrase,
            cancellation
        );
        return archive;

        string PathOf(OwnFile own) => copies.GetValueOrDefault(own, own.Path);

        bool TryCopy(OwnFile own) =>
            SelfBackupFiles.TryCopy(
                Path.Combine(config.StateDirectory, own.Path),
                copies[own] = In(place, FormattableString.Invariant($"file-{copies.Count}"))
            );
    }

    /// <summary>Records the run in the copy as succeeded: only a complete archive can be restored.</summary>
    private async Task RecordAsync(ScratchDirectory place, RunRecord run, CancellationToken cancellation)
    {
        await using var copy = SqliteStateDb.Open(place.Path);
        await RunLifecycle.RecordAsync(
            copy.Runs,
            run with
            {
                State = RunState.Succeeded,
                Ended = time.GetUtcNow(),
                Tally = new Tally { Creates = 1, Done = 1 },
            },
            cancellation
        );
    }

    /// <summary>The archives that runs of a job wrote to a destination, by the record of these runs.</summary>
    private async Task<HashSet<ArchiveName>> OursAsync(
        JobConfig job,
        string destination,
        CancellationToken cancellation
    ) =>
        [
            .. (await state.Runs.ListAsync(job.Name, MaxRuns, cancellation))
                .Where(run => run.Destination == destination)
                .Select(run => ArchiveName.Of(Environment.MachineName, run.Started)),
        ];

    // Other installations of the same name have another state directory or passphrase.
    private async Task<bool> IsOfThisDirectoryAsync(
        IStore store,
        Entry archive,
        ScratchDirectory place,
        string passphrase,
        CancellationToken cancellation
    )
    {
        await using var plain = File.Create(Path.Combine(place.Path, "earlier"));
        try
        {
            await new ArchiveDirectory(store).ReadAsync(
                archive,
                stream => Restoring.SelfBackup.Archive.OpenAsync(stream, plain, passphrase, cancellation),
                cancellation
            );
            plain.Position = 0;
            return (await Restoring.SelfBackup.Archive.ReadManifestAsync(plain, cancellation)).StateDirectory
                == config.StateDirectory;
        }
        catch (EncryptionException)
        {
            return false;
        }
    }

    // A machine of the same name may have written its own within this very second.
    private static async ValueTask<DateTimeOffset> FreeMomentAsync(
        IStore store,
        HashSet<ArchiveName> ours,
        DateTimeOffset moment,
        CancellationToken cancellation
    )
    {
        while (
            ArchiveName.Of(Environment.MachineName, moment) is var name
            && !ours.Contains(name)
            && await store.StatAsync(name.Path, cancellation) is not null
        )
            moment = moment.AddSeconds(1);
        return moment;
    }

    private async Task WriteAsync(
        IStore store,
        ArchiveName name,
        string archive,
        bool mayReplace,
        CancellationToken cancellation
    )
    {
        var owner = new SystemPathResolver().Resolve(config.StateDirectory).End;
        var wanted = new Entry
        {
            Path = name.Path,
            Kind = EntryKind.File,
            Size = new FileInfo(archive).Length,
            Mode = Modes.O600,
            Uid = owner?.Uid ?? 0,
            Gid = owner?.Gid ?? 0,
            Mtime = FileTimes.Of(time.GetUtcNow()),
        };
        if (
            store.GetCapability<IDirectoryStore>() is { } directories
            && await store.StatAsync(ArchiveName.Directory, cancellation) is null
        )
            await directories.MakeDirectoryAsync(
                wanted with
                {
                    Path = ArchiveName.Directory,
                    Kind = EntryKind.Directory,
                    Size = 0,
                    Mode = Modes.O700,
                },
                cancellation
            );
        await using var content = new FileContent(archive, wanted);
        await store.WriteAsync(
            new WriteRequest
            {
                Wanted = wanted,
                Content = content,
                Replaces = mayReplace ? await store.StatAsync(name.Path, cancellation) : null,
            },
            cancellation
        );
    }

    private static async Task ProveAsync(
        IStore store,
        ArchiveName name,
        string passphrase,
        CancellationToken cancellation
    )
    {
        var written = await store.StatAsync(name.Path, cancellation)
            ?? throw new StoreException(
                store.Facts.Name,
                name.Path,
                StoreFault.Other,
                "the archive is missing after the upload"
            );
        try
        {
            await new ArchiveDirectory(store).ReadAsync(
                written,
                stream => Restoring.SelfBackup.Archive.OpenAsync(stream, Stream.Null, passphrase, cancellation),
                cancellation
            );
        }
        catch (EncryptionException e)
        {
            throw new StoreException(
                store.Facts.Name,
                name.Path,
                StoreFault.Other,
                $"the archive could not be verified: {e.Message}",
                e
            );
        }
    }

    private static async Task<int> PruneAsync(
        IStore store,
        string machine,
        HashSet<ArchiveName> ours,
        int most,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        var old = (await new ArchiveDirectory(store).ListAsync(machine, now, cancellation))
            .Where(one => ours.Contains(one.Name))
            .Skip(most)
            .ToArray();
        foreach (var (_, entry) in old)
            await store.DeleteAsync(entry, cancellation);
        return old.Length;
    }

    private async Task<RunRecord> ReportAsync(JobConfig job, RunRecord run, Tally tally, CancellationToken cancellation)
    {
        var outside = _files.Outside();
        var findings =
            outside.Count == 0
                ? Array.Empty<Finding>()
                :
                [
                    new Finding(
                        "outside",
                        Severity.Info,
                        TreePath.Root,
                        $"not in the archive, but needed to restore on a new machine: {string.Join(", ", outside)}",
                        "keep a copy with the passphrase, or use files instead"
                    )
                    {
                        Store = run.Destination,
                    },
                ];
        await state.Findings.ReplaceAsync(
            job.Name,
            run.Destination,
            Scope.All,
            findings,
            time.GetUtcNow(),
            cancellation
        );
        return run with { State = RunState.Succeeded, Tally = tally };
    }

    private static string In(ScratchDirectory place, string name) => Path.Combine(place.Path, name);
}
