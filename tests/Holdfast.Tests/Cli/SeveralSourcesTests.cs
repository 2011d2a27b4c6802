using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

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
    [InlineData("[a]")]
    [InlineData("[a-b, a]")]
    public async Task A_source_is_restored_although_its_list_has_changed_since_the_last_run(string list)
    {
        await _backup.DayAsync();
        Configure(list);
        File.Delete(_backup.Place("a/f"));

        await _backup.RunAsync(ExitCode.Done, "restore", _backup.Place("a"), "--at", "last");

        Assert.Equal("of a", _backup.Read("a/f"));
    }

    [Fact]
    public async Task A_restore_that_finds_everything_in_place_leaves_the_time_of_the_directory()
    {
        var time = new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        await _backup.DayAsync();
        Directory.SetLastWriteTimeUtc(_backup.Place("a-b"), time);

        await _backup.RunAsync(ExitCode.Done, "restore", "--backup", _backup.Place("one"), "--in-place");

        Assert.Equal(time, Directory.GetLastWriteTimeUtc(_backup.Place("a-b")));
    }

    [Fact]
    public async Task The_backup_alone_puts_all_sources_back_in_their_places()
    {
        File.SetUnixFileMode(_backup.Place("a-b"), (UnixFileMode)Modes.O700);
        await _backup.DayAsync();
        Directory.Delete(_backup.Place("a"), recursive: true);
        Directory.Delete(_backup.Place("a-b"), recursive: true);
        string[] restore = ["restore", "--backup", _backup.Place("one"), "--in-place"];

        await _backup.RunAsync(ExitCode.Done, [.. restore, "-n"]);
        Assert.False(Path.Exists(_backup.Place("a")));
        Directory.CreateDirectory(_backup.Place("a-b"));
        await _backup.RunAsync(ExitCode.Done, restore);
        File.Delete(_backup.Place("a-b/d/f"));
        await _backup.RunAsync(ExitCode.Done, [.. restore, "a-b/d/f"]);

        Assert.Equal(["f=of a", "d/f=of a-b"], _backup.Tree("a").Concat(_backup.Tree("a-b")));
        Assert.Equal((UnixFileMode)Modes.O700, File.GetUnixFileMode(_backup.Place("a-b")));
    }

    [Theory]
    [InlineData("--backup", "one", "--in-place")]
    [InlineData("[a, a-b]:.", "--at", "last")]
    public async Task Hard_links_between_sources_come_back(string first, string second, string third)
    {
        Posix.Link(Bytes("a/f"), Bytes("a-b/d/link"));
        var time = Directory.GetLastWriteTimeUtc(_backup.Place("a-b/d"));
        await _backup.DayAsync();
        File.Delete(_backup.Place("a/f"));
        Directory.Delete(_backup.Place("a-b/d"), recursive: true);

        await _backup.RunAsync(ExitCode.Done, "restore", first, second, third);

        Assert.Equal(Posix.Lstat(Bytes("a/f"))!.Inode, Posix.Lstat(Bytes("a-b/d/link"))!.Inode);
        Assert.Equal(time, Directory.GetLastWriteTimeUtc(_backup.Place("a-b/d")));
        await _backup.RunAsync(ExitCode.Done, "restore", first, second, third, "--force");
    }

    [Theory]
    [InlineData("back", "--backup", "one", "a/.", "--to", "./back")]
    [InlineData("back", "a:.", "--to", "./back")]
    [InlineData("a", "a:.")]
    public async Task A_hard_link_into_an_inner_source_comes_back(string place, params string[] arguments)
    {
        _backup.Write("a/in/own", "of the inner one");
        var config = _backup.Read("holdfast.yaml");
        _backup.Write(
            "holdfast.yaml",
            config.Replace(_backup.Place("a-b"), _backup.Place("a/in"), StringComparison.Ordinal)
        );
        Posix.Link(Bytes("a/f"), Bytes("a/in/link"));
        await _backup.DayAsync();
        File.Delete(_backup.Place("a/f"));
        File.Delete(_backup.Place("a/in/link"));

        var told = await _backup.RunAsync(ExitCode.Done, ["restore", .. arguments]);

        Assert.Equal(Posix.Lstat(Bytes($"{place}/f"))!.Inode, Posix.Lstat(Bytes($"{place}/in/link"))!.Inode);
        Assert.DoesNotContain("hard links outside", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_forced_restore_corrects_the_mode_of_a_file_that_is_in_two_sources()
    {
        Posix.Link(Bytes("a/f"), Bytes("a-b/link"));
        var mode = File.GetUnixFileMode(_backup.Place("a/f"));
        await _backup.DayAsync();
        File.SetUnixFileMode(_backup.Place("a/f"), (UnixFileMode)Modes.O700);

        await _backup.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--in-place", "--force");

        Assert.Equal(mode, File.GetUnixFileMode(_backup.Place("a/f")));
        Assert.Equal(Posix.Lstat(Bytes("a/f"))!.Inode, Posix.Lstat(Bytes("a-b/link"))!.Inode);
    }

    [Fact]
    public async Task A_file_that_differs_is_not_replaced_by_a_link_to_another_source()
    {
        Posix.Link(Bytes("a/f"), Bytes("a-b/link"));
        await _backup.DayAsync();
        var time = File.GetLastWriteTimeUtc(_backup.Place("a/f"));
        File.Delete(_backup.Place("a-b/link"));
        _backup.Write("a-b/link", "edit");
        File.SetLastWriteTimeUtc(_backup.Place("a-b/link"), time);

        var output = await _backup.RunAsync(ExitCode.Failed, "restore", "--backup", "one", "--in-place");

        Assert.Contains("a-b/link: it was a hard link to a/f, and is not", output, StringComparison.Ordinal);
        Assert.Equal(("of a", "edit"), (_backup.Read("a/f"), _backup.Read("a-b/link")));
    }

    [Fact]
    public async Task An_exact_restore_leaves_what_is_beside_the_sources()
    {
        await _backup.DayAsync();
        _backup.Write("srv/www/index", "never saved");
        _backup.Write("srv/a/planted", "new");

        await _backup.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./srv", "--exact");

        Assert.Equal(["a-b/d/f=of a-b", "a/f=of a", "www/index=never saved"], _backup.Tree("srv"));
    }

    [Fact]
    public async Task The_content_of_any_directory_is_restored_without_it_and_stays_as_protected_as_it_was()
    {
        File.SetUnixFileMode(_backup.Place("a-b"), (UnixFileMode)Modes.O700);
        File.SetUnixFileMode(_backup.Place("a-b/d"), (UnixFileMode)Modes.O755);
        await _backup.DayAsync();

        await _backup.RunAsync(ExitCode.Done, "restore", "one:a-b/d/.", "--to", _backup.Place("new"));
        await _backup.RunAsync(ExitCode.Done, "restore", "one:a-b/d/.", "--to", _backup.Place("a-b/d"), "--exact");
        var (code, _) = await _backup.TryAsync("restore", "one:a/f/.", "--to", _backup.Place("file"));

        Assert.Equal(["f=of a-b"], _backup.Tree("new"));
        Assert.Equal((UnixFileMode)Modes.O700, File.GetUnixFileMode(_backup.Place("new")));
        Assert.Equal((UnixFileMode)Modes.O755, File.GetUnixFileMode(_backup.Place("a-b/d")));
        Assert.NotEqual(ExitCode.Done, code);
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
        string[] restore = ["restore", "--backup", _backup.Place("one"), "--to", _backup.Place("single")];
        await _backup.RunAsync(ExitCode.Done, [.. restore, "a"]);
        await _backup.RunAsync(ExitCode.Failed, [.. restore, "a-b"]);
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

        var plan = await _backup.RunAsync(ExitCode.Done, "plan", "backup");
        await _backup.DayAsync();
        await _backup.DayAsync();

        Assert.Contains("left out: it belongs to the kernel", plan, StringComparison.Ordinal);
        Assert.Equal([$"{top[1..]}/a-b/d/f=of a-b"], _backup.Tree("one"));
    }

    [Fact]
    public async Task A_source_that_can_have_no_snapshot_is_named_once_and_fails_if_one_is_required()
    {
        using var memory = TempDirectory.InMemory();
        File.WriteAllText(Path.Combine(memory.Path, "f"), "");
        Configure("[a], source-snapshot: auto");
        Replace(_backup.Place("a") + " ", memory.Path + " ");

        var first = await _backup.RunAsync(ExitCode.Done, "run", "backup");
        _backup.Time.Advance(TimeSpan.FromHours(1));
        var second = await _backup.RunAsync(ExitCode.Done, "run", "backup");
        Replace("snapshot: auto", "snapshot: required");

        Assert.Contains("no-source-snapshot", first, StringComparison.Ordinal);
        Assert.DoesNotContain("no-source-snapshot", second, StringComparison.Ordinal);
        await _backup.RunAsync(ExitCode.StoreUnavailable, "run", "backup");

        void Replace(string old, string now) =>
            File.WriteAllText(
                _backup.Place("holdfast.yaml"),
                _backup.Read("holdfast.yaml").Replace(old, now, StringComparison.Ordinal)
            );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hooks_are_called_in_pairs_and_for_each_destination_unless_they_are_shared(bool once)
    {
        var (made, log) = (_backup.Place("made"), _backup.Place("log"));
        var (user, shared) = (Environment.UserName, once ? "true" : "false");
        _backup.Write("data/f", "data");
        _backup.Configure(
            "",
            jobs: $$"""
            hooks:
              make: { on: before, user: {{user}}, once: {{shared}}, required: true, command: [/bin/mkdir, {{made}}] }
              wake: { on: before, user: {{user}}, command: [/bin/sh, -c, 'printenv HOLDFAST_TARGET >> {{log}}'] }
              drop: { on: after, user: {{user}}, once: {{shared}}, command: [/bin/rmdir, {{made}}] }
            """
        );

        await _backup.DayAsync();

        Assert.Equal(["f=data"], _backup.Tree("one"));
        Assert.Equal(["f=data"], _backup.Tree("two"));
        Assert.Equal(["one", "two"], File.ReadLines(log).Order(StringComparer.Ordinal));
        Assert.False(Path.Exists(made));
    }

    private byte[] Bytes(string path) => Posix.Join(_backup.Place(path), default);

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
