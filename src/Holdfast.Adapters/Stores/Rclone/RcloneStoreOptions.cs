using System.Collections;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Secrets;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>Options of stores of kind <c>rclone</c>.</summary>
public sealed record RcloneStoreOptions : NetworkStoreOptions
{
    /// <summary>The defaults. Rclone retries failed requests itself, and listings can take long.</summary>
    public RcloneStoreOptions() => Rules = NetworkRules.Default with { TryLimit = TimeSpan.FromMinutes(10) };

    /// <summary>The remote and the folder in it, in rclone's notation: <c>box:folder</c>.</summary>
    public required string Remote { get; init; }

    /// <summary>The full path of the program; null to search for it.</summary>
    public string? Program { get; init; }

    /// <summary>The <c>rclone.conf</c> with the remote; null for rclone's default.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>The password of an encrypted <c>rclone.conf</c>; null if it is not encrypted.</summary>
    public Secret? Password { get; init; }

    /// <summary>The time in which a remote writes a file to its disk. Linux takes up to 35 s, and a journal 30 s more.</summary>
    public TimeSpan FlushWait { get; init; } = TimeSpan.FromSeconds(70);

    /// <inheritdoc/>
    public override string Location => $"rclone:{Remote}";

    /// <summary>Starts rclone, or returns a shared process.</summary>
    internal Func<RcloneLaunch, IRcloneLine> Reach { get; init; } = RcloneHosts.Take;

    /// <summary>The environment of this process.</summary>
    internal IReadOnlyDictionary<string, string> Variables { get; init; } =
        Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(pair => (string)pair.Key, pair => (string?)pair.Value ?? "", StringComparer.Ordinal);

    /// <inheritdoc/>
    public override bool Overlaps(NetworkStoreOptions? other)
    {
        if (other is not RcloneStoreOptions rclone || ConfigFile != rclone.ConfigFile) return false;
        var (left, right) = (Remote.Split(':', 2), rclone.Remote.Split(':', 2));
        return left[0] == right[0] && Overlap("/" + left[^1].Trim('/'), "/" + right[^1].Trim('/'));
    }

    /// <inheritdoc/>
    public override string Machine => Remote.Split(':', 2)[0];

    /// <inheritdoc/>
    public override NetworkStoreOptions Below(string directory) => this with { Remote = Remote.EndsWith(':') ? Remote + directory : $"{Remote.TrimEnd('/')}/{directory}" };

    /// <summary>Options for starting rclone.</summary>
    /// <param name="store">Name of the store.</param>
    internal RcloneLaunch Launch(string store) => new()
    {
        Program = Program ?? "rclone",
        ConfigFile = ConfigFile ?? "",
        Password = Password is { } password ? cancellation => ReadSecretAsync(store, secrets => secrets.ReadAsync(password, cancellation)) : null,
        Environment = Variables,
        Time = Time,
    };
}
