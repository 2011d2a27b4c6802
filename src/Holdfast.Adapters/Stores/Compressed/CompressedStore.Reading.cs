using System.Runtime.CompilerServices;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Compressed;

/// <content>Lists and reads files.</content>
internal sealed partial class CompressedStore
{
    public override async IAsyncEnumerable<Entry> ListAsync(
        ListRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        // Without the end of their names, files are in another order.
        using var sorter = new EntrySorter(Name, spillDirectory);
        var scope = request.Scope.Items is { } items ? Scope.Of(items.SelectMany(WithCompressed)) : Scope.All;
        var known = request.Known;
        var inside = new ListRequest(scope, FilterSet.Empty)
        {
            SubstitutesNames = request.SubstitutesNames,
            Known = known is null ? null : token => InnerAsync(known(token), token),
            LeavesOut = request.LeavesOut,
            IsBasisOfChanges = request.IsBasisOfChanges,
            OmitsMetadata = request.OmitsMetadata,
            IncludesLostAndFound = request.IncludesLostAndFound,
        };
        await foreach (var there in Inner.ListAsync(inside, cancellation))
        {
            var entry =
                there.IsFile && CompressedFormat.HasName(there.Path)
                    ? Shown(there, 0) with
                    {
                        IsSizeUnknown = true,
                    }
                    : there;
            if (request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included)
                sorter.Add(entry);
        }
        await using var memory = new KnownEntries(known, cancellation);
        var parallel = Inner.Facts.Server?.Parallel ?? 1;
        var sized = new Queue<Task<Entry?>>();
        try
        {
            await foreach (var entry in sorter.ReadAsync(cancellation))
            {
                sized.Enqueue(
                    entry.IsSizeUnknown && entry.IsFile
                        ? SizeAsync(await memory.CompleteAsync(entry), cancellation)
                        : Task.FromResult<Entry?>(entry)
                );
                while (sized.Count > 0 && (sized.Count >= parallel || sized.Peek().IsCompleted))
                    if (await sized.Dequeue() is { } next)
                        yield return next;
            }
            while (sized.Count > 0)
                if (await sized.Dequeue() is { } last)
                    yield return last;
        }
        finally
        {
            // If the caller stops early, errors of pending requests must still be observed.
            foreach (var left in sized)
                _ = left.ContinueWith(
                    static task => task.Exception,
                    CancellationToken.None,
                    TaskContinuationOptions.OnlyOnFaulted,
                    TaskScheduler.Default
                );
        }
    }

    public override async ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation)
    {
        if (StoreChecks.IsReserved(path))
            return null;
        if (
            !path.IsRoot
            && await FindCompressedAsync(path, cancellation) is { } there
            && await SizeOfAsync(there, cancellation) is { } size
        )
            return Shown(there, size);
        var other = await Inner.StatAsync(path, cancellation);
        return
            other is { IsFile: true }
            && CompressedFormat.HasName(path)
            && await SizeOfAsync(other, cancellation) is not null
            ? null
            : other;
    }

    public override ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, Inner.OpenReadAsync, cancellation);

    public override ValueTask<IContentReader> OpenReadbackAsync(Entry expected, CancellationToken cancellation) =>
        OpenAsync(expected, Inner.OpenReadbackAsync, cancellation);

    private async ValueTask<IContentReader> OpenAsync(
        Entry expected,
        Func<Entry, CancellationToken, ValueTask<IContentReader>> open,
        CancellationToken cancellation
    )
    {
        var there = await InnerAsync(expected, cancellation, isRead: true);
        if (there.Path == expected.Path)
            return await open(expected, cancellation);
        var content = await Do(expected.Path, open(there, cancellation));
        if (await DecompressingReader.TryOpenAsync(Name, content, expected.Path, cancellation) is { } original)
            return original;
        // A file of another program can have such a name beside the one that is wanted.
        if (await Inner.StatAsync(expected.Path, cancellation) is not null)
            return await open(expected, cancellation);
        throw new StoreException(Name, expected.Path, StoreFault.Other, "the header of its compressed file is damaged");
    }

    private static IEnumerable<ScopeItem> WithCompressed(ScopeItem item) =>
        CompressedFormat.NameOf(item.Path) is { } name ? [item, new ScopeItem(name, false)] : [item];

    // What callers know of a file is compared with what the store inside has. The size of that is not known.
    private async IAsyncEnumerable<Entry> InnerAsync(
        IAsyncEnumerable<Entry> known,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        using var sorter = new EntrySorter(Name, spillDirectory);
        await foreach (var entry in known.WithCancellation(cancellation))
            sorter.Add(
                entry.IsFile && CompressedFormat.NameOf(entry.Path) is { } name
                    ? entry with
                    {
                        Path = name,
                        IsSizeUnknown = true,
                    }
                    : entry
            );
        await foreach (var entry in sorter.ReadAsync(cancellation))
            yield return entry;
    }

    /// <summary>The entry with its size. Of files that the caller knows, the size is known too. Null if the file was deleted meanwhile.</summary>
    private async Task<Entry?> SizeAsync(Entry entry, CancellationToken cancellation)
    {
        if (entry.Size > 0)
            return entry with { IsSizeUnknown = false };
        try
        {
            if (await FindCompressedAsync(entry.Path, cancellation) is not { } there)
                return null;
            return await SizeOfAsync(there, cancellation) is { } size ? Shown(there, size) : there;
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            return null;
        }
        // One file that cannot be read does not hide the others.
        catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Transient))
        {
            return Entry.Unexamined(entry.Path, e.Cause)[0];
        }
    }

    /// <summary>The original size of a file that has the name of a compressed one; null if it is not compressed.</summary>
    private async ValueTask<long?> SizeOfAsync(Entry there, CancellationToken cancellation)
    {
        await using var content = await DecompressingReader.TryOpenAsync(
            Name,
            await Inner.OpenReadAsync(there, cancellation),
            CompressedFormat.OriginalOf(there.Path),
            cancellation
        );
        return content?.Entry.Size;
    }
}
