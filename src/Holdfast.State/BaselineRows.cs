using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>How a baseline entry stands in its row.</summary>
internal static class BaselineRows
{
    public const string Columns =
        "kind, size, mtime_ns, ctime_ns, inode, mode, uid, gid, destination_mtime_ns, destination_ctime_ns, destination_inode, destination_mode, "
        + "destination_uid, destination_gid, links, flags, verified_unix, hash_kind, hash, target, xattr_digest, placed_unix, gone_unix, btime_ns, extra, since";

    public const string Parameters =
        "?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23, ?24, ?25, ?26, ?27, ?28";

    public const string Select = $"SELECT key, {Columns} FROM baseline ";

    public const string Insert =
        $"INSERT INTO baseline (leg, key, {Columns}) VALUES (?1, ?2, {Parameters}) "
        + "ON CONFLICT DO NOTHING";

    public const string Update =
        $"UPDATE baseline SET ({Columns}) = ({Parameters}) WHERE leg = ?1 AND key = ?2";

    /// <summary>Records the newer version of a row beside the baseline; changes nothing where the baseline has no such row.</summary>
    public const string UpdateLater =
        $"INSERT OR REPLACE INTO baseline_updates (leg, key, {Columns}) SELECT ?1, ?2, {Parameters} "
        + "WHERE EXISTS (SELECT 1 FROM baseline WHERE leg = ?1 AND key = ?2)";

    /// <summary>Whether a row of <c>baseline</c> is the newest version; needed by queries that search other columns than the key.</summary>
    public const string IsNewest = "NOT EXISTS (SELECT 1 FROM baseline_updates u WHERE u.leg = baseline.leg AND u.key = baseline.key) ";

    public const string Delete = "DELETE FROM baseline WHERE leg = ?1 AND key = ?2";

    /// <summary>Gives the rows of a destination's file under its other names the status that was recorded under one.</summary>
    public const string UpdateOtherNames =
        "UPDATE baseline INDEXED BY baseline_links SET (destination_mtime_ns, destination_ctime_ns, destination_mode, destination_uid, destination_gid) = (?5, ?6, ?7, ?8, ?9) "
        + "WHERE leg = ?1 AND key <> ?2 AND inode = ?3 AND links > 1 AND kind <> 2 AND coalesce(destination_inode, inode) = ?4";

    // The flags of a row: bit 0, and from bit 1 what copies do not keep.
    private const long Racy = 1;
    private const int UncopiedShift = 1;

    public static Statement Bind(Statement statement, long leg, ReadOnlySpan<byte> key, BaselineEntry entry, long since)
    {
        var (source, destination) = (entry.Source, entry.Destination);
        statement.Bind(1, leg).Bind(2, key).Bind(3, (long)entry.Kind).Bind(4, entry.Size).Bind(5, source.Mtime).Bind(6, source.Ctime)
            .Bind(7, unchecked((long)source.Inode)).Bind(8, source.Mode).Bind(9, source.Uid).Bind(10, source.Gid);
        BindDifferent(statement, 11, destination.Mtime, source.Mtime);
        BindDifferent(statement, 12, destination.Ctime, source.Ctime);
        BindDifferent(statement, 13, unchecked((long)destination.Inode), unchecked((long)source.Inode));
        BindDifferent(statement, 14, destination.Mode, source.Mode);
        BindDifferent(statement, 15, destination.Uid, source.Uid);
        BindDifferent(statement, 16, destination.Gid, source.Gid);
        statement.Bind(17, entry.Links).Bind(18, (entry.IsRacy ? Racy : 0) | ((long)entry.Uncopied << UncopiedShift)).Bind(19, entry.VerifiedAt);
        statement.BindHash(20, entry.Hash);
        statement.BindMemory(22, TargetField.Of(entry.Kind, entry.Target, entry.Headers));
        statement.BindMemory(23, entry.XattrDigest);
        statement.Bind(24, entry.PlacedAt).Bind(25, entry.GoneAt).Bind(26, entry.Btime);
        statement.BindMemory(27, ExtraJson.Encode(entry.Extra));
        return statement.Bind(28, since);
    }

    public static Statement BindOtherNames(Statement statement, long leg, ReadOnlySpan<byte> key, BaselineEntry entry)
    {
        var there = entry.Destination;
        return statement.Bind(1, leg).Bind(2, key).Bind(3, unchecked((long)entry.Source.Inode)).Bind(4, unchecked((long)there.Inode))
            .Bind(5, there.Mtime).Bind(6, there.Ctime).Bind(7, there.Mode).Bind(8, there.Uid).Bind(9, there.Gid);
    }

    public static BaselineEntry Read(Statement row)
    {
        var source = new Stamp(unchecked((ulong)row.Int64(5)), row.Int64(3), row.Int64(4), row.Int32(6), row.Int32(7), row.Int32(8));
        var (kind, beside) = ((EntryKind)row.Int32(1), row.Memory(20));
        return new BaselineEntry
        {
            Path = Values.Path(row.Bytes(0)),
            Kind = kind,
            Size = row.Int64(2),
            Source = source,
            Destination = new Stamp(
                row.IsNull(11) ? source.Inode : unchecked((ulong)row.Int64(11)),
                row.Int64OrNull(9) ?? source.Mtime,
                row.Int64OrNull(10) ?? source.Ctime,
                (int)(row.Int64OrNull(12) ?? source.Mode),
                (int)(row.Int64OrNull(13) ?? source.Uid),
                (int)(row.Int64OrNull(14) ?? source.Gid)),
            Links = row.Int32(15),
            IsRacy = (row.Int64(16) & Racy) != 0,
            Uncopied = (UncopiedAttributes)(row.Int64(16) >> UncopiedShift),
            VerifiedAt = row.Int64(17),
            Hash = row.Hash(18),
            Target = TargetField.Target(kind, beside),
            Headers = TargetField.Headers(kind, beside),
            XattrDigest = row.Memory(21),
            PlacedAt = row.Int64(22),
            GoneAt = row.Int64(23),
            Btime = row.Int64(24),
            Extra = ExtraJson.Decode(row.Bytes(25)),
        };
    }

    private static void BindDifferent(Statement statement, int index, long value, long like)
    {
        if (value == like) statement.BindNull(index);
        else statement.Bind(index, value);
    }
}
