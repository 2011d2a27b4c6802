using System.Diagnostics;
using Holdfast.Integration.Hostile;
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

    [Fact]
    public async Task A_file_under_a_write_lease_is_copied_once_the_holder_has_given_it_up()
    {
        const string Python = "/usr/bin/python3";
        const string Hold = """
            import fcntl, os, signal, sys
            def give_up(*_):
                os.pwrite(file, b"flushed", 0)
                fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_UNLCK)
            signal.signal(signal.SIGIO, give_up)
            file = os.open(sys.argv[1], os.O_RDWR)
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            print("held", flush=True)
            sys.stdin.read()
            """;
        Assert.SkipUnless(File.Exists(Python), "python3 is not installed");
        await File.WriteAllTextAsync(_lab.Source("plan.dwg"), "cached", TestContext.Current.CancellationToken);
        using var holder = Process.Start(Shell.Info(Python, ["-c", Hold, _lab.Source("plan.dwg")]))!;
        Assert.Equal("held", await holder.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));

        var answer = await _lab.RunAsync("run", "mirror");
        holder.StandardInput.Close();

        answer.Ended(0);
        Assert.Equal(
            "flushed",
            await File.ReadAllTextAsync(_lab.Copy("plan.dwg"), TestContext.Current.CancellationToken)
        );
    }
}
