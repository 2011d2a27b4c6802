using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Keeps <c>.holdfast</c>, and the replaced files in its trash, out of the commits of any git work tree around it.</summary>
internal static class GitIgnoreFile
{
    /// <summary>Creates the file. No run depends on it, so a failure is left to the next one.</summary>
    public static void Keep(LocalTree tree)
    {
        var calls = tree.Calls;
        var create = OpenHow.NewFile(OpenFlags.WriteOnly, Modes.O644);
        if (calls.OpenAt2(tree.Own.Self.Number, ".gitignore"u8, create) is not (>= 0 and var number))
            return;
        using var file = new Descriptor(calls, number);
        if (calls.Write(number, "*\n"u8) < 0)
            _ = calls.UnlinkAt(tree.Own.Self.Number, ".gitignore"u8, 0);
    }
}
