using System.Security.Cryptography;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Programs;

namespace Holdfast.Daemon.Configuration;

/// <summary>Decides how a new destination of backups is protected, and makes its secret and its recovery sheet.</summary>
/// <param name="Field">The setting of the store, as YAML.</param>
/// <param name="Sheet">The new recovery sheet; null if the user brought the key.</param>
internal sealed record StoreProtection(string Field, RecoverySheet? Sheet)
{
    /// <summary>The protection of a new destination; null for none.</summary>
    /// <param name="store">The destination.</param>
    /// <param name="location">Its location as <c>--backup</c> takes it, without secrets.</param>
    /// <param name="request">What the user asked for.</param>
    /// <param name="secrets">Gets the new secret.</param>
    public static StoreProtection? Choose(
        StoreConfig store,
        string location,
        BackupArguments request,
        NewSecrets secrets
    )
    {
        if (request.KeyFile is { } own)
            return new(FieldOf(own), null);
        if (!(request.Encrypts ?? store.IsRemote))
            return null;
        // The sheet is the key file, so that a copy of it opens the backup as it is.
        var text = KeyFile.WriteWithComment(EncryptionKey.Create(RandomNumberGenerator.Fill), Instructions(location));
        var file = secrets.Add($"{store.Name}.key", text);
        return new(FieldOf(file), new RecoverySheet(file, text));

        static string FieldOf(string key) => $"encrypt: {{ key: {YamlText.Scalar($"file:{key}")} }}";
    }

    /// <summary>Whether only the owner of a secret can read a store.</summary>
    public static bool IsProtected(StoreConfig store) => store.Encrypt is not null;

    /// <summary>The command that restores a backup on another machine.</summary>
    public static string RestoreCommand(string location, bool isProtected) =>
        $"holdfast restore --backup {ShellWord.Of(location)}{(isProtected ? " --key sheet.txt" : "")} --to ./restored";

    private static string Instructions(string location) =>
        $"""
            Holdfast recovery sheet for the backup of {Environment.MachineName}
            Nobody can restore the backup without it. Keep it secret, and away from that machine.

            1. Save this text as sheet.txt, and run: chmod 600 sheet.txt
               From paper, run 'holdfast key restore sheet.txt' and type the last four lines.
            2. {RestoreCommand(location, isProtected: true)}
            A server also asks for its SSH key or access keys, which are not on this sheet.
            """;
}

/// <summary>What a user keeps in another place to open a backup.</summary>
/// <param name="File">The file in which Holdfast keeps it.</param>
/// <param name="Text">Its content, which is a secret.</param>
internal sealed record RecoverySheet(string File, string Text)
{
    /// <inheritdoc/>
    public override string ToString() => File;
}
