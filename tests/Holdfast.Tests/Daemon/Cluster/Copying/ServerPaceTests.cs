using Holdfast.Daemon.Cluster.Copying;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

public sealed class ServerPaceTests
{
    private readonly TestTime _time = new();

    [Theory]
    [InlineData(0, false, true, 0)]
    [InlineData(1, false, true, 10)]
    [InlineData(9, false, true, 180)]
    [InlineData(9, false, false, 60)]
    [InlineData(9, true, true, 20)]
    [InlineData(9, true, false, 10)]
    public void Updates_that_replace_files_again_and_again_are_spaced_out(
        int updates,
        bool isEphemeral,
        bool hasOthers,
        int seconds
    )
    {
        var pace = new ServerPace(_time);
        pace.Updated(hasReplaced: false);
        for (var i = 0; i < updates; i++)
            pace.Updated(hasReplaced: true);

        Assert.True(IsDue(pace, isEphemeral, hasOthers, isUrgent: true));
        _time.Advance(TimeSpan.FromSeconds(Math.Max(seconds - 1, 0)));
        Assert.Equal(seconds == 0, IsDue(pace, isEphemeral, hasOthers));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(IsDue(pace, isEphemeral, hasOthers));
    }

    [Fact]
    public void An_origin_is_gone_after_ten_minutes_without_an_answer()
    {
        var pace = new ServerPace(_time);
        _time.Advance(TimeSpan.FromHours(1));
        pace.OriginAnswered();
        Assert.False(pace.IsOriginGone);

        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.True(pace.IsOriginGone);
    }

    private static bool IsDue(ServerPace pace, bool isEphemeral, bool hasOthers, bool isUrgent = false) =>
        pace.WaitAsync(
            isEphemeral,
            () => hasOthers,
            () => isUrgent,
            new CancellationToken(canceled: true)
        ).IsCompletedSuccessfully;
}
