using Holdfast.Adapters.Captures;
using Holdfast.State.Snapshots;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Jobs;

/// <summary>The process that copies one database: it is told which on its input, says how it goes on its output, and ends when its input does.</summary>
public static class CaptureProgram
{
    /// <summary>The word by which the program becomes one.</summary>
    public const string Word = "capture-database";

    // Whoever asked copies what it has not read in time. If it hangs, other programs get their log back all the same.
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan NextConnection = TimeSpan.FromSeconds(1);

    /// <summary>Copies the database it is told of.</summary>
    /// <returns>The exit code: 0 when there is a copy, 1 when not, 2 when nothing was asked.</returns>
    public static int Run(TextReader input, TextWriter output, TimeProvider time)
    {
        if (input.ReadLine() is not { } asked) return 2;
        // Who asked may be gone at any time; then nobody wants the copy any more.
        using var order = new EndOrder();
        new Thread(() =>
        {
            while (input.ReadLine() is { } line && order.TryTake(line)) { }
            Environment.Exit(1);
        }) { IsBackground = true, Name = "asker" }.Start();
        var failure = Take(asked, output, order, time);
        Write(output, CaptureAnswer.Last(failure));
        return failure is null ? 0 : 1;
    }

    /// <summary>The files beside the database of a site.</summary>
    internal static SideFiles SideFilesOf(CaptureSite site) => new(site.OpenBeside, CaptureSite.IsAttached, CaptureSite.IsDeleted);

    private static CaptureException? Take(string asked, TextWriter output, EndOrder order, TimeProvider time)
    {
        try
        {
            // It is never closed while SQLite has the database open; the end of the process does.
            var request = CaptureRequest.Read(asked);
            var site = CaptureSite.Open(request);
            var place = new SnapshotPlace(site.Directory, site.Name, site.File, site.Staging, CaptureRequest.CopyName);
            void Beat() => Write(output, CaptureAnswer.Beat);
            if (request.IsReceived)
            {
                new SnapshotTaker(place, time, Beat).CheckCopy();
                return null;
            }
            if (request.IsClosed)
            {
                new SnapshotTaker(place, time, Beat).CheckClosed();
                return null;
            }
            using var watch = new LogWatch(site.LogSize, site.FreeSpace(), time, failure =>
            {
                Write(output, CaptureAnswer.Last(failure));
                Environment.Exit(1);
            });
            var taker = new SnapshotTaker(place, time, Beat) { IsUnchecked = request.Place.IsUnchecked };
            bool TryRead(bool locks) => TryReadHeld(request, site, place, taker, locks, output, order, Beat);
            if (site.PrivateLog is not null) return TryRecover(request, site, taker, time, Beat);
            // With a lock, an application that closes the database skips its checkpoint. So that way comes last.
            if (site.HasLogFormat())
            {
                if (!request.Place.IsReopened && TryRead(locks: false)) return null;
                if (site.IsSmall() && TryRecover(request, site, taker, time, Beat, canLock: true) is null) return null;
                site.CheckNotReplaced();
                if (request.Place.IsReopened && TryWhileOpen(site, () => !taker.IsLocked() && TryRead(locks: true), time)) return null;
            }
            CaptureException? unlocked = null;
            try
            {
                // A power cut can leave a log without frames, which a reader takes for one that is being reset.
                if (site.LogSize() > 0 && site.IsUnused())
                    throw new SnapshotException(SnapshotFault.Unfinished, "its log is incomplete");
                // Some applications never release their lock.
                // If the files cannot be copied without it, waiting may still help.
                if (taker.IsLocked() && (unlocked = TryRecover(request, site, taker, time, Beat)) is null) return null;
                if (TryRead(locks: true)) return null;
                if (!request.MayCopy) throw NoRoom();
                taker.Take();
            }
            catch (SnapshotException e) when (e.Fault == SnapshotFault.Unfinished)
            {
                return TryRecover(request, site, taker, time, Beat) is { } failure ? Both(e, failure) : null;
            }
            catch (SnapshotException e) when (e.Fault == SnapshotFault.Busy && unlocked is not null)
            {
                return Both(e, unlocked);
            }
            return null;
        }
        catch (CaptureException e) { return e; }
        catch (SnapshotException e) { return new CaptureException(FaultOf(e.Fault), e.Message); }
        catch (StateException e) { return new CaptureException(CaptureFault.Failed, e.Message); }
    }

    // SQLite reads it only while an application has it open, which may be for moments.
    private static bool TryWhileOpen(CaptureSite site, Func<bool> read, TimeProvider time)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < NextConnection; Task.Delay(TimeSpan.FromMilliseconds(1), time).Wait())
        {
            try { if (!site.IsUnused()) return read(); }
            catch (SnapshotException e) when (e.Fault == SnapshotFault.Unfinished) { /* it was closed just now */ }
        }
        return false;
    }

    // False if no state of it can be held.
    private static bool TryReadHeld(
        CaptureRequest request, CaptureSite site, SnapshotPlace place, SnapshotTaker taker, bool locks, TextWriter output, EndOrder order, Action beat)
    {
        using (var holder = new SnapshotHolder(place, SideFilesOf(site), beat))
        {
            if (!holder.TryHold(locks)) return false;
            try
            {
                if (request.MayHold) Serve(request, site, holder, taker, output, order);
                else taker.Copy(holder);
            }
            catch (IOException) when (holder.IsOverwritten) { throw Closed(); }
            if (holder.IsOverwritten) throw Closed();
        }
        if (!request.MayHold) taker.CheckCopy();
        return true;

        static CaptureException Closed() => new(CaptureFault.Changed, "its application closed it while it was read");
    }

    private static void Serve(
        CaptureRequest request, CaptureSite site, SnapshotHolder holder, SnapshotTaker taker, TextWriter output, EndOrder order)
    {
        var read = site.WritePages(holder.PageSize, holder.PageCount, holder.Logged, (number, page) => holder.ReadLogged(number, page));
        Write(output, CaptureAnswer.Held);
        if (!request.IsCheckedLater) taker.CheckComposed(holder.Size, read);
        var longest = request.LongestHold + Grace;
        if (!order.Wait(longest)) throw new CaptureException(CaptureFault.Busy, $"it was not read within {longest.TotalMinutes:0} minutes");
        if (request.IsCheckedLater && order.MustCheck) taker.CheckComposed(holder.Size, read);
    }

    // Takes the snapshot from a copy of all files of the database. Returns why they cannot be copied, or null.
    private static CaptureException? TryRecover(
        CaptureRequest request, CaptureSite site, SnapshotTaker taker, TimeProvider time, Action beat, bool canLock = false)
    {
        if (!request.MayCopy) return NoRoom();
        bool isBetweenTransactions;
        try { isBetweenTransactions = site.SetAside(time, beat, canLock, request.Place.IsRescue); }
        catch (CaptureException e) { return e; }
        try { taker.Recover(CaptureSite.AsideName); }
        catch (SnapshotException e) when (!isBetweenTransactions)
        {
            throw new CaptureException(CaptureFault.Busy, $"it is locked, and has a half-written transaction or is damaged: {e.Message}");
        }
        return null;
    }

    private static CaptureException NoRoom() => new(CaptureFault.Full, "there is no room for a copy of it");

    private static CaptureException Both(SnapshotException first, CaptureException then) =>
        new(then.Fault, $"{first.Message}; {then.Message}");

    private static void Write(TextWriter output, string line)
    {
        lock (output)
        {
            output.WriteLine(line);
            output.Flush();
        }
    }

    /// <summary>The order to end, which comes after everything was read.</summary>
    private sealed class EndOrder : IDisposable
    {
        private readonly ManualResetEventSlim _came = new();
        private volatile bool _mustCheck;

        public bool MustCheck => _mustCheck;

        public bool TryTake(string line)
        {
            if (line is not (CaptureAnswer.End or CaptureAnswer.CheckAndEnd)) return false;
            _mustCheck = line == CaptureAnswer.CheckAndEnd;
            _came.Set();
            return true;
        }

        public bool Wait(TimeSpan longest) => _came.Wait(longest);

        public void Dispose() => _came.Dispose();
    }

    private static CaptureFault FaultOf(SnapshotFault fault) => fault switch
    {
        SnapshotFault.Busy => CaptureFault.Busy,
        SnapshotFault.NotADatabase => CaptureFault.NotADatabase,
        SnapshotFault.Damaged => CaptureFault.Damaged,
        SnapshotFault.Full => CaptureFault.Full,
        _ => CaptureFault.Failed,
    };
}
