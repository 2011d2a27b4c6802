using Holdfast.Adapters.Programs;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.Contracts.Control;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Running;
using Holdfast.State.Sqlite;

namespace Holdfast.Cli;

internal sealed partial class DaemonFacade
{
    /// <summary>Whether a text names a snapshot rather than a time.</summary>
    public static bool IsSnapshotName(string text) => SnapshotNames.IsName(text);

    /// <summary>Runs a request about a backup in this process, with a temporary state.</summary>
    /// <exception cref="CommandException">The location is wrong, or no temporary state can be made.</exception>
    public async Task<int> CarryOutAsync(
        ControlRequest request,
        BackupChoice backup,
        Action<ControlEvent> onEvent,
        CancellationToken cancellation
    )
    {
        try
        {
            using var scratch = ScratchDirectory.Make();
            var sources = Sources("--backup", null) with
            {
                StateDirectory = scratch.Path,
                Flags = new Dictionary<string, string>(),
            };
            if (backup is { Keys: [], PasswordFile: null })
                backup = backup with { PasswordFile = await FindResticPasswordAsync(backup, sources, cancellation) };
            var usable = StoreLocation.Load(
                backup.Location,
                StoreLocation.Backup,
                sources,
                backup.Keys,
                backup.PassphraseFile,
                backup.PasswordFile,
                backup.Host
            );
            // The server into which dumps are loaded comes from the configuration.
            if (
                request.Options.GetValueOrDefault("to") is [not '/', ..] to
                && (File.Exists(NewConfigFile) ? Load().Required : Load().Config)?.FindStore(to)
                    is { Dumps: not null } server
            )
                usable = usable with { Stores = [.. usable.Stores, server] };
            await using var process = OpenTemporary(usable, scratch);
            string[] arguments =
            [
                "--backup",
                StoreLocation.WithoutSecrets(backup.Location),
                .. backup.Keys.SelectMany(key => new[] { "--key", key }),
                .. backup.PassphraseFile is { } file ? ["--passphrase-file", file] : Array.Empty<string>(),
                .. backup.PasswordFile is { } password and not StoreLocation.PasswordVariable
                    ? ["--password-file", password]
                    : Array.Empty<string>(),
                .. backup.Host is { } host ? ["--host", host] : Array.Empty<string>(),
            ];
            var options = new Dictionary<string, string>(request.Options)
            {
                ["store"] = StoreLocation.Backup,
                ["backup"] = "true",
                // For the commands that messages suggest.
                ["backup-arguments"] = string.Join(' ', arguments.Select(word => ShellWord.Of(word))),
            };
            return await process
                .Handler()
                .HandleAsync(request with { Options = options }, new Sink(onEvent), cancellation);
        }
        catch (Exception problem) when (problem is JobException or StateException)
        {
            throw new CommandException(problem is JobException ? ExitCode.Usage : ExitCode.Failed, problem.Message);
        }
    }

    // The variables may be set in every shell, so they count only for a repository.
    private async Task<string?> FindResticPasswordAsync(
        BackupChoice backup,
        ConfigSources sources,
        CancellationToken cancellation
    )
    {
        var password =
            context.Variable("RESTIC_PASSWORD_FILE") is { Length: > 0 } file ? context.FullPath(file)
            : context.Variable("RESTIC_PASSWORD") is { Length: > 0 } ? StoreLocation.PasswordVariable
            : null;
        if (password is null)
            return null;
        if (StoreLocation.Fields(backup.Location).Contains(("kind", "rest")))
            return password;
        using var scratch = ScratchDirectory.Make();
        var plain = StoreLocation.Load(backup.Location, StoreLocation.Backup, sources, [], null);
        await using var process = OpenTemporary(plain, scratch);
        try
        {
            await using var store = await process.Services.OpenAsync(StoreLocation.Backup, false, cancellation);
            return await UnopenedRepository.IsAsync(store, cancellation) ? password : null;
        }
        // The command meets the same error, and reports it.
        catch (StoreException)
        {
            return null;
        }
    }
}
