using Holdfast.Cli;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts;
using Holdfast.State;
using Holdfast.TestKit;

namespace Holdfast.Tests.Cli;

public sealed class CommandLineTests
{
    [Theory]
    [Trait("row", "L17")]
    [InlineData("--once", "run --report")]
    [InlineData("--daemon", "daemon")]
    [InlineData("--status", "status")]
    [InlineData("--create-config", "init")]
    [InlineData("--install-service", "service install")]
    [InlineData("--config --once --once -n", "--config --once run --report -n")]
    [InlineData("demo --once", "demo --once")]
    public void Flags_of_the_old_script_are_understood_where_no_command_stands_before_them(string said, string meant) =>
        Assert.Equal(meant.Split(' '), LegacyFlags.Translate(said.Split(' ')));

    [Fact]
    public async Task What_is_misspelt_ends_with_2_and_says_where_help_is()
    {
        using var directory = new TempDirectory();
        var (exitCode, output, error) = await CommandLine.RunAsync(directory.Path, "config", "vaildate");
        Assert.Equal((int)ExitCode.Usage, exitCode);
        Assert.Empty(output);
        Assert.Contains("'holdfast config --help'", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stauts", "holdfast status")]
    [InlineData("key crate new.key", "holdfast key create")]
    [InlineData("status --wach", "--watch")]
    [InlineData("status --confg=a.yaml", "--config")]
    [InlineData("xylophone", null)]
    public async Task A_misspelt_command_or_option_gets_a_suggestion(string said, string? meant)
    {
        using var directory = new TempDirectory();
        var (_, _, error) = await CommandLine.RunAsync(directory.Path, said.Split(' '));
        var suggestion = error.Split('\n').FirstOrDefault(line => line.StartsWith("Did", StringComparison.Ordinal));
        Assert.Equal(meant is null ? null : $"Did you mean '{meant}'?", suggestion);
    }

    [Fact]
    public async Task Possible_values_are_listed_in_one_line()
    {
        using var directory = new TempDirectory();
        var (exitCode, _, error) = await CommandLine.RunAsync(directory.Path, "logs", "--level", "bad");
        Assert.Equal((int)ExitCode.Usage, exitCode);
        Assert.Contains("'bad' not recognized. Must be one of: 'debug', 'info', 'warning', 'error'\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_first_configuration_is_written_once_and_is_in_order()
    {
        using var directory = new TempDirectory();
        string[] init = ["init", "--from", directory.Make("lab"), "--to", directory.Make("legacy"), "--files", "664"];
        Assert.Equal((int)ExitCode.Done, (await CommandLine.RunAsync(directory.Path, init)).ExitCode);
        var (exitCode, output, _) = await CommandLine.RunAsync(directory.Path, "config", "validate");
        Assert.Equal((int)ExitCode.Done, exitCode);
        Assert.StartsWith("Configuration valid: 2 stores, 2 jobs (", output, StringComparison.Ordinal);
        Assert.Equal((int)ExitCode.Usage, (await CommandLine.RunAsync(directory.Path, init)).ExitCode);
    }

    [Fact]
    public async Task A_password_is_typed_twice_where_no_file_has_it()
    {
        using var directory = new TempDirectory();
        Assert.Equal((int)ExitCode.Done, (await CommandLine.RunAsync(directory.Path, "init", "--from", directory.Make("lab"), "--files", "664")).ExitCode);
        string[] add = ["user", "add", "ada", "--role", "viewer"];

        var (nobody, _, asked) = await CommandLine.RunAsync(directory.Path, add);
        Assert.Equal(((int)ExitCode.Usage, true), (nobody, asked.Contains("--password-file", StringComparison.Ordinal)));
        Assert.Equal((int)ExitCode.Usage, (await CommandLine.RunAsync(directory.Path, "correct horse battery\ncorrect house battery\n", add)).ExitCode);
        var (exitCode, output, error) = await CommandLine.RunAsync(directory.Path, "correct horse battery\ncorrect horse battery\n", add);
        Assert.True(exitCode == 0, error);
        Assert.StartsWith("ada ", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_is_paused_without_a_daemon_for_the_next_one()
    {
        using var directory = new TempDirectory();
        Assert.Equal((int)ExitCode.Done, (await CommandLine.RunAsync(directory.Path, "init", "--from", directory.Make("lab"), "--files", "664")).ExitCode);

        Assert.Equal((int)ExitCode.Done, (await CommandLine.RunAsync(directory.Path, "pause", "permissions", "--state", directory.Make("state"))).ExitCode);

        Assert.Equal("paused permissions\n", await File.ReadAllTextAsync(Path.Combine(directory.Path, "state", "switches"), TestContext.Current.CancellationToken));
        Assert.Equal((int)ExitCode.Usage, (await CommandLine.RunAsync(directory.Path, "pause", "nothing", "--state", Path.Combine(directory.Path, "state"))).ExitCode);
    }

    [Fact]
    public async Task A_command_waits_for_a_daemon_that_has_just_started_and_not_for_long()
    {
        using var directory = new TempDirectory();
        var (time, state) = (new TestTime(), directory.Make("state"));
        Assert.Equal((int)ExitCode.Done, (await CommandLine.RunAsync(directory.Path, "init", "--from", directory.Make("lab"), "--files", "664")).ExitCode);
        Assert.Equal(ExitCode.Done, await PauseAsync(isShort: true));
        Assert.Equal(ExitCode.Locked, await PauseAsync(isShort: false));

        async Task<ExitCode> PauseAsync(bool isShort)
        {
            using var held = StateLock.TryAcquire(state)!;
            var pausing = CommandLine.RunAsync(directory.Path, null, ["pause", "permissions", "--state", state], time: time);
            await time.TimersChanged.UntilAsync(() => time.NextDue is not null, "the command to wait");
            if (isShort) held.Dispose();
            for (; !pausing.IsCompleted; await Task.Yield()) time.Advance(TimeSpan.FromMilliseconds(50));
            return (ExitCode)(await pausing).ExitCode;
        }
    }

    [Fact]
    public async Task Every_command_says_what_it_is_for()
    {
        using var directory = new TempDirectory();
        foreach (var command in CommandTree.Make(new GlobalOptions(new() { Out = TextWriter.Null, Error = TextWriter.Null, In = TextReader.Null, Environment = new Dictionary<string, string>(), WorkingDirectory = "/" })).Subcommands)
        {
            var (exitCode, output, _) = await CommandLine.RunAsync(directory.Path, command.Name, "--help");
            Assert.Equal(0, exitCode);
            Assert.Contains(command.Description!, output, StringComparison.Ordinal);
            Assert.Contains("--json", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("plain.txt", "plain.txt")]
    [InlineData("a\u001b[31mred", "a\\x1b[31mred")]
    [InlineData("two\nlines", "two\\x0alines")]
    [InlineData("\u202etxt.exe", "\\u{202e}txt.exe")]
    [InlineData("grün", "grün")]
    public void A_name_cannot_steer_the_terminal(string name, string shown) => Assert.Equal(shown, Printable.Text(name));

    [Fact]
    public void Every_exit_code_stands_in_the_documentation()
    {
        var lines = File.ReadAllLines(Path.Combine(Root(), "docs", "reference", "command-line.md"));
        foreach (var code in Enum.GetValues<ExitCode>()) Assert.Contains(lines, line => line.StartsWith($"| {(int)code} | {code} |", StringComparison.Ordinal));
        foreach (var code in Enum.GetValues<DoctorExitCode>()) Assert.Contains(lines, line => line.StartsWith($"| {(int)code} | {code} |", StringComparison.Ordinal));
    }

    private static string Root()
    {
        var directory = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(directory, "Holdfast.slnx"))) directory = Path.GetDirectoryName(directory)!;
        return directory;
    }
}
