using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.State.Registry;

/// <summary>Takes the report of a node into the tables. What did not change is not written.</summary>
internal sealed class NodeReportWriter(RegistryTransaction transaction, NodeReport report, DateTimeOffset clock)
{
    /// <summary>Most files at risk of one tree that are named; more are only counted.</summary>
    public const int MaxNames = 10_000;

    /// <summary>Most missing files of one copy that are named. A copy that lacks more counts as incomplete.</summary>
    private const int MaxMissing = 1_000;

    /// <summary>How old what the tables say of a report without news may be.</summary>
    private static readonly long Interval = (long)TimeSpan.FromSeconds(30).TotalMilliseconds;

    private readonly IRegistrySession _session = transaction.Session;
    private readonly long _now = transaction.Time.Now;
    private bool _hasChanges;
    private bool _hasNewLayout;

    /// <summary>Does it.</summary>
    /// <returns>Whether the node must join again, because another machine uses its identity.</returns>
    /// <exception cref="RegistryException">The node is not known, or revoked.</exception>
    public async Task<ReportResult> WriteAsync()
    {
        var nodes = await _session.QueryAsync(
            "SELECT role, state, sessions, doubt, epoch, digest, compared, zone, addresses, version, leaving, reported FROM nodes WHERE id = $1 FOR UPDATE",
            row => new
            {
                Role = (NodeRole)row.Int64(0),
                State = (NodeState)row.Int64(1),
                Sessions = row.Text(2),
                IsCloned = row.Int64(3) == 2,
                Epoch = row.Int64(4),
                Digest = row.IsNull(5) ? null : row.Blob(5),
                Compared = row.Int64(6),
                Shown = (row.TextOrNull(7), row.Text(8), row.Text(9), row.Flag(10)),
                Reported = row.Int64OrNull(11),
            },
            report.Node);
        if (nodes is not [var node]) throw new RegistryException($"No node has the id {report.Node}. Join again with a new token: holdfast cluster join --again", RegistryRefusal.UnknownNode);
        if (node.State == NodeState.Revoked) throw new RegistryException("This node was revoked. To use the machine again, join with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
        // Certificates name times of the clock that issued them. This time is the registry's own.
        if (node.Reported is { } reported && transaction.Time.Since(reported) > Patience.CertificateOf(node.Role)) throw new RegistryException("The certificate of this node has expired. Join again with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
        if (node.State == NodeState.Suspended) return ReportResult.Suspended;
        if (node.IsCloned)
        {
            // Its machines have not vanished.
            await _session.ExecuteAsync("UPDATE nodes SET clock_seen = $2 WHERE id = $1", report.Node, clock);
            return ReportResult.MustJoinAgain;
        }
        var sessions = SessionHistory.Parse(node.Sessions);
        var kind = sessions.Add(report.Session, report.Number);
        if (kind == ReportKind.Cloned) return await SeparateAsync(node.Role, sessions);
        if (kind == ReportKind.Late)
        {
            if (sessions.ToString() is var noted && noted != node.Sessions) await _session.ExecuteAsync("UPDATE nodes SET sessions = $2, doubt = $3 WHERE id = $1", report.Node, noted, sessions.IsDoubtful);
            return ReportResult.Taken;
        }
        // Only nodes that cannot be rented for an hour may say that the registry was set back.
        if (report.Registry is { } seen && node.Role != NodeRole.Ephemeral)
        {
            await transaction.CompareAsync(seen);
            if (transaction.ReplacedBy is not null) return ReportResult.Taken;
        }
        var isNewEpoch = node.Epoch != transaction.Version.Epoch;
        // The first report of an epoch may have been on its way for long, and later ones may be lost with the epoch before.
        var mayLackChanges = isNewEpoch || (report.Registry is { } answered && answered.Epoch != transaction.Version.Epoch);
        var holds = node.Role >= NodeRole.Storage;
        var digest = Digest(holds);
        var compares = mayLackChanges || _now - node.Compared >= Interval || node.Digest is null || !digest.AsSpan().SequenceEqual(node.Digest) || report.Trees.Any(tree => tree.Changes.Count > 0 || tree.IsIncomplete);
        var shown = (report.Zone, Addresses: JsonSerializer.Serialize(report.Addresses, RegistryJson.Default.IReadOnlyListString), report.Version, report.IsLeaving);
        _hasNewLayout = shown != node.Shown;
        if (compares)
        {
            if (holds && isNewEpoch) await NoteOriginsAsync();
            await WriteTreesAsync(mayLackChanges);
            if (holds)
            {
                await WriteStoresAsync();
                await WriteCopiesAsync();
            }
        }
        await _session.ExecuteAsync(
            "UPDATE nodes SET zone = $2, addresses = $3, version = $4, leaving = $5, clock_seen = $6, reported = $7, epoch = $8, sessions = $9, doubt = $10, digest = $11, compared = $12 WHERE id = $1",
            report.Node, shown.Zone, shown.Addresses, shown.Version, shown.IsLeaving, clock, _now, transaction.Version.Epoch, sessions.ToString(), sessions.IsDoubtful, digest, compares ? _now : node.Compared);
        if (_hasChanges || _hasNewLayout) await transaction.CountChangeAsync(_hasNewLayout);
        return ReportResult.Taken;
    }

    /// <summary>Two machines have the identity of one node: what they report cannot be told apart.</summary>
    private async Task<ReportResult> SeparateAsync(NodeRole role, SessionHistory sessions)
    {
        var isDurable = role != NodeRole.Ephemeral;
        await _session.ExecuteAsync(
            "UPDATE nodes SET sessions = $2, doubt = 2, state = $3 WHERE id = $1", report.Node, sessions.ToString(), (long)(isDurable ? NodeState.Suspended : NodeState.Active));
        await transaction.CountChangeAsync(isLayout: true);
        return isDurable ? ReportResult.Suspended : ReportResult.MustJoinAgain;
    }

    private async Task WriteStoresAsync()
    {
        var known = (await RegistryTables.StoresAsync(_session, report.Node)).ToDictionary(store => store.Store.Name, StringComparer.Ordinal);
        foreach (var store in report.Stores.DistinctBy(store => store.Name, StringComparer.Ordinal))
        {
            var isKnown = known.Remove(store.Name, out var before);
            if (isKnown && before.Store == store && !store.IsPresent) continue;
            await _session.ExecuteAsync(
                """
                INSERT INTO stores (node, name, place, total, free, max_full, target_full, min_free, present, present_at, machine) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)
                ON CONFLICT (node, name) DO UPDATE SET place = excluded.place, total = excluded.total, free = excluded.free, max_full = excluded.max_full, target_full = excluded.target_full,
                  min_free = excluded.min_free, present = excluded.present, present_at = excluded.present_at, machine = excluded.machine
                """,
                report.Node, store.Name, store.Place, store.Total, store.Free, store.MaxFull, store.TargetFull, store.MinFree, store.IsPresent, store.IsPresent || !isKnown ? _now : before.PresentAt, store.Machine);
            _hasNewLayout |= !isKnown || before.Store with { Free = store.Free } != store;
            // Copies begin to move before anybody sees that the store is too full.
            _hasNewLayout |= isKnown && IsFull(store) && !IsFull(before.Store);
        }
        foreach (var gone in known.Keys)
        {
            await _session.ExecuteAsync("DELETE FROM stores WHERE node = $1 AND name = $2", report.Node, gone);
            _hasNewLayout = true;
        }
    }

    private static bool IsFull(StoreReport store) => store.Total - store.Free > store.Total * (store.MaxFull / 100);

    // A registry that was set back does not know how long rented machines were there. Their holders do.
    private async Task NoteOriginsAsync()
    {
        var current = report.Copies.Where(copy => copy.Lag is not null).OrderBy(copy => copy.Tree.Node, StringComparer.Ordinal).ToList();
        await _session.ExecuteAllAsync(
            "UPDATE nodes SET clock_seen = $2 WHERE id = $1 AND role = $3 AND epoch <> $4 AND (clock_seen IS NULL OR clock_seen < $2)",
            [.. current.Select(copy => new RegistryValue[] { copy.Tree.Node, clock - copy.Lag!.Value, (long)NodeRole.Ephemeral, transaction.Version.Epoch })]);
        // Nor does it know that a risk has ended.
        await _session.ExecuteAllAsync(
            "UPDATE trees SET clock_since = $3 WHERE node = $1 AND share = $2 AND unnamed = $4 AND clock_since < $3",
            [.. current.Where(copy => copy.Missing.Count == 0).Select(copy => new RegistryValue[] { copy.Tree.Node, copy.Tree.Share, clock - copy.Lag!.Value, long.MaxValue })]);
    }

    private async Task WriteTreesAsync(bool mayLackChanges)
    {
        var known = (await _session.QueryAsync(
            "SELECT id, share, session, generation, ephemeral, remote, shared, problem, files, bytes, machine FROM trees WHERE node = $1 ORDER BY id FOR UPDATE",
            row => (Id: row.Int64(0), Share: row.Text(1), Session: row.TextOrNull(2), Generation: row.Int64(3), Kind: (row.Flag(4), row.Flag(5), row.Flag(6), row.TextOrNull(10)), Values: (row.TextOrNull(7), row.Int64OrNull(8), row.Int64OrNull(9))),
            report.Node)).ToDictionary(tree => tree.Share, StringComparer.Ordinal);
        var forgotten = (await _session.QueryAsync("SELECT share FROM forgotten WHERE node = $1", row => row.Text(0), report.Node)).ToHashSet(StringComparer.Ordinal);
        foreach (var share in report.Trees.Select(tree => tree.Share).Where(forgotten.Contains)) await RememberAsync(new TreeId(report.Node, share));
        foreach (var tree in report.Trees.DistinctBy(tree => tree.Share, StringComparer.Ordinal))
        {
            var isKnown = known.Remove(tree.Share, out var before);
            var isNewSession = !isKnown || before.Session != tree.Session;
            var id = isKnown ? before.Id : await AddTreeAsync(new TreeId(report.Node, tree.Share));
            // Changes before the first report of a session, or of an epoch, may have been told to another registry, or to this one before it was set back.
            var isUncertain = isNewSession || mayLackChanges || tree.IsIncomplete;
            if (isNewSession)
            {
                // Whoever has compared the tree in this session has the files that changed before.
                await _session.ExecuteAsync("UPDATE files SET generation = 0 WHERE tree = $1 AND generation > 0", id);
                await _session.ExecuteAsync("UPDATE trees SET session = $2, generation = $3 WHERE id = $1", id, tree.Session, tree.Generation);
            }
            var kind = (tree.IsEphemeral, tree.IsRemote, true, tree.Machine);
            var isOther = isNewSession || before.Kind != kind;
            if (isOther || before.Generation != tree.Generation || before.Values != (tree.Problem, tree.Files, tree.Bytes) || isUncertain)
            {
                await _session.ExecuteAsync(
                    """
                    UPDATE trees SET generation = CASE WHEN generation < $2 THEN $2 ELSE generation END, unnamed = CASE WHEN $3 = 1 THEN $2 ELSE unnamed END,
                      ephemeral = $4, remote = $5, shared = 1, problem = $6, files = $7, bytes = $8, machine = $9 WHERE id = $1
                    """,
                    id, tree.Generation, isUncertain, tree.IsEphemeral, tree.IsRemote, tree.Problem, tree.Files, tree.Bytes, tree.Machine);
                // A node that has just started knows nothing of the host until it has counted its files, or failed to.
                if (tree.IsRemote && (tree.Problem is not null || tree.Files is not null))
                {
                    await _session.ExecuteAsync(
                        "UPDATE trees SET clock_unreachable = CASE WHEN $2 = 1 THEN coalesce(clock_unreachable, $3) END WHERE id = $1",
                        id, tree.IsUnreachable, clock);
                }
                _hasChanges = true;
                _hasNewLayout |= isOther;
            }
            if (tree.Changes.Count > 0) await AddChangesAsync(id, tree.Changes);
        }
        foreach (var gone in known.Values.Where(tree => tree.Kind.Item3))
        {
            // Its copies stay, and it stays known while there are any.
            await _session.ExecuteAsync("UPDATE trees SET shared = 0 WHERE id = $1", gone.Id);
            _hasNewLayout = true;
        }
    }

    private async Task<long> AddTreeAsync(TreeId tree, string? originName = null) =>
        (await _session.QueryAsync(
            "INSERT INTO trees (node, share, generation, unnamed, more_files, more_bytes, ephemeral, remote, shared, origin_name) VALUES ($1, $2, 0, 0, 0, 0, 0, 0, 0, $3) RETURNING id",
            row => row.Int64(0), tree.Node, tree.Share, originName))[0];

    private async Task AddChangesAsync(long tree, IReadOnlyList<ChangedFile> changes)
    {
        _hasChanges = true;
        var covered = await CoveredAsync(tree);
        // A file that keeps changing is at risk since the first change that is on too few copies, not since it was first named. Its node reports it again and again.
        await _session.ExecuteAllAsync(
            """
            INSERT INTO files (tree, path, size, generation, clock_since) VALUES ($1, $2, $3, $4, $5)
            ON CONFLICT (tree, path) DO UPDATE SET size = excluded.size, generation = excluded.generation,
              clock_since = CASE WHEN excluded.clock_since < files.clock_since
                OR (files.generation <= $6 OR excluded.generation <= $6 + 1) AND files.path NOT IN (SELECT path FROM missing WHERE tree = $1) THEN excluded.clock_since ELSE files.clock_since END
            WHERE files.generation < excluded.generation OR files.generation = excluded.generation AND excluded.generation = $6 + 1
            """,
            [.. changes.Select(file => new RegistryValue[] { tree, file.Path.Memory, file.Size, file.Generation, clock - file.Age, covered })]);
        // The oldest beyond the limit are counted and no longer named, with all that changed at the same time.
        if (await _session.QueryAsync("SELECT generation FROM files WHERE tree = $1 ORDER BY generation DESC LIMIT 1 OFFSET $2", row => row.Int64(0), tree, (long)MaxNames) is not [var last]) return;
        var more = (await _session.QueryAsync("SELECT count(*), CAST(sum(size) AS BIGINT) FROM files WHERE tree = $1 AND generation <= $2", row => (Files: row.Int64(0), Bytes: row.Int64(1)), tree, last))[0];
        await _session.ExecuteAsync("DELETE FROM files WHERE tree = $1 AND generation <= $2", tree, last);
        await _session.ExecuteAsync(
            "UPDATE trees SET more_files = more_files + $2, more_bytes = more_bytes + $3, unnamed = CASE WHEN unnamed < $4 THEN $4 ELSE unnamed END WHERE id = $1", tree, more.Files, more.Bytes, last);
    }

    // The change up to which there are enough copies; -1 when nobody asks for any.
    private async Task<long> CoveredAsync(long tree)
    {
        var content = await RegistryTables.ReadAsync(transaction, tree);
        if (content.Trees is not [var row] || content.RuleFor(row) is not { Copies: > 0 } rule) return -1;
        return CopyRules.Covered(row.Tree, content.Copies[tree], rule.Copies);
    }

    private async Task WriteCopiesAsync()
    {
        var known = (await _session.QueryAsync(
            """
            SELECT t.node, t.share, c.store, c.tree, c.held, c.session, c.generation, c.files, c.bytes, c.missing, c.confirmed, c.dropping, c.more, c.content, c.deleted, c.problem, t.generation
            FROM copies c JOIN trees t ON t.id = c.tree WHERE c.node = $1
            """,
            row => (Key: (new TreeId(row.Text(0), row.Text(1)), row.Text(2)), Tree: row.Int64(3), IsHeld: row.Flag(4), State: (row.TextOrNull(5), row.Int64(6), row.Int64(7), row.Int64(8), row.Int64(9), row.Flag(12), row.TextOrNull(13), row.TextOrNull(14)), Confirmed: row.Int64(10), Problem: row.TextOrNull(15),
                Dropping: row.Int64OrNull(11), Latest: row.Int64(16)),
            report.Node)).ToDictionary(copy => copy.Key);
        // A copy that does not count keeps its rows, whatever number it reports.
        var missing = known.Values.Any(copy => copy.State is { Item5: > 0 } or { Item1: null })
            ? (await _session.QueryAsync("SELECT tree, store, path FROM missing WHERE node = $1", row => (Key: (row.Int64(0), row.Text(1)), Path: TreePath.Trusted(row.Blob(2))), report.Node)).ToLookup(file => file.Key, file => file.Path)
            : null;
        var (rows, contents) = (new List<RegistryValue[]>(), new Dictionary<TreeId, string[]>());
        var advanced = new List<(long Tree, long Generation, TimeSpan Lag)>();
        foreach (var copy in report.Copies.DistinctBy(copy => (copy.Tree, copy.Store)))
        {
            var isKnown = known.Remove((copy.Tree, copy.Store), out var before);
            var tree = isKnown ? before.Tree
                : await _session.QueryAsync("SELECT id FROM trees WHERE node = $1 AND share = $2", row => row.Int64(0), copy.Tree.Node, copy.Tree.Share) is [var found] ? found : await AddTreeAsync(copy.Tree, copy.OriginName);
            var session = copy.Missing.Count > MaxMissing ? null : copy.Session;
            // Holders with an earlier version of Holdfast say it of whole copies alone.
            var content = copy.Content ?? (copy is { Session: { } whole, HasMore: false } ? CopyContent.Of(whole, copy.Generation) : null);
            var deleted = copy.Deleted is null ? null : JsonSerializer.Serialize(copy.Deleted, RegistryJson.Default.DeletedFiles);
            var state = (session, copy.Generation, copy.Files, copy.Bytes, (long)copy.Missing.Count, copy.HasMore, content, deleted);
            var confirmed = _now - (long)Math.Min(copy.Age.TotalMilliseconds, _now);
            var dropping = RegistryTables.MayBeDropped(before.Dropping, confirmed) ? before.Dropping : null;
            if (!isKnown || !before.IsHeld || before.State != state || before.Dropping != dropping || confirmed > before.Confirmed || before.Problem != copy.Problem)
                rows.Add([tree, report.Node, copy.Store, session, copy.Generation, copy.Files, copy.Bytes, copy.Missing.Count, confirmed, dropping, copy.HasMore, _now, content, deleted, copy.Problem]);
            if (content is not null && (!isKnown || before.State.Item7 != content)) contents[copy.Tree] = [.. contents.GetValueOrDefault(copy.Tree) ?? [], .. CopyContent.States(content)];
            // A copy that is behind can become the slowest one later, when the others have reported.
            if (isKnown && (copy.Generation > before.State.Item2 || copy.Generation < before.Latest) && copy.Lag is { } lag) advanced.Add((tree, copy.Generation, lag));
            // Files may come back into the count of those at risk: that is no less a change than a file that was written.
            _hasChanges |= isKnown && before.State != state;
            _hasNewLayout |= !isKnown || !before.IsHeld || before.Dropping != dropping || before.State.Item1 is null != session is null;
            if (session is not null) await WriteMissingAsync(tree, copy, missing?[(tree, copy.Store)] ?? []);
        }
        await _session.ExecuteAllAsync(
            """
            INSERT INTO copies (tree, node, store, held, session, generation, files, bytes, missing, confirmed, dropping, more, known, content, deleted, problem) VALUES ($1, $2, $3, 1, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15)
            ON CONFLICT (tree, node, store) DO UPDATE SET held = 1, session = excluded.session, generation = excluded.generation, files = excluded.files, bytes = excluded.bytes,
              missing = excluded.missing, confirmed = excluded.confirmed, dropping = excluded.dropping, more = excluded.more, content = excluded.content, deleted = excluded.deleted, problem = excluded.problem,
              known = CASE WHEN copies.known IS NULL THEN excluded.known ELSE copies.known END
            """,
            rows);
        if (contents.Count > 0) await FindOthersAsync(contents);
        foreach (var (tree, generation, lag) in advanced) await LimitRiskAsync(tree, generation, lag);
        var absent = report.Stores.Where(store => !store.IsPresent).Select(store => store.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var (key, copy) in known)
        {
            // An absent store keeps its copies, and one that was just assigned comes later.
            if (absent.Contains(key.Item2) || !copy.IsHeld && copy.Dropping is null) continue;
            _hasNewLayout = true;
            await _session.ExecuteAsync("DELETE FROM missing WHERE tree = $1 AND node = $2 AND store = $3", copy.Tree, report.Node, key.Item2);
            await _session.ExecuteAsync(copy.Dropping is null
                ? "UPDATE copies SET held = 0, session = NULL, generation = 0, files = 0, bytes = 0, missing = 0, more = 0, content = NULL, deleted = NULL, problem = NULL, known = NULL, spare = NULL, moving = 0, surplus = NULL WHERE tree = $1 AND node = $2 AND store = $3"
                : "DELETE FROM copies WHERE tree = $1 AND node = $2 AND store = $3", copy.Tree, report.Node, key.Item2);
        }
    }

    /// <summary>A file that changes during each update never has all its copies. But they lack only what changed since the last update began.</summary>
    private async Task LimitRiskAsync(long tree, long generation, TimeSpan lag)
    {
        if (await _session.QueryAsync("SELECT generation FROM files WHERE tree = $1 AND generation > $2 LIMIT 1", row => row.Int64(0), tree, generation) is [] || await CoveredAsync(tree) != generation) return;
        await _session.ExecuteAsync(
            "UPDATE files SET clock_since = $3 WHERE tree = $1 AND generation > $2 AND clock_since < $3 AND path NOT IN (SELECT path FROM missing WHERE tree = $1)", tree, generation, clock - lag);
    }

    /// <summary>Checks whether a copy of a share that was given up has files of other states: then the share came back, and this registry does not know of it.</summary>
    private async Task FindOthersAsync(Dictionary<TreeId, string[]> contents)
    {
        var forgotten = await _session.QueryAsync(
            "SELECT f.node, f.share, f.state FROM forgotten f JOIN trees t ON t.node = f.node AND t.share = f.share JOIN copies c ON c.tree = t.id WHERE c.node = $1",
            row => (Tree: new TreeId(row.Text(0), row.Text(1)), State: row.Text(2)), report.Node);
        foreach (var states in forgotten.GroupBy(state => state.Tree, state => state.State))
        {
            if (contents.TryGetValue(states.Key, out var content) && content.Except(states, StringComparer.Ordinal).Any()) await RememberAsync(states.Key);
        }
    }

    /// <summary>A share that was given up is there again.</summary>
    private async Task RememberAsync(TreeId tree)
    {
        await _session.ExecuteAsync("DELETE FROM forgotten WHERE node = $1 AND share = $2", tree.Node, tree.Share);
        _hasNewLayout = true;
    }

    private async Task WriteMissingAsync(long tree, CopyReport copy, IEnumerable<TreePath> known)
    {
        var before = known.ToHashSet();
        if (before.SetEquals(copy.Missing)) return;
        await _session.ExecuteAllAsync("DELETE FROM missing WHERE tree = $1 AND node = $2 AND store = $3 AND path = $4", [.. before.Except(copy.Missing).Select(path => new RegistryValue[] { tree, report.Node, copy.Store, path.Memory })]);
        await _session.ExecuteAllAsync("INSERT INTO missing (tree, node, store, path) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING", [.. copy.Missing.ToHashSet().Except(before).Select(path => new RegistryValue[] { tree, report.Node, copy.Store, path.Memory })]);
    }

    /// <summary>A hash of all that a report says, but for its time and small changes of free space.</summary>
    private byte[] Digest(bool holds)
    {
        using var bytes = new MemoryStream();
        using (var writer = new BinaryWriter(bytes, Encoding.UTF8, leaveOpen: true))
        {
            foreach (var tree in report.Trees)
            {
                Text(tree.Share);
                Text(tree.Session);
                writer.Write(tree.Generation);
                writer.Write(tree.IsEphemeral);
                writer.Write(tree.IsRemote);
                Text(tree.Machine);
                Text(tree.Problem);
                writer.Write(tree.Files ?? -1);
                writer.Write(tree.Bytes ?? -1);
            }
            writer.Write(-1);
            foreach (var store in holds ? report.Stores : [])
            {
                Text(store.Name);
                Text(store.Place);
                Text(store.Machine);
                writer.Write(store.Total ?? -1);
                writer.Write(store.Free * 100 / Math.Max(store.Total ?? 1, 1) ?? -1);
                writer.Write(store.MaxFull);
                writer.Write(store.TargetFull);
                writer.Write(store.MinFree);
                writer.Write(store.IsPresent);
            }
            writer.Write(-1);
            foreach (var copy in holds ? report.Copies : [])
            {
                Text(copy.Tree.Node);
                Text(copy.Tree.Share);
                Text(copy.Store);
                Text(copy.Session);
                writer.Write(copy.Generation);
                writer.Write(copy.HasMore);
                Text(copy.Content);
                Text(copy.Problem);
                writer.Write(copy.Deleted?.Files ?? -1);
                writer.Write(copy.Deleted?.Left ?? -1);
                writer.Write(copy.Files);
                writer.Write(copy.Bytes);
                writer.Write(copy.Missing.Count);
                foreach (var path in copy.Missing)
                {
                    writer.Write(path.Bytes.Length);
                    writer.Write(path.Bytes);
                }
            }

            void Text(string? text)
            {
                writer.Write(text is not null);
                writer.Write(text ?? "");
            }
        }
        return SHA256.HashData(bytes.GetBuffer().AsSpan(0, (int)bytes.Length));
    }
}

/// <summary>What became of a report.</summary>
internal enum ReportResult : byte
{
    /// <summary>It was taken in, or had been before.</summary>
    Taken,

    /// <summary>Two machines use the identity of an ephemeral node.</summary>
    MustJoinAgain,

    /// <summary>Two machines use the identity of a durable node.</summary>
    Suspended,
}
