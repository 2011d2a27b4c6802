using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Checks cover everything that a store keeps, and repair it from any intact place.</summary>
[Trait("row", "N3")]
public sealed class KeptCheckTests : IDisposable
{
    private const string Keep = "keep: { last: 5, days: 10, deleted: 30d }";
    private const string FirstDay = "2026-11-01T18:00:00Z";

    private const string Checks = """
          check: { kind: verify, store: one, read: 100% }
          drill: { kind: restore-drill, store: one }
        """;

    private readonly BackupFixture _stage = new(Keep);

    public KeptCheckTests() => _stage.Configure(Keep, jobs: Checks);

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(true, "verify", "backup")]
    [InlineData(false, "verify", "backup", "--read")]
    [InlineData(false, "run", "check")]
    [InlineData(false, "run", "drill")]
    [Trait("lane", "slow")]
    public async Task A_version_without_an_intact_copy_is_named_with_its_snapshots(
        bool isMissing,
        params string[] command
    )
    {
        await SaveAsync();
        foreach (var store in new[] { "one", "two" })
            Damage(VersionIn(store), isMissing);

        await _stage.RunAsync(null, command);
        await _stage.DayAsync();

        var findings = await _stage.RunAsync(null, "findings", "--json");
        Assert.Contains("; it is part of snapshots 1 to 2", findings, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Failed, "verify", "backup", "--read");
    }

    [Fact]
    public async Task A_check_fails_if_its_job_has_no_record_of_the_files_in_the_store()
    {
        _stage.Write("data/file", "good");
        _stage.Write("one/file", "rot!");

        var output = await _stage.RunAsync(ExitCode.Failed, "verify", "backup", "--read");

        Assert.Contains("data and one were not compared", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_fails_while_the_job_cannot_save_a_file()
    {
        _stage.Write("data/first", "saved");
        await _stage.DayAsync();
        _stage.Write("data/file", "good");
        await _stage.RunAsync(ExitCode.Done, "verify", "backup");
        _stage.Write("one/file/of-another-program", "in the way");
        await _stage.RunAsync(ExitCode.Failed, "run", "backup");

        var output = await _stage.RunAsync(ExitCode.Failed, "verify", "backup");

        Assert.Contains("data and one differ: 1 that the job could not save", output, StringComparison.Ordinal);
        Assert.Contains("data and two agree", output, StringComparison.Ordinal);
        Directory.Delete(_stage.Place("one/file"), recursive: true);
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "verify", "backup");
    }

    [Fact]
    public async Task Snapshots_are_damaged_and_checks_incomplete_until_the_content_is_back()
    {
        await SaveAsync();
        var version = VersionIn("one");
        var content = await File.ReadAllBytesAsync(version, TestContext.Current.CancellationToken);
        foreach (var store in new[] { "one", "two" })
            Damage(VersionIn(store), isMissing: true);

        var told = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Failed, "verify", "backup", "--json"));
        await _stage.DayAsync();

        Assert.Equal("partial", told[0].GetProperty("state").GetString());
        Assert.Equal(["exact", "damaged", "damaged"], await StatesAsync());
        await File.WriteAllBytesAsync(version, content, TestContext.Current.CancellationToken);
        await _stage.RunAsync(null, "verify", "backup");
        Assert.Equal(["exact", "exact", "exact"], await StatesAsync());

        async Task<IEnumerable<string?>> StatesAsync() =>
            BackupFixture
                .Rows(await _stage.RunAsync(ExitCode.Done, "snapshots", "one", "--json"))
                .Select(row => row.GetProperty("state").GetString());
    }

    [Theory]
    [InlineData("two:d/a", "")]
    [InlineData("two:d/a", "encrypt: { key: \"file:key\" }")]
    [InlineData("one:twin", "")]
    public async Task A_missing_version_is_repaired_and_found_without_the_state(string from, string store)
    {
        await _stage.RunAsync(ExitCode.Done, "key", "create", _stage.Place("key"));
        _stage.Configure(Keep, store);
        if (from == "one:twin")
            _stage.Write("data/twin", "the first content");
        await SaveAsync();
        Damage(
            Directory.GetFiles(_stage.Place("one/.holdfast/trash"), "*", SearchOption.AllDirectories).Single(),
            isMissing: true
        );

        var told = await _stage.RunAsync(ExitCode.Failed, "verify");

        Assert.Contains($"repaired from {from}", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await RestoreFromOneAloneAsync();
        Assert.Equal("the first content", _stage.Read("back/d/a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_copy_of_a_file_that_the_source_has_lost_is_repaired_from_another_destination(bool isMissing)
    {
        _stage.Write("data/d/a", "the first content");
        _stage.Write("data/stays", "stays");
        await _stage.DayAsync();
        Directory.Delete(_stage.Place("data/d"), true);
        await _stage.DayAsync();
        Damage(_stage.Place("one/d/a"), isMissing);

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.Contains("snapshot 1; repaired from two:d/a", told, StringComparison.Ordinal);
        await _stage.DayAsync();
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await RestoreFromOneAloneAsync();
        Assert.Equal("the first content", _stage.Read("back/d/a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_damaged_catalog_is_written_again(bool isMissing)
    {
        await SaveAsync();
        Damage(Directory.GetFiles(_stage.Place("one/.holdfast/catalog")).Max()!, isMissing);

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.Contains("repaired from the state", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "verify", "--read");
        await RestoreFromOneAloneAsync();
        Assert.Equal("the first content", _stage.Read("back/d/a"));
    }

    [Theory]
    [InlineData("verify", "--read")]
    [InlineData("verify", "keep", "--read")]
    [InlineData("run", "check")]
    [InlineData("run", "drill")]
    public async Task The_copy_of_another_node_is_checked_without_its_tree(params string[] command)
    {
        Directory.CreateDirectory(_stage.Place("one/spot.1/models"));
        _stage.Write("data/best", "weights");
        _stage.Write(
            "holdfast.yaml",
            """
            stores: { data: { kind: local, path: data }, held: { kind: local, path: one/spot.1/models } }
            jobs: { keep: { kind: backup, from: data, to: held } }
            """
        );
        await _stage.RunAsync(ExitCode.Done, "run");
        _stage.Write("holdfast.yaml", $"stores: {{ one: {{ kind: local, path: one }} }}\njobs:\n{Checks}");
        _stage.Write(
            "state/cluster/copies.json",
            """
            {"version": 1, "copies": [
              {"node": "1", "share": "models", "store": "one", "directory": "spot.1/models", "rule": "keep"}]}
            """
        );
        await _stage.RunAsync(ExitCode.Done, command);
        Damage(_stage.Place("one/spot.1/models/best"), isMissing: false);

        await _stage.RunAsync(ExitCode.Failed, command);

        Assert.Contains("one/spot.1/models:best", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("*.changes")]
    [InlineData("*.whole")]
    public async Task A_repair_of_deltas_is_in_the_catalog_and_leaves_nothing_that_a_purge_misses(string damaged)
    {
        var large = string.Concat(Enumerable.Range(0, 200_000).Select(number => $"{number}\n"));
        _stage.Write("data/stays", "stays");
        foreach (var end in new[] { "1", "12", "123", "1234" })
        {
            _stage.Write("data/d/a", large + end);
            await _stage.DayAsync();
        }
        var chains = _stage.Place("one/.holdfast/versions");
        await File.WriteAllTextAsync(
            Directory.GetFiles(chains, damaged, SearchOption.AllDirectories).Max()!,
            "overwritten",
            TestContext.Current.CancellationToken
        );
        File.SetLastWriteTimeUtc(
            Directory.GetFiles(chains, damaged, SearchOption.AllDirectories).Max()!,
            DateTime.UnixEpoch
        );

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        Assert.DoesNotContain("repair failed", told, StringComparison.Ordinal);
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", _stage.Place("one"), "--at", "1", "--to", "./back");
        Assert.Equal(large + "1", _stage.Read("back/d/a"));
        var plan = BackupFixture.Rows(await _stage.RunAsync(null, "purge", "one:d/a", "--json"));
        await _stage.RunAsync(ExitCode.Done, "approve", plan[0].GetProperty("id").GetString()!);
        Assert.Empty(Directory.GetFiles(chains, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task A_copy_that_was_overwritten_is_repaired_and_what_was_written_stays_in_the_trash()
    {
        await SaveAsync();
        _stage.Write("one/b", "written by somebody");

        var told = await _stage.RunAsync(ExitCode.Failed, "verify", "backup");

        Assert.Contains("repaired from", told, StringComparison.Ordinal);
        Assert.Equal("other", _stage.Read("one/b"));
        var trashed = Directory.GetFiles(_stage.Place("one/.holdfast/trash"), "b", SearchOption.AllDirectories);
        Assert.Equal("written by somebody", _stage.Read(Assert.Single(trashed)));
        await _stage.RunAsync(ExitCode.Done, "run", "backup");
    }

    [Fact]
    public async Task A_run_without_changes_writes_a_lost_catalog_again()
    {
        await SaveAsync();
        foreach (var folder in Directory.GetDirectories(_stage.Place("one/.holdfast"), "catalog*"))
            Directory.Delete(folder, recursive: true);

        await _stage.RunAsync(ExitCode.Done, "run", "backup");

        var told = await _stage.RunAsync(null, "findings", "--json");
        Assert.Contains("the catalog was written again", told, StringComparison.Ordinal);
        await RestoreFromOneAloneAsync();
        Assert.Equal("the first content", _stage.Read("back/d/a"));
    }

    private static void Damage(string file, bool isMissing)
    {
        var (time, bytes) = (File.GetLastWriteTimeUtc(file), File.ReadAllBytes(file));
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);
        File.SetLastWriteTimeUtc(file, time);
        if (isMissing)
            File.Delete(file);
    }

    // The first content of d/a is in two snapshots.
    private async Task SaveAsync()
    {
        foreach (var (file, content) in new[] { ("d/a", "the first content"), ("b", "other"), ("d/a", "the second") })
        {
            _stage.Write($"data/{file}", content);
            await _stage.DayAsync();
        }
    }

    private string VersionIn(string store) =>
        Directory.GetFiles(_stage.Place(store, ".holdfast/trash"), "a", SearchOption.AllDirectories).Single();

    private async Task RestoreFromOneAloneAsync()
    {
        foreach (var lost in new[] { "state", "two" })
            Directory.Delete(_stage.Place(lost), true);
        await _stage.RunAsync(ExitCode.Done, "restore", "one:d", "--at", FirstDay, "--to", "./back");
    }
}
