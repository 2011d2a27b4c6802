using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>
/// Finds where a store keeps a content: under the name that it had or a later one, in place or in the trash.
/// An index of all hashes would find more, but make each copy write to a random page.
/// </summary>
internal sealed class ContentPlaces(Connection connection, string storeUuid)
{
    private const string Moves =
        "JOIN runs r ON r.number = o.run WHERE o.kind = 3 AND o.outcome <> 0 AND o.outcome = 1 AND r.destination_uuid = ?2 ";

    private const string LaterNames =
        $"SELECT DISTINCT o.key FROM operations o INDEXED BY operations_moved {Moves}AND o.from_path = ?1 "
        + "AND coalesce(json_extract(o.baseline, '$.hash') = ?3, 1)";

    private const string FormerNames =
        $"SELECT DISTINCT o.from_path FROM operations o INDEXED BY operations_renamed {Moves}AND o.key = ?1 AND ?3 IS NULL";

    private const string NotExpired =
        StateRows.SelectEnded
        + "AND key = ?2 AND kind = 1 AND EXISTS (SELECT 1 FROM snapshots s INDEXED BY snapshots_kept "
        + "WHERE s.leg = ?1 AND s.expired = 0 AND s.number >= states.since AND s.number < states.until)";

    private const string Pins = "FROM snapshots s INDEXED BY snapshots_pinned WHERE s.leg = ?1 AND s.pinned = 1";

    private const string Pinned =
        $"{StateRows.SelectEnded}AND key = ?2 AND kind <> 2 AND EXISTS (SELECT 1 {Pins} AND s.number >= states.since AND s.number < states.until)";

    private readonly List<long> _legs = ReadLegs(connection, storeUuid);

    // A busy file has hundreds of versions: they are read once, not for each of its states.
    private readonly Dictionary<TreePath, List<TrashedVersion>> _versions = [];

    /// <summary>The places of a content: files in the store first, then versions, the newest first.</summary>
    public List<ContentPlace> Find(BaselineEntry row)
    {
        if (Series.IsRepository(storeUuid))
            return [new ContentPlace(row.Path, row)];
        var (files, versions) = (new List<ContentPlace>(), new List<ContentPlace>());
        foreach (var name in Names(LaterNames, row.Path.Bytes.ToArray(), row.Hash?.ToString()))
        {
            foreach (var leg in _legs)
            {
                if (StateRows.Current(connection, leg, name)?.Row is { } copy && SavedState.HasSameContent(row, copy))
                    files.Add(new ContentPlace(copy.Path, copy));
            }
            versions.AddRange(
                VersionsOf(name)
                    .Where(one => Has(one, row))
                    .Select(one => new ContentPlace(one.Place, null) { Name = one.Path })
            );
        }
        return [.. files.DistinctBy(place => place.Path), .. versions];
    }

    /// <summary>Marks the snapshots as expired that need a content which was under a name, and is no longer kept.</summary>
    public void Expire(ReadOnlySpan<byte> key)
    {
        if (Series.IsRepository(storeUuid))
            return;
        foreach (var name in Names(FormerNames, key.ToArray(), null))
        {
            foreach (var leg in _legs)
            {
                var states = new List<SavedState>();
                for (var row = connection.Prepare(NotExpired).Bind(1, leg).Bind(2, name); row.Step(); )
                    states.Add(StateRows.Read(row));
                if (states.Count > 0)
                    Expire(leg, name, states);
            }
        }
    }

    private void Expire(long leg, byte[] name, List<SavedState> states)
    {
        foreach (var state in states)
        {
            if (VersionsOf(name).Exists(version => Has(version, state.Row)) || Find(state.Row).Count > 0)
                continue;
            connection
                .Prepare(
                    $"UPDATE snapshots INDEXED BY snapshots_kept SET expired = 1, segment = {SnapshotRows.Unwritten} "
                        + "WHERE leg = ?1 AND expired = 0 AND number >= ?2 AND number < ?3"
                )
                .Bind(1, leg)
                .Bind(2, state.Since)
                .Bind(3, state.Until)
                .Run();
        }
    }

    /// <summary>Those among some versions that pinned snapshots need.</summary>
    public HashSet<TrashedVersion> FindPinned(IEnumerable<TrashedVersion> versions)
    {
        var needed = new HashSet<TrashedVersion>(ReferenceEqualityComparer.Instance);
        foreach (var leg in _legs)
        {
            var last = connection.Prepare($"SELECT max(number) {Pins}").Bind(1, leg).First();
            foreach (var file in versions.Where(_ => last > 0).GroupBy(version => version.Path))
            {
                var rows = new List<BaselineEntry>();
                foreach (var name in Names(FormerNames, file.Key.Bytes.ToArray(), null))
                {
                    for (var row = connection.Prepare(Pinned).Bind(1, leg).Bind(2, name); row.Step(); )
                        rows.Add(StateRows.Read(row).Row);
                    // A restore in the store can have moved the current copy to the trash.
                    if (
                        StateRows.Current(connection, leg, name) is { Row: { Kind: EntryKind.File, GoneAt: 0 } } current
                        && current.Since <= last
                    )
                        rows.Add(current.Row);
                }
                needed.UnionWith(
                    file.Where(version =>
                        rows.Exists(row =>
                            Has(version, row) ? IsFirstPlace(version, row) : MayBeOnlyPlace(version, row)
                        )
                    )
                );
            }
        }
        return needed;
    }

    // A content that comes back again and again is kept once: as the copy that the state had, or else as the oldest.
    private bool IsFirstPlace(TrashedVersion version, BaselineEntry row) =>
        version.Span.From == row.PlacedAt || Find(row) is [.., var oldest] && oldest.Path == version.Place;

    // A version without a hash may be the content that is found nowhere else.
    private bool MayBeOnlyPlace(TrashedVersion version, BaselineEntry row) =>
        version is { Hash: null, Was: { IsFile: true } was } && was.Size == row.Size && Find(row) is [];

    private List<TrashedVersion> VersionsOf(byte[] name)
    {
        if (_versions.TryGetValue(TreePath.Trusted(name), out var kept))
            return kept;
        if (_versions.Count > 1000)
            _versions.Clear();
        _versions[TreePath.Trusted(name)] = kept = [];
        var row = connection.Prepare(Versions.Select + "o.key = ?1 AND r.destination_uuid = ?2 ORDER BY o.rowid DESC");
        for (row.Bind(1, name).Bind(2, storeUuid); row.Step(); )
            kept.Add(Versions.Read(connection, row));
        return kept;
    }

    /// <summary>Whether a version has the content of a row. Without a hash, it is known by the size and time of the copy.</summary>
    public static bool Has(TrashedVersion version, BaselineEntry row) =>
        row.Kind == EntryKind.Symlink
            ? version.Was is { Kind: EntryKind.Symlink } link && link.Target.Span.SequenceEqual(row.Target.Span)
        : version.Hash is { } hash && row.Hash?.Kind == hash.Kind ? hash.Equals(row.Hash)
        : version.Was is { IsFile: true } was
            && was.Size == row.Size
            && was.Mtime == row.Destination.Mtime
            && (row.Hash is not null || version.Span.From == row.PlacedAt);

    private List<byte[]> Names(string query, byte[] first, string? hash)
    {
        List<byte[]> names = [first];
        HashSet<TreePath> seen = [TreePath.Trusted(first)];
        for (var i = 0; i < names.Count; i++)
        {
            for (var row = connection.Prepare(query).Bind(1, names[i]).Bind(2, storeUuid).Bind(3, hash); row.Step(); )
            {
                var name = row.Bytes(0).ToArray();
                if (seen.Add(TreePath.Trusted(name)))
                    names.Add(name);
            }
        }
        return names;
    }

    /// <summary>The legs that lead to a store.</summary>
    public static List<long> ReadLegs(Connection connection, string storeUuid)
    {
        var legs = new List<long>();
        for (
            var row = connection.Prepare("SELECT id FROM legs WHERE destination_uuid = ?1").Bind(1, storeUuid);
            row.Step();

        )
            legs.Add(row.Int64(0));
        return legs;
    }
}
