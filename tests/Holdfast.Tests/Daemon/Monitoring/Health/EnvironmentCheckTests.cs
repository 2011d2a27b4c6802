using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Monitoring.Health;

[Trait("row", "L8")]
public sealed class EnvironmentCheckTests : IAsyncDisposable
{
    private readonly DaemonFixture _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Sources_and_what_environments_cannot_open_are_told_with_the_remedy()
    {
        var found = new EnvironmentsRow
        {
            Sources =
            [
                new EnvironmentSourceRow { Name = "docker", Kind = "docker", Complete = true, Environments = 3 },
                new EnvironmentSourceRow { Name = "hub", Kind = "jupyterhub", Complete = false, Message = "did not answer" },
            ],
            Environments =
            [
                new EnvironmentRow { Name = "fine", Sources = ["docker"], State = "running", Access = "ok" },
                new EnvironmentRow { Name = "hidden", Sources = ["docker"], State = "running", Access = "unknown", Message = "it ended meanwhile" },
                new EnvironmentRow { Name = "closed", Sources = ["docker"], State = "running", Access = "denied", Problems = [new AccessProblemRow { Store = "users", Path = "ada", Count = 3, Message = "cannot write to users:ada", Advice = "chown -R 1000:100 /srv/users/ada" }] },
            ],
        };
        var config = Reading.Good("stores: { lab: { kind: memory } }\nenvironments: { docker: { kind: docker } }");
        var results = await Doctor.LookAsync(Doctor.Checks.Where(check => check.Name == "environments"), new LabConfig(_lab).Health(null) with { Config = config, ReadEnvironments = (_, _) => Task.FromResult(found) }, DaemonFixture.None);
        Assert.Equal(
        [
            ("ok", "docker", "3 environments, 0 users; whoever can use its socket has the rights of root on this machine"),
            ("error", "hub", "did not answer"),
            ("warning", "hidden", "access is not known: it ended meanwhile"),
            ("warning", "closed", "cannot write to users:ada (2 more)"),
            ("ok", null, "1 environment can open the directories it mounts"),
        ], results.Select(row => (row.Result, row.Subject, row.Message)));
        Assert.Equal("chown -R 1000:100 /srv/users/ada", results[3].Advice);
    }
}
