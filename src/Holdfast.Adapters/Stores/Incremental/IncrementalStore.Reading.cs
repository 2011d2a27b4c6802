using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <content>Lists and reads files.</content>
internal sealed partial class IncrementalStore
{
    public override async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await _chains.ReadAsync(true, cancellation);
        var known = request.Known;
        var inside = request with
        {
            MayPack = false,
            Known = known is null ? null : token => known(token).Select(ToInner),
        };
        await foreach (var there in Inner.ListAsync(inside, cancellation))
            yield return await ShowAsync(there, cancellation);
    }

    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        await _chains.ReadAsync(false, cancellation);
        return await Inner.StatAsync(path, cancellation) is { } there ? await ShowAsync(there, cancellation) : null;
    }

    public override ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, Inner.OpenReadAsync, true, cancellation);

    public override ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, Inner.OpenReadbackAsync, false, cancellation);

    public async ValueTask<IContentReader?> OpenEarlierAsync(
        TreePath path,
        long modified,
        CancellationToken cancellation
    )
    {
        await _chains.ReadAsync(false, cancellation);
        return
            await Inner.StatAsync(path, cancellation) is { } there
            && await _chains.FindAsync(there, cancellation) is { } chain
            && chain.States.ToList().FindLastIndex(one => one.Entry.Mtime == modified) is >= 0 and var state
            ? Read(chain, state, path, await Inner.OpenReadAsync(there, cancellation), true)
            : null;
    }

    private async ValueTask<IContentReader> OpenAsync(
        Entry expected,
        Func<Entry, CancellationToken, ValueTask<IContentReader>> open,
        bool isChecked,
        CancellationToken cancellation
    )
    {
        await _chains.ReadAsync(false, cancellation);
        if (_chains[expected.Path] is not { } chain)
            return await open(expected, cancellation);
        var whole = await open(ToInner(expected), cancellation);
        // If another program replaced the whole file, its content is the newest and the changes no longer apply.
        return FileIdentity.IsStill(chain.Whole, whole.Entry, Fidelity)
            ? Read(chain, chain.States.Count - 1, expected.Path, whole, isChecked)
            : whole;
    }

    private IncrementalReader Read(FileChain chain, int state, TreePath path, IContentReader whole, bool isChecked) =>
        new(
            Name,
            chain.States[state].Entry with
            {
                Path = path,
            },
            chain,
            state,
            whole,
            _chains.Files,
            NewSpill(),
            isChecked,
            () => _lists.Forget(Inner.Facts.Uuid, chain.Path)
        );

    // Converts an entry that a caller knows to the one of the wrapped store, which compares it with its own.
    private Entry ToInner(Entry known) =>
        known.IsFile && _chains[known.Path] is { } chain && FileIdentity.IsStill(chain.Current.Entry, known, Fidelity)
            ? chain.Whole
            : known;
}
