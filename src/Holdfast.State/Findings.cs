using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Findings that are open or were. One that is seen again under the same job, code, path and store is the same finding.</summary>
internal sealed class Findings(Gate writer, Gate reader) : IFindings
{
    private const string Select =
        "SELECT id, job, code, severity, path, message, advice, store, since, closed, made, until, note, by, more, subject, cause FROM findings LEFT JOIN marks ON marks.finding = findings.id ";

    public ValueTask<FindingChange> ReplaceAsync(string job, string store, Scope scope, IReadOnlyList<Finding> findings, DateTimeOffset now, CancellationToken cancellation) =>
        writer.WriteAsync(connection => new FindingWriter(connection, job, store, Values.Text(now)).Replace(scope, findings), cancellation);

    public ValueTask<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>> OpenAsync(string? job, int limit, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<(string Job, Finding Finding, DateTimeOffset Since)>>(
            connection =>
            {
                var row = connection.Prepare(
                    "SELECT job, code, severity, path, message, advice, store, since, subject, cause FROM findings WHERE closed IS NULL AND (?1 IS NULL OR job = ?1) "
                    + "ORDER BY severity DESC, job, code, more, path LIMIT ?2").Bind(1, job).Bind(2, limit);
                var found = new List<(string, Finding, DateTimeOffset)>();
                while (row.Step())
                {
                    var path = row.Path(3);
                    var finding = new Finding(row.Text(1), (Severity)row.Int32(2), path, row.Text(4), row.TextOrNull(5))
                    {
                        Store = row.TextOrNull(6),
                        Subject = row.TextOrNull(8),
                        Cause = row.TextOrNull(9),
                    };
                    found.Add((row.Text(0), finding, row.Moment(7)));
                }
                return found;
            },
            cancellation);

    public ValueTask<IReadOnlyList<KnownFinding>> ListAsync(FindingFilter filter, int limit, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<KnownFinding>>(
            connection => Read(connection.Prepare(Select + "WHERE (?1 IS NULL OR job = ?1) AND severity >= ?2 AND (?3 OR closed IS NULL) AND id > ?4 "
                + (filter.ByNumber ? "ORDER BY id LIMIT ?5" : "ORDER BY closed IS NOT NULL, severity DESC, job, code, more, path, id DESC LIMIT ?5"))
                .Bind(1, filter.Job).Bind(2, (long)filter.MinSeverity).Bind(3, filter.WithClosed ? 1 : 0).Bind(4, filter.After).Bind(5, limit)),
            cancellation);

    public ValueTask<KnownFinding?> FindAsync(long id, CancellationToken cancellation) =>
        reader.RunAsync(connection => Read(connection.Prepare(Select + "WHERE id = ?1").Bind(1, id)).FirstOrDefault(), cancellation);

    public ValueTask<bool> MarkAsync(IReadOnlyList<long> ids, FindingMark? mark, CancellationToken cancellation) =>
        writer.WriteAsync(
            connection =>
            {
                if (!ids.All(id => IsOpen(connection, id))) return false;
                foreach (var id in ids)
                {
                    connection.Prepare("DELETE FROM marks WHERE finding = ?1").Bind(1, id).Run();
                    if (mark is null) continue;
                    connection.Prepare("INSERT INTO marks (finding, mark, until, note, by, made) VALUES (?1, ?2, ?3, ?4, ?5, ?6)")
                        .Bind(1, id).Bind(2, mark.Until is null ? "acknowledged" : "snoozed").Bind(3, mark.Until)
                        .Bind(4, mark.Note).Bind(5, mark.By).Bind(6, mark.Made).Run();
                }
                return true;
            },
            cancellation);

    private static bool IsOpen(Connection connection, long id) =>
        connection.Prepare("SELECT 1 FROM findings WHERE id = ?1 AND closed IS NULL").Bind(1, id).Any();

    private static List<KnownFinding> Read(Statement row)
    {
        var found = new List<KnownFinding>();
        while (row.Step())
        {
            var path = row.Path(4);
            found.Add(new KnownFinding
            {
                Id = row.Int64(0),
                Job = row.Text(1),
                Finding = new Finding(row.Text(2), (Severity)row.Int32(3), path, row.Text(5), row.TextOrNull(6))
                {
                    Store = row.TextOrNull(7),
                    More = row.Int64(14),
                    Subject = row.TextOrNull(15),
                    Cause = row.TextOrNull(16),
                },
                Since = row.Moment(8),
                Closed = row.MomentOrNull(9),
                Mark = row.TextOrNull(10) is { } made
                    ? new FindingMark(row.MomentOrNull(11), row.TextOrNull(12), row.TextOrNull(13), Values.Moment(made)) : null,
            });
        }
        return found;
    }
}
