using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Monitoring.Status;

public sealed class DiskLevelTests
{
    [Theory]
    [InlineData(50, null, null)]
    [InlineData(4.9, null, Severity.Warning)]
    [InlineData(0.9, null, Severity.Error)]
    [InlineData(5.2, null, null)]
    [InlineData(5.2, Severity.Warning, Severity.Warning)]
    [InlineData(5.6, Severity.Warning, null)]
    [InlineData(1.2, Severity.Warning, Severity.Warning)]
    [InlineData(1.2, Severity.Error, Severity.Error)]
    [InlineData(1.6, Severity.Error, Severity.Warning)]
    [InlineData(60, Severity.Error, null)]
    public void Room_that_hovers_at_a_threshold_is_judged_as_before(
        double percent,
        Severity? before,
        Severity? level
    ) => Assert.Equal(level, DiskLevel.Of(new Capacity(1000, (long)(percent * 10), 0, 0), 1, before));

    [Fact]
    public void Whichever_is_scarcer_of_bytes_and_files_decides() =>
        Assert.Equal(Severity.Error, DiskLevel.Of(new Capacity(1000, 900, 1000, 3), 1));
}
