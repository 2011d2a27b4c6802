using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Moves a baseline forward inside a transaction, and keeps count of its rows.</summary>
/// <param name="connection">The database.</param>
/// <param name="leg">The leg.</param>
/// <param name="states">Ends and begins states; null for changes from a catalog, which tell their snapshots.</param>
internal sealed class BaselineWriter(Connection connection, long leg, StateTracker? states)
{
    // Newer versions are written into the baseline when there is one for every so many of its rows, which then share pages, and before one transaction would write too much.
    private const int RowsPerUpdate = 4;
    private const int MaxUpdates = 49_152;

    private const string Fold = $"UPDATE baseline SET ({BaselineRows.Columns}) = (SELECT {BaselineRows.Columns} FROM baseline_updates u WHERE u.leg = baseline.leg AND u.key = baseline.key) WHERE leg = ?1 AND key IN (SELECT key FROM baseline_updates WHERE leg = ?1";

    private readonly Statement _insert = connection.Prepare(BaselineRows.Insert);
    private readonly Statement _update = connection.Prepare(BaselineRows.Update);
    private readonly Statement _updateLater = connection.Prepare(BaselineRows.UpdateLater);
    private readonly Statement _updateOtherNames = connection.Prepare(BaselineRows.UpdateOtherNames);
    private readonly Statement _delete = connection.Prepare(BaselineRows.Delete);
    private readonly Statement _parts = connection.Prepare("INSERT INTO parts (hash, size, hashes) VALUES (?1, ?2, ?3) ON CONFLICT DO NOTHING");
    private readonly Statement _verified = connection.Prepare("UPDATE baseline SET verified_unix = ?3 WHERE leg = ?1 AND key = ?2");
    private readonly Statement _verifiedLater = connection.Prepare("UPDATE baseline_updates SET verified_unix = ?3 WHERE leg = ?1 AND key = ?2");
    private readonly Statement _goneAnew = connection.Prepare("UPDATE baseline SET gone_steady = 0 WHERE leg = ?1 AND key = ?2 AND gone_unix <> ?3");
    private readonly Statement _goneOnly = connection.Prepare("UPDATE baseline SET gone_unix = ?3 WHERE leg = ?1 AND key = ?2");
    private readonly Statement _gone = connection.Prepare("UPDATE baseline SET gone_steady = (SELECT steady_unix FROM runs ORDER BY number DESC LIMIT 1) WHERE leg = ?1 AND key = ?2 AND gone_steady = 0");
    private bool _updatesFirst;
    private bool _updated;
    private long _added;

    /// <summary>Writes the newer version of one row into the baseline.</summary>
    public static void FoldRow(Connection connection, long leg, ReadOnlySpan<byte> key)
    {
        if (connection.Prepare(Fold + " AND key = ?2)").Bind(1, leg).Bind(2, key).Run() > 0)
            connection.Prepare("DELETE FROM baseline_updates WHERE leg = ?1 AND key = ?2").Bind(1, leg).Bind(2, key).Run();
    }

    public void Apply(IReadOnlyList<BaselineChange> changes, CancellationToken cancellation)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (i % 1024 == 0) cancellation.ThrowIfCancellationRequested();
            Apply(changes[i]);
        }
        if (_added != 0) connection.Prepare("UPDATE legs SET entries = entries + ?2 WHERE id = ?1").Bind(1, leg).Bind(2, _added).Run();
        states?.Save();
        if (_updated) FoldMany();
    }

    /// <summary>Writes the newer versions of rows into the baseline where it still marks them as gone.</summary>
    public static void FoldReturned(Connection connection, long leg)
    {
        var keys = connection.Prepare("SELECT key FROM baseline_updates u CROSS JOIN baseline b USING (leg, key) WHERE leg = ?1 AND b.gone_unix > 0");
        foreach (var key in keys.Bind(1, leg).All(row => row.Bytes(0).ToArray())) FoldRow(connection, leg, key);
    }

    /// <summary>Counts the rows of a baseline without newer versions anew.</summary>
    public static void Recount(Connection connection, long leg) => connection.Prepare(
        "UPDATE legs SET (entries, files, bytes) = (SELECT count(*), coalesce(sum(kind <> 2 AND gone_unix = 0), 0), "
        + "coalesce(sum(size * (kind <> 2 AND gone_unix = 0)), 0) FROM baseline WHERE leg = ?1) WHERE id = ?1").Bind(1, leg).Run();

    private void FoldMany()
    {
        var isDue = connection.Prepare("SELECT 1 FROM legs WHERE id = ?1 AND min(entries / ?2, ?3) < (SELECT count(*) FROM baseline_updates WHERE leg = ?1)")
            .Bind(1, leg).Bind(2, RowsPerUpdate).Bind(3, MaxUpdates);
        if (!isDue.Step()) return;
        isDue.Reset();
        FoldAll(connection, leg);
    }

    /// <summary>Writes the newer versions of all rows into the baseline.</summary>
    public static void FoldAll(Connection connection, long leg)
    {
        connection.Prepare(Fold + ")").Bind(1, leg).Run();
        connection.Prepare("DELETE FROM baseline_updates WHERE leg = ?1").Bind(1, leg).Run();
    }

    private void Apply(in BaselineChange change)
    {
        var key = Values.Key(change.Path, change.IsDirectory);
        if (change.Entry is not { } entry)
        {
            states?.Take(StateRows.Current(connection, leg, key), null);
            _added -= _delete.Bind(1, leg).Bind(2, key).Run();
            return;
        }
        if (change.IsCheckOnly)
        {
            if (StateRows.Current(connection, leg, key)?.Row is not { } current || !SavedState.HasSameContent(current, entry)) return;
            if (!change.IsRetimed && current is { Hash: not null, IsDamaged: false } && !entry.IsDamaged && (entry.Uncopied & ~current.Uncopied & UncopiedAttributes.SourceDiffers) == 0)
            {
                // Checks go through the rows in their order, so these share pages.
                if (_verifiedLater.Bind(1, leg).Bind(2, key).Bind(3, entry.VerifiedAt).Run() == 0) _verified.Bind(1, leg).Bind(2, key).Bind(3, entry.VerifiedAt).Run();
                return;
            }
            var copy = change.IsRetimed && current.GoneAt == entry.GoneAt ? entry.Destination : current.Destination;
            entry = current with { Hash = current.Hash ?? entry.Hash, VerifiedAt = entry.VerifiedAt, Destination = copy, Uncopied = current.Uncopied | (entry.Uncopied & UncopiedAttributes.SourceDiffers) };
        }
        if (entry.Hash is null && change.LinkedTo is { } first) entry = WithHashOf(first, entry);
        var isIndexed = change.IsGoneOnly || entry is { GoneAt: > 0 } or { Links: > 1 };
        if (isIndexed) FoldRow(connection, leg, key);
        if (entry.GoneAt > 0) _goneAnew.Bind(1, leg).Bind(2, key).Bind(3, entry.GoneAt).Run();
        if (change.IsGoneOnly)
        {
            if (StateRows.Current(connection, leg, key) is { } known) states?.Take(known, known.Row with { GoneAt = entry.GoneAt });
            _goneOnly.Bind(1, leg).Bind(2, key).Bind(3, entry.GoneAt).Run();
            _gone.Bind(1, leg).Bind(2, key).Run();
            return;
        }
        Put(key, entry, states?.Number ?? change.Since, isIndexed);
        if (entry.GoneAt > 0) _gone.Bind(1, leg).Bind(2, key).Run();
        if (change.HasOtherNames) BaselineRows.BindOtherNames(_updateOtherNames, leg, key, entry).Run();
        if (entry.Hash is { Parts: { } parts } hash) _parts.Bind(1, hash.Value.Span).Bind(2, parts.Size).Bind(3, parts.Values.Span).Run();
    }

    // A link is made without reading its content.
    private BaselineEntry WithHashOf(TreePath first, BaselineEntry link) =>
        StateRows.Current(connection, leg, Values.Key(first, false))?.Row is { IsDamaged: false, IsUnverified: false } row
        && row.IsCopy(link.AsSeen(link.Destination))
            ? link with { Hash = row.Hash, VerifiedAt = row.VerifiedAt }
            : link;

    private void Put(ReadOnlySpan<byte> key, BaselineEntry entry, long since, bool isIndexed)
    {
        // Rows that are new come in long series, and so do rows that are not: the guess is right nearly always.
        var before = _updatesFirst ? StateRows.Current(connection, leg, key) : null;
        _updatesFirst = before is not null || BaselineRows.Bind(_insert, leg, key, entry, since).Run() == 0;
        if (!_updatesFirst)
        {
            states?.Take(null, entry);
            _added++;
            return;
        }
        before ??= StateRows.Current(connection, leg, key);
        since = states?.Take(before, entry) ?? since;
        // Whether a row is gone is read from the baseline alone.
        isIndexed |= before is { Row.GoneAt: > 0 };
        BaselineRows.Bind(isIndexed ? _update : _updateLater, leg, key, entry, since).Run();
        _updated |= !isIndexed;
    }
}
