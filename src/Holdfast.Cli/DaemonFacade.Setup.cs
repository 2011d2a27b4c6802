using System.Security.Cryptography;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Adapters.Stores;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.Daemon;
using Holdfast.Daemon.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Running;

namespace Holdfast.Cli;

/// <content>What <c>holdfast backup</c> remembers.</content>
internal sealed partial class DaemonFacade
{
    private const UnixFileMode Directory700 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>A word as a shell needs it.</summary>
    public static string Quote(string word) => ShellWord.Of(word);

    /// <inheritdoc cref="ProgramPath.Of"/>
    public static string FindProgram(string program) => ProgramPath.Of(program);

    /// <summary>Whether two directories are in the same file system.</summary>
    public static bool ShareDisk(string one, string other) =>
        new SystemPathResolver().Resolve(one).End?.Device == new SystemPathResolver().Resolve(other).End?.Device;

    /// <summary>Calculates what a backup adds to the configuration. Nothing is written.</summary>
    public async Task<BackupChange> PlanBackupAsync(BackupArguments request, CancellationToken cancellation)
    {
        if (StateDenial is { } denial)
            throw new CommandException(ExitCode.Failed, denial);
        if (request.KeyFiles.Append(request.PasswordFile ?? "").FirstOrDefault(PipedSecret.IsAt) is { } pipe)
            throw new CommandException(
                ExitCode.Usage,
                $"{pipe} is a pipe, which later runs cannot read; name a file with mode 600"
            );
        if (StoreProtection.PasswordAmong(request.KeyFiles) is { } sheet)
            request = request with { PasswordFile = sheet, KeyFiles = [] };
        var file = KeptConfigFile;
        var sources = Sources(file, null);
        var text = new SettingsFile(sources).Read();
        var change = new BackupSetup(sources, text).Plan(request);
        if (!change.IsNewJob)
            return change;
        if (change is { Sheet: not null, Destination.Sftp: { } server })
            request = request with { ResolvedUrl = await server.ResolveUrlAsync(cancellation) };
        var continued = await FindEarlierAsync(change, sources, request, cancellation);
        return new BackupSetup(sources, text).Plan(continued ?? request);
    }

    /// <summary>Tests a new destination and saves the change. If either fails, nothing of it stays.</summary>
    /// <exception cref="CommandException">The destination cannot be used, or the file was changed meanwhile.</exception>
    public async Task SaveAsync(BackupChange change, CancellationToken cancellation)
    {
        using var ownership = new StateOwnership(change.Config, context.IsRoot);
        var (made, isSaved) = (new Stack<string>(), false);
        try
        {
            // Only the last directory is made, and only at first: a missing one may be a disk that is not mounted.
            if (change is { IsNewJob: true, Destination: { Path: { } path, Removable: false } })
                Make(path, Directory700);
            if (change.HasSecrets)
            {
                Make(StateDirectory, Directory700);
                Make(change.Secrets.Directory, Directory700);
                change.Secrets.Write();
            }
            if (change.IsNewJob || change.HasSecrets)
                await TestAsync(change, cancellation);
            var settings = new SettingsFile(Sources(change.Config.File, null));
            isSaved = settings.Save(change.After, SettingsFile.Digest(change.Before), isForDaemon: true);
            if (!isSaved)
                throw new CommandException(ExitCode.Failed, $"{settings.Path} was changed meanwhile; try again");
        }
        finally
        {
            // Saving can also fail after the file has its new content, which needs the secrets.
            if (
                !isSaved
                && (
                    change.After == change.Before
                    || new SettingsFile(Sources(change.Config.File, null)).Read() != change.After
                )
            )
            {
                change.Secrets.Remove();
                foreach (var directory in made.Where(one => !Directory.EnumerateFileSystemEntries(one).Any()))
                    Directory.Delete(directory);
            }
        }

        void Make(string directory, UnixFileMode mode)
        {
            if (Path.Exists(directory) || OperatingSystem.IsWindows())
                return;
            Directory.CreateDirectory(directory, mode);
            made.Push(directory);
        }
    }

    // The request with what its destination tells of an earlier backup; null if that cannot be read.
    private async Task<BackupArguments?> FindEarlierAsync(
        BackupChange change,
        ConfigSources sources,
        BackupArguments request,
        CancellationToken cancellation
    )
    {
        var name = change.Destination.Name;
        // The new configuration names secret files that are not written yet.
        var readable =
            name == request.Destination
                ? change.Config
                : StoreLocation.Load(request.Destination, name, sources, request.KeyFiles, null, request.PasswordFile);
        using var scratch = ScratchDirectory.Make();
        await using var process = OpenTemporary(readable, scratch);
        var services = process.Services;
        try
        {
            await using var store = await services.Stores.ForTest(readable).OpenAsync(name, null, false, cancellation);
            // A job that is added without reading it would lack its filters and rules.
            if (await UnopenedRepository.IsAsync(store, cancellation))
                throw new CommandException(
                    ExitCode.StoreUnavailable,
                    $"{store.Facts.Location} is a repository in restic's format; nothing was changed. To use it, pass --password-file FILE"
                );
            // A new key cannot take them over, and the job would stay in the configuration.
            if (
                change.Sheet is not null
                && request.KeyFiles.Count == 0
                && await store
                    .ListAsync(ListRequest.Everything, cancellation)
                    .AnyAsync(entry => entry.IsFile, cancellation)
            )
                throw new CommandException(
                    ExitCode.StoreUnavailable,
                    $"{store.Facts.Location} has files that are not encrypted; nothing was changed. To continue them, pass --no-encrypt; to encrypt, choose an empty place"
                );
            await StoreRecords.ReadSteadyAsync(services.State, context.Time, store, cancellation);
            var contents = new BackupContents(services.State, store.Facts) { Folders = request.Folders };
            var jobs = await contents.ListJobsAsync(cancellation);
            return request with
            {
                Earlier = jobs,
                Restored = await contents.ListRestoredAsync(jobs, cancellation),
                HasPlainNames = store.Facts.Encryption is { HidesNames: false },
            };
        }
        catch (EncryptionMismatchException e)
            when (e.Marked is { } marked && request.KeyFiles.Count == 0 && name != request.Destination)
        {
            throw new CommandException(
                ExitCode.StoreUnavailable,
                $"{change.Destination.Location} has a backup that is encrypted with key {marked.Key}; nothing was changed. "
                    + "To continue it, pass --key SHEET"
            );
        }
        // The test of the destination reports it.
        catch (StoreException)
        {
            return null;
        }
    }

    private HoldfastProcess OpenTemporary(HoldfastConfig usable, ScratchDirectory state) =>
        HoldfastProcess.Open(
            usable with
            {
                StateDirectory = state.Path,
                TempDirectory = null,
            },
            writes: true,
            null,
            Log.Silent,
            context.Time,
            new Random(RandomNumberGenerator.GetInt32(int.MaxValue))
        );

    private async Task TestAsync(BackupChange change, CancellationToken cancellation)
    {
        using var scratch = ScratchDirectory.Make();
        await using var process = OpenTemporary(change.Config, scratch);
        var result = await DraftTester.TestAsync(
            change.Config,
            process.Services,
            change.Destination.Name,
            cancellation
        );
        if (result.Works)
            return;
        throw new CommandException(
            ExitCode.StoreUnavailable,
            [
                $"{change.Destination.Location}: {result.Message}{(result.Advice is { } advice ? $"; {advice}" : "")}",
                change.Destination.Repository is null
                    ? "nothing was changed. To continue a backup that is there, pass --key SHEET, or --no-encrypt if it has no key"
                    : "nothing was changed",
            ]
        );
    }
}
