using Holdfast.Engine.Model;
using Holdfast.Tests.Adapters.Files;

namespace Holdfast.Tests.Engine;

/// <summary>A copy whose new content is held back loses the access that its source has revoked.</summary>
[Trait("row", "N6")]
public sealed class StaleCopyTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("u::rw,u:1001:r,g::-,o::-", "u::rw,g::-,o::-", "user:1001:r-- group::--- mask::--- other::---")]
    [InlineData(
        "u::rw,u:1001:r,g::-,o::-",
        "u::rw,u:1001:r,g::r,o::-",
        "user:1001:r-- group::--- mask::r-- other::---"
    )]
    [InlineData("u::rw,g::r,o::r", "u::rw,u:1001:-,g::r,o::r", "group::--- other::---")]
    [InlineData("u::rw,g::r,o::r", "u::rw,g::rw,o::-", "group::r-- other::---")]
    public async Task A_copy_that_is_not_replaced_loses_access_and_gains_none(string before, string after, string left)
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "f = x");
        var (source, copy) = ($"{lab.Root}/source/f", $"{lab.Root}/destination/f");
        Tools.Run("setfacl", "--set", before, source);
        await lab.RunAsync();
        await File.AppendAllTextAsync(source, "more than the limit", Cancellation);
        Tools.Run("setfacl", "--set", after, source);

        await lab.RunAsync(new MirrorRules { MaxSize = 5 });

        Assert.Equal($"user::rw- {left}", AclText.Of(copy));
        Assert.Equal(RunState.Succeeded, (await lab.RunAsync()).State);
        Assert.Equal(AclText.Of(source), AclText.Of(copy));
    }

    [Fact]
    public async Task A_copy_is_closed_while_its_replacement_waits_and_the_approval_still_applies()
    {
        await using var lab = new EngineFixture(local: true);
        await lab.BuildAsync(lab.Source, "f mode=644 = x\ng mode=644 = y");
        await lab.RunAsync();
        foreach (var source in Directory.GetFiles($"{lab.Root}/source"))
        {
            await File.WriteAllTextAsync(source, "new content", Cancellation);
            Tools.Run("chmod", "600", source);
        }

        var waiting = await lab.RunAsync(guards: new GuardRules { MaxOverwrite = new MassLimit(null, 1) });

        Assert.Equal(RunState.Refused, waiting.State);
        Assert.Equal("user::rw- group::--- other::---", AclText.Of($"{lab.Root}/destination/f"));
        var applied = await lab.Engine.ApplyPlanAsync(lab.Request() with { Run = waiting }, Cancellation);
        Assert.Equal(RunState.Succeeded, applied.State);
        Assert.Equal("new content", await File.ReadAllTextAsync($"{lab.Root}/destination/f", Cancellation));
    }

    [Fact]
    public async Task A_copy_is_closed_when_its_new_content_has_no_room()
    {
        await using var lab = new EngineFixture(room: 100_000);
        await lab.BuildAsync(lab.Source, "f mode=644 = x");
        var guards = new GuardRules { MaxOverwrite = MassLimit.None };
        await lab.RunAsync(guards: guards);
        var path = TreePath.From("f");
        await lab.Source.DeleteAsync((await lab.Source.StatAsync(path, Cancellation))!, Cancellation);
        await lab.BuildAsync(lab.Source, $"f mode=600 = {new string('x', 200_000)}");

        Assert.Equal(RunState.Partial, (await lab.RunAsync(guards: guards)).State);

        var copy = (await lab.Destination.StatAsync(path, Cancellation))!;
        Assert.Equal(Modes.O600, copy.Mode);
    }
}
