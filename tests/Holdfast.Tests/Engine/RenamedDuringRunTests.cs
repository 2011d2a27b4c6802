using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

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
        await SaveAsync(() => { });
        File.WriteAllText($"{source}/{from}/today", "the second");
        File.SetLastWriteTimeUtc($"{source}/{from}/today", lab.Time.GetUtcNow().UtcDateTime.AddSeconds(-age));

        await SaveAsync(Rename);

        Assert.Equal(["today:2,S"], Directory.GetFiles($"{destination}/{to}").Select(Path.GetFileName));

        void Rename()
        {
            Directory.CreateDirectory($"{source}/{to}");
            foreach (var file in Directory.GetFiles($"{source}/{from}"))
                File.Move(file, $"{source}/{to}/{Path.GetFileName(file)}:2,S");
        }

        async Task SaveAsync(Action afterScan)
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
}
