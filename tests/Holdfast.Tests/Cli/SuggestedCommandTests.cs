using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Holdfast.Cli;
using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Commands that the program suggests exist, and work as they are printed.</summary>
public sealed partial class SuggestedCommandTests
{
    [Fact]
    public void Every_option_that_a_message_names_exists()
    {
        var (root, wrong, count) = (Tree(), new List<string>(), 0);
        foreach (var (file, line) in SourceLines())
        {
            foreach (Match match in Suggestion().Matches(Interpolation().Replace(line, "X")))
            {
                count++;
                wrong.AddRange(FindUnknown(root, match.Groups[1].Value).Select(word => $"{file}: {match}: {word}"));
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.InRange(count, 100, int.MaxValue);
    }

    [Theory]
    [InlineData("recover --from X --exact", "--exact")]
    [InlineData("stores take-over X --force", "--force")]
    [InlineData("stores takeover X", "takeover")]
    [InlineData("recovery", "recovery")]
    public void An_option_of_another_command_and_an_unknown_command_are_found(string words, string unknown) =>
        Assert.Equal([unknown], FindUnknown(Tree(), words));

    [Theory]
    [InlineData("data", false)]
    [InlineData("data", true)]
    [InlineData("one", false)]
    public async Task The_commands_of_versions_restore_each_version_and_replace_nothing(string store, bool isDeleted)
    {
        using var stage = new BackupFixture("keep: { days: 30 }");
        foreach (var content in new[] { "1", "22", "333" })
        {
            stage.Write("data/file", content);
            // Within one second, so that no time tells the snapshots apart.
            await stage.RunAsync(ExitCode.Done, "run");
        }
        if (isDeleted)
            File.Delete(stage.Place("data/file"));
        var rows = BackupFixture.Rows(await stage.RunAsync(ExitCode.Done, "versions", $"{store}:file", "--json"));
        var versions = rows.Where(row => row.GetProperty("state").GetString() == "trash").ToList();
        Assert.NotEmpty(versions);

        foreach (var version in versions)
        {
            var words = version.GetProperty("message").GetString()!.Split("holdfast ")[1].Split(' ');
            await stage.RunAsync(ExitCode.Done, words);
            var restored = stage.Place(isDeleted ? "data" : words[^1], "file");
            Assert.Equal(version.GetProperty("bytes").GetInt64(), new FileInfo(restored).Length);
            File.Delete(restored);
        }

        Assert.Equal(["file=333"], stage.Tree("one"));
        Assert.Equal(isDeleted ? [] : ["file=333"], stage.Tree("data"));
    }

    private static IEnumerable<string> FindUnknown(RootCommand root, string text)
    {
        Command command = root;
        var options = root.Options.ToList();
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (command.Subcommands.FirstOrDefault(one => one.Name == word || one.Aliases.Contains(word)) is { } inner)
            {
                command = inner;
                options.AddRange(inner.Options);
            }
            else if (Option().Match(word) is { Success: true, Value: var name })
            {
                if (!options.Exists(option => option.Name == name || option.Aliases.Contains(name)))
                    yield return name;
            }
            else if (word.All(letter => char.IsAsciiLetterLower(letter) || letter == '-') && NeedsCommand(command))
            {
                yield return word;
                yield break;
            }
        }

        bool NeedsCommand(Command one) => one == root || one is { Subcommands.Count: > 0, Action: null };
    }

    private static IEnumerable<(string File, string Line)> SourceLines([CallerFilePath] string here = "") =>
        from project in Directory.GetDirectories(Path.Combine(Path.GetDirectoryName(here)!, "../../../src"))
        where !project.EndsWith(".Web", StringComparison.Ordinal)
        from file in Directory.GetFiles(project, "*.cs", SearchOption.AllDirectories)
        where !file.Contains("/obj/", StringComparison.Ordinal)
        from line in Concatenation().Replace(File.ReadAllText(file), "").Split('\n')
        where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
        // Prefixes of what is hashed, which nobody is shown.
        where !line.Contains("\"holdfast root hash ", StringComparison.Ordinal)
        select (Path.GetFileName(file), line);

    private static RootCommand Tree() =>
        CommandTree.Make(
            new GlobalOptions(
                new()
                {
                    Out = TextWriter.Null,
                    Error = TextWriter.Null,
                    In = TextReader.Null,
                    Environment = new Dictionary<string, string>(),
                    WorkingDirectory = "/",
                }
            )
        );

    // A command begins a string, or follows a quote, a colon or "run", and ends at the next punctuation.
    [GeneratedRegex("""(?<=["'`(]|: |run |with |  )holdfast ([a-z][^"'`;,()|\\]*?)(?=["'`;,()|\\]|\. |  |$)""")]
    private static partial Regex Suggestion();

    [GeneratedRegex(@"\{[A-Za-z_(](?:[^{}]|\{[^{}]*\})*\}")]
    private static partial Regex Interpolation();

    [GeneratedRegex("\"\\s*\\+\\s*\\$?\"")]
    private static partial Regex Concatenation();

    [GeneratedRegex(@"(?<=^\[?)--?[a-z][a-z-]*")]
    private static partial Regex Option();
}
