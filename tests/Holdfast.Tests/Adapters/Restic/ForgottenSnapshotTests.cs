using Holdfast.Adapters.Files;
using Holdfast.Daemon;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Monitoring;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>restic removes snapshots while the daemon has no change to save.</summary>
public sealed class ForgottenSnapshotTests : IDisposable
{
    private readonly RepositoryFixture _repository = new();

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_is_asked_for_once_if_the_snapshot_was_that_of_a_job(bool isOfJob)
    {
        _repository.Stage.Write("data/f", "saved");
        _repository.Stage.Write("two/g", "of restic");
        await _repository.ResticAsync("init");
        await _repository.ResticAsync("backup", _repository.Place("two"));
        var ofRestic = _repository.Files("snapshots");
        await _repository.RunAsync("run");
        var sources = new ConfigSources
        {
            File = _repository.Place("holdfast.yaml"),
            StateDirectory = _repository.Place("state"),
            Paths = new SystemPathResolver(),
        };
        var (config, time, asked) = (ConfigLoader.Load(sources).Required, TimeProvider.System, new List<string>());
        await using var process = HoldfastProcess.Open(config, writes: true, null, Log.Silent, time, new Random(1));
        var services = process.Services;
        var monitor = new StoreMonitor(
            config,
            services.State,
            services.OpenAsync,
            services.UnavailableStores,
            services.Events,
            asked.Add,
            time
        );
        await monitor.LookAsync(TestContext.Current.CancellationToken);

        File.Delete((isOfJob ? _repository.Files("snapshots").Except(ofRestic) : ofRestic).Single());
        for (var look = 0; look < 2; look++)
            await monitor.LookAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isOfJob ? ["one"] : [], asked);
    }
}
