using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Files;

/// <summary>What is possible on this machine, and for this process.</summary>
public static class HostAbilities
{
    /// <summary>Whether this process can start programs as root, although it is not root itself.</summary>
    public static bool MayBecomeRoot => Privilege.MayChangeUser(LinuxSystemCalls.Instance);

    /// <summary>Whether a directory is on a file system that has snapshots; false if it cannot be opened.</summary>
    public static bool HasSnapshots(string path)
    {
        try
        {
            using var root = TreeRoot.Open(LinuxSystemCalls.Instance, Encoding.UTF8.GetBytes(path), MountRule.Skip);
            return FrozenTree.IsBtrfs(root.Calls, root.Number);
        }
        catch (SystemCallException)
        {
            return false;
        }
    }
}
