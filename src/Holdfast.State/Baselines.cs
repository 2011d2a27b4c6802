using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;
using Holdfast.State.Sqlite;
using System.Runtime.CompilerServices;

namespace Holdfast.State;

/// <summary>What sources and destinations last agreed on.</summary>
internal sealed class Baselines(Gate writer, Gate reader) : IBaselines
{
    private const int Chunk = 1024;

    public ValueTask<SyncPair> OpenPairAsync(string job, string destinationUuid, CancellationToken cancellation) =>
        writer.WriteAsync(
            connection =>
            {
                connection.Prepare("INSERT INTO legs (job, destination_uuid) VALUES (?1, ?2) ON CONFLICT DO NOTHING").Bind(1, job).Bind(2, destinationUuid).Run();
                return Find(connection, job, destinationUuid)!;
            },
            cancellation);

    public ValueTask<SyncPair?> FindPairAsync(string job, string destinationUuid, CancellationToken cancellation) =>
        reader.RunAsync(connection => Find(connection, job, destinationUuid), cancellation);

    public ValueTask RenameAsync(SyncPair pair, string job, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                const string OfPair = " SET job = ?1 WHERE destination_uuid = ?2 AND job = ?3";
                connection.Prepare("DELETE FROM legs WHERE job = ?1 AND destination_uuid = ?2").Bind(1, job).Bind(2, pair.DestinationUuid).Run();
                foreach (var table in (string[])["legs", "runs", "transfers"])
                    connection.Prepare("UPDATE " + table + OfPair).Bind(1, job).Bind(2, pair.DestinationUuid).Bind(3, pair.Job).Run();
                // The next segment has all runs, under the new name.
                connection.Prepare("UPDATE catalogs SET through_run = 0 WHERE leg = ?1").Bind(1, pair.Id).Run();
            },
            cancellation);

    public ValueTask<long> BytesAsync(SyncPair pair, CancellationToken cancellation) =>
        reader.RunAsync(
            connection => connection.Prepare("SELECT coalesce(sum(coalesce(u.size, b.size)), 0) FROM baseline b LEFT JOIN baseline_updates u USING (leg, key) WHERE b.leg = ?1 AND b.kind = 1").Bind(1, pair.Id).First(),
            cancellation);

    public ValueTask<long> CountGoneAsync(SyncPair pair, CancellationToken cancellation) =>
        reader.RunAsync(connection => connection.Prepare("SELECT count(*) FROM baseline WHERE leg = ?1 AND gone_unix > 0").Bind(1, pair.Id).First(), cancellation);

    public ValueTask<GoneFiles?> GoneAsync(SyncPair pair, DateTimeOffset since, CancellationToken cancellation) =>
        reader.RunAsync<GoneFiles?>(
            connection =>
            {
                var last = connection.Prepare("SELECT gone_unix FROM baseline WHERE leg = ?1 AND gone_unix > 0 ORDER BY gone_steady DESC LIMIT 1").Bind(1, pair.Id);
                var isRecent = last.Step() && last.Int64(0) >= since.ToUnixTimeSeconds();
                last.Reset();
                if (!isRecent) return null;
                var row = connection.Prepare(
                    "SELECT sum(gone >= ?2), sum(CASE WHEN gone >= ?2 THEN size ELSE 0 END), sum(gone = 0), sum(CASE WHEN gone = 0 THEN size ELSE 0 END), sum(gone = 0 AND placed >= ?2) FROM ("
                    + "SELECT coalesce(u.gone_unix, b.gone_unix) AS gone, coalesce(u.size, b.size) AS size, coalesce(u.placed_unix, b.placed_unix) AS placed "
                    + "FROM baseline b LEFT JOIN baseline_updates u USING (leg, key) WHERE b.leg = ?1 AND b.kind = 1)").Bind(1, pair.Id).Bind(2, since.ToUnixTimeSeconds());
                row.Step();
                var gone = new GoneFiles(row.Int64(0), row.Int64(1), row.Int64(2), row.Int64(3), row.Int64(4));
                row.Reset();
                return gone.Files == 0 ? null : gone;
            },
            cancellation);

    public ValueTask<IReadOnlyList<(SyncPair Pair, string Store)>> PairsAsync(string job, CancellationToken cancellation) =>
        reader.ListAsync(
            connection => connection.Prepare(
                "SELECT l.id, l.destination_uuid, l.source_file_system, l.destination_file_system, l.entries, s.name FROM legs l JOIN stores s ON s.uuid = l.destination_uuid WHERE l.job = ?1 ORDER BY s.seen, l.id").Bind(1, job),
            row => (new SyncPair(row.Int64(0), job, row.Text(1), row.Text(2), row.Text(3), row.Int64(4)), row.Text(5)),
            cancellation);

    public ValueTask SetFileSystemsAsync(SyncPair pair, string source, string destination, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("UPDATE legs SET source_file_system = ?2, destination_file_system = ?3 WHERE id = ?1 AND (source_file_system, destination_file_system) IS NOT (?2, ?3)").Bind(1, pair.Id).Bind(2, source).Bind(3, destination).Run(),
            cancellation);

    // destination_ctime_ns is NULL where it equals the source's: then it must be kept before that changes.
    // Of a source with an ACL (flag 2), only the status time shows that the mode changed.
    private const string ChangeSource =
        "UPDATE baseline SET destination_ctime_ns = coalesce(destination_ctime_ns, ctime_ns), ctime_ns = ?5 "
        + "WHERE leg = ?1 AND key = ?2 AND inode = ?3 AND ctime_ns = ?4 AND flags & 2 = 0";

    private const string ChangeDestination =
        "UPDATE baseline SET destination_ctime_ns = ?5 WHERE leg = ?1 AND key = ?2 AND coalesce(destination_inode, inode) = ?3 AND coalesce(destination_ctime_ns, ctime_ns) = ?4";

    public ValueTask ChangeStatusAsync(SyncPair pair, bool isSource, IReadOnlyList<StatusChange> changes, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var change in changes)
                {
                    var key = Values.Key(change.Path, change.IsDirectory);
                    BaselineWriter.FoldRow(connection, pair.Id, key);
                    connection.Prepare(isSource ? ChangeSource : ChangeDestination).Bind(1, pair.Id).Bind(2, key)
                        .Bind(3, unchecked((long)change.Inode)).Bind(4, change.Before).Bind(5, change.After).Run();
                }
            },
            cancellation);

    public ValueTask<bool> IsKnownConflictAsync(SyncPair pair, Conflict conflict, CancellationToken cancellation) =>
        reader.RunAsync(
            connection => connection.Prepare("SELECT 1 FROM conflicts WHERE leg = ?1 AND path = ?2 AND seen = ?3").Bind(1, pair.Id).Bind(2, conflict.Path.Bytes).Bind(3, conflict.Seen).Any(),
            cancellation);

    public ValueTask AddConflictsAsync(SyncPair pair, IReadOnlyList<Conflict> conflicts, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var conflict in conflicts)
                    connection.Prepare("INSERT INTO conflicts (leg, path, seen) VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET seen = ?3").Bind(1, pair.Id).Bind(2, conflict.Path.Bytes).Bind(3, conflict.Seen).Run();
            },
            cancellation);

    public ValueTask<IReadOnlyList<KnownMount>> MountsAsync(SyncPair pair, CancellationToken cancellation) =>
        reader.ListAsync(
            connection => connection.Prepare("SELECT path, file_system FROM mounts WHERE leg = ?1 ORDER BY path").Bind(1, pair.Id),
            row => new KnownMount(row.Path(0), row.Text(1)),
            cancellation);

    public ValueTask AddMountAsync(SyncPair pair, KnownMount mount, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("INSERT INTO mounts (leg, path, file_system) VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET file_system = ?3")
                .Bind(1, pair.Id).Bind(2, mount.Path.Bytes).Bind(3, mount.FileSystem).Run(),
            cancellation);

    public ValueTask RemoveMountsAsync(SyncPair pair, IReadOnlyList<TreePath> paths, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                foreach (var path in paths) connection.Prepare("DELETE FROM mounts WHERE leg = ?1 AND path = ?2").Bind(1, pair.Id).Bind(2, path.Bytes).Run();
            },
            cancellation);

    public IAsyncEnumerable<BaselineEntry> ReadAsync(SyncPair pair, Scope scope, CancellationToken cancellation) =>
        new GroupedListing<BaselineEntry>(ReadGroupsAsync(new BaselineCursor(pair.Id, ScopeRanges.Of(scope), Chunk), cancellation), cancellation);

    public IAsyncEnumerable<BaselineEntry> ReadPackedAsync(SyncPair pair, CancellationToken cancellation)
    {
        var cursor = new BaselineCursor(pair.Id, ScopeRanges.Of(Scope.All), Chunk) { Pack = files => new SettledEntries(files, (settled, token) => ReadSettledAsync(pair, settled, token)) };
        return new GroupedListing<BaselineEntry>(ReadGroupsAsync(cursor, cancellation), cancellation) { IsPacked = true };
    }

    public ValueTask SettleAsync(SyncPair pair, IReadOnlyList<SettledFiles> files, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => SettledRows.Add(connection, pair.Id, files), cancellation);

    private async IAsyncEnumerable<List<Listed<BaselineEntry>>> ReadGroupsAsync(BaselineCursor cursor, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (!cursor.IsDone)
        {
            cancellation.ThrowIfCancellationRequested();
            var rows = await reader.RunAsync(cursor.Next, cancellation);
            for (var i = 0; i < rows.Count; i += GroupedListing<BaselineEntry>.GroupSize)
                yield return rows.GetRange(i, Math.Min(GroupedListing<BaselineEntry>.GroupSize, rows.Count - i));
        }
    }

    private async ValueTask<List<BaselineEntry>> ReadSettledAsync(SyncPair pair, SettledFiles files, CancellationToken cancellation)
    {
        var cursor = new BaselineCursor(pair.Id, [ScopeRanges.Between(files.First, files.Last)], Chunk);
        var rows = new List<BaselineEntry>(files.Count);
        while (!cursor.IsDone) rows.AddRange((await reader.RunAsync(cursor.Next, cancellation)).Select(row => row.Entry!));
        return rows;
    }

    // The condition repeats the partial index's own, without which SQLite cannot use it. Unless told to, it would read the whole baseline instead.
    private const string WithLinks = "INDEXED BY baseline_links WHERE leg = ?1 AND inode = ?2 AND links > 1 AND kind <> 2 AND " + BaselineRows.IsNewest;

    public ValueTask<IReadOnlyList<BaselineEntry>> FindLinksAsync(SyncPair pair, Entry source, bool asItIs, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<BaselineEntry>>(
            connection =>
            {
                var found = new List<BaselineEntry>();
                var row = connection.Prepare(BaselineRows.Select + WithLinks + "AND key <> ?3" + (asItIs ? " AND size = ?4 AND mtime_ns = ?5" : "") + " ORDER BY key LIMIT 100")
                    .Bind(1, pair.Id).Bind(2, unchecked((long)source.Inode)).Bind(3, source.Path.Bytes);
                if (asItIs) row.Bind(4, source.Size).Bind(5, source.Mtime);
                while (row.Step()) found.Add(BaselineRows.Read(row));
                return found;
            },
            cancellation);

    public ValueTask<IReadOnlyList<BaselineEntry>> NamesAsync(SyncPair pair, ulong sourceInode, CancellationToken cancellation) =>
        reader.ListAsync(
            connection => connection.Prepare(BaselineRows.Select + WithLinks + "ORDER BY key").Bind(1, pair.Id).Bind(2, unchecked((long)sourceInode)),
            BaselineRows.Read,
            cancellation);

    // An index of all inodes would slow down every run, and few runs meet a new hard link.
    public ValueTask<IReadOnlyList<TreePath>> FindSingleNamesAsync(
        SyncPair pair, IReadOnlySet<ulong> sourceInodes, CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<TreePath>>(
            connection =>
            {
                const string Files = "WHERE leg = ?1 AND kind <> 2 AND links = 1 AND gone_unix = 0";
                var names = new List<TreePath>();
                var row = connection.Prepare(
                    $"SELECT inode, key FROM baseline {Files} "
                    + $"UNION ALL SELECT inode, key FROM baseline_updates {Files}");
                row.Bind(1, pair.Id);
                while (row.Step())
                {
                    var inode = unchecked((ulong)row.Int64(0));
                    if (sourceInodes.Contains(inode)) names.Add(Values.Path(row.Bytes(1)));
                }
                return names;
            },
            cancellation);

    public ValueTask<PartHashes?> PartsAsync(ContentHash hash, CancellationToken cancellation) =>
        reader.RunAsync(
            connection => connection.Prepare("SELECT size, hashes FROM parts WHERE hash = ?1 LIMIT 1").Bind(1, hash.Value.Span)
                .FirstOrDefault(row => new PartHashes(row.Int64(0), row.Memory(1))),
            cancellation);

    private static SyncPair? Find(Connection connection, string job, string destinationUuid) =>
        connection.Prepare("SELECT id, source_file_system, destination_file_system, entries FROM legs WHERE job = ?1 AND destination_uuid = ?2").Bind(1, job).Bind(2, destinationUuid)
            .FirstOrDefault(row => new SyncPair(row.Int64(0), job, destinationUuid, row.Text(1), row.Text(2), row.Int64(3)));
}
