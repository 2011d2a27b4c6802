using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>Archived files are restored together with those that are still in their store.</summary>
[Trait("row", "C10")]
public sealed class ArchivedRestoreTests : IDisposable
{
    // Files are created by the real clock: long ago, for the job.
    private readonly BackupFixture _stage = new("", DateTimeOffset.UtcNow.AddDays(32));

    public ArchivedRestoreTests() => File.WriteAllText(_stage.Place("holdfast.yaml"), $$"""
        timezone: UTC
        stores:
          files: { kind: local, path: {{_stage.Place("data")}} }
          one: { kind: local, path: {{_stage.Place("one")}} }
          usb: { kind: local, path: {{_stage.Place("usb")}}, removable: true }
        jobs:
          old: { kind: archive, from: files, to: one, min-age: 30d }
          both: { kind: copy, from: files, to: usb }
        """);

    public void Dispose() => _stage.Dispose();

    [Fact]
    public async Task A_directory_is_restored_whole_and_the_file_that_is_there_comes_before_an_archived_one()
    {
        WriteOld("year/march", "archived");
        WriteOld("year/april", "archived first");
        WriteOld("taken/below", "archived");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        Assert.Empty(_stage.Tree("data"));
        _stage.Write("data/year/april", "written later");
        _stage.Write("data/year/may", "new");
        Directory.Delete(_stage.Place("data", "taken"), recursive: true);
        _stage.Write("data/taken", "a file");

        await _stage.RunAsync(ExitCode.Done, "restore", "files", "--to", _stage.Place("all"));
        Assert.Equal(["taken=a file", "year/april=written later", "year/march=archived", "year/may=new"], _stage.Tree("all"));
        await _stage.RunAsync(ExitCode.Done, "restore", "files:year", "--to", _stage.Place("some"));
        Assert.Equal(["year/april=written later", "year/march=archived", "year/may=new"], _stage.Tree("some"));

        Directory.Move(_stage.Place("one"), _stage.Place("away"));
        Assert.Contains("to leave out the files that were archived from files, add: --from files", await _stage.RunAsync(null, "restore", "files:year", "--to", _stage.Place("none")), StringComparison.Ordinal);
        Assert.Empty(_stage.Tree("none"));
        await _stage.RunAsync(ExitCode.Done, "restore", "files:year", "--from", "files", "--to", _stage.Place("few"));
        Assert.Equal(["year/april=written later", "year/may=new"], _stage.Tree("few"));
    }

    [Fact]
    public async Task An_archived_file_is_compared_with_the_hash_in_the_catalog_after_the_state_was_lost()
    {
        WriteOld("year/march", "archived");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        Directory.Delete(_stage.Place("state"), recursive: true);
        foreach (var copy in Directory.GetFiles(_stage.Place("one", "year"))) File.Delete(copy);
        _stage.Write("one/year/march", "replaced");

        await _stage.RunAsync(ExitCode.Failed, "restore", "files:year", "--to", _stage.Place("back"));

        Assert.Empty(_stage.Tree("back"));
    }

    [Fact]
    public async Task A_file_of_others_under_the_name_of_an_archived_one_is_named_and_stays()
    {
        WriteOld("march", "archived");
        _stage.Write("one/march.archived.gz", "of somebody else");

        await _stage.RunAsync(ExitCode.Failed, "run", "old");

        Assert.Contains("march.archived.gz is in the way", await _stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        Assert.Equal(["march=archived"], _stage.Tree("data"));
        Assert.Equal(["march.archived.gz=of somebody else"], _stage.Tree("one"));
    }

    [Fact]
    public async Task The_name_of_a_store_lists_it_unless_a_file_here_has_that_name()
    {
        WriteOld("march", "archived");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        Assert.Contains("march", await _stage.RunAsync(ExitCode.Done, "ls", "files:"), StringComparison.Ordinal);
        Assert.Contains("march", await _stage.RunAsync(ExitCode.Done, "ls", "files"), StringComparison.Ordinal);
        Directory.CreateDirectory(_stage.Place("files"));
        Assert.Contains("is not inside a configured store", await _stage.RunAsync(null, "ls", "files"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_for_a_disk_that_is_away_says_only_that()
    {
        var output = await _stage.RunAsync(null, "plan", "both");
        Assert.Contains("is away", output, StringComparison.Ordinal);
        Assert.DoesNotContain("there is no run", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lost_archived_file_fails_one_run_and_is_named_until_that_is_acknowledged()
    {
        WriteOld("year/march", "archived");
        WriteOld("year/april", "archived too");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        File.Delete(_stage.Place("one", "year", "march.archived.gz"));

        await _stage.RunAsync(ExitCode.Failed, "run", "old");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        var finding = BackupFixture.Rows(await _stage.RunAsync(null, "findings", "--json"))
            .Single(row => row.ToString().Contains("lost-copy", StringComparison.Ordinal));

        Assert.Contains("year/march", await _stage.RunAsync(ExitCode.Failed, "verify", "old"), StringComparison.Ordinal);
        var told = await _stage.RunAsync(ExitCode.Failed, "restore", "files:year", "--to", _stage.Place("back"));
        Assert.Contains("year/march", told, StringComparison.Ordinal);
        Assert.Contains("year/march", await _stage.RunAsync(ExitCode.Failed, "restore", "files:year"), StringComparison.Ordinal);

        await _stage.RunAsync(ExitCode.Done, "findings", "ack", finding.GetProperty("id").ToString(), "--note", "lost");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        await _stage.RunAsync(ExitCode.Done, "verify", "old");
    }

    [Fact]
    public async Task An_archived_file_with_a_damaged_header_is_named_by_a_check_and_by_a_restore()
    {
        WriteOld("year/march", "archived");
        WriteOld("year/april", "archived too");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        var copy = _stage.Place("one", "year", "march.archived.gz");
        var (bytes, time) = (File.ReadAllBytes(copy), File.GetLastWriteTimeUtc(copy));
        bytes[12] ^= 1;
        File.WriteAllBytes(copy, bytes);
        File.SetLastWriteTimeUtc(copy, time);

        Assert.Contains("year/march", await _stage.RunAsync(ExitCode.Failed, "verify", "old", "--read"), StringComparison.Ordinal);
        Assert.Contains("year/march", await _stage.RunAsync(ExitCode.Failed, "restore", "files:year"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind: archive, from: files, to: one, min-age: 30d")]
    [InlineData("kind: backup, from: other, to: one, keep: { days: 1 }")]
    [InlineData("kind: mirror, from: other, to: one")]
    public async Task Archived_files_never_expire_although_their_names_are_used_again(string laterJob)
    {
        WriteOld("result", "first");
        WriteOld("run/below", "below");
        var first = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "old", "--json"))[0].GetProperty("id").GetString()!;
        Directory.Delete(_stage.Place("data/run"));
        WriteOld("result", "second");
        WriteOld("run", "a file");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        _stage.Time.Advance(TimeSpan.FromHours(1));
        _stage.Write("two/theirs", "of another source");
        var config = _stage.Read("holdfast.yaml").Replace("jobs:", $"  other: {{ kind: local, path: {_stage.Place("two")} }}\njobs:", StringComparison.Ordinal);
        _stage.Write("holdfast.yaml", config.Replace("old: { kind: archive, from: files, to: one, min-age: 30d }", $"later: {{ {laterJob} }}", StringComparison.Ordinal));

        for (var week = 0; week < 8; week++)
        {
            await _stage.RunAsync(ExitCode.Done, "run", "later");
            _stage.Time.Advance(TimeSpan.FromDays(6));
        }

        Assert.Empty(_stage.Tree("data"));
        await _stage.RunAsync(ExitCode.Done, "restore", "one:.", "--at", first, "--to", "./back");
        Assert.Equal(["result=first", "run/below=below"], _stage.Tree("back"));
    }

    [Fact]
    public async Task An_archived_file_stays_in_the_archive_when_its_name_is_excluded()
    {
        WriteOld("train.log", "archived");
        await _stage.RunAsync(ExitCode.Done, "run", "old");
        _stage.Write("holdfast.yaml", _stage.Read("holdfast.yaml").Replace(": 30d", ": 30d, exclude: [\"*.log\"]", StringComparison.Ordinal));
        WriteOld("result", "later");
        await _stage.RunAsync(ExitCode.Done, "run", "old");

        await _stage.RunAsync(ExitCode.Done, "verify", "old", "--read");
        await _stage.RunAsync(ExitCode.Done, "restore", "--backup", "one", "--to", "./back");

        Assert.Equal(["result=later", "train.log=archived"], _stage.Tree("back"));
    }

    private void WriteOld(string path, string content)
    {
        _stage.Write($"data/{path}", content);
        File.SetLastWriteTimeUtc(_stage.Place("data", path), _stage.Time.GetUtcNow().UtcDateTime.AddDays(-31));
    }
}
