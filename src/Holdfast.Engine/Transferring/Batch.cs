using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Operations that are flushed together.</summary>
/// <param name="number">The number of the batch in its run, from 0.</param>
/// <param name="begun">When it was started, as a timestamp of the clock.</param>
/// <param name="most">The maximum number of operations.</param>
/// <param name="longest">How long it stays open at most.</param>
internal sealed class Batch(long number, long begun, int most, TimeSpan longest) : IAsyncDisposable
{
    private const long MaxBytes = 1L << 30;
    private readonly TaskCompletionSource _complete = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _bytes;
    private int _writers;
    private bool _isSealed;

    /// <summary>The number of the batch in its run.</summary>
    public long Number => number;

    /// <summary>New directories that still have temporary names, parents first.</summary>
    public List<NewDirectory> Directories { get; } = [];

    /// <summary>Staged writes that still have temporary names, or lie in new directories.</summary>
    public List<StagedOperation> Staged { get; } = [];

    /// <summary>Outcomes of operations that took effect at once.</summary>
    public List<Outcome> Done { get; } = [];

    /// <summary>Outcomes that the flush of this batch makes durable: its own immediate operations, and files of earlier batches that got their names.</summary>
    public List<Outcome> Covered { get; } = [];

    /// <summary>Number of the last batch whose outcomes are all in <see cref="Covered"/> or recorded already; -1 for none.</summary>
    public long CoveredThrough { get; set; } = -1;

    /// <summary>Whether it has no operations.</summary>
    public bool IsEmpty => Directories.Count + Staged.Count + Done.Count == 0;

    /// <summary>Completes when its files have their final names.</summary>
    public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the batch is sealed and nothing is written into its new directories any more.</summary>
    public Task Complete => _complete.Task;

    /// <summary>Adds a new directory.</summary>
    public void Add(NewDirectory directory)
    {
        directory.Batch = this;
        Directories.Add(directory);
    }

    /// <summary>A write into one of its new directories begins. The batch is not complete before it has ended, even if sealed.</summary>
    public void BeginWrite() => _writers++;

    /// <summary>A write into one of its new directories has ended; if it was successful, it was added.</summary>
    public void EndWrite()
    {
        if (--_writers == 0 && _isSealed) _complete.TrySetResult();
    }

    /// <summary>From now on only writes that have begun in its new directories are added.</summary>
    public void Seal()
    {
        _isSealed = true;
        if (_writers == 0) _complete.TrySetResult();
    }

    /// <summary>Takes out the last directories if they are not used yet: with the next batch they can still be filled. Each is taken out only once.</summary>
    public IReadOnlyList<NewDirectory> TakeUnused()
    {
        var first = Directories.FindLastIndex(directory => directory.IsUsed || directory.WasDeferred) + 1;
        var unused = Directories.GetRange(first, Directories.Count - first);
        Directories.RemoveRange(first, unused.Count);
        foreach (var directory in unused) directory.WasDeferred = true;
        return unused;
    }

    /// <summary>Adds a staged write.</summary>
    public void Add(StagedOperation staged)
    {
        Staged.Add(staged);
        _bytes += staged.SourceRead.Size;
    }

    /// <summary>Whether it should be flushed now, to limit what a crash can undo and how much memory is used.</summary>
    public bool IsFull(TimeProvider time) => Directories.Count + Staged.Count + Done.Count >= most || _bytes >= MaxBytes || time.GetElapsedTime(begun) >= longest;

    /// <summary>The outcomes of its directories and writes if they get their final names.</summary>
    public IEnumerable<Outcome> Announced() => Directories.Select(one => one.Outcome(one.Staged.Made))
        .Concat(Staged.Where(one => one.Write.Made is not null).Select(one => one.Outcome(one.Write.Made!, one.Write.Hash, null)));

    /// <summary>Deletes temporary files and directories of a sealed batch that did not get their final names.</summary>
    public async ValueTask DisposeAsync()
    {
        await Complete;
        foreach (var staged in Staged) await staged.Write.DisposeAsync();
        foreach (var directory in Directories) await directory.Staged.DisposeAsync();
    }
}
