using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Reads the file of a database that no program used when it was opened. If a program starts to use it, the file counts as changed.</summary>
/// <param name="inner">Reads the file.</param>
/// <param name="isQuiet">Whether still no program uses it.</param>
/// <param name="changed">Called when it counts as changed.</param>
internal sealed class UnusedDatabaseReader(IContentReader inner, Func<bool> isQuiet, Action changed)
    : ReaderWrapper(inner, ownsInner: true)
{
    /// <inheritdoc/>
    public override async ValueTask<Entry> StatAsync(CancellationToken cancellation)
    {
        var now = await Inner.StatAsync(cancellation);
        if (isQuiet() && now.Mtime == Entry.Mtime) return now;
        changed();
        return now with { Mtime = long.MinValue };
    }
}
