using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <content>Listing and reading.</content>
internal sealed partial class EncryptedStore : IVersionStore
{
    public override IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        _paths.IsOn ? ListSortedAsync(request, cancellation) : ListPlainAsync(request, cancellation);

    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        StoreChecks.IsReserved(path) ? null
        : await Do(path, () => Inner.StatAsync(_paths.Close(path), cancellation)) is { } there
            ? _entries.Open(there, path)
        : null;

    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        CheckName(expected.Path);
        return await OpenAsync(
            expected.Path,
            await Do(expected.Path, () => Inner.OpenReadAsync(_entries.Close(expected), cancellation))
        );
    }

    public override async ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation)
    {
        CheckName(expected.Path);
        return await OpenAsync(
            expected.Path,
            await Do(expected.Path, () => Inner.OpenReadbackAsync(_entries.Close(expected), cancellation))
        );
    }

    public async ValueTask<IContentReader> OpenKeptAsync(TreePath trashPath, CancellationToken cancellation) =>
        await OpenAsync(trashPath, await Inside<IVersionStore>().OpenKeptAsync(trashPath, cancellation));

    private async ValueTask<IContentReader> OpenAsync(TreePath path, IContentReader content)
    {
        if (_entries.Open(content.Entry, path).IsFile && !EntryCipher.IsMalformed(content.Entry))
            return new DecryptingReader(Name, content, _keys, there => _entries.Open(there, path));
        await content.DisposeAsync();
        throw Fail(
            path,
            StoreFault.Other,
            "nothing that is encrypted has its size: it is truncated, or was never encrypted"
        );
    }

    // Names are not encrypted, so the order is right already.
    private async IAsyncEnumerable<Entry> ListPlainAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var known = request.Known;
        var inside = known is null
            ? request
            : request with
            {
                Known = token => known(token).Select(entry => _entries.Close(entry)),
            };
        await foreach (var there in Inner.ListAsync(inside, cancellation))
            yield return _entries.Open(there, there.Path);
    }

    // The order of encrypted names differs from that of the real ones.
    private async IAsyncEnumerable<Entry> ListSortedAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var sorter = new EntrySorter(Name, _options.SpillDirectory, _options.SortInMemory);
        var scope = Scope.All;
        if (request.Scope.Items is { } items)
        {
            var overflows = await FindOverflowsAsync(
                [.. items.Where(item => item.Deep).Select(item => item.Path)],
                cancellation
            );
            scope = Scope.Of([
                .. items.Select(item => new ScopeItem(_paths.Close(item.Path), item.Deep)),
                .. overflows.Select(overflow => new ScopeItem(overflow, true)),
            ]);
        }
        var known = request.Known;
        var inside = new ListRequest(scope, FilterSet.Empty)
        {
            Known = known is null ? null : token => SortKnownAsync(known, token),
            OmitsMetadata = request.OmitsMetadata,
            IncludesLostAndFound = request.IncludesLostAndFound,
        };
        var unnamed = new List<Entry>();
        await foreach (var there in Inner.ListAsync(inside, cancellation))
        {
            if (LongNames.IsIn(there.Path) && !await _paths.LongNames!.ReadAsync(there.Path, this, cancellation))
                unnamed.Add(there);
            else
                Add(there);
        }
        if (unnamed.Count > 0)
            await RecoverNamesAsync(unnamed, known, cancellation);
        unnamed.ForEach(Add);
        await foreach (var entry in sorter.ReadAsync(cancellation))
            yield return entry;

        void Add(Entry there)
        {
            if (request.SubstitutesNames)
                _paths.Substitute(there.Path);
            if (
                _entries.Open(there) is { } entry
                && !(entry.IsDirectory && LongNames.IsOverflow(there.Path))
                && request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included
            )
                sorter.Add(entry);
        }
    }

    // The files of some long names are lost or damaged. The records have these names too.
    private async ValueTask RecoverNamesAsync(
        List<Entry> unnamed,
        Func<CancellationToken, IAsyncEnumerable<Entry>>? known,
        CancellationToken cancellation
    )
    {
        await foreach (var entry in known?.Invoke(cancellation) ?? AsyncEnumerable.Empty<Entry>())
            _ = _paths.Close(entry.Path);
        foreach (var there in unnamed.Where(there => _wasLocked && _paths.Open(there.Path) is not null))
            await _paths.LongNames!.RecordAsync(there.Path, this, cancellation);
    }

    private async IAsyncEnumerable<Entry> SortKnownAsync(
        Func<CancellationToken, IAsyncEnumerable<Entry>> known,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var sorter = new EntrySorter(Name, _options.SpillDirectory, _options.SortInMemory);
        await foreach (var entry in known(cancellation))
            sorter.Add(_entries.Close(entry));
        await foreach (var entry in sorter.ReadAsync(cancellation))
            yield return entry;
    }
}
