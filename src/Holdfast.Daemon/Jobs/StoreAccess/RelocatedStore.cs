using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>A directory of a store under another path, for reading alone: whatever copies it elsewhere puts it at that path.</summary>
/// <param name="inner">The store; it is not disposed, unless <see cref="OwnsInner"/> is set.</param>
/// <param name="inside">The directory in that store.</param>
/// <param name="path">The path under which it is seen.</param>
/// <param name="above">What the directories above that path look like.</param>
internal sealed class RelocatedStore(IStore inner, TreePath inside, TreePath path, Entry above) : ReadOnlyWrapper(inner), IMetadataStore
{
    /// <summary>Whether the store belongs to this one, and is disposed with it.</summary>
    public bool OwnsInner { get; init; }

    public override T? GetCapability<T>() where T : class =>
        typeof(T) == typeof(IMetadataStore) && Inner.GetCapability<T>() is not null ? this as T : null;

    public override async IAsyncEnumerable<Entry> ListAsync(ListRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var holders = new Stack<TreePath>();
        for (var holder = path.Parent; !holder.IsRoot; holder = holder.Parent) holders.Push(holder);
        foreach (var holder in holders) yield return Above(holder);
        await foreach (var entry in Inner.ListAsync(new ListRequest(Scope.Of([new ScopeItem(inside, true)]), FilterSet.Empty), cancellation)) yield return Shown(entry);
    }

    public override async ValueTask<Entry?> StatAsync(TreePath name, CancellationToken cancellation) =>
        path.IsBelow(name) ? Above(name) : name != path && !name.IsBelow(path) ? null : await Inner.StatAsync(Inside(name), cancellation) is { } entry ? Shown(entry) : null;

    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        return new RelocatedReader(await Inner.OpenReadAsync(expected with { Path = Inside(expected.Path) }, cancellation), this);
    }

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        path.IsBelow(entry.Path) ? entry with { Xattrs = Xattrs.None } : Shown(await Inner.GetCapability<IMetadataStore>()!.ReadXattrsAsync(entry with { Path = Inside(entry.Path) }, cancellation));

    public ValueTask<Entry> SetMetadataAsync(Entry expected, Metadata metadata, AclRule acl, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    public override ValueTask DisposeAsync() => OwnsInner ? base.DisposeAsync() : ValueTask.CompletedTask;

    // Directories that are there only because something lies in them have no time of their own.
    private Entry Above(TreePath holder) => above with { Path = holder, Kind = EntryKind.Directory, Mtime = 0, Ctime = 0, Btime = 0, Inode = 0 };

    private TreePath Inside(TreePath name) => Move(name, path, inside);

    private Entry Shown(Entry entry) => entry with { Path = Move(entry.Path, inside, path) };

    private static TreePath Move(TreePath name, TreePath from, TreePath to)
    {
        if (name == from) return to;
        var rest = from.IsRoot ? name.Bytes : name.Bytes[(from.Bytes.Length + 1)..];
        return to.IsRoot ? TreePath.FromBytes([.. rest]) : TreePath.FromBytes([.. to.Bytes, (byte)'/', .. rest]);
    }

    private sealed class RelocatedReader(IContentReader content, RelocatedStore store) : IContentReader
    {
        public Entry Entry { get; } = store.Shown(content.Entry);

        public bool TryResume(EarlierDownload earlier) => content.TryResume(earlier);

        public ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation) => content.ReadAsync(buffer, cancellation);

        public async ValueTask<Entry> StatAsync(CancellationToken cancellation) => store.Shown(await content.StatAsync(cancellation));

        public ValueTask DisposeAsync() => content.DisposeAsync();
    }
}
