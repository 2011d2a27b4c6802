using System.Security.Cryptography;
using Holdfast.Integration.Cli;

namespace Holdfast.Integration.History;

/// <summary>The image of a running machine, which changes during each reading.</summary>
[Trait("lane", "slow")]
[Trait("row", "L13")]
public sealed class BusyImageTests
{
    [Fact]
    public async Task It_is_saved_and_comes_back_with_a_warning_until_it_was_quiet()
    {
        using var lab = new CliFixture();
        var cancellation = TestContext.Current.CancellationToken;
        await File.WriteAllTextAsync(
            lab.ConfigFile,
            """
            stores: { lab: { kind: local, path: lab }, copy: { kind: local, path: copy } }
            jobs: { backup: { kind: backup, from: lab, to: copy } }
            """,
            cancellation
        );
        var content = RandomNumberGenerator.GetBytes(128 << 20);
        await File.WriteAllBytesAsync(lab.Source("image"), content, cancellation);
        using (var image = File.OpenHandle(lab.Source("image"), access: FileAccess.Write, share: FileShare.ReadWrite))
        {
            var run = lab.RunAsync("run");
            while (!run.IsCompleted)
                RandomAccess.Write(image, content.AsSpan(0, 1), 0);
            (await run).Ended(1);
        }

        var torn = (await lab.RunAsync("restore", "--backup", "copy", "--to", "./torn")).Ended(1);
        (await lab.RunAsync("run")).Ended(0);
        (await lab.RunAsync("restore", "--backup", "copy", "--to", "./whole")).Ended(0);

        Assert.Contains("may be inconsistent", torn.Output + torn.Error, StringComparison.Ordinal);
        var restored = await File.ReadAllBytesAsync($"{lab.Directory}/torn/image", cancellation);
        Assert.True(content.AsSpan().SequenceEqual(restored));
    }
}
