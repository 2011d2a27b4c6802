using System.Text.RegularExpressions;

namespace Holdfast.Tests.Architecture;

/// <summary>There is one backoff and one periodic task.</summary>
public sealed partial class WaitingTests
{
    [Fact]
    public void Only_Backoff_computes_growing_delays() =>
        SourceModel.Holds(
            "Use Backoff for a delay that doubles.",
            Matching(Doubling()).Where(file => file != "src/Holdfast.Engine/Model/Backoff.cs")
        );

    [Fact]
    public void No_endless_loop_pauses_by_itself() =>
        SourceModel.Holds("Use PeriodicTask for work that is repeated at intervals.", Matching(EndlessLoopWithPause()));

    [Theory]
    [InlineData("first * Math.Pow(2, failures)")]
    [InlineData("first.Ticks << failures")]
    [InlineData("pause = pause * 2 < Longest ? pause * 2 : Longest;")]
    [InlineData("wait *= 2;")]
    public void A_formula_for_backoff_is_recognized(string code) => Assert.Matches(Doubling(), code);

    [Theory]
    [InlineData("  while (true)\n  {\n      Look();\n\n      await Task.Delay(Every);\n  }", true)]
    [InlineData("  for (; ; )\n  {\n      await Task.Delay(Every);\n  }", true)]
    [InlineData("  while (true)\n  {\n      Read();\n  }\n  {\n      await Task.Delay(Every);\n  }", false)]
    public void A_periodic_loop_is_recognized(string code, bool isPeriodic) =>
        Assert.Equal(isPeriodic, EndlessLoopWithPause().IsMatch(code));

    private static IEnumerable<string> Matching(Regex pattern) =>
        SourceModel.Sources("src").Where(file => pattern.IsMatch(SourceModel.Read(file)));

    [GeneratedRegex(@"Math\.Pow\(2,|Ticks\w* <<|\b(pause|wait|delay|backoff)( \* 2| \*= 2| \+= \1)\b")]
    private static partial Regex Doubling();

    // The delay is a statement of the loop itself. One that depends on a condition belongs to a retry.
    [GeneratedRegex(
        @"^( +)(?:while \(true\)|for \(; ?; ?\))\n\1\{\n(?:\1 .*\n|\n)*?\1    await Task\.Delay\(",
        RegexOptions.Multiline
    )]
    private static partial Regex EndlessLoopWithPause();
}
