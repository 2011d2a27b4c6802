using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <summary>
/// Wraps a store and saves new versions of large files as changes to the whole file. Callers see only complete files.
/// docs/decisions/0047-changes-on-servers.md describes the format in the wrapped store.
/// </summary>
internal sealed partial class IncrementalStore : TransformingStore
{
    private readonly IncrementalOptions _options;
    private readonly BlockLists _lists;
    private readonly TimeProvider _time;
    private readonly ChainIndex _chains;
    private readonly Action<string>? _note;

    /// <summary>Wraps a store.</summary>
    /// <param name="inner">The store to wrap; disposed with this. It must implement <see cref="ISystemFileStore"/>.</param>
    /// <param name="lists">The block lists of this machine.</param>
    /// <param name="time">The clock.</param>
    /// <param name="options">How files are saved; null to write whole files only.</param>
    /// <param name="note">Receives lines for the log; null for none.</param>
    public IncrementalStore(
        IStore inner,
        BlockLists lists,
        TimeProvider time,
        IncrementalOptions? options = null,
        Action<string>? note = null
    )
        : base(inner)
    {
        (_lists, _time, _options, _note) = (lists, time, options ?? new IncrementalOptions(), note);
        _chains = new ChainIndex(inner, NewId, time, note);
    }

    protected override StoreFacts Transform(StoreFacts facts) =>
        facts with
        {
            Fidelity = facts.Fidelity with { HardLinks = false, Xattrs = false },
        };

    private Fidelity Fidelity => Inner.Facts.Fidelity;

    protected override Type Added => typeof(IIncrementalStore);

    // These do not depend on how a file is saved.
    protected override Type[] Unaffected { get; } =
    [
        typeof(IWatchingStore),
        typeof(IMountStore),
        typeof(IDirectoryStore),
        typeof(IDirectoryTrashStore),
        typeof(IDirectoryDeletingStore),
        typeof(ISystemFileStore),
    ];

    public override async ValueTask<IAsyncDisposable?> TryLockAsync(CancellationToken cancellation)
    {
        if (await Inside<ILockingStore>().TryLockAsync(cancellation) is not { } held)
            return null;
        try
        {
            if (await ChainFiles.AreUnmarkedAsync(Inner, cancellation))
                await MarkAsync(MarkerText.IncrementalVersion, cancellation);
        }
        catch
        {
            await held.DisposeAsync();
            throw;
        }
        _chains.Lock();
        return new Hold(_chains, held);
    }

    public override async ValueTask DisposeAsync()
    {
        _chains.Dispose();
        await base.DisposeAsync();
    }

    /// <summary>Converts an entry of the wrapped store to the one that callers see.</summary>
    private async ValueTask<Entry> ShowAsync(Entry there, CancellationToken cancellation) =>
        await _chains.FindAsync(there, cancellation) is { } chain
            ? chain.Current.Entry with
            {
                Path = there.Path,
            }
            : there;

    /// <summary>The chain of a file that the caller expects; null when the file is saved as a whole.</summary>
    /// <exception cref="PreconditionFailedException">The file has newer content.</exception>
    private async ValueTask<FileChain?> FindExpectedAsync(Entry? expected, CancellationToken cancellation)
    {
        await _chains.ReadAsync(false, cancellation);
        if (expected is not { IsFile: true } || _chains[expected.Path] is not { } chain)
            return null;
        if (FileIdentity.IsStill(chain.Current.Entry, expected, Fidelity))
            return chain;
        // The caller knows only the whole file: newer changes exist. Any other file was written by another program and has no chain.
        return FileIdentity.IsStill(chain.Whole, expected, Fidelity)
            ? throw StoreErrors.Changed(Name, expected.Path)
            : null;
    }

    private string NewId() => _options.NewId().ToString("N");

    // Stands for an inode number, so that callers notice a new version even if its size and time are the same.
    private static ulong NumberOf(string id, int state) =>
        Math.Max(1, BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes(FileChain.PartName(id, state, 0)))));

    private SpillBuffer NewSpill() => new(LinuxSystemCalls.Instance, _options.SpillDirectory, _options.SpillInMemory);

    private sealed class Hold(ChainIndex chains, IAsyncDisposable held) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            chains.Unlock();
            await held.DisposeAsync();
        }
    }
}
