using System.Globalization;
using System.Text;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>
/// Where sets are in a store: each in a directory <c>sets/ID</c>, and a link <c>current</c> to the one that programs use. The link is replaced in one step, so that
/// programs never see a part of a set. A set that is received again, because its files were changed there, gets a number after its id.
/// </summary>
internal static class SetDirectory
{
    /// <summary>The set that is being copied.</summary>
    public static readonly TreePath Incoming = TreePath.From("incoming");

    // Date, time and digest.
    private const int IdParts = 3;
    private static readonly TreePath Current = TreePath.From("current");
    private static readonly TreePath Sets = TreePath.From("sets");
    private static readonly Entry Above = new() { Path = TreePath.Root, Kind = EntryKind.Directory, Mode = Modes.O755 };

    /// <summary>Name of the set that programs use; null for none.</summary>
    public static async Task<string?> CurrentAsync(IStore store, CancellationToken cancellation)
    {
        if (await store.StatAsync(Current, cancellation) is not { Kind: EntryKind.Symlink } link) return null;
        var target = Encoding.UTF8.GetString(link.Target.Span);
        var name = target.StartsWith($"{Sets}/", StringComparison.Ordinal) ? target[(Sets.Bytes.Length + 1)..] : "";
        return FileSet.IsId(name) && await store.StatAsync(PathOf(name), cancellation) is { IsDirectory: true } ? name : null;
    }

    /// <summary>The directory of a set.</summary>
    public static TreePath PathOf(string name) => Sets.Child(Encoding.UTF8.GetBytes(name));

    /// <summary>Id of the set that has a name.</summary>
    public static string IdOf(string name) => string.Join('-', name.Split('-').Take(IdParts));

    /// <summary>A set as a store of its own, for reading, without the files that programs have added.</summary>
    public static async ValueTask<IStore> OpenAsync(IStore store, string name, bool ownsStore, CancellationToken cancellation) =>
        View(store, PathOf(name), await SetRecord.ReadAsync(store, name, cancellation), ownsStore);

    /// <summary>Lists a set; null if its files were changed or removed.</summary>
    public static async Task<FileSet?> ExamineAsync(IStore store, string name, CancellationToken cancellation)
    {
        var record = await SetRecord.ReadAsync(store, name, cancellation);
        var found = (await SetListing.ReadAsync(View(store, PathOf(name), record, ownsStore: false), FileSet.MaxCombined, null, cancellation)).Set;
        // Where times are less exact than at the origin, a set looks different from the start.
        var isWhole = found.Id == (record?.Seal ?? IdOf(name)) || (record is null && store.Facts.Fidelity.MtimeGrain > 1);
        return isWhole ? found with { Id = IdOf(name) } : null;
    }

    /// <summary>Records the files of a set that an earlier version received.</summary>
    public static async Task AdoptAsync(IStore store, string name, CancellationToken cancellation)
    {
        var record = await SetRecord.OfAsync(View(store, PathOf(name), null, ownsStore: false), cancellation);
        if (record.Seal == IdOf(name) || store.Facts.Fidelity.MtimeGrain > 1) await record.WriteAsync(store, name, cancellation);
    }

    /// <summary>Shows a tree where a set is copied to.</summary>
    public static IStore AsIncoming(IStore tree) => new RelocatedStore(tree, TreePath.Root, Incoming, Above);

    /// <summary>Finds a set that is there with all its files; null when it has to be copied.</summary>
    public static async Task<string?> FindAsync(IStore store, string id, CancellationToken cancellation)
    {
        for (var name = id; await store.StatAsync(PathOf(name), cancellation) is { IsDirectory: true }; name = NameAfter(name))
        {
            if (await ExamineAsync(store, name, cancellation) is not null) return name;
        }
        return null;
    }

    /// <summary>Gives the set that was copied a name of its own.</summary>
    public static async Task<string> NameAsync(IStore store, string id, SetHashes hashes, CancellationToken cancellation)
    {
        if (await store.StatAsync(Sets, cancellation) is null) await MakeAsync(store, Sets, cancellation);
        var name = id;
        while (await store.StatAsync(PathOf(name), cancellation) is not null) name = NameAfter(name);
        var copied = await store.StatAsync(Incoming, cancellation) ?? throw new StoreException(store.Facts.Name, Incoming, StoreFault.NotFound, "was removed by another program");
        await (await SetRecord.OfAsync(View(store, Incoming, null, ownsStore: false), cancellation)).WriteAsync(store, name, cancellation);
        await hashes.WriteAsync(store, name, cancellation);
        await store.GetCapability<IMovingStore>()!.MoveAsync(copied, PathOf(name), cancellation);
        return name;
    }

    /// <summary>Lets programs find a set.</summary>
    /// <param name="store">The store.</param>
    /// <param name="name">Name of the set.</param>
    /// <param name="now">The time, which the link gets.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">Something else is in the way.</exception>
    public static async Task SwitchAsync(IStore store, string name, DateTimeOffset now, CancellationToken cancellation)
    {
        // What was renamed is on disk before anything points to it.
        if (store.GetCapability<IStagingStore>() is { } staging) await staging.FlushAsync(cancellation);
        var before = await store.StatAsync(Current, cancellation);
        if (before is { Kind: not EntryKind.Symlink }) throw new StoreException(store.Facts.Name, Current, StoreFault.Refused, "is not a link to a set; rename it, and the set appears there");
        var target = Encoding.UTF8.GetBytes(PathOf(name).ToString());
        if (before is not null && before.Target.Span.SequenceEqual(target)) return;
        var time = FileTimes.Of(now);
        await store.WriteAsync(new WriteRequest { Wanted = new Entry { Path = Current, Kind = EntryKind.Symlink, Mode = Modes.O777, Mtime = time, Target = target }, Replaces = before }, cancellation);
    }

    /// <summary>Names of the sets that are there, the oldest first.</summary>
    public static async Task<IReadOnlyList<string>> ListAsync(IStore store, CancellationToken cancellation)
    {
        if (await store.StatAsync(Sets, cancellation) is null) return [];
        var names = new SortedSet<string>(StringComparer.Ordinal);
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.Of([new ScopeItem(Sets, true)]), FilterSet.Empty), cancellation))
        {
            if (entry.Path.Depth == 2 && entry.IsDirectory) names.Add(Encoding.UTF8.GetString(entry.Path.Name));
        }
        return await names.ToAsyncEnumerable().Where(async (name, token) => await SetRecord.ReadAsync(store, name, token) is not { Paths.Count: 0 })
            .ToListAsync(cancellation);
    }

    /// <summary>Removes a set for good. Files that programs added stay, with their directories.</summary>
    public static async Task RemoveAsync(IStore store, string name, CancellationToken cancellation)
    {
        var entries = new List<Entry>();
        await foreach (var entry in store.ListAsync(new ListRequest(Scope.Of([new ScopeItem(PathOf(name), true)]), FilterSet.Empty), cancellation)) entries.Add(entry);
        var (record, depth) = (await SetRecord.ReadAsync(store, name, cancellation), PathOf(name).Bytes.Length + 1);
        var added = entries.Where(entry => entry.Path.Bytes.Length > depth && record?.Has(TreePath.FromBytes(entry.Path.Bytes[depth..].ToArray())) == false)
            .SelectMany(entry => entry.Path.AndAbove()).ToHashSet();
        entries.RemoveAll(entry => added.Contains(entry.Path));
        await RemoveAsync(store, entries, cancellation);
        await SetHashes.DeleteAsync(store, name, cancellation);
        await (added.Count == 0 ? SetRecord.DeleteAsync(store, name, cancellation) : new SetRecord("", []).WriteAsync(store, name, cancellation));
    }

    /// <summary>Removes entries for good, the contents of directories before them.</summary>
    /// <param name="store">The store.</param>
    /// <param name="entries">The entries, in canonical order.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task RemoveAsync(IStore store, List<Entry> entries, CancellationToken cancellation)
    {
        foreach (var entry in Enumerable.Reverse(entries))
        {
            // A directory has another time since its files are gone.
            var present = entry.IsDirectory ? await store.StatAsync(entry.Path, cancellation) : entry;
            if (present is not null) await store.DeleteAsync(present, cancellation);
        }
    }

    private static IStore View(IStore store, TreePath directory, SetRecord? record, bool ownsStore)
    {
        var all = new RelocatedStore(store, directory, TreePath.Root, Above) { OwnsInner = ownsStore };
        return record is null ? all : new TreeStore(all, new SharePart(1, 1), FilterSet.Empty) { Selects = record.Has };
    }

    private static string NameAfter(string name)
    {
        var parts = name.Split('-');
        return string.Create(CultureInfo.InvariantCulture, $"{IdOf(name)}-{(parts.Length > IdParts ? int.Parse(parts[IdParts], CultureInfo.InvariantCulture) + 1 : 2)}");
    }

    private static async Task MakeAsync(IStore store, TreePath path, CancellationToken cancellation)
    {
        var made = await store.GetCapability<IDirectoryStore>()!.MakeDirectoryAsync(new Entry { Path = path, Kind = EntryKind.Directory, Mode = Modes.O755 }, cancellation);
        if (store.GetCapability<IMetadataStore>() is { } metadata) await metadata.SetMetadataAsync(made, new Metadata { Parts = MetadataParts.Mode, Mode = Modes.O755 }, AclRule.Skip, cancellation);
    }
}
