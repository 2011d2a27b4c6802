using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>
/// Finds links whose targets do not arrive with their set. They are not followed: whoever can write to a share could
/// otherwise have any file that the daemon can read sent to all nodes.
/// </summary>
internal static class SetLinks
{
    // The limit of Linux.
    private const int MaxLinks = 40;

    /// <summary>Why a link would lead nowhere on another machine; null if it stays within the set.</summary>
    public static async Task<string?> FindProblemAsync(IStore set, Entry link, CancellationToken cancellation) =>
        await ResolvesAsync(set, link, cancellation)
            ? null
            : $"{link.Path} is a link to {TreePath.Show(link.Target.Span)}, which is not in the set: replace it with the file, or exclude it";

    private static async Task<bool> ResolvesAsync(IStore set, Entry link, CancellationToken cancellation)
    {
        var (at, links, names) = (link.Path.Parent, 0, new Stack<byte[]>([link.Path.Name.ToArray()]));
        while (names.TryPop(out var name))
        {
            if (name is [] or [(byte)'.'])
                continue;
            if (name is [(byte)'.', (byte)'.'])
            {
                if (at.IsRoot)
                    return false;
                at = at.Parent;
                continue;
            }
            if (
                !TreePath.IsValid(name)
                || await set.StatAsync(at.Child(name), cancellation) is not { Kind: not EntryKind.Special } entry
            )
                return false;
            if (entry.IsFile)
                return names.Count == 0;
            if (entry.IsDirectory)
                at = entry.Path;
            else if (++links > MaxLinks || entry.Target.Span is [(byte)'/', ..])
                return false;
            else
                foreach (var next in Split(entry.Target.Span))
                    names.Push(next);
        }
        return true;
    }

    // The last name first.
    private static Stack<byte[]> Split(ReadOnlySpan<byte> path)
    {
        var names = new Stack<byte[]>();
        foreach (var range in path.Split((byte)'/'))
            names.Push(path[range].ToArray());
        return names;
    }
}
