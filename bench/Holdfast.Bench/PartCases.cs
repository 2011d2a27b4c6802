using System.Globalization;

namespace Holdfast.Bench;

/// <summary>One job that several nodes do together, beside one machine that does all of it.</summary>
internal static class PartCases
{
    private const int Nodes = 4;
    private const int Parts = 32;
    private const int Directories = 512;
    private const int Megabits = 200;

    /// <summary>A first copy. Each machine reads its storage at 2 MB a second, and the run is started on one node.</summary>
    public static void FirstCopy(BenchFixture lab)
    {
        var disk = lab.Fresh("parts");
        using var network = new LimitedNetwork(lab, Nodes, Megabits);
        for (var i = 0; i < Directories; i++)
            Shell.Run($"mkdir -p {disk}/source/{i % 8}/{i} && cd {disk}/source/{i % 8}/{i} && head -c {lab.Options.Megabytes * 1024 / Directories}K /dev/urandom > all && split -n 4 all && rm all");
        Pairs.Run("a job on 4 nodes", 0.3, "one machine", lab.Options.Pairs, () => Together(lab, network, disk), () => Alone(lab, disk));
    }

    private static Cost Alone(BenchFixture lab, string disk) => Copy(disk, $"{lab.Holdfast} run all {lab.Config("alone", Job(disk, parts: 1))}");

    private static Cost Together(BenchFixture lab, LimitedNetwork network, string disk)
    {
        string Node(int number) => lab.Config($"node-{number}", string.Create(CultureInfo.InvariantCulture, $$"""
            cluster: { listen: "*:7443", addresses: ["{{LimitedNetwork.Address(number)}}:7443"] }
            {{Job(disk, Parts)}}
            """));
        var hub = Node(0);
        Shell.Run($"mkdir -p {disk}/copy && {lab.Holdfast} cluster init --name hub {hub}");
        var daemons = new List<DaemonCases.Daemon> { DaemonCases.Daemon.Start(lab, hub, "node-0", network.Of(0)) };
        try
        {
            for (var number = 1; number < Nodes; number++) daemons.Add(PeerCases.Join(lab, Node(number), $"node-{number}", PeerCases.Token(lab, hub, "source"), network.Of(number)));
            return Copy(disk, $"{lab.Holdfast} run all {hub}");
        }
        finally
        {
            foreach (var daemon in daemons) daemon.Dispose();
        }
    }

    private static Cost Copy(string disk, string command)
    {
        Shell.Run($"rm -rf {disk}/copy && mkdir {disk}/copy");
        var cost = Shell.Measure(command);
        Shell.Run($"diff -r --exclude=.holdfast {disk}/source {disk}/copy");
        return cost;
    }

    private static string Job(string disk, int parts) => string.Create(CultureInfo.InvariantCulture, $$"""
        stores:
          source: { kind: local, path: {{disk}}/source }
          copy: { kind: local, path: {{disk}}/copy }
        jobs:
          all: { kind: copy, from: source, to: copy, bandwidth: 2M{{(parts > 1 ? $", parts: {parts}" : "")}} }

        """);
}
