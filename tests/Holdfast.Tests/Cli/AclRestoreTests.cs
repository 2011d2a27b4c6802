using Holdfast.Contracts;
using Holdfast.TestKit;
using Holdfast.TestKit.Trees;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

/// <summary>What is restored has the access control list of its original, or a mode that gives nobody more.</summary>
[Trait("row", "L13")]
public sealed class AclRestoreTests : IDisposable
{
    private const string Keep = "keep: { last: 5, days: 10 }";
    private readonly BackupFixture _stage = new(Keep);

    public AclRestoreTests()
    {
        _stage.Write("data/pay/list", "salaries");
        AclText.Set(_stage.Place("data/pay/list"), "u::rw,u:1001:rw,g::-,o::-");
        AclText.Set(_stage.Place("data/pay"), "u:1001:rwx,u:1002:-,d:u:1001:r");
    }

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task Lists_are_restored_and_those_of_store_and_target_are_not_inherited()
    {
        AclText.Set(_stage.Place("one"), "d:u:1004:rwx");
        await _stage.DayAsync();
        Directory.CreateDirectory(_stage.Place("shared"));
        AclText.Set(_stage.Place("shared"), "d:u:1005:rwx");

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./shared/back");

        Assert.Equal(Access("data"), Access("shared/back"));
    }

    [Theory]
    [InlineData("plain/file", "u:1004:r")]
    [InlineData("plain", "d:u:1004:rwx")]
    public async Task A_list_that_was_added_since_is_named_by_a_restore_that_leaves_it(string path, string list)
    {
        _stage.Write("data/plain/file", "text");
        await _stage.DayAsync();
        AclText.Set(_stage.Place($"data/{path}"), list);

        var output = await _stage.RunAsync(ExitCode.Failed, "restore", "data:plain", "--at", "last");

        Assert.Contains($"{path}: it keeps an access control list", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("plain/file", "user.added", "it keeps the added attribute user.added")]
    [InlineData("plain", "user.added", "it keeps the added attribute user.added")]
    [InlineData("plain/file", "user.saved", "it keeps another value of the attribute user.saved")]
    public async Task Other_attributes_are_named_by_a_restore_that_leaves_them(string path, string name, string told)
    {
        _stage.Write("data/plain/file", "text");
        Tools.Run("setfattr", "-n", "user.saved", "-v", "then", _stage.Place("data/plain/file"));
        await _stage.DayAsync();
        Tools.Run("setfattr", "-n", name, "-v", "now", _stage.Place($"data/{path}"));

        var output = await _stage.RunAsync(ExitCode.Failed, "restore", "data:plain", "--at", "last");

        Assert.Contains($"{path}: {told}", output, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:plain", "--at", "last", "--force");
        await _stage.RunAsync(ExitCode.Done, "restore", "data:plain", "--at", "last");
    }

    [Fact]
    public async Task A_list_that_was_changed_after_a_restore_stays_when_a_file_is_restored()
    {
        TreeBuilder.Build(_stage.Place("data"), "team/ mode=700\nteam/file = 1");
        AclText.Set(_stage.Place("data/team"), "u:1004:rx");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data/team"), recursive: true);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:team");
        Tools.Run("setfacl", "-x", "u:1004", "-m", "u:1005:rx", _stage.Place("data/team"));
        File.Move(_stage.Place("data/team/file"), _stage.Place("data/team/other"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:team/file");
        await _stage.DayAsync();

        var changes = await _stage.RunAsync(ExitCode.Done, "diff", "one:team", "--from", "1");
        Assert.Contains("changed  team/  acl", changes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_that_was_created_anew_loses_the_list_that_it_inherited()
    {
        _stage.Write("data/private/notes", "secret");
        Tools.Run("chmod", "750", _stage.Place("data/private"));
        AclText.Set(_stage.Place("data"), "d:u:1005:rwx");
        var saved = AclText.Of(_stage.Place("data/private"));
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data/private"), recursive: true);
        Directory.CreateDirectory(_stage.Place("data/private"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:private");

        Assert.Equal(saved, AclText.Of(_stage.Place("data/private")));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task An_earlier_state_has_the_lists_of_its_time(bool isRewritten, bool isStateLost)
    {
        var then = Access("data");
        await _stage.DayAsync();
        Tools.Run("setfacl", "-bR", _stage.Place("data"));
        if (isRewritten)
        {
            _stage.Write("data/pay/list", "higher salaries");
        }

        await _stage.DayAsync();
        if (isStateLost)
        {
            Directory.Delete(_stage.Place("state"), recursive: true);
        }

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "36h", "--to", "./then");

        Assert.Equal(then, Access("then"));
    }

    [Fact]
    public async Task A_store_without_lists_restores_them_from_its_catalog()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure(Keep, "encrypt: { key: \"file:key\" }");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), recursive: true);

        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./back");

        Assert.Equal(Access("data"), Access("back"));
    }

    [Fact]
    public async Task Undoing_a_run_brings_back_the_lists_that_it_removed()
    {
        const string Mirror = "  m: { kind: mirror, from: data, to: two, extraneous: delete, max-delete: none }";
        var file = _stage.Place("holdfast.yaml");
        _stage.Configure(Keep, jobs: Mirror);
        var configuration = await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
        configuration = configuration.Replace("[one, two]", "[one]", StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, configuration, TestContext.Current.CancellationToken);
        _stage.Write("data/note", "private");
        AclText.Set(_stage.Place("data/note"), "u:1005:-");
        string[] then = [.. Access("data"), AclText.Of(_stage.Place("data/note"))];
        await _stage.RunAsync(ExitCode.Done, "run", "m");
        Directory.Delete(_stage.Place("data/pay"), recursive: true);
        Tools.Run("setfacl", "-b", _stage.Place("data/note"));
        var run = (await _stage.RunAsync(ExitCode.Done, "run", "m")).Split('\n')[0].Split(' ')[^1];

        await _stage.RunAsync(ExitCode.Done, "restore", "--run", run);

        Assert.Equal(then, Access("two").Append(AclText.Of(_stage.Place("two/note"))));
    }

    [Fact]
    public async Task Undoing_a_restore_brings_back_the_attributes_that_it_removed()
    {
        await _stage.DayAsync();
        string[] names = Posix.IsRoot ? ["user.tag", "trusted.tag"] : ["user.tag"];
        byte[][] paths =
        [
            Posix.Join(_stage.Place("data/pay"), default),
            Posix.Join(_stage.Place("data/pay/list"), default),
            Posix.Join(Directory.CreateDirectory(_stage.Place("data/new")).FullName, default),
        ];
        var attributes = (from path in paths from name in names select (path, name)).ToList();
        attributes.ForEach(one => Posix.SetAttribute(one.path, one.name, "new"u8));
        var lists = Access("data");
        var output = await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--exact");
        Assert.All(attributes[..^names.Length], one => Assert.Null(Posix.Attribute(one.path, one.name)));
        Assert.False(Directory.Exists(_stage.Place("data/new")));

        await _stage.RunAsync(
            ExitCode.Done,
            "undo",
            output.Split('\n').First(line => line.StartsWith("restore:", StringComparison.Ordinal)).Split(' ')[^1]
        );

        Assert.All(attributes, one => Assert.Equal("new"u8.ToArray(), Posix.Attribute(one.path, one.name)));
        Assert.Equal(lists, Access("data"));
    }

    [Fact]
    public async Task A_forced_restore_removes_a_list_that_the_original_did_not_have()
    {
        _stage.Write("data/note", "private");
        var then = AclText.Of(_stage.Place("data/note"));
        await _stage.DayAsync();
        AclText.Set(_stage.Place("data/note"), "u:1005:r");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:note", "--force");

        Assert.Equal(then, AclText.Of(_stage.Place("data/note")));
    }

    [Theory]
    [InlineData("data/hr", "one:hr/2026", "755", "2026", "user::rwx group::--- other::---")]
    [InlineData("data/hr", "one:hr/2026/pay", "755", "pay", "user::rw- group::--- other::---")]
    [InlineData("data", "one:.", "755", "hr", "user::rwx group::--- other::---")]
    [InlineData("data/hr", "one:hr/2026/pay", "700", "pay", "user::rw- group::r-- other::r--")]
    public async Task What_a_directory_above_protected_is_closed_unless_the_target_protects_it(
        string closed,
        string restored,
        string mode,
        string top,
        string expected
    )
    {
        _stage.Write("data/hr/2026/pay", "salary");
        AclText.Set(_stage.Place(closed), "u:1001:rx,g::-,o::-");
        await _stage.DayAsync();
        Tools.Run("mkdir", "-m", mode, _stage.Place("back"));
        _stage.Write("back/other", "the target is in use");
        var target = AclText.Of(_stage.Place("back"));

        var output = await _stage.RunAsync(ExitCode.Done, "restore", restored, "--to", "./back");

        Assert.Equal(expected, AclText.Of(_stage.Place("back", top)));
        Assert.Equal(mode != "700", output.Contains("gets a stricter mode", StringComparison.Ordinal));
        Assert.Equal(target, AclText.Of(_stage.Place("back")));
        await _stage.RunAsync(ExitCode.Done, "restore", restored, "--to", "./back");
    }

    [Fact]
    public async Task A_deleted_file_stays_closed_when_its_directory_is_opened()
    {
        const string Closed = "user::rw- group::--- other::---";
        const string Open = "user::rw- group::r-- other::r--";
        _stage.Write("data/paper/old/secret", "referees");
        _stage.Write("data/paper/old/text", "text");
        Tools.Run("chmod", "700", _stage.Place("data/paper"));
        await _stage.DayAsync();
        File.Delete(_stage.Place("data/paper/old/secret"));
        await _stage.DayAsync();
        Tools.Run("chmod", "755", _stage.Place("data/paper"));

        await _stage.DayAsync();

        var told = await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--to", "./back");
        Assert.Matches("paper/old/secret: .* stricter modes(?s:.*)snapshot 1 of one", told);
        told = await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", "60h", "--to", "./then");
        Assert.DoesNotContain("stricter", told, StringComparison.Ordinal);
        Assert.Equal([Closed, Open, Closed, Open], Of("one").Concat(Of("back")));
        Assert.Equal([Open, Open], Of("then"));

        string[] Of(string top) =>
            [AclText.Of(_stage.Place(top, "paper/old/secret")), AclText.Of(_stage.Place(top, "paper/old/text"))];
    }

    private string[] Access(string top) =>
        [
            AclText.Of(_stage.Place(top)),
            AclText.Of(_stage.Place(top, "pay")),
            AclText.Of(_stage.Place(top, "pay/list")),
        ];
}
