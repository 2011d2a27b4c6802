using System.Security.Cryptography;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Programs;
using Holdfast.Adapters.Secrets;
using Holdfast.Adapters.Stores;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Daemon.Restoring.SelfBackup;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Keys and their recovery sheets, and the steps from an existing backup to a job that continues it.</summary>
internal sealed class RecoveryApi(ApiContext parts)
{
    private const UnixFileMode Closed = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode Open =
        Closed
        | UnixFileMode.GroupRead
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherExecute;

    private readonly SettingsApi _settings = new(parts);

    public void Map(IEndpointRouteBuilder api)
    {
        api.MapPost("/settings/keys", SaveKey)
            .Describe(
                Role.Admin,
                "saveKey",
                "Saves a given or a new encryption key in a file that only Holdfast can read, and returns the reference to it and its recovery sheet."
            );
        api.MapPost("/stores/{name}/sheet", ReadSheet)
            .Describe(Role.Admin, "getRecoverySheet", "The recovery sheet of an encrypted store, which is a secret.");
        api.MapPost("/settings/recovery", PlanAsync)
            .Describe(
                Role.Admin,
                "addBackupToConfiguration",
                "Text of a configuration with the store of an existing backup, and its job. The text is not saved; the directories of the job and the password of the mail account are created."
            );
        api.MapPost("/settings/inspect", InspectAsync)
            .Describe(
                Role.Admin,
                "inspectStore",
                "The jobs and snapshots in the catalog of a store, by a configuration that is not saved. The store is not changed."
            );
        api.MapPost("/jobs/{job}/recover", RecoverAsync)
            .Describe(
                Role.Operator,
                "recoverJob",
                "Restores a snapshot to all sources of the job. With resume, a complete restore is followed by taking the store over and running the job. Returns before the restore completes."
            );
    }

    private SavedKey SaveKey(NewKey asked)
    {
        try
        {
            var key = asked.Text is { } given
                ? KeyFile.ReadAnyForm(given, asked.Passphrase)
                : EncryptionKey.Create(RandomNumberGenerator.Fill);
            var sheet = asked.Store is not { } store
                ? null
                : StoreProtection.SheetOf(
                    key,
                    [("kind", store.Kind), .. store.Fields.Select(field => (field.Key, field.Value))],
                    StoreLocation.Of(store.Kind, store.Fields)
                );
            // The name has the id, so that no key ever replaces another.
            var (state, name) = (parts.Services.Config.StateDirectory, $"{SecretFiles.KeyPrefix}{key.Id}");
            var file = SecretFiles.FileFor(state, name, []);
            if (sheet is not null || !File.Exists(file))
                SecretFiles.Save(state, name, (sheet ?? KeyFile.Write(key)).TrimEnd(), []);
            return new SavedKey { Reference = $"file:{file}", Sheet = sheet };
        }
        catch (EncryptionException e)
        {
            throw ProblemDetailsException.Wrong($"the key cannot be read: {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw ProblemDetailsException.Conflict($"the key could not be saved: {e.Message}");
        }
    }

    // Only what Holdfast has saved: a store could name any file as its key.
    private SavedKey ReadSheet(string name)
    {
        var config = parts.Services.Config;
        var store = config.FindStore(name) ?? throw ProblemDetailsException.NotFound("store not found");
        if (StoreProtection.DescribeSeveralKeys(store) is { } several)
            throw ProblemDetailsException.Conflict(several);
        if (store.Protection is not { } secret)
            throw ProblemDetailsException.Conflict("this store is not encrypted, so its backup needs no sheet");
        var isOwn =
            secret.Place == SecretPlace.File
            && Path.GetDirectoryName(secret.Value) == new NewSecrets(config.StateDirectory).Directory;
        return isOwn && StoreProtection.ReadSheet(secret.Value) is { } sheet
            ? new SavedKey { Reference = $"file:{secret.Value}", Sheet = sheet }
            : throw ProblemDetailsException.Conflict(
                "this store has a key or password of your own instead of a sheet; keep a copy of that away from this machine"
            );
    }

    private async Task<StoreDraft> PlanAsync(RecoverySettings asked, CancellationToken cancellation)
    {
        if (asked.Job is { Sources.Count: 0 })
            throw ProblemDetailsException.Wrong("job.sources must not be empty");
        var state = parts.Services.State;
        var used = await parts
            .Services.Config.Stores.ToAsyncEnumerable()
            .SelectMany(async (store, token) => (await state.Versions.CopiesAsync(store.Name, token)).AsEnumerable())
            .Where(
                async (copy, token) => await state.Catalogs.FindAsync(copy.Pair, token) is not { IsUnconfirmed: true }
            )
            .Select(copy => copy.Pair.Job)
            .ToListAsync(cancellation);
        var draft = Extend(asked, used);
        // Before the configuration is saved: the service gets access only to directories that exist.
        foreach (var source in asked.Job?.Sources ?? [])
        {
            try
            {
                Create(Path.TrimEndingDirectorySeparator(Path.GetFullPath(source.Path!)), Closed);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw ProblemDetailsException.Conflict(
                    $"the daemon cannot create {source.Path}: {e.Message}; choose another folder, "
                        + $"or create it on its machine: sudo mkdir -p {ShellWord.Of(source.Path!)}"
                );
            }
        }
        _settings.SavePassword(asked.Mail);
        return draft;
    }

    private StoreDraft Extend(RecoverySettings asked, List<string> used)
    {
        try
        {
            var setup = new BackupSetup(parts.Reloader.File.Sources, asked.Text) { UsedJobs = used };
            return setup.PlanRecovery(asked, SettingsApi.PlaceOf(asked.Store), _settings.MailOf(asked.Mail));
        }
        // Its message has lines of a text that the client has not seen.
        catch (ConfigException e)
        {
            throw ProblemDetailsException.Wrong(SettingsApi.Words(e.Errors[0]));
        }
    }

    // The last directory is closed to others until it has its own mode again. Its owner must pass those above it.
    private static void Create(string directory, UnixFileMode mode)
    {
        if (Directory.Exists(directory) || OperatingSystem.IsWindows())
            return;
        Create(Path.GetDirectoryName(directory)!, Open);
        Directory.CreateDirectory(directory, mode).UnixFileMode = mode;
    }

    private async Task<FoundBackup> InspectAsync(StoreDraft draft, CancellationToken cancellation)
    {
        var config = _settings.Load(draft.Text);
        var configured = config.FindStore(draft.Store)
            ?? throw ProblemDetailsException.NotFound("the configuration has no store of this name");
        await using var store = await OpenAsync(config, configured, cancellation);
        if (await UnopenedRepository.IsAsync(store, cancellation))
            throw ProblemDetailsException.Wrong(
                "this backup is encrypted: give its recovery sheet, or the password of its restic repository"
            );
        using var scratch = ScratchDirectory.Make();
        await using var state = SqliteStateDb.Open(scratch.Path);
        var problems = await StoreRecords.ReadSteadyAsync(state, parts.Services.Time, store, cancellation);
        var contents = new BackupContents(state, store.Facts);
        var snapshots = await contents.ListSnapshotsAsync(cancellation);
        var jobs = await contents.ListJobsAsync(cancellation);
        var hasOthers =
            jobs.Count == 0 && (snapshots.Count > 0 || await RemovedCopies.ListAsync(store, cancellation) is not []);
        var others =
            "This place has saved files, but no job that this page can continue. To get them, run on the server: "
            + $"holdfast restore --backup {ShellWord.Of(configured.Network?.Url ?? store.Facts.Location)} --to ./back";
        return new FoundBackup
        {
            Jobs = jobs,
            Snapshots = [.. snapshots.Select(one => SnapshotsHandler.Row(one, config))],
            Problems =
            [
                .. problems.Select(problem => problem.Message),
                .. hasOthers ? [others] : Array.Empty<string>(),
            ],
            PlainNames = store.Facts.Encryption is { HidesNames: false },
            HasSelfBackup = await store.StatAsync(ArchiveName.Directory, cancellation) is not null,
        };
    }

    private async Task<IStore> OpenAsync(HoldfastConfig config, StoreConfig store, CancellationToken cancellation)
    {
        try
        {
            return await parts.Services.Stores.ForRecovery(config).OpenAsync(store.Name, null, false, cancellation);
        }
        catch (EncryptionMismatchException e)
        {
            throw ProblemDetailsException.Wrong(
                e.Marked is not { } marked
                    ? "this place is not encrypted: leave out the recovery sheet, or check the place"
                : store.Encrypt is null ? $"this backup is encrypted: give its recovery sheet, with the id {marked.Key}"
                : $"the key is that of another backup: this one needs the recovery sheet with the id {marked.Key}"
            );
        }
        // What a client typed is no fault of the daemon.
        catch (StoreException e)
        {
            throw ProblemDetailsException.Wrong(e.Advice is { } advice ? $"{e.Cause}; {advice}" : e.Cause);
        }
    }

    private Task<RestoreAnswer> RecoverAsync(string job, JobRecovery asked)
    {
        var services = parts.Services;
        var found = services.Config.FindJob(job) ?? throw ProblemDetailsException.NotFound("job not found");
        if (
            found is not { KindInfo.Effect: JobEffect.CopiesFiles, From: { } source }
            || !found.To.Contains(asked.Store)
        )
            throw ProblemDetailsException.Wrong("store must be a destination to which the job copies files");
        return RestoresApi.RecoverAsync(parts, asked, source, ResumeAsync);

        async Task ResumeAsync(CancellationToken cancellation)
        {
            if (!asked.Resume)
                return;
            await services.TakeOverAsync(asked.Store, isDry: false, cancellation);
            await parts.BackgroundRuns.BeginAsync(job, ContinueAsync);
            parts.Overview.Forget();
        }

        // After an earlier snapshot, the first run asks whether the source is to lack the later changes. That was chosen.
        async Task<IReadOnlyList<RunRecord>> ContinueAsync(RunBegun begun, CancellationToken cancellation)
        {
            var runs = new List<RunRecord>();
            foreach (
                var run in await services.Runner.RunAsync(services.Gate, job, planOnly: false, begun, cancellation)
            )
            {
                var isAnswered =
                    run is { State: RunState.Refused, Reasons: RunReasons.EmptySource }
                    && run.Destination == asked.Store;
                runs.Add(
                    isAnswered ? await services.Runner.ApproveAsync(services.Gate, run, begun, cancellation) : run
                );
            }
            return runs;
        }
    }
}
