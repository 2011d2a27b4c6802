using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Returns unused memory to the system after runs: the runtime keeps it while nothing is allocated, and a daemon is idle most
/// of the time. A collection takes about 20 ms, so it is done after work only, and never during a run. Pages of the program's own file
/// are released more often, because that costs little, and each task that an idle daemon does now and then brings in more of them.
/// </summary>
/// <param name="isIdle">Whether no run is under way.</param>
/// <param name="heap">What allocates and collects.</param>
/// <param name="time">The clock.</param>
internal sealed class MemoryTrimmer(Func<bool> isIdle, IHeap heap, TimeProvider time)
{
    /// <summary>Time between two checks.</summary>
    public static readonly TimeSpan Every = TimeSpan.FromSeconds(15);

    /// <summary>How many bytes must have been allocated for a collection, or read from the program's file to release them.</summary>
    public const long Worthwhile = 4 * 1024 * 1024;

    /// <summary>Checks at intervals until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var seen = 0L;
        // What is needed again right after a release stays; null until that was looked at.
        long? needed = 0L;
        await PeriodicTask.RunLaterAsync(Every, time, async () =>
        {
            if (!isIdle()) return;
            if (heap.Allocated - seen >= Worthwhile)
            {
                await heap.GiveBackAsync(cancellation);
                (seen, needed) = (heap.Allocated, null);
            }
            else if (needed is null) needed = heap.ProgramBytes;
            else if (heap.ProgramBytes - needed >= Worthwhile)
            {
                heap.ReleaseProgram();
                needed = null;
            }
        }, cancellation);
    }
}

/// <summary>The process's memory.</summary>
internal interface IHeap
{
    /// <summary>Bytes allocated since the process began.</summary>
    long Allocated { get; }

    /// <summary>Bytes of the program's own file, and of its libraries, that are in memory.</summary>
    long ProgramBytes { get; }

    /// <summary>Releases those bytes; what is needed again is read again.</summary>
    void ReleaseProgram();

    /// <summary>Collects everything and returns what is free to the system, the program's file included.</summary>
    ValueTask GiveBackAsync(CancellationToken cancellation);
}

/// <summary>The runtime's heap, what the state's database took beside it, and the program itself.</summary>
/// <param name="state">The state.</param>
internal sealed class ProcessHeap(IStateDb state) : IHeap
{
    /// <inheritdoc/>
    public long Allocated => GC.GetTotalAllocatedBytes();

    /// <inheritdoc/>
    public long ProgramBytes => ProgramPages.Resident();

    /// <inheritdoc/>
    public void ReleaseProgram() => ProgramPages.Release();

    /// <inheritdoc/>
    public async ValueTask GiveBackAsync(CancellationToken cancellation)
    {
        await state.ShrinkAsync(cancellation);
        GC.Collect(2, GCCollectionMode.Aggressive, true, true);
        NativeHeap.Trim();
        ProgramPages.Release();
    }
}
