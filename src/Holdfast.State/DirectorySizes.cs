using System.Runtime.InteropServices;
using Holdfast.Engine.Model;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Keeps the totals of the directories of a leg in step with its baseline.</summary>
internal sealed class DirectorySizes(Connection connection, long leg)
{
    // So many directories are summed up in memory.
    private const int MaxPending = 20_000;

    private const string AllStates =
        "SELECT b.key, b.gone_unix = 0, coalesce(u.size, b.size), coalesce(u.mtime_ns, b.mtime_ns), "
        + "coalesce(u.ctime_ns, b.ctime_ns) FROM baseline b LEFT JOIN baseline_updates u USING (leg, key) "
        + "WHERE leg = ?1 AND b.kind <> 2 "
        + "UNION ALL SELECT key, 0, 0, mtime_ns, ctime_ns FROM states WHERE leg = ?1 AND kind <> 2";

    private readonly Dictionary<TreePath, DirectorySize> _pending = [];
    private TreePath _last;

    /// <summary>Notes that the state of a file begins (1) or ends (-1).</summary>
    public void Add(BaselineEntry file, int sign) =>
        Add(file.Path.Bytes, sign, file.Size, file.Source.Mtime, file.Source.Ctime);

    /// <summary>Adds what was noted to the directories of the files, and to all above them.</summary>
    public void Save()
    {
        var totals = new Dictionary<TreePath, DirectorySize>();
        foreach (var (directory, change) in _pending)
        {
            foreach (var path in directory.AndAbove().Append(TreePath.Root))
                totals[path] = totals.GetValueOrDefault(path).Plus(change);
        }
        _pending.Clear();
        foreach (var (path, change) in totals)
        {
            var key = Values.Key(path, true);
            var put = connection.Prepare(
                "INSERT INTO directory_sizes (leg, key, files, bytes, newest_ns) VALUES (?1, ?2, ?3, ?4, ?5) "
                    + "ON CONFLICT DO UPDATE SET files = files + ?3, bytes = bytes + ?4, newest_ns = max(newest_ns, ?5)"
            );
            put.Bind(1, leg).Bind(2, key).Bind(3, change.Files).Bind(4, change.Bytes).Bind(5, change.Newest).Run();
            if (change.Files > 0)
                continue;
            var delete = connection.Prepare("DELETE FROM directory_sizes WHERE leg = ?1 AND key = ?2 AND files <= 0");
            delete.Bind(1, leg).Bind(2, key).Run();
        }
    }

    /// <summary>Computes all totals anew.</summary>
    public void Rebuild()
    {
        connection.Prepare("DELETE FROM directory_sizes WHERE leg = ?1").Bind(1, leg).Run();
        for (var row = connection.Prepare(AllStates).Bind(1, leg); row.Step(); )
        {
            Add(row.Bytes(0), row.Int32(1), row.Int64(2), row.Int64(3), row.Int64(4));
            if (_pending.Count >= MaxPending)
                Save();
        }
        Save();
    }

    private void Add(ReadOnlySpan<byte> path, int sign, long size, long mtime, long ctime)
    {
        var directory = path[..Math.Max(path.LastIndexOf((byte)'/'), 0)];
        if (!directory.SequenceEqual(_last.Bytes))
            _last = TreePath.Trusted(directory.ToArray());
        ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(_pending, _last, out _);
        total = total.Plus(new DirectorySize(sign, sign * size, DirectorySize.TimeOf(mtime, ctime)));
    }
}
