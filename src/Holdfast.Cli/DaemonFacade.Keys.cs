using System.Security.Cryptography;
using Holdfast.Adapters.Encryption;
using Holdfast.Cli.Host;
using Holdfast.Contracts;
using Holdfast.Daemon.Configuration;
using Holdfast.State;

namespace Holdfast.Cli;

/// <content>Keys of encrypted stores.</content>
internal sealed partial class DaemonFacade
{
    /// <summary>Makes a key and keeps it in a file, for its owner alone, under a name that must be free.</summary>
    /// <param name="path">The file.</param>
    /// <param name="passphrase">What opens it; null for nothing.</param>
    /// <param name="isDryRun">Whether nothing is written.</param>
    /// <returns>The key's id; null on a dry run.</returns>
    /// <exception cref="CommandException">The file already exists.</exception>
    public static string? CreateKey(string path, string? passphrase, bool isDryRun) => Keep(path, EncryptionKey.Create(RandomNumberGenerator.Fill), KeyFile.Write, passphrase, isDryRun) is { } key ? key.Id : null;

    /// <summary>Makes a key file of recovery lines.</summary>
    /// <param name="path">The file.</param>
    /// <param name="lines">What was printed.</param>
    /// <param name="passphrase">What opens the file; null for nothing.</param>
    /// <param name="isDryRun">Whether nothing is written.</param>
    /// <returns>The key's id.</returns>
    /// <exception cref="CommandException">The lines are invalid, or the file already exists.</exception>
    public static string RestoreKey(string path, IEnumerable<string> lines, string? passphrase, bool isDryRun)
    {
        try
        {
            var key = RecoveryLines.Read(lines);
            Keep(path, key, StoreProtection.TypedSheetOf, passphrase, isDryRun);
            return key.Id;
        }
        catch (EncryptionException problem) { throw new CommandException(ExitCode.Usage, problem.Message); }
    }

    /// <summary>A key's id, and its recovery lines.</summary>
    /// <param name="path">The file.</param>
    /// <param name="passphrase">Asked for what opens it, if something does.</param>
    /// <exception cref="CommandException">It is no key file, or is not opened by that.</exception>
    public static (string Id, IReadOnlyList<string> Lines) Recovery(string path, Func<string?> passphrase)
    {
        try
        {
            var text = TextDecoder.Decode(SmallFile.ReadBytes(path)).Text;
            var key = KeyFile.Read(text, KeyFile.NeedsPassphrase(text) ? passphrase() : null);
            return (key.Id, RecoveryLines.Of(key));
        }
        catch (EncryptionException problem) { throw new CommandException(ExitCode.Usage, $"{path}: {problem.Message}"); }
    }

    private static EncryptionKey? Keep(string path, EncryptionKey key, Func<EncryptionKey, string> plain, string? passphrase, bool isDryRun)
    {
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        if (Path.Exists(path)) throw new CommandException(ExitCode.Usage, $"{path} already exists: an overwritten key cannot be recovered");
        if (isDryRun) return null;
        // The name is taken first: of two that are made at once one is refused.
        using (new FileStream(path, FileMode.CreateNew, FileAccess.Write)) { }
        try { AtomicFile.Write(path, System.Text.Encoding.UTF8.GetBytes(passphrase is null ? plain(key) : KeyFile.Write(key, passphrase, RandomNumberGenerator.Fill)), Owner); }
        catch
        {
            File.Delete(path);
            throw;
        }
        return key;
    }
}
