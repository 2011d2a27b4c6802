using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Environments;
using Holdfast.Engine.Model;
using Holdfast.TestKit;
using Holdfast.TestKit.Environments;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Environments;

[Trait("row", "L7")]
public sealed class EnvironmentReaderTests : IAsyncDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly DaemonFixture _state = new();
    private readonly FakeRuntime _runtime = new();
    private readonly FakeAiLab _lab = new();
    private readonly Machine _machine = new();

    public EnvironmentReaderTests()
    {
        foreach (var user in new[] { "ada_at_example_com", "bob_at_example_com", "gone" }) Directory.CreateDirectory($"{Users}/{user}");
        Directory.CreateDirectory($"{_directory.Path}/data/shared");
        File.WriteAllText($"{_directory.Path}/users.txt", "ada@example.com\nbob@example.com\n");
        // An identity without rights on anything the test made, whoever runs it.
        _machine.Files["/proc/4711/status"] = "Uid:\t4000\t4000\t4000\t4000\nGid:\t4000\t4000\t4000\t4000\nGroups:\t\nCapEff:\t0000000000000000\n";
    }

    private string Users => $"{_directory.Path}/data/users";

    [Fact]
    public async Task Directories_are_shown_with_their_users_and_the_environments_that_mount_them()
    {
        File.CreateSymbolicLink($"{_directory.Path}/link", $"{_directory.Path}/data");
        _runtime.Containers.Add(new FakeContainer("ai-lab-vscode-1", "exited", $"{_directory.Path}/link/users/bob_at_example_com:/home/data"));
        _runtime.Containers.Add(new FakeContainer("database", "running", "/var/lib/postgresql:/data"));
        var row = await ReadAsync();
        Assert.Equal([("ada_at_example_com", "ada@example.com", ""), ("bob_at_example_com", "bob@example.com", "ai-lab-vscode-1"), ("gone", "", "")], row.Directories.Select(one => (one.Path, string.Join(',', one.Users), string.Join(',', one.Environments))));
        var environment = Assert.Single(row.Environments);
        Assert.Equal(("ai-lab-vscode-1", "stopped", "bob@example.com", null), (environment.Name, environment.State, environment.User, environment.Access));
    }

    [Fact]
    public async Task A_user_whose_environment_still_mounts_an_earlier_data_tree_is_not_gone()
    {
        _runtime.Containers.Add(new FakeContainer("ai-lab-jupyter-2", "running", $"{_directory.Path}/old/users/gone:/home/data"));
        var row = await ReadAsync();
        Assert.Equal(["ai-lab-jupyter-2"], row.Directories.Single(one => one.Path == "gone").Environments);
        Assert.Equal("ai-lab-jupyter-2", Assert.Single(row.Environments).Name);
    }

    [Fact]
    public async Task Services_of_the_platform_are_no_environments_of_users()
    {
        _runtime.Containers.Add(new FakeContainer("ai-lab-jupyter-1", "running", $"{Users}/ada_at_example_com:/home/data"));
        _runtime.Containers.Add(new FakeContainer("ai-lab-backend", "running", $"{_directory.Path}/data:/app/ai-lab-data"));
        _runtime.Containers.Add(new FakeContainer("ai-lab-mlflow", "running", $"{_directory.Path}/data/shared:/shared"));
        _runtime.Containers.Add(new FakeContainer("database", "running", "/var/lib/postgresql:/data"));
        var listings = await Reader("timeout: 10s").ListOfUsersAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["ai-lab-jupyter-1"], listings.SelectMany(listing => listing.Environments).Select(one => one.Name).Distinct());
    }

    [Fact]
    public async Task A_directory_that_the_environment_cannot_write_to_is_named_with_cause_and_remedy()
    {
        File.SetUnixFileMode($"{Users}/ada_at_example_com", (UnixFileMode)Convert.ToInt32("755", 8));
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{Users}/ada_at_example_com:/home/data"));
        var environment = Assert.Single((await ReadAsync()).Environments);
        Assert.Equal(("4000:4000", "denied"), (environment.RunsAs, environment.Access));
        var problem = Assert.Single(environment.Problems);
        Assert.Matches("^cannot write to users:ada_at_example_com: owner [0-9]+:[0-9]+, mode 755, and it runs as 4000:4000$", problem.Message);
        Assert.Equal($"chown -R 4000:4000 {Users}/ada_at_example_com", problem.Advice);
    }

    [Fact]
    public async Task The_job_that_sets_permissions_is_the_remedy_for_stores_inside_its_store_too()
    {
        Directory.CreateDirectory($"{_directory.Path}/data/shared/cohort", (UnixFileMode)Convert.ToInt32("700", 8));
        foreach (var open in new[] { _directory.Path, $"{_directory.Path}/data", $"{_directory.Path}/data/shared" }) File.SetUnixFileMode(open, (UnixFileMode)Convert.ToInt32("777", 8));
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{_directory.Path}/data/shared:/shared"));
        var problem = Assert.Single(Assert.Single((await Reader("timeout: 10s", hasPermissionsJob: true).ReadAsync(isDeep: false, CancellationToken.None)).Environments).Problems);
        Assert.Equal(("cohort", true), (problem.Path, problem.Advice!.StartsWith("holdfast run permissions;", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("notes.txt", "chown")]
    [InlineData("auto_sync_status_20250610.txt", null)]
    public async Task No_run_is_advised_for_a_file_that_the_job_leaves_out(string name, string? advice)
    {
        var shared = $"{_directory.Path}/data/shared";
        File.WriteAllText($"{shared}/{name}", "text");
        File.SetUnixFileMode($"{shared}/{name}", (UnixFileMode)Convert.ToInt32("644", 8));
        File.SetUnixFileMode(shared, (UnixFileMode)Convert.ToInt32("777", 8));
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{shared}:/shared"));
        var row = await Reader("timeout: 10s", hasPermissionsJob: true, $"/shared/{name}").ReadAsync(isDeep: false, CancellationToken.None);
        Assert.Equal(advice, Assert.Single(row.Environments).Problems.SingleOrDefault()?.Advice.Split(' ')[0]);
    }

    [Fact]
    public async Task Directories_that_are_mounted_to_be_read_need_not_be_writable()
    {
        File.SetUnixFileMode($"{_directory.Path}/data/shared", (UnixFileMode)Convert.ToInt32("755", 8));
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{_directory.Path}/data/shared:/shared:ro"));
        Assert.Equal("ok", Assert.Single((await ReadAsync()).Environments).Access);
        File.WriteAllText($"{_directory.Path}/data/shared/table.csv", "");
        File.SetUnixFileMode($"{_directory.Path}/data/shared/table.csv", UnixFileMode.UserRead);
        Assert.Equal("table.csv", Assert.Single(Assert.Single((await ReadAsync()).Environments).Problems).Path);
    }

    [Fact]
    public async Task A_file_is_really_read_inside_the_container_where_that_is_configured()
    {
        File.SetUnixFileMode($"{_directory.Path}/data/shared", (UnixFileMode)Convert.ToInt32("755", 8));
        File.WriteAllText($"{_directory.Path}/data/shared/table.csv", "");
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{_directory.Path}/data/shared:/shared:ro"));
        var commands = new List<string>();
        _runtime.Run = (_, command) =>
        {
            commands.Add(string.Join(' ', command));
            return 1;
        };
        Assert.Equal("ok", Assert.Single((await ReadAsync()).Environments).Access);
        Assert.Empty(commands);
        Assert.Equal("cannot read /shared/table.csv inside the container, although owner and mode allow it", Assert.Single(Assert.Single((await ReadAsync("inside: on")).Environments).Problems).Message);
        Assert.Equal(["head -c 1 /shared/table.csv"], commands);
    }

    [Fact]
    public async Task Containers_that_see_the_whole_machine_are_left_out_except_for_the_platforms_backend()
    {
        foreach (var name in new[] { "monitoring", "ai-lab-backend" }) _runtime.Containers.Add(new FakeContainer(name, "running", $"{_directory.Path}/data:/data"));
        var environment = Assert.Single((await ReadAsync()).Environments);
        Assert.Equal("ai-lab-backend", environment.Name);
        Assert.Equal(["users", "shared"], environment.Mounts.Select(mount => mount.Store));
    }

    [Fact]
    public async Task A_program_that_the_first_process_started_as_another_user_counts()
    {
        _machine.Files["/proc/4711/task/4711/children"] = "4712 ";
        _machine.Files["/proc/4712/status"] = _machine.Files["/proc/4711/status"];
        _machine.Files["/proc/4711/status"] = "Uid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0\nGroups:\t\nCapEff:\t00000000a80425fb\n";
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{_directory.Path}/data/shared:/shared:ro"));
        Assert.Equal("4000:4000", Assert.Single((await ReadAsync()).Environments).RunsAs);
    }

    [Fact]
    public async Task Access_is_unknown_when_the_process_is_hidden()
    {
        _machine.Files.Clear();
        _runtime.Containers.Add(new FakeContainer("lab", "running", $"{_directory.Path}/data/shared:/shared:ro"));
        var environment = Assert.Single((await ReadAsync()).Environments);
        Assert.Equal("unknown", environment.Access);
        Assert.StartsWith("/proc/4711/status cannot be read", environment.Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("row", "L14")]
    public async Task The_environments_that_can_read_a_path_are_found()
    {
        var shared = $"{_directory.Path}/data/shared";
        foreach (var directory in new[] { shared, $"{shared}/set", $"{shared}/set/part" }) Directory.CreateDirectory(directory, (UnixFileMode)Convert.ToInt32("755", 8));
        File.WriteAllText($"{shared}/set/part/table.csv", "");
        File.SetUnixFileMode($"{shared}/set/part/table.csv", (UnixFileMode)Convert.ToInt32("644", 8));
        _runtime.Containers.Add(new FakeContainer("all", "running", $"{shared}:/shared:ro"));
        _runtime.Containers.Add(new FakeContainer("part", "running", $"{shared}/set:/set:ro"));
        _runtime.Containers.Add(new FakeContainer("other", "running", $"{Users}/gone:/home"));
        _runtime.Containers.Add(new FakeContainer("ended", "exited", $"{shared}:/shared:ro"));
        var reader = Reader("timeout: 10s");
        var path = TreePath.From("set/part");
        Assert.Equal([("all", true), ("part", true)], (await reader.FindReadersAsync("shared", path, CancellationToken.None)).Select(row => (row.Environment, row.CanRead)));

        File.SetUnixFileMode($"{shared}/set/part/table.csv", UnixFileMode.UserRead);
        Assert.All(await reader.FindReadersAsync("shared", path, CancellationToken.None), row => Assert.StartsWith("cannot read shared:set/part/table.csv: owner", row.Message, StringComparison.Ordinal));
        // One that sees only a part is not locked out by the directories above it.
        File.SetUnixFileMode($"{shared}/set/part/table.csv", (UnixFileMode)Convert.ToInt32("644", 8));
        File.SetUnixFileMode(shared, (UnixFileMode)Convert.ToInt32("700", 8));
        Assert.Equal([("all", false), ("part", true)], (await reader.FindReadersAsync("shared", path, CancellationToken.None)).Select(row => (row.Environment, row.CanRead)));

        _runtime.Fault = ServerFault.Down;
        Assert.Equal([("docker", null)], (await reader.FindReadersAsync("shared", path, CancellationToken.None)).Select(row => (row.Environment, row.CanRead)));
    }

    [Fact]
    public async Task One_container_that_two_sources_list_is_one_environment()
    {
        _lab.Environments.Add(new LabEnvironment("ai-lab-vscode-1", "running"));
        _runtime.Containers.Add(new FakeContainer("ai-lab-vscode-1", "running", $"{Users}/ada_at_example_com:/home/data:ro"));
        var environment = Assert.Single((await ReadAsync()).Environments);
        Assert.Equal(["docker", "portal"], environment.Sources);
        Assert.Equal("ada@example.com", environment.User);
    }

    public async ValueTask DisposeAsync()
    {
        await _state.DisposeAsync();
        _directory.Dispose();
        _runtime.Dispose();
        _lab.Dispose();
    }

    private Task<EnvironmentsRow> ReadAsync(string more = "timeout: 10s") => Reader(more).ReadAsync(isDeep: false, CancellationToken.None);

    private EnvironmentReader Reader(string more, bool hasPermissionsJob = false, string exclude = "/none")
    {
        var config = Reading.Good($$"""
            stores:
              users: { kind: local, path: {{Users}} }
              shared: { kind: local, path: {{_directory.Path}}/data/shared }
              attic: { kind: local, path: {{_directory.Path}}/attic }
              lab: { kind: local, path: {{_directory.Path}}/{{(hasPermissionsJob ? "data" : "other")}} }
            environments:
              docker: { kind: docker, {{more}} }
              portal: { kind: ai-lab }
              staff: { kind: file, path: {{_directory.Path}}/users.txt }
            jobs:
              orphans: { kind: orphans, store: users, alive: [docker, staff], directory-names: ai-lab, to: attic }
              permissions: { kind: permissions, store: lab, files: 664, filters: ["- {{exclude}}"] }
            """);
        var sources = new EnvironmentSources(config, new TextSecrets(), TimeProvider.System) { Handler = source => source.Kind == EnvironmentKind.Docker ? _runtime.Open() : _lab.Open() };
        return new EnvironmentReader(config, sources, new SystemPathResolver(), _machine, new RemovalReader(config, _state.State, TimeProvider.System));
    }

    private sealed class Machine : IMachineFiles
    {
        public Dictionary<string, string> Files { get; } = [];

        public string? Read(string path) => Files.GetValueOrDefault(path);

        public IReadOnlyList<string> List(string directory) => [];

        public bool IsExecutable(string path) => false;
    }
}
