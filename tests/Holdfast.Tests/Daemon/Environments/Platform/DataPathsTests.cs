using Holdfast.Adapters.Environments;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Environments.Platform;

[Trait("row", "L16")]
public sealed class DataPathsTests
{
    private const string Data = "/srv/lab/data";
    private const string Compose = """
        services:
          backend:
            container_name: lab-backend
            environment: [ "HOST_DATA_PATH=${HOST_DATA_PATH}" ]
            volumes: [ "./data:/app/ai-lab-data" ]
        volumes:
          artifacts: { driver_opts: { type: none, o: bind, device: "${DATA_PATH}/artifacts" } }
        """;

    [Fact]
    public void When_all_places_agree_nothing_is_wrong()
    {
        var table = Compare($"HOST_DATA_PATH={Data}\n", Compose, Backend(), Environment("ai-lab-vscode-1", Data));
        Assert.Equal(Data, table.Expected);
        Assert.Equal(["production.env:1 HOST_DATA_PATH", "compose.yml:5 service backend", "container lab-backend", "environment ai-lab-vscode-1"], table.Rows.Select(row => row.Place));
        Assert.All(table.Rows, row => Assert.Equal((Data, Severity.Info), (row.Path, row.Severity)));
        Assert.Empty(table.Others);
    }

    [Fact]
    public void The_environment_file_that_disagrees_is_marked_with_the_change()
    {
        var table = Compare("HOST_DATA_PATH=/opt/data\n", Compose, Backend());
        var wrong = Assert.Single(table.Rows, row => row.Severity > Severity.Info);
        Assert.Equal(("production.env:1 HOST_DATA_PATH", "/opt/data", Severity.Error), (wrong.Place, wrong.Path, wrong.Severity));
        Assert.Contains($"sets HOST_DATA_PATH={Data}", wrong.Advice, StringComparison.Ordinal);
        Assert.Equal(["/opt/data"], table.Others);
    }

    [Theory]
    [InlineData("HOST_DATA_PATH=\n", "production.env:1 HOST_DATA_PATH", "empty: the backend cannot create environments")]
    [InlineData("OTHER=1\n", "production.env HOST_DATA_PATH", "not set: the backend cannot create environments")]
    [InlineData("HOST_DATA_PATH=./data\n", "production.env:1 HOST_DATA_PATH", "not an absolute path")]
    public void A_path_that_is_none_is_a_fault_of_its_own(string environment, string place, string problem)
    {
        var row = Compare(environment, Compose, Backend()).Rows[0];
        Assert.Equal((place, problem, Severity.Error), (row.Place, row.Problem, row.Severity));
        Assert.Contains($"HOST_DATA_PATH={Data}", row.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backend_that_uses_another_directory_than_its_compose_file_is_for_people_to_decide()
    {
        var table = Compare("HOST_DATA_PATH=/other\n", Compose, Backend("/other"));
        Assert.Equal(("/other", Data), (table.Backend, table.Disputed));
        Assert.Equal("compose.yml:5 service backend", Assert.Single(table.Rows, row => row.Severity > Severity.Info).Place);
        Assert.Null(Compare($"HOST_DATA_PATH={Data}\n", Compose, Backend()).Disputed);
    }

    [Fact]
    public void A_line_that_does_not_count_is_named()
    {
        var row = Compare($"HOST_DATA_PATH=/opt/data\nHOST_DATA_PATH={Data}\n", Compose, Backend()).Rows[0];
        Assert.Equal((Severity.Info, "also set on line 1, which does not count"), (row.Severity, row.Problem));
    }

    [Fact]
    public void An_environment_that_still_uses_the_old_place_is_marked_whatever_its_state()
    {
        var table = Compare($"HOST_DATA_PATH={Data}\n", Compose, Backend(), Environment("ai-lab-vscode-1", Data), Environment("ai-lab-vscode-2", "/opt/data") with { State = EnvironmentState.Stopped });
        var wrong = Assert.Single(table.Rows, row => row.Severity > Severity.Info);
        Assert.Equal(("environment ai-lab-vscode-2", "/opt/data"), (wrong.Place, wrong.Path));
        Assert.Equal(["/opt/data"], table.Others);
    }

    [Fact]
    public void Containers_of_others_are_no_environments()
    {
        var other = Container("nextcloud", new EnvironmentMount("/home/users/bob", "/data", true));
        Assert.DoesNotContain(Compare($"HOST_DATA_PATH={Data}\n", Compose, Backend(), other).Rows, row => row.Place.Contains("nextcloud", StringComparison.Ordinal));
    }

    [Fact]
    public void A_backend_without_the_data_loses_it()
    {
        var table = Compare($"HOST_DATA_PATH={Data}\n", Compose.Replace("./data:/app/ai-lab-data", "./logs:/logs", StringComparison.Ordinal), Container("lab-backend"));
        Assert.Equal(["compose.yml:3 service backend", "container lab-backend"], table.Rows.Where(row => row.Severity == Severity.Error).Select(row => row.Place));
    }

    [Fact]
    public void A_variable_that_is_not_passed_on_is_a_fault()
    {
        var without = Compose.Replace("environment: [ \"HOST_DATA_PATH=${HOST_DATA_PATH}\" ]", "restart: always", StringComparison.Ordinal);
        Assert.Contains(Compare($"HOST_DATA_PATH={Data}\n", without, Backend()).Rows, row => row.Problem == "not passed to the backend: it cannot create environments");
        var fromFile = without.Replace("restart: always", "env_file: production.env", StringComparison.Ordinal);
        Assert.All(Compare($"HOST_DATA_PATH={Data}\n", fromFile, Backend()).Rows, row => Assert.Equal(Severity.Info, row.Severity));
        var literal = Compose.Replace("${HOST_DATA_PATH}", "/opt/data", StringComparison.Ordinal);
        Assert.Contains(Compare($"HOST_DATA_PATH={Data}\n", literal, Backend()).Rows, row => row is { Path: "/opt/data", Severity: Severity.Error });
    }

    [Fact]
    public void Two_volumes_for_one_purpose_are_named()
    {
        var environment = Environment("ai-lab-vscode-1", Data);
        environment = environment with { Mounts = [.. environment.Mounts, Volume("ai-lab_artifacts")] };
        var tracker = Container("tracker", Volume("lab_artifacts")) with { Labels = new Dictionary<string, string> { ["com.docker.compose.project"] = "lab" } };
        var other = Container("elsewhere", Volume("other_artifacts"));
        var rows = Compare($"HOST_DATA_PATH={Data}\nDATA_PATH=/opt/data\n", Compose, Backend(), environment, tracker, other).Rows;
        var wrong = Assert.Single(rows, row => row.Severity > Severity.Info);
        Assert.Equal("volume ai-lab_artifacts", wrong.Place);
        Assert.Contains("add 'name: ai-lab_artifacts' to the volume 'artifacts' at compose.yml:7", wrong.Advice, StringComparison.Ordinal);
        Assert.Contains(rows, row => row is { Place: "production.env:2 DATA_PATH", Problem: "holds the volumes artifacts" });
    }

    [Fact]
    public void Without_containers_the_compose_file_is_the_measure_and_the_cause_is_told()
    {
        var facts = Facts("HOST_DATA_PATH=/opt/data\n", Compose, null) with { Problems = [new PlatformProblem("containers", "no runtime")] };
        var table = new DataPaths(facts, path => path).Compare();
        Assert.Equal(Data, table.Expected);
        Assert.Contains(table.Rows, row => row is { Place: "containers", Problem: "no runtime", Severity: Severity.Warning });
    }

    [Theory]
    [InlineData("/opt/data", "/opt/data", "used for new environments")]
    [InlineData("", null, "empty: it cannot create environments")]
    public void A_backend_that_was_created_before_the_file_was_corrected_is_marked(string passed, string? path, string problem)
    {
        var facts = Facts($"HOST_DATA_PATH={Data}\n", Compose, [Backend()]) with { Passed = passed };
        var wrong = Assert.Single(new DataPaths(facts, one => one).Compare().Rows, row => row.Severity > Severity.Info);
        Assert.Equal(("container lab-backend HOST_DATA_PATH", path, problem), (wrong.Place, wrong.Path, wrong.Problem));
    }

    [Fact]
    public void Another_path_to_the_same_directory_agrees()
    {
        var facts = Facts("HOST_DATA_PATH=/link\n", Compose, [Backend()]);
        var table = new DataPaths(facts, path => path == "/link" ? Data : path).Compare();
        Assert.All(table.Rows, row => Assert.Equal(Severity.Info, row.Severity));
        Assert.Empty(table.Others);
    }

    internal static Container Environment(string name, string root) =>
        Container(name, new EnvironmentMount($"{root}/users/ada_at_example_org", "/home/jovyan/data", true), new EnvironmentMount($"{root}/shared", "/home/jovyan/shared", false));

    internal static Container Container(string name, params EnvironmentMount[] mounts) =>
        new() { Id = name, Name = name, State = EnvironmentState.Running, Created = DateTimeOffset.UnixEpoch, Mounts = mounts };

    internal static Container Backend(string root = Data) => Container("lab-backend", new EnvironmentMount(root, "/app/ai-lab-data", true));

    private static EnvironmentMount Volume(string name) => new($"/var/lib/docker/volumes/{name}/_data", "/artifacts", true, name);

    private static DataPathTable Compare(string environment, string compose, params Container[] containers) => new DataPaths(Facts(environment, compose, containers), path => path).Compare();

    private static PlatformFacts Facts(string environment, string compose, IReadOnlyList<Container>? containers)
    {
        var file = new EnvironmentFile(environment, StringComparer.Ordinal);
        return new PlatformFacts
        {
            Config = new PlatformConfig { EnvFile = "/srv/lab/production.env", Compose = ["/srv/lab/compose.yml"], Backend = "lab-backend" },
            Environment = file,
            Compose = new ComposeReader(file.Find).Read([("/srv/lab/compose.yml", compose)]),
            Containers = containers,
        };
    }
}
