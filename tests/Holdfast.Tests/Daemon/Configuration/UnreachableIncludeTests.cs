using Holdfast.Daemon.Configuration;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Daemon.Configuration;

/// <summary>An include rule that rsync's meaning leaves without effect is named.</summary>
public sealed class UnreachableIncludeTests
{
    [Theory]
    [InlineData("+ /etc/***|+ /var/mail/***|- *", "add '+ /var/' before '- *'")]
    [InlineData("+ /etc/***|+ var/mail/***|- *", "add '+ var/' before '- *'")]
    [InlineData("+ /srv/lab/shared/var/mail/***|- /*", "add '+ /var/' before '- /*'")]
    [InlineData("+ /home/|+ /home/*/Maildir/***|- *", "add '+ /home/*/' before '- *'")]
    [InlineData("+ /cache/keep[0-9]|- cache/", "add '+ /cache/' before '- cache/'")]
    [InlineData("+ *.pdf|- *", "add '+ */' before '- *'")]
    [InlineData("- *.log|+ audit.log", "put it before '- *.log'")]
    public void The_warning_gives_the_remedy(string rules, string remedy) =>
        Assert.StartsWith(remedy, Assert.Single(WarningsOf(rules)).Advice, StringComparison.Ordinal);

    [Theory]
    [InlineData("+ /var/|+ /var/mail/***|- *")]
    [InlineData("+ /srv/lab/shared/etc/***|- *")]
    [InlineData("+ */|+ *.pdf|- *")]
    [InlineData("+ /docs/|+ *.pdf|- *")]
    [InlineData("+ /*.pdf|- *")]
    [InlineData("+ /home/|+ /home/alice/|+ /home/*/Maildir/***|- *")]
    [InlineData("- *.tmp|+ /datasets/***|- [a-z]*")]
    [InlineData("- *.tmp|+ *")]
    public void Rules_that_are_reached_cause_no_warning(string rules) => Assert.Empty(WarningsOf(rules));

    [Fact]
    public async Task Doctor_names_the_rule()
    {
        using var stage = new BackupFixture("filters: [\"+ /var/mail/***\", \"- *\"]");

        Assert.Contains(
            "'+ /var/mail/***' is not reached",
            await stage.RunAsync(null, "doctor"),
            StringComparison.Ordinal
        );
    }

    private static IReadOnlyList<ConfigError> WarningsOf(string rules)
    {
        var filters = string.Join(", ", rules.Split('|').Select(rule => $"\"{rule}\""));
        var result = Reading.Load(
            Reading.Short.Replace("every: 5m", $"filters: [{filters}]", StringComparison.Ordinal)
        );
        Assert.Empty(result.Errors);
        return result.Warnings;
    }
}
