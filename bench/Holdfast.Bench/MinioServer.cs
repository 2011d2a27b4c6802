using System.Diagnostics;
using System.Globalization;

namespace Holdfast.Bench;

/// <summary>A MinIO on loopback with the bucket <c>bench</c>, in memory, so that the server's disk does not decide.</summary>
internal sealed class MinioServer : IDisposable
{
    public const string User = "holdfast-test";
    public const string Password = "holdfast-test-secret";
    private readonly Process _server;

    public MinioServer(BenchFixture lab)
    {
        var data = lab.FreshMemory("minio");
        Bucket = Directory.CreateDirectory(Path.Combine(data, "bench")).FullName;
        var start =
            $"MINIO_UPDATE=off MINIO_BROWSER=off MINIO_PROMETHEUS_AUTH_TYPE=public MINIO_ROOT_USER={User} "
            + $"MINIO_ROOT_PASSWORD={Password} exec minio server --address 127.0.0.1:{Port} {data} "
            + $"> {lab.Options.Work}/minio.log 2>&1";
        _server = Process.Start("bash", ["-c", start]);
        Shell.Run($"for i in $(seq 300); do curl -sf {Endpoint}/minio/health/cluster && exit; sleep 0.1; done; exit 1");
    }

    public int Port { get; } = Servers.FreePorts(1);

    public string Endpoint => $"http://127.0.0.1:{Port}";

    /// <summary>The directory in which the server has the bucket.</summary>
    public string Bucket { get; }

    /// <summary>How many requests it has answered.</summary>
    public double CountRequests()
    {
        const string Sum = "awk '/^minio_api_requests_total/ { n += $NF } END { print n + 0 }'";
        var count = Shell.Read($"curl -sf {Endpoint}/minio/metrics/v3/api/requests | {Sum}");
        return double.Parse(count, CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        _server.Kill();
        _server.WaitForExit();
        _server.Dispose();
    }
}
