using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Two disks are used in turn as the store <c>one</c>, and commands concern the one that is absent.</summary>
[Trait("row", "C4")]
[Trait("lane", "slow")]
public sealed class AbsentDiskTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task An_exact_restore_of_what_an_absent_disk_has_is_refused_and_names_the_disk()
    {
        var (older, newer, disk) = await UseBothAsync();

        foreach (var at in new[] { newer, "last", "2026-11-02T18:00Z" })
            Has($"disk {disk}", await _stage.RunAsync(ExitCode.Usage, "restore", "data:.", "--at", at, "--exact"));
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Usage, "restore", "one:doc", "--at", newer));
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Usage, "restore", "one:.", "--at", newer, "--to", "./r"));
        Assert.Equal(["doc=second", "new=new", "same=same"], _stage.Tree("data"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", older, "--exact");
        Assert.Equal(["doc=first", "same=same"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_restore_names_an_absent_disk_only_if_it_has_something_newer_of_the_path()
    {
        var (_, _, disk) = await UseBothAsync();
        foreach (var file in Directory.GetFiles(_stage.Place("data")))
            File.Delete(file);

        await _stage.RunAsync(ExitCode.Done, "restore", "data:same");
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Failed, "restore", "data:doc"));
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Usage, "restore", "data:new"));
        Assert.Equal(["doc=first", "same=same"], _stage.Tree("data"));
    }

    [Fact]
    public async Task A_later_run_to_the_connected_disk_does_not_hide_the_deleted_files_of_the_other()
    {
        var (_, _, disk) = await UseBothAsync();
        File.Delete(_stage.Place("data/doc"));
        File.Delete(_stage.Place("data/new"));
        await _stage.DayAsync();

        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Failed, "restore", "data:doc"));
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Usage, "restore", "data:new"));
        await _stage.RunAsync(ExitCode.Done, "restore", "data:.", "--at", "last", "--to", "./last");
        Assert.Equal(["doc", "same"], await ListAsync());
        Assert.Equal(["doc", "new", "same"], await ListAsync("--deleted"));

        async Task<IEnumerable<string?>> ListAsync(params string[] options) =>
            BackupFixture
                .Rows(await _stage.RunAsync(ExitCode.Done, ["ls", "data:.", "--json", .. options]))
                .Select(row => row.GetProperty("path").GetString());
    }

    [Fact]
    public async Task A_retired_disk_is_no_longer_named_and_no_empty_directory_takes_its_place()
    {
        var (older, _, disk) = await UseBothAsync();
        Swap();
        Has("is connected", await _stage.RunAsync(ExitCode.Usage, "stores", "retire", "one", disk));
        Swap();
        await PurgeAsync("doc");
        Has("purge-pending", await _stage.RunAsync(ExitCode.Done, "findings", "--json"));

        await _stage.RunAsync(ExitCode.Done, "stores", "retire", "one", disk);

        var listed = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"));
        Assert.Equal([older], listed.Select(row => row.GetProperty("run").GetString()));
        Assert.DoesNotContain(disk, await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "restore", "data:same", "--at", "last", "--to", "./back");
        await _stage.DayAsync();
        Directory.Move(_stage.Place("one"), _stage.Place("unmounted"));
        Directory.CreateDirectory(_stage.Place("one"));
        Has("marker-missing", await _stage.RunAsync(ExitCode.StoreUnavailable, "run"));
    }

    [Fact]
    public async Task Another_store_is_preferred_to_an_older_disk()
    {
        await UseBothAsync("one, two");
        File.Delete(_stage.Place("data", "doc"));

        await _stage.RunAsync(ExitCode.Done, "restore", "data:doc");

        Assert.Equal("second", _stage.Read("data/doc"));
    }

    [Fact]
    public async Task Snapshots_of_both_disks_are_compared_and_the_last_one_of_the_connected_disk_is_pinned()
    {
        var (older, newer, disk) = await UseBothAsync();

        var changes = BackupFixture.Rows(
            await _stage.RunAsync(ExitCode.Done, "diff", "one:.", "--from", older, "--to", newer, "--json")
        );
        Assert.Equal(["doc", "new"], changes.Select(row => row.GetProperty("path").GetString()));
        Has(older, await _stage.RunAsync(ExitCode.Done, "pin", "one", "last"));
        Has($"is on disk {disk}", await _stage.RunAsync(ExitCode.Done, "pin", "one", newer));
    }

    [Theory]
    [InlineData("doc", "doc")]
    [InlineData("same", "renamed")]
    public async Task A_purge_stays_a_finding_until_the_other_disk_is_purged(string name, string laterName)
    {
        var (_, _, disk) = await UseBothAsync();
        File.Move(_stage.Place("data", name), _stage.Place("data", laterName));
        await _stage.DayAsync();

        Has($"Disk {disk} is not connected and still has {name}", await PurgeAsync(laterName));
        Has($"disk {disk}", await _stage.RunAsync(ExitCode.Done, "versions", $"data:{name}"));
        Swap();
        await _stage.RunAsync(ExitCode.Refused, "purge", $"data:{name}");
        Has("purge-pending", await _stage.RunAsync(ExitCode.Done, "findings", "--json"));

        await PurgeAsync(name);
        Assert.Empty(BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "findings", "--json")));
    }

    [Fact]
    public async Task A_purge_of_what_only_an_absent_disk_has_names_that_disk()
    {
        var (_, _, disk) = await UseBothAsync();

        Has($"Disk {disk}", await _stage.RunAsync(ExitCode.StoreUnavailable, "purge", "data:new"));
        Has("purge-pending", await _stage.RunAsync(ExitCode.Done, "findings", "--json"));
    }

    [Fact]
    public async Task A_purge_stays_a_finding_for_a_store_that_is_not_removable_and_cannot_be_reached()
    {
        using var stage = new BackupFixture("keep: { last: 5 }");
        stage.Write("data/secret", "words");
        await stage.DayAsync();
        Directory.Move(stage.Place("one"), stage.Place("away"));

        await stage.RunAsync(null, "purge", "data:secret");

        Has("purge-pending", await stage.RunAsync(ExitCode.Done, "findings", "--json"));
    }

    private static void Has(string expected, string told) => Assert.Contains(expected, told, StringComparison.Ordinal);

    private async Task<string> PurgeAsync(string path)
    {
        var plan = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Refused, "purge", $"data:{path}", "--json"))[0];
        return await _stage.RunAsync(ExitCode.Done, "approve", plan.GetProperty("id").GetString()!);
    }

    // Ends with the older disk connected. Returns the runs of both snapshots, and the name of the newer disk.
    private async Task<(string Older, string Newer, string Disk)> UseBothAsync(string destinations = "one")
    {
        var text = _stage.Read("holdfast.yaml");
        _stage.Write("holdfast.yaml", text.Replace("[one, two]", $"[{destinations}]", StringComparison.Ordinal));
        _stage.Write("data/doc", "first");
        _stage.Write("data/same", "same");
        await _stage.DayAsync();
        Directory.CreateDirectory(_stage.Place("away"));
        Swap();
        await _stage.RunAsync(ExitCode.Done, "stores", "forget", "one");
        _stage.Write("data/doc", "second");
        _stage.Write("data/new", "new");
        await _stage.DayAsync();
        Swap();
        var rows = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"));
        return (Text(1, "run"), Text(0, "run"), Text(0, "disk"));

        string Text(int row, string field) => rows[row].GetProperty(field).GetString()!;
    }

    private void Swap()
    {
        Directory.Move(_stage.Place("one"), _stage.Place("moving"));
        Directory.Move(_stage.Place("away"), _stage.Place("one"));
        Directory.Move(_stage.Place("moving"), _stage.Place("away"));
    }
}
