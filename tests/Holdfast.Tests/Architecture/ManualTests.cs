using System.Text.RegularExpressions;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Tests.Architecture;

/// <summary>Readers can find every page of the manual, and its guarantees name tests that exist.</summary>
public sealed partial class ManualTests
{
    [Fact]
    public void The_index_lists_every_page()
    {
        var pages = SourceModel
            .Files("*.md", "docs")
            .Where(file => Path.GetDirectoryName(file) is not ("docs" or "docs/decisions"))
            .ToArray();

        Assert.Contains("docs/guides/backup.md", pages);
        SourceModel.Holds(
            "docs/README.md links to every page.",
            pages.Except(MarkdownLinks.In("docs/README.md").Select(link => link.File), StringComparer.Ordinal)
        );
    }

    [Fact]
    public void The_choice_of_jobs_has_a_row_for_each_kind()
    {
        var rows = KindRow().Count(SourceModel.Read("docs/start/which-job.md"));
        Assert.True(
            rows == Enum.GetValues<JobKind>().Length,
            $"docs/start/which-job.md has {rows} kinds; each needs a row that ends with: | [`KIND`](PAGE) |"
        );
    }

    [Fact]
    public void Pages_that_the_program_names_exist()
    {
        var named = SourceModel
            .Sources("src")
            .SelectMany(file => PagePath().Matches(SourceModel.Read(file)))
            .Select(match => match.Value)
            .ToArray();

        Assert.NotEmpty(named);
        SourceModel.Holds(
            "Messages and comments name pages that exist.",
            named.Where(page => !File.Exists(Path.Combine(SourceModel.Root, page)))
        );
    }

    [Theory]
    [InlineData("docs/alerts.md")]
    [InlineData("docs/cluster.md")]
    [InlineData("docs/configuration.md")]
    [InlineData("docs/encryption.md")]
    [InlineData("docs/orphans.md")]
    [InlineData("docs/ransomware.md")]
    [InlineData("docs/stores-google-drive.md")]
    public void A_path_that_a_release_prints_leads_to_its_page(string path) =>
        Assert.True(Assert.Single(MarkdownLinks.In(path)).Exists);

    [Fact]
    public void Each_guarantee_names_tests_that_exist()
    {
        var section = SourceModel
            .Read("docs/reference/safety.md")
            .Split("\n## ")
            .Single(text => text.StartsWith("Guarantees\n", StringComparison.Ordinal));
        var guarantees = section.Split('\n').Where(line => line.StartsWith('|')).Skip(2).ToArray();
        var files = SourceModel
            .Sources("tests/Holdfast.Tests", "tests/Holdfast.Integration")
            .ToLookup(file => Path.GetFileName(file).Split('.')[0], StringComparer.Ordinal);

        Assert.NotEmpty(guarantees);
        SourceModel.Holds("Each guarantee names a test.", guarantees.Where(row => !TestName().IsMatch(row)));
        SourceModel.Holds(
            "The tests that safety.md names exist.",
            TestName().Matches(section).Where(test => !Exists(test)).Select(test => test.Value)
        );

        bool Exists(Match test) =>
            files[test.Groups[1].Value]
                .Any(file => SourceModel.Read(file).Contains($" {test.Groups[2].Value}(", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("guards.md#approve", true)]
    [InlineData("#retention", true)]
    [InlineData("../reference/configuration.md#encrypt-of-a-store", true)]
    [InlineData("guards.md#approve-a-run", false)]
    [InlineData("#approve", false)]
    [InlineData("missing.md", false)]
    public void A_link_needs_its_file_and_its_heading(string link, bool exists) =>
        Assert.Equal(exists, MarkdownLinks.Resolve("docs/guides/backup.md", link).Exists);

    [Fact]
    public void A_comment_in_a_code_block_is_no_heading() =>
        Assert.Equal(["is-it-safe"], MarkdownLinks.Anchors("## Is `it` safe?\n```sh\n# comment\n```\n"));

    [GeneratedRegex(@"\| \[`[a-z-]+`\]\([^)]+\) \|$", RegexOptions.Multiline)]
    private static partial Regex KindRow();

    [GeneratedRegex(@"docs/[\w/-]+\.md")]
    private static partial Regex PagePath();

    [GeneratedRegex(@"`(\w+Tests)\.(\w+)`")]
    private static partial Regex TestName();
}
