using System.IO.Enumeration;
using Holdfast.Adapters.Files;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>
/// Reads patterns that people write as they see the path: a full one, or one that begins with <c>./</c>, <c>~/</c> or <c>$HOME/</c>. Patterns begin at the top of the store.
/// </summary>
/// <param name="home">The home directory of the user; null when unknown.</param>
/// <param name="paths">Looks at paths.</param>
internal sealed class PatternPaths(string? home, IPathResolver paths)
{
    private const string Wildcards = "*?[";
    private static readonly string[] HomeNames = ["~/", "$HOME/", "${HOME}/"];

    /// <summary>The pattern from the top of the store.</summary>
    /// <param name="pattern">The pattern as it was written.</param>
    /// <param name="root">Path of the store; null when it has none.</param>
    public string FromRoot(string pattern, string? root)
    {
        if (pattern.StartsWith("./", StringComparison.Ordinal)) return pattern[1..];
        var full = Expand(pattern);
        if (root is null || !full.StartsWith('/')) return pattern;
        if (Below(root, full) is { } below) return below;
        // The store or the pattern may name the way through a link. A path that the store has is meant as it is.
        var (start, rest) = SplitAtWildcard(full);
        if (start.Length <= 1 || paths.Resolve(root + start).Exists) return pattern;
        return Below(paths.Resolve(root).Path, paths.Resolve(start).Path + rest) ?? BelowWildcards(root, full) ?? pattern;
    }

    /// <summary>The first name in a pattern that looks like a variable of a shell, other than the home directory at its start.</summary>
    public static string? FindVariable(string pattern) =>
        pattern.Split('/').Skip(HomeNames.Any(name => pattern.StartsWith(name, StringComparison.Ordinal)) ? 1 : 0)
            .FirstOrDefault(name => name is ['$', .. var rest] && rest.Trim('{', '}') is [>= 'A' and <= 'Z', ..] word && word.All(c => c is (>= 'A' and <= 'Z') or (>= '0' and <= '9') or '_'));

    /// <summary>Whether no path in the store can match.</summary>
    /// <param name="pattern">The pattern from the top of the store.</param>
    /// <param name="root">Path of the store; null when it has none.</param>
    public bool MatchesNothing(string pattern, string? root) =>
        HomeNames.Any(name => pattern.StartsWith(name, StringComparison.Ordinal)) || pattern.Trim('/').Split('/').Any(part => part is "" or "." or "..") || IsElsewhere(pattern, root);

    /// <summary>Whether it names a directory that lists of exclusions for a whole machine have.</summary>
    public static bool IsOfMachine(string pattern) => pattern.TrimEnd('*', '/') is "/dev" or "/media" or "/mnt" or "/proc" or "/run" or "/sys";

    /// <summary>Whether a store has the path that a pattern from its top names.</summary>
    public bool Exists(string pattern, string? root) => root is not null && paths.Resolve(root + pattern.TrimEnd('*', '/')).Exists;

    // A path with several components that is there on this machine, but not in the store, was not meant as a path in the store.
    private bool IsElsewhere(string pattern, string? root)
    {
        if (root is not { Length: > 1 } || !pattern.StartsWith('/') || pattern.AsSpan().ContainsAny(Wildcards) || !pattern.Trim('/').Contains('/', StringComparison.Ordinal)) return false;
        return paths.Resolve(pattern.TrimEnd('/')).Exists && !paths.Resolve(root + pattern.TrimEnd('/')).Exists;
    }

    private static string? Below(string root, string path) => root.Length > 1 && path.StartsWith(root + '/', StringComparison.Ordinal) && path.Length > root.Length + 1 ? path[root.Length..] : null;

    // In the store /home/ada, "/home/*/.cache" is "/.cache", and "/home/**/.cache" is ".cache".
    private static string? BelowWildcards(string root, string pattern)
    {
        var (above, parts) = (root.Split('/', StringSplitOptions.RemoveEmptyEntries), pattern[1..].Split('/'));
        var depth = above.Zip(parts).TakeWhile(pair => pair.Second != "**" && FileSystemName.MatchesSimpleExpression(pair.Second, pair.First, ignoreCase: false)).Count();
        return parts[depth..] switch
        {
            [[_, ..], ..] rest when depth == above.Length && depth > 0 => $"/{string.Join('/', rest)}",
            ["**", [_, ..], ..] rest when depth > 0 => string.Join('/', rest[1..]),
            _ => null,
        };
    }

    // "/srv/lab/private/*.key" begins with the directory /srv/lab/private.
    private static (string Start, string Pattern) SplitAtWildcard(string pattern)
    {
        var wildcard = pattern.AsSpan().IndexOfAny(Wildcards);
        var end = wildcard < 0 ? pattern.TrimEnd('/').Length : pattern.LastIndexOf('/', wildcard);
        return (pattern[..end], pattern[end..]);
    }

    private string Expand(string pattern)
    {
        if (home is null || HomeNames.FirstOrDefault(name => pattern.StartsWith(name, StringComparison.Ordinal)) is not { } written) return pattern;
        return $"{home.TrimEnd('/')}/{pattern[written.Length..]}";
    }
}
