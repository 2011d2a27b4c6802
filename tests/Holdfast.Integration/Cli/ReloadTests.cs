using System.Diagnostics;
using Holdfast.TestKit;

namespace Holdfast.Integration.Cli;

/// <summary>The built program takes up configurations while it runs.</summary>
[Trait("lane", "slow")]
[Trait("row", "L1")]
public sealed class ReloadTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_daemon_starts_without_a_configuration_and_takes_up_the_first()
    {
        using var lab = new CliFixture();
        File.Delete(lab.ConfigFile);
        lab.Write("one.txt", "one");
        var daemon = await lab.StartDaemonAsync();
        Assert.Contains("No jobs yet", (await lab.RunAsync("status")).Ended(0).Output, StringComparison.Ordinal);

        (await lab.RunAsync("init", "--from", lab.Source(""), "--to", lab.Copy(""))).Ended(0);
        (await lab.RunAsync("run")).Ended(0);

        Assert.True(File.Exists(lab.Copy("one.txt")));
        Assert.Equal("applied", Configuration(await lab.RunAsync("status", "--json")));
        Assert.Equal(0, await daemon.TerminateAsync());
    }

    [Fact]
    public async Task A_file_with_errors_is_still_an_error_at_the_start_and_a_missing_one_is_when_jobs_have_run()
    {
        using var lab = new CliFixture();
        (await lab.RunAsync("run", "mirror")).Ended(0);
        File.Delete(lab.ConfigFile);
        Assert.Contains("jobs have run before", (await lab.RunAsync("daemon")).Ended(2).Error, StringComparison.Ordinal);
        await File.WriteAllTextAsync(lab.ConfigFile, "stores: 1\n", Cancellation);
        Assert.Contains("holdfast.yaml:1:", (await lab.RunAsync("daemon")).Ended(2).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_changed_file_takes_effect_and_one_with_errors_does_not()
    {
        using var lab = new CliFixture();
        var daemon = await lab.StartDaemonAsync();
        await File.WriteAllTextAsync(lab.ConfigFile, lab.Configuration.Replace("mirror: {", "second: {", StringComparison.Ordinal), Cancellation);

        Assert.Contains("takes effect", (await lab.RunAsync("config", "reload")).Ended(0).Output, StringComparison.Ordinal);
        (await lab.RunAsync("run", "second")).Ended(0);

        await File.WriteAllTextAsync(lab.ConfigFile, "stores: 1\n", Cancellation);
        Assert.Contains("holdfast.yaml:1:", (await lab.RunAsync("config", "reload")).Ended(2).Error, StringComparison.Ordinal);
        Assert.Equal("failed", Configuration(await lab.RunAsync("status", "--json")));
        (await lab.RunAsync("run", "second")).Ended(0);

        await File.WriteAllTextAsync(lab.ConfigFile, lab.Configuration, Cancellation);
        using (var kill = Process.Start("kill", ["-HUP", $"{daemon.Id}"])) await kill.WaitForExitAsync(Cancellation);
        await daemon.UntilAsync(() => daemon.Log.Split("a new configuration is in effect").Length == 3, "the reload on SIGHUP");
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Assert.Equal(0, await daemon.TerminateAsync());
    }

    [Fact]
    public async Task An_edited_file_of_patterns_applies_to_the_next_run_and_an_edited_configuration_is_named()
    {
        using var lab = new CliFixture();
        var patterns = Path.Combine(lab.Directory, "patterns");
        await File.WriteAllTextAsync(patterns, "*.tmp\n", Cancellation);
        await File.WriteAllTextAsync(lab.ConfigFile, lab.Configuration.Replace("mirror: {", $"mirror: {{ exclude-file: {patterns},", StringComparison.Ordinal), Cancellation);
        var daemon = await lab.StartDaemonAsync();
        await File.WriteAllTextAsync(lab.ConfigFile, "stores: 1\n", Cancellation);
        Assert.Equal("edited", Configuration(await lab.RunAsync("status", "--json")));
        await File.WriteAllTextAsync(lab.ConfigFile, lab.Configuration, Cancellation);

        await File.AppendAllTextAsync(patterns, "secret\n", Cancellation);
        lab.Write("secret", "one");
        lab.Write("public", "two");
        (await lab.RunAsync("run", "mirror")).Ended(0);

        Assert.Equal((false, true), (File.Exists(lab.Copy("secret")), File.Exists(lab.Copy("public"))));
        await File.AppendAllTextAsync(patterns, "![\n", Cancellation);
        Assert.Equal("failed", Configuration(await lab.RunAsync("status", "--json")));
        await File.WriteAllTextAsync(patterns, "", Cancellation);
        (await lab.RunAsync("run", "mirror")).Ended(0);
        Assert.True(File.Exists(lab.Copy("secret")));
        Assert.Equal(0, await daemon.TerminateAsync());
    }

    [Fact]
    public async Task A_run_ends_before_a_new_configuration_takes_effect()
    {
        using var lab = new CliFixture();
        lab.Write("one.txt", "one");
        // The run waits in its hook until the test has opened and closed the other end.
        var gate = Path.Combine(lab.Directory, "gate");
        (await lab.StartAsync("/usr/bin/mkfifo", [gate])).Ended(0);
        await File.WriteAllTextAsync(lab.ConfigFile, $"{lab.Configuration}\nhooks: {{ wait: {{ on: [before], jobs: [mirror], command: [/usr/bin/cat, {gate}], user: {Environment.UserName} }} }}\n", Cancellation);
        var daemon = await lab.StartDaemonAsync();
        var opening = Task.Run(() => new FileStream(gate, FileMode.Open, FileAccess.Write, FileShare.ReadWrite), Cancellation);
        await Eventually.SoonAsync(opening, "the hook to begin");
        Task<Answer> waiting;
        await using (await opening)
        {
            await File.WriteAllTextAsync(lab.ConfigFile, lab.Configuration.Replace("mirror: {", "second: {", StringComparison.Ordinal), Cancellation);
            Assert.Matches("takes effect when [0-9]+ runs? ha(s|ve) ended", (await lab.RunAsync("config", "reload")).Ended(0).Output);
            Assert.Equal("after-runs", Configuration(await lab.RunAsync("status", "--json")));
            waiting = lab.RunAsync("run", "second");
        }
        (await waiting).Ended(0);
        await daemon.UntilAsync(() => daemon.HasLogged("a new configuration is in effect"), "the new configuration");

        // The runs of a renamed job get its new name.
        var first = (await lab.RunAsync("history", "--json")).Ended(0).Rows("run").Last(run => run.GetProperty("kind").GetString() == "mirror");
        Assert.Equal(("succeeded", 1), (first.GetProperty("state").GetString(), first.GetProperty("tally").GetProperty("creates").GetInt32()));
        (await lab.RunAsync("run", "second")).Ended(0);
    }

    [Fact]
    public async Task An_address_that_cannot_be_used_leaves_the_previous_configuration_in_effect()
    {
        using var taken = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        taken.Start();
        using var lab = new CliFixture { Listen = null };
        await File.WriteAllTextAsync(lab.ConfigFile, $"{lab.Configuration}\nserver: {{ listen: off }}\n", Cancellation);
        var daemon = await lab.StartDaemonAsync();
        await File.WriteAllTextAsync(lab.ConfigFile, $"{lab.Configuration}\nserver: {{ listen: \"{taken.LocalEndpoint}\" }}\n", Cancellation);

        (await lab.RunAsync("config", "reload")).Ended(0);

        await daemon.UntilAsync(() => daemon.HasLogged("the previous one stays in effect"), "the previous configuration to come back");
        var status = (await lab.RunAsync("status", "--json")).Ended(0);
        Assert.Equal("failed", Configuration(status));
        Assert.Contains("in use by another program", status.Output, StringComparison.Ordinal);
        (await lab.RunAsync("run", "mirror")).Ended(0);
    }

    private static string? Configuration(Answer status) => status.Ended(0).Rows("status").Single().GetProperty("configuration").GetProperty("state").GetString();
}
