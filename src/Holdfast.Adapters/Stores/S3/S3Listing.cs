using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>A name in a listing.</summary>
/// <param name="Path">The name.</param>
/// <param name="IsDirectory">Whether it is a directory.</param>
/// <param name="Object">Its object; null for a directory that only exists because of its content.</param>
internal readonly record struct S3Entry(TreePath Path, bool IsDirectory, ListedObject? Object)
{
    /// <summary>Whether the directory is listed later, because its key sorts differently from its name.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>Why the object cannot be copied; null if it can.</summary>
    public string? Trouble { get; init; }
}

/// <summary>
/// Converts keys to names in canonical order. Adds directories without an object, skips excluded directories without fetching
/// their keys, and holds back names whose keys sort too early.
/// </summary>
internal sealed class S3Listing(S3Service service, ObjectKeys names, FilterSet filters, KnownDirectories known, int atOnce)
{
    // Maximum number of names that wait because a folder with the same name may follow. Beyond that, the server is asked.
    private const int MaxWaiting = 5000;
    private readonly PriorityQueue<S3Entry, byte[]> _held = new(Comparer<byte[]>.Create(static (x, y) => x.AsSpan().SequenceCompareTo(y)));
    private readonly List<S3Entry> _found = [];
    private readonly List<TreePath> _open = [];

    // Objects that are the beginning of the last key, with their positions in the result. A folder with the same name may still follow.
    private readonly List<(string Key, int Index)> _above = [];
    private string _below = "";
    private string? _foreign;

    /// <summary>Lists everything below a directory.</summary>
    /// <param name="top">The directory.</param>
    /// <param name="seen">Entries of an earlier listing in canonical order, which show where pages can begin. Null if there are none.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public async IAsyncEnumerable<S3Entry> WalkAsync(TreePath top, IAsyncEnumerable<Entry>? seen, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _open.Add(top);
        _below = names.Below(top);
        await using var pages = new S3Pages(service, names, _below, Cuts(seen, cancellation), atOnce, cancellation);
        while (await pages.NextAsync() is { } objects)
        {
            var skip = default(string);
            foreach (var found in objects)
            {
                if (skip is not null && found.Key.StartsWith(skip, StringComparison.Ordinal)) continue;
                skip = Take(found, top);
            }
            // Skips the directory that the rest of the page is in, and its remaining keys.
            await pages.GoOnAsync(skip is null ? null : LastBelow(skip));
            if (top.IsRoot) known.Listed(pages.Reached);
            if (_found.Count > MaxWaiting) await RequestFoldersAsync(cancellation);
            await foreach (var name in DueAsync(_above.Count == 0 ? _found.Count : _above[0].Index, cancellation)) yield return name;
        }
        await foreach (var name in DueAsync(_found.Count, cancellation)) yield return name;
        while (_held.TryDequeue(out var rest, out _)) await foreach (var name in WithBelowAsync(rest, cancellation)) yield return name;
    }

    private async IAsyncEnumerable<string> Cuts(IAsyncEnumerable<Entry>? seen, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (seen is null) yield break;
        var count = 0;
        await foreach (var entry in seen.WithCancellation(cancellation)) if (++count % S3Pages.Apart == 0) yield return names.Of(entry.Path);
    }

    /// <summary>Processes an object. Returns the beginning of keys to skip; null if there are none.</summary>
    private string? Take(ListedObject found, TreePath top)
    {
        if (found.Key.StartsWith(names.OwnPrefix, StringComparison.Ordinal)) return names.OwnPrefix;
        SeeFolders(found.Key);
        if (ObjectKeys.ForeignDirectory(found.Key, _below.Length) is { } foreign) return TakeForeign(found, foreign, top);
        var isFolder = found.Key.EndsWith('/');
        if (isFolder && found.Key.Length > _below.Length)
        {
            if (names.DirectoryOf(found.Key) is not { } directory) return TakeUnnamed(found, top);
            if (Enter(directory.Parent, top) is { } closed) return closed;
            known.Add(directory);
            if (!filters.Decide(directory, true).Included) return found.Key;
            _open.Add(directory);
            _found.Add(new S3Entry(directory, true, found.Size == 0 ? found : null));
        }
        // The object for a directory is empty. One with content is a file of another program.
        return isFolder && found.Size == 0 ? null : TakeFile(found, isFolder, top);
    }

    private string? TakeFile(ListedObject found, bool isFolder, TreePath top)
    {
        if (names.FileOf(found.Key) is not { } path) return TakeUnnamed(found, top);
        if (Enter(path.Parent, top) is { } closed) return closed;
        if (!filters.Decide(path, false).Included) return null;
        if (!isFolder) _above.Add((found.Key, _found.Count));
        _found.Add(new S3Entry(path, false, found));
        return null;
    }

    /// <summary>Processes the key of a directory that is listed later.</summary>
    private string? TakeForeign(ListedObject found, string below, TreePath top)
    {
        // A page can begin in the middle of such a directory.
        if (_foreign == below) return below;
        if (names.DirectoryOf(below) is not { } directory) return TakeUnnamed(found, top);
        if (Enter(directory.Parent, top) is { } closed) return closed;
        known.Add(directory);
        _foreign = below;
        if (filters.Decide(directory, true).Included) _found.Add(new S3Entry(directory, true, found.Key == below && found.Size == 0 ? found : null) { IsDeferred = true });
        return below;
    }

    // An object whose name is taken gets a name of its own, so that it is reported and not silently ignored.
    private string? TakeUnnamed(ListedObject found, TreePath top)
    {
        var key = Encoding.UTF8.GetBytes(found.Key);
        var name = top.Child(Encoding.UTF8.GetBytes($"\u241bobject-{Convert.ToHexStringLower(SHA256.HashData(key))[..12]}"));
        _found.Add(new S3Entry(name, false, found) { Trouble = $"the object '{TreePath.Show(key)}' is skipped: as a file it would have the name of another object" });
        return null;
    }

    /// <summary>Records which objects have a folder with the same name.</summary>
    private void SeeFolders(string key)
    {
        while (_above.Count > 0 && !key.StartsWith(_above[^1].Key, StringComparison.Ordinal)) _above.RemoveAt(_above.Count - 1);
        for (var i = _above.Count - 1; i >= 0; i--)
        {
            if (key.Length == _above[i].Key.Length || key[_above[i].Key.Length] != '/') continue;
            HasFolder(_above[i].Index);
            _above.RemoveAt(i);
        }
    }

    private void HasFolder(int index)
    {
        var name = _found[index];
        if (names.FileOf(name.Object!.Value.Key, hasFolder: true) is { } path) _found[index] = name with { Path = path };
    }

    private async ValueTask RequestFoldersAsync(CancellationToken cancellation)
    {
        foreach (var (key, index) in _above) if ((await service.ListAsync(key + "/", "", 1, cancellation)).Objects.Count > 0) HasFolder(index);
        _above.Clear();
    }

    /// <summary>Leaves completed directories, and adds parent directories without an object. Returns the beginning of keys to skip if one of them is excluded.</summary>
    private string? Enter(TreePath directory, TreePath top)
    {
        while (_open.Count > 1 && !(directory == _open[^1] || directory.IsBelow(_open[^1]))) _open.RemoveAt(_open.Count - 1);
        if (directory == _open[^1] || directory == top) return null;
        var missing = new Stack<TreePath>();
        for (var above = directory; above != _open[^1]; above = above.Parent) missing.Push(above);
        foreach (var path in missing)
        {
            known.Add(path);
            if (!filters.Decide(path, true).Included) return names.Below(path);
            _open.Add(path);
            _found.Add(new S3Entry(path, true, null));
        }
        return null;
    }

    /// <summary>Returns the first names, with those that were held back until then.</summary>
    private async IAsyncEnumerable<S3Entry> DueAsync(int count, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var i = 0; i < count; i++)
        {
            var name = _found[i];
            if (ObjectKeys.SortsElsewhere(name.Path))
            {
                _held.Enqueue(name, CanonicalOrder.Key(name.Path, name.IsDirectory));
                continue;
            }
            if (_held.Count > 0)
            {
                var key = CanonicalOrder.Key(name.Path, name.IsDirectory);
                while (_held.TryPeek(out _, out var first) && first.AsSpan().SequenceCompareTo(key) < 0)
                    await foreach (var due in WithBelowAsync(_held.Dequeue(), cancellation)) yield return due;
            }
            yield return name;
        }
        _found.RemoveRange(0, count);
        for (var i = 0; i < _above.Count; i++) _above[i] = (_above[i].Key, _above[i].Index - count);
    }

    private async IAsyncEnumerable<S3Entry> WithBelowAsync(S3Entry name, [EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return name;
        if (!name.IsDeferred) yield break;
        await foreach (var below in new S3Listing(service, names, filters, known, atOnce).WalkAsync(name.Path, null, cancellation)) yield return below;
    }

    // Sorts after nearly everything with this prefix, and before all other keys. Keys directly after the prefix must not be skipped.
    private static string LastBelow(string prefix) => prefix + "\uFFFD";
}

/// <summary>
/// Converts names to entries. Listings contain neither mode nor owner nor time. They are taken from earlier entries if the object is the
/// same, and otherwise requested from the server, several at a time. The order is kept.
/// </summary>
internal sealed class EntryCompleter(Func<S3Entry, CancellationToken, Task<Entry?>> look, int parallel)
{
    /// <summary>Returns the entries of names.</summary>
    /// <param name="names">The names in canonical order.</param>
    /// <param name="known">Earlier entries in canonical order; null for none.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public async IAsyncEnumerable<Entry> CompleteAsync(IAsyncEnumerable<S3Entry> names, IAsyncEnumerable<Entry>? known, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var seen = known?.GetAsyncEnumerator(cancellation);
        var hasSeen = seen is not null && await seen.MoveNextAsync();
        var window = new Queue<(Entry? Entry, Task<Entry?>? Look)>();
        var looking = 0;
        try
        {
            await foreach (var name in names.WithCancellation(cancellation))
            {
                while (hasSeen && Order(seen!.Current, name) < 0) hasSeen = await seen.MoveNextAsync();
                var entry = EntryOf(name, hasSeen && Order(seen!.Current, name) == 0 ? seen.Current : null);
                if (entry is null) looking++;
                window.Enqueue((entry, entry is null ? look(name, cancellation) : null));
                while (window.TryPeek(out var first) && (first.Entry is not null || first.Look!.IsCompleted || looking >= parallel || window.Count > 4096))
                {
                    window.Dequeue();
                    if (first.Look is not null) looking--;
                    if ((first.Entry ?? await first.Look!) is { } done) yield return done;
                }
            }
            while (window.TryDequeue(out var rest)) if ((rest.Entry ?? await rest.Look!) is { } done) yield return done;
        }
        finally
        {
            // If the caller stops early, errors of pending requests must still be observed.
            foreach (var (_, left) in window)
                _ = left?.ContinueWith(static task => task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }
    }

    /// <summary>Returns the entry of a name if no request is needed; otherwise null.</summary>
    private static Entry? EntryOf(S3Entry name, Entry? known)
    {
        if (name.Trouble is { } trouble) return new Entry { Path = name.Path, Kind = EntryKind.Special, Size = name.Object!.Value.Size, Unlisted = trouble };
        if (name.Object is not { } found) return ObjectMetadata.Implied(name.Path);
        if (known is null || known.Inode == 0 || known.IsDirectory != name.IsDirectory || known.Inode != ObjectMetadata.NumberOf(found.ETag)) return null;
        if (known.IsSizeUnknown) return known with { Size = found.Size, IsSizeUnknown = false };
        return known.IsFile && known.Size != found.Size ? null : known;
    }

    private static int Order(Entry known, S3Entry name) => CanonicalOrder.Compare(known.Path.Bytes, known.IsDirectory, name.Path.Bytes, name.IsDirectory);
}
