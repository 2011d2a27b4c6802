using Holdfast.Contracts;

namespace Holdfast.Tests.Cli;

public sealed class AcknowledgedCheckTests : IDisposable
{
    private readonly BackupFixture _stage = new("");

    public void Dispose() => _stage.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acknowledged_damage_no_longer_fails_a_check_and_new_damage_does(bool isMissing)
    {
        _stage.Write("data/a", "aaaa");
        _stage.Write("data/b", "bbbb");
        await _stage.DayAsync();
        Damage("a");
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        foreach (var row in BackupFixture.Rows(await _stage.RunAsync(null, "findings", "--json")))
            await _stage.RunAsync(null, "findings", "ack", row.GetProperty("id").ToString());

        Assert.Contains(
            "Acknowledged",
            await _stage.RunAsync(ExitCode.Done, "verify", "--read"),
            StringComparison.Ordinal
        );
        Damage("b");
        await _stage.RunAsync(ExitCode.Failed, "verify", "--read");

        void Damage(string name)
        {
            var copy = _stage.Place("one", name);
            if (isMissing)
                File.Delete(copy);
            else
            {
                File.WriteAllText(copy, "xxxx");
                File.SetLastWriteTimeUtc(copy, File.GetLastWriteTimeUtc(_stage.Place("data", name)));
            }
        }
    }
}
