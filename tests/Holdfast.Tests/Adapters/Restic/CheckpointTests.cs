using Holdfast.Adapters.Restic.Format;
using Holdfast.Cli;
using Holdfast.Cli.Host;
using Holdfast.Contracts;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A first backup can be restored before it has ended.</summary>
[Trait("lane", "slow")]
public sealed class CheckpointTests : IDisposable
{
    // More than three packs, of which only two are written at a time.
    private const int Files = 80;
    private readonly RepositoryFixture _lab = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _lab.Dispose();
        _stop.Dispose();
    }

    [Fact]
    public async Task A_cancelled_first_backup_gives_back_what_it_has_saved_and_is_continued()
    {
        await SaveAsync(_stop.Cancel);

        Assert.Contains(
            "incomplete",
            Assert.Single(await _lab.ListByResticAsync()).GetRawText(),
            StringComparison.Ordinal
        );
        await _lab.ResticAsync("restore", "latest", "--target", _lab.Place("early"));
        var saved = Directory.GetFiles(_lab.Place($"early{_lab.Place("data")}"));
        Assert.InRange(saved.Length, 1, Files - 1);
        Assert.All(saved, file =>
            Assert.True(
                File.ReadAllBytes(file).SequenceEqual(File.ReadAllBytes(_lab.Place($"data/{Path.GetFileName(file)}")))
            )
        );
        await _lab.RunAsync("run");
        await _lab.AssertSavedAsync();
    }

    [Fact]
    public async Task A_cancelled_first_backup_does_not_displace_what_restic_has_saved_of_a_part()
    {
        _lab.Stage.Write("data/part/file", "saved");
        _lab.Create();
        await _lab.ResticAsync("backup", _lab.Place("data/part"));

        await SaveAsync(_stop.Cancel);

        Assert.Single(await _lab.ListByResticAsync());
    }

    [Fact]
    public async Task A_cancelled_later_backup_leaves_no_snapshot()
    {
        _lab.Stage.Write("data/first", "saved");
        await _lab.RunAsync("run");

        await SaveAsync(_stop.Cancel);

        Assert.DoesNotContain(
            "incomplete",
            Assert.Single(await _lab.ListByResticAsync()).GetRawText(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_end_of_a_long_first_backup_replaces_its_checkpoint()
    {
        Assert.Equal(ExitCode.Done, await SaveAsync(() => { }));

        var snapshot = SnapshotFile.Read(
            default,
            _lab.Key.OpenFile(File.ReadAllBytes(Assert.Single(_lab.Files("snapshots"))))
        );
        Assert.Equal([SnapshotFile.OwnTag], snapshot.Tags);
        Assert.True(snapshot.Own is { Revision: > 0, LacksFiles: false });
        await _lab.AssertSavedAsync();
    }

    [Fact]
    public async Task A_replaced_checkpoint_is_no_reason_to_prune()
    {
        _lab.Create();
        var id = _lab.Add("data", [1, 2, 3]);
        var stray = Assert.Single(_lab.Files("data"));
        File.SetLastWriteTimeUtc(stray, DateTime.UtcNow.AddDays(-30));

        Assert.Equal(ExitCode.Done, await SaveAsync(() => { }));

        Assert.Contains(_lab.Files("data"), file => Path.GetFileName(file) == id.ToString());
    }

    private async Task<ExitCode> SaveAsync(Action afterFirstPack)
    {
        for (var i = 0; i < Files; i++)
            _lab.WriteNoise($"photo{i}", 1 << 20);
        _lab.Stage.Time.Advance(TimeSpan.FromSeconds(1));
        var context = new CommandContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = TextReader.Null,
            Environment = new Dictionary<string, string> { ["HOME"] = _lab.Place("") },
            WorkingDirectory = _lab.Place(""),
            Time = new SlowLine(_lab.Stage.Time.GetUtcNow(), _lab.Place("one/data"), afterFirstPack),
        };
        return (ExitCode)
            await Application.RunAsync(
                ["--config", _lab.Place("holdfast.yaml"), "--state", _lab.Place("state"), "run"],
                context,
                _stop.Token
            );
    }

    // Each large pack takes two minutes.
    private sealed class SlowLine(DateTimeOffset now, string data, Action afterFirstPack) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;

        public override long GetTimestamp()
        {
            var packs = Directory.Exists(data)
                ? new DirectoryInfo(data)
                    .EnumerateFiles("*", SearchOption.AllDirectories)
                    .Count(file => file is { Name.Length: 64, Length: > 1 << 20 })
                : 0;
            if (packs > 0)
                afterFirstPack();
            return base.GetTimestamp() + (packs * 120 * TimestampFrequency);
        }
    }
}
