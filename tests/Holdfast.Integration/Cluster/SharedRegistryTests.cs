using System.Globalization;
using Holdfast.Engine.Cluster;
using Holdfast.State.Registry;
using Holdfast.TestKit.Cluster;

namespace Holdfast.Integration.Cluster;

/// <summary>A registry in PostgreSQL.</summary>
[Trait("row", "C1")]
public sealed class SharedRegistryTests(PostgresServer server) : RegistryContract, IClassFixture<PostgresServer>
{
    private static int _tests;
    private readonly HashSet<string> _databases = new(StringComparer.Ordinal);
    private readonly int _test = Interlocked.Increment(ref _tests);
    private string? _address;

    protected override bool IsShared => true;

    protected override async ValueTask<IRegistry> OpenAsync(TimeProvider time) => State.Registry.Registry.OpenShared(_address ??= await server.CreateAsync(Unique("registry")), time);

    internal override async ValueTask<IRegistryDatabase> OpenDatabaseAsync(string name)
    {
        if (!_databases.Contains(name))
        {
            await server.CreateAsync(Unique(name));
            _databases.Add(name);
        }
        return new SharedDatabase(RegistryAddress.Parse(server.Address(Unique(name))), TimeProvider.System);
    }

    internal override async ValueTask CopyDatabaseAsync(string from, string to)
    {
        await server.ExecuteAsync("postgres", $"DROP DATABASE IF EXISTS {Unique(to)} WITH (FORCE)");
        await server.ExecuteAsync("postgres", $"CREATE DATABASE {Unique(to)} TEMPLATE {Unique(from)}");
        _databases.Add(to);
    }

    // Takes two minutes with a server. The same rules are simulated with SQLite in every run.
    [Fact]
    [Trait("lane", "long")]
    public override Task Promises_hold_in_a_cluster_where_everything_happens() =>
        base.Promises_hold_in_a_cluster_where_everything_happens();

    [Fact]
    public async Task A_server_that_is_away_is_used_again_when_it_is_back()
    {
        var before = await Registry.ReadAsync(Cancellation);
        await server.StopAsync();
        var refused = await Assert.ThrowsAsync<RegistryException>(async () => await Registry.ReadAsync(Cancellation));
        Assert.Equal(RegistryRefusal.Unavailable, refused.Refusal);
        Assert.DoesNotContain("a:b@c", refused.ToString(), StringComparison.Ordinal);
        await server.StartAsync();
        Assert.Equal(before.Registry, (await Registry.ReadAsync(Cancellation)).Registry);
    }

    [Fact]
    public async Task A_registry_of_a_newer_release_is_refused()
    {
        await Registry.ReadAsync(Cancellation);
        await server.ExecuteAsync(_address!.Split('/', '?')[3], "UPDATE holdfast.schema_version SET version = 99");
        await ReopenAsync();
        var refused = await Assert.ThrowsAsync<RegistryException>(async () => await Registry.ReadAsync(Cancellation));
        Assert.Contains("schema version 99", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_coordinator_that_was_not_upgraded_stops_when_another_one_was()
    {
        await Registry.ReadAsync(Cancellation);
        await server.ExecuteAsync(_address!.Split('/', '?')[3], "UPDATE holdfast.schema_version SET version = 99");
        Time.Advance(TimeSpan.FromMinutes(1));
        var refused = await Assert.ThrowsAsync<RegistryException>(async () => await Registry.ReadAsync(Cancellation));
        Assert.Contains("Upgrade Holdfast on this coordinator", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_registry_of_the_first_schema_keeps_what_it_has()
    {
        var (name, address) = (Unique("old"), await server.CreateAsync(Unique("old")));
        await server.ExecuteAsync(name, "CREATE SCHEMA holdfast; CREATE TABLE holdfast.schema_version (id bigint PRIMARY KEY, version bigint NOT NULL); INSERT INTO holdfast.schema_version VALUES (1, 1)");
        await server.ExecuteAsync(name, $"SET search_path = holdfast; {string.Join(';', RegistryOfFirstSchema.Statements(RegistrySchema.ForPostgres))}");
        await using var registry = State.Registry.Registry.OpenShared(address, Time);
        await RegistryOfFirstSchema.CheckAsync(registry, Time, Cancellation);
    }

    [Fact]
    public async Task After_a_failover_the_server_that_takes_changes_is_used()
    {
        var name = Unique("failover");
        await server.CreateAsync(name);
        await using var earlier = new PostgresServer();
        await earlier.InitializeAsync();
        await earlier.CreateAsync(name);
        await earlier.StopAsync();
        await earlier.StartAsync(isStandby: true);

        await using var registry = State.Registry.Registry.OpenShared(server.Address(name, earlier), Time);

        Assert.NotNull((await registry.ReadAsync(Cancellation)).Registry);
    }

    [Theory]
    [InlineData("extra_float_digits")]
    [InlineData("search_path")]
    [Trait("lane", "slow")]
    public async Task A_pooler_that_changes_connections_between_transactions_can_be_used(string ignoredSettings)
    {
        await using var own = new PostgresServer();
        await own.InitializeAsync();
        await own.CreateAsync("lab");
        await using var registry = State.Registry.Registry.OpenShared(await own.StartPoolerAsync("lab", ignoredSettings), Time);

        var ids = await Task.WhenAll(Enumerable.Range(0, 50).Select(async _ => (await registry.ReadAsync(Cancellation)).Registry));

        Assert.Single(ids.Distinct());
    }

    [Fact]
    public async Task A_role_that_may_not_create_tables_can_use_those_of_an_administrator()
    {
        await Registry.ReadAsync(Cancellation);
        var name = _address!.Split('/', '?')[3];
        await server.ExecuteAsync(name, $"CREATE ROLE {name} LOGIN PASSWORD 'x'; GRANT USAGE ON SCHEMA holdfast TO {name}; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA holdfast TO {name}");
        await using var registry = State.Registry.Registry.OpenShared($"{_address}&user={name}&password=x", Time);

        Assert.NotNull((await registry.ReadAsync(Cancellation)).Registry);
    }

    // One server serves all tests.
    private string Unique(string name) => $"t{_test.ToString(CultureInfo.InvariantCulture)}_{name}";
}
