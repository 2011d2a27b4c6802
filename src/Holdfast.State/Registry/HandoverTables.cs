using Holdfast.Engine.Cluster;

namespace Holdfast.State.Registry;

/// <summary>Reads what another registry needs to take the place of this one, and takes that over there.</summary>
internal static class HandoverTables
{
    /// <summary>Reads it.</summary>
    public static async Task<RegistryHandover> ReadAsync(IRegistrySession session, DateTimeOffset now) => new()
    {
        Clock = now,
        Tokens = await session.QueryAsync(
            "SELECT digest, role, uses, clock_expires, inherits FROM tokens WHERE uses > 0 AND clock_expires > $1 ORDER BY digest",
            row => new JoinToken(row.Blob(0), (NodeRole)row.Int64(1), (int)row.Int64(2), row.Clock(3)) { Inherits = RegistryTables.ReadInherits(row, 4) },
            now),
        // Trees that were given up, and have no copies any more, are not to appear again.
        Trees = await session.QueryAsync(
            """
            SELECT node, share, session, generation, unnamed, (SELECT max(generation) FROM files WHERE tree = trees.id), ephemeral, remote, shared, files, bytes FROM trees
            WHERE session IS NOT NULL AND (NOT EXISTS (SELECT 1 FROM forgotten WHERE forgotten.node = trees.node AND forgotten.share = trees.share) OR EXISTS (SELECT 1 FROM copies WHERE tree = trees.id AND held = 1))
            ORDER BY id
            """,
            row => new ReportedTree(new TreeId(row.Text(0), row.Text(1)), row.Text(2), row.Int64(3), Math.Max(Math.Max(row.Int64(3), row.Int64(4)), row.Int64OrNull(5) ?? 0))
            {
                IsEphemeral = row.Flag(6),
                IsRemote = row.Flag(7),
                IsShared = row.Flag(8),
                Files = row.Int64OrNull(9),
                Bytes = row.Int64OrNull(10),
            }),
    };

    /// <summary>Takes it over.</summary>
    public static async Task WriteAsync(IRegistrySession session, RegistryHandover handover)
    {
        await session.ExecuteAsync("DELETE FROM tokens");
        await session.ExecuteAllAsync(RegistryTables.AddToken, [.. handover.Tokens.Select(RegistryTables.RowOf)]);
        // Of trees that were not reported since the epoch began, files are named by the numbers of an earlier session.
        await session.ExecuteAllAsync(
            "UPDATE files SET generation = 0 WHERE tree IN (SELECT id FROM trees WHERE node = $1 AND share = $2 AND session <> $3 AND unnamed = $4)",
            [.. handover.Trees.Select(tree => new RegistryValue[] { tree.Tree.Node, tree.Tree.Share, tree.Session, long.MaxValue })]);
        await session.ExecuteAllAsync(
            """
            INSERT INTO trees (node, share, session, generation, unnamed, more_files, more_bytes, ephemeral, remote, shared, files, bytes) VALUES ($1, $2, $3, $4, $5, 0, 0, $6, $7, $8, $9, $10)
            ON CONFLICT (node, share) DO UPDATE SET session = excluded.session, generation = excluded.generation, unnamed = excluded.unnamed, ephemeral = excluded.ephemeral, remote = excluded.remote,
              shared = excluded.shared, files = excluded.files, bytes = excluded.bytes
            WHERE trees.unnamed = $11
            """,
            [.. handover.Trees.Select(tree => new RegistryValue[] { tree.Tree.Node, tree.Tree.Share, tree.Session, tree.Generation, tree.Unnamed, tree.IsEphemeral, tree.IsRemote, tree.IsShared, tree.Files, tree.Bytes, long.MaxValue })]);
    }
}
