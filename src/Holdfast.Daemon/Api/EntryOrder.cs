using System.Globalization;
using Holdfast.Daemon.Restoring;

namespace Holdfast.Daemon.Api;

/// <summary>The last entry of a page.</summary>
/// <param name="Value">What it is sorted by; 0 when that is its name.</param>
/// <param name="Key">Its key, which parts entries with the same value.</param>
internal sealed record EntryPosition(long Value, byte[] Key);

/// <summary>
/// How a directory is sorted. By name its entries come from the records in that order. For any other order all are looked at, and no more than a page of them is kept.
/// </summary>
internal sealed class EntryOrder
{
    // A larger directory would take too long to read for each page.
    private const int MaxByKind = 2000;

    private static readonly EntryOrder ByName = new("name", null);

    // Folders, files, and then both again for names that begin with a dot.
    private static readonly EntryOrder ByKind = new(
        "kind", listed => (listed.Entry.Path.Name is [(byte)'.', ..] ? 1 : 3) + (listed.Entry.IsDirectory ? 1 : 0));
    private static readonly EntryOrder[] All = [ByName, ByKind, new("size", listed => listed.Entry.TotalSize ?? listed.Entry.Size), new("modified", listed => listed.Entry.Mtime)];
    private readonly string _name;
    private readonly Func<ListedEntry, long>? _value;

    private EntryOrder(string name, Func<ListedEntry, long>? value) => (_name, _value) = (name, value);

    /// <summary>What there is to sort by.</summary>
    public static IEnumerable<string> Names => All.Select(order => order._name);

    /// <summary>The order of a name, by name when there is none; null when it is unknown.</summary>
    public static EntryOrder? Find(string? name) => string.IsNullOrEmpty(name) ? ByName : Array.Find(All, order => order._name == name);

    /// <summary>The position that a cursor stands for; null when it is none.</summary>
    public static EntryPosition? Read(string cursor)
    {
        var dot = cursor.IndexOf('.', StringComparison.Ordinal);
        if (dot < 0 || !long.TryParse(cursor.AsSpan(0, dot), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)) return null;
        var key = new byte[(cursor.Length - dot - 1) / 2];
        return key.Length > 0 && Convert.FromHexString(cursor.AsSpan(dot + 1), key, out _, out var written) == System.Buffers.OperationStatus.Done && written == key.Length ? new EntryPosition(value, key) : null;
    }

    /// <summary>The cursor of an entry.</summary>
    public string Cursor(ListedEntry listed) => string.Create(CultureInfo.InvariantCulture, $"{Value(listed)}.{Convert.ToHexStringLower(listed.Entry.Key)}");

    /// <summary>The order that a directory gets: this one, but a large one is not sorted by kind.</summary>
    public async Task<EntryOrder> ForAsync(
        Func<byte[]?, IAsyncEnumerable<ListedEntry>> list, EntryPosition? after, CancellationToken cancellation)
    {
        if (this != ByKind) return this;
        var isLarge = after is null ? await list(null).Skip(MaxByKind).AnyAsync(cancellation) : after.Value == 0;
        return isLarge ? ByName : this;
    }

    /// <summary>The first entries behind a position: the largest or newest first, or by name.</summary>
    public async Task<IReadOnlyList<ListedEntry>> TakeAsync(Func<byte[]?, IAsyncEnumerable<ListedEntry>> list, EntryPosition? after, int limit, CancellationToken cancellation)
    {
        if (_value is null) return await list(after?.Key).Take(limit).ToListAsync(cancellation);
        var first = new SortedList<EntryPosition, ListedEntry>(Comparer<EntryPosition>.Create(Compare));
        await foreach (var listed in list(null).WithCancellation(cancellation))
        {
            // Most are behind the page by their value alone.
            if (first.Count == limit && Value(listed) < first.GetKeyAtIndex(limit - 1).Value) continue;
            var position = new EntryPosition(Value(listed), listed.Entry.Key);
            if (after is not null && Compare(position, after) <= 0) continue;
            first.Add(position, listed);
            if (first.Count > limit) first.RemoveAt(limit);
        }
        return [.. first.Values];
    }

    private static int Compare(EntryPosition x, EntryPosition y) => y.Value.CompareTo(x.Value) is var order && order != 0 ? order : x.Key.AsSpan().SequenceCompareTo(y.Key);

    private long Value(ListedEntry listed) => _value?.Invoke(listed) ?? 0;
}
