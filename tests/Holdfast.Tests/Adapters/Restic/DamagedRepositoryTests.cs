using System.Text;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Contracts;
using Holdfast.Engine.Model;
using Holdfast.Tests.Adapters.Files;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>Each fault of a repository is named, and costs only what depends on it.</summary>
[Trait("row", "L13")]
[Trait("lane", "slow")]
public sealed class DamagedRepositoryTests : IDisposable
{
    private readonly RepositoryFixture _repository = new("keep: { last: 1 }");

    private BackupFixture Stage => _repository.Stage;

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("password", "wrong password")]
    [InlineData("version", "version 3")]
    [InlineData("config", "config: it is damaged")]
    [InlineData("no config", "it is missing, although the rest")]
    [InlineData("no key", "has no key")]
    public async Task A_repository_that_cannot_be_opened_is_not_changed(string fault, string message)
    {
        Stage.Write("data/file", "content");
        await Stage.DayAsync();
        var (config, key) = (_repository.Place("one/config"), _repository.Key);
        if (fault == "password")
            Stage.Write("password", "another one, of at least 32 characters");
        else if (fault == "config")
            RepositoryFixture.Damage(config);
        else
            File.Delete(fault == "no key" ? _repository.Files("keys")[0] : config);
        if (fault == "version")
            File.WriteAllBytes(config, key.Seal("""{"version":3}"""u8));
        var before = Stage.Tree("one");

        var (code, told) = await Stage.TryAsync("run", "backup");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.Contains(message, told, StringComparison.Ordinal);
        Assert.Equal(before, Stage.Tree("one"));
    }

    [Fact]
    public async Task Pruning_is_no_longer_called_blocked_once_restic_has_given_up_the_damage()
    {
        _repository.WriteNoise("old", 400_000);
        Stage.Write("data/kept", "content");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 02:00:00", Stage.Place("data"));
        var pack = _repository.Files("data")[0];
        File.Delete(Stage.Place("data/old"));
        await _repository.RunAsync("run");
        RepositoryFixture.Damage(pack, offset: 200_000);
        await Stage.TryAsync("verify", "--read");
        await Stage.TryAsync("run");
        Assert.Contains("not-pruned", (await Stage.TryAsync("verify")).Told, StringComparison.Ordinal);

        await _repository.CurrentResticAsync("repair", "packs", Path.GetFileName(pack));
        await _repository.CurrentResticAsync("repair", "snapshots", "--forget");

        Assert.DoesNotContain("not-pruned", (await Stage.TryAsync("verify")).Told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_database_in_a_snapshot_of_restic_is_repaired_from_that_of_the_job()
    {
        Tools.Run("/usr/bin/sqlite3", Stage.Place("data/crm.db"), "create table t as select randomblob(1000000)");
        _repository.Create();
        await _repository.ResticAsync("backup", "--time", "2025-01-01 02:00:00", Stage.Place("data"));
        var pack = _repository.Files("data")[0];
        await Stage.DayAsync();
        RepositoryFixture.Damage(pack, offset: 200_000);

        await Stage.RunAsync(ExitCode.Failed, "verify", "--read");
        await _repository.RunAsync("run");

        await _repository.RunAsync("verify", "--read");
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_run_saves_again_what_is_damaged_in_the_data_of_restic(bool isApproved)
    {
        _repository.WriteNoise("large", 3 << 20);
        Stage.Write("data/private", "secret");
        _repository.Create();
        await _repository.ResticAsync("backup", $"--exclude={(isApproved ? "private" : "none")}", Stage.Place("data"));
        RepositoryFixture.Damage(_repository.Files("data")[0], offset: 1 << 20);
        Stage.Time.Advance(TimeSpan.FromMinutes(1));

        var (_, told) = await Stage.TryAsync("run");
        if (isApproved)
            told = await _repository.RunAsync("approve", Regex.Match(told, @"approve (\d[-\w]+)").Groups[1].Value);

        Assert.Contains("was damaged, and is saved again", told, StringComparison.Ordinal);
        await Stage.DayAsync();
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Files_are_restored_without_an_intact_configuration(bool isMissing)
    {
        Stage.Write("data/file", "content");
        await Stage.DayAsync();
        RepositoryFixture.Damage(_repository.Place("one/config"));
        if (isMissing)
            File.Delete(_repository.Place("one/config"));
        string[] backup = ["--backup", "./one", "--password-file", "password"];

        var told = await Stage.RunAsync(ExitCode.Done, ["restore", .. backup, "--to", "./back"]);

        Assert.Equal(["file=content"], Stage.Tree("back"));
        Assert.Contains("config: it is", told, StringComparison.Ordinal);
        await Stage.RunAsync(ExitCode.Failed, ["verify", .. backup]);
    }

    [Theory]
    [InlineData("dump.sql")]
    [InlineData("dump-{0}.sql")]
    public async Task The_snapshot_with_the_last_good_dump_stays_until_there_is_another(string name)
    {
        _repository.Configure("keep: { last: 1, deleted: 1d }");
        Stage.Write("data/other", new string('o', 900_000));
        var contents = new[] { new string('g', 200_000), "denied", "denied", "denied", new string('n', 200_000) };
        foreach (var (night, content) in contents.Index())
        {
            File.Delete(Stage.Place($"data/{NameOf(night - 1)}"));
            Stage.Write($"data/{NameOf(night)}", content);
            await Stage.DayAsync();
            if (night != 3)
                continue;
            Assert.Contains($"{NameOf(0)}={contents[0]}", await _repository.RestoreAsync("--at", "1"));
            Assert.Contains("it had 200 kB", await Stage.RunAsync(null, "findings"), StringComparison.Ordinal);
        }

        Assert.Contains(
            "has no snapshot 1",
            await Stage.RunAsync(null, "ls", "one:.", "--at", "1"),
            StringComparison.Ordinal
        );

        string NameOf(int number) => name.Replace("{0}", $"{number}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_whose_pack_is_lost_is_saved_again_under_its_new_name()
    {
        _repository.WriteNoise("mail", 100_000);
        await Stage.DayAsync();
        File.Delete(_repository.Files("data")[0]);
        File.Move(Stage.Place("data/mail"), Stage.Place("data/read"));

        await Stage.RunAsync(null, "run", "backup");

        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync("--at", "last"));
    }

    [Fact]
    public async Task A_lost_pack_leaves_the_index_with_its_repair_although_the_day_had_its_pruning()
    {
        foreach (var _ in Enumerable.Range(0, 3))
        {
            _repository.WriteNoise("mail", 100_000);
            await Stage.DayAsync();
        }
        _repository.WriteNoise("large", 300_000);
        await _repository.RunAsync("run", "backup");
        File.Delete(_repository.Files("data")[0]);

        await Stage.RunAsync(ExitCode.Failed, "verify", "--read");

        await _repository.ResticAsync("check");
    }

    [Fact]
    public async Task A_lost_pack_leaves_the_index_with_the_run_that_saves_its_files_again()
    {
        await Stage.DayAsync();
        _repository.WriteNoise("large", 300_000);
        await _repository.RunAsync("run", "backup");
        File.Delete(_repository.Files("data")[0]);

        await _repository.RunAsync("run", "backup");

        await _repository.ResticAsync("check");
    }

    [Fact]
    public async Task Files_whose_pack_was_away_for_a_while_stay_in_the_snapshots()
    {
        _repository.WriteNoise("mail", 100_000);
        await Stage.DayAsync();
        var pack = _repository.Files("data")[0];
        File.Move(pack, Stage.Place("away"));
        Assert.Equal(ExitCode.Failed, (await Stage.TryAsync("verify")).Code);
        File.Move(Stage.Place("away"), pack);
        Stage.Write("data/new", "new");

        await Stage.DayAsync();

        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task A_place_with_other_files_does_not_become_a_repository()
    {
        Stage.Write("data/file", "content");
        Stage.Write("one/photo", "mine");

        Assert.Contains("needs an empty place", (await Stage.TryAsync("run", "backup")).Told, StringComparison.Ordinal);
        Assert.Equal(["photo=mine"], Stage.Tree("one"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_damaged_pack_costs_its_files_until_the_next_run_saves_them_again(bool isMissing)
    {
        _repository.WriteNoise("lost", 100_000);
        await Stage.DayAsync();
        Stage.Write("data/intact", "intact");
        await Stage.DayAsync();
        var pack = _repository.Files("data")[0];
        if (isMissing)
            File.Delete(pack);
        else
            RepositoryFixture.Damage(pack);

        var restore = await Stage.TryAsync("restore", "one:.", "--to", "./partial");
        var check = await Stage.TryAsync("verify", "--read");
        await Stage.DayAsync();
        await Stage.DayAsync();

        Assert.NotEqual(ExitCode.Done, restore.Code);
        Assert.Equal(["intact=intact"], Stage.Tree("partial"));
        Assert.Equal(ExitCode.Failed, check.Code);
        Assert.Contains(Path.GetFileName(pack), check.Told, StringComparison.Ordinal);
        await _repository.RunAsync("verify", "--read");
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_lost_index_costs_nothing_and_is_written_again(bool isDamaged, bool losesState)
    {
        _repository.WriteNoise("file", 100_000);
        await Stage.DayAsync();
        if (isDamaged)
            RepositoryFixture.Damage(_repository.Files("index")[0]);
        else
            File.Delete(_repository.Files("index")[0]);
        if (losesState)
            _repository.LoseState();

        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync());
        await Stage.DayAsync();
        await Stage.DayAsync();

        Assert.InRange(_repository.DataBytes, 100_000, 120_000);
        await _repository.AssertSavedAsync();
    }

    [Theory]
    [InlineData("snapshots")]
    [InlineData("index")]
    [InlineData("data")]
    public async Task What_describes_the_files_is_checked_without_reading_them_and_repaired_by_the_next_run(
        string folder
    )
    {
        _repository.WriteNoise("file", 100_000);
        Stage.Write("data/sub/file", "content");
        await _repository.RunAsync("run", "backup");
        var file = _repository.Files(folder)[^1];
        RepositoryFixture.Damage(file, 20);

        Assert.Contains(
            Path.GetFileName(file),
            await Stage.RunAsync(ExitCode.Failed, "verify"),
            StringComparison.Ordinal
        );
        await _repository.RunAsync("run", "backup");

        _repository.LoseState();
        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync());
        Assert.False(File.Exists(file));
        await _repository.ResticAsync("check", "--read-data");
    }

    [Fact]
    public async Task A_damaged_tree_costs_no_later_snapshot_and_goes_a_week_after_its_own_has_expired()
    {
        Stage.Write("data/file", "first");
        await Stage.DayAsync();
        var damaged = _repository.Files("data")[0];
        Stage.Write("data/file", "second");
        await Stage.DayAsync();
        foreach (var offset in Enumerable.Range(1, 3))
            RepositoryFixture.Damage(damaged, offset * 20);
        _repository.LoseState();

        await _repository.RunAsync("restore", "--backup", "./one", "--password-file", "password", "--to", "./all");
        Assert.Equal(["file=second"], Stage.Tree("all"));
        for (var day = 0; day < 12; day++)
        {
            Stage.Write("data/file", $"day {day}");
            await Stage.DayAsync();
            Assert.True(day > 5 || File.Exists(damaged));
        }

        Assert.False(File.Exists(damaged));
        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task Nothing_is_pruned_while_a_snapshot_cannot_be_read()
    {
        _repository.WriteNoise("file", 100_000);
        await Stage.DayAsync();
        var packs = _repository.Files("data");
        RepositoryFixture.Damage(_repository.Files("snapshots")[0]);
        _repository.LoseState();

        for (var day = 0; day < 5; day++)
        {
            _repository.WriteNoise("file", 1000);
            await _repository.RunAsync("run", "backup");
            Stage.Time.Advance(TimeSpan.FromDays(5));
        }

        var (_, told) = await Stage.TryAsync("findings");
        Assert.Contains("this snapshot is damaged", told, StringComparison.Ordinal);
        Assert.All(packs, pack => Assert.True(File.Exists(pack)));
        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync());
    }

    [Fact]
    public async Task A_damaged_index_of_this_machine_is_read_from_the_repository_again()
    {
        _repository.WriteNoise("file", 3 << 20);
        await Stage.DayAsync();
        File.WriteAllText(
            Directory.GetFiles(_repository.Place("state/repositories"), "*.db")[0],
            new string('x', 9000)
        );

        Assert.Equal(Stage.Tree("data"), await _repository.RestoreAsync());
        Stage.Write("data/new", "new");
        await Stage.DayAsync();

        await _repository.AssertSavedAsync();
    }

    [Fact]
    public async Task Names_and_links_do_not_lead_a_restore_outside_its_target()
    {
        Stage.Write("data/file", "content");
        await Stage.DayAsync();
        File.Delete(_repository.Files("snapshots")[0]);
        _repository.LoseState();
        var inner = AddTree(Empty("escaped"));
        var top = AddTree(
            Below(".."),
            Empty("../escaped"),
            Empty(_repository.Place("two/escaped")),
            Empty("harmless"),
            $$"""{"name":"link","type":"symlink","linktarget":"{{_repository.Place("two")}}"}""",
            Below("link"),
            Empty("link/escaped")
        );
        var snapshot = $$"""{"time":"2026-01-01T00:00:00Z","tree":"{{top}}","paths":["/"],"hostname":"other"}""";
        _repository.Add("snapshots", _repository.Key.Seal(Encoding.UTF8.GetBytes(snapshot)));

        var (code, _) = await Stage.TryAsync("restore", "one:.", "--to", "./back");

        Assert.NotEqual(ExitCode.Done, code);
        Assert.True(File.Exists(_repository.Place("back/harmless")));
        Assert.False(File.Exists(_repository.Place("escaped")));
        Assert.Empty(Stage.Tree("two"));
        await _repository.ResticAsync("rebuild-index");
        Assert.Contains("invalid or repeated name", await VerifyAloneAsync(ExitCode.Failed), StringComparison.Ordinal);

        static string Empty(string name) => $$"""{"name":"{{name}}","type":"file","mode":420,"content":[]}""";

        string Below(string name) => $$"""{"name":"{{name}}","type":"dir","mode":493,"subtree":"{{inner}}"}""";
    }

    [Fact]
    public async Task A_check_of_the_backup_alone_names_the_files_of_a_damaged_pack()
    {
        _repository.WriteNoise("mail", 100_000);
        await Stage.DayAsync();
        Assert.Contains("all data of 1 snapshot", await VerifyAloneAsync(ExitCode.Done), StringComparison.Ordinal);

        RepositoryFixture.Damage(_repository.Files("data")[0]);

        Assert.Matches("(?s)mail.*1 of 1 file version", await VerifyAloneAsync(ExitCode.Failed));
    }

    [Fact]
    public async Task A_check_of_the_backup_alone_fails_for_a_snapshot_that_restic_has_repaired()
    {
        _repository.WriteNoise("mail", 100_000);
        await Stage.DayAsync();
        File.Delete(_repository.Files("data")[0]);
        await _repository.CurrentResticAsync("repair", "index");
        await _repository.CurrentResticAsync("repair", "snapshots", "--forget");
        await _repository.CurrentResticAsync("check");

        Assert.Contains("lacks files", await VerifyAloneAsync(ExitCode.Failed), StringComparison.Ordinal);
    }

    private Task<string> VerifyAloneAsync(ExitCode expected) =>
        Stage.RunAsync(expected, "verify", "--read", "--backup", "./one", "--password-file", "password");

    // In a pack of its own, which no index lists.
    private ObjectId AddTree(params string[] nodes)
    {
        var text = Encoding.UTF8.GetBytes($$"""{"nodes":[{{string.Join(',', nodes)}}]}""");
        var blob = new PackedBlob(new Blob(ObjectId.Of(text), true), 0, text.Length + RepositoryKey.Overhead, 0);
        _repository.Add("data", [.. _repository.Key.Seal(text), .. PackFormat.WriteHeader(_repository.Key, [blob])]);
        return blob.Blob.Id;
    }
}
