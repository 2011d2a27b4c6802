using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Stores that were ever seen.</summary>
internal sealed class KnownStores(Gate writer, Gate reader) : IKnownStores
{
    private const string CopiesToStore =
        "destination_uuid = ?2 AND kind IN ('mirror', 'copy', 'backup', 'archive') AND trigger <> 'plan'";

    // The columns of KnownWriter. ?1: the run in the writer record, ?2: the marker of the store, ?3: its name.
    private const string FindWriter =
        "SELECT EXISTS (SELECT 1 FROM runs WHERE id = ?1 AND NOT imported), "
        + $"coalesce((SELECT 1 FROM runs WHERE {CopiesToStore} AND NOT imported "
        + "AND (done > 0 OR state = 'succeeded') ORDER BY number DESC), 0), "
        + "EXISTS (SELECT 1 FROM takeovers WHERE store = ?3 AND same_machine = 0), "
        + "EXISTS (SELECT 1 FROM takeovers WHERE store = ?3 AND same_machine = 1), "
        // Each run that touches something leaves its id in the store before it does. One that was approved may have
        // begun before others, and ended after them.
        + $"EXISTS (SELECT 1 FROM runs WHERE {CopiesToStore} AND number > (SELECT number FROM runs WHERE id = ?1) "
        + "AND ended > (SELECT ended FROM runs WHERE id = ?1) AND done > 0 "
        + "AND creates + replaces + removes + moves + links + directories + metadata + directory_times > 0)";

    public ValueTask<IReadOnlyList<KnownStore>> ListAsync(CancellationToken cancellation) =>
        reader.RunAsync<IReadOnlyList<KnownStore>>(
            connection =>
            {
                var row = connection.Prepare("SELECT name, location, uuid, file_system_id, seen, label, lineage, forgotten FROM stores");
                var stores = new List<KnownStore>();
                while (row.Step())
                {
                    stores.Add(new KnownStore(row.Text(0), row.Text(1), row.Text(2), row.Text(3), row.Moment(4))
                    {
                        Label = row.Text(5),
                        Lineage = row.Text(6),
                        IsForgotten = row.Int64(7) != 0,
                    });
                }
                return stores;
            },
            cancellation);

    public async ValueTask<IReadOnlyList<KnownDisk>> DisksAsync(string name, CancellationToken cancellation)
    {
        var stores = (await ListAsync(cancellation)).Where(store => store.Name == name && store.IsMarked).OrderByDescending(store => store.SeenAt).DistinctBy(store => store.Uuid).ToArray();
        return await reader.RunAsync<IReadOnlyList<KnownDisk>>(
            connection => [.. stores.Select(store => new KnownDisk(store, CopiedAt(connection, store))
            {
                SharesLabel = store.Label.Length > 0 && stores.Count(other => other.Label == store.Label) > 1,
            })],
            cancellation);
    }

    private static DateTimeOffset? CopiedAt(Connection connection, KnownStore store)
    {
        // A backup asks about these after it has saved everything.
        const RunReasons Saved = RunReasons.Overwritten | RunReasons.MaxDelete | RunReasons.NotRestored;
        var isComplete = $"(state = 'succeeded' OR (state = 'refused' AND kind = 'backup' AND failed + changed = 0 AND reasons <> 0 AND reasons & ~{(int)Saved} = 0))";
        var row = connection.Prepare(
            $"SELECT started FROM runs WHERE destination = ?1 AND destination_uuid = ?2 AND {isComplete} AND was_full = 1 AND trigger <> 'plan' AND kind IN ('mirror', 'copy', 'backup', 'archive') ORDER BY number DESC LIMIT 1")
            .Bind(1, store.Name).Bind(2, store.Uuid);
        if (!row.Step()) return null;
        var copied = row.Moment(0);
        row.Reset();
        return copied;
    }

    public ValueTask SaveAsync(KnownStore store, CancellationToken cancellation) =>
        writer.ChangeLazilyAsync(
            connection =>
            {
                if (!store.IsMarked && Exists(connection, $"{InPlace} AND forgotten = 0 AND substr(uuid, 1, length(?3)) <> ?3", store, StoreFacts.UnmarkedPrefix)) return;
                // What it was not allowed to stand beside was taken for the store by mistake, or has got a marker since.
                if (!Exists(connection, $"{InPlace} AND uuid = ?3", store, store.Uuid))
                    connection.Prepare($"DELETE FROM stores WHERE {InPlace} AND forgotten = 0").Bind(1, store.Name).Bind(2, store.Location).Run();
                connection.Prepare(
                    "INSERT INTO stores (name, location, uuid, file_system_id, seen, label, lineage) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) "
                    + "ON CONFLICT DO UPDATE SET file_system_id = excluded.file_system_id, seen = excluded.seen, label = excluded.label, lineage = excluded.lineage")
                    .Bind(1, store.Name).Bind(2, store.Location).Bind(3, store.Uuid).Bind(4, store.FileSystemId).Bind(5, store.SeenAt).Bind(6, store.Label).Bind(7, store.Lineage).Run();
                // No other store came after all: it is the one that is expected again.
                connection.Prepare($"UPDATE stores SET forgotten = 0 WHERE {InPlace} AND uuid = ?3 AND NOT EXISTS (SELECT 1 FROM stores WHERE {InPlace} AND forgotten = 0)")
                    .Bind(1, store.Name).Bind(2, store.Location).Bind(3, store.Uuid).Run();
            },
            cancellation);

    public async ValueTask FollowAsync(StoreFacts store, IReadOnlyList<string> configured, CancellationToken cancellation)
    {
        var former = (await ListAsync(cancellation))
            .Where(known => known.Uuid == store.Uuid && (known.Name == store.Name ? known.Location != store.Location : !configured.Contains(known.Name, StringComparer.Ordinal))).ToArray();
        if (former.Length == 0) return;
        await writer.ChangeAsync(
            connection =>
            {
                foreach (var known in former)
                {
                    // Disks that were used in turn with it follow too.
                    connection.Prepare("UPDATE OR IGNORE stores SET name = ?1, location = ?2 WHERE name = ?3 AND location = ?4").Bind(1, store.Name).Bind(2, store.Location).Bind(3, known.Name).Bind(4, known.Location).Run();
                    connection.Prepare("DELETE FROM stores WHERE name = ?1 AND location = ?2").Bind(1, known.Name).Bind(2, known.Location).Run();
                    if (known.Name == store.Name) continue;
                    connection.Prepare("UPDATE runs SET destination = ?1 WHERE destination = ?2").Bind(1, store.Name).Bind(2, known.Name).Run();
                    connection.Prepare("UPDATE runs SET source = ?1 WHERE source = ?2").Bind(1, store.Name).Bind(2, known.Name).Run();
                    connection.Prepare("UPDATE findings SET store = ?1 WHERE store = ?2").Bind(1, store.Name).Bind(2, known.Name).Run();
                }
            },
            cancellation);
    }

    public ValueTask<KnownWriter> FindWriterAsync(StoreFacts store, string? run, CancellationToken cancellation) =>
        reader.RunAsync(
            connection =>
            {
                var row = connection.Prepare(FindWriter).Bind(1, run ?? "").Bind(2, store.Uuid).Bind(3, store.Name);
                row.Step();
                var known = new KnownWriter(row.Int64(0) != 0, row.Int64(1) != 0, row.Int64(2) != 0) { IsResumed = row.Int64(3) != 0, IsOutdated = row.Int64(4) != 0 };
                row.Reset();
                return known;
            },
            cancellation);

    public ValueTask TakeOverAsync(string name, bool takesOver, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                connection.Prepare(takesOver ? "INSERT INTO takeovers (store) VALUES (?1) ON CONFLICT DO UPDATE SET same_machine = 0" : "DELETE FROM takeovers WHERE store = ?1").Bind(1, name).Run();
                // Whoever changed it last wrote to its catalogs what was done.
                if (takesOver) Catalogs.MarkUnread(connection, name);
            },
            cancellation);

    public ValueTask TakeOverAllAsync(CancellationToken cancellation) =>
        writer.ChangeAsync(connection => connection.Prepare("INSERT INTO takeovers (store) SELECT DISTINCT name FROM stores WHERE uuid IN (SELECT destination_uuid FROM legs) ON CONFLICT DO UPDATE SET same_machine = 0").Run(), cancellation);

    public ValueTask<KnownTrash?> FindTrashAsync(string storeUuid, string job, CancellationToken cancellation) =>
        reader.RunAsync(
            connection => connection.Prepare("SELECT swept, bytes FROM trash WHERE store_uuid = ?1 AND job = ?2").Bind(1, storeUuid).Bind(2, job)
                .FirstOrDefault(row => new KnownTrash(row.Moment(0), row.Int64(1))),
            cancellation);

    public ValueTask SaveTrashAsync(string storeUuid, string job, KnownTrash trash, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("INSERT INTO trash (store_uuid, job, swept, bytes) VALUES (?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET swept = excluded.swept, bytes = excluded.bytes")
                .Bind(1, storeUuid).Bind(2, job).Bind(3, trash.SweptAt).Bind(4, trash.Bytes).Run(),
            cancellation);

    public ValueTask<bool> ForgetAsync(string name, CancellationToken cancellation) =>
        writer.WriteAsync(
            connection => connection.Prepare("DELETE FROM stores WHERE name = ?1 AND substr(uuid, 1, length(?2)) = ?2").Bind(1, name).Bind(2, StoreFacts.UnmarkedPrefix).Run()
                + connection.Prepare("UPDATE stores SET forgotten = 1 WHERE name = ?1 AND forgotten = 0").Bind(1, name).Run() > 0,
            cancellation);

    public ValueTask RetireAsync(KnownStore disk, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection =>
            {
                connection.Prepare("DELETE FROM stores WHERE name = ?1 AND uuid = ?2").Bind(1, disk.Name).Bind(2, disk.Uuid).Run();
                connection.Prepare("UPDATE runs SET open_question = 0 WHERE open_question AND destination_uuid = ?1").Bind(1, disk.Uuid).Run();
                // Without an expected disk, an empty mount point would be accepted as a new one.
                if (!disk.IsForgotten) connection.Prepare($"UPDATE stores SET forgotten = 0 WHERE {InPlace} AND seen = (SELECT max(seen) FROM stores WHERE {InPlace})").Bind(1, disk.Name).Bind(2, disk.Location).Run();
            },
            cancellation);

    private const string InPlace = "name = ?1 AND location = ?2";

    private static bool Exists(Connection connection, string condition, KnownStore store, string third)
    {
        var row = connection.Prepare($"SELECT EXISTS (SELECT 1 FROM stores WHERE {condition})").Bind(1, store.Name).Bind(2, store.Location).Bind(3, third);
        row.Step();
        var exists = row.Int64(0) != 0;
        row.Reset();
        return exists;
    }
}
