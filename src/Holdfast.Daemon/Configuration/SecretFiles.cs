using System.Text;
using Holdfast.State;

namespace Holdfast.Daemon.Configuration;

/// <summary>Keeps secrets outside of the configuration, each in a file that only Holdfast can read.</summary>
public static class SecretFiles
{
    /// <summary>Name of the secret of a mail account.</summary>
    public const string Mail = "mail";

    /// <summary>The beginning of the names of encryption keys, which no other secret may replace.</summary>
    public const string KeyPrefix = "key_";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The file for a new secret.</summary>
    /// <param name="stateDirectory">The state directory.</param>
    /// <param name="name">What the secret is for.</param>
    /// <param name="configurations">Texts of configurations. A file that one of them names is not replaced.</param>
    public static string FileFor(string stateDirectory, string name, IReadOnlyList<string> configurations) =>
        Enumerable.Range(1, int.MaxValue).Select(number => Path.Combine(stateDirectory, "secrets", number == 1 ? $"{name}.secret" : FormattableString.Invariant($"{name}-{number}.secret")))
            .First(path => !configurations.Any(text => text.Contains(path, StringComparison.Ordinal)));

    /// <summary>Saves a secret in the state directory, which is created if it does not exist.</summary>
    /// <returns>The file.</returns>
    /// <exception cref="IOException">It could not be written.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not.</exception>
    public static string Save(string stateDirectory, string name, string secret, IReadOnlyList<string> configurations)
    {
        var file = FileFor(stateDirectory, name, configurations);
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        else Directory.CreateDirectory(Path.GetDirectoryName(file)!, OwnerOnly | UnixFileMode.UserExecute);
        AtomicFile.Write(file, Encoding.UTF8.GetBytes(secret + "\n"), OwnerOnly);
        return file;
    }
}
