using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A job with a list of sources, and one with the root directory.</summary>
public sealed class SeveralSourcesTests : IDisposable
{
    private readonly BackupFixture _backup = new("");

    public SeveralSourcesTests()
    {
        _backup.Write("a/f", "of a");
        _backup.Write("a/private/key", "secret");
        _backup.Write("a-b/d/f", "of a-b");
        Configure("[a, a-b]");
    }

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task Each_source_is_saved_in_its_directory_and_restored_to_its_own_place()
    {
        await _backup.DayAsync();
        Assert.Equal(["a-b/d/f=of a-b", "a/f=of a"], _backup.Tree("one"));

        await _backup.RunAsync(ExitCode.Done, "restore", "a-b:.", "--to", _backup.Place("back"));
        await _backup.RunAsync(
            ExitCode.Done,
            "restore",
            "--backup",
            _backup.Place("one"),
            "a/.",
            "--to",
            _backup.Place("new")
        );
        File.Delete(_backup.Place("a/f"));
        Directory.Delete(_backup.Place("a-b/d"), recursive: true);
        await _backup.RunAsync(ExitCode.Done, "restore", _backup.Place("a/f"));
        await _backup.RunAsync(ExitCode.Done, "restore", "a-b:.");

        Assert.Equal(["d/f=of a-b"], _backup.Tree("back"));
        Assert.Equal(["f=of a"], _backup.Tree("new"));
        Assert.Equal(["f=of a", "private/key=secret"], _backup.Tree("a"));
        Assert.Equal(["d/f=of a-b"], _backup.Tree("a-b"));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("empty")]
    [InlineData("unlisted")]
    public async Task A_source_that_is_lost_keeps_its_content_in_the_snapshot_and_the_others_are_saved(string how)
    {
        await _backup.DayAsync();
        if (how == "unlisted")
            Configure("[a]");
        else
            Directory.Delete(_backup.Place(how == "empty" ? "a-b/d" : "a-b"), recursive: true);
        _backup.Write("a/f", "newer of a");

        await _backup.RunAsync(ExitCode.Failed, "run", "backup");

        // The exit code says that the snapshot is not of one moment.
        await _backup.RunAsync(
            ExitCode.Failed,
            "restore",
            "--backup",
            _backup.Place("one"),
            ".",
            "--at",
            "2",
            "--to",
            _backup.Place("back")
        );
        Assert.Equal(["a-b/d/f=of a-b", "a/f=newer of a"], _backup.Tree("back"));
    }

    [Fact]
    public async Task The_copies_of_a_single_source_are_renamed_when_it_becomes_one_of_a_list()
    {
        Configure("a");
        await _backup.DayAsync();
        Configure("[a, a-b]");
        await _backup.DayAsync();

        Assert.Equal(["a-b/d/f=of a-b", "a/f=of a"], _backup.Tree("one"));
        await _backup.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "1", "--to", _backup.Place("back"));
        Assert.Equal(["f=of a"], _backup.Tree("back"));
    }

    [Fact]
    public async Task The_root_directory_is_saved_without_the_destination_in_it()
    {
        var top = _backup.Place();
        var above = top.Split('/').Index().Skip(1).Select(part => string.Join('/', top.Split('/')[..(part.Index + 1)]));
        File.WriteAllText(
            _backup.Place("holdfast.yaml"),
            $$"""
            stores:
              system: { kind: local, path: /, mounts: include }
              one: { kind: local, path: {{_backup.Place("one")}} }
            jobs:
              backup:
                kind: backup
                from: system
                to: one
                filters: [{{string.Concat(
                above.Select(path => $"\"+ {path}/\", ")
            )}}"+ {{top}}/a-b/***", "+ {{top}}/one/***", "- *"]
            """
        );

        await _backup.DayAsync();
        await _backup.DayAsync();

        Assert.Equal([$"{top[1..]}/a-b/d/f=of a-b"], _backup.Tree("one"));
    }

    [Fact]
    public async Task Hooks_surround_the_runs_of_destinations_that_start_together_in_pairs()
    {
        var log = _backup.Place("log");
        var user = Environment.UserName;
        _backup.Write("data/f", "data");
        _backup.Configure(
            "",
            jobs: $$"""
            hooks:
              make: { on: before, user: {{user}}, required: true, command: [/bin/mkdir, {{log}}] }
              drop: { on: after, user: {{user}}, command: [/bin/rmdir, {{log}}] }
            """
        );

        await _backup.DayAsync();

        Assert.Equal(["f=data"], _backup.Tree("one"));
        Assert.Equal(["f=data"], _backup.Tree("two"));
        Assert.False(Path.Exists(log));
    }

    private void Configure(string from) =>
        File.WriteAllText(
            _backup.Place("holdfast.yaml"),
            $$"""
            stores:
              a: { kind: local, path: {{_backup.Place("a")}} }
              a-b: { kind: local, path: {{_backup.Place("a-b")}} }
              one: { kind: local, path: {{_backup.Place("one")}} }
            jobs:
              backup: { kind: backup, from: {{from}}, to: one, exclude: [/private] }
            """
        );
}
