using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Countdowns of directories without a user, and what sources of environments answered.</summary>
internal sealed class Orphans(Gate writer, Gate reader) : IOrphans
{
    public ValueTask<IReadOnlyDictionary<TreePath, OrphanCountdown>> ListAsync(string job, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyDictionary<TreePath, OrphanCountdown>>(
            connection =>
            {
                var row = connection.Prepare("SELECT directory, inode, since, since_unix, days, counted_unix, announced FROM orphans WHERE job = ?1").Bind(1, job);
                var countdowns = new Dictionary<TreePath, OrphanCountdown>();
                while (row.Step())
                {
                    var directory = row.Path(0);
                    countdowns[directory] = new OrphanCountdown
                    {
                        Directory = directory,
                        Inode = unchecked((ulong)row.Int64(1)),
                        Since = new SteadyMoment(row.Moment(2), row.Int64(3)),
                        Days = row.Int32(4),
                        Counted = row.Int64(5),
                        Announced = row.IsNull(6) ? null : row.Int32(6),
                    };
                }
                return countdowns;
            },
            cancellation);

    public ValueTask ReplaceAsync(string job, IReadOnlyList<OrphanCountdown> countdowns, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                connection.Prepare("DELETE FROM orphans WHERE job = ?1").Bind(1, job).Run();
                foreach (var one in countdowns)
                {
                    connection.Prepare("INSERT INTO orphans (job, directory, inode, since, since_unix, days, counted_unix, announced) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)")
                        .Bind(1, job).Bind(2, one.Directory.Bytes).Bind(3, unchecked((long)one.Inode)).Bind(4, one.Since.Clock).Bind(5, one.Since.Steady)
                        .Bind(6, one.Days).Bind(7, one.Counted).Bind(8, one.Announced).Run();
                }
            },
            cancellation);

    public ValueTask<IReadOnlyDictionary<string, KnownAnswer>> AnswersAsync(CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyDictionary<string, KnownAnswer>>(
            connection =>
            {
                var row = connection.Prepare("SELECT name, entries, seen FROM environment_sources");
                var answers = new Dictionary<string, KnownAnswer>(StringComparer.Ordinal);
                while (row.Step()) answers[row.Text(0)] = new KnownAnswer(row.Int64(1), row.Moment(2));
                return answers;
            },
            cancellation);

    public ValueTask SaveAnswersAsync(IReadOnlyDictionary<string, KnownAnswer> answers, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var (name, answer) in answers.Where(answer => answer.Value.Entries > 0))
                {
                    connection.Prepare("INSERT INTO environment_sources (name, entries, seen) VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET entries = excluded.entries, seen = excluded.seen")
                        .Bind(1, name).Bind(2, answer.Entries).Bind(3, answer.Seen).Run();
                }
            },
            cancellation);

    public ValueTask<TimeSpan> AgeAsync(DateTimeOffset moment, DateTimeOffset now, CancellationToken cancellation) =>
        reader.RunAsync(connection => SteadyClock.Age(connection, moment, now), cancellation);
}
