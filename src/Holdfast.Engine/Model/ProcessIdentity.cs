using System.Globalization;

namespace Holdfast.Engine.Model;

/// <summary>As whom a process opens files.</summary>
/// <param name="User">Number of the user.</param>
/// <param name="Group">Number of the group.</param>
/// <param name="Groups">Numbers of the supplementary groups.</param>
public sealed record ProcessIdentity(int User, int Group, IReadOnlyList<int> Groups)
{
    private const int OverrideCapability = 1;
    private const int ReadCapability = 2;

    /// <summary>Whether modes do not bind it, as for root, for files it <see cref="HasPowerOver"/>.</summary>
    public bool IgnoresModes { get; init; }

    /// <summary>Whether it may read everything it <see cref="HasPowerOver"/>, without being allowed to change it.</summary>
    public bool ReadsEverything { get; init; }

    /// <summary>Users that exist in its user namespace. Its capabilities have no effect on files of others.</summary>
    public IdMap Users { get; init; } = IdMap.All;

    /// <summary>Groups that exist in its user namespace.</summary>
    public IdMap GroupMap { get; init; } = IdMap.All;

    /// <summary>Whether its capabilities count for a file.</summary>
    public bool HasPowerOver(int owner, int group) => Users.Contains(owner) && GroupMap.Contains(group);

    /// <summary>Whether it can open everything, whatever its owner and mode.</summary>
    public bool IgnoresAllModes => IgnoresModes && Users.IsAll && GroupMap.IsAll;

    /// <summary>Reads it from the text of <c>/proc/PID/status</c>; null when the text is not complete.</summary>
    /// <param name="status">The text. The kernel gives the numbers as this process sees them, also of processes in other user namespaces.</param>
    /// <param name="users">The text of <c>/proc/PID/uid_map</c>; null if it cannot be read.</param>
    /// <param name="groups">The text of <c>/proc/PID/gid_map</c>; null if it cannot be read.</param>
    public static ProcessIdentity? Parse(string status, string? users = null, string? groups = null)
    {
        var lines = status.Split('\n').Select(line => line.Split(':', 2)).Where(parts => parts.Length == 2).ToLookup(parts => parts[0], parts => parts[1].Trim());
        // The fourth number is the one that file systems look at.
        if (Numbers("Uid") is not [_, _, _, var user] || Numbers("Gid") is not [_, _, _, var group] || !lines.Contains("Groups")) return null;
        var capabilities = ulong.TryParse(lines["CapEff"].FirstOrDefault(), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var bits) ? bits : 0;
        return new ProcessIdentity(user, group, Numbers("Groups"))
        {
            IgnoresModes = (capabilities >> OverrideCapability & 1) != 0,
            ReadsEverything = (capabilities >> ReadCapability & 1) != 0,
            Users = IdMap.Parse(users),
            GroupMap = IdMap.Parse(groups),
        };

        // Numbers above Int32 are those of users that have no name here.
        int[] Numbers(string name) => [.. (lines[name].FirstOrDefault() ?? "").Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Select(text => uint.TryParse(text, CultureInfo.InvariantCulture, out var number) ? (int)number : -1)];
    }

    /// <summary>User and group as <c>chown</c> takes them.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(uint)User}:{(uint)Group}");
}
