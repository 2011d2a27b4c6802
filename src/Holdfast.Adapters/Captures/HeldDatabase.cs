using System.Buffers;
using Holdfast.Adapters.Captures.Checking;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>
/// A database that a process holds in one state while it is read from its own file. Its log cannot be reset meanwhile, so this lasts a limited time: what was not read by then
/// is copied.
/// </summary>
internal sealed class HeldDatabase : CapturedDatabase
{
    private const int BufferSize = 1 << 20;
    private readonly ISystemCalls _calls;
    private readonly CaptureProcess _process;
    private readonly Descriptor _database;
    private readonly LoggedPages _logged;
    private readonly CopiedStateCheck _check;
    private readonly Descriptor? _rest;
    private readonly Action _ended;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private long _next;
    private long _copiedFrom = long.MaxValue;
    private Task? _end;
    private CaptureException? _failure;
    private bool _isDisposed;

    /// <summary>Takes over a process that holds a database.</summary>
    /// <param name="calls">System calls.</param>
    /// <param name="process">The process.</param>
    /// <param name="database">The file of the database.</param>
    /// <param name="logged">The pages that its log had.</param>
    /// <param name="check">Checks it.</param>
    /// <param name="rest">An empty file for what is not read in time; null if there is no room for it.</param>
    /// <param name="longest">How long it may be held.</param>
    /// <param name="time">The clock.</param>
    /// <param name="ended">Called when the process has ended.</param>
    public HeldDatabase(ISystemCalls calls, CaptureProcess process, Descriptor database, LoggedPages logged, CopiedStateCheck check, Descriptor? rest, TimeSpan longest, TimeProvider time, Action ended)
        : base(logged.Size)
    {
        (_calls, _process, _database, _logged, _check, _rest, _ended) = (calls, process, database, logged, check, rest, ended);
        _timer = time.CreateTimer(_ => CopyRest(), null, longest, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called if the process does not confirm what was read.</summary>
    public required Action<CaptureException> Failed { get; init; }

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer, long offset)
    {
        lock (_gate)
        {
            if (_failure is not null) throw _failure;
            _next = offset;
            var read = offset >= _copiedFrom ? SystemCallException.Check(_calls.PRead(_rest!.Number, buffer, offset - _copiedFrom), "pread", TreePath.Root) : ReadHeld(buffer, offset);
            _next = offset + read;
            return read;
        }
    }

    /// <inheritdoc/>
    public override Task CompleteAsync(CancellationToken cancellation)
    {
        lock (_gate) return (_end ??= EndAsync()).WaitAsync(cancellation);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
            _timer.Dispose();
            if (_end is null) End();
            _database.Dispose();
            _logged.Dispose();
            _rest?.Dispose();
        }
    }

    private int ReadHeld(Span<byte> buffer, long offset)
    {
        var done = _logged.ReadWith(_database.Number, buffer, offset);
        _check.Add(buffer[..done], offset);
        return done;
    }

    private void CopyRest()
    {
        lock (_gate)
        {
            if (_isDisposed || _end is not null) return;
            if (_rest is null)
            {
                GiveUp(new CaptureException(CaptureFault.Full, "it was read slowly, and there is no room for a copy of the rest"));
                return;
            }
            var (from, buffer) = (_next, ArrayPool<byte>.Shared.Rent(BufferSize));
            try
            {
                for (int done; (done = ReadHeld(buffer, _next)) > 0; _next += done) ContentWriter.WriteAll(_calls, _rest.Number, buffer.AsSpan(0, done), _next - from, TreePath.Root);
                _copiedFrom = from;
                _end = EndAsync();
            }
            catch (SystemCallException failure) { GiveUp(new CaptureException(failure.Error is Errno.ENOSPC or Errno.EDQUOT ? CaptureFault.Full : CaptureFault.Failed, failure.Message)); }
            finally { ArrayPool<byte>.Shared.Return(buffer); }
        }
    }

    // Other programs need their log more than we need the copy.
    private void GiveUp(CaptureException failure)
    {
        _failure = failure;
        _end = Task.FromException(failure);
        End();
    }

    // Unless all pages show it, the process says whether the state that it held is intact.
    private async Task EndAsync()
    {
        try
        {
            var isProven = _check.IsProven((number, page) => ReadHeld(page, (number - 1L) * page.Length));
            await _process.SendAsync(isProven || !_check.IsLater ? CaptureAnswer.End : CaptureAnswer.CheckAndEnd);
            if (await _process.AnswerAsync(CancellationToken.None)) throw new CaptureException(CaptureFault.Failed, "the process that reads it gave an unexpected answer");
            if (!isProven) _check.Confirm();
        }
        catch (CaptureException failure)
        {
            Failed(failure);
            throw;
        }
        finally { End(); }
    }

    private void End()
    {
        _process.Dispose();
        _ended();
    }
}
