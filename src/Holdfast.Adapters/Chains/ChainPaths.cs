using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Finds the chain of a version by its place in the trash.</summary>
internal static class ChainPaths
{
    private const int IdBytes = 16;

    /// <summary>The run and the path of a place in the trash.</summary>
    public static (string Run, TreePath Path) Split(TreePath place)
    {
        var slash = place.Bytes.IndexOf((byte)'/');
        return slash < 0
            ? ("", TreePath.Root)
            : (Encoding.UTF8.GetString(place.Bytes[..slash]), TreePath.FromBytes(place.Bytes[(slash + 1)..].ToArray()));
    }

    /// <summary>The name under which what belongs to the versions of a file is stored.</summary>
    public static TreePath IdOf(TreePath path) =>
        TreePath.From(Convert.ToHexStringLower(SHA256.HashData(path.Bytes).AsSpan(0, IdBytes)));
}
