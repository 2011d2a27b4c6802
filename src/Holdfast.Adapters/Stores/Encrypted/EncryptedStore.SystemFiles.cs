using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <content>System files. Their content is encrypted. Their names reveal nothing about users' files, and are not.</content>
internal sealed partial class EncryptedStore : ISystemFileStore
{
    public async ValueTask<IReadOnlyList<SystemFile>> ListSystemFilesAsync(
        string folder,
        CancellationToken cancellation
    ) =>
        [
            .. (await Inside<ISystemFileStore>().ListSystemFilesAsync(folder, cancellation)).Select(file =>
                file with
                {
                    Size = EncryptionFormat.PlainSize(file.Size) ?? file.Size,
                }
            ),
        ];

    public async ValueTask<ReadOnlyMemory<byte>?> ReadSystemFileAsync(
        string folder,
        string name,
        CancellationToken cancellation
    )
    {
        if (await Inside<ISystemFileStore>().ReadSystemFileAsync(folder, name, cancellation) is not { } there)
            return null;
        var content = there.ToArray();
        try
        {
            return await DecryptAsync(content, cancellation);
        }
        catch (EncryptionException e)
        {
            var shown = SystemFiles.Shown(folder, name);
            var isOfOtherKey = EncryptionFormat.KeyIdOf(content) is { } id && _keys.All(key => key.Id != id);
            // What is damaged gets replaced. What only lacks its key must stay.
            if (isOfOtherKey && !await HasDamagedKeyIdAsync(content, cancellation))
                throw new StoreException(Name, shown, StoreFault.Refused, $"{e.Message}: add that key", e);
            throw new StoreException(Name, shown, StoreFault.Other, e.Message, e) { IsDamage = true };
        }
    }

    private async ValueTask<byte[]> DecryptAsync(byte[] content, CancellationToken cancellation)
    {
        using var plain = new MemoryStream(content.Length);
        using var from = new MemoryStream(content, writable: false);
        await EncryptedStream.OpenAsync(from, plain, _keys, cancellation);
        return plain.ToArray();
    }

    private async ValueTask<bool> HasDamagedKeyIdAsync(byte[] content, CancellationToken cancellation)
    {
        foreach (var key in _keys)
        {
            try
            {
                await DecryptAsync(EncryptionFormat.WithKeyId(content, key), cancellation);
                return true;
            }
            catch (EncryptionException)
            { /* it may be of the next one */
            }
        }
        return false;
    }

    public async ValueTask WriteSystemFileAsync(
        string folder,
        string name,
        ReadOnlyMemory<byte> content,
        CancellationToken cancellation
    )
    {
        if (content.Length > ISystemFileStore.MaxSize)
            throw SystemFiles.TooMany(content);
        using var plain = new MemoryStream(content.ToArray(), writable: false);
        using var made = new MemoryStream((int)EncryptionFormat.EncryptedSize(content.Length));
        await EncryptedStream.SealAsync(plain, made, _keys[0], _options.RandomBytes, cancellation);
        await Inside<ISystemFileStore>().WriteSystemFileAsync(folder, name, made.ToArray(), cancellation);
    }

    public ValueTask DeleteSystemFileAsync(string folder, string name, CancellationToken cancellation) =>
        Inside<ISystemFileStore>().DeleteSystemFileAsync(folder, name, cancellation);
}
