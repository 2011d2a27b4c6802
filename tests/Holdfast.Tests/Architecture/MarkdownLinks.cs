using System.Text.RegularExpressions;

namespace Holdfast.Tests.Architecture;

/// <summary>Finds the relative links and the anchors of Markdown files.</summary>
internal static partial class MarkdownLinks
{
    public static IEnumerable<Target> In(string document) =>
        Link()
            .Matches(SourceModel.Read(document))
            .Select(match => match.Groups[1].Value)
            .Where(link => !link.Contains("://", StringComparison.Ordinal))
            .Select(link => Resolve(document, link));

    public static Target Resolve(string document, string link)
    {
        var parts = link.Split('#', 2);
        var path = parts[0].Length == 0 ? document : Path.Combine(Path.GetDirectoryName(document)!, parts[0]);
        var file = Path.GetRelativePath(SourceModel.Root, Path.Combine(SourceModel.Root, path));
        return new Target(file, parts.ElementAtOrDefault(1));
    }

    /// <summary>The anchors that GitHub gives the headings of a text.</summary>
    public static IEnumerable<string> Anchors(string markdown) =>
        Heading()
            .Matches(CodeBlock().Replace(markdown, ""))
            .Select(match => Punctuation().Replace(match.Groups[1].Value, "").Replace(' ', '-').ToLowerInvariant());

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    /// <summary>A path from the root of the repository, with an optional anchor.</summary>
    public sealed record Target(string File, string? Anchor)
    {
        public bool Exists =>
            Path.Exists(Path.Combine(SourceModel.Root, File))
            && (Anchor is null || Anchors(SourceModel.Read(File)).Contains(Anchor, StringComparer.Ordinal));

        public override string ToString() => Anchor is null ? File : $"{File}#{Anchor}";
    }
}
