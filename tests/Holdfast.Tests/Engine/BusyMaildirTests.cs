using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine;

/// <summary>A mail that is read during a backup gets another name.</summary>
[Trait("row", "L13")]
public sealed class BusyMaildirTests
{
    [Fact]
    public async Task A_new_mail_that_is_renamed_after_the_scan_is_saved_once()
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "mail/cur/\nmail/new/saved = 1");
        await SaveAsync(() => { });
        File.WriteAllText($"{lab.Root}/source/mail/new/today", "the second");

        await SaveAsync(Read);

        Assert.Equal(["today:2,S"], Directory.GetFiles($"{lab.Root}/destination/mail/cur").Select(Path.GetFileName));

        void Read()
        {
            foreach (var mail in Directory.GetFiles($"{lab.Root}/source/mail/new"))
                File.Move(mail, $"{lab.Root}/source/mail/cur/{Path.GetFileName(mail)}:2,S");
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
