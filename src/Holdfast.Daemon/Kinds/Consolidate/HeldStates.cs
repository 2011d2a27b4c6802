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
    private readonly Dictionary<TreePath, string> _present = [];

    /// <summary>A holder with a copy that cannot be read; null for none.</summary>
    public (string Holder, string Cause)? Away { get; private set; }

    /// <summary>The files at any depth that a copy has not seen deleted, each with the name of such a holder.</summary>
    public IReadOnlyDictionary<TreePath, string> Present => _present;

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
            foreach (var state in states.Where(state => state is { IsFile: true, Links: > 0 }))
                _present.TryAdd(state.Path.Parent, holder.Name);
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
