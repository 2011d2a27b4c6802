namespace Holdfast.Cli;

/// <summary>A backup that is read without configuration and state.</summary>
/// <param name="Location">An absolute path, or a URL.</param>
/// <param name="Keys">Absolute paths of its key files, the newest first.</param>
/// <param name="PassphraseFile">Absolute path of the file with their passphrase; null for none.</param>
internal sealed record BackupChoice(string Location, IReadOnlyList<string> Keys, string? PassphraseFile)
{
    /// <summary>Absolute path of the file with the password of a repository; null for a backup of plain files.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The only machine whose snapshots in that repository are read; null for all.</summary>
    public string? Host { get; init; }
}
