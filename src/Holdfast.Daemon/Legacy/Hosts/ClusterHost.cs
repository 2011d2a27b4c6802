using System.Globalization;
using System.Text.RegularExpressions;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>A kind of data that hosts have and take.</summary>
/// <param name="Share">Name of its share.</param>
/// <param name="Place">Where it is below the root of all data.</param>
/// <param name="Setting">Its key in <c>storage_paths</c>.</param>
/// <param name="Short">What <c>receive_…</c> and <c>subdirs</c> call it.</param>
internal sealed record HostData(string Share, string Place, string Setting, string Short)
{
    /// <summary>Everything that hosts can be told to take or not.</summary>
    public static IReadOnlyList<HostData> All { get; } =
        [new("games", "data/games", "games", "games"), new("training", "data/training", "training_data", "npz"), new("models", "models", "models", "models")];

    /// <summary>The shares that players write games to.</summary>
    public static IReadOnlyList<string> OfGames { get; } = ["games", "selfplay"];

    /// <summary>The shares that are distributed.</summary>
    public static IReadOnlyList<string> OfSets { get; } = ["training", "models"];

    /// <summary>The key that says whether a host takes it.</summary>
    public string Receive => "receive_" + Short;
}

/// <summary>A directory of a host.</summary>
/// <param name="Share">Name of its share.</param>
/// <param name="Data">What it holds.</param>
/// <param name="Path">The directory, absolute.</param>
internal sealed record HostDirectory(string Share, HostData Data, string Path);

/// <summary>Whether a host takes part.</summary>
internal enum HostPresence : byte
{
    Ready,
    Away,
    Gone,
}

/// <summary>A host of a <c>distributed_hosts.yaml</c>, as its own settings describe it.</summary>
internal sealed partial class ClusterHost
{
    private static readonly string[] Providers = ["vast", "runpod", "lambda", "nebius", "vultr", "hetzner", "aws", "spot", "ephemeral"];
    private static readonly string[] InstanceIds = ["vast_instance_id", "runpod_id"];

    public ClusterHost(string name, int line, ForeignTable settings)
    {
        (Name, Line, Settings) = (name, line, settings);
        var address = settings["ssh_host"].Text ?? name;
        var at = address.LastIndexOf('@');
        // A password may stand behind the name; it is not needed, and never shown.
        OldUser = at > 0 ? address[..at].Split(':', 2)[0] : null;
        Address = address[(at + 1)..];
        User = settings["ssh_user"].Text ?? OldUser;
    }

    public string Name { get; }

    /// <summary>The line of its name.</summary>
    public int Line { get; }

    public ForeignTable Settings { get; }

    public string Address { get; }

    /// <summary>The address for SSH: behind NAT only the overlay network leads to it.</summary>
    public string SshAddress => Settings["nat_blocked"].Switch == true && Settings["tailscale_ip"].Text is { } overlay ? overlay : Address;

    public string? User { get; }

    /// <summary>The user that stands in the address, as in older files.</summary>
    public string? OldUser { get; }

    /// <summary>The port of SSH; null for the usual one.</summary>
    public int? Port => Settings["ssh_port"].Number is { } port and >= 1 and <= 65535 && port != 22 ? (int)port : null;

    public string Role => Settings["role"].Text?.ToLowerInvariant() ?? "";

    public string Status => Settings["status"].Text?.ToLowerInvariant() ?? "ready";

    /// <summary>What its status says.</summary>
    public HostPresence Presence => Status switch
    {
        "retired" or "destroyed" or "terminated" => HostPresence.Gone,
        "offline" or "needs_setup" or "pending_setup" or "setup" or "disabled" or "maintenance" or "ssh_key_issue" => HostPresence.Away,
        _ => HostPresence.Ready,
    };

    /// <summary>Whether its status is a known one.</summary>
    public bool HasKnownStatus => Presence != HostPresence.Ready || Status is "ready" or "proxy_only";

    /// <summary>A word of its note which suggests that it no longer exists; null if there is none.</summary>
    public string? GoneWord => Settings["note"].Text is { } note && !Doubt().IsMatch(note) && GoneNote().Match(note) is { Success: true } match ? match.Value.ToLowerInvariant() : null;

    public bool IsCoordinator => Role == "coordinator";

    /// <summary>The id of a rented instance that can vanish; line 0 if it has none.</summary>
    public ForeignValue InstanceId => InstanceIds.Select(key => Settings[key]).FirstOrDefault(id => id.Text is not null);

    public bool IsEphemeral => Settings["is_ephemeral"].Switch == true || InstanceId.Text is not null || Provider is "vast" or "runpod" or "spot" or "ephemeral";

    /// <summary>Whether its files are in memory.</summary>
    public bool IsInMemory => Settings["storage_type"].Text?.ToLowerInvariant() == "ram";

    /// <summary>The setting because of which no other host can connect to it; line 0 if they can.</summary>
    public ForeignValue Barrier => Settings["nat_blocked"].Switch == true ? Settings["nat_blocked"]
        : Settings["force_relay_mode"].Switch == true ? Settings["force_relay_mode"]
        : IsLoopback ? Settings["ssh_host"] : default;

    /// <summary>Whether its address is that of whoever asks.</summary>
    public bool IsLoopback => Address is "localhost" or "::1" || Address.StartsWith("127.", StringComparison.Ordinal);

    /// <summary>Whether other nodes can connect to it. A container behind a forwarded port has no other ports.</summary>
    public bool IsReachable => Barrier.Line == 0 && !(Port is not null && (IsEphemeral || Settings["is_container"].Switch == true));

    /// <summary>The provider that its name begins with; null if it begins with none.</summary>
    public string? Provider => Providers.FirstOrDefault(provider => Name.StartsWith(provider + "-", StringComparison.OrdinalIgnoreCase));

    /// <summary>Where it is: provider and region.</summary>
    public string? Zone => string.Join('-', new[] { Provider is "spot" or "ephemeral" ? null : Provider, Settings["region"].Text }.OfType<string>()) is { Length: > 0 } zone ? zone : null;

    /// <summary>Whether its paths are those of a Mac.</summary>
    public bool IsMac => Settings["storage_paths"].Table.All.Select(pair => pair.Value.Text).Append(Settings["ringrift_path"].Text)
        .Any(path => path is not null && (path.StartsWith("/Users/", StringComparison.Ordinal) || path.StartsWith("/Volumes/", StringComparison.Ordinal)));

    /// <summary>Why Holdfast does not run on it; null if nothing is known against it.</summary>
    public string? Unsupported => IsMac ? "its paths are those of a Mac" : null;

    /// <summary>Whether it trains; others got their models and training sets from elsewhere.</summary>
    public bool Trains => IsCoordinator || Role is "all" or "backbone" || Role.Contains("training", StringComparison.Ordinal) || Settings["training_enabled"].Switch == true;

    public bool PlaysItself => Settings["selfplay_enabled"].Switch ?? (Role == "all" || Role.Contains("selfplay", StringComparison.Ordinal));

    /// <summary>The disk that its data is on besides its own, which may be absent.</summary>
    public string? ExternalDisk => Settings["use_external_storage"].Switch == false ? null : Settings["external_storage_path"].Text;

    /// <summary>The directories it has data in.</summary>
    /// <param name="home">Its user's home directory.</param>
    public IEnumerable<HostDirectory> Directories(string home)
    {
        var paths = Settings["storage_paths"].Table;
        foreach (var data in HostData.All)
        {
            if (Absolute(paths[data.Setting].Text, home) is { } named) yield return new HostDirectory(data.Share, data, named);
            else if (Root(home) is { } root && (data == HostData.All[0] || Trains)) yield return new HostDirectory(data.Share, data, $"{root}/{data.Place}");
        }
        if (Absolute(paths["checkpoints"].Text, home) is { } checkpoints) yield return new HostDirectory("checkpoints", HostData.All[2], checkpoints);
        if (PlaysItself && Root(home) is { } place) yield return new HostDirectory("selfplay", HostData.All[0], $"{place}/data/selfplay");
    }

    /// <summary>The root of all its data; null if it has none.</summary>
    public string? Root(string home) => Role == "proxy" || Status == "proxy_only" ? null : Absolute(Settings["ringrift_path"].Text, home);

    /// <summary>The home directory that its user usually has.</summary>
    public string DefaultHome => User switch { null or "root" => "/root", _ when IsMac => $"/Users/{User}", _ => $"/home/{User}" };

    /// <summary>A path without <c>~</c>; null if it is not absolute.</summary>
    public static string? Absolute(string? path, string home)
    {
        if (path is null) return null;
        var full = path == "~" || path.StartsWith("~/", StringComparison.Ordinal) ? home + path[1..] : path;
        return full.StartsWith('/') && full.Length is > 1 and < 3000 && !full.Contains('\0', StringComparison.Ordinal) ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(full)) : null;
    }

    /// <summary>A name that a configuration can have.</summary>
    public static string Legal(string name)
    {
        var legal = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' ? c : '-')).TrimStart('-', '_');
        return legal.Length == 0 ? "host" : legal[..Math.Min(legal.Length, 48)];
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Name} (line {Line})");

    [GeneratedRegex(@"\b(gone|exited|terminated|destroyed|retired|decommissioned|dead|no longer exists)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex GoneNote();

    [GeneratedRegex(@"\b(perhaps|maybe|possibly|probably|not|if)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Doubt();
}
