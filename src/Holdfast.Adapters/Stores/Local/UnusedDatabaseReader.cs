using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Captures.Checking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Reads the file of a database that no program used when it was opened. If a program starts to use it, the file counts as changed.</summary>
/// <param name="inner">Reads the file.</param>
/// <param name="isQuiet">Whether still no program uses it.</param>
/// <param name="changed">Called when it counts as changed.</param>
/// <param name="check">Has SQLite check it.</param>
internal sealed class UnusedDatabaseReader(
    IPartReader inner, Func<bool> isQuiet, Action changed, Func<CancellationToken, ValueTask> check)
    : ReaderWrapper(inner, ownsInner: true), IDatabaseReader
{
    private bool _isChecked;
    private DatabaseCheck? _pages;
    private long _offset;

    /// <inheritdoc/>
    public override Entry Entry { get; } = inner.Entry with { IsUncheckedDatabase = true };

    /// <inheritdoc/>
    public void RequireIntact() => _isChecked = true;

    /// <inheritdoc/>
    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var block = await Inner.ReadAsync(buffer, cancellation);
        if (!_isChecked) return block;
        var content = buffer[..block.Length];
        if (_offset == 0 && content.Length >= DatabaseFiles.SmallestPage && DatabaseFiles.PageSizeIn(content.Span) is { } size)
            _pages = DatabaseCheck.Begin(size, Entry.Size);
        _pages?.Add(content.Span, _offset);
        _offset += block.Length + block.Hole;
        if (!block.IsEnd) return block;
        _isChecked = false;
        if (_pages?.Complete(ReadPage) is not { HasFullIndexes: true }) await check(cancellation);
        return block;
    }

    /// <inheritdoc/>
    public override async ValueTask<Entry> StatAsync(CancellationToken cancellation)
    {
        var now = await Inner.StatAsync(cancellation);
        if (isQuiet() && now.Mtime == Entry.Mtime) return now;
        changed();
        return now with { Mtime = long.MinValue };
    }

    private void ReadPage(uint number, Span<byte> page) => ((IPartReader)Inner).ReadAt(page, (number - 1L) * page.Length);
}
