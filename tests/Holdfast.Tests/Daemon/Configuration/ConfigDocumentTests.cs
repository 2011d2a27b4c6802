using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Configuration;

/// <summary>Holds docs/reference/configuration.md to the table of words.</summary>
public sealed partial class ConfigDocumentTests
{
    private const string Platform = "environments:\n  docker: { kind: docker }\n  portal: { kind: ai-lab, tracking: /srv/lab/resource_tracking.json }\n";
    private static readonly string Document = File.ReadAllText(Path.Combine(Path.GetDirectoryName(Here())!, "../../../../docs/reference/configuration.md"));

    public static TheoryData<string> Headings => ["Top level", "`reports`", "`datasets`", "`server`", "`telemetry`", "Fields of a store", "`encrypt` of a store", "`prices` of a store", "`trash` of a store", "Fields of a job", "`rules` of a job", "`trash` of a job", "`keep`",
        "`notifications`", "Fields of a channel", "Fields of a rule", "Fields of a hook", "`watchdog`", "`cluster`", "`platform`", "`environments`"];

    [Theory, MemberData(nameof(Headings))]
    public void Every_word_stands_in_the_document_with_meaning_default_and_an_example_that_holds(string heading)
    {
        var rows = Rows(heading);
        var table = Table(heading);
        string[] names = [.. rows.Select(row => row[0].Trim('`'))];
        Assert.All(table.Fields, field => Assert.True(names.Contains(field.Key), $"docs/reference/configuration.md, {heading}: add a row for {field.Key}"));
        Assert.Equal(table.Fields.Select(field => field.Key), names);
        foreach (var (field, row) in table.Fields.Zip(rows))
        {
            var line = string.Join(" | ", row);
            Assert.Contains(field.Meaning, line, StringComparison.Ordinal);
            if (field.Default is not null) Assert.Contains($"`{field.Default}`", line, StringComparison.Ordinal);
            if (field.DefaultInWords is not null) Assert.Contains(field.DefaultInWords, line, StringComparison.Ordinal);
            var kinds = field.Kinds.Count == 0 ? "all" : string.Join(", ", field.Kinds);
            if (heading is "Fields of a job" or "Fields of a channel" or "`environments`") Assert.True(row[1] == kinds, $"docs/reference/configuration.md, {heading}: the kinds of {field.Key} are {kinds}");
            var example = row[^1].Trim('`');
            Assert.StartsWith($"{field.Key}: ", example, StringComparison.Ordinal);
            var errors = string.Join('\n', Load(Around(heading, field, example)).Errors);
            Assert.True(errors.Length == 0, $"the example of {field.Key} is no valid configuration: {errors}");
        }
    }

    [Fact]
    public void Every_example_in_the_document_is_a_configuration()
    {
        var examples = ExamplePattern().Matches(Document);
        Assert.True(examples.Count >= 3);
        Assert.All(examples, example => Assert.Equal("", string.Join('\n', Load(example.Groups[1].Value).Errors)));
    }

    [Fact]
    public void The_error_in_the_document_is_the_one_that_is_told()
    {
        var told = Assert.Single(Reading.Load("stores:\n  lab:    { kind: memory }\n  legacy: { kind: memory }\njobs:\n\n\n  mirror:      { kind: mirror, from: lab, to: legacy, every: 5 minutes }\n").Errors).ToString();
        Assert.Contains(PlacePattern().Replace(told, ""), Document, StringComparison.Ordinal);
    }

    private static ConfigResult Load(string text)
    {
        var file = Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, "- *.tmp\n");
            return Reading.Load(text.Replace("/etc/holdfast/filters.txt", file, StringComparison.Ordinal), new FakePaths().Look(file, PathStepKind.File));
        }
        finally
        {
            File.Delete(file);
        }
    }

    // A configuration around one example, of the first kind that knows the word.
    private static string Around(string heading, Field field, string example)
    {
        var stores = "stores:\n  lab: { kind: local, path: /srv/lab }\n  second: { kind: local, path: /mnt/second }\n  third: { kind: local, path: /mnt/third }\n";
        var other = "jobs:\n  permissions: { kind: permissions, store: lab, files: 664 }\n";
        return heading switch
        {
            "Top level" when field.Key == "stores" => example,
            "Top level" => stores + example,
            "`reports`" => $"{stores}reports: {{ {example} }}\n",
            "`datasets`" => $"{stores}datasets: {{ {example}{(field.Key == "store" ? "" : ", store: lab")} }}\n",
            "`server`" => $"{stores}server: {{ {example} }}\n",
            "Fields of a store" when field.Key is "profile" or "anonymous" => $"stores:\n  bucket:\n{Lines(field.Key, example, "kind: s3", "bucket: lab-backup", "region: eu-west-1")}",
            "Fields of a store" when field.Kinds is ["s3", ..] => $"stores:\n  bucket:\n{Lines(field.Key, example, "kind: s3", "bucket: lab-backup", "region: eu-west-1", "access-key: env:KEY", "secret-key: env:SECRET")}",
            "Fields of a store" when field.Kinds is ["rest"] => $"stores:\n  nas:\n{Lines(field.Key, example, "kind: rest", "endpoint: https://nas.example.org/lab", "user: lab", "password: env:PASSWORD")}",
            "Fields of a store" when field.Kinds is [var kind, ..] && kind != "local" => $"stores:\n  other:\n{Lines(field.Key, example, RequiredBy(kind, heading))}",
            "`notifications`" => $"{stores}notifications:\n  channels: {{ chat: {{ kind: slack, url: env:CHAT }} }}\n  {example}\n".Replace(field.Key == "channels" ? "  channels: { chat: { kind: slack, url: env:CHAT } }\n" : "\0", "", StringComparison.Ordinal),
            "Fields of a channel" => $"{stores}notifications:\n  channels:\n    it:\n{Lines(field.Key, example, OfChannel(field))}",
            "Fields of a rule" => $"{stores}{other}notifications:\n  channels: {{ chat: {{ kind: slack, url: env:CHAT }}, root: {{ kind: sendmail, to: root }} }}\n  rules:\n    it:\n{Lines(field.Key, example, "to: chat")}",
            "Fields of a hook" => $"{stores}{other}hooks:\n  it:\n{Lines(field.Key, example, [field.Key is "required" ? "on: before" : "on: SYNC_FAILED", .. field.Key == "url" ? Array.Empty<string>() : ["command: /bin/true"]])}",
            "`environments`" => $"{stores}environments:\n  it:\n{Lines(field.Key, example, $"kind: {(field.Kinds.Count > 0 ? field.Kinds[0] : "docker")}")}",
            "`watchdog`" => $"{stores}watchdog:\n  {example}\n",
            "`cluster`" => $"{stores}cluster: {{ {example} }}\n",
            "`platform`" => $"{stores}platform: {{ {example} }}\n{Platform}",
            "`telemetry`" => $"{stores}telemetry: {{ {example} }}\n",
            "Fields of a store" when field.Key is "password" or "snapshot-host" => $"stores:\n  lab:\n{Lines(field.Key, example, "kind: local", "path: /srv/lab", "format: restic", "password: env:PASSWORD")}",
            "Fields of a store" when field.Key == "parts" => $"stores:\n  lab:\n{Lines(field.Key, example, "kind: local", "path: /srv/lab", "share: games")}",
            "Fields of a store" => $"stores:\n  lab:\n{Lines(field.Key, example, "kind: local", "path: /srv/lab")}",
            "`encrypt` of a store" => $"stores:\n  lab:\n    kind: local\n    path: /srv/lab\n    encrypt:\n{(field.Key == "key" ? "" : "      key: file:/etc/holdfast/backup.key\n")}      {example}\n",
            "`prices` of a store" => $"stores:\n  bucket: {{ kind: s3, bucket: lab-backup, region: eu-west-1, prices: {{ {example} }} }}\n",
            "`trash` of a store" => $"stores:\n  lab: {{ kind: local, path: /srv/lab, trash: {{ {example} }} }}\n",
            "`rules` of a job" => $"{stores}jobs:\n  job: {{ kind: permissions, store: lab, rules: [{{ {example}{(field.Key == "path" ? ", files: u+rw" : ", path: users")} }}] }}\n",
            "`trash` of a job" => $"{stores}{other}  job: {{ kind: mirror, from: lab, to: second, trash: {{ {example} }} }}\n",
            "`keep`" => $"{stores}{other}  job: {{ kind: backup, from: lab, to: second, keep: {{ {example} }} }}\n",
            "Fields of a job" when field.Key == "whole-every" => $"{stores}  bucket: {{ kind: s3, bucket: lab-backup, region: eu-west-1 }}\n{other}  job:\n{Lines(field.Key, example, "kind: backup", "from: lab", "to: [second, bucket]")}",
            "Fields of a job" when field.Key == "only-if" => $"{stores}{other}  merge: {{ kind: consolidate, from: lab, key: games.id, into: merged.db }}\n  job:\n{Lines(field.Key, example, "kind: archive", "from: lab", "to: second", "min-age: 30d")}",
            _ => $"{stores}{other}  job:\n{Lines(field.Key, example, OfJob(field))}{Platform}",
        };
    }

    private static string[] OfJob(Field field) => field switch
    {
        { Key: "read" } => ["kind: verify", "from: lab", "to: second"],
        { Kinds: ["permissions", ..] } => ["kind: permissions", "store: lab", "files: 664"],
        // Some kinds accept only one destination, and some need it only with certain fields.
        { Kinds: [var kind, ..] } => [.. RequiredBy(kind, "Fields of a job").Where(line => !line.StartsWith("to: ", StringComparison.Ordinal)),
            .. JobKinds.All.Single(info => info.Name == kind).Settings.Contains("to") ? ["to: second"] : Array.Empty<string>()],
        _ => RequiredBy("mirror", "Fields of a job"),
    };

    // The examples of all fields that an entry of a kind cannot do without.
    private static string[] RequiredBy(string kind, string heading) =>
        [$"kind: {kind}", .. Table(heading).Fields.Zip(Rows(heading)).Where(pair => pair.First.Key != "kind" && pair.First.IsRequiredBy(kind)).Select(pair => pair.Second[^1].Trim('`'))];

    private static string[] OfChannel(Field field) => field.Key switch
    {
        "program" => ["kind: sendmail", "to: root"],
        "url" or "secret" or "token" => ["kind: webhook", "url: env:URL"],
        "user" => ["kind: email", "to: root", "host: localhost", "password: env:P"],
        "token-url" => ["kind: email", "to: root", "host: localhost", "user: me", "password: env:P", "client-id: app"],
        _ => ["kind: email", "to: root", "host: localhost"],
    };

    private static string Lines(string key, string example, params string[] others) =>
        string.Concat(others.Where(line => !line.StartsWith($"{key}:", StringComparison.Ordinal)).Append(example).Select(line => $"      {line}\n"));

    private static FieldTable Table(string heading) => heading switch
    {
        "Top level" => ConfigFields.Top,
        "`reports`" => ConfigFields.Reports,
        "`datasets`" => ConfigFields.Datasets,
        "`server`" => ConfigFields.Server,
        "`telemetry`" => ConfigFields.Telemetry,
        "`cluster`" => ClusterFields.All,
        "`platform`" => ConfigFields.Platform,
        "Fields of a store" => StoreFields.All,
        "`encrypt` of a store" => StoreFields.Encrypt,
        "`prices` of a store" => StoreFields.Prices,
        "`trash` of a store" => StoreFields.Trash,
        "Fields of a job" => JobFields.All,
        "`keep`" => JobFields.Keep,
        "`rules` of a job" => JobFields.Rule,
        "`notifications`" => AlertFields.Notifications,
        "Fields of a channel" => AlertFields.Channel,
        "Fields of a rule" => AlertFields.Rule,
        "Fields of a hook" => AlertFields.Hook,
        "`watchdog`" => AlertFields.Watchdog,
        "`environments`" => EnvironmentFields.All,
        _ => JobFields.Trash,
    };

    private static string[][] Rows(string heading) =>
        [.. Document.Split('\n').SkipWhile(line => line.TrimStart('#', ' ') != heading || !line.StartsWith('#')).SkipWhile(line => !line.StartsWith("|---", StringComparison.Ordinal)).Skip(1)
            .TakeWhile(line => line.StartsWith('|')).Select(line => line.Trim('|', ' ').Split(" | ").Select(cell => cell.Trim()).ToArray())];

    private static string Here([CallerFilePath] string path = "") => path;

    [GeneratedRegex("^```yaml\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ExamplePattern();

    [GeneratedRegex("^[^:]*:[0-9]+:[0-9]+: ")]
    private static partial Regex PlacePattern();
}
