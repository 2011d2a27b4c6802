using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>A content of a file on a holder. Its path is <c>FILE/MTIME</c>.</summary>
internal sealed record HeldState(CopyHolder Holder, IStore Store, Entry State)
{
    /// <summary>Grows with later contents. One that was put back has an earlier time than those that it replaced.</summary>
    public required long Order { get; init; }
}

/// <summary>The contents that all holders have of the files at the top of a tree. Their stores stay open.</summary>
internal sealed class HeldStates : IAsyncDisposable
{
    private readonly List<IStore> _opened = [];
    private readonly List<HeldState> _states = [];
    private readonly List<(string Holder, TreePath Path, bool IsDeleted)> _files = [];

    /// <summary>A holder with a copy that cannot be read; null for none.</summary>
    public (string Holder, string Cause)? Away { get; private set; }

    public static async Task<HeldStates> ListAsync(IEnumerable<CopyHolder> holders, CancellationToken cancellation)
    {
        var held = new HeldStates();
        try
        {
            foreach (var holder in holders)
                await held.AddAsync(holder, cancellation);
            return held;
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
    }

    /// <summary>The states with some file names and modification times, by file, the newest first.</summary>
    public IEnumerable<IGrouping<TreePath, HeldState>> OfFiles(Func<string, long, bool> isWanted) =>
        _states
            .Where(one => isWanted(one.State.Path.Parent.ToString(), one.State.Mtime))
            .OrderByDescending(one => one.Order)
            .GroupBy(one => one.State.Path.Parent);

    /// <summary>
    /// The files at any depth that may have been lost together with some others, each with the name of a holder. A copy
    /// that has seen one of those deleted cannot tell its other deletions from that one.
    /// </summary>
    public IEnumerable<(TreePath Path, string Holder)> FilesBeside(Func<string, bool> isLost) =>
        from file in _files
        group file by file.Holder into copy
        let hasSeenLoss = copy.Any(one => one.IsDeleted && isLost(one.Path.ToString()))
        from file in copy
        where hasSeenLoss || !file.IsDeleted
        select (file.Path, file.Holder);

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _opened)
            await store.DisposeAsync();
    }

    private async Task AddAsync(CopyHolder holder, CancellationToken cancellation)
    {
        try
        {
            if (await holder.OpenStates(cancellation) is not { } store)
                return;
            _opened.Add(store);
            var states = await store.ListAsync(ListRequest.Everything, cancellation).ToListAsync(cancellation);
            foreach (var same in states.Where(state => state.IsFile).GroupBy(state => state.Path.Parent))
                _files.Add((holder.Name, same.Key, same.All(state => state.Links == 0)));
            foreach (var same in states.Where(state => state.Path.Depth == 2).GroupBy(state => state.Path.Parent))
            {
                var order = long.MinValue;
                foreach (var state in same)
                    _states.Add(new(holder, store, state) { Order = order = Math.Max(order + 1, state.Mtime) });
            }
        }
        catch (StoreException e)
        {
            Away ??= holder.IsKnown ? (holder.Name, e.Cause) : null;
        }
    }
}
