using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Peers;

/// <summary>
/// The last scans of the large databases of a tree, so that one pass updates all their copies. A scan serves until the
/// next change of its file is announced to the holders: they get the changes that it lacks with that announcement.
/// </summary>
/// <param name="directory">The directory for temporary files.</param>
/// <param name="measureFree">Tells the free bytes there.</param>
/// <param name="time">The clock.</param>
public sealed class SharedScans(string directory, Func<long> measureFree, TimeProvider time)
{
    private const int MaxFiles = 100;

    // Copies on servers are updated up to three minutes after the others.
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);
    private readonly Lock _gate = new();
    private readonly Dictionary<TreePath, Slot> _slots = [];

    /// <summary>Ends the use of the scans of some files. Senders that follow them already go on.</summary>
    public void Forget(Scope scope)
    {
        ArgumentNullException.ThrowIfNull(scope);
        lock (_gate)
        {
            foreach (var (path, slot) in _slots)
            {
                if (scope.Items?.Any(item => path.IsIn(item.Path)) != false)
                {
                    slot.IsDivided = false;
                    slot.Dispose();
                }
            }
        }
    }

    /// <summary>Sends from the last scan of a file, or from a new one.</summary>
    internal async Task UseAsync(
        string store,
        Entry file,
        Func<ValueTask<IContentReader>> open,
        Func<BlockScan, Task> send,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var (slot, isFirst) = Join(store, file);
            using var scan = slot.Scan;
            if (isFirst)
            {
                try
                {
                    await scan.RunAsync(open, send, cancellation);
                    return;
                }
                finally
                {
                    Finish(slot);
                }
            }
            if (await scan.CanFollowAsync(cancellation))
            {
                await send(scan);
                return;
            }
        }
    }

    private (Slot Slot, bool IsFirst) Join(string store, Entry file)
    {
        lock (_gate)
        {
            if (_slots.TryGetValue(file.Path, out var last) && last is { IsOpen: true, Scan.IsSpoiled: false })
            {
                last.Scan.Join();
                return (last, false);
            }
            last?.Dispose();
            if (_slots.Count >= MaxFiles)
                _slots.Where(one => !one.Value.IsOpen).ToList().ForEach(one => _slots.Remove(one.Key));
            // Copies that differ too much would fail again. The next scan keeps what they lack now.
            var isDivided = last is { IsDivided: true } or { Scan.HasFailed: true };
            var calls = new RestartingCalls(LinuxSystemCalls.Instance);
            var scan = new BlockScan(store, file.Path)
            {
                Kept = isDivided ? null : new SpillBuffer(calls, directory, BlockHashes.Block),
                Room = Math.Min(file.Size, measureFree()) / 2,
                LackedBefore = last?.Scan.ListLacked() ?? [],
            };
            scan.Join();
            return (_slots[file.Path] = new Slot(scan) { IsDivided = isDivided }, true);
        }
    }

    private void Finish(Slot slot)
    {
        lock (_gate)
        {
            if (slot.Scan.IsSpoiled)
                slot.Dispose();
            else if (slot.IsOpen)
                slot.Timer = time.CreateTimer(_ => Expire(slot), null, Lifetime, Timeout.InfiniteTimeSpan);
        }
    }

    private void Expire(Slot slot)
    {
        lock (_gate)
            slot.Dispose();
    }

    /// <summary>The last scan of a file. It is one of the scan's users for as long as others may join.</summary>
    private sealed class Slot(BlockScan scan) : IDisposable
    {
        public BlockScan Scan => scan;

        public bool IsOpen { get; private set; } = true;

        /// <summary>Whether each sender reads for itself until the next change.</summary>
        public bool IsDivided { get; set; }

        public ITimer? Timer { get; set; }

        public void Dispose()
        {
            if (!IsOpen)
                return;
            IsOpen = false;
            Timer?.Dispose();
            scan.Dispose();
        }
    }
}
