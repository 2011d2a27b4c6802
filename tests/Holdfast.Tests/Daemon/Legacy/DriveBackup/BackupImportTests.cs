using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Legacy.DriveBackup;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Legacy;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Legacy.DriveBackup;

[Trait("row", "D14")]
public sealed class BackupImportTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Every_setting_of_the_old_file_is_carried_over()
    {
        var config = Reading.Good(Import(OldBackup.Config).Yaml!);
        var job = config.FindJob("backup")!;
        Assert.Equal((JobKind.Backup, "drive", 100, 5, TimeSpan.FromSeconds(30), 50L << 30), (job.Kind, job.From, job.Batch!.Value, job.MaxAttempts, job.Backoff, job.MaxSize!.Value));
        Assert.Equal(["aws", "backblaze"], job.To);
        Assert.Equal(["- *.tmp", "- .DS_Store", "- ~$*"], job.Filters.Rules.Select(rule => rule.Text));
        Assert.Equal(("/tmp/backup-sync", "/var/log/backup-daemon/app.log", TimeSpan.FromDays(7)), (config.TempDirectory, config.LogFile, config.FindStore("drive")!.Drive!.LookBack));
        Assert.Equal(("0.0.0.0:8080", HttpsRule.SelfMade), (config.Server.Listen.ToString(), config.Server.Https));
        Assert.Equal(["backup.example.org"], config.Server.Hosts);
        var (aws, backblaze) = (config.FindStore("aws")!.S3!, config.FindStore("backblaze")!.S3!);
        Assert.Equal(("example-backup", "us-east-1", "INTELLIGENT_TIERING", "google-drive/My Drive"), (aws.Bucket, aws.Region, aws.StorageClass, aws.Prefix));
        Assert.Equal(("example-backup", "backblaze", "us-west-004", "google-drive/My Drive"), (backblaze.Bucket, backblaze.Provider, backblaze.Region, backblaze.Prefix));
    }

    [Fact]
    public void It_starts_by_itself_only_where_it_is_known_which_folders_go_where()
    {
        var known = Reading.Good(Import(OldBackup.Config, records: OldBackup.WriteRecords(_directory.Path)).Yaml!);
        Assert.All(known.Jobs, job => Assert.Equal(TimeSpan.FromMinutes(5), job.Every));

        var result = Import(OldBackup.Config);
        var unknown = Reading.Good(result.Yaml!);
        Assert.All(unknown.Jobs, job => Assert.Equal((null, false), (job.Every, unknown.Watches(job))));
        Assert.Contains(result.Lines, line => line.ToString().Contains("no sync_state.db", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("row", "D13")]
    public void Each_cloud_gets_its_own_keys_in_files_and_no_output_shows_them()
    {
        var result = Import(OldBackup.Config.Replace("enabled: false\n    type: scaleway", "enabled: true\n    type: scaleway", StringComparison.Ordinal));
        Assert.Equal(
            [("aws.access-key", "aws-id"), ("aws.secret-key", "aws-secret"), ("backblaze.access-key", "0040000000000b2-id"), ("backblaze.secret-key", "b2-secret"), ("scaleway.access-key", "eu-id"), ("scaleway.secret-key", "eu-secret")],
            result.Secrets.Where(secret => !secret.Path.EndsWith("client.json", StringComparison.Ordinal)).Select(secret => (Path.GetFileName(secret.Path), secret.Text)));
        var config = Reading.Good(result.Yaml!);
        Assert.Equal("file:/etc/holdfast/secrets/backblaze.secret-key", config.FindStore("backblaze")!.S3!.SecretKey!.ToString());
        Assert.Equal("https://s3.fr-par.scw.cloud", config.FindStore("scaleway")!.S3!.Endpoint);
        foreach (var secret in new[] { "aws-id", "aws-secret", "b2-id", "b2-secret", "eu-id", "eu-secret", "google-secret", "web-key", "admin-password" })
            Assert.DoesNotContain(secret, result.Yaml + string.Join('\n', result.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Keys_of_B2_may_stand_in_the_configuration_and_are_not_shown_either()
    {
        var result = Import(OldBackup.Config.Replace("  eu_provider:", "    application_key_id: 0030000id\n    application_key: in-the-file\n  eu_provider:", StringComparison.Ordinal), "");
        Assert.Contains(result.Secrets, secret => secret is { Text: "in-the-file" } && secret.Path.EndsWith("backblaze.secret-key", StringComparison.Ordinal));
        Assert.Equal("eu-central-003", Reading.Good(result.Yaml!).FindStore("backblaze")!.S3!.Region);
        Assert.DoesNotContain("in-the-file", result.Yaml + string.Join('\n', result.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("AWS_ACCESS_KEY_ID=your-aws-access-key\nAWS_SECRET_ACCESS_KEY=your-aws-secret-key\nB2_APPLICATION_KEY_ID=your-b2-key-id\nB2_APPLICATION_KEY=\n")]
    public void Without_keys_AWS_uses_the_role_of_the_machine_and_others_name_the_files_to_write(string environment)
    {
        var result = Import(OldBackup.Config, environment);
        Assert.Empty(result.Secrets);
        var config = Reading.Good(result.Yaml!);
        Assert.Null(config.FindStore("aws")!.S3!.AccessKey);
        Assert.Equal("file:/etc/holdfast/secrets/backblaze.access-key", config.FindStore("backblaze")!.S3!.AccessKey!.ToString());
        Assert.Contains(result.Lines, line => line.NeedsALook && line.Became.Contains("write them to /etc/holdfast/secrets/backblaze.access-key", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("row", "D1")]
    public void The_Google_client_is_one_of_a_web_application_with_its_redirect_address()
    {
        var client = Import(OldBackup.Config).Secrets.Single(secret => secret.Path.EndsWith("client.json", StringComparison.Ordinal)).Text;
        using var json = System.Text.Json.JsonDocument.Parse(client);
        Assert.Equal("https://backup.example.org/oauth2callback", json.RootElement.GetProperty("web").GetProperty("redirect_uris")[0].GetString());
        Assert.Equal("https://backup.example.org/oauth2callback", Holdfast.Adapters.SigningIn.GoogleClient.Parse(client).Redirect);
    }

    [Fact]
    public void Every_line_and_every_name_is_reported()
    {
        var result = Import(OldBackup.Config + "unknown: { thing: 1 }\n", OldBackup.Environment + "not a line\n");
        // One line each tells of photos, the disabled destination, the address of the API and disabled mail.
        string[] summed = ["exclude_paths: []", "google-photos", "scaleway", "-eu", "fr-par", "api_port", "smtp", "example.com", "on_error", "daily_summary", "enabled: false"];
        var values = OldBackup.Config.Split('\n').Index().Where(line => line.Item.Contains(": ", StringComparison.Ordinal) && !summed.Any(line.Item.Contains)).Select(line => line.Index + 1);
        Assert.Empty(values.Except(result.Lines.Select(line => line.Line)));
        Assert.Contains(result.Lines, line => line.Became.Contains("takeout.google.com", StringComparison.Ordinal));
        Assert.Contains(result.Lines, line => line.Text.StartsWith("unknown.thing", StringComparison.Ordinal) && line.NeedsALook);
        Assert.Contains(result.Lines, line => line.Became.Contains(".env:17: ignored", StringComparison.Ordinal) && line.NeedsALook);
        foreach (var name in OldBackup.Environment.Split('\n').Where(line => line.Contains('=', StringComparison.Ordinal)).Select(line => line.Split('=')[0]))
            Assert.Contains(result.Lines, line => line.Became.StartsWith(".env:", StringComparison.Ordinal) && line.Became.Contains(name, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0.5", 512L << 20)]
    [InlineData("1.5", 1536L << 20)]
    [InlineData("2", 2L << 30)]
    public void A_part_of_a_gigabyte_is_not_rounded_up(string size, long bytes) =>
        Assert.Equal(bytes, Reading.Good(Import(OldBackup.Config.Replace("_gb: 50", $"_gb: {size}", StringComparison.Ordinal)).Yaml!).FindJob("backup")!.MaxSize);

    [Theory]
    [InlineData("auto_start: true", "auto_start: false")]
    [InlineData("google_drive:\n    enabled: true", "google_drive:\n    enabled: false")]
    public void What_was_not_to_start_is_started_neither_by_time_nor_by_changes(string text, string off)
    {
        var config = Reading.Good(Import(OldBackup.Config.Replace(text, off, StringComparison.Ordinal)).Yaml!);
        var job = config.FindJob("backup")!;
        Assert.Equal((null, null, false), (job.Every, job.Cron, config.Watches(job)));
    }

    [Fact]
    [Trait("row", "D10")]
    public void Mail_becomes_a_channel_with_rules()
    {
        var mail = OldBackup.Config.Replace("email:\n    enabled: false", "email:\n    enabled: true", StringComparison.Ordinal).Replace("daily_summary: false", "daily_summary: true", StringComparison.Ordinal);
        var notifications = Reading.Good(Import(mail).Yaml!).Notifications;
        var channel = Assert.Single(notifications.Channels);
        Assert.Equal(("email", "smtp.example.org", 587, "backup@example.com"), (channel.Name, channel.Host, channel.Port, channel.From));
        Assert.Equal(["user@example.com"], channel.To);
        Assert.Equal(["errors", "summary"], notifications.Rules.Select(rule => rule.Name));
    }

    [Theory]
    [InlineData("Secret", "Secret/a.txt", false)]
    [InlineData("Secret", "Work/Secret/a.txt", false)]
    [InlineData("/Secret/", "Secret/a.txt", false)]
    [InlineData("/Secret/", "Work/Secret/a.txt", true)]
    [InlineData("My Drive/Secret", "Secret/a.txt", false)]
    [InlineData("/sync/google-drive/Secret", "Secret/a.txt", false)]
    [InlineData("Photos [2020]", "Photos [2020]/a.jpg", false)]
    [InlineData("Secret/*", "Secret/a.txt", false)]
    public void Excluded_folders_stay_where_they_are(string folder, string file, bool isCopied)
    {
        var config = Reading.Good(Import(OldBackup.Config.Replace("exclude_paths: []", $"exclude_paths: ['{folder}']", StringComparison.Ordinal)).Yaml!);
        Assert.Equal(isCopied, config.FindJob("backup")!.Filters.DecideFromRoot(TreePath.From(file), false).Included);
    }

    [Fact]
    public void A_file_goes_where_the_deepest_folder_with_a_policy_says()
    {
        Assert.Equal(["Private/Taxes/taxes.pdf", "Private/notes.txt"], Copied("aws"));
        Assert.Equal(["Business/plan.pdf", "Business/scan.pdf", "Private/notes.txt"], Copied("backblaze"));
    }

    [Fact]
    public void The_first_version_copied_what_was_selected_to_all_destinations()
    {
        var job = Assert.Single(Reading.Good(Import(OldBackup.Config, records: OldBackup.WriteRecords(_directory.Path, hasPolicies: false)).Yaml!).Jobs);
        Assert.Equal(("backup", 2), (job.Name, job.To.Count));
        Assert.Equal(["Business/plan.pdf", "Business/scan.pdf", "Private/Taxes/taxes.pdf", "Private/notes.txt"], OldBackup.Drive.Keys.Where(file => job.Filters.DecideFromRoot(TreePath.From(file), false).Included));
    }

    [Theory]
    // Nothing was uploaded from the folder, so where it is must be assumed: it is kept from the other cloud wherever it is.
    [InlineData("DELETE FROM file_destinations WHERE file_id = 'tax'", new[] { "Private/Taxes/taxes.pdf", "Private/notes.txt" }, new[] { "Business/plan.pdf", "Business/scan.pdf", "Private/notes.txt" })]
    // A folder of the same name whose files went elsewhere is another one.
    [InlineData("INSERT INTO file_destinations (file_id, destination, sync_status, remote_path) VALUES ('x', 'backblaze_b2', 'synced', 'google-drive/My Drive/Business/Taxes/x')", new[] { "Private/Taxes/taxes.pdf", "Private/notes.txt" }, new[] { "Business/plan.pdf", "Business/scan.pdf", "Private/notes.txt" })]
    // A policy for the files of a folder alone leaves those below it to the folder above.
    [InlineData("UPDATE sync_folders SET recursive = 0 WHERE folder_id = 'private'; DELETE FROM sync_folders WHERE folder_id = 'taxes'", new[] { "Private/notes.txt" }, new[] { "Business/plan.pdf", "Business/scan.pdf", "Private/notes.txt" })]
    [InlineData("UPDATE sync_folders SET destinations = '[]' WHERE folder_id = 'taxes'", new[] { "Private/notes.txt" }, new[] { "Business/plan.pdf", "Business/scan.pdf", "Private/notes.txt" })]
    [InlineData("DELETE FROM sync_config WHERE item_id = 'business'", new[] { "Private/Taxes/taxes.pdf", "Private/notes.txt" }, new[] { "Private/notes.txt" })]
    [InlineData("DELETE FROM sync_config", new string[0], new string[0])]
    [InlineData("DELETE FROM sync_folders", new string[0], new string[0])]
    public void Nothing_goes_where_its_owner_did_not_choose(string change, string[] aws, string[] backblaze)
    {
        Assert.Equal(aws, Copied("aws", change));
        Assert.Equal(backblaze, Copied("backblaze", change));
    }

    [Fact]
    public void A_chosen_Google_document_is_found_under_the_name_that_it_gets()
    {
        var records = OldBackup.WriteRecords(_directory.Path, hasPolicies: false, more: "INSERT INTO sync_config (item_id, item_name, item_type, is_folder) VALUES ('d1', 'Plan', 'file', 0), ('f1', 'note.txt', 'file', 0)");
        var job = Assert.Single(Reading.Good(Import(OldBackup.Config, records: records).Yaml!).Jobs);
        string[] files = ["Plan", "Plan.docx", "Plan.xlsx", "Plan B.docx", "Plan.zip", "note.txt", "note.txt.docx", "other.docx"];
        Assert.Equal(["Plan", "Plan.docx", "Plan.xlsx", "note.txt"], files.Where(file => job.Filters.DecideFromRoot(TreePath.From(file), false).Included));
    }

    [Fact]
    public void A_folder_for_a_disabled_destination_alone_is_named()
    {
        var lines = Import(OldBackup.Config, records: OldBackup.WriteRecords(_directory.Path, more: "UPDATE sync_folders SET destinations = '[\"scaleway\"]' WHERE folder_id = 'business'")).Lines;
        Assert.Contains(lines, line => line.NeedsALook && line.Became == "folder 'Business' (/Business): not copied (scaleway is disabled)");
    }

    [Fact]
    public void Documents_that_will_be_uploaded_again_are_counted()
    {
        var records = OldBackup.WriteRecords(_directory.Path, more: """
            INSERT INTO file_destinations (file_id, destination, sync_status, remote_path) VALUES
              ('d1', 'aws_s3', 'synced', 'google-drive/My Drive/Private/Plan'), ('d2', 'aws_s3', 'synced', 'google-drive/My Drive/Private/Notes 1.2'), ('d3', 'aws_s3', 'synced', 'google-drive/Private/early.txt');
            """);
        var lines = Import(OldBackup.Config, records: records).Lines;
        Assert.Contains(lines, line => line.Became.StartsWith("2 exported Google documents", StringComparison.Ordinal));
        Assert.Contains(lines, line => line.Became.StartsWith("1 file outside 'google-drive/My Drive'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing\n")]
    [InlineData("sync: { interval_seconds: 300 }\n")]
    [InlineData("sync: [")]
    public void What_is_no_configuration_of_a_backup_is_refused_with_the_reason(string text)
    {
        var result = Import(text);
        Assert.Null(result.Yaml);
        Assert.StartsWith("/home/me/backup/config.yaml", Assert.Single(result.Errors).ToString(), StringComparison.Ordinal);
    }

    private string[] Copied(string store, string change = "")
    {
        var config = Reading.Good(Import(OldBackup.Config, records: OldBackup.WriteRecords(_directory.Path, more: change)).Yaml!);
        var job = config.Jobs.Single(job => job.To.Contains(store));
        return [.. OldBackup.Drive.Keys.Where(file => job.Filters.DecideFromRoot(TreePath.From(file), false).Included)];
    }

    private static BackupResult Import(string text, string environment = OldBackup.Environment, string? records = null) =>
        BackupImport.Import(new BackupRequest { File = "/home/me/backup/config.yaml", Text = text, Environment = environment, SyncState = records, Secrets = "/etc/holdfast/secrets", Account = "me@example.com" });
}
