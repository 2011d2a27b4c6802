using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>Shows that a path leads to other directories than before. Inotify has no event for a mount or a link.</summary>
public static class TreeIdentity
{
    /// <summary>A text that changes with the directory of a path, and with the included mount points below it.</summary>
    public static string Of(string path, MountRule mounts)
    {
        if (new SystemPathResolver().Resolve(path) is not { Exists: true, End: { } end })
            return "";
        var below = mounts == MountRule.Skip ? [] : MountPoints.Below(LinuxSystemCalls.Instance, end.Path);
        return FormattableString.Invariant($"{end.Device} {end.Inode} {string.Join('\0', below)}");
    }
}
