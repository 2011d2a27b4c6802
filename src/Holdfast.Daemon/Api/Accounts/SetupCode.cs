using System.Security.Cryptography;
using System.Text;
using Holdfast.State;

namespace Holdfast.Daemon.Api.Accounts;

/// <summary>
/// The code that is needed to create the first account. It is in a file of the state directory: only users who may read that
/// file can become the first administrator.
/// </summary>
internal sealed class SetupCode(string stateDirectory)
{
    /// <summary>Name of the file.</summary>
    public const string FileName = "setup-code";

    // No letters or digits that are taken for each other.
    private const string Alphabet = "23456789ABCDEFGHJKMNPQRSTVWXYZ";
    private const int Groups = 4;
    private const int GroupLength = 4;
    private const char Separator = '-';

    // A command and the start of the daemon may ask for it at the same time.
    private static readonly Lock Gate = new();
    private readonly string _path = Path.Combine(stateDirectory, FileName);

    /// <summary>The code; made when there is none.</summary>
    public string Read()
    {
        lock (Gate)
        {
            // Codes without separators are those of earlier versions, which wrote them to logs. A damaged one
            // may be short enough to guess.
            if (File.Exists(_path) && SmallFile.ReadText(_path).Trim() is var known && IsValid(known)) return known;
            var code = string.Join(Separator, Enumerable.Range(0, Groups).Select(_ => RandomNumberGenerator.GetString(Alphabet, GroupLength)));
            AtomicFile.Write(_path, Encoding.ASCII.GetBytes(code + "\n"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
            return code;
        }
    }

    /// <summary>Whether a text is the code; separators may be left out.</summary>
    public bool IsTyped(string text) => Secrets.AreEqual(Plain(text), Plain(Read()));

    /// <summary>Lets go of it: there is an account.</summary>
    public void Forget() => File.Delete(_path);

    private static bool IsValid(string code) =>
        code.Split(Separator) is { Length: Groups } groups
        && groups.All(group => group.Length == GroupLength && group.All(Alphabet.Contains));

    private static string Plain(string code) => code.Trim().Replace($"{Separator}", "", StringComparison.Ordinal).ToUpperInvariant();
}
