using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>Reads the key and the configuration of a repository, or creates them.</summary>
internal sealed class RepositoryOpener(RepositoryFiles files, byte[] password)
{
    private const int MaxKeys = 100;
    private const int MaxConfig = 4096;
    private const string Remedy =
        "Restore this file from a copy of the repository; 'holdfast restore --backup' works without it";

    public static TreePath Config => IObjectStore.Config;

    /// <summary>Whether a lost configuration is replaced by one that suffices for reading.</summary>
    public bool ReadsWithoutConfig { get; init; }

    /// <summary>Reads them; null if there is no configuration.</summary>
    /// <exception cref="StoreException">The password is wrong, a file is damaged, or the format is newer.</exception>
    public async Task<(RepositoryKey Key, RepositoryConfig Config)?> ReadAsync(CancellationToken cancellation)
    {
        var listing = files.ListAsync(RepositoryFiles.Keys, cancellation);
        byte[]? stored = new byte[MaxConfig];
        try
        {
            stored = stored[..await files.Objects.ReadObjectAsync(Config, 0, stored, cancellation)];
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            if ((await listing).Count == 0 || (await files.ListAsync(RepositoryFiles.Index, cancellation)).Count == 0)
                return null;
            stored = null;
        }
        var (keys, problems) = (await listing, new List<string>());
        var damage = stored is null ? "it is missing, although the rest of a repository is there" : null;
        RepositoryKey? opened = null;
        foreach (var file in keys.Values.Take(MaxKeys))
        {
            if (await TryOpenAsync(file, problems, cancellation) is not { } key)
                continue;
            opened ??= key;
            if (stored is null)
                break;
            try
            {
                var config = RepositoryConfig.Read(key.Open(stored));
                return config.Version <= RepositoryConfig.Newest
                    ? (key, config)
                    : throw Refused(
                        Config,
                        $"the repository has version {config.Version} of restic's format, and this program knows versions up to {RepositoryConfig.Newest}: upgrade Holdfast"
                    );
            }
            catch (DamageException e)
            {
                damage = $"it is damaged: {e.Message}";
            }
        }
        // Only writers need the polynomial, and each file tells whether it is compressed.
        if (ReadsWithoutConfig && opened is not null)
            return (opened, RepositoryConfig.Create(ObjectId.Of(opened.Bytes)) with { Damage = damage });
        throw damage is not null ? Refused(Config, $"{damage}. {Remedy}")
        : keys.Count == 0
            ? Refused(
                TreePath.From(RepositoryFiles.Keys),
                "the repository has no key: restore this directory from a copy of it"
            )
        : problems.Count == keys.Count
            ? Refused(TreePath.Root, $"the repository has no intact key: {string.Join("; ", problems)}")
        : Refused(
            TreePath.Root,
            $"wrong password: it opens no key of this repository{(FlawOf(password) is { } flaw ? $", and {flaw}" : "")}{string.Concat(problems.Select(one => $"; {one}"))}",
            "this place has a backup already: give its password or recovery sheet, or choose another place for a new one"
        );
    }

    /// <summary>Why no new repository gets a password; null if it may.</summary>
    public static string? FlawOf(byte[] password) =>
        password.Length == 0 ? "is empty"
        : Encoding.UTF8.GetString(password).Contains('\uFFFD', StringComparison.Ordinal)
            ? "is not UTF-8: only a file can have such a password, and only for a repository that exists"
        : null;

    /// <summary>Why no repository can be created in a store; null if it is empty.</summary>
    public async Task<StoreException?> FindObstacleAsync(IStore store, CancellationToken cancellation) =>
        await store
            .ListAsync(ListRequest.Everything with { OmitsMetadata = true }, cancellation)
            .FirstOrDefaultAsync(IsInTheWay, cancellation)
            is { } other
            ? Refused(other.Path, "a new repository needs an empty place: choose another directory or prefix")
            : null;

    /// <summary>Creates a repository in an empty store, unless another process just has.</summary>
    /// <exception cref="StoreException">The store is not empty.</exception>
    public async Task<(RepositoryKey Key, RepositoryConfig Config)> CreateAsync(
        IStore store,
        ObjectId id,
        DateTimeOffset now,
        CancellationToken cancellation
    )
    {
        if (await FindObstacleAsync(store, cancellation) is { } obstacle)
            return await ReadAsync(cancellation) ?? throw obstacle;
        var key = new RepositoryKey(RandomNumberGenerator.GetBytes(RepositoryKey.Size));
        // Left by an interrupted attempt. With a second key for the same password, restic could try the wrong one.
        ObjectId? written = null;
        var earlier = await (await files.ListAsync(RepositoryFiles.Keys, cancellation))
            .Values.Take(MaxKeys)
            .ToAsyncEnumerable()
            .Select((file, token) => TryOpenAsync(file, [], token))
            .FirstOrDefaultAsync(found => found is not null, cancellation);
        if (earlier is null)
            written = await files.WriteAsync(
                RepositoryFiles.Keys,
                PasswordFile.Write(key, password, now),
                cancellation
            );
        var config = (earlier ?? key).Seal(RepositoryConfig.Create(id).Write().Span);
        try
        {
            await files.Objects.WriteObjectAsync(
                new NewObject(Config, config, ObjectId.Of(config)) { IsExclusive = true },
                cancellation
            );
        }
        catch (PreconditionFailedException)
        {
            // That of the other machine counts.
        }
        var created = await ReadAsync(cancellation) ?? throw StoreErrors.Disappeared(files.Store, Config);
        if (written is { } unused && !created.Key.Bytes.SequenceEqual(key.Bytes))
            await files.DeleteAsync(RepositoryFiles.Keys, [unused], cancellation);
        return created;
    }

    private static bool IsInTheWay(Entry entry) =>
        !entry.IsDirectory
        && !entry.Path.Top.SequenceEqual("keys"u8)
        && !entry.Path.Top.SequenceEqual("lost+found"u8)
        && !entry.Path.Bytes.StartsWith("config-tmp-"u8);

    private async ValueTask<RepositoryKey?> TryOpenAsync(
        RepositoryFile file,
        List<string> problems,
        CancellationToken cancellation
    )
    {
        try
        {
            // Its own authentication decides: damage to the name of a user costs nothing.
            var text = new byte[Math.Min(file.Stored.Size, 64 << 10)];
            return PasswordFile.Open(
                text.AsMemory(0, await files.Objects.ReadObjectAsync(file.Path, 0, text, cancellation)),
                password
            ) ?? (ObjectId.Of(text) == file.Id ? null : throw new DamageException("its hash differs from its name"));
        }
        catch (Exception e) when (RepositoryFiles.IsDamage(e))
        {
            problems.Add($"{file.Path} is damaged: {RepositoryFiles.CauseOf(e)}");
            return null;
        }
    }

    private StoreException Refused(TreePath path, string cause, string? advice = null) =>
        new(files.Store, path, StoreFault.Refused, cause) { IsPermanent = true, Advice = advice };
}
