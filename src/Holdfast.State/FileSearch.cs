using System.Globalization;
using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Searches the paths of all snapshots, and then those that only a trash has. It reads a limited number of rows at a
/// time, so that other queries do not wait for long.
/// </summary>
internal sealed class FileSearch(Gate reader, FileQuery query)
{
    private const int RowsAtATime = 50_000;
    private const int BlocksAtATime = 2_000;
    private const string TrashCursor = "deleted.";

    // The wanted store is ?4, and ?5 are the jobs that copy from it. Parts of a job have names such as JOB.3-of-16.
    private const string IsCopying =
        "EXISTS (SELECT 1 FROM json_each(?5) j WHERE job = j.value OR job GLOB j.value || '.*-of-*')";

    // Those with the latest snapshots first.
    private const string Legs =
        "SELECT l.id, job, destination_uuid, coalesce((SELECT name FROM stores s WHERE s.uuid = l.destination_uuid "
        + $"ORDER BY seen DESC LIMIT 1), '') AS store FROM legs l WHERE ?4 IS NULL OR store = ?4 OR {IsCopying} "
        + "ORDER BY (SELECT max(time_ns) FROM snapshots WHERE leg = l.id) DESC, l.id";

    private const string GoneKeys =
        "SELECT key FROM baseline INDEXED BY baseline_gone WHERE leg = ?1 AND gone_unix > 0 AND key >= ?2 AND key < ?3 "
        + "ORDER BY key";

    private const string TrashKeys =
        "SELECT key FROM operations INDEXED BY operations_kept WHERE trash IS NOT NULL AND key >= ?1 AND key < ?2 "
        + "ORDER BY key";

    // The newest version of the key ?1 in each store that no longer has the file. Without ?3, no snapshot has it.
    private const string Trashed =
        $"{Versions.Columns}, r.job, r.destination FROM operations o JOIN runs r ON r.number = o.run WHERE o.rowid IN ("
        + "SELECT max(k.rowid) FROM operations k INDEXED BY operations_kept JOIN runs m ON m.number = k.run "
        + "WHERE k.trash IS NOT NULL AND k.key = ?1 AND NOT EXISTS (SELECT 1 FROM legs l "
        + "WHERE l.destination_uuid = m.destination_uuid AND (EXISTS (SELECT 1 FROM baseline WHERE leg = l.id AND key = ?1) "
        + "OR NOT ?3 AND EXISTS (SELECT 1 FROM states WHERE leg = l.id AND key = ?1))) GROUP BY m.destination_uuid) "
        + $"AND o.rowid > ?2 AND (?4 IS NULL OR r.destination = ?4 OR {IsCopying}) ORDER BY o.rowid";

    // What the latest run of a job to a store could not copy.
    private const string Failed =
        "SELECT r.number, o.seq, o.key, o.bytes, o.message, r.job, r.destination FROM operations o "
        + "JOIN runs r ON r.number = o.run "
        + "WHERE r.number IN (SELECT max(number) FROM runs WHERE ended IS NOT NULL GROUP BY job, destination) "
        + $"AND o.outcome = 3 AND (r.number, o.seq) > (?1, ?2) AND (?4 IS NULL OR r.destination = ?4 OR {IsCopying}) "
        + "ORDER BY r.number, o.seq";

    private static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create(
        static (left, right) => left.AsSpan().SequenceCompareTo(right)
    );

    private readonly SearchTerms _terms = new(query.Text);

    private readonly KeyRange _range = query.Directory.IsRoot
        ? new KeyRange([0], ScopeRanges.Last)
        : ScopeRanges.Below(CanonicalOrder.Key(query.Directory, true)) with
        {
            First = ScopeRanges.Behind(CanonicalOrder.Key(query.Directory, true)),
        };

    public async ValueTask<IReadOnlyList<FoundFile>> FindAsync(CancellationToken cancellation)
    {
        var isInTrash = query.After?.StartsWith(TrashCursor, StringComparison.Ordinal) == true;
        var (number, rest) = ParseCursor(isInTrash ? query.After![TrashCursor.Length..] : query.After);
        if (query.Failed)
        {
            var seq = long.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out var given) ? given : -1;
            return await reader.RunAsync(connection => ReadFailed(connection, number, seq), cancellation);
        }
        var after = (Key: ParseKey(rest), Number: query.IsDistinct ? long.MaxValue : number);
        var found = isInTrash ? [] : await FindRecordedAsync(after, cancellation);
        after = isInTrash ? after : ([], 0);
        var first = query.OnlyRecorded ? null : Later(after.Key, _range.First);
        while (found.Count < query.Limit && first is { } from)
            first = await reader.RunAsync(connection => ReadTrash(connection, from, after, found), cancellation);
        return [.. found.Take(query.Limit)];
    }

    private async Task<List<FoundFile>> FindRecordedAsync(
        (byte[] Key, long Number) after,
        CancellationToken cancellation
    )
    {
        var legs = await reader.ListAsync(
            connection => WithStore(connection.Prepare(Legs)),
            row => new Leg(row.Int64(0), row.Text(1), row.Text(2), row.Text(3)),
            cancellation
        );
        var found = new List<Match>();
        foreach (var leg in legs)
        {
            var end = found.Count < query.Limit ? _range.End! : ScopeRanges.Behind(found[^1].Key);
            var own = new List<Match>();
            var first = Later(leg.Id > after.Number ? after.Key : ScopeRanges.Behind(after.Key), _range.First);
            while (own.Count < query.Limit && KeyOrder.Compare(first, end) < 0)
                first = await reader.ReadAsync(connection => ReadNext(connection, leg, first, end, own), cancellation);
            var all = query.IsDistinct
                ? found.Concat(own).DistinctBy(match => TreePath.Trusted(match.Key))
                : found.Concat(own);
            found = [.. all.OrderBy(match => match.Key, KeyOrder).ThenBy(match => match.Leg).Take(query.Limit)];
        }
        return [.. found.Select(match => match.File)];
    }

    // Returns the key at which the search goes on.
    private byte[] ReadNext(Connection connection, Leg leg, byte[] first, byte[] end, List<Match> found)
    {
        var range = query.OnlyDeleted
            ? new KeyRange(first, end)
            : new NameIndex(connection, leg.Id).Find(_terms, first, end, BlocksAtATime);
        if (range is null)
            return end;
        var row = connection.Prepare(query.OnlyDeleted ? GoneKeys : NameIndex.Keys);
        for (row.Bind(1, leg.Id).Bind(2, range.First).Bind(3, range.End!); found.Count < query.Limit && row.Step(); )
        {
            if (!_terms.Matches(row.Bytes(0)))
                continue;
            var key = row.Bytes(0).ToArray();
            if (Describe(connection, leg, key) is { } file)
                found.Add(new Match(key, leg.Id, file));
        }
        row.Reset();
        return range.End!;
    }

    // Null if no copy is left.
    private static FoundFile? Describe(Connection connection, Leg leg, byte[] key)
    {
        var current = StateRows.Current(connection, leg.Id, key);
        if ((current ?? StateRows.Latest(connection, leg.Id, key, long.MaxValue)) is not { Row: var row } state)
            return null;
        DateTimeOffset? deleted = row.GoneAt > 0 ? DateTimeOffset.FromUnixTimeSeconds(row.GoneAt) : null;
        if (current is null)
        {
            // The files of a directory are found by its name, too.
            if (row.IsDirectory || new ContentPlaces(connection, leg.Uuid).Find(row).Count == 0)
                return null;
            // If that snapshot was forgotten, the file was there at least until the first one that was.
            var next = SnapshotRows.From(connection, leg.Id, state.Until);
            deleted = next is { Gap: { } gap } && next.Number > state.Until ? gap.Time : next?.Time;
        }
        var modified = FileTimes.ToTime(row.AsSaved().Mtime);
        return new FoundFile(CursorOf(leg.Id, key), leg.Job, leg.Store, row.Path, row.Kind, row.Size, modified, null)
        {
            Deleted = deleted,
        };
    }

    // Returns the key at which the search goes on; null at the end.
    private byte[]? ReadTrash(
        Connection connection,
        byte[] first,
        (byte[] Key, long Number) after,
        List<FoundFile> found
    )
    {
        var keys = connection.Prepare(TrashKeys).Bind(1, first).Bind(2, _range.End!);
        byte[] key = [];
        for (var count = 0; keys.Step(); count++)
        {
            if (keys.Bytes(0).SequenceEqual(key))
                continue;
            key = keys.Bytes(0).ToArray();
            if (count >= RowsAtATime || found.Count >= query.Limit)
            {
                keys.Reset();
                return key;
            }
            if (!_terms.Matches(key))
                continue;
            var row = WithStore(connection.Prepare(Trashed)).Bind(1, key).Bind(3, query.OnlyDeleted ? 1 : 0);
            row.Bind(2, key.AsSpan().SequenceEqual(after.Key) ? after.Number : -1);
            var versions = row.All(one => DescribeVersion(connection, one));
            found.AddRange(query.IsDistinct ? versions.Take(1) : versions);
        }
        return null;
    }

    private static FoundFile DescribeVersion(Connection connection, Statement row)
    {
        var (version, key, number) = Versions.ReadWithCursor(connection, row);
        return new FoundFile(
            TrashCursor + CursorOf(number, key),
            row.Text(Versions.NextColumn),
            row.Text(Versions.NextColumn + 1),
            version.Path,
            version.Was?.Kind,
            version.Was?.Size ?? 0,
            version.Was is { } was ? FileTimes.ToTime(was.Mtime) : null,
            null
        )
        {
            Deleted = DateTimeOffset.FromUnixTimeSeconds(version.Span.Until),
        };
    }

    private List<FoundFile> ReadFailed(Connection connection, long run, long seq)
    {
        var found = new List<FoundFile>();
        var row = WithStore(connection.Prepare(Failed)).Bind(1, run).Bind(2, seq);
        while (found.Count < query.Limit && row.Step())
        {
            var path = Values.Path(row.Bytes(2));
            if (!_terms.Matches(row.Bytes(2)) || !(query.Directory.IsRoot || path.IsBelow(query.Directory)))
                continue;
            var cursor = string.Create(CultureInfo.InvariantCulture, $"{row.Int64(0)}.{row.Int64(1)}");
            found.Add(new FoundFile(cursor, row.Text(5), row.Text(6), path, null, row.Int64(3), null, row.Text(4)));
        }
        row.Reset();
        return found;
    }

    private Statement WithStore(Statement statement) =>
        statement
            .Bind(4, query.Store)
            .Bind(5, new JsonArray([.. query.Jobs.Select(job => JsonValue.Create(job))]).ToJsonString());

    private static byte[] Later(byte[] left, byte[] right) => KeyOrder.Compare(left, right) > 0 ? left : right;

    private static string CursorOf(long number, byte[] key) =>
        string.Create(CultureInfo.InvariantCulture, $"{number}.{Convert.ToHexStringLower(key)}");

    private static (long Number, string Tail) ParseCursor(string? after) =>
        after?.Split('.', 2) is [var head, var tail]
        && long.TryParse(head, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? (number, tail)
            : (-1, "");

    private static byte[] ParseKey(string hex) =>
        hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit) ? Convert.FromHexString(hex) : [];

    private sealed record Leg(long Id, string Job, string Uuid, string Store);

    private sealed record Match(byte[] Key, long Leg, FoundFile File);
}
