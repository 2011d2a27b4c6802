using System.Globalization;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Connects with the system's <c>ssh</c>, so that keys, agents, known hosts and jump hosts work as configured for OpenSSH. It never prompts, and refuses
/// hosts whose key has changed.
/// </summary>
internal static class SshCommand
{
    /// <summary>Starts <c>ssh</c>.</summary>
    /// <exception cref="SftpConnectionException">The program could not be started.</exception>
    public static SftpTransport Start(string program, IReadOnlyList<string> words, TimeProvider time, Dictionary<string, string>? variables = null) =>
        ProcessTransport.Start(program, words, "is the OpenSSH client installed?", time, variables);

    /// <summary>The arguments of <c>ssh</c>.</summary>
    /// <param name="options">The options of the store.</param>
    /// <param name="ciphers">The ciphers in order of preference; null for OpenSSH's default.</param>
    /// <param name="command">The command to run; null for the SFTP subsystem.</param>
    public static IReadOnlyList<string> Arguments(SftpStoreOptions options, string? ciphers = null, string? command = null)
    {
        var words = new List<string>
        {
            "-x", "-a", "-T",
            "-o", options.Password is null ? "BatchMode=yes" : "BatchMode=no",
            "-o", $"StrictHostKeyChecking={(options.TakesNewHosts ? "accept-new" : "yes")}",
            "-o", "ClearAllForwardings=yes",
            "-o", "PermitLocalCommand=no",
            "-o", "ControlMaster=no",
            "-o", "ControlPath=none",
            "-o", "ConnectTimeout=20",
            "-o", "ServerAliveInterval=15",
            "-o", "ServerAliveCountMax=3",
        };
        if (options.Password is not null) words.AddRange(["-o", "NumberOfPasswordPrompts=1"]);
        // The keys of an agent could use up the attempts that the server allows.
        if (options is { Password: not null, Identity: null }) words.AddRange(["-o", "PubkeyAuthentication=no"]);
        if (ciphers is not null) words.AddRange(["-o", $"Ciphers={ciphers}"]);
        if (options.ConfigFile is { } file) words.AddRange(["-F", file]);
        if (options.Identity is { } identity) words.AddRange(["-i", identity, "-o", "IdentitiesOnly=yes"]);
        if (options.Port is { } port) words.AddRange(["-p", port.ToString(CultureInfo.InvariantCulture)]);
        if (options.User is { } user) words.AddRange(["-l", user]);
        if (command is null) words.Add("-s");
        words.AddRange(["--", options.Host, command ?? "sftp"]);
        return words;
    }
}

/// <summary>
/// Prefers AES ciphers where the processor supports them: they are several times faster than OpenSSH's former default. Ciphers set in
/// <c>ssh_config</c> are not changed.
/// </summary>
internal static class SshCiphers
{
    private static readonly string[] Cheap = ["aes128-gcm@openssh.com", "aes256-gcm@openssh.com"];

    /// <summary>The default ciphers with the fast ones first; null where ciphers are configured, or the fast ones are not available.</summary>
    /// <param name="configured">The output of <c>ssh -G</c> for the host.</param>
    /// <param name="usual">Its output without any configuration.</param>
    public static string? Prefer(string configured, string usual)
    {
        if (Named(configured) is not { } names || Named(usual) is not { } built || !names.SequenceEqual(built, StringComparer.Ordinal)) return null;
        return Cheap.All(names.Contains) ? string.Join(',', Cheap.Concat(names.Except(Cheap, StringComparer.Ordinal))) : null;
    }

    private static string[]? Named(string output) =>
        output.Split('\n').FirstOrDefault(line => line.StartsWith("ciphers ", StringComparison.Ordinal))?["ciphers ".Length..].Trim().Split(',');
}
