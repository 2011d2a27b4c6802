using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;

namespace Holdfast.Tests.Daemon.Environments.Platform;

[Trait("row", "L16")]
public sealed class ComposeReaderTests
{
    private static readonly Dictionary<string, string> Variables = new() { ["ROOT"] = "/srv/lab", ["EMPTY"] = "" };

    [Theory]
    [InlineData("- ./data:/data", "/opt/lab/data", false)]
    [InlineData("- ../data:/data:ro", "/opt/data", false)]
    [InlineData("- ${ROOT}/data/:/data", "/srv/lab/data", false)]
    [InlineData("- ${MISSING:-/opt}/data:/data", "/opt/data", false)]
    [InlineData("- ${EMPTY:-/opt}/data:/data", "/opt/data", false)]
    [InlineData("- ${MISSING:-${ROOT}}/data:/data", "/srv/lab/data", false)]
    [InlineData("- $ROOT/data:/data", "/srv/lab/data", false)]
    [InlineData("- data:/data", "data", true)]
    [InlineData("- { type: bind, source: ./data, target: /data, read_only: true }", "/opt/lab/data", false)]
    [InlineData("- { type: volume, source: data, target: /data }", "data", true)]
    public void A_mount_is_read_in_every_syntax(string line, string source, bool isVolume)
    {
        var mount = Assert.Single(Read($"services:\n  app:\n    volumes:\n      {line}\n").Services["app"].Mounts);
        Assert.Equal((source, "/data", isVolume), (mount.Source, mount.Target, mount.IsVolume));
        Assert.Equal("/opt/lab/compose.yml:4", mount.Place.ToString());
    }

    [Theory]
    [InlineData("- /data")]
    [InlineData("- { type: tmpfs, target: /data }")]
    [InlineData("- { type: volume, target: /data }")]
    public void What_names_no_place_on_the_machine_is_no_mount(string line) => Assert.Empty(Read($"services:\n  app:\n    volumes:\n      {line}\n").Services["app"].Mounts);

    [Fact]
    public void A_volume_has_the_name_that_the_runtime_gives_it()
    {
        var project = Read("""
            volumes:
              plain:
              bound: { driver: local, driver_opts: { type: none, o: "bind,ro", device: "${ROOT}/bound" } }
              named: { name: other }
              old: { external: true }
            """);
        Assert.Equal([("lab_plain", null), ("lab_bound", "/srv/lab/bound"), ("other", null), ("old", null)], project.Volumes.Values.Select(volume => (volume.Name, volume.Device)));
    }

    [Fact]
    public void A_later_file_changes_what_an_earlier_one_says()
    {
        const string First = "services:\n  app:\n    container_name: one\n    environment: [A=1, B=2, ROOT]\n    volumes: [./a:/data, ./b:/more]\n";
        const string Second = "name: science\nservices:\n  app:\n    environment: { B: 3 }\n    env_file: production.env\n    volumes: [/srv/a:/data]\n";
        var project = Read(First, Second);
        var service = project.Services["app"];
        Assert.Equal(("science", "one"), (project.Name, service.Container));
        Assert.Equal([("A", "1"), ("B", "3"), ("ROOT", "/srv/lab")], service.Environment.OrderBy(one => one.Key).Select(one => (one.Key, one.Value.Value)));
        Assert.Equal([("/srv/a", "/data"), ("/opt/lab/b", "/more")], service.Mounts.Select(mount => (mount.Source, mount.Target)));
        Assert.Equal(["/opt/lab/production.env"], service.EnvironmentFiles);
    }

    [Fact]
    public void Settings_of_an_anchor_count_unless_the_service_has_its_own()
    {
        var service = Read("x-common: &common { container_name: shared, volumes: [./a:/data] }\nservices:\n  app: { container_name: own, <<: *common }\n").Services["app"];
        Assert.Equal(("own", 1), (service.Container, service.Mounts.Count));
    }

    [Theory]
    [InlineData("services: [")]
    [InlineData("just text")]
    public void A_file_that_is_no_compose_file_is_an_error_with_its_place(string text) =>
        Assert.StartsWith("/opt/lab/compose.yml:", Assert.Throws<ConfigException>(() => Read(text)).Errors[0].ToString(), StringComparison.Ordinal);

    private static ComposeProject Read(params string[] texts) =>
        new ComposeReader(Variables.GetValueOrDefault).Read([.. texts.Select((text, i) => ($"/opt/lab/compose{(i == 0 ? "" : ".override")}.yml", text))]);
}
