using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Tests.Daemon.Configuration;

namespace Holdfast.Tests.Daemon.Legacy.DataSync;

[Trait("row", "L17")]
public sealed class LegacySyncSwitchTests
{
    private const string Table = "/etc/cron.d/ai-lab";
    private readonly FakeMachine _machine = new() { Files = { [Table] = "*/5 * * * * root /srv/lab/automated-data-sync.sh --once\n", ["/etc/cron.daily/lab"] = "exec /srv/lab/sync-data-management.sh\n" } };

    [Fact]
    public async Task What_is_still_active_afterwards_is_reported_with_the_reason()
    {
        var results = await DisableAsync(command =>
        {
            if (!command.Contains(Table, StringComparison.Ordinal)) return "permission denied";
            _machine.Files[Table] = $"# disabled: {_machine.Files[Table]}";
            return null;
        });
        Assert.Equal([(Table, null), ("/etc/cron.daily/lab", "permission denied")], results.Select(result => (result.Sync.Name, result.Problem)));
    }

    [Fact]
    public async Task A_command_that_changes_nothing_has_not_disabled_anything() =>
        Assert.All(await DisableAsync(_ => null), result => Assert.Equal("it is still active", result.Problem));

    private Task<IReadOnlyList<LegacySyncResult>> DisableAsync(Func<string, string?> run) =>
        new LegacySyncSwitch(new LegacySyncFinder(_machine), TimeProvider.System) { Run = (command, _) => Task.FromResult(run(command)) }.DisableAsync([], TestContext.Current.CancellationToken);
}
