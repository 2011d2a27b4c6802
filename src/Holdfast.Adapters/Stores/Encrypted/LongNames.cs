using System.Collections.Concurrent;
using System.Globalization;
using Holdfast.Adapters.Encryption;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Names that are too long for a file system when they are encrypted. They are stored under a short name that follows
/// from them, so that files are found and renamed without a table. Only listings need the system file with the name.
/// An entry whose whole path is too long is stored in the overflow directory of its parent. That one is at the top of
/// the store, and its short name stands for the path of the parent.
/// </summary>
/// <param name="cipher">Encrypts names.</param>
/// <param name="shortens">Whether the store is known to have a limit. Other stores have such names in full, and keep them so.</param>
internal sealed class LongNames(NameCipher cipher, bool shortens)
{
    /// <summary>The folder of <c>.holdfast</c> that has a file for each name.</summary>
    public const string Folder = "names";

    private const int LongestName = 255;
    private readonly ConcurrentDictionary<TreePath, TreePath> _plain = new();
    private readonly ConcurrentDictionary<TreePath, TreePath> _stored = new();
    private readonly ConcurrentDictionary<TreePath, Lazy<Task>> _recorded = new();

    private readonly ConcurrentDictionary<TreePath, bool> _overflows = new();

    private Lazy<Task>? _probe;

    /// <summary>The most bytes of a stored path. It is part of the names of overflow directories.</summary>
    public int LongestPath { get; set; } = int.MaxValue;

    /// <summary>The overflow directories that have a system file.</summary>
    public ICollection<TreePath> Overflows => _overflows.Keys;

    /// <summary>Whether new long names get their short form.</summary>
    public bool Shortens { get; private set; } = shortens;

    // No encrypted name has a hyphen.
    private static ReadOnlySpan<byte> Prefix => "long-"u8;

    private static ReadOnlySpan<byte> OverflowPrefix => "deep-"u8;

    /// <summary>Whether a stored path is that of an overflow directory.</summary>
    public static bool IsOverflow(TreePath stored) => LimitOf(stored) is not null;

    /// <summary>The overflow directory of a directory, whether it exists or not.</summary>
    public TreePath OverflowOf(TreePath directory)
    {
        var start = TreePath.From(string.Create(CultureInfo.InvariantCulture, $"deep-{LongestPath}-"));
        var name = TreePath.Trusted([.. start.Bytes, .. cipher.Tag(directory.Bytes)]);
        _plain[name] = directory;
        return name;
    }

    /// <summary>The directory that an overflow directory belongs to; null if it is not known.</summary>
    public TreePath? DirectoryOf(TreePath overflow) =>
        _plain.TryGetValue(overflow, out var known) ? known : (TreePath?)null;

    /// <summary>Deletes the system file of an overflow directory that is gone.</summary>
    public async ValueTask ForgetAsync(TreePath overflow, ISystemFileStore files, CancellationToken cancellation)
    {
        _recorded.TryRemove(overflow, out _);
        _overflows.TryRemove(overflow, out _);
        await files.DeleteSystemFileAsync(Folder, overflow.ToString(), cancellation);
    }

    /// <summary>The stored form of a name.</summary>
    public byte[] Close(ReadOnlySpan<byte> name)
    {
        if (NameCipher.LengthOf(name.Length) <= LongestName)
            return cipher.Name(name);
        var plain = TreePath.Trusted(name.ToArray());
        if (_stored.TryGetValue(plain, out var listed))
            return listed.Bytes.ToArray();
        var shortName = ShortOf(name);
        _plain[shortName] = plain;
        return Shortens ? shortName.Bytes.ToArray() : cipher.Name(name);
    }

    /// <summary>The name that a stored one stands for; null if it is of another key, or not known.</summary>
    public byte[]? Open(ReadOnlySpan<byte> stored)
    {
        var name =
            !stored.StartsWith(Prefix) ? cipher.OpenName(stored)
            : _plain.TryGetValue(TreePath.Trusted(stored.ToArray()), out var known) ? known.Bytes.ToArray()
            : null;
        // A store may have been copied to another kind of store, which would use the other form.
        if (name is not null && NameCipher.LengthOf(name.Length) > LongestName)
            _stored[TreePath.Trusted(name)] = TreePath.Trusted(stored.ToArray());
        return name;
    }

    /// <summary>Finds out whether a store has short names already. A copy of a store keeps the limit of its original.</summary>
    public async ValueTask LoadAsync(ISystemFileStore files, CancellationToken cancellation)
    {
        foreach (var file in await files.ListSystemFilesAsync(Folder, cancellation))
        {
            var name = TreePath.From(file.Name);
            Shortens |= name.Bytes.StartsWith(Prefix);
            if (LimitOf(name) is { } limit)
                (LongestPath, _overflows[name]) = (limit, true);
        }
    }

    /// <summary>
    /// Tries a long name, before the first one is written. A store that refuses it has none in full, so it can change to
    /// short ones.
    /// </summary>
    public async ValueTask ProbeAsync(ISystemFileStore files, CancellationToken cancellation)
    {
        if (Shortens)
            return;
        Interlocked.CompareExchange(ref _probe, new Lazy<Task>(TryAsync), null);
        await _probe.Value.WaitAsync(cancellation);

        async Task TryAsync()
        {
            var name = new string('n', LongestName + 1);
            try
            {
                await files.WriteSystemFileAsync(Folder, name, new byte[1], CancellationToken.None);
            }
            // Servers have no common error for it. It is the length if a shorter name is taken.
            catch (StoreException e) when (e.Fault is not (StoreFault.Unavailable or StoreFault.Full))
            {
                await files.WriteSystemFileAsync(Folder, name = "probe", new byte[1], CancellationToken.None);
                Shortens = true;
            }
            await files.DeleteSystemFileAsync(Folder, name, CancellationToken.None);
        }
    }

    /// <summary>Writes the files for the short names in a stored path, before an entry gets that path.</summary>
    public async ValueTask RecordAsync(TreePath stored, ISystemFileStore files, CancellationToken cancellation)
    {
        foreach (var name in ShortNamesIn(stored))
        {
            var write = _recorded.GetOrAdd(
                name,
                new Lazy<Task>(() =>
                    files.WriteSystemFileAsync(Folder, name.ToString(), _plain[name].Memory, cancellation).AsTask()
                )
            );
            try
            {
                await write.Value;
                if (IsOverflow(name))
                    _overflows[name] = true;
            }
            catch
            {
                _recorded.TryRemove(KeyValuePair.Create(name, write));
                throw;
            }
        }
    }

    /// <summary>Reads the files for the short names in a stored path.</summary>
    /// <returns>Whether none is missing or damaged.</returns>
    public async ValueTask<bool> ReadAsync(TreePath stored, ISystemFileStore files, CancellationToken cancellation)
    {
        foreach (var name in ShortNamesIn(stored).Where(name => !_recorded.ContainsKey(name)))
        {
            ReadOnlyMemory<byte>? content;
            try
            {
                content = await files.ReadSystemFileAsync(Folder, name.ToString(), cancellation);
            }
            catch (StoreException e) when (e.IsDamage)
            {
                return false;
            }
            if (content is not { } plain || !name.Bytes.EndsWith(cipher.Tag(plain.Span)))
                return false;
            _plain[name] = TreePath.Trusted(plain.ToArray());
            _recorded[name] = new Lazy<Task>(Task.CompletedTask);
        }
        return true;
    }

    /// <summary>Whether a stored path has a short name.</summary>
    public static bool IsIn(TreePath stored) =>
        stored.Bytes.IndexOf(Prefix) >= 0 || stored.Bytes.StartsWith(OverflowPrefix);

    private static int? LimitOf(TreePath stored) =>
        stored.Bytes.StartsWith(OverflowPrefix)
        && stored.ToString().Split('-') is [_, var number, var tag]
        && Base32.Read(stored.Bytes[^Math.Min(tag.Length, stored.Bytes.Length)..]) is { Length: AesSiv.Overhead }
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? limit
            : null;

    private static IEnumerable<TreePath> ShortNamesIn(TreePath stored) =>
        stored
            .AndAbove()
            .Where(path =>
                IsOverflow(path)
                || (
                    !path.IsRoot
                    && path.Name.StartsWith(Prefix)
                    && Base32.Read(path.Name[Prefix.Length..]) is { Length: AesSiv.Overhead }
                )
            )
            .Select(path => TreePath.Trusted(path.Name.ToArray()));

    private TreePath ShortOf(ReadOnlySpan<byte> name) => TreePath.Trusted([.. Prefix, .. cipher.Tag(name)]);
}
