using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Secrets;
using Holdfast.Cli;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Legacy.DriveBackup;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Legacy;

namespace Holdfast.Tests.Daemon.Configuration;

/// <summary>All files that Holdfast reads mean the same however an editor saved them.</summary>
public sealed class SavedTextTests : IDisposable
{
    private readonly TempDirectory _directory = new();

    private static readonly Dictionary<string, Func<string, byte[]>> Editors = new(StringComparer.Ordinal)
    {
        ["byte order mark"] = text => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)],
        ["UTF-16"] = text => [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
        ["UTF-16, big-endian"] = text => [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(text)],
        ["UTF-16 without a mark"] = Encoding.Unicode.GetBytes,
        ["UTF-16, big-endian, without a mark"] = Encoding.BigEndianUnicode.GetBytes,
        ["CRLF"] = text => Encoding.UTF8.GetBytes(text.Replace("\n", "\r\n", StringComparison.Ordinal)),
        ["CR alone"] = text => Encoding.UTF8.GetBytes(text.Replace('\n', '\r')),
        ["spaces at line ends"] = text => Encoding.UTF8.GetBytes(text.Replace("\n", "  \n", StringComparison.Ordinal)),
        ["tabs at line ends"] = text => Encoding.UTF8.GetBytes(text.Replace("\n", "\t\n", StringComparison.Ordinal)),
        ["no newline at the end"] = text => Encoding.UTF8.GetBytes(text.TrimEnd('\n')),
    };

    private static readonly Dictionary<string, (string Text, Func<string, string> Read)> Formats = new(StringComparer.Ordinal)
    {
        ["holdfast.yaml"] = ("# für alle\n" + Reading.Short + "\n", file => string.Join(' ', Load(file).Required.Jobs.Select(job => $"{job.Name} {job.Every}"))),
        ["rules.txt"] = ("# für alle\n+ /keep/***\n- *.tmp\n- /für alle/\n", file => string.Join('|', FiltersOf(file).Select(rule => rule.Text))),
        ["config.yaml"] = ("# für alle\n" + OldBackup.Config, file => Import(file, null).Yaml!),
        [".env"] = ("# für alle\n" + OldBackup.Environment, file => string.Join('|', Import(null, file).Secrets)),
        ["data-sync.conf"] = ("# für alle\nSYNC_INTERVAL=120\nLOG_FILE=/var/log/für-alle.log\n", file => DataSyncImport.Import(new DataSyncRequest
        {
            File = "/srv/data-sync.conf", Text = ForeignFileReader.Read(file), Paths = new FakePaths(), Accounts = new FakeAccounts(), LegacySync = new LegacySyncFinder(new FakeMachine()),
        }).Yaml!),
        ["distributed_hosts.yaml"] = ("# für alle\n" + HostFiles.Read("small"), file => HostsImport.Import(new HostsRequest { File = "/srv/distributed_hosts.yaml", Text = ForeignFileReader.Read(file), Paths = new FakePaths(), Machine = new FakeMachine() }).Yaml!),
        ["s3.key"] = ("aws-secret/ü\n", file => new KeyReader(new SecretReader(new SystemPathResolver(), _ => null, false, TimeProvider.System)).ReadAsync(new Secret(SecretPlace.File, file), default).AsTask().GetAwaiter().GetResult()),
    };

    public static TheoryData<string, string> All => [.. Formats.Keys.SelectMany(_ => Editors.Keys, (format, editor) => (format, editor))];

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(All))]
    public void A_file_means_the_same_however_it_was_saved(string format, string editor)
    {
        var (text, read) = Formats[format];
        var expected = read(Write(format, Encoding.UTF8.GetBytes(text)));
        Assert.Contains(format is ".env" or "config.yaml" or "holdfast.yaml" or "distributed_hosts.yaml" ? "" : "ü", expected, StringComparison.Ordinal);
        Assert.Equal(expected, read(Write(format, Editors[editor](text))));
    }

    [Theory]
    [InlineData("- *.tmp \t", "- *.tmp")]
    [InlineData("  - *.tmp", "- *.tmp")]
    [InlineData("-\t*.tmp", "- *.tmp")]
    [InlineData("+   /keep/***  ", "+ /keep/***")]
    [InlineData("- name\\ ", "- name\\ ")]
    [InlineData("- name\\\\ ", "- name\\\\")]
    [InlineData("- \\ name", "- \\ name")]
    [InlineData("*.tmp ", "*.tmp")]
    public void Blanks_around_a_filter_do_not_stop_it(string line, string rule) => Assert.Equal(rule, Assert.Single(FiltersOf(Write("rules.txt", Encoding.UTF8.GetBytes(line + "\r\n")))).Text);

    [Theory]
    [InlineData("- \"*.tmp\"\n", "rules.txt:1:1: jobs.m.filter-from: found '- \"*.tmp\"', expected a pattern without quotes")]
    [InlineData("", "rules.txt: jobs.m.filter-from: found no rules")]
    public void A_filter_file_that_cannot_mean_what_it_says_causes_a_warning(string text, string warning) =>
        Assert.Contains(warning, Assert.Single(LoadWith(Write("rules.txt", Encoding.UTF8.GetBytes(text))).Warnings).ToString(), StringComparison.Ordinal);

    [Theory]
    [InlineData("stores:\n  a: { kind: memory }\n\tb: { kind: memory }\n", ":3:1: found a tab in the indentation")]
    [InlineData("stores:\n  a:\u00A0{ kind: memory }\n  b: { kind: memory }\n", ":2:5: found a no-break space")]
    [InlineData("", "'stores' is required")]
    public void What_nobody_sees_is_named_with_its_place(string text, string error) =>
        Assert.Contains(error, Load(Write("holdfast.yaml", Encoding.UTF8.GetBytes(text))).Errors[0].ToString(), StringComparison.Ordinal);

    [Theory]
    [InlineData("export AWS_ACCESS_KEY_ID=aws-id")]
    [InlineData("export\tAWS_ACCESS_KEY_ID = \"aws-id\"")]
    [InlineData("set AWS_ACCESS_KEY_ID=aws-id")]
    [InlineData("aws_access_key_id='aws-id'  # the key")]
    public void A_variable_is_set_as_shells_and_people_write_it(string line) =>
        Assert.Contains(Import(null, Write(".env", Encoding.UTF8.GetBytes(line + "\nAWS_SECRET_ACCESS_KEY=aws-secret\n"))).Secrets, secret => secret.Text == "aws-id");

    private string Write(string name, byte[] content)
    {
        var file = Path.Combine(_directory.Path, name);
        File.WriteAllBytes(file, content);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return file;
    }

    private static ConfigResult Load(string file, string? text = null) => ConfigLoader.Load(Reading.Sources("") with { File = file, Text = text, Paths = new SystemPathResolver() });

    private static ConfigResult LoadWith(string rules) => Load("/srv/holdfast.yaml", $"stores: {{ a: {{ kind: memory }}, b: {{ kind: memory }} }}\njobs:\n  m: {{ kind: copy, from: a, to: b, filter-from: {rules} }}\n");

    private static IReadOnlyList<FilterRule> FiltersOf(string rules) => LoadWith(rules).Required.Jobs[0].Filters.Rules;

    private static BackupResult Import(string? config, string? environment) => BackupImport.Import(new BackupRequest
    {
        File = "/srv/config.yaml",
        Text = config is null ? OldBackup.Config : ForeignFileReader.Read(config),
        Environment = environment is null ? null : ForeignFileReader.Read(environment),
        Secrets = "/srv/secrets",
    });
}
