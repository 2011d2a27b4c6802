using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Scanning;

namespace Holdfast.Adapters.Stores.Joined;

/// <summary>
/// Several stores as one read-only tree. Each is a mount point with the name of the store, so the engine keeps their
/// inode numbers apart and notices when one is missing. A store that fails costs only its own directory.
/// </summary>
internal sealed class JoinedStore
    : IStore,
        IJoinedStore,
        IMountStore,
        IMetadataStore,
        IFormatCheckingStore,
        IFreezingStore
{
    private static readonly Entry Top = new()
    {
        Path = TreePath.Root,
        Kind = EntryKind.Directory,
        Mode = Modes.O755,
        IsVirtual = true,
    };

    private readonly Member[] _members;
    private readonly IStore[] _opened;

    private JoinedStore(string name, string location, IEnumerable<Member> members)
    {
        _members = [.. members.OrderBy(member => member.Name + "/", StringComparer.Ordinal)];
        _opened = [.. _members.Select(member => member.Store).OfType<IStore>()];
        var kept = Array.ConvertAll(_opened, store => store.Facts.Fidelity);
        var fidelity = Fidelity.Full with
        {
            Owner = kept.Any(one => one.Owner),
            HardLinks = kept.Any(one => one.HardLinks),
            Xattrs = kept.Any(one => one.Xattrs),
            Headers = kept.Any(one => one.Headers),
        };
        var fileSystems = string.Join(' ', _opened.Select(store => store.Facts.FileSystemId).Distinct());
        var servers = _opened.Select(store => store.Facts.Server).OfType<StoreServer>().ToList();
        Facts = new StoreFacts(name, "list", StoreFacts.UnmarkedPrefix + name, fileSystems, fidelity, false, location)
        {
            // Local stores are not slowed down for a server, unless its listings need a second look.
            Server = servers.Find(one => !one.ListsEveryName)
                ?? (servers.Count == _opened.Length ? servers.FirstOrDefault() : null),
            ListsOwners = _opened.Any(store => store.Facts.ListsOwners),
            TearsDatabases = _opened.Any(store => store.Facts.TearsDatabases),
            Above = [.. _opened.SelectMany(store => store.Facts.Above)],
        };
    }

    // A server finds out while it is listed that it shows no access control lists.
    public StoreFacts Facts
    {
        get =>
            field.OpenAccess is null && Array.Find(_opened, one => one.Facts.OpenAccess is not null) is { } open
                ? field with
                {
                    OpenAccess = open.Facts.OpenAccess,
                }
                : field;
    }

    public IReadOnlyList<StoreFacts> Available =>
        [.. _members.Where(member => member.Failure is null).Select(member => member.Store!.Facts)];

    public IReadOnlyList<StoreException> Failures =>
        [.. _members.Select(member => member.Failure).OfType<StoreException>()];

    /// <summary>Opens the stores of a list. Those that cannot be opened are among the failures.</summary>
    public static async ValueTask<IStore> OpenAsync(string name, string location, Func<string, ValueTask<IStore>> open)
    {
        var members = new List<Member>();
        try
        {
            foreach (var store in SourceList.StoresOf(name))
            {
                try
                {
                    members.Add(new Member(store, await open(store)));
                }
                catch (StoreException e)
                {
                    members.Add(new Member(store, null));
                    members[^1].Fail(e);
                }
            }
            return new JoinedStore(name, location, members);
        }
        catch
        {
            await new JoinedStore(name, location, members).DisposeAsync();
            throw;
        }
    }

    public T? GetCapability<T>()
        where T : class =>
        typeof(T) == typeof(IAccountStore)
            ? _opened.Select(store => store.GetCapability<T>()).FirstOrDefault(found => found is not null)
            : this as T;

    public bool HasFailed(TreePath path) => Find(path) is { Failure: not null };

    public void Fail(StoreException cause) => Find(TreePath.From(cause.Store))!.Fail(cause);

    public IReadOnlyList<Finding> Freeze(SourceSnapshotRule rule, Func<TreePath, bool> isRead)
    {
        var findings = new List<Finding>();
        foreach (var member in _members.Where(member => member.Failure is null))
        {
            try
            {
                var own = member
                    .Store!.GetCapability<IFreezingStore>()
                    ?.Freeze(rule, path => isRead(SourceList.Join(member.Directory, path)));
                findings.AddRange(
                    own?.Select(one => one with { Path = SourceList.Join(member.Directory, one.Path) }) ?? []
                );
            }
            catch (StoreException e)
            {
                member.Fail(e);
            }
        }
        return findings;
    }

    public bool IsFrozen(TreePath directory) =>
        Find(directory)?.Store?.GetCapability<IFreezingStore>()?.IsFrozen(SourceList.Within(directory)) == true;

    public IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        new GroupedListing<Entry>(GroupsAsync(request, cancellation), cancellation)
        {
            IsPacked = request is { MayPack: true, Scope.IsAll: true },
        };

    public async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (Find(path) is not { } member)
            return path.IsRoot ? Top : null;
        var found = await CallAsync(path, store => store.StatAsync(SourceList.Within(path), cancellation));
        return found is null ? null : member.Outside(found);
    }

    public async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var content = await CallAsync(expected.Path, store => store.OpenReadAsync(Inside(expected), cancellation));
        return new Reader(this, Find(expected.Path)!, content);
    }

    public async ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation)
    {
        var content = await CallAsync(expected.Path, store => store.OpenReadbackAsync(Inside(expected), cancellation));
        return new Reader(this, Find(expected.Path)!, content);
    }

    public async ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        Find(entry.Path) is { Store: { Facts.Fidelity.Xattrs: true } store } member
        && store.GetCapability<IMetadataStore>() is { } metadata
            ? member.Outside(await CallAsync(entry.Path, _ => metadata.ReadXattrsAsync(Inside(entry), cancellation)))
            : entry with
            {
                Xattrs = Xattrs.None,
            };

    public ValueTask<bool> HasWritersAsync(TreePath path, CancellationToken cancellation) =>
        Find(path)?.Store?.GetCapability<IMetadataStore>() is { } files
            ? CallAsync(path, _ => files.HasWritersAsync(SourceList.Within(path), cancellation))
            : ValueTask.FromResult(false);

    public TreePath? OwnerOf(TreePath path) => DatabaseFiles.OwnerOf(path);

    public async ValueTask CheckFormatAsync(
        Entry file,
        Func<int, ValueTask<byte[]>> readCopy,
        CancellationToken cancellation
    )
    {
        var member = Find(file.Path)!;
        try
        {
            if (member.Store?.GetCapability<IFormatCheckingStore>() is { } formats)
                await formats.CheckFormatAsync(Inside(file), readCopy, cancellation);
        }
        catch (StoreException e)
        {
            throw Translate(member, e);
        }
    }

    public async ValueTask<string?> FileSystemAtAsync(TreePath path, CancellationToken cancellation) =>
        Find(path) is not { } member ? null
        : path == member.Directory ? KnownMount.Store
        : member.Store?.GetCapability<IMountStore>() is not { } mounts ? null
        : await CallAsync(path, _ => mounts.FileSystemAtAsync(SourceList.Within(path), cancellation));

    public ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    ) => throw ReadOnly(expected.Path);

    public ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation) =>
        throw ReadOnly(request.Wanted.Path);

    public ValueTask DeleteAsync(Entry expected, CancellationToken cancellation) => throw ReadOnly(expected.Path);

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _opened)
            await store.DisposeAsync();
    }

    private static Entry Inside(Entry entry) => entry with { Path = SourceList.Within(entry.Path) };

    private StoreException ReadOnly(TreePath path) =>
        new(Facts.Name, path, StoreFault.Denied, "a list of stores can only be read");

    private Member? Find(TreePath path)
    {
        foreach (var member in _members)
        {
            if (path.Top.SequenceEqual(member.Directory.Bytes))
                return member;
        }
        return null;
    }

    private async ValueTask<T> CallAsync<T>(TreePath path, Func<IStore, ValueTask<T>> call)
    {
        var member = Find(path) ?? throw new StoreException(Facts.Name, path, StoreFault.NotFound, "not in the list");
        try
        {
            return await call(member.Failure is { } failure ? throw failure : member.Store!);
        }
        catch (StoreException e)
        {
            throw Translate(member, e);
        }
    }

    // An unavailable store would end the run. Here it is only a part of the source, and is not asked again.
    private StoreException Translate(Member member, StoreException error)
    {
        if (error.Fault == StoreFault.Unavailable)
            member.Fail(error);
        var path = SourceList.Join(member.Directory, error.Path);
        var fault = member.Failure is null ? error.Fault : StoreFault.Other;
        return error.As(Facts.Name, path, fault, error.Cause);
    }

    private async IAsyncEnumerable<List<Listed<Entry>>> GroupsAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (request.Scope.Items?.Any(item => item.Path.IsRoot) != false)
            yield return [new Listed<Entry>(Top)];
        foreach (var member in _members)
        {
            if (member.RequestOf(request) is not { } own)
                continue;
            var hasBegun = false;
            await using var groups = member.ListAsync(own, cancellation).GetAsyncEnumerator(cancellation);
            while (await member.TryMoveAsync(groups))
            {
                hasBegun = true;
                yield return groups.Current;
            }
            if (member.Failure is not { } failure)
                continue;
            if (!hasBegun)
                yield return [new Listed<Entry>(Entry.Unexamined(member.Directory, failure.Cause)[^1])];
            else if (request is { AsksForFailures: false, IsForTotals: false })
                throw Translate(member, failure);
        }
    }

    private sealed class Member(string name, IStore? store)
    {
        private volatile StoreException? _failure;

        public string Name => name;

        public TreePath Directory { get; } = TreePath.From(name);

        public IStore? Store => store;

        public StoreException? Failure => _failure;

        public void Fail(StoreException cause) =>
            _failure ??= new StoreException(name, cause.Path, cause.Fault, cause.Cause, cause)
            {
                Advice = cause.Advice,
                IsMissing = cause.IsMissing,
            };

        // Nothing tells who may read the files of a store without modes.
        public Entry Outside(Entry entry) =>
            entry with
            {
                Path = SourceList.Join(Directory, entry.Path),
                IsMountPoint = entry.IsMountPoint || (entry.Path.IsRoot && entry.Unlisted is null),
                Mode =
                    store!.Facts.Fidelity.Mode ? entry.Mode
                    : entry.IsDirectory ? Modes.O700
                    : Modes.O600,
            };

        /// <summary>Its share of a request; null if it has none.</summary>
        public ListRequest? RequestOf(ListRequest request)
        {
            var items = request.Scope.Items?.Where(item => Has(item.Path)).ToList();
            if (items is { Count: 0 })
                return null;
            return request with
            {
                Scope = items is null
                    ? Scope.All
                    : Scope.Of(items.Select(item => item with { Path = SourceList.Within(item.Path) })),
                Filters = request.Filters.Within(Directory),
                Known = request.Known is { } known
                    ? token => known(token).Where(entry => Has(entry.Path)).Select(Inside)
                    : null,
                WantsXattrs = request.WantsXattrs is { } wants ? entry => wants(Outside(entry)) : null,
                Warn = request.Warn is { } warn
                    ? one => warn(one with { Path = SourceList.Join(Directory, one.Path) })
                    : null,
                MayPack = request is { MayPack: true, Scope.IsAll: true },
            };
        }

        public async IAsyncEnumerable<List<Listed<Entry>>> ListAsync(
            ListRequest request,
            [EnumeratorCancellation] CancellationToken cancellation
        )
        {
            var listing = store!.ListAsync(request, cancellation);
            var groups = (listing as GroupedListing<Entry>)?.Groups
                ?? listing.Select(entry => new List<Listed<Entry>> { new(entry) });
            await foreach (var group in groups.WithCancellation(cancellation))
            {
                yield return group.ConvertAll(item =>
                    item.Packed is PackedFiles files
                        ? new Listed<Entry>(null, new Packed(this, files))
                        : new Listed<Entry>(Outside(item.Entry!))
                );
            }
        }

        public async ValueTask<bool> TryMoveAsync(IAsyncEnumerator<List<Listed<Entry>>> groups)
        {
            try
            {
                return Failure is null && await groups.MoveNextAsync();
            }
            catch (StoreException e)
            {
                Fail(e);
                return false;
            }
        }

        private bool Has(TreePath path) => path.Top.SequenceEqual(Directory.Bytes);
    }

    private sealed class Packed(Member member, PackedFiles files) : PackedFiles
    {
        public override int Count => files.Count;

        public override TreePath First => SourceList.Join(member.Directory, files.First);

        public override IEnumerable<Entry> Links => files.Links.Select(member.Outside);

        public override byte[] ComputeDigest() => files.ComputeDigest();

        public override async ValueTask<List<Entry>> UnpackAsync(CancellationToken cancellation) =>
            (await files.UnpackAsync(cancellation)).ConvertAll(member.Outside);
    }

    private sealed class Reader(JoinedStore store, Member member, IContentReader content) : IContentReader
    {
        public Entry Entry { get; } = member.Outside(content.Entry);

        public IContentReader Origin => content.Origin;

        public bool TryResume(EarlierDownload earlier) => content.TryResume(earlier);

        public async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            try
            {
                return await content.ReadAsync(buffer, cancellation);
            }
            catch (StoreException e)
            {
                throw store.Translate(member, e);
            }
        }

        public async ValueTask<Entry> StatAsync(CancellationToken cancellation) =>
            member.Outside(await store.CallAsync(Entry.Path, _ => content.StatAsync(cancellation)));

        public ValueTask DisposeAsync() => content.DisposeAsync();
    }
}
