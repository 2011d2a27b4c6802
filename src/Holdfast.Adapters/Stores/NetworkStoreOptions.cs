using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>
/// What all stores behind a network have in common. The configuration sets the public options of each kind,
/// <see cref="StoreCatalog"/> sets what depends on the process when it opens the store, and tests set the rest.
/// </summary>
public abstract record NetworkStoreOptions
{
    /// <summary>The address of the store, for messages.</summary>
    public abstract string Location { get; }

    /// <summary>The location as <c>--backup</c> takes it, without secrets; null if that cannot name the store.</summary>
    public virtual string? Url => null;

    /// <summary>Concurrent transfers; for S3, concurrent requests.</summary>
    public int Parallel
    {
        get;
        init => (field, MaxParallel) = (value, value);
    } = 8;

    /// <summary>How far <see cref="Parallel"/> is raised for a distant server. Setting that one sets this too.</summary>
    internal int MaxParallel { get; init; } = 8;

    /// <summary>Bytes per second to and from the store; null for no limit.</summary>
    public long? Bandwidth { get; init; }

    /// <summary>Whether the store may be written to.</summary>
    internal bool Writable { get; init; }

    /// <summary>The name under which this installation locks the store: only one process at a time uses it. Empty for none.</summary>
    internal string Holder { get; init; } = "";

    /// <summary>Name of the part that is changed, while other processes change others; null for all of the store. Only for s3.</summary>
    internal string? Part { get; init; }

    /// <summary>Called before each request that changes something. It throws if that is no longer allowed; null if it always is. Only for s3.</summary>
    internal Action? BeforeChange { get; init; }

    /// <summary>How long a lock is valid without being renewed.</summary>
    internal TimeSpan Lease { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The encryption recorded in the store's marker; null for none.</summary>
    internal StoreEncryption? ClientEncryption { get; init; }

    /// <summary>Reads the secrets these options refer to.</summary>
    internal ISecretReader? Secrets { get; init; }

    /// <summary>The directory for temporary files on this machine.</summary>
    internal string SpillDirectory { get; init; } = "/tmp";

    /// <summary>Retries and timeouts.</summary>
    internal NetworkRules Rules { get; init; } = NetworkRules.Default;

    /// <summary>Creates ids that were never used before.</summary>
#pragma warning disable RS0030 // This is the source of randomness when a test does not inject another.
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;
#pragma warning restore RS0030

    /// <summary>Randomness for delays between retries.</summary>
    internal Random Random { get; init; } = new(RandomNumberGenerator.GetInt32(int.MaxValue));

    /// <summary>The clock.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Receives lines for the log, such as requests that are retried.</summary>
    internal Action<string>? Note { get; init; }

    /// <summary>Called for each request that the server answers. Only for s3.</summary>
    internal Action<RequestCount>? CountRequest { get; init; }

    /// <summary>Whether both may contain the same files.</summary>
    /// <param name="other">The options of another store of any kind.</param>
    public abstract bool Overlaps(NetworkStoreOptions? other);

    /// <summary>The machine or service that has the files, null for this machine. Two stores with the same value can be lost together.</summary>
    public virtual string? Machine => Location;

    /// <summary>The same options for a directory in the store, as a store of its own.</summary>
    /// <param name="directory">Its path in the store, with slashes.</param>
    public abstract NetworkStoreOptions Below(string directory);

    /// <summary>The same for a directory whose content is read and deleted right after it was written.</summary>
    public virtual NetworkStoreOptions ForTest(string directory) => Below(directory);

    /// <summary>The options for reading the store as it was at a moment, from versions that its server keeps. Null if no server of this kind does.</summary>
    public virtual NetworkStoreOptions? AsOf(DateTimeOffset moment) => null;

    /// <summary>Whether one of two directories is the other one or lies in it.</summary>
    private protected static bool Overlap(string one, string other)
    {
        var (left, right) = (one.TrimEnd('/') + "/", other.TrimEnd('/') + "/");
        return left.StartsWith(right, StringComparison.Ordinal) || right.StartsWith(left, StringComparison.Ordinal);
    }

    /// <summary>Reads a secret for a store.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="read">Reads it.</param>
    /// <exception cref="StoreException"><see cref="StoreFault.Unavailable"/>: it cannot be read.</exception>
    private protected async ValueTask<string> ReadSecretAsync(string store, Func<ISecretReader, ValueTask<string>> read)
    {
        try { return await read(Secrets ?? throw new SecretException("no reader for secrets")); }
        catch (SecretException e) { throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, e.Message, e); }
    }

    /// <summary>A location with those fields of the store that have a value.</summary>
    protected static string UrlOf(string location, params (string Name, string? Value)[] fields)
    {
        var query = string.Join('&', fields.Where(one => one.Value is not null).Select(one => $"{one.Name}={Escape(one.Value!)}"));
        return query.Length == 0 ? Escape(location) : $"{Escape(location)}?{query}";

        static string Escape(string text) =>
            string.Concat(text.Select(c => c is '%' or '?' or '#' or '&' ? Uri.HexEscape(c) : c.ToString()));
    }
}
