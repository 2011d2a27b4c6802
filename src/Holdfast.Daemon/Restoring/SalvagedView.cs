using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Shows what can still be read of damaged files, under names that say so. Neither the snapshot nor the target has
/// these names, so a salvaged file never takes the place of another.
/// </summary>
internal sealed class SalvagedView(IStore past) : ReadOnlyWrapper(past)
{
    /// <summary>Code of the finding about a salvaged file.</summary>
    public const string Code = "salvaged";

    // Leaves room for the suffix in a name of 255 bytes.
    private const int LongestStem = 240;
    private const int RangesShown = 20;
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<TreePath, Entry> _originals = [];
    private readonly ConcurrentDictionary<TreePath, DamagedRanges> _damage = new();

    /// <summary>The names that the files get.</summary>
    public IEnumerable<ScopeItem> Names => _originals.Keys.Select(path => new ScopeItem(path, false));

    /// <param name="past">The damaged files and their directories.</param>
    /// <param name="to">The store that they are restored to.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<SalvagedView> OpenAsync(RestoredView past, IStore to, CancellationToken cancellation)
    {
        var view = new SalvagedView(past);
        foreach (var entry in await past.ListAsync(ListRequest.Everything, cancellation).ToListAsync(cancellation))
        {
            if (entry.IsDirectory)
                view._entries.Add(entry);
            else if (entry.IsFile)
                await view.AddAsync(await past.ReadXattrsAsync(entry, cancellation), to, cancellation);
        }
        view._entries.Sort(CanonicalOrder.Compare);
        return view;
    }

    /// <summary>Says of each file that was written which of its bytes are lost.</summary>
    public IEnumerable<Finding> Findings(IEnumerable<TreePath> failed) =>
        from path in _entries.Select(entry => entry.Path).Except(failed)
        where _damage.ContainsKey(path)
        select new Finding(Code, Severity.Warning, path, Describe(_damage[path], _originals[path].Size));

    // Recorded hashes are not those of these files.
    public override T? GetCapability<T>()
        where T : class => typeof(T) == typeof(IRecordedHashStore) ? null : base.GetCapability<T>();

    public override IAsyncEnumerable<Entry> ListAsync(ListRequest request, CancellationToken cancellation) =>
        _entries.ToAsyncEnumerable();

    public override ValueTask<Entry?> StatAsync(TreePath path, CancellationToken cancellation) =>
        _originals.TryGetValue(path, out var original)
            ? new(Shown(original, path))
            : Inner.StatAsync(path, cancellation);

    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        var original = _originals[expected.Path];
        var content = await Inner.OpenReadAsync(original, cancellation);
        var damage = _damage[expected.Path] = new DamagedRanges();
        content.Salvage(damage);
        return new Reader(Facts.Name, content, Shown(original, expected.Path), damage);
    }

    // A damaged program gets no privileges, and a damaged file no flags that keep its owner from mending it.
    private static Entry Shown(Entry original, TreePath path) =>
        original with
        {
            Path = path,
            Links = 1,
            Saved = null,
            IsSizeUnknown = false,
            Mode = original.Mode & ~Entry.SetIds,
            Uncopied = original.Uncopied & ~UncopiedAttributes.Capabilities,
            Xattrs = original.Xattrs is { } own ? new Xattrs(own.Values, own.HasAcl) : Xattrs.None,
        };

    private static TreePath NameOf(TreePath path, int number)
    {
        var name = path.Name;
        var length = Math.Min(name.Length, LongestStem);
        // Not within a character of UTF-8.
        while (length < name.Length && length > 1 && (name[length] & 0xC0) == 0x80)
            length--;
        var suffix = number == 1 ? ".damaged" : string.Create(CultureInfo.InvariantCulture, $".damaged-{number}");
        return path.Parent.Child([.. name[..length], .. Encoding.ASCII.GetBytes(suffix)]);
    }

    private static string Describe(DamagedRanges damage, long size)
    {
        var ranges = damage.Ranges.Where(range => range.Start < size).ToList();
        if (ranges.Count == 0 && damage is { HasRepairedHeader: true, HasUnlocated: false })
            return "only its encryption header was damaged, and no byte is lost";
        if (ranges.Count == 0)
            return "it is the copy as it is now; which of its bytes are wrong is not known";
        var shown = ranges
            .Take(RangesShown)
            .Select(range => FormattableString.Invariant($"{range.Start} to {Math.Min(range.End, size) - 1}"));
        var more = ranges.Count > RangesShown ? $" and {ranges.Count - RangesShown} further ranges" : "";
        var doubt = damage.HasUnlocated ? "; others can be wrong too" : "";
        return $"bytes {string.Join(", ", shown)}{more} are lost, and replaced with zeros{doubt}";
    }

    private async Task AddAsync(Entry file, IStore to, CancellationToken cancellation)
    {
        for (var number = 1; ; number++)
        {
            var path = NameOf(file.Path, number);
            if (
                await to.StatAsync(path, cancellation) is null
                && await Inner.StatAsync(path, cancellation) is null
                && _originals.TryAdd(path, file)
            )
            {
                _entries.Add(Shown(file, path));
                return;
            }
        }
    }

    /// <summary>Has the recorded size. Where the content ends early, or cannot be read on, the rest is lost.</summary>
    private sealed class Reader(string store, IContentReader content, Entry entry, DamagedRanges damage)
        : ContentReader(entry)
    {
        private long _offset;

        public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var left = Entry.Size - _offset;
            if (left == 0)
                return default;
            var block = default(ContentBlock);
            try
            {
                block = await content.ReadAsync(buffer[..(int)Math.Min(buffer.Length, left)], cancellation);
            }
            catch (StoreException e)
                when (_offset > 0 && e is { Fault: StoreFault.Other } and not PreconditionFailedException)
            {
                // What was read may have led to the error.
                damage.HasUnlocated = true;
            }
            if (block.IsEnd)
                damage.Add(_offset, left);
            if (block.IsEnd || block.Hole > left)
                block = new ContentBlock(0, left);
            _offset += block.Length + block.Hole;
            return damage.Ranges is [(0, var end)] && end >= Entry.Size
                ? throw new StoreException(store, content.Entry.Path, StoreFault.Other, "no part of it is intact")
                : block;
        }

        public override async ValueTask DisposeAsync()
        {
            await content.DisposeAsync();
            await base.DisposeAsync();
        }
    }
}
