using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

[Trait("row", "N15")]
public sealed class EncryptedBackupTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("on", false)]
    [InlineData("off", false)]
    [InlineData("on", true)]
    [InlineData("off", true)]
    [Trait("lane", "slow")]
    public async Task A_restore_needs_only_the_keys_in_any_order(string names, bool areMarkersLost)
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("old"));
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("new"));
        _stage.Configure("", $"encrypt: {{ key: \"file:old\", names: {names} }}");
        _stage.Write("data/first", "with the old key");
        await _stage.DayAsync();
        _stage.Configure("", $"encrypt: {{ key: \"file:new\", old-keys: [\"file:old\"], names: {names} }}");
        _stage.Write("data/d/second", "with the new key");
        await _stage.DayAsync();
        if (areMarkersLost)
            Array.ForEach(Directory.GetFiles(_stage.Place("one/.holdfast"), "marker*"), File.Delete);
        string[] restore = ["restore", "--backup", "one", "--to"];

        await _stage.RunAsync(ExitCode.Done, [.. restore, "./a", "--key", "old", "--key", "new"]);
        await _stage.RunAsync(ExitCode.Done, [.. restore, "./b", "--key", "new", "--key", "old"]);
        var withoutKey = await _stage.RunAsync(ExitCode.Failed, [.. restore, "./c"]);

        Assert.Equal(_stage.Tree("data"), _stage.Tree("a"));
        Assert.Equal(_stage.Tree("data"), _stage.Tree("b"));
        Assert.Contains("is encrypted with key", withoutKey, StringComparison.Ordinal);
        Assert.Empty(_stage.Tree("c"));
    }

    [Fact]
    public async Task A_rotten_copy_does_not_keep_a_new_machine_from_saving_the_file()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", "encrypt: { key: \"file:key\" }");
        _stage.Write("data/file", "content");
        await _stage.DayAsync();
        var copy = Assert.Single(Directory.GetFiles(_stage.Place("one")));
        var (bytes, time) = (File.ReadAllBytes(copy), File.GetLastWriteTimeUtc(copy));
        bytes[^1] ^= 1;
        File.WriteAllBytes(copy, bytes);
        File.SetLastWriteTimeUtc(copy, time);
        Directory.Delete(_stage.Place("state"), recursive: true);
        _stage.Write("data/file", "later work");

        await _stage.RunAsync(ExitCode.Done, "run");

        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--key", "key", "--to", "./back");
        Assert.Equal(["file=later work"], _stage.Tree("back"));
    }

    [Fact]
    public async Task A_copy_of_an_impossible_size_fails_its_restore_and_is_replaced_by_the_next_run()
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure("", "encrypt: { key: \"file:key\" }");
        _stage.Write("data/file", "content");
        await _stage.DayAsync();
        foreach (var store in new[] { "one", "two" })
            File.WriteAllText(Assert.Single(Directory.GetFiles(_stage.Place(store))), "junk");

        await _stage.RunAsync(ExitCode.Failed, "restore", "one:file", "--to", "./none");
        await _stage.DayAsync();

        await _stage.RunAsync(ExitCode.Done, "restore", "one:file", "--to", "./back");
        Assert.Equal(["file=content"], _stage.Tree("back"));
    }
}
