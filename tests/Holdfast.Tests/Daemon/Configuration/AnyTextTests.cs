using FsCheck;
using FsCheck.Fluent;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Configuration;

[Trait("lane", "slow")]
public sealed class AnyTextTests
{
    // Pieces that lead a parser astray sooner than letters do.
    private static readonly string[] Pieces =
    [
        "stores:", "jobs:", "a", "kind", ": ", "local", "mirror", "{", "}", "[", "]", "\n", "  ", "- ", "'", "\"", "&x ", "*x", "<<", "!!int ", "!", "%YAML 1.9\n", "---\n", "...\n",
        "|\n", ">-\n", "#", "?", ",", "\t", "\\u", "\\UFFFFFFFF", "\\x", "\uD800", "\0", "\u0085", "\uFEFF", "every", "5m", "9999999999999999999", "to", "path", "/a", "trash", "filters", "- - a[",
    ];

    [Fact]
    public void No_text_crashes_the_reader()
    {
        var texts = Gen.OneOf(
            ArbMap.Default.GeneratorFor<string>().Select(text => text ?? ""),
            Gen.Elements(Pieces).ListOf().Select(parts => string.Concat(parts)),
            Gen.Elements(Pieces).ListOf().Select(parts => "stores:\n  a: {kind: local, path: /a}\njobs:\n  m: " + string.Concat(parts)));
        Prop.ForAll(texts.ToArbitrary(), Survives).Check(TestRandom.Try(Lanes.Cases(500, inLongTests: 30_000)).WithEndSize(40));
    }

    [Fact]
    public void No_mangled_configuration_crashes_the_reader()
    {
        var texts = from at in Gen.Choose(0, Reading.Short.Length - 1)
                    from length in Gen.Choose(0, 5)
                    from piece in Gen.Elements(Pieces)
                    select Reading.Short[..at] + piece + Reading.Short[Math.Min(Reading.Short.Length, at + length)..];
        Prop.ForAll(texts.ToArbitrary(), Survives).Check(TestRandom.Try(3000));
    }

    // Values that contradict the defaults: with one of a pair broken, the other one is compared with something.
    [Fact]
    public void No_setting_that_cannot_be_read_crashes_the_reader()
    {
        const string Text = """
            stores:
              a: { kind: local, path: /a, share: a }
              b: { kind: s3, bucket: b, region: eu-west-1, encrypt: { key: "file:/k" } }
              c: { kind: google-drive, client: "file:/c", shared-with-me: yes }
              d: { kind: sftp, host: d, path: /d }
            environments:
              docker: { kind: docker }
              portal: { kind: ai-lab, tracking: t.json }
            jobs:
              backup: { kind: backup, from: a, to: b, min-size: 1M, max-size: 2M, min-age: 1d, max-age: 2d }
              drill: { kind: restore-drill, store: b }
              orphans: { kind: orphans, store: a, alive: docker, to: b, auto-clean: yes, grace: 1d, notify-before: 1d }
              permissions: { kind: permissions, store: a, owner: "1:2" }
              self: { kind: self-backup, to: d, passphrase: "env:P" }
              tracking: { kind: tracking, platform: portal }
              verify: { kind: verify, from: a, to: b }
            notifications: { channels: { root: { kind: email, to: root, host: localhost } } }
            hooks: { one: { on: before, command: [/bin/true], required: yes } }
            datasets: { store: a, anonymous: yes }
            """;
        var fields = Reading.Good(Text).Settings.Fields(Origin.Default).Where(entry => entry.Field.Shape is ScalarShape or ListShape).Select(entry => entry.Path).ToArray();
        Assert.Contains("jobs.orphans.notify-before", fields);
        foreach (var path in fields)
        {
            var result = ConfigLoader.Load(Reading.Sources(Text) with { Flags = new Dictionary<string, string> { [path] = "\u0001" } });
            Assert.Equal(result.Config is null, result.Errors.Count > 0);
        }
    }

    [Theory]
    [InlineData("[")]
    [InlineData("{a: ")]
    [InlineData("- ")]
    [InlineData("? ")]
    public void Deep_nesting_is_an_error(string opening) =>
        Assert.NotEmpty(Reading.Load(string.Concat(Enumerable.Repeat(opening, 100_000))).Errors);

    [Fact]
    public void Aliases_that_multiply_are_an_error()
    {
        var text = "x-0: &m0 { a: 1 }\n" + string.Concat(Enumerable.Range(1, 12).Select(i => $"x-{i}: &m{i} {{ <<: [{string.Join(", ", Enumerable.Repeat($"*m{i - 1}", 10))}] }}\n"));
        Assert.Contains(Reading.Load(text).Errors, error => error.Advice!.Contains("values", StringComparison.Ordinal));
    }

    private static bool Survives(string text)
    {
        var result = Reading.Load(text);
        return (result.Config is null) == (result.Errors.Count > 0) && result.Errors.All(error => !error.ToString().Contains('\n', StringComparison.Ordinal));
    }
}
