using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration.Compose;

namespace Holdfast.Tests.Daemon.Environments;

public sealed class CoverageTests
{
    private const string Compose = """
        services:
          db: { image: "postgres:15", container_name: lab-db, volumes: ["pg:/var/lib/postgresql/data"] }
          serve: { image: serve, volumes: ["models:/models", "/run/lab.sock:/lab.sock"] }
        volumes:
          pg: { driver: local }
          models: { driver_opts: { o: bind, device: /srv/models } }
        """;

    [Fact]
    public void Databases_and_volumes_without_a_backup_are_named_with_their_stores() =>
        Assert.Equal(
            ["lab-db: { kind: postgres, container: lab-db }", "models: { kind: local, path: /srv/models }"],
            Find(new Coverage(_ => false, _ => false))
        );

    [Fact]
    public void The_volume_of_a_dumped_server_needs_no_backup() =>
        Assert.Empty(Find(new Coverage(path => path == "/srv/models", container => container == "lab-db")));

    private static IEnumerable<string> Find(Coverage coverage)
    {
        var project = new ComposeReader(_ => null).Read([("/srv/lab/compose.yaml", Compose)]);
        return coverage
            .Find(Coverage.ContainersOf(project), [], null, new SystemPathResolver())
            .Select(one => one.Line);
    }
}
