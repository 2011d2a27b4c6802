using System.Text.Json;
using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Environments;

/// <summary>A lab with a busy PostgreSQL in a container is imported, lost entirely, and restored as the manual says.</summary>
[Trait("lane", "long")]
public sealed class LabFireTests(Podman podman) : IClassFixture<Podman>, IDisposable
{
    private const string Server = "ai-lab-postgres";

    // The server is started by another file, so only the runtime knows of it.
    private const string Compose = """
        services:
          backend:
            container_name: ai-lab-backend
            environment: ["HOST_DATA_PATH=${HOST_DATA_PATH}"]
            volumes:
              - /var/run/docker.sock:/var/run/docker.sock
              - ./ai-lab-data:/app/ai-lab-data
              - gpu_allocations:/app/gpu_allocations
          mlflow:
            container_name: ai-lab-mlflow
            volumes: ["mlflow_artifacts:/shared/mlflow-artifacts"]
          torchserve:
            container_name: ai-lab-torchserve
            volumes: ["model_store:/mnt/models", "mlflow_artifacts:/mnt/mlflow-artifacts:ro"]
        volumes:
          gpu_allocations: { driver: local }
          mlflow_artifacts: { driver_opts: { type: none, o: bind, device: "${DATA_PATH}/mlflow-artifacts" } }
          model_store: { driver_opts: { type: none, o: bind, device: "${DATA_PATH}/model-store" } }
        """;

    private const string StartServer = """
        PATH=$PATH:$(echo /usr/lib/postgresql/*/bin | tr ' ' :); cd /var/lib/postgresql/data
        initdb -N -U lab -A trust -D db && exec postgres -D db -c listen_addresses= -c fsync=off
        """;

    private const string Work = """
        create table runs (id serial primary key); create table metrics (run int references runs);
        create procedure work() language plpgsql as $$ begin loop
            insert into runs default values; insert into metrics values (lastval()); commit; perform pg_sleep(0.01);
        end loop; end $$;
        insert into runs default values; insert into metrics values (1);
        """;

    private readonly CliFixture _fixture = new();
    private int _starts;

    private string Machine => $"{_fixture.Directory}/machine";

    private string Platform => $"{Machine}/home/ai-lab-platform";

    private string Config => $"{Machine}/etc/holdfast/holdfast.yaml";

    private string Backups => $"{_fixture.Directory}/backups";

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task The_imported_backup_brings_back_files_and_database_with_five_commands()
    {
        podman.Need();
        Assert.SkipUnless(Directory.Exists("/usr/lib/postgresql"), "needs postgresql");
        var allocations = await BuildAsync();
        (await HoldfastAsync("import", $"{Platform}/data-sync.conf", "--owner", "1001:999")).Ended(0);
        await CheckCoverageAsync();
        (await HoldfastAsync("run", "permissions")).Ended(0);
        (await HoldfastAsync("run", "backup-users", "backup-platform")).Ended(0);
        var doctor = await HoldfastAsync("doctor");
        Assert.DoesNotContain("no backup", doctor.Output, StringComparison.Ordinal);
        var before = Describe(allocations);

        await podman.CommandAsync("rm", "-fa", "-t", "0");
        await podman.CommandAsync("volume", "rm", "-a");
        Directory.Delete(Machine, recursive: true);
        Directory.Delete(_fixture.StateDirectory, recursive: true);

        (await HoldfastAsync("restore", "--backup", $"{Backups}/platform", "--in-place", "--numeric-owners")).Ended(0);
        (await HoldfastAsync("restore", "--backup", $"{Backups}/users", "--in-place", "--numeric-owners")).Ended(0);
        await StartServerAsync();
        (await HoldfastAsync("restore", "--backup", $"{Backups}/platform", "--to", Server)).Ended(0);
        await StartOthersAsync();

        Assert.Equal(before, Describe(allocations));
        const string Consistent = "select count(*) > 1 and count(*) = (select count(*) from metrics) from runs";
        Assert.Equal("t", (await SqlAsync("mlflow", Consistent)).Trim());
        Assert.Equal("gpu0\n", await podman.CommandAsync("exec", "ai-lab-backend", "cat", "/app/gpu_allocations/ada"));
        (await HoldfastAsync("stores", "take-over", "backups")).Ended(0);
        (await HoldfastAsync("stores", "take-over", "platform-backups")).Ended(0);
        (await HoldfastAsync("run", "backup-users", "backup-platform")).Ended(0);
    }

    // With only the job for users, as after an earlier import.
    private async Task CheckCoverageAsync()
    {
        var whole = await File.ReadAllTextAsync(Config, TestContext.Current.CancellationToken);
        Shell.Run("sed '/backup-platform:/,/watch:/d' \"$1\" > \"$2\"", Config, _fixture.ConfigFile);
        var doctor = await _fixture.RunAsync("doctor");
        Assert.NotEqual(0, doctor.Code);
        foreach (var data in new[] { $"server in {Server}", "model_store", "mlflow_artifacts", "gpu_allocations" })
        {
            Assert.Matches($"no backup covers .*{data}", doctor.Output);
            Assert.Contains(data.Split(' ')[^1].Replace('_', '-'), whole, StringComparison.Ordinal);
        }

        var daemon = await _fixture.StartDaemonAsync();
        var ask = $"curl -sf --unix-socket {_fixture.StateDirectory}/control.sock http://localhost/api/v1/status";
        var status = Shell.Run(
            $"for i in $(seq 600); do {ask} | grep 'data_at_risk_bytes\":[1-9]' && break; sleep 0.5; done"
        );
        using var json = JsonDocument.Parse(status);
        Assert.True(json.RootElement.GetProperty("data_at_risk_bytes").GetInt64() > 100_000_000);
        Assert.Equal(0, await daemon.TerminateAsync());
    }

    private async Task<string> BuildAsync()
    {
        Shell.Run(
            """
            chmod 755 "$1"; mkdir -p "$2" "$3" "$1/machine/opt/"{mlflow-artifacts,model-store}; cd "$2"
            mkdir -p ai-lab-data/{users/ada_at_example_com,shared/datasets,admin}
            echo notes > ai-lab-data/users/ada_at_example_com/first.ipynb; echo 1,2 > ai-lab-data/shared/datasets/may.csv
            echo weights > ../../opt/mlflow-artifacts/model.pkl; truncate -s 100M ../../opt/model-store/model.mar
            chown -R 1001:999 . ../../opt/*; echo LEGACY_SYNC_ENABLED=false > data-sync.conf
            printf 'DATA_PATH=%s\nHOST_DATA_PATH=%s\nBACKUP_PATH=%s\n' "$1/machine/opt" "$2/ai-lab-data" "$3" > production.env
            chmod 600 production.env; echo "$4" > docker-compose.production.yml
            """,
            _fixture.Directory,
            Platform,
            Backups,
            Compose
        );
        await StartServerAsync();
        await StartOthersAsync();
        await SqlAsync("postgres", "create database mlflow");
        await SqlAsync("mlflow", Work);
        await podman.CommandAsync("exec", "-d", Server, "psql", "-U", "lab", "mlflow", "-c", "call work()");
        var allocations = (
            await podman.CommandAsync("volume", "inspect", "-f", "{{.Mountpoint}}", "gpu_allocations")
        ).Trim();
        Shell.Run("echo gpu0 > \"$1/ada\"", allocations);
        return allocations;
    }

    // The programs are those of this machine: no registry is needed.
    private async Task StartServerAsync()
    {
        var root = Directory.CreateDirectory($"{podman.Files}/root{++_starts}").FullName;
        Shell.Run(
            """
            cd "$1"; chmod 755 . ..; mkdir -p usr var etc run/postgresql; ln -sfn ../run var/run
            mkdir -p -m 1777 tmp; chmod 777 run/postgresql
            for name in bin sbin lib lib64; do ln -sfn usr/$name $name; done; cp /etc/passwd /etc/group etc/
            echo lab > etc/role
            """,
            root
        );
        await podman.CommandAsync("volume", "create", "postgres_data");
        var data = (await podman.CommandAsync("volume", "inspect", "-f", "{{.Mountpoint}}", "postgres_data")).Trim();
        Shell.Run("chown postgres \"$1\"", data);
        await podman.CommandAsync([
            .. $"run -d --name {Server} --network=none --user postgres -e POSTGRES_USER_FILE=/etc/role".Split(' '),
            .. "-v /usr:/usr:ro -v postgres_data:/var/lib/postgresql/data --rootfs".Split(' '),
            root,
            "/bin/sh",
            "-c",
            StartServer,
        ]);
        await podman.CommandAsync("exec", Server, "sh", "-c", "until pg_isready -q; do sleep 0.2; done");
    }

    private async Task StartOthersAsync()
    {
        foreach (var volume in new[] { "mlflow_artifacts", "model_store" })
        {
            var device = $"device={Machine}/opt/{volume.Replace('_', '-')}";
            await podman.CommandAsync("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", device, volume);
        }
        await podman.RunAsync(
            "ai-lab-backend",
            "0:0",
            $"{Platform}/ai-lab-data:/app/ai-lab-data",
            "gpu_allocations:/app/gpu_allocations"
        );
        await podman.RunAsync("ai-lab-mlflow", "0:0", "mlflow_artifacts:/shared/mlflow-artifacts");
        await podman.RunAsync("ai-lab-torchserve", "0:0", "model_store:/mnt/models");
    }

    private Task<string> SqlAsync(string database, string sql) =>
        podman.CommandAsync("exec", Server, "psql", "-XqAt", "-U", "lab", database, "-c", sql);

    private string Describe(string allocations) =>
        Shell.Run(
            """
            find "$@" \( -name .holdfast -o -name 'auto_sync_status_*' \) -prune -o -printf '%p %U:%G %m\n' -type f -exec cksum {} + | sort
            """,
            Platform,
            $"{Machine}/etc/holdfast",
            $"{Machine}/opt/mlflow-artifacts",
            $"{Machine}/opt/model-store",
            allocations
        );

    private Task<Answer> HoldfastAsync(params string[] arguments) =>
        _fixture.StartAsync(
            "/usr/bin/env",
            [
                $"DOCKER_HOST=unix://{podman.Socket}",
                $"HOLDFAST_CONFIG={Config}",
                $"HOLDFAST_STATE={_fixture.StateDirectory}",
                CliFixture.Executable,
                .. arguments,
            ]
        );
}
