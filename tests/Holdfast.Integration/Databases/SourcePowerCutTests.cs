using System.Globalization;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Databases;

/// <summary>The source lost its power, and a job runs before the applications have opened their databases.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
[Trait("row", "N7")]
public sealed class SourcePowerCutTests
{
    [Fact]
    public async Task A_copy_has_what_SQLite_recovers_and_the_source_stays_as_it_is()
    {
        using var lab = new CliFixture();
        var expected = Bank.CutPower(lab.Source(""));
        var before = Bank.Files(lab.Source(""));

        (await lab.RunAsync("run", "mirror")).Ended(0);

        Assert.All(expected, one => Assert.Equal($"{one.Value}", Bank.Check(lab.Copy(one.Key)).Output));
        Assert.Equal(before, Bank.Files(lab.Source("")));
    }

    [Fact]
    public async Task Merging_takes_what_SQLite_recovers_and_the_source_stays_as_it_is()
    {
        using var lab = new CliFixture();
        var expected = Bank.CutPower(lab.Source(""));
        var before = Bank.Files(lab.Source(""));
        await File.WriteAllTextAsync(
            lab.ConfigFile,
            """
            stores:
              lab: { kind: local, path: lab }
              copy: { kind: local, path: copy }
            jobs:
              merge: { kind: consolidate, from: lab, to: copy, key: book.note, into: all.db }
            """,
            TestContext.Current.CancellationToken
        );

        (await lab.RunAsync("run", "merge")).Ended(0);

        var merged = Shell.Run("sqlite3 \"$1\" 'SELECT count(*) FROM book'", lab.Copy("all.db"));
        Assert.Equal(expected.Values.Max(), int.Parse(merged, CultureInfo.InvariantCulture));
        Assert.Equal(before, Bank.Files(lab.Source("")));
    }
}
