using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Cli;

public sealed class BackupCommandTests : IDisposable
{
    private readonly TempDirectory _top = new();

    public BackupCommandTests()
    {
        Write("home/photos/a.jpg", "a");
        Write("home/letters/b.txt", "b");
        _top.Make("mnt");
    }

    private string Config => At("home/.config/holdfast/holdfast.yaml");

    private string Secrets => At("home/.local/state/holdfast/secrets");

    public void Dispose() => _top.Dispose();

    [Fact]
    public async Task A_second_folder_joins_the_job_and_a_repetition_changes_no_setting()
    {
        var first = await SucceedAsync("backup", "photos", "../mnt/disk");
        await SucceedAsync("backup", "letters/", At("mnt/disk"));
        var text = Read(Config);
        Write("home/photos/2026/c.jpg", "c");
        await SucceedAsync("backup", "photos/2026", "letters", "disk");

        Assert.Equal(text, Read(Config));
        Assert.Contains("from: [photos, letters], to: [disk]", text, StringComparison.Ordinal);
        Assert.Equal(
            "abc",
            Read("mnt/disk/photos/a.jpg") + Read("mnt/disk/letters/b.txt") + Read("mnt/disk/photos/2026/c.jpg")
        );
        File.Delete(At("home/photos/a.jpg"));
        await SucceedAsync(Suggested(first, "Restore:"));
        Assert.Equal("a", Read("home/photos/a.jpg"));
    }

    [Fact]
    public async Task Excluded_names_and_paths_are_remembered_and_later_ones_are_added()
    {
        foreach (var name in new[] { "x.tmp", "cache/1", "2026/cache/2", "a, #b" })
            Write($"home/photos/{name}", "x");

        await SucceedAsync(
            "backup",
            "photos",
            "../mnt/disk",
            "--exclude",
            "*.tmp",
            "--exclude",
            At("home/photos/cache"),
            "--exclude",
            "a, #b"
        );
        Write("home/photos/new.raw", "x");
        await SucceedAsync("backup", "--exclude", "*.raw", "--exclude", "*.tmp", "photos", "../mnt/disk");
        await SucceedAsync("run");

        Assert.Equal(
            ["2026/cache/2", "a.jpg"],
            Directory
                .GetFiles(At("mnt/disk/photos"), "*", SearchOption.AllDirectories)
                .Select(one => Path.GetRelativePath(At("mnt/disk/photos"), one))
                .Order()
        );
        Assert.Single(Regex.Matches(Read(Config), @"\*\.tmp"));
    }

    [Fact]
    public async Task A_pattern_that_is_misunderstood_is_named_and_an_invalid_one_changes_nothing()
    {
        var (code, _, error) = await RunAsync("backup", "photos", "../mnt/disk", "--exclude", "");
        Assert.NotEqual(0, code);
        Assert.Contains("--exclude '': ", error, StringComparison.Ordinal);
        Assert.False(File.Exists(Config));

        var (_, output, warned) = await RunAsync("backup", "photos", "../mnt/disk", "--exclude", "!a.jpg");
        Assert.Contains(
            "--exclude '!a.jpg': an exclamation mark does not negate",
            output + warned,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_pattern_that_begins_with_the_name_of_the_only_source_is_named()
    {
        Write(
            Config,
            $"stores: {{ own: {{ kind: local, path: {At("home/photos")} }}, disk: {{ kind: local, path: {At("mnt")} }} }}\njobs: {{ save: {{ kind: backup, from: own, to: disk }} }}\n"
        );

        var (_, output, warned) = await RunAsync("backup", "photos", "disk", "--exclude", "photos/*/raw");

        Assert.Contains(
            "the source's own name is no part of its paths; write /*/raw",
            output + warned,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_configuration_without_stores_gets_its_first_ones()
    {
        Write(Config, "timezone: UTC\n");

        await SucceedAsync("backup", "photos", "../mnt/disk");

        Assert.StartsWith("timezone: UTC\n", Read(Config), StringComparison.Ordinal);
        Assert.Equal("a", Read("mnt/disk/photos/a.jpg"));
    }

    [Theory]
    [InlineData("Müller")]
    [InlineData("Mu\u0308ller")]
    [InlineData("写真")]
    [InlineData("तस्वीरें")]
    public async Task A_folder_comes_back_with_its_name_in_any_script(string name)
    {
        Write($"home/{name}/c.jpg", "c");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        await SucceedAsync("backup", name, "../mnt/disk");

        await SucceedAsync("restore", "--backup", "../mnt/disk", "--to", "./back");
        await SucceedAsync("restore", $"disk:{name}/c.jpg", "--to", "./one");

        Assert.Equal("cc", Read($"home/back/{name}/c.jpg") + Read("home/one/c.jpg"));
    }

    [Fact]
    public async Task A_link_to_a_folder_that_no_job_saves_is_named()
    {
        Write("data/raw/1", "1");
        File.CreateSymbolicLink(At("home/photos/raw"), At("data/raw"));
        File.CreateSymbolicLink(At("home/photos/post"), "../letters");
        Write("home/photos/a/b/c/other", "2");
        File.CreateSymbolicLink(At("home/photos/a/b/c/deep"), At("data/raw/1"));

        var (_, output, error) = await RunAsync("backup", "photos", "letters", "../mnt/disk");

        Assert.Contains(
            $"only the link is saved, and not the files of {At("data/raw")}",
            output + error,
            StringComparison.Ordinal
        );
        Assert.Contains($"and not the file {At("data/raw/1")}", output + error, StringComparison.Ordinal);
        Assert.DoesNotContain("photos/post", output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unchanged_link_among_many_files_is_named_once_its_target_exists()
    {
        for (var file = 0; file < 1500; file++)
            Write($"home/photos/many/{file}", "");
        File.CreateSymbolicLink(At("home/photos/many/z"), "../../../data/raw");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        await SucceedAsync("run");
        await SucceedAsync("run");
        Assert.DoesNotContain("only the link", await SucceedAsync("findings"), StringComparison.Ordinal);
        Write("data/raw/1", "1");

        var output = await SucceedAsync("run");

        Assert.Contains($"not the files of {At("data/raw")}", output, StringComparison.Ordinal);
        Assert.Contains("photos/many/z", await SucceedAsync("findings"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_names_the_first_links_to_unsaved_files_and_counts_the_others()
    {
        Write("data/raw/1", "1");
        for (var link = 0; link < 23; link++)
            File.CreateSymbolicLink(At($"home/photos/.{link}"), At("data/raw"));

        var (_, output, error) = await RunAsync("backup", "photos", "../mnt/disk");

        Assert.Equal(20, (output + error).Split("only the link is saved").Length - 1);
        Assert.Contains("3 more notes", output + error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData(".locked")]
    public async Task Other_sources_do_not_hide_that_one_was_overwritten(string suffix)
    {
        for (var file = 0; file < 300; file++)
            Write($"home/{(file < 60 ? "photos" : "letters")}/{file}", "good");
        await SucceedAsync("backup", "photos", "letters", "../mnt/disk");
        for (var file = 0; file < 60; file++)
        {
            File.Delete(At($"home/photos/{file}"));
            Write($"home/photos/{file}{suffix}", "garbage");
        }

        var (_, output, error) = await RunAsync("run");

        Assert.Contains("in photos, overwrote 60 of 61 files", output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_state_directory_in_a_home_is_no_change_of_it()
    {
        await SucceedAsync("backup", ".", "../mnt/disk");
        Write("home/.local/state/holdfast/journal", "");

        Assert.Contains("nothing to do", await SucceedAsync("run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_home_directory_is_saved_without_the_state_and_the_key_in_it()
    {
        await SucceedAsync("backup", "photos", "../mnt/secret", "--encrypt");
        await SucceedAsync("backup", ".", "../mnt/disk");

        Assert.Equal("a", Read("mnt/disk/home/photos/a.jpg"));
        Assert.Empty(Directory.GetFileSystemEntries(At("mnt/disk/home/.local/state/holdfast")));
        Assert.Equal("", (await RunAsync("config", "validate")).Error);
    }

    [Fact]
    public async Task A_restored_configuration_gets_its_lost_key_back_but_no_other()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        await SucceedAsync("key", "create", At("other.key"));
        File.Move(Directory.GetFiles(Secrets).Single(), At("sheet"));

        Assert.NotEqual(0, (await RunAsync("backup", "photos", "../mnt/disk", "--key", At("other.key"))).ExitCode);
        Assert.Empty(Directory.GetFiles(Secrets));
        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("sheet"));
        await SucceedAsync("run");
    }

    [Fact]
    public async Task A_restored_configuration_gets_both_keys_of_its_store_back()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        var (old, current) = (Directory.GetFiles(Secrets).Single(), Path.Combine(Secrets, "new.key"));
        await SucceedAsync("key", "create", current);
        var both = $"key: \"file:{current}\", old-keys: [\"file:{old}\"]";
        Write(Config, Regex.Replace(Read(Config), "key: \"?file:[^\" }]*\"?", both));
        await SucceedAsync("run");
        File.Move(old, At("first"));
        File.Move(current, At("second"));
        Directory.Delete(Secrets);

        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("second"), "--key", At("first"));

        await SucceedAsync("verify", "--read");
        Assert.Equal(Read("second") + Read("first"), Read(current) + Read(old));
    }

    [Fact]
    public async Task A_sheet_that_is_one_of_two_keys_says_so()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        File.Move(Directory.GetFiles(Secrets).Single(), At("sheet"));
        File.Delete(Config);
        await SucceedAsync("key", "create", At("new.key"));
        string[] command = ["backup", "photos", "../mnt/disk", "--key", At("new.key"), "--key", At("sheet")];

        var told = await RunAsync(command);

        Assert.Contains("a restore needs all 2 keys", told.Error, StringComparison.Ordinal);
        Assert.StartsWith(
            "# This is one of 2 keys",
            Read(Directory.GetFiles(Secrets).Single()),
            StringComparison.Ordinal
        );
        await SucceedAsync(command);
    }

    [Fact]
    public async Task A_backup_that_is_continued_with_its_recovery_sheet_does_not_need_that_again()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        File.Move(Directory.GetFiles(Secrets).Single(), At("sheet"));
        LoseSettings();
        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("sheet"));
        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("sheet"));

        File.Delete(At("sheet"));

        await SucceedAsync("verify", "--read");
        Assert.Single(Directory.GetFiles(Secrets));
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 0)]
    public async Task A_small_file_that_was_in_the_way_of_the_restore_does_not_replace_the_saved_one_unasked(
        bool isFirst,
        int code
    )
    {
        Write("home/photos/index", new string('x', 1000));
        await SucceedAsync("backup", "photos", "../mnt/disk");
        LoseSettings();
        Directory.Move(At("home/photos"), At("home/burnt"));
        if (isFirst)
            Write("home/photos/index", "new");
        await RunAsync("restore", "--backup", At("mnt/disk"), "--in-place");
        if (!isFirst)
            File.Delete(At("home/photos/index"));
        Write("home/photos/index", "newer");

        var answer = await RunAsync("backup", "photos", "../mnt/disk");

        Assert.Equal((code, isFirst ? 1000 : 5), (answer.ExitCode, Read("mnt/disk/photos/index").Length));
    }

    [Fact]
    public async Task The_small_file_of_a_new_installation_does_not_replace_the_saved_one_before_any_restore()
    {
        Write("home/letters/b.txt", new string('x', 1000));
        await SucceedAsync("backup", "photos", "letters", "../mnt/disk");
        LoseSettings();
        Directory.Move(At("home/letters"), At("home/burnt"));
        File.Delete(At("home/photos/a.jpg"));
        Write("home/letters/b.txt", "new");

        var answer = await RunAsync("backup", "photos", "letters", "../mnt/disk");

        Assert.Equal((3, 1000), (answer.ExitCode, Read("mnt/disk/letters/b.txt").Length));
    }

    [Theory]
    [InlineData("b", 0)]
    [InlineData("c", 3)]
    public async Task A_file_of_a_new_installation_needs_approval_only_if_it_has_other_content(
        string content,
        int exitCode
    )
    {
        await SucceedAsync("backup", "letters", "../mnt/disk");
        LoseSettings();
        Directory.Move(At("home/letters"), At("home/burnt"));
        Write("home/letters/b.txt", content);

        var answer = await RunAsync("backup", "letters", "../mnt/disk");

        Assert.Equal(exitCode, answer.ExitCode);
    }

    [Fact]
    public async Task An_update_does_not_take_the_key_of_a_new_installation_for_newer_work()
    {
        Write("home/photos/b.jpg", "b");
        Write("home/photos/c.jpg", "c");
        Write("home/photos/key", "old");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        LoseSettings();
        Directory.Move(At("home/photos"), At("home/burnt"));
        Write("home/photos/key", "fresh");
        await RunAsync("backup", "photos", "../mnt/disk");

        var update = await RunAsync("restore", "photos", "--update");
        var run = await RunAsync("run");

        Assert.Equal((1, 3, "old"), (update.ExitCode, run.ExitCode, Read("mnt/disk/photos/key")));
        Assert.Contains("key: it is not the saved file", update.Output + update.Error, StringComparison.Ordinal);
        await SucceedAsync("restore", "photos/key", "--force");
        await SucceedAsync("run");
        Assert.Equal("old", Read("home/photos/key"));
    }

    [Fact]
    public async Task A_command_does_not_wait_for_sources_that_are_all_missing()
    {
        await SucceedAsync("backup", "photos", "letters", "../mnt/disk");
        Write(Config, Read(Config).Replace("watch: off", "watch: off, backoff: 1s", StringComparison.Ordinal));
        Directory.Delete(At("home/photos"), recursive: true);
        Directory.Delete(At("home/letters"), recursive: true);

        var answer = await RunAsync("run");

        Assert.Equal(6, answer.ExitCode);
        Assert.DoesNotContain("retrying", answer.Output + answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_recovery_to_another_state_directory_takes_the_key_along()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        Write("phrase", "nine words that nobody else would put together");
        Tools.Run("chmod", "600", At("phrase"));
        Write(
            Config,
            Read(Config)
                .Replace(
                    "stores:\n",
                    $"stores:\n  own: {{ kind: local, path: {_top.Make("own")} }}\n",
                    StringComparison.Ordinal
                ) + $"  self: {{ kind: self-backup, to: [own], passphrase: \"file:{At("phrase")}\" }}\n"
        );
        await SucceedAsync("run", "self");
        LoseSettings();
        string[] places = ["--config", At("new/holdfast.yaml"), "--state", At("new, with a comma/state")];

        await SucceedAsync(["recover", "--from", At("own"), "--passphrase-file", At("phrase"), .. places]);

        await SucceedAsync(["restore", "disk:photos", "--at", "last", "--to", At("back"), .. places]);
        Assert.Equal("a", Read("back/photos/a.jpg"));
    }

    [Fact]
    public async Task A_backup_that_is_continued_keeps_its_keys_filters_and_rules()
    {
        const string Rules = "keep: { days: 90, monthly: 12 }, filters: [\"- *.tmp\"]";
        await SucceedAsync("key", "create", At("old.key"));
        await SucceedAsync("key", "create", At("new.key"));
        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("old.key"));
        Write(
            Config,
            Read(Config)
                .Replace("keep: { days: 30 }", Rules, StringComparison.Ordinal)
                .Replace("key: ", $"key: \"file:{At("new.key")}\", old-keys: [", StringComparison.Ordinal)
                .Replace("old.key\" }", "old.key\"] }", StringComparison.Ordinal)
        );
        Write("home/photos/c.jpg", "c");
        await SucceedAsync("run");
        LoseSettings();

        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", At("new.key"), "--key", At("old.key"));

        Assert.Contains(Rules, Read(Config), StringComparison.Ordinal);
        await SucceedAsync("verify", "--read");
    }

    [Fact]
    public async Task A_backup_that_is_continued_keeps_its_schedule_and_the_settings_of_each_source()
    {
        await SucceedAsync("key", "create", At("the.key"));
        Directory.CreateDirectory(At("mnt/disk"));
        Write("home/mail/1", "1");
        Write(
            Config,
            $$"""
            stores:
              photos: { kind: local, path: {{At("home/photos")}}, exclude-caches: true, ignore-files: [.no, "a, b"] }
              mail: { kind: local, path: {{At("home/mail")}} }
              disk: { kind: local, path: {{At("mnt/disk")}}, encrypt: { key: "file:{{At("the.key")}}", names: false } }
            jobs:
              nightly:
                { kind: backup, from: [photos, mail], to: disk, every: 1h, check: strict,
                  max-delete: { percent: 5, files: 9 }, heartbeat: "http://127.0.0.1:9/secret" }
            """
        );
        await SucceedAsync("run");
        LoseSettings();

        await SucceedAsync("backup", "photos", "mail", "../mnt/disk", "--key", At("the.key"));

        Assert.Contains(
            "photos, exclude-caches: true, ignore-files: [\".no\", \"a, b\"] }",
            Read(Config),
            StringComparison.Ordinal
        );
        Assert.Contains("mail }", Read(Config), StringComparison.Ordinal);
        Assert.Contains("every: 1h, watch: on,", Read(Config), StringComparison.Ordinal);
        Assert.Contains("check: strict, max-delete: \"5%,9\"", Read(Config), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", Read(Config), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("photos", false, true)]
    [InlineData("pictures", true, true)]
    [InlineData("pictures", false, false)]
    public async Task A_source_in_another_place_keeps_its_filters_or_they_are_named(
        string name,
        bool hasFiles,
        bool isKnown
    )
    {
        const string Filters = "filters: [\"- *.tmp\"]";
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Write(Config, Read(Config).Replace("watch: off", $"watch: off, {Filters}", StringComparison.Ordinal));
        await SucceedAsync("run");
        LoseSettings();
        Directory.CreateDirectory(At("home/new"));
        Directory.Move(At("home/photos"), At(hasFiles ? $"home/new/{name}" : "home/away"));
        Write($"home/new/{name}/later", "l");

        var answer = await RunAsync("backup", $"new/{name}", "../mnt/disk");

        Assert.Equal(isKnown, Read(Config).Contains(Filters, StringComparison.Ordinal));
        Assert.Equal(!isKnown, answer.Error.Contains(Filters, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("anna:new/anna bob:new/bob")]
    [InlineData("anna:new/bob bob:new/anna")]
    [InlineData("anna:anna")]
    [InlineData("carla:new/carla")]
    public async Task Homes_that_began_with_the_same_files_are_not_mixed_up(string moves)
    {
        foreach (var user in new[] { "anna", "bob", "carla" })
        {
            foreach (var file in new[] { ".bashrc", ".profile", "README", "RULES", $"{user}.odt" })
            {
                Write($"home/{user}/{file}", file);
                File.SetLastWriteTimeUtc(
                    At($"home/{user}/{file}"),
                    new DateTime(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc)
                );
            }
        }
        await SucceedAsync("backup", "anna", "bob", "../mnt/disk");
        LoseSettings();
        Directory.CreateDirectory(At("home/new"));
        foreach (var user in new[] { "anna", "bob", "carla" })
            Directory.Move(At($"home/{user}"), At($"home/old-{user}"));
        var places = moves.Split(' ').Select(move => move.Split(':')).ToList();
        places.ForEach(move => Directory.Move(At($"home/old-{move[0]}"), At($"home/{move[1]}")));

        await RunAsync(["backup", .. places.Select(move => move[1]), "../mnt/disk"]);

        var stores = Read(Config).Split('\n').Where(line => line.Contains(At("home/"), StringComparison.Ordinal));
        var found = stores.Select(line =>
            $"{line.Trim().Split(':')[0]}:{line.Split(At("home/"))[1].TrimEnd(' ', '}')}"
        );
        Assert.Equal(moves, string.Join(' ', found));
    }

    [Fact]
    public async Task A_single_source_keeps_its_filters_when_it_is_continued_with_another()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Write(
            Config,
            Read(Config).Replace("from: [photos]", "from: photos, exclude: [/private]", StringComparison.Ordinal)
        );
        Directory.Delete(At("mnt/disk"), recursive: true);
        Directory.CreateDirectory(At("mnt/disk"));
        Directory.Delete(At("home/.local"), recursive: true);
        Write("home/photos/private", "p");
        await SucceedAsync("run");
        LoseSettings();
        Write("home/mail/1", "1");

        var answer = await RunAsync("backup", "photos", "mail", "../mnt/disk");
        await SucceedAsync("stores", "take-over", "disk");
        await SucceedAsync("run");

        Assert.Contains("the earlier filters also apply", answer.Error, StringComparison.Ordinal);
        Assert.Equal("1", Read("mnt/disk/mail/1"));
        Assert.False(File.Exists(At("mnt/disk/photos/private")));
    }

    [Fact]
    public async Task An_exclude_file_still_decides_after_a_backup_was_continued_with_it()
    {
        Write("patterns", "results\n*.key\n!host.key\n");
        Write("home/photos/results/r", "r");
        Write("home/photos/x.raw", "x");
        string[] backup = ["backup", "photos", "../mnt/disk", "--exclude-file", At("patterns")];
        await SucceedAsync([.. backup, "--exclude", "*.raw"]);
        LoseSettings();

        var answer = await RunAsync(backup);
        await SucceedAsync("stores", "take-over", "disk");
        Write("patterns", "*.key\n");
        Write("home/photos/host.key", "k");
        await SucceedAsync("run");

        Assert.Contains("--exclude-file: filters: [\"- *.raw\"]", answer.Error, StringComparison.Ordinal);
        Assert.Equal("r", Read("mnt/disk/photos/results/r"));
        Assert.False(File.Exists(At("mnt/disk/photos/host.key")) || File.Exists(At("mnt/disk/photos/x.raw")));
    }

    [Fact]
    public async Task What_a_rule_of_the_job_leaves_out_of_an_added_folder_is_named()
    {
        Write("home/mail/private/1", "1");
        await SucceedAsync("backup", "photos", "../mnt/disk", "--exclude", "/private");

        var answer = await RunAsync("backup", "mail", "../mnt/disk");

        Assert.Contains($"leaves out {At("home/mail/private")};", answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_that_is_continued_without_the_one_inside_it_saves_that_too()
    {
        Write("home/photos/raw/1", "1");
        await SucceedAsync("backup", "photos/raw", "../mnt/disk");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        LoseSettings();

        await RunAsync("backup", "photos", "../mnt/disk");
        await SucceedAsync("stores", "take-over", "disk");
        await SucceedAsync("run");

        Assert.DoesNotContain("filters", Read(Config), StringComparison.Ordinal);
        Assert.Equal("1", Read("mnt/disk/photos/raw/1"));
    }

    [Fact]
    public async Task Sources_that_come_back_one_by_one_continue_one_history()
    {
        Write("home/mail/1", "1");
        await SucceedAsync("backup", "photos", "mail", "../mnt/disk");
        Write(Config, Read(Config).Replace("backup: {", "nightly: {", StringComparison.Ordinal));
        Write(
            Config,
            Read(Config).Replace("home/photos }", "home/photos, exclude-caches: true }", StringComparison.Ordinal)
        );
        await SucceedAsync("run");
        await SucceedAsync("pin", "mail", "last");
        LoseSettings();
        Directory.Delete(At("home/photos"), recursive: true);
        await RunAsync("backup", "mail", "../mnt/disk");
        await SucceedAsync("stores", "take-over", "disk");
        Write("home/mail/3", "3");

        Assert.Contains("photos: source missing", (await RunAsync("run")).Output, StringComparison.Ordinal);
        await RunAsync("restore", "--backup", "../mnt/disk", "--in-place");
        await SucceedAsync("backup", "photos", "../mnt/disk");

        Assert.Equal("a", Read("home/photos/a.jpg"));
        Assert.Contains("home/photos, exclude-caches: true }", Read(Config), StringComparison.Ordinal);
        Assert.DoesNotContain("nightly", (await RunAsync("snapshots", "disk")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_of_two_jobs_gives_back_the_sources_of_both_as_they_were_last_saved()
    {
        Write("home/mail/1", "1");
        Write("home/mail/deleted", "2");
        Write("home/notes/n", "n");
        Directory.CreateDirectory(At("mnt/disk"));
        Tools.Run("mkfifo", At("home/photos/pipe"));
        string Configure(string jobs) =>
            $$"""
                stores:
                  photos: { kind: local, path: {{At("home/photos")}} }
                  mail: { kind: local, path: {{At("home/mail")}} }
                  notes: { kind: local, path: {{At("home/notes")}} }
                  disk: { kind: local, path: {{At("mnt/disk")}} }
                jobs: { {{jobs}} }
                """;
        Write(Config, Configure("first: { kind: copy, from: [photos, mail], to: disk }"));
        await SucceedAsync("run");
        File.Delete(At("home/mail/deleted"));
        Write(Config, Configure("second: { kind: backup, from: [mail, notes], to: disk }"));
        await SucceedAsync("run");
        foreach (var name in new[] { "photos", "mail", "notes" })
            Directory.Delete(At($"home/{name}"), recursive: true);

        await SucceedAsync("restore", "--backup", "../mnt/disk", "--in-place");
        await SucceedAsync("restore", "--backup", "../mnt/disk", "--to", "./last");
        await SucceedAsync("restore", "--backup", "../mnt/disk", "--everything", "--to", "./all");

        Assert.Equal(("a", "1", "n"), (Read("home/photos/a.jpg"), Read("home/mail/1"), Read("home/notes/n")));
        Assert.False(File.Exists(At("home/mail/deleted")) || File.Exists(At("home/last/mail/deleted")));
        Assert.True(File.Exists(At("home/all/photos/pipe")));
    }

    [Fact]
    public async Task The_directory_that_a_backup_was_restored_to_does_not_begin_a_second_history()
    {
        await SucceedAsync("backup", "photos", "letters", "../mnt/disk");
        LoseSettings();
        await SucceedAsync("restore", "--backup", "../mnt/disk", "--to", "./restored");

        var answer = await RunAsync("backup", "restored", "../mnt/disk");

        Assert.NotEqual(0, answer.ExitCode);
        Assert.Contains(At("home/restored/photos"), answer.Error, StringComparison.Ordinal);
        Assert.False(File.Exists(Config));
    }

    [Fact]
    public async Task A_restore_names_a_first_backup_that_left_no_catalog()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Directory.Delete(At("mnt/disk/.holdfast/catalog"), recursive: true);
        Directory.Delete(At("mnt/disk/.holdfast/catalog-copy"), recursive: true);
        File.Delete(Directory.GetFiles(At("mnt/disk/.holdfast/writers"), "*.newest").Single());

        var answer = await RunAsync("restore", "--backup", "../mnt/disk", "--to", "./restored");

        Assert.Equal(1, answer.ExitCode);
        Assert.Contains("files are missing", answer.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("photos/disk/b.jpg", "../mnt/disk/photos/disk", false)]
    [InlineData("photos/disk", "../mnt/disk/photos", false)]
    [InlineData("photos/disk", "../mnt/disk", false)]
    [InlineData("photos/disk", "../mnt", false)]
    [InlineData("photos/disk", "../mnt/disk/.holdfast", false)]
    [InlineData("photos/disk", "../mnt/disk/photos", true)]
    public async Task No_restore_goes_into_the_copies_of_a_backup(string path, string target, bool isOfLocation)
    {
        Write("home/photos/disk/b.jpg", "first");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Write("home/photos/disk/b.jpg", "the second");
        await SucceedAsync("run");
        string[] what = isOfLocation ? ["--backup", "../mnt/disk", path] : [path];

        var answer = await RunAsync(["restore", .. what, "--at", "1", "--to", target, "--force"]);

        Assert.Equal(2, answer.ExitCode);
        Assert.Contains("a part of the backup itself", answer.Error, StringComparison.Ordinal);
        Assert.Equal("the second", Read("mnt/disk/photos/disk/b.jpg"));
    }

    [Fact]
    public async Task A_restore_says_when_it_copies_a_file_that_no_backup_has_from_the_source()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Write("home/photos/new.jpg", "unsaved");

        var answer = await RunAsync("restore", "photos/new.jpg", "--to", "./back");

        Assert.Equal(1, answer.ExitCode);
        Assert.Contains("copied from the source itself", answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_beside_the_copies_takes_restores_again_and_again()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        await SucceedAsync("restore", "photos/a.jpg", "--at", "last", "--to", "../mnt/disk/back");
        Write("mnt/disk/back/a.jpg", "edited");

        await SucceedAsync("restore", "photos/a.jpg", "--at", "last", "--to", "../mnt/disk/back", "--force");

        Assert.Equal(Read("home/photos/a.jpg"), Read("mnt/disk/back/a.jpg"));
    }

    [Fact]
    public async Task Git_ignores_what_a_restore_has_replaced()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Write("home/photos/a.jpg", "edited");

        await SucceedAsync("restore", At("home/photos/a.jpg"), "--at", "last", "--force");

        Assert.Equal("*\n", Read("home/photos/.holdfast/.gitignore"));
    }

    [Fact]
    public async Task A_source_that_was_moved_is_restored_to_its_new_place()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk");
        Directory.Move(At("home/photos"), At("home/pictures"));
        Write(Config, Read(Config).Replace("home/photos", "home/pictures", StringComparison.Ordinal));
        await SucceedAsync("run");
        Directory.Delete(At("home/pictures"), recursive: true);

        await SucceedAsync("restore", "--backup", "../mnt/disk", "--in-place");

        Assert.Equal("a", Read("home/pictures/a.jpg"));
    }

    [Theory]
    [InlineData(true, true, "a")]
    [InlineData(true, false, "a")]
    [InlineData(false, true, "inner")]
    [InlineData(false, false, "inner")]
    public async Task A_source_that_is_now_below_its_former_place_gets_its_own_files(
        bool isMoved,
        bool hasRun,
        string expected
    )
    {
        Write("home/photos/data/a.jpg", "inner");
        await SucceedAsync("backup", "photos", "../mnt/disk");
        if (isMoved)
        {
            Directory.Move(At("home/photos"), At("home/away"));
            Directory.CreateDirectory(At("home/photos"));
            Directory.Move(At("home/away"), At("home/photos/data"));
        }
        Write(Config, Read(Config).Replace("home/photos", "home/photos/data", StringComparison.Ordinal));
        Write("home/photos/data/a.jpg", "a mistake");
        if (hasRun)
            await SucceedAsync("run");

        await SucceedAsync("restore", "photos:a.jpg", "--at", "1", "--to", "./back");

        Assert.Equal(expected, Read("home/back/a.jpg"));
    }

    [Fact]
    public async Task The_recovery_sheet_alone_restores_and_is_not_printed_into_a_pipe()
    {
        Write($"{Secrets}/disk.key", "the key of an earlier backup");
        var output = await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        var sheet = Read($"{Secrets}/disk-2.key");

        Assert.Equal("the key of an earlier backup", Read($"{Secrets}/disk.key"));
        Assert.DoesNotContain(sheet.Trim().Split('\n')[^1], output, StringComparison.Ordinal);
        Assert.False(Path.Exists(At("mnt/disk/photos")));
        var other = _top.Make("other");
        Assert.Equal(0, (await CommandLine.RunAsync(other, sheet, ["key", "restore", "sheet.txt"])).ExitCode);
        var restored = await CommandLine.RunAsync(other, Suggested(sheet, "# 2."));
        Assert.True(restored.ExitCode == 0, restored.Error);
        Assert.Equal("a", Read("other/restored/photos/a.jpg"));
    }

    [Fact]
    public async Task An_encrypted_backup_is_not_continued_without_its_sheet()
    {
        await SucceedAsync("backup", "photos", "../mnt/disk", "--encrypt");
        LoseSettings();

        var (exitCode, _, error) = await RunAsync("backup", "photos", "../mnt/disk", "--encrypt");

        Assert.Equal(6, exitCode);
        Assert.Contains("To continue it, pass --key SHEET", error, StringComparison.Ordinal);
        Assert.False(File.Exists(Config));
    }

    [Fact]
    public async Task A_sheet_that_was_typed_from_paper_can_be_deleted_once_it_was_used()
    {
        await SucceedAsync("key", "create", "own.key");
        await CommandLine.RunAsync(At("home"), Read("home/own.key"), ["key", "restore", "sheet.txt"]);
        await SucceedAsync("backup", "photos", "../mnt/disk", "--key", "sheet.txt");

        File.Delete(At("home/sheet.txt"));

        await SucceedAsync("run");
    }

    [Theory]
    [InlineData("s3://bucket/a?region=eu-west-1", null, true)]
    [InlineData("sftp://ada@nas.example.org/backup", null, true)]
    [InlineData("sftp://ada@nas.example.org/backup", "--no-encrypt", false)]
    [InlineData("../mnt/disk", null, false)]
    public async Task Servers_are_encrypted_by_default_and_a_dry_run_writes_nothing(
        string to,
        string? flag,
        bool expected
    )
    {
        var before = Everything();
        var output = await SucceedAsync([
            "backup",
            "photos",
            to,
            "-n",
            "--json",
            .. flag is null ? [] : new[] { flag },
        ]);

        Assert.Equal(expected, JsonElement.Parse(output).GetProperty("encrypted").GetBoolean());
        Assert.Equal(before, Everything());
    }

    [Fact]
    public async Task Secrets_in_the_location_go_to_files_and_relative_paths_become_absolute()
    {
        var output = await SucceedAsync(
            "backup",
            "photos",
            "s3://b?region=r1&access-key=file:id&secret-key=sesame",
            "-n"
        );

        Assert.DoesNotContain("sesame", output, StringComparison.Ordinal);
        Assert.Contains(
            $"access-key: \"file:{At("home/id")}\", secret-key: \"file:{Secrets}/",
            output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_server_that_cannot_be_reached_leaves_no_configuration_and_no_key()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var url = $"s3://bucket?endpoint=http://{closed.LocalEndPoint}&access-key=id&secret-key=sesame";

        var (exitCode, _, error) = await RunAsync("backup", "photos", url);

        Assert.Equal(6, exitCode);
        Assert.DoesNotContain("sesame", error, StringComparison.Ordinal);
        Assert.False(Path.Exists(Config) || Path.Exists(Secrets));
    }

    [Fact]
    public async Task A_repository_that_is_not_configured_gets_no_job()
    {
        foreach (var name in new[] { "config", "keys/1", "snapshots/2" })
            Write($"mnt/disk/{name}", "encrypted");

        var (exitCode, _, error) = await RunAsync("backup", "photos", "../mnt/disk");

        Assert.Equal(6, exitCode);
        Assert.Contains("pass --password-file", error, StringComparison.Ordinal);
        Assert.False(Path.Exists(Config));
    }

    [Theory]
    [InlineData("photos", "usage")]
    [InlineData("photos missing ../mnt/disk", "directory not found")]
    [InlineData("photos/a.jpg ../mnt/disk", "not a directory")]
    [InlineData("photos --to ../mnt/disk", "has no option --to")]
    [InlineData("photos photos/copy", "inside")]
    [InlineData("photos ../unmounted/disk", "mounted")]
    [InlineData("photos ada@nas:backup", "sftp://")]
    [InlineData("photos sftp://ada:sesame@nas/backup", "password")]
    [InlineData("photos ../mnt/disk --encrypt --no-encrypt", "cannot be combined")]
    public async Task A_wrong_command_line_changes_nothing(string arguments, string reason)
    {
        var before = Everything();
        var (exitCode, _, error) = await RunAsync(["backup", .. arguments.Split(' ')]);

        Assert.Equal(2, exitCode);
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.Equal(before, Everything());
    }

    [Theory]
    [InlineData("photos # mine", "[photos, letters] # mine")]
    [InlineData("[ 'photos' ] # mine", "[ 'photos', letters ] # mine")]
    [InlineData("\n      - photos # mine", "\n      - photos # mine\n      - letters")]
    public async Task Comments_and_layout_of_a_configuration_stay(string before, string after)
    {
        _top.Make("mnt/disk");
        string Text(string store, string from) =>
            $"stores:\n  # pictures\n  photos:\n    kind: local\n    path: {At("home/photos")}\n"
            + $"  disk: {{ kind: local, path: {At("mnt/disk")} }}\n{store}\n"
            + $"# at night\njobs:\n  nightly:\n    kind: backup\n    to: disk\n    from: {from}\n";
        Write(Config, Text("", before));

        await SucceedAsync("backup", "letters", "../mnt/disk");

        Assert.Equal(Text($"  letters: {{ kind: local, path: {At("home/letters")} }}\n", after), Read(Config));
        Assert.Equal("b", Read("mnt/disk/letters/b.txt"));
    }

    [Theory]
    [InlineData("{ kind: mirror, from: photos, to: disk }", "", "no backup")]
    [InlineData("{ kind: backup, from: photos, to: disk }", "--encrypt", "not encrypted")]
    [InlineData("{ kind: backup, from: *list, to: disk }", "", "yourself")]
    public async Task A_job_that_cannot_be_extended_stays_as_it_is(string job, string flag, string reason)
    {
        var text =
            $"stores:\n  photos: {{ kind: local, path: {At("home/photos")} }}\n"
            + $"  disk: {{ kind: local, path: {At("mnt/disk")} }}\n  far: {{ kind: local, path: {At("mnt/far")} }}\n"
            + $"jobs:\n  other: {{ kind: backup, from: &list [photos], to: far }}\n  mine: {job}\n";
        Write(Config, text);

        var (exitCode, _, error) = await RunAsync($"backup letters ../mnt/disk {flag}".Trim().Split(' '));

        Assert.Equal((2, text), (exitCode, Read(Config)));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Modes.O700, Modes.O700)]
    [InlineData(Modes.O755, Modes.O755)]
    public async Task The_copy_of_a_folder_is_closed_to_users_whom_the_home_keeps_out(int home, int expected)
    {
        var disk = _top.Make("mnt/disk");
        foreach (var directory in new[] { _top.Path, At("mnt"), disk, At("home/photos") })
            File.SetUnixFileMode(directory, (UnixFileMode)Modes.O755);
        File.SetUnixFileMode(At("home"), (UnixFileMode)home);

        await SucceedAsync("backup", "photos", disk);
        await SucceedAsync("restore", "--backup", disk, "--to", At("home/back"));

        Assert.Equal(expected, (int)File.GetUnixFileMode($"{disk}/photos"));
        Assert.Equal(Modes.O755, (int)File.GetUnixFileMode(At("home/back/photos")));
    }

    [Fact]
    public async Task A_closed_destination_does_not_close_what_is_restored_from_it()
    {
        Write("home/photos/sub/a", "1");
        foreach (
            var directory in new[]
            {
                _top.Path,
                At("home"),
                At("home/photos"),
                At("home/photos/sub"),
                _top.Make("back"),
            }
        )
            File.SetUnixFileMode(directory, (UnixFileMode)Modes.O755);
        await SucceedAsync("backup", "photos", At("disk"));

        await SucceedAsync("restore", "--backup", At("disk"), "photos/sub", "--to", At("back"));

        Assert.Equal(Modes.O755, (int)File.GetUnixFileMode(At("back/sub")));
    }

    private static string[] Suggested(string text, string label) =>
        text.Split('\n')
            .Single(line => line.StartsWith(label, StringComparison.Ordinal))[label.Length..]
            .Trim()
            .Split(' ')[1..];

    private Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(At("home"), arguments);

    private async Task<string> SucceedAsync(params string[] arguments)
    {
        var (exitCode, output, error) = await RunAsync(arguments);
        Assert.True(exitCode == 0, output + error);
        return output;
    }

    private string[] Everything() => Directory.GetFileSystemEntries(_top.Path, "*", SearchOption.AllDirectories);

    private void LoseSettings()
    {
        File.Delete(Config);
        Directory.Delete(At("home/.local"), recursive: true);
    }

    private string At(string path) => Path.Combine(_top.Path, path);

    private string Read(string path) => File.ReadAllText(At(path));

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }
}
