using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Engine;

/// <summary>Files get other names between the scan and their copy.</summary>
[Trait("row", "L13")]
public sealed class RenamedDuringRunTests
{
    [Theory]
    [InlineData("mail/new", "mail/cur", 0)]
    [InlineData("drafts", "done/2026", 3600)]
    public async Task An_unsaved_file_is_saved_under_its_new_name(string from, string to, int age)
    {
        await using var lab = new EngineFixture(local: true);
        var (source, destination) = ($"{lab.Root}/source", $"{lab.Root}/destination");
        await lab.BuildAsync(lab.Source, $"mail/cur/\n{from}/saved = 1");
        await SaveAsync(lab, () => { });
        File.WriteAllText($"{source}/{from}/today", "the second");
        File.SetLastWriteTimeUtc($"{source}/{from}/today", lab.Time.GetUtcNow().UtcDateTime.AddSeconds(-age));

        await SaveAsync(lab, Rename);

        Assert.Equal(["today:2,S"], Directory.GetFiles($"{destination}/{to}").Select(Path.GetFileName));

        void Rename()
        {
            Directory.CreateDirectory($"{source}/{to}");
            foreach (var file in Directory.GetFiles($"{source}/{from}"))
                File.Move(file, $"{source}/{to}/{Path.GetFileName(file)}:2,S");
        }
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(65 << 20, false)]
    [InlineData(10, true)]
    public async Task New_files_of_a_renamed_directory_are_saved_whatever_they_are(int size, bool hasLink)
    {
        await using var lab = new EngineFixture(local: true);
        var (source, destination) = ($"{lab.Root}/source", $"{lab.Root}/destination");
        await lab.BuildAsync(lab.Source, "project/saved = 1");
        await SaveAsync(lab, () => { });
        using (var file = File.Create($"{source}/project/new"))
            file.SetLength(size);
        if (hasLink)
            Posix.Link(Posix.Join($"{source}/project/new", default), Posix.Join($"{lab.Root}/outside", default));

        await SaveAsync(lab, () => Directory.Move($"{source}/project", $"{source}/moved"));

        Assert.Equal(size, new FileInfo($"{destination}/moved/new").Length);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_whose_name_another_one_has_taken_is_saved_under_its_new_name(bool wasSaved)
    {
        await using var lab = new EngineFixture(local: true);
        var (log, copy) = ($"{lab.Root}/source/log/app", $"{lab.Root}/destination/log/app");
        await lab.BuildAsync(lab.Source, wasSaved ? "log/app = monday" : "log/");
        await SaveAsync(lab, () => { });
        File.WriteAllText(log, "monday and tuesday");
        File.SetLastWriteTimeUtc(log, lab.Time.GetUtcNow().UtcDateTime.AddHours(-1));

        await SaveAsync(lab, Rotate);

        Assert.Equal(("wednesday", "monday and tuesday"), (File.ReadAllText(copy), File.ReadAllText($"{copy}.1")));

        void Rotate()
        {
            File.Move(log, $"{log}.1");
            File.WriteAllText(log, "wednesday");
        }
    }

    private static async Task SaveAsync(EngineFixture lab, Action afterScan)
    {
        var request = lab.Request(new MirrorRules { IsBackup = true }) with
        {
            KeepsVersions = true,
            FindRestore = (_, _) =>
            {
                afterScan();
                return Task.FromResult<Refusal?>(null);
            },
        };
        var run = await lab.Engine.RunAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(RunState.Succeeded, run.State);
    }
}
