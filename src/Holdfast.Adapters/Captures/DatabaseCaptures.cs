using System.Collections.Concurrent;
using System.Text;
using Holdfast.Adapters.Captures.Checking;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Captures;

/// <summary>
/// Copies databases by processes of their own: locks that SQLite holds for one file are lost when anything in the same process closes that
/// file, a fault in its code must not end a run, and what people put into a database is nothing to look at as root.
/// </summary>
/// <param name="program">The program and arguments that begin such a process.</param>
/// <param name="state">The directory in which the place of the copies is made.</param>
/// <param name="time">The clock.</param>
public sealed class DatabaseCaptures(IReadOnlyList<string> program, string state, TimeProvider time) : IDatabaseCapture, IDisposable
{
    private const int AtOnce = 2;
    private const int BufferSize = 1 << 20;

    private const int Nobody = 65534;
    private static readonly TimeSpan ReopenedFor = TimeSpan.FromHours(1);
    private readonly SemaphoreSlim _turn = new(AtOnce);

    // The copies need much room, and checking them much time.
    private readonly SemaphoreSlim _firstCopy = new(1);
    private readonly RestartingCalls _calls = new(LinuxSystemCalls.Instance);
    private readonly KnownDatabases<(string Root, TreePath Path, ulong Inode)> _known = new();

    // When databases last changed while they were read.
    private readonly ConcurrentDictionary<(string Root, TreePath Path, ulong Inode), long> _interrupted = new();

    /// <summary>How long a copy may stand still.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Bytes of the largest database that is held when it was not copied before. SQLite takes too long to check larger ones while their log cannot be reset: it checks a copy.
    /// From then on, their pages show whether they are intact.
    /// </summary>
    internal long MaxHeldAtFirst { get; init; } = 2L << 30;

    /// <summary>Where the copies are made.</summary>
    internal StagingAreas Areas { get; init; } = new(state, "/dev/shm", spare: 64L << 20);

    /// <summary>Removes the copies that an earlier process left behind. To be called before the first copy is made.</summary>
    /// <exception cref="IOException">Something could not be removed.</exception>
    public void Clean() => Areas.Clean();

    /// <inheritdoc/>
    public async ValueTask<CapturedDatabase> CaptureAsync(DatabasePlace place, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(place);
        if (place.IsUnchecked) return await CaptureAsync(place, mayHold: false, cancellation);
        if (place.Size <= MaxHeldAtFirst || _known.Contains(KeyOf(place))) return await CaptureAsync(place, mayHold: true, cancellation);
        await _firstCopy.WaitAsync(cancellation);
        // Somebody else may have copied it meanwhile.
        try { return await CaptureAsync(place, _known.Contains(KeyOf(place)), cancellation); }
        finally { _firstCopy.Release(); }
    }

    /// <inheritdoc/>
    public async ValueTask CheckAsync(DatabasePlace place, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            using var process = CaptureProcess.Start(program, Patience, time);
            await process.SendAsync(new CaptureRequest(place, "") { IsClosed = true }.Write());
            await process.AnswerAsync(cancellation);
        }
        finally { _turn.Release(); }
    }

    /// <inheritdoc/>
    public ValueTask<CapturedDatabase?> ReceiveAsync(long size, Func<Action<ReadOnlyMemory<byte>>, CancellationToken, Task<bool>> receive, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(receive);
        return StageAsync(size, async staging =>
        {
            var name = TreePath.From(CaptureRequest.CopyName);
            using var root = TreeRoot.Open(_calls, Encoding.UTF8.GetBytes(staging), MountRule.Skip);
            using var file = new Descriptor(_calls, SystemCallException.Check(_calls.OpenAt2(root.Number, name.Bytes,
                OpenHow.NewFile(OpenFlags.ReadWrite, Modes.O600)), "openat2", name));
            var length = 0L;
            var isThere = await receive(piece =>
            {
                ContentWriter.WriteAll(_calls, file.Number, piece.Span, length, name);
                length += piece.Length;
            }, cancellation);
            if (!isThere) return null;
            // What another machine sent is not looked at as root.
            if (_calls.GetEuid() == 0) SystemCallException.Check(_calls.FChownAt(file.Number, [], Nobody, Nobody, At.EmptyPath), "fchownat", name);
            var entry = EntryStat.Of(_calls, file.Number, name, out _);
            return new CaptureRequest(new DatabasePlace(staging, MountRule.Skip, name, entry.Inode, length), staging) { IsReceived = true };
        }, mayHold: false, cancellation);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _turn.Dispose();
        _firstCopy.Dispose();
    }

    private async ValueTask<CapturedDatabase> CaptureAsync(DatabasePlace place, bool mayHold, CancellationToken cancellation)
    {
        if (_interrupted.TryGetValue(KeyOf(place), out var at) && time.GetElapsedTime(at) < ReopenedFor) place = place with { IsReopened = true };
        try { return (await StageAsync(place.Size, staging => Task.FromResult<CaptureRequest?>(new CaptureRequest(place, staging)), mayHold, cancellation))!; }
        catch (CaptureException failure) when (failure.Fault == CaptureFault.Changed && !place.IsReopened)
        {
            NoteFailure(place, failure);
            return await CaptureAsync(place with { IsReopened = true }, mayHold, cancellation);
        }
    }

    private async ValueTask<CapturedDatabase?> StageAsync(long size, Func<string, Task<CaptureRequest?>> prepare, bool mayHold, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        HeldDatabase? held = null;
        try
        {
            using var area = Areas.Make(size);
            var (staging, shortage) = (area.Path, area.Shortage);
            if (shortage is not null && !mayHold) throw shortage;
            if (await prepare(staging) is not { } request) return null;
            request = request with { MayHold = mayHold, MayCopy = shortage is null, IsCheckedLater = mayHold && _known.Contains(KeyOf(request.Place)) };
            var process = CaptureProcess.Start(program, Patience, time);
            try
            {
                await process.SendAsync(request.Write());
                if (!await process.AnswerAsync(cancellation)) return await OpenCopyAsync(staging, mayHold || request.IsReceived || request.Place.IsUnchecked ? null : request.Place, cancellation);
                return held = Hold(process, request, staging);
            }
            // It has to be copied.
            catch (CaptureException failure) when (failure.Fault == CaptureFault.Full && shortage is not null) { throw shortage; }
            finally
            {
                if (held is null) process.Dispose();
            }
        }
        catch (SystemCallException failure)
        {
            throw new CaptureException(failure.Error is Errno.ENOSPC or Errno.EDQUOT ? CaptureFault.Full : CaptureFault.Failed, failure.Message);
        }
        finally
        {
            // A process that holds a database has its turn until it ends.
            if (held is null) _turn.Release();
        }
    }

    private HeldDatabase Hold(CaptureProcess process, CaptureRequest request, string staging)
    {
        var place = request.Place;
        var opened = new Stack<IDisposable>();
        try
        {
            using var root = TreeRoot.Open(_calls, Encoding.UTF8.GetBytes(place.Root), place.Mounts);
            using var file = root.Hold(place.Path);
            if (EntryStat.Of(_calls, file.Number, place.Path, out _) is not { IsFile: true } found || found.Inode != place.Inode) throw new CaptureException(CaptureFault.Changed, "it was replaced by another file");
            using var reopener = DescriptorReopener.Open(_calls);
            var database = reopener.Read(file, place.Path);
            opened.Push(database);
            var (pages, length) = OpenFile(staging);
            opened.Push(pages);
            var logged = LoggedPages.Read(_calls, pages, length);
            var check = _known.Begin(KeyOf(place), logged.PageSize, logged.Size, request.IsCheckedLater);
            return new HeldDatabase(_calls, process, database, logged, check, request.MayCopy ? MakeRest(staging) : null, request.LongestHold, time, () => _turn.Release())
            {
                Failed = failure => NoteFailure(place, failure),
            };
        }
        catch
        {
            foreach (var one in opened) one.Dispose();
            throw;
        }
    }

    private void NoteFailure(DatabasePlace place, CaptureException failure)
    {
        if (failure.Fault != CaptureFault.Changed) return;
        foreach (var old in _interrupted.Where(one => time.GetElapsedTime(one.Value) >= ReopenedFor)) _interrupted.TryRemove(old);
        _interrupted[KeyOf(place)] = time.GetTimestamp();
    }

    private static (string Root, TreePath Path, ulong Inode) KeyOf(DatabasePlace place) => (place.Root, place.Path, place.Inode);

    private Descriptor MakeRest(string staging)
    {
        using var directory = TreeRoot.Open(_calls, Encoding.UTF8.GetBytes(staging), MountRule.Skip);
        return new Descriptor(_calls, SystemCallException.Check(_calls.OpenAt2(directory.Number, "rest"u8,
            OpenHow.NewFile(OpenFlags.ReadWrite, Modes.O600)), "openat2", TreePath.Root));
    }

    private async ValueTask<CopiedDatabase> OpenCopyAsync(string staging, DatabasePlace? first, CancellationToken cancellation)
    {
        var (file, length) = OpenFile(staging);
        var copy = new CopiedDatabase(_calls, file, length);
        try
        {
            if (first is not null) await Task.Run(() => Learn(first, copy, cancellation), cancellation);
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    // SQLite has found it intact. What its pages have in common with those of later states shows whether these are intact.
    private void Learn(DatabasePlace place, CopiedDatabase copy, CancellationToken cancellation)
    {
        var buffer = new byte[BufferSize];
        var read = copy.Read(buffer, 0);
        if (DatabaseFiles.PageSizeIn(buffer) is not { } pageSize) return;
        var check = _known.Begin(KeyOf(place), pageSize, copy.Size, isLater: false);
        for (var offset = 0L; read > 0; read = copy.Read(buffer, offset))
        {
            cancellation.ThrowIfCancellationRequested();
            check.Add(buffer.AsSpan(0, read), offset);
            offset += read;
        }
        check.Learn((number, page) => copy.Read(page, (number - 1L) * pageSize));
    }

    // Whoever made it may have been its owner: only a plain file is taken.
    private (Descriptor File, long Length) OpenFile(string staging)
    {
        using var root = TreeRoot.Open(_calls, Encoding.UTF8.GetBytes(staging), MountRule.Skip);
        var file = root.Open(TreePath.From(CaptureRequest.CopyName), OpenFlags.ReadOnly | OpenFlags.NonBlocking);
        try
        {
            var entry = EntryStat.Of(_calls, file.Number, TreePath.From(CaptureRequest.CopyName), out _);
            return entry.IsFile ? (file, entry.Size) : throw new CaptureException(CaptureFault.Failed, "the copy is not a file");
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
