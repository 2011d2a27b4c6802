namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Lists the keys below a prefix in order. The end of a page is only known after it was received. To request several pages at the
/// same time, the range is divided by keys of an earlier listing. These need not be exact: each part is read to its end, in as
/// many pages as necessary.
/// </summary>
internal sealed class S3Pages : IAsyncDisposable
{
    /// <summary>Number of names between two dividing keys. Fewer than a page holds, so that a few new names do not need another page.</summary>
    public const int Apart = 950;

    private const int PageSize = 1000;
    private static readonly Comparer<ListedObject> ByKey = Comparer<ListedObject>.Create(
        static (x, y) => x.Key == y.Key ? 0 : IsBehind(x.Key, y.Key) ? 1 : -1);
    private readonly Lazy<Task<List<ListedObject>>> _sorted;
    private readonly S3Service _service;
    private readonly ObjectKeys _keys;
    private readonly string _prefix;
    private readonly int _atOnce;
    private readonly IAsyncEnumerator<string> _cuts;
    private readonly CancellationTokenSource _stop;
    private readonly List<Piece> _pieces = [];
    private readonly List<Task> _unwanted = [];
    private string _askedTo = "";
    private bool _isAsked;

    /// <summary>Creates the list without a request.</summary>
    /// <param name="service">The server.</param>
    /// <param name="keys">The keys of the store.</param>
    /// <param name="prefix">The beginning of all keys.</param>
    /// <param name="cuts">Dividing keys. Keys that are not in order are ignored.</param>
    /// <param name="atOnce">Number of pages requested at the same time.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public S3Pages(S3Service service, ObjectKeys keys, string prefix, IAsyncEnumerable<string> cuts, int atOnce, CancellationToken cancellation)
    {
        (_service, _keys, _prefix, _atOnce) = (service, keys, prefix, atOnce);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _cuts = cuts.GetAsyncEnumerator(_stop.Token);
        _sorted = new(async () => Sorted(await service.ListAllAsync(prefix, _stop.Token)
            .Select(found => found with { Key = keys.WithoutPlaceholder(found.Key) }).ToListAsync(_stop.Token)));
    }

    // The keys up to a dividing key, or all remaining ones, with the request for the next page.
    private readonly record struct Piece(string? To, Task<(IReadOnlyList<ListedObject> Objects, bool More)> Page);

    /// <summary>The last key that was returned or skipped; null at the end.</summary>
    public string? Reached { get; private set; } = "";

    /// <summary>Returns the next page, which can be empty. Null at the end.</summary>
    public async ValueTask<IReadOnlyList<ListedObject>?> NextAsync()
    {
        await RequestAsync();
        if (_pieces.Count == 0) return null;
        var (to, page) = _pieces[0];
        var (objects, more) = await page;
        var own = objects.Count;
        while (to is not null && own > 0 && IsBehind(objects[own - 1].Key, to)) own--;
        Reached = more && own == objects.Count ? objects[^1].Key : to;
        return own == objects.Count ? objects : [.. objects.Take(own)];
    }

    /// <summary>Requests what follows the last page.</summary>
    /// <param name="stepOver">Keys up to this one are skipped; null for none.</param>
    public async ValueTask GoOnAsync(string? stepOver)
    {
        if (stepOver is not null && Reached is not null && IsBehind(stepOver, Reached)) Reached = stepOver;
        var taken = _pieces[0].Page;
        while (_pieces.Count > 0 && (Reached is null || _pieces[0].To is { } to && !IsBehind(to, Reached)))
        {
            _unwanted.Add(_pieces[0].Page);
            _pieces.RemoveAt(0);
        }
        if (_pieces.Count > 0 && _pieces[0].Page == taken) _pieces[0] = _pieces[0] with { Page = PageAfter(Reached!) };
        await RequestAsync();
        _unwanted.RemoveAll(static page => page.IsCompletedSuccessfully);
    }

    /// <summary>Waits for pending requests and ignores their results.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll([.. _unwanted, .. _pieces.Select(static piece => piece.Page)])
            .ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        await _cuts.DisposeAsync();
        _stop.Dispose();
    }

    private async ValueTask RequestAsync()
    {
        while (!_isAsked && _pieces.Count < _atOnce)
        {
            var cut = await CutAsync();
            _pieces.Add(new Piece(cut, PageAfter(_askedTo)));
            (_askedTo, _isAsked) = (cut ?? "", cut is null);
        }
    }

    private async ValueTask<string?> CutAsync()
    {
        if (Reached is { } reached && IsBehind(reached, _askedTo)) _askedTo = reached;
        while (await _cuts.MoveNextAsync())
        {
            if (_cuts.Current.StartsWith(_prefix, StringComparison.Ordinal) && IsBehind(_cuts.Current, _askedTo)) return _cuts.Current;
        }
        return null;
    }

    // Servers that keep a tree list 'docs/a' before 'docs.txt'. Their pages cannot be continued at a key of ours.
    private async Task<(IReadOnlyList<ListedObject> Objects, bool More)> PageAfter(string key)
    {
        if (!_sorted.IsValueCreated && !_keys.HasPlaceholders)
        {
            var page = await _service.ListAsync(_prefix, key, PageSize, _stop.Token);
            var isSorted = page.Objects.Zip(page.Objects.Skip(1)).All(pair => IsBehind(pair.Second.Key, pair.First.Key));
            if (key.Length == 0 && !page.More) return isSorted ? page : (Sorted(page.Objects), false);
            if (isSorted && !await _service.ListsAsTreeAsync(_stop.Token)) return page;
        }
        var all = await _sorted.Value;
        var found = all.BinarySearch(new ListedObject(key, 0, "", default), ByKey);
        var first = found < 0 ? ~found : found + 1;
        return (all.GetRange(first, Math.Min(PageSize, all.Count - first)), first + PageSize < all.Count);
    }

    private static List<ListedObject> Sorted(IEnumerable<ListedObject> objects) => [.. objects.Order(ByKey)];

    // Keys are sorted by UTF-8 bytes, which differs from the order of UTF-16 strings.
    private static bool IsBehind(string key, string other)
    {
        var same = key.AsSpan().CommonPrefixLength(other);
        if (same == key.Length || same == other.Length) return key.Length > other.Length;
        var isSurrogate = char.IsSurrogate(key[same]);
        return isSurrogate == char.IsSurrogate(other[same]) ? key[same] > other[same] : isSurrogate;
    }
}
