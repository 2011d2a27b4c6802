using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Reports that the clock differs by more than a week from that of the last run. Only the first run after the change notices it.</summary>
internal static class ClockFinding
{
    public const string Code = "clock";

    // A machine may be switched off for weeks. A longer gap is more likely a wrong clock.
    private static readonly TimeSpan Default = TimeSpan.FromDays(100);

    /// <summary>Returns the finding; none when the clock is as expected.</summary>
    public static IReadOnlyList<Finding> Of(SteadyTime time)
    {
        if (time.Jump == TimeSpan.Zero) return [];
        var days = HumanFormat.Of((long)Math.Round(time.Jump.Duration().TotalDays), "day");
        var message = time.Jump > TimeSpan.Zero
            ? $"the clock is {days} ahead of the last run; retention does not count that time, so that a wrong clock does not delete versions early"
            : $"the clock is {days} behind the last run; retention continues as if no time had passed";
        var severity = time.Jump > TimeSpan.Zero && time.Jump < Default ? Severity.Info : Severity.Warning;
        return [new Finding(Code, severity, TreePath.Root, message, "check the clock and its synchronization by NTP: timedatectl")];
    }
}
