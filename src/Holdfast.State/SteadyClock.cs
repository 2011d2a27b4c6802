using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Adds up the time between runs. Every run is a reading, kept in its row.</summary>
internal static class SteadyClock
{
    // A longer gap is no pause between regular runs.
    private const long LongestPause = 100 * 86_400;
    private static readonly long Longest = (long)SteadyTime.Longest.TotalSeconds;

    /// <summary>The time now, by the runs there are.</summary>
    public static SteadyTime Read(Connection connection, DateTimeOffset now)
    {
        var clock = now.ToUnixTimeSeconds();
        if (Reading(connection.Prepare("SELECT started, steady_unix FROM runs ORDER BY number DESC LIMIT 1")) is not { } last) return new SteadyTime(now, clock);
        var passed = clock - last.Clock.ToUnixTimeSeconds();
        if (Math.Abs(passed) <= Longest) return new SteadyTime(now, last.Steady + Math.Max(passed, 0));
        var jump = TimeSpan.FromSeconds(passed);
        // A clock that was wrong for a while goes on from where it was right. Without that a machine whose clock is wrong at each start would age a week a day.
        if (Nearest(connection, now) is { } known && known.Steady + Math.Max(clock - known.Clock.ToUnixTimeSeconds(), 0) is var steady && steady >= last.Steady - Longest)
            return new SteadyTime(now, steady) { Jump = jump };
        var counted = passed is > 0 and <= LongestPause ? Longest : 0;
        return new SteadyTime(now, last.Steady + counted) { Jump = jump, Uncounted = Math.Max(passed - counted, 0) };
    }

    /// <summary>
    /// The reading of a moment when something of a run was kept. Where the state does not know the run, others tell when that was: by the runs
    /// around it, and never before the state's own first run.
    /// </summary>
    /// <param name="connection">The state.</param>
    /// <param name="run">The run.</param>
    /// <param name="since">When it was, as others say.</param>
    /// <param name="now">What the clock shows.</param>
    public static long Of(Connection connection, string run, DateTimeOffset since, DateTimeOffset now)
    {
        if (Reading(connection.Prepare("SELECT started, steady_unix FROM runs WHERE id = ?1").Bind(1, run)) is { } known)
            return known.Steady + Read(connection, now).UnsureOf(known.Steady - known.Clock.ToUnixTimeSeconds());
        if (Reading(connection.Prepare("SELECT started, steady_unix FROM runs ORDER BY number LIMIT 1")) is not { } first) return now.ToUnixTimeSeconds();
        var before = since > now ? null : Reading(connection.Prepare("SELECT started, steady_unix FROM runs INDEXED BY runs_started WHERE started <= ?1 ORDER BY started DESC LIMIT 1").Bind(1, since));
        return before is { } last ? Math.Max(first.Steady, last.Steady + Math.Min((long)(since - last.Clock).TotalSeconds, Longest)) : first.Steady;
    }

    /// <summary>
    /// How long ago a moment was that the clock showed then: by the run before it, and from there on by the time that has passed. Before the first run
    /// nothing but the clock tells.
    /// </summary>
    public static TimeSpan Age(Connection connection, DateTimeOffset moment, DateTimeOffset now)
    {
        if (moment >= now) return TimeSpan.Zero;
        var passed = Read(connection, now).Seconds;
        if (Reading(connection.Prepare("SELECT started, steady_unix FROM runs INDEXED BY runs_started WHERE started <= ?1 ORDER BY started DESC LIMIT 1").Bind(1, moment)) is { } before)
            return TimeSpan.FromSeconds(Math.Max(0, passed - before.Steady - Math.Min((long)(moment - before.Clock).TotalSeconds, Longest)));
        if (Reading(connection.Prepare("SELECT started, steady_unix FROM runs ORDER BY number LIMIT 1")) is not { } first) return now - moment;
        return TimeSpan.FromSeconds(Math.Max(0, passed - first.Steady + Math.Max(0, (long)(first.Clock - moment).TotalSeconds)));
    }

    /// <summary>Lets time go on from the last run of a catalog, as it would have done in the state that was lost.</summary>
    /// <param name="connection">The state.</param>
    /// <param name="last">That run.</param>
    /// <param name="leg">The leg whose catalog was read.</param>
    public static void Continue(Connection connection, string last, long leg)
    {
        connection.Prepare(
            "UPDATE runs SET steady_unix = min(runs.steady_unix, last.steady_unix + min(max(strftime('%s', substr(runs.started, 1, 19)) - strftime('%s', substr(last.started, 1, 19)), 0), ?2)) "
            + "FROM runs AS last WHERE last.id = ?1 AND runs.number > last.number").Bind(1, last).Bind(2, Longest).Run();
        // A clock that is behind has made the runs of a new state earlier than that one, and so old at once.
        const string Earlier = "FROM runs last, runs own WHERE last.id = ?1 AND last.imported AND NOT own.imported AND own.state = 'running' AND own.number < last.number";
        var behind = connection.Prepare($"SELECT coalesce(min(last.steady_unix - own.steady_unix), 0) {Earlier}").Bind(1, last).First();
        if (behind > 0)
        {
            connection.Prepare("UPDATE runs SET steady_unix = steady_unix + ?1 WHERE NOT imported").Bind(1, behind).Run();
            connection.Prepare("UPDATE baseline SET gone_steady = gone_steady + ?2 WHERE gone_unix > 0 AND gone_steady > 0 AND leg <> ?1").Bind(1, leg).Bind(2, behind).Run();
        }
        // The run that reads the catalog has no further rows yet.
        foreach (var run in connection.Prepare($"SELECT own.id {Earlier} ORDER BY own.number").Bind(1, last).All(row => row.Text(0))) MoveToEnd(connection, run);
    }

    /// <summary>Makes a run the last reading, unless operations refer to its number.</summary>
    public static void MoveToEnd(Connection connection, string run) =>
        connection.Prepare("UPDATE runs SET number = (SELECT max(number) + 1 FROM runs) WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM operations WHERE run = runs.number)").Bind(1, run).Run();

    /// <summary>Reads a row of <c>started, steady_unix</c>; null when there is none.</summary>
    public static SteadyMoment? Reading(Statement row)
    {
        if (!row.Step()) return null;
        var reading = new SteadyMoment(row.Moment(0), row.Int64(1));
        row.Reset();
        return reading;
    }

    private static SteadyMoment? Nearest(Connection connection, DateTimeOffset now) =>
        Reading(connection.Prepare("SELECT started, steady_unix FROM runs INDEXED BY runs_started WHERE started BETWEEN ?1 AND ?2 ORDER BY number DESC LIMIT 1")
            .Bind(1, now - SteadyTime.Longest).Bind(2, now + SteadyTime.Longest));
}
