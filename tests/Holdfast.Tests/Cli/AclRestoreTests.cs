using Holdfast.Contracts;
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
    public async Task A_copy_without_lists_restores_limited_modes_and_names_them_also_without_the_state()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure(Keep, "encrypt: { key: \"file:key\" }");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("state"), recursive: true);

        var output = await _stage.RunAsync(ExitCode.Failed, "restore", "one:.", "--to", "./back");

        Assert.Contains("pay/list: it had an access control list", output, StringComparison.Ordinal);
        Assert.Equal("user::rwx group::--- other::---", AclText.Of(_stage.Place("back/pay")));
        Assert.Equal("user::rw- group::--- other::---", AclText.Of(_stage.Place("back/pay/list")));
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
    public async Task A_forced_restore_removes_a_list_that_the_original_did_not_have()
    {
        _stage.Write("data/note", "private");
        var then = AclText.Of(_stage.Place("data/note"));
        await _stage.DayAsync();
        AclText.Set(_stage.Place("data/note"), "u:1005:r");

        await _stage.RunAsync(ExitCode.Done, "restore", "data:note", "--force");

        Assert.Equal(then, AclText.Of(_stage.Place("data/note")));
    }

    private string[] Access(string top) =>
        [
            AclText.Of(_stage.Place(top)),
            AclText.Of(_stage.Place(top, "pay")),
            AclText.Of(_stage.Place(top, "pay/list")),
        ];
}
