using Holdfast.Daemon.Kinds.Replicate;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Legacy;

namespace Holdfast.Tests.Daemon.Legacy.Hosts;

/// <summary>A <c>distributed_hosts.yaml</c> that stays in use.</summary>
[Trait("row", "C15")]
public sealed class HostInventoryTests
{
    [Fact]
    public void Contradictions_are_warnings_with_their_lines()
    {
        var problems = HostInventory.Parse("/srv/hosts.yaml", HostFiles.Read("contradictory")).Problems.Select(problem => problem.ToString()).ToArray();
        Assert.Contains(problems, problem => problem.StartsWith("/srv/hosts.yaml:15: line 15 stores data on studio, line 37 excludes it from all syncs: it holds copies", StringComparison.Ordinal));
        Assert.Contains(problems, problem => problem.Contains("laptop cannot be read over SSH", StringComparison.Ordinal));
    }

    [Fact]
    public void What_nothing_depends_on_need_not_be_corrected()
    {
        var problems = HostInventory.Parse("/srv/hosts.yaml", HostFiles.Read("full")).Problems;
        // Coordinators do not vote, and an instance that is offline has no data to copy first.
        Assert.Equal([109, 117, 431, 512, 655, 663, 684, 704, 726, 748], problems.Where(problem => problem.IsHarmless).Select(problem => problem.Place.Line).Order());
        Assert.Equal([48, 61, 159], problems.Where(problem => !problem.IsHarmless).Select(problem => problem.Place.Line).Order());
    }

    [Fact]
    public void A_finding_about_a_host_stays_the_same_when_lines_are_added_above()
    {
        var text = HostFiles.Read("full");
        var (before, after) = (Find(text), Find("# a comment\n" + text));
        Assert.Equal(before.Select(finding => finding.Path), after.Select(finding => finding.Path));
        Assert.Contains(before, finding => finding.Path.ToString() == "hosts.yaml/vast-20003333" && finding.Message.StartsWith("line 431 says that vast-20003333 is ready", StringComparison.Ordinal));
        Assert.Equal(before.Length, before.DistinctBy(finding => finding.Path).Count());

        static Finding[] Find(string text) => [.. ReplicationJob.DescribeHostProblems("/srv/hosts.yaml", HostInventory.Parse("/srv/hosts.yaml", text).Problems)];
    }

    [Fact]
    public void Hosts_with_one_name_and_ports_that_are_none_are_named()
    {
        const string Text = """
            hosts:
              a: { ssh_host: 192.0.2.1, ringrift_path: /srv/game, status: ready }
              b: { ssh_host: 192.0.2.2, ssh_port: 384700, ringrift_path: /srv/game, status: ready }
              a: { ssh_host: 192.0.2.3, ringrift_path: /srv/game, status: ready }
            """;
        var problems = HostInventory.Parse("/srv/hosts.yaml", Text).Problems.Select(problem => problem.ToString()).ToArray();
        Assert.Contains(problems, problem => problem.StartsWith("/srv/hosts.yaml:2: a is described again in line 4, and only that applies", StringComparison.Ordinal));
        Assert.Contains("/srv/hosts.yaml:3: ssh_port of b is not a port number: port 22 is used", problems);
    }

    [Fact]
    public void Containers_behind_one_gateway_are_not_known_by_its_address()
    {
        const string Text = """
            hosts:
              a: { ssh_host: gate.example.com, ssh_port: 1001, ringrift_path: /srv/game, status: ready }
              b: { ssh_host: gate.example.com, ssh_port: 1002, ringrift_path: /srv/game, status: ready, tailscale_ip: 100.64.0.2 }
              c: { ssh_host: 192.0.2.3, ringrift_path: /srv/game, status: offline }
            """;
        var hosts = HostInventory.Parse("/srv/hosts.yaml", Text).Hosts!;
        Assert.Equal(["a: ", "b: 100.64.0.2"], hosts.Select(host => $"{host.Name}: {string.Join(' ', host.Addresses)}"));
    }

    [Theory]
    [InlineData("hosts: {}", "/srv/hosts.yaml:1: hosts: found a mapping, expected a mapping with the hosts")]
    [InlineData("hosts:\n\ta: {}\n", "/srv/hosts.yaml:2:1: found a tab")]
    [InlineData("", "/srv/hosts.yaml:1: hosts: found nothing")]
    public void A_file_that_cannot_be_used_says_why(string text, string problem)
    {
        var inventory = HostInventory.Parse("/srv/hosts.yaml", text);
        Assert.Null(inventory.Hosts);
        Assert.StartsWith(problem, Assert.Single(inventory.Problems).ToString(), StringComparison.Ordinal);
    }
}
