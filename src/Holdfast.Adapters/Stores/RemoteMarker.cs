using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>The marker of a store on a server, and its copy, which is read if the marker is damaged or lost.</summary>
/// <param name="read">Reads a file in <c>.holdfast</c>; null if it does not exist.</param>
/// <param name="write">Creates or replaces one.</param>
internal sealed class RemoteMarker(
    Func<string, CancellationToken, ValueTask<byte[]?>> read,
    Func<string, byte[], CancellationToken, ValueTask> write
)
{
    /// <summary>The name of the marker.</summary>
    public const string Name = "marker";

    private const string CopyName = "marker.copy";

    /// <summary>Called if the marker is missing, while its copy is read. Throws if the store itself is missing.</summary>
    public Func<CancellationToken, Task>? CheckPlace { get; init; }

    /// <summary>Reads the marker; null if the store has none.</summary>
    /// <exception cref="StoreException">See <see cref="MarkerText.Read"/>.</exception>
    public async ValueTask<StoreMarker?> ReadAsync(
        string store,
        StoreEncryption? encryption,
        CancellationToken cancellation
    )
    {
        var text = await read(Name, cancellation);
        if (IsIntact(text))
            return Parse(store, encryption, text, null);
        var copy = read(CopyName, cancellation).AsTask();
        await Task.WhenAll(copy, text is null && CheckPlace is { } check ? check(cancellation) : Task.CompletedTask);
        return Parse(store, encryption, text, await copy);
    }

    /// <summary>The same for a marker that is probably missing: its copy is read at the same time.</summary>
    public async ValueTask<StoreMarker?> ReadMissingAsync(
        string store,
        StoreEncryption? encryption,
        CancellationToken cancellation
    )
    {
        var texts = await Task.WhenAll(read(Name, cancellation).AsTask(), read(CopyName, cancellation).AsTask());
        return Parse(store, encryption, texts[0], texts[1]);
    }

    /// <summary>Raises the version of the marker and its copy, see <see cref="MarkerText.Raise"/>.</summary>
    public async ValueTask RaiseAsync(int version, StoreDivision? division, CancellationToken cancellation)
    {
        var (text, copy) = (await read(Name, cancellation), await read(CopyName, cancellation));
        if (Choose(text, copy) is not { } chosen || !IsIntact(chosen))
            return;
        chosen = MarkerText.Raise(chosen, version, division) ?? chosen;
        if (!chosen.AsSpan().SequenceEqual(text))
            await write(Name, chosen, cancellation);
        if (!chosen.AsSpan().SequenceEqual(copy))
            await write(CopyName, chosen, cancellation);
    }

    /// <summary>Rebuilds each of the two files from the other. Needs the lock of the store.</summary>
    /// <param name="opened">The marker when the store was opened, which saves a request if all is well.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask RepairAsync(StoreMarker? opened, CancellationToken cancellation)
    {
        if (
            opened?.Stored is { } text
            && IsIntact(text)
            && MarkerText.Raise(text, MarkerText.LeastVersion) is null
            && await read(CopyName, cancellation) is { } copy
            && text.AsSpan().SequenceEqual(copy)
        )
            return;
        await TryWriteAsync(() => RaiseAsync(MarkerText.LeastVersion, null, cancellation));
    }

    /// <summary>Writes the copy of a marker that was written with the present lock of the store.</summary>
    public ValueTask WriteCopyAsync(byte[] text, CancellationToken cancellation) =>
        TryWriteAsync(() => write(CopyName, text, cancellation));

    private static async ValueTask TryWriteAsync(Func<ValueTask> change)
    {
        try
        {
            await change();
        }
        catch (StoreException e) when (e.Fault is StoreFault.Full or StoreFault.Other)
        {
            // A full store must be locked to make room in it, and SFTP has no code for it. The next lock tries again.
        }
    }

    private static StoreMarker? Parse(string store, StoreEncryption? encryption, byte[]? text, byte[]? copy) =>
        Choose(text, copy) is { } chosen ? MarkerText.Read(store, chosen, encryption) with { Stored = text } : null;

    private static bool IsIntact(byte[]? text) => text is not null && !MarkerText.IsDamaged(text);

    private static byte[]? Choose(byte[]? text, byte[]? copy) => !IsIntact(text) && IsIntact(copy) ? copy : text;
}
