using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Holdfast.Engine.Cluster;

/// <summary>
/// Names the states of a tree of which a copy has files, apart from older ones. The holder keeps the names with the copy and changes them before it takes any file. So they
/// identify what the copy has, also while it is not complete or not confirmed, and whatever the registry was set back to.
/// </summary>
public static class CopyContent
{
    /// <summary>A copy that takes files from other copies again and again has no longer list of states.</summary>
    private const int Maximum = 8;

    /// <summary>Names one state.</summary>
    /// <param name="session">Session of the tree.</param>
    /// <param name="generation">Number of the last change in it.</param>
    public static string Of(string session, long generation) => string.Create(CultureInfo.InvariantCulture, $"{session.Replace(' ', '_')}:{generation}");

    /// <summary>What a copy has when it takes files of a state.</summary>
    /// <param name="content">What it has before; empty for nothing.</param>
    /// <param name="session">Session of the tree.</param>
    /// <param name="generation">Number of the last change in it.</param>
    /// <param name="isOrigin">Whether the files come from the tree's own node, which never goes back to an older state. Another copy may be older than this one.</param>
    public static string Add(string content, string session, long generation, bool isOrigin)
    {
        var added = Of(session, generation);
        if (isOrigin || content.Length == 0) return added;
        var states = content.Split(' ').Where(state => !IsOlder(state, session, generation)).Append(added).Distinct(StringComparer.Ordinal).ToArray();
        var text = string.Join(' ', states);
        return states.Length <= Maximum ? text : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    /// <summary>The states that a copy has files of.</summary>
    public static IEnumerable<string> States(string content) => content.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether a copy has only files of one state, and of earlier ones in its session.</summary>
    public static bool IsWithin(string content, string session, long generation) => States(content).All(state => state == Of(session, generation) || IsOlder(state, session, generation));

    private static bool IsOlder(string state, string session, long generation) =>
        state.LastIndexOf(':') is > 0 and var cut && state[..cut] == session.Replace(' ', '_') && long.TryParse(state.AsSpan(cut + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < generation;
}
