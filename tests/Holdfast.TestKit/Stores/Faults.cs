using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Stores;

/// <summary>A call that can go wrong.</summary>
public enum StoreCall
{
    /// <summary>The start of a listing.</summary>
    List,

    /// <summary>One entry of a listing.</summary>
    ListEntry,
    Stat,
    OpenRead,

    /// <summary>One piece of content.</summary>
    Read,
    ReaderStat,
    Write,
    Delete,
    Stage,
    Flush,
    Publish,
    MakeDirectory,
    SetMetadata,
    ReadXattrs,
    Move,
    Link,
    Discard,
    Recover,
    Measure,
    Sweep,
    EmptyTrash,
    Capacity,
    Lock,
    Watch,
    ListSystemFiles,
    ReadSystemFile,
    WriteSystemFile,
    DeleteSystemFile,
}

/// <summary>One fault a test asked for.</summary>
/// <param name="Call">The call it befalls.</param>
/// <param name="Nth">The first one it befalls, from 1, counted from when the fault was added.</param>
/// <param name="Fault">What the call throws.</param>
public sealed record PlannedFault(StoreCall Call, int Nth, StoreFault Fault)
{
    /// <summary>Whether every later call fails too.</summary>
    public bool ForEver { get; init; }

    /// <summary>Whether the call does its work first: it happened, and the caller does not know.</summary>
    public bool AfterTheFact { get; init; }

    /// <summary>Only calls for this name count; null for all.</summary>
    public TreePath? Path { get; init; }
}

/// <summary>What goes wrong in a <see cref="FaultyStore"/>, and how often each call was made. Safe for many threads.</summary>
public sealed class Faults
{
    private readonly Lock _gate = new();
    private readonly List<(PlannedFault Fault, StrongCount Seen)> _planned = [];
    private readonly Dictionary<StoreCall, int> _counts = [];
    private readonly Dictionary<TreePath, string> _unlisted = [];
    private readonly Dictionary<TreePath, Action> _whileReading = [];
    private readonly Dictionary<TreePath, Action> _beforeOpening = [];
    private readonly List<Task> _sleeping = [];
    private (TimeProvider Time, TimeSpan Delay)? _slow;
    private (TimeProvider Time, TimeSpan Delay)? _slowWrites;
    private int _shortReads = int.MaxValue;
    private (int Calls, Action Hangs)? _hangsAfter;
    private TaskCompletionSource? _hanging;

    /// <summary>How often a call was made.</summary>
    public int Count(StoreCall call)
    {
        lock (_gate) return _counts.GetValueOrDefault(call);
    }

    /// <summary>The n-th call of a kind fails, once or for ever.</summary>
    public Faults Fail(StoreCall call, int nth = 1, StoreFault fault = StoreFault.Other, bool forEver = false, bool afterTheFact = false, TreePath? path = null)
    {
        lock (_gate) _planned.Add((new PlannedFault(call, nth, fault) { ForEver = forEver, AfterTheFact = afterTheFact, Path = path }, new StrongCount()));
        return this;
    }

    /// <summary>Nothing goes wrong any more.</summary>
    public void Heal()
    {
        lock (_gate)
        {
            _planned.Clear();
            _unlisted.Clear();
            _whileReading.Clear();
            (_slow, _slowWrites, _shortReads) = (null, null, int.MaxValue);
        }
    }

    /// <summary>No read gives more than so many bytes.</summary>
    public Faults ReadAtMost(int bytes)
    {
        _shortReads = bytes;
        return this;
    }

    /// <summary>Every read takes so long on this clock.</summary>
    public Faults SlowReads(TimeProvider time, TimeSpan delay)
    {
        _slow = (time, delay);
        return this;
    }

    /// <summary>Every new file takes so long on this clock.</summary>
    public Faults SlowWrites(TimeProvider time, TimeSpan delay)
    {
        _slowWrites = (time, delay);
        return this;
    }

    /// <summary>After some further calls none is carried out or answered any more, as if the process that makes them was killed.</summary>
    /// <param name="calls">How many are still carried out.</param>
    /// <param name="hangs">Called at the first one that is not.</param>
    public void HangAfter(int calls, Action hangs)
    {
        lock (_gate) _hangsAfter = (calls, hangs);
    }

    /// <summary>Lets all calls that hang fail, and all later ones.</summary>
    public void Break()
    {
        lock (_gate) _hanging ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _hanging.TrySetResult();
    }

    /// <summary>Whether a call waits for the clock.</summary>
    public bool IsSleeping()
    {
        lock (_gate) return _sleeping.Exists(sleep => !sleep.IsCompleted);
    }

    /// <summary>Something happens to a file once, after the first piece of it was read.</summary>
    public Faults WhileReading(TreePath path, Action act)
    {
        lock (_gate) _whileReading[path] = act;
        return this;
    }

    /// <summary>Something happens once, before a file is opened.</summary>
    public Faults BeforeOpening(TreePath path, Action act)
    {
        lock (_gate) _beforeOpening[path] = act;
        return this;
    }

    /// <summary>A directory cannot be listed.</summary>
    public Faults Unlist(TreePath path, string why = "permission denied")
    {
        lock (_gate) _unlisted[path] = why;
        return this;
    }

    internal string? WhyUnlisted(TreePath path)
    {
        lock (_gate) return _unlisted.GetValueOrDefault(path);
    }

    internal Memory<byte> Shorten(Memory<byte> buffer) => buffer[..Math.Min(buffer.Length, _shortReads)];

    internal void AfterRead(TreePath path)
    {
        Action? act;
        lock (_gate) _whileReading.Remove(path, out act);
        act?.Invoke();
    }

    /// <summary>Counts a call and throws what is planned before it; returns the faults that wait for its end.</summary>
    internal async ValueTask<IReadOnlyList<PlannedFault>> BeforeAsync(string store, StoreCall call, TreePath path, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Hanging() is { } hanging)
        {
            await hanging;
            throw new StoreException(store, path, StoreFault.Unavailable, "the process was killed");
        }
        if ((call switch { StoreCall.Read => _slow, StoreCall.Stage => _slowWrites, _ => null }) is { } slow) await SleepAsync(slow.Time, slow.Delay, cancellation);
        List<PlannedFault> due = [];
        lock (_gate)
        {
            _counts[call] = _counts.GetValueOrDefault(call) + 1;
            if (call == StoreCall.OpenRead && _beforeOpening.Remove(path, out var act)) act();
            foreach (var (fault, seen) in _planned)
            {
                if (fault.Call != call || (fault.Path is { } only && only != path)) continue;
                var n = ++seen.Value;
                if (n == fault.Nth || (fault.ForEver && n > fault.Nth)) due.Add(fault);
            }
        }
        if (due.Find(fault => !fault.AfterTheFact) is { } now) throw Thrown(store, path, now);
        return due;
    }

    internal void After(string store, TreePath path, IReadOnlyList<PlannedFault> due)
    {
        if (due.Count > 0) throw Thrown(store, path, due[0]);
    }

    private Task? Hanging()
    {
        Action hangs;
        lock (_gate)
        {
            if (_hanging is not null) return _hanging.Task;
            if (_hangsAfter is not { } planned) return null;
            _hangsAfter = planned with { Calls = planned.Calls - 1 };
            if (planned.Calls > 0) return null;
            _hanging = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            hangs = planned.Hangs;
        }
        hangs();
        return _hanging.Task;
    }

    private async Task SleepAsync(TimeProvider time, TimeSpan delay, CancellationToken cancellation)
    {
        Task sleep;
        // Under the lock: whoever is told of the new timer must find the call asleep.
        lock (_gate) _sleeping.Add(sleep = Task.Delay(delay, time, cancellation));
        try { await sleep; }
        finally
        {
            lock (_gate) _sleeping.Remove(sleep);
        }
    }

    private static StoreException Thrown(string store, TreePath path, PlannedFault fault) => new(store, path, fault.Fault, $"injected {fault.Fault} at {fault.Call} {fault.Nth}");

    private sealed class StrongCount
    {
        public int Value { get; set; }
    }
}
