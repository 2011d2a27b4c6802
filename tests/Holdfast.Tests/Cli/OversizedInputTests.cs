using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

/// <summary>A large file in the place of a small one is refused with its limit, and is not read to its end.</summary>
public sealed class OversizedInputTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData("image", "a line is longer than 1 MiB", "apply", "image")]
    [InlineData("image", "limit 16 MiB", "recover", "--from", "one", "--passphrase-file", "image")]
    [InlineData("state/switches", "limit 16 MiB", "pause", "backup")]
    [InlineData("state/archived-copies.json", "limit 16 MiB", "ls", "one:.")]
    public async Task A_file_of_four_gigabytes_is_refused(string name, string limit, params string[] command)
    {
        _stage.Write("data/a", "content");
        await _stage.RunAsync(ExitCode.Done, "run");
        using (var file = File.Create(_stage.Place(name)))
            file.SetLength(4L << 30);

        var told = await _stage.RunAsync(null, command);

        Assert.Contains(_stage.Place(name), told, StringComparison.Ordinal);
        Assert.Contains(limit, told, StringComparison.Ordinal);
    }
}
