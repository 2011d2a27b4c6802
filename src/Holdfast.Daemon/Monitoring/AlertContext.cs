using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Monitoring;

/// <summary>What sending notifications needs.</summary>
internal sealed record AlertContext
{
    /// <summary>Creates notifiers for channels.</summary>
    public required Func<ChannelConfig, CancellationToken, ValueTask<INotifier>> Open { get; init; }

    /// <summary>The findings. A channel that fails is reported as a finding.</summary>
    public required IFindings Findings { get; init; }

    /// <summary>Reads how the jobs stand, for summaries and to say what is at risk.</summary>
    public required Func<CancellationToken, Task<CurrentProblems>> ReadHealth { get; init; }

    /// <summary>Names of the jobs with a run whose result is not published yet.</summary>
    public Func<IReadOnlyCollection<string>> Running { get; init; } = () => [];

    /// <summary>Name of this machine.</summary>
    public required string Host { get; init; }

    public required ILog Log { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>Randomness for delays, so that many machines do not retry at the same moment.</summary>
    public required Random Random { get; init; }
}

/// <summary>Delays between attempts to send a notification.</summary>
internal static class AlertBackoff
{
    private static readonly Backoff Temporary = new(TimeSpan.FromSeconds(30), TimeSpan.FromHours(1));
    private static readonly Backoff Permanent = Temporary with { First = TimeSpan.FromMinutes(15) };

    /// <summary>The delay before the next attempt.</summary>
    /// <param name="failures">Number of earlier failures.</param>
    /// <param name="problem">The latest failure.</param>
    /// <param name="random">Randomness.</param>
    public static TimeSpan Of(long failures, NotifyException problem, Random random)
    {
        // What only a person can correct takes longer.
        var wait = (problem.IsPermanent ? Permanent : Temporary).After(failures + 1, random);
        return problem.RetryAfter is { } asked && asked > wait ? asked < TimeSpan.FromDays(1) ? asked : TimeSpan.FromDays(1) : wait;
    }
}
