using Holdfast.Contracts.Api;

namespace Holdfast.Daemon.Configuration;

/// <summary>What <c>holdfast backup</c> was asked for.</summary>
/// <param name="Folders">The directories to save, absolute.</param>
/// <param name="Destination">An absolute path, a URL, or the name of a configured store.</param>
internal sealed record BackupArguments(IReadOnlyList<string> Folders, string Destination)
{
    /// <summary>Whether the destination is encrypted; null for the default of its kind.</summary>
    public bool? Encrypts { get; init; }

    /// <summary>Existing key files, absolute and the newest first; none to create one if needed.</summary>
    public IReadOnlyList<string> KeyFiles { get; init; } = [];

    /// <summary>The file with the password of a repository in restic's format, absolute; null for plain files.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The name of this machine in a repository; null for its own.</summary>
    public string? Host { get; init; }

    /// <summary>Patterns to add to the <c>exclude</c> of the job.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>Files to add to its <c>exclude-file</c>, absolute.</summary>
    public IReadOnlyList<string> ExcludeFiles { get; init; } = [];

    /// <summary>The jobs of an earlier installation that the destination has records of, the latest first.</summary>
    public IReadOnlyList<FoundJob> Earlier { get; init; } = [];

    /// <summary>The names of those jobs whose files are in the folders.</summary>
    public IReadOnlyList<string> Restored { get; init; } = [];

    /// <summary>Whether the destination is encrypted already, without its names.</summary>
    public bool HasPlainNames { get; init; }

    /// <summary>The URL of an SFTP destination that needs no <c>ssh_config</c>, for its recovery sheet; null for none.</summary>
    public string? ResolvedUrl { get; init; }
}

/// <summary>The change of the configuration that a <see cref="BackupArguments"/> needs.</summary>
/// <param name="Before">The text of the configuration; empty if there is none.</param>
/// <param name="After">The new text, which may be the same.</param>
/// <param name="Config">The new configuration.</param>
/// <param name="Job">The job that saves the folders.</param>
/// <param name="Destination">Its store.</param>
internal sealed record BackupChange(
    string Before,
    string After,
    HoldfastConfig Config,
    JobConfig Job,
    StoreConfig Destination
)
{
    /// <summary>The destination as <c>--backup</c> takes it, without secrets; null for a server that was given by its name.</summary>
    public string? Location { get; init; }

    /// <summary>Whether no job wrote to the destination before.</summary>
    public bool IsNewJob { get; init; }

    /// <summary>What the new job lacks of those that wrote to the destination before.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The secret files that the new text names.</summary>
    public required NewSecrets Secrets { get; init; }

    /// <summary>Whether there are such files to write, which an unchanged text may have lost.</summary>
    public bool HasSecrets => Secrets.Files.Count > 0;

    /// <summary>The recovery sheet of a new key; null if none was made.</summary>
    public RecoverySheet? Sheet { get; init; }
}
