using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>What is possible on this machine, and for this process.</summary>
public static class HostAbilities
{
    /// <summary>Whether this process can start programs as root, although it is not root itself.</summary>
    public static bool MayBecomeRoot => Privilege.MayChangeUser(LinuxSystemCalls.Instance);

    /// <summary>Whether it is shown the <c>trusted.</c> attributes of files.</summary>
    public static bool SeesTrustedAttributes { get; } = Privilege.MayAdminister(LinuxSystemCalls.Instance);

    /// <summary>Whether a directory is on a file system that has snapshots; false if it cannot be opened.</summary>
    public static bool HasSnapshots(string path) => Ask(path, root => Subvolumes.IsBtrfs(root.Calls, root.Number));

    /// <summary>Whether a directory only stands for a btrfs subvolume, so that nothing can be created in it.</summary>
    public static bool IsPlaceholder(string path) =>
        Ask(path, root => Subvolumes.IsPlaceholder(root, EntryStat.Of(root.Calls, root.Number, TreePath.Root, out _)));

    private static bool Ask(string path, Func<TreeRoot, bool> question)
    {
        try
        {
            using var root = TreeRoot.Open(LinuxSystemCalls.Instance, Encoding.UTF8.GetBytes(path), MountRule.Skip);
            return question(root);
        }
        catch (SystemCallException)
        {
            return false;
        }
    }
}
