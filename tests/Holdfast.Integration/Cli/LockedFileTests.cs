using Holdfast.State;

namespace Holdfast.Integration.Cli;

public sealed class LockedFileTests : IDisposable
{
    private readonly CliFixture _lab = new();

    public void Dispose() => _lab.Dispose();

    [Fact]
    public async Task A_file_that_another_process_has_locked_is_read()
    {
        var key = Path.Combine(_lab.Directory, "key");
        (await _lab.RunAsync("key", "create", key)).Ended(0);
        await using var file = File.OpenRead(key);
        Assert.True(FileLock.TryAcquire(file));

        (await _lab.RunAsync("key", "show-recovery", key)).Ended(0);
    }
}
