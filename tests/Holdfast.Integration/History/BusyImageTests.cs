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
        var content = await PrepareAsync(lab, "image");
        (await RunWhileWritingAsync(lab, "image", content)).Ended(1);

        var torn = (await lab.RunAsync("restore", "--backup", "copy", "--to", "./torn")).Ended(1);
        (await lab.RunAsync("run")).Ended(0);
        (await lab.RunAsync("restore", "--backup", "copy", "--to", "./whole")).Ended(0);

        Assert.Contains("may be inconsistent", torn.Output + torn.Error, StringComparison.Ordinal);
        var restored = await File.ReadAllBytesAsync($"{lab.Directory}/torn/image", cancellation);
        Assert.True(content.AsSpan().SequenceEqual(restored));
    }

    [Fact]
    public async Task The_journal_of_systemd_fails_neither_the_backup_nor_the_restore()
    {
        const string Journal = "log/journal/machine/system.journal";
        using var lab = new CliFixture();
        var content = await PrepareAsync(lab, Journal);

        (await RunWhileWritingAsync(lab, Journal, content)).Ended(0);
        (await lab.RunAsync("restore", "--backup", "copy", "--to", "./back")).Ended(0);

        Assert.True(content.AsSpan().SequenceEqual(File.ReadAllBytes($"{lab.Directory}/back/{Journal}")));
    }

    private static async Task<byte[]> PrepareAsync(CliFixture lab, string file)
    {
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
        Directory.CreateDirectory(Path.GetDirectoryName(lab.Source(file))!);
        await File.WriteAllBytesAsync(lab.Source(file), content, cancellation);
        return content;
    }

    private static async Task<Answer> RunWhileWritingAsync(CliFixture lab, string file, byte[] content)
    {
        using var handle = File.OpenHandle(lab.Source(file), access: FileAccess.Write, share: FileShare.ReadWrite);
        var run = lab.RunAsync("run");
        while (!run.IsCompleted)
            RandomAccess.Write(handle, content.AsSpan(0, 1), 0);
        return await run;
    }
}
