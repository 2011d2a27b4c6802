using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <content>Metadata, renaming, deletion and the trash.</content>
internal sealed partial class IncrementalStore : IMetadataStore, IMovingStore, ITrashStore, IVersionStore
{
    public async ValueTask<Entry> SetMetadataAsync(
        Entry expected,
        Metadata metadata,
        AclRule acl,
        CancellationToken cancellation
    )
    {
        if (await FindExpectedAsync(expected, cancellation) is not { } chain)
            return await Inside<IMetadataStore>().SetMetadataAsync(expected, metadata, acl, cancellation);
        await CheckWholeAsync(chain, cancellation);
        var old = chain.Current.Entry;
        var wanted = RecordedMetadata.Apply(old, metadata);
        var made = Made(wanted, old, old.Size, old.Inode);
        await _chains.ChangeAsync(
            chain,
            now => now.With(now.States.Count - 1, state => state with { Entry = made }),
            cancellation
        );
        return made;
    }

    public ValueTask<Entry> ReadXattrsAsync(Entry entry, CancellationToken cancellation) =>
        ValueTask.FromResult(entry with { Xattrs = Xattrs.None });

    public async ValueTask<Entry> MoveAsync(Entry expected, TreePath to, CancellationToken cancellation)
    {
        if (await FindExpectedAsync(expected, cancellation) is not { } chain)
            return await Inside<IMovingStore>().MoveAsync(expected, to, cancellation);
        // Recorded first: if the process ends after the rename, the next one finds the whole file by its new path.
        var moving = await _chains.ChangeAsync(chain, now => now with { MovingTo = to }, cancellation);
        Entry whole;
        try
        {
            whole = await Inside<IMovingStore>().MoveAsync(moving.Whole, to, cancellation);
        }
        catch (StoreException e) when (e.Fault is not (StoreFault.Transient or StoreFault.Unavailable))
        {
            await _chains.ChangeAsync(moving, now => now with { MovingTo = null }, CancellationToken.None);
            throw;
        }
        var moved = await _chains.ChangeAsync(moving, now => now with { Whole = whole, MovingTo = null }, cancellation);
        if (_lists.Find(Inner.Facts.Uuid, expected.Path) is { } list)
            _lists.Save(Inner.Facts.Uuid, to, list);
        return moved.Current.Entry with { Path = to };
    }

    public async ValueTask<bool> CanMoveAsync(Entry entry, CancellationToken cancellation) =>
        await Inside<IMovingStore>()
            .CanMoveAsync(
                await FindExpectedAsync(entry, cancellation) is { } chain ? chain.Whole : entry,
                cancellation
            );

    public override async ValueTask DeleteAsync(Entry expected, CancellationToken cancellation)
    {
        if (await FindExpectedAsync(expected, cancellation) is not { } chain)
            await Inner.DeleteAsync(expected, cancellation);
        else if (chain.IsKept)
            await EndAsync(chain, null, cancellation);
        else
        {
            await _chains.ChangeAsync(chain, now => now with { EndingRun = "" }, cancellation);
            await Inner.DeleteAsync(chain.Whole, cancellation);
            await _chains.EndAsync(chain, null, null, cancellation);
        }
    }

    public async ValueTask<TreePath> DiscardAsync(Entry expected, string run, CancellationToken cancellation)
    {
        if (await FindExpectedAsync(expected, cancellation) is not { } chain)
            return await Inside<ITrashStore>().DiscardAsync(expected, run, cancellation);
        await EndAsync(chain, run, cancellation);
        return FileChain.PlaceOf(run, chain.Id, chain.States.Count - 1);
    }

    public async ValueTask<TreePath[]> PlacesOfAsync(string run, TreePath path, CancellationToken cancellation) =>
        [
            .. await Inside<ITrashStore>().PlacesOfAsync(run, path, cancellation),
            .. from chain in await _chains.AllAsync(cancellation)
            where chain.Path == path
            from state in Enumerable.Range(0, chain.States.Count)
            where chain.States[state].Run == run
            select FileChain.PlaceOf(run, chain.Id, state),
        ];

    public async ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation)
    {
        if (was.IsFile)
        {
            foreach (var chain in await _chains.AllAsync(cancellation))
                for (var state = chain.States.Count - 1; state >= 0 && chain.Path == was.Path; state--)
                    if (
                        chain.States[state].Run == run
                        && FileIdentity.IsStill(chain.States[state].Entry, was, Fidelity)
                    )
                        return FileChain.PlaceOf(run, chain.Id, state);
        }
        return await Inside<ITrashStore>().FindAsync(run, was, cancellation);
    }

    public async ValueTask<Entry> RecoverAsync(TreePath trashPath, TreePath to, CancellationToken cancellation)
    {
        if (FileChain.Parse(trashPath) is not var (id, state))
            return await Inside<ITrashStore>().RecoverAsync(trashPath, to, cancellation);
        StoreChecks.CheckName(Name, to);
        await using var content = await OpenKeptAsync(trashPath, cancellation);
        var written = await WriteAsync(
            new WriteRequest { Wanted = content.Entry with { Path = to }, Content = content },
            cancellation
        );
        await _chains.DropAsync(id, state, cancellation);
        return written.Entry;
    }

    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (FileChain.Parse(trashPath) is not var (id, state))
            return await Inside<IVersionStore>().OpenKeptAsync(trashPath, cancellation);
        var chain = await _chains.FindAsync(id, cancellation);
        if (chain is null || state >= chain.States.Count || chain.States[state].Run is null)
            throw StoreErrors.NotInTrash(Name, trashPath);
        var whole =
            chain.WholePlace is { } place ? await Inside<IVersionStore>().OpenKeptAsync(place, cancellation)
            : await Inner.StatAsync(chain.Path, cancellation) is { } there
            && (await _chains.FindAsync(there, cancellation))?.Id == id
                ? await Inner.OpenReadAsync(there, cancellation)
            : throw Lost(chain);
        return Read(chain, state, trashPath, whole, true);
    }

    public override async ValueTask DropKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (FileChain.Parse(trashPath) is var (id, state))
            await HeldAsync(() => _chains.DropAsync(id, state, cancellation), cancellation);
        else
            await Inside<IVersionStore>().DropKeptAsync(trashPath, cancellation);
    }

    public override async ValueTask<long?> MeasureKeptAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (FileChain.Parse(trashPath) is not var (id, state))
            return await Inside<IVersionStore>().MeasureKeptAsync(trashPath, cancellation);
        return await _chains.FindAsync(id, cancellation) is { } chain && state < chain.States.Count
            ? BytesOf(chain, state)
            : 0;
    }

    public override async ValueTask<long?> MeasureOldestAsync(TreePath trashPath, CancellationToken cancellation)
    {
        if (FileChain.Parse(trashPath) is not var (id, state))
            return await Inside<IVersionStore>().MeasureOldestAsync(trashPath, cancellation);
        // Later states build on earlier ones, so nothing is freed before the last state of an ended chain goes.
        var chain = await _chains.FindAsync(id, cancellation);
        return chain?.WholePlace is not null && state == chain.States.Count - 1
            ? chain.Whole.Size + chain.States.Sum(one => one.Bytes)
            : 0;
    }

    public override async ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        await Inside<ITrashStore>().MeasureAsync(run, cancellation)
        + Kept(await _chains.AllAsync(cancellation)).Where(kept => kept.Run == run).Sum(kept => kept.Bytes);

    public override async ValueTask<IReadOnlyList<TrashedRun>> ListTrashAsync(CancellationToken cancellation)
    {
        var runs = (await Inside<IVersionStore>().ListTrashAsync(cancellation))
            .Where(run => !FileChain.IsTrashRun(run.Run))
            .ToDictionary(run => run.Run, StringComparer.Ordinal);
        foreach (var (run, since, bytes) in Kept(await _chains.AllAsync(cancellation)))
            runs[run] = runs.TryGetValue(run, out var known)
                ? known with
                {
                    Bytes = known.Bytes + bytes,
                }
                : new TrashedRun(run, since, bytes);
        return [.. runs.Values];
    }

    public override async ValueTask EmptyTrashAsync(string run, CancellationToken cancellation)
    {
        await Inside<ITrashStore>().EmptyTrashAsync(run, cancellation);
        var kept = (await _chains.AllAsync(cancellation))
            .SelectMany(chain => chain.States.Select((state, number) => (chain.Id, Number: number, state.Run)))
            .Where(state => state.Run == run)
            .ToArray();
        if (kept.Length == 0)
            return;
        await HeldAsync(
            async () =>
            {
                foreach (var (id, number, _) in kept)
                    await _chains.DropAsync(id, number, cancellation);
            },
            cancellation
        );
    }

    // Moves the whole file to the trash, because the versions that are kept build on it.
    private async ValueTask EndAsync(FileChain chain, string? run, CancellationToken cancellation)
    {
        await _chains.ChangeAsync(chain, now => now with { EndingRun = run ?? "" }, cancellation);
        var place = await Inside<ITrashStore>().DiscardAsync(chain.Whole, chain.TrashRun, cancellation);
        await _chains.EndAsync(chain, place, run, cancellation);
    }

    private async ValueTask CheckWholeAsync(FileChain chain, CancellationToken cancellation)
    {
        var there = await Inner.StatAsync(chain.Path, cancellation) ?? throw StoreErrors.Gone(Name, chain.Path);
        if ((await _chains.FindAsync(there, cancellation))?.Id != chain.Id)
            throw StoreErrors.Changed(Name, chain.Path);
    }

    // Callers can empty the trash without holding the lock of the store, but chains may only be changed with it.
    private async ValueTask HeldAsync(Func<ValueTask> change, CancellationToken cancellation)
    {
        await using var held = _chains.IsLocked
            ? null
            : await TryLockAsync(cancellation)
                ?? throw new StoreException(
                    Name,
                    TreePath.Root,
                    StoreFault.Transient,
                    "another run is changing this store"
                );
        await change();
    }

    private static IEnumerable<(string Run, DateTimeOffset Since, long Bytes)> Kept(IEnumerable<FileChain> chains) =>
        from chain in chains
        from kept in chain.States.Select((state, number) => (state.Run, Number: number))
        where kept.Run is not null
        select (kept.Run, chain.WholeSince, BytesOf(chain, kept.Number));

    // A whole file in the trash is counted once, for the newest version that is kept.
    private static long BytesOf(FileChain chain, int state) =>
        chain.States[state].Bytes
        + (chain.WholePlace is not null && state == chain.States.Count - 1 ? chain.Whole.Size : 0);

    private StoreException Lost(FileChain chain) =>
        new(
            Name,
            chain.Path,
            StoreFault.NotFound,
            "the whole file that this version builds on was replaced or deleted by another program"
        );
}
