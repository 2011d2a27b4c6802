using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>
/// Reports a database as changed when its log was written. Reading a database also touches its log and shared memory. That is not reported, because
/// each copy of a database in use would otherwise start the next one.
/// </summary>
internal sealed class DatabaseWatcher(IStoreWatcher inner, DatabasePairing pairing, TimeProvider time) : IStoreWatcher
{
    private const int MaxKnown = 10_000;
    private const long NanosecondsPerTick = 100;

    // Two writes within this time can have the same timestamp.
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(100);
    private readonly Dictionary<TreePath, (ulong Inode, long Size, long Mtime, int Mode, int Uid, int Gid)> _known = [];

    // Databases whose log or journal changed, as last taken.
    private readonly HashSet<TreePath> _inUse = [];

    /// <inheritdoc/>
    public bool IsHealthy => inner.IsHealthy;

    /// <inheritdoc/>
    public string? Trouble => inner.Trouble;

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellation) => inner.WaitAsync(cancellation);

    /// <inheritdoc/>
    public Scope Take()
    {
        var scope = inner.Take();
        _inUse.Clear();
        if (scope.Items?.Any(item => DatabaseFiles.OwnerOf(item.Path) is not null) is not true) return scope;
        var items = new List<ScopeItem>(scope.Items.Count);
        foreach (var item in scope.Items)
        {
            if (DatabaseFiles.OwnerOf(item.Path) is { } database)
            {
                if (!item.Deep && !IsChanged(item.Path, database)) continue;
                _inUse.Add(database);
                items.Add(new ScopeItem(database, false));
            }
            items.Add(item);
        }
        return Scope.Of(items);
    }

    /// <summary>A database is one file: its log and journal are copied with it, so they wait together.</summary>
    public FileActivity? Examine(TreePath path)
    {
        var database = DatabaseFiles.OwnerOf(path) ?? path;
        if (inner.Examine(database) is not { } file) return inner.Examine(path);
        if (path == database && !_inUse.Contains(path)) return file;
        var log = inner.Examine(DatabaseFiles.Beside(database, DatabaseFiles.Log));
        return new FileActivity(file.Size + (log?.Size ?? 0), file.IsOpen || log is { IsOpen: true });
    }

    /// <inheritdoc/>
    public bool IsGone(TreePath path) => inner.IsGone(path);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => inner.DisposeAsync();

    // No file is opened here: closing a database releases all locks of this process on it, and it may be Holdfast's own.
    private bool IsChanged(TreePath path, TreePath database)
    {
        try
        {
            if (pairing.Beside(database, path.Bytes[database.Bytes.Length..]) is not { IsFile: true } now || pairing.Beside(database, []) is not { IsFile: true }) return true;
            // Readers also write to the shared memory, which is not copied.
            var stamps = (now.Inode, now.Size, path.Name.EndsWith(DatabaseFiles.Shared) ? 0 : now.Mtime, now.Mode, now.Uid, now.Gid);
            if (_known.TryGetValue(path, out var before) && before == stamps) return false;
            if (_known.Count >= MaxKnown) _known.Clear();
            if ((time.GetUtcNow() - DateTimeOffset.UnixEpoch - TimeSpan.FromTicks(stamps.Item3 / NanosecondsPerTick)).Duration() > Grain) _known[path] = stamps;
            else _known.Remove(path);
            return true;
        }
        catch (SystemCallException)
        {
            // The error is reported when the database is copied.
            return true;
        }
    }
}
