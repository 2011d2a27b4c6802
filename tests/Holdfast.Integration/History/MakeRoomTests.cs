using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;
using Holdfast.TestKit;

namespace Holdfast.Integration.History;

/// <summary>Room is made on request on a small disk with four dumps of 1 MB: as far as needed, and never in vain.</summary>
[Trait("lane", "slow")]
[Trait("row", "N21")]
public sealed class MakeRoomTests : IDisposable
{
    private const string Repository = ", format: restic, password: a password that is long enough to need no slow key";
    private readonly CliFixture _lab = new();
    private bool _isMounted;

    public void Dispose()
    {
        if (_isMounted)
            Shell.Run("umount \"$1\"", _lab.Copy(""));
        _lab.Dispose();
    }

    [Theory]
    [InlineData("")]
    [InlineData(Repository)]
    public async Task A_dump_that_has_grown_costs_only_what_it_needs(string format)
    {
        await FillAsync(format);

        Dump(6_000_000);
        (await _lab.RunAsync("run", "--make-room")).Ended(1);
        Assert.Equal([1, 2, 3, 4], await RestorableAsync());

        Dump(1_900_000);
        Assert.Contains("--make-room", (await _lab.RunAsync("run")).Ended(1).Error, StringComparison.Ordinal);
        var planned = (await _lab.RunAsync("run", "--make-room", "-n")).Output;
        var made = (await _lab.RunAsync("run", "--make-room")).Ended(0);

        Assert.Contains("would delete 2 earlier", planned, StringComparison.Ordinal);
        Assert.Contains("deleted 2 earlier", made.Output, StringComparison.Ordinal);
        Assert.Equal([3, 4], await RestorableAsync());
        (await _lab.RunAsync("verify", "--read")).Ended(0);
        (await _lab.RunAsync("restore", "copy:db.sql", "--to", $"{_lab.Directory}/back")).Ended(0);
        Assert.Equal(File.ReadAllBytes(_lab.Source("dump")), File.ReadAllBytes($"{_lab.Directory}/back/db.sql"));
    }

    [Fact]
    public async Task A_pinned_snapshot_of_a_repository_stays()
    {
        await FillAsync(Repository);
        (await _lab.RunAsync("pin", "copy", "1")).Ended(0);

        Dump(1_900_000);
        (await _lab.RunAsync("run", "--make-room")).Ended(0);

        Assert.Equal([1, 4], await RestorableAsync());
    }

    [Fact]
    public async Task In_a_repository_a_dump_needs_only_its_compressed_size()
    {
        await FillAsync(Repository);

        Dump(900_000);
        Shell.Run("yes | head -c 9000000 >> \"$1\"", _lab.Source("dump"));
        (await _lab.RunAsync("run", "--make-room")).Ended(0);

        Assert.Equal([2, 3, 4], await RestorableAsync());
    }

    [Theory]
    [InlineData(50_000)]
    [InlineData(0)]
    public async Task A_repository_also_gets_back_the_room_that_it_needs_for_pruning(int free)
    {
        await FillAsync(Repository);
        Shell.Run(
            $"head -c $(($(df -B1 --output=avail \"$1\" | tail -1) - {free})) /dev/zero > \"$1/other\"",
            _lab.Copy("")
        );

        Dump(950_000);
        (await _lab.RunAsync("run", "--make-room")).Ended(0);

        Assert.Equal([3, 4], await RestorableAsync());
    }

    [Fact]
    public async Task A_file_that_does_not_fit_into_a_repository_keeps_no_others_out()
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: local, path: {{_lab.Source("")}} }
              copy: { kind: local, path: copy{{Repository}} }
            jobs:
              backup: { kind: backup, from: lab, to: copy, retries: 1 }
            """
        );
        Shell.Run("mount -t tmpfs -o size=24m disk \"$1\"", _lab.Copy(""));
        _isMounted = true;
        Dump(40_000_000);
        Shell.Run("head -c 9000000 /dev/urandom > \"$1\"", _lab.Source("thesis"));
        Shell.Run("touch -d '1 hour ago' \"$1\" \"$2\"", _lab.Source("dump"), _lab.Source("thesis"));

        (await _lab.RunAsync("run")).Ended(1);
        Assert.Contains("for 1 file with 40", (await _lab.RunAsync("run")).Ended(1).Output, StringComparison.Ordinal);

        (await _lab.RunAsync("restore", "copy:thesis", "--to", $"{_lab.Directory}/back")).Ended(0);
        Assert.Equal(File.ReadAllBytes(_lab.Source("thesis")), File.ReadAllBytes($"{_lab.Directory}/back/thesis"));
        Dump(1000);
        // Together with its earlier state it would not fit.
        Shell.Run(
            "head -c 6000000 /dev/urandom > \"$1\"; cat \"$2\" >> \"$1\"",
            _lab.Source("longer"),
            _lab.Source("thesis")
        );
        (await _lab.RunAsync("run")).Ended(0);
    }

    private async Task FillAsync(string format)
    {
        Assert.SkipUnless(Posix.IsRoot, "needs root, to mount a small disk");
        File.WriteAllText(
            _lab.ConfigFile,
            $$"""
            stores:
              lab: { kind: command, command: [/bin/cat, {{_lab.Source("dump")}}], file: db.sql }
              copy: { kind: local, path: copy{{format}} }
            jobs:
              backup: { kind: backup, from: lab, to: copy, keep: { days: 30 }, retries: 1 }
            """
        );
        Shell.Run("mount -t tmpfs -o size=4800k disk \"$1\"", _lab.Copy(""));
        _isMounted = true;
        for (var run = 0; run < 4; run++)
        {
            Dump(1_000_000);
            (await _lab.RunAsync("run")).Ended(0);
        }
    }

    private void Dump(int size) => Shell.Run($"head -c {size} /dev/urandom > \"$1\"", _lab.Source("dump"));

    private async Task<List<int>> RestorableAsync() =>
        await Enumerable
            .Range(1, 4)
            .ToAsyncEnumerable()
            .Where(
                async (number, _) =>
                    await _lab.RunAsync(
                        "restore",
                        "copy:db.sql",
                        "--at",
                        $"{number}",
                        "--force",
                        "--to",
                        _lab.Source("old")
                    )
                        is { Code: 0 }
            )
            .ToListAsync(TestContext.Current.CancellationToken);
}
