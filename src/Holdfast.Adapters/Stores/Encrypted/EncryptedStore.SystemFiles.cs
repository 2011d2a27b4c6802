using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Encrypted;

/// System files. Their content is encrypted. Their names reveal nothing about users' files, and are not.
internal sealed partial class EncryptedStore : ISystemFileStore
{
    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(string folder, CancellationToken cancellation) =>
        [.. (await Inside<ISystemFileStore>().ListSystemFilesAsync(folder, cancellation)).Select(file => file with { Size = EncryptionFormat.PlainSize(file.Size) ?? file.Size })];

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(string folder, string name, CancellationToken cancellation)
    {
        if (await Inside<ISystemFileStore>().ReadSystemFileAsync(folder, name, cancellation) is not { } there) return null;
        using var plain = new MemoryStream(there.Length);
        try
        {
            using var from = new MemoryStream(there.ToArray(), writable: false);
            await EncryptedStream.OpenAsync(from, plain, _keys, cancellation);
        }
        catch (EncryptionException e) { throw new StoreException(_inner.Facts.Name, SystemFiles.Shown(folder, name), StoreFault.Other, e.Message, e) { IsDamage = true }; }
        return plain.ToArray();
    }

    /// <inheritdoc/>
    public async ValueTask WriteSystemFileAsync(string folder, string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        if (content.Length > ISystemFileStore.MaxSize) throw SystemFiles.TooMany(content);
        using var plain = new MemoryStream(content.ToArray(), writable: false);
        using var made = new MemoryStream((int)EncryptionFormat.EncryptedSize(content.Length));
        await EncryptedStream.SealAsync(plain, made, _keys[0], _options.RandomBytes, cancellation);
        await Inside<ISystemFileStore>().WriteSystemFileAsync(folder, name, made.ToArray(), cancellation);
    }

    /// <inheritdoc/>
    public ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation) =>
        Inside<ISystemFileStore>().DeleteSystemFileAsync(folder, name, cancellation);
}
