using System.Text.RegularExpressions;
using Holdfast.Contracts;
using Holdfast.Tests.Architecture;

namespace Holdfast.Tests.Cli;

/// <summary>The commands in the table of <c>docs/guides/restore.md</c> do what the table says. Only the directory <c>/srv/photos</c> is another one here.</summary>
[Trait("row", "L13")]
public sealed partial class RestoreGuideTests : IDisposable
{
    private const string Photos = "/srv/photos";
    private const int Today = 22;
    private static readonly DateTimeOffset FirstDay = new(2026, 11, 15, 12, 0, 0, TimeSpan.Zero);
    private readonly BackupFixture _stage = new("", FirstDay);

    public void Dispose() => _stage.Dispose();

    /// <summary>The files that each command restores, with the day whose content they get; none for commands that only show something.</summary>
    public static TheoryData<string, string> Commands => new()
    {
        { "holdfast restore /srv/photos/sub/b.txt", "data/sub/b.txt=22" },
        { "holdfast restore /srv/photos/sub --at last", "data/sub/b.txt=22" },
        { "holdfast restore /srv/photos/sub/b.txt --at yesterday --force", "data/sub/b.txt=21" },
        { "holdfast restore /srv/photos/sub --at yesterday --exact", "data/sub/b.txt=21" },
        { "holdfast restore /srv/photos --at last", "data/sub/b.txt=22" },
        { "holdfast restore --backup /mnt/disk --to ./back", "back/sub/b.txt=22" },
        { "holdfast versions /srv/photos/sub/b.txt", "" },
        { "holdfast ls /srv/photos --deleted", "" },
        { "holdfast ls /srv/photos --at 7d", "" },
        { "holdfast undo RUN", "aws/docs/a.odt=21" },
        { "holdfast restore aws:docs --to ./back", "back/docs/a.odt=22" },
        { "holdfast restore aws:docs --at 2026-11-20T18:00 --to ./back", "back/docs/a.odt=20" },
        { "holdfast restore aws:. --at last --to ./back", "back/docs/a.odt=22" },
        { "holdfast restore aws:docs/a.odt --to lab", "lab/a.odt=22" },
        { "holdfast restore aws:docs/a.odt", "aws/docs/a.odt=21" },
    };

    [Fact]
    public void Each_command_of_the_table_is_tried() =>
        Assert.Equal(Commands.Select(row => row.Data.Item1), Row().Matches(File.ReadAllText(Path.Combine(SourceModel.Root, "docs", "guides", "restore.md"))).Select(row => row.Groups[1].Value));

    [Theory]
    [MemberData(nameof(Commands))]
    [Trait("lane", "slow")]
    public async Task A_command_of_the_table_does_what_it_says(string command, string restored)
    {
        foreach (var store in new[] { "office", "aws", "lab" }) Directory.CreateDirectory(_stage.Place(store));
        File.WriteAllText(_stage.Place("holdfast.yaml"), """
            timezone: UTC
            stores:
              photos: { kind: local, path: data }
              office: { kind: local, path: office }
              disk: { kind: local, path: one }
              aws: { kind: local, path: aws }
              lab: { kind: local, path: lab }
            jobs:
              photos: { kind: backup, from: photos, to: [disk] }
              office: { kind: backup, from: office, to: [aws] }
            """);
        var run = "";
        for (var day = FirstDay.Day; day <= Today; day++)
        {
            foreach (var file in new[] { "data/sub/b.txt", "office/docs/a.odt" }) _stage.Write(file, Content(day));
            if (day < 17) _stage.Write("data/early.txt", "until the 16th");
            else File.Delete(_stage.Place("data", "early.txt"));
            run = BackupFixture.Rows(await _stage.RunAsync(ExitCode.Done, "run", "--json")).Single(row => row.TryGetProperty("job", out var job) && job.GetString() == "office").GetProperty("id").GetString()!;
            _stage.Time.Advance(day < Today ? TimeSpan.FromDays(1) : TimeSpan.FromHours(1));
        }
        // Without --force, the file of the table is lost.
        if (restored.StartsWith("data/", StringComparison.Ordinal) && !command.Contains("--force", StringComparison.Ordinal)) File.Delete(_stage.Place("data", "sub", "b.txt"));

        var told = await _stage.RunAsync(ExitCode.Done, [.. command.Split(' ')[1..].Select(word => word == "RUN" ? run : word == "/mnt/disk" ? _stage.Place("one") : word.Replace(Photos, _stage.Place("data"), StringComparison.Ordinal))]);

        if (restored.Split('=') is [var place, var expected]) Assert.Equal(Content(int.Parse(expected, null)), _stage.Read(place));
        else Assert.Contains(command.Contains("versions", StringComparison.Ordinal) ? "b.txt" : "early.txt", told, StringComparison.Ordinal);
    }

    private static string Content(int day) => $"content of the {day}th, {new string('x', day)}";

    [GeneratedRegex(@"^\| [^|]+ \| `(holdfast [^`]+)` \|$", RegexOptions.Multiline)]
    private static partial Regex Row();
}
