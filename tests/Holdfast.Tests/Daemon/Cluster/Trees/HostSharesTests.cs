using Holdfast.Daemon.Cluster.Trees;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Trees;

/// <summary>Which hosts a node reads over SSH while the file that lists them changes.</summary>
[Trait("row", "C2")]
public sealed class HostSharesTests
{
    private const string One = "hosts:\n  a: { ssh_host: 192.0.2.1, ringrift_path: /srv/game, status: ready }\n";
    private const string Two = One + "  b: { ssh_host: 192.0.2.2, ringrift_path: /srv/game, status: ready }\n";
    private readonly TestTime _time = new();
    private readonly List<string> _log = [];
    private string _text = Two;
    private string[] _missing = [];
    private ClusterNode[]? _nodes;

    [Fact]
    public async Task Hosts_come_and_go_with_the_file_and_with_the_cluster()
    {
        var shares = new HostShares(new HostShareServices
        {
            Load = () => HostInventory.Parse("/srv/hosts.yaml", _text),
            Watch = store => new ShareWatch(store, false, Opener(store), "session", _time, Log),
            View = () => _nodes is null ? null : new ClusterState { Registry = new RegistryVersion(1, "a", 1), Nodes = _nodes },
            Changed = () => { },
            Time = _time,
            Log = Log,
        });
        // Who runs Holdfast is not known yet: it could be this very host.
        Assert.Empty(await AfterAsync(1));
        _nodes = [];
        Assert.Equal(["games.a", "games.b"], await AfterAsync(1));

        // A store on the same machine may be named otherwise.
        Assert.Equal(["192.0.2.1", "192.0.2.1", "other", null], new[] { "a", "192.0.2.1", "other", null }.Select(shares.MachineOf));

        // Whoever writes the file may not be done.
        _text = One;
        Assert.Equal(["games.a", "games.b"], await AfterAsync(1));
        Assert.Equal(["games.a"], await AfterAsync(1));
        _text = "hosts:\n\t- broken";
        Assert.Equal(["games.a"], await AfterAsync(3));
        Assert.Single(_log, line => line.Contains("cannot be used", StringComparison.Ordinal));
        _text = Two;
        Assert.Equal(["games.a", "games.b"], await AfterAsync(2));

        // One runs Holdfast now, the other one is reached by nobody and known by its name.
        _nodes = [new ClusterNode { Id = "1", Name = "box", Role = NodeRole.Source, Addresses = ["192.0.2.2:7443"] }];
        Assert.Equal(["games.a"], await AfterAsync(1));
        _nodes = [.. _nodes, new ClusterNode { Id = "2", Name = "A", Role = NodeRole.Ephemeral }];
        Assert.Empty(await AfterAsync(1));

        await shares.EndAsync();

        async Task<IEnumerable<string>> AfterAsync(int looks)
        {
            for (var i = 0; i < looks; i++) await shares.LookAsync();
            return shares.Shares.SelectMany(share => share.Trees).Select(tree => tree.Name).Order();
        }
    }

    [Theory]
    [InlineData("selfplay.a", false, "games.a")]
    [InlineData("selfplay.a", true, "games.a selfplay.a")]
    [InlineData("games.a selfplay.a", false, "games.a selfplay.a")]
    public async Task A_directory_that_a_host_never_had_is_not_shared_unless_it_has_none(string missing, bool hasCopy, string shared)
    {
        var watches = new List<ShareWatch>();
        _missing = missing.Split(' ');
        var shares = new HostShares(new HostShareServices
        {
            Load = () => HostInventory.Parse("/srv/hosts.yaml", One.Replace("status:", "role: selfplay, status:", StringComparison.Ordinal)),
            Watch = store =>
            {
                watches.Add(new ShareWatch(store, false, Opener(store), "session", _time, Log));
                return watches[^1];
            },
            View = () => new ClusterState { Registry = new RegistryVersion(1, "a", 1), Places = hasCopy ? [new("selfplay.a", "hub", "copies")] : [] },
            Changed = () => { },
            Time = _time,
            Log = Log,
        });
        await shares.LookAsync();
        await Task.WhenAll(watches.Select(watch => Assert.ThrowsAsync<StoreException>(async () => await watch.OpenAsync(TestContext.Current.CancellationToken))));

        await shares.LookAsync();

        Assert.Equal(shared, string.Join(' ', shares.Shares.Select(share => share.Name)));
        await shares.EndAsync();
    }

    private Log Log => new(_time, LogLevel.Debug, new Lines(_log));

    private StoreOpener Opener(StoreConfig store) => new(
        new HoldfastConfig { File = "/holdfast.yaml", StateDirectory = "/nowhere", Stores = [store], Jobs = [], TimeZone = TimeZoneInfo.Utc, LogKeep = TimeSpan.FromDays(1), Reports = new ReportsConfig("/nowhere", TimeSpan.FromDays(7)) }, _time)
    {
        Others = new Dictionary<string, Func<CancellationToken, ValueTask<IStore>>> { [store.Name] = _ => throw new StoreException(store.Name, default, StoreFault.Unavailable, "the host does not answer") { IsMissing = _missing.Contains(store.Name) } },
    };

    private sealed class Lines(List<string> log) : ILogSink
    {
        public void Write(LogRecord record)
        {
            lock (log) log.Add(record.Message);
        }
    }
}
