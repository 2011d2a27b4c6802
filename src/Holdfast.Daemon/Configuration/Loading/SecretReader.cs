using Holdfast.Adapters.Files;
using Holdfast.Adapters.Programs;
using Holdfast.Adapters.Secrets;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Reads secrets from where the configuration says they are, each time they are needed: one that was changed holds from then on.</summary>
/// <param name="paths">Looks at paths.</param>
/// <param name="variable">The environment.</param>
/// <param name="isPrivileged">Whether this process is the superuser or has its capabilities: then programs and files must be safe from others.</param>
/// <param name="time">The clock.</param>
public sealed class SecretReader(IPathResolver paths, Func<string, string?> variable, bool isPrivileged, TimeProvider time) : ISecretReader
{
    private const int LongestSecret = 64 << 10;
    private const int OthersReadOrChange = 0b000_010_110;
    private const int OthersChange = 0b000_010_010;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>The state directory. Secret files may belong to root or to the owner of this directory, which is the account that saves them for the dashboard. Null: only to root.</summary>
    public string? StateDirectory { get; init; }

    /// <inheritdoc/>
    public async ValueTask<string> ReadAsync(Secret secret, CancellationToken cancellation)
    {
        var line = (await ReadAllAsync(secret, cancellation)).Split('\n', 2)[0].TrimEnd('\r');
        return line.Length > 0 ? line : throw new SecretException($"{secret}: its first line is empty");
    }

    /// <inheritdoc/>
    public async ValueTask<string> ReadAllAsync(Secret secret, CancellationToken cancellation)
    {
        return secret.Place switch
        {
            // Passphrases that are not UTF-8 keep the meaning they had when keys were protected with them.
            SecretPlace.File => TextDecoder.Decode(await FromFileAsync(secret.Value, cancellation)).Text,
            SecretPlace.Environment => variable(secret.Value) ?? throw new SecretException($"{secret}: the environment variable is not set"),
            SecretPlace.Command => await FromCommandAsync(secret, cancellation),
            _ => secret.Value,
        };
    }

    /// <inheritdoc/>
    public async ValueTask<byte[]> ReadBytesAsync(Secret secret, CancellationToken cancellation) =>
        secret.Place == SecretPlace.File ? await FromFileAsync(secret.Value, cancellation) : System.Text.Encoding.UTF8.GetBytes(await ReadAllAsync(secret, cancellation));

    private async ValueTask<byte[]> FromFileAsync(string path, CancellationToken cancellation)
    {
        try
        {
            var bytes = PipedSecret.TryReadAsync(path, LongestSecret + 1) is { } piped
                ? await piped.WaitAsync(cancellation)
                : await FromRegularFileAsync(path, cancellation);
            return bytes.Length <= LongestSecret ? bytes : throw new SecretException($"file:{path}: too long for a secret");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { throw new SecretException($"file:{path}: {e.Message}"); }
    }

    private async ValueTask<byte[]> FromRegularFileAsync(string path, CancellationToken cancellation)
    {
        var resolved = paths.Resolve(path);
        if (resolved.End is not { Kind: PathStepKind.File } end) throw new SecretException($"file:{path}: {resolved.Trouble ?? "file not found"}; put the secret there with mode 600, or change the setting");
        // Container runtimes mount secrets read-only, and readable by every user of the container.
        var forbidden = end.IsOnReadOnlyMount ? OthersChange : OthersReadOrChange;
        if ((end.Mode & forbidden) != 0) throw new SecretException($"file:{path}: accessible to other users; fix it with: chmod 600 {path}");
        Trust($"file:{path}", resolved, StateDirectory is null ? null : paths.Resolve(StateDirectory).End?.Uid);
        await using var file = new FileStream(resolved.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[Math.Min(file.Length, LongestSecret + 1)];
        return bytes[..await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation)];
    }

    // No shell: words are parted by blanks, and nothing else in them means anything.
    private async ValueTask<string> FromCommandAsync(Secret secret, CancellationToken cancellation)
    {
        var words = secret.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var name = $"command:{words[0]}";
        if (!Path.IsPathRooted(words[0])) throw new SecretException($"{name}: use the full path of the program");
        Trust(name, paths.Resolve(words[0]), null);
        var home = variable("HOME") is { } own ? new Dictionary<string, string> { ["HOME"] = own } : [];
        var result = await ProgramRunner.RunAsync(new ProgramCall { Path = words[0], Arguments = words[1..], Environment = home, Timeout = Patience, MaxOutput = LongestSecret }, time, cancellation);
        // What it says on standard output may be half of a secret, even when it fails.
        return result.Succeeded ? result.Output : throw new SecretException($"{name}: {(result with { Output = "" }).Summary}");
    }

    private void Trust(string name, ResolvedPath resolved, int? owner)
    {
        if (isPrivileged && FileTrust.Problem(resolved, new Origin(OriginKind.File, resolved.Path), "", owner) is { } problem) throw new SecretException($"{name}: found {problem.Found}, expected {problem.Expected}. {problem.Advice}");
    }
}
