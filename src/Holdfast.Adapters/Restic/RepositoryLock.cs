using System.Diagnostics;
using System.Net;
using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// A file in <c>locks</c>, renewed while it is held. Programs that add to a repository hold shared locks, and one that
/// deletes data holds an exclusive one.
/// </summary>
internal sealed class RepositoryLock : IAsyncDisposable
{
    private const string Remedy = "The lock may be restic's; if that was killed, run 'restic unlock'";
    private static readonly TimeSpan Renewal = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Stale = TimeSpan.FromMinutes(30);

    // For a lock whose process seems to have ended. It may be in a container, or on a machine of the same name, but
    // would have renewed its lock by then.
    private static readonly TimeSpan Abandoned = TimeSpan.FromMinutes(8);

    // The rest is left for clocks that differ, and for the request that follows the check.
    private static readonly TimeSpan Reliable = TimeSpan.FromMinutes(20);

    // A container can have the name of its host, but numbers its processes by itself.
    private static readonly string? PidNamespace = ReadPidNamespace();

    private readonly Repository _repository;
    private readonly bool _isExclusive;
    private readonly CancellationTokenSource _stop = new();
    private Task _renewing = Task.CompletedTask;
    private ObjectId _id;
    private DateTimeOffset _written;
    private volatile bool _isLost;
    private volatile bool _isRemoved;

    private RepositoryLock(Repository repository, bool isExclusive) =>
        (_repository, _isExclusive) = (repository, isExclusive);

    private DateTimeOffset Now => _repository.Time.GetUtcNow();

    /// <summary>Takes a lock, and removes stale ones.</summary>
    /// <returns>The lock, or the one that is in its way.</returns>
    public static async Task<(RepositoryLock? Taken, ForeignLock? Other)> TryTakeAsync(
        Repository repository,
        bool isExclusive,
        CancellationToken cancellation
    )
    {
        LockProbes.Expect();
        var own = new RepositoryLock(repository, isExclusive);
        // An exclusive lock that has to be taken back could make a backup fail meanwhile.
        if (isExclusive && await own.FindOtherAsync(cancellation) is { } first)
            return (null, first);
        try
        {
            await own.WriteAsync(cancellation);
        }
        // Nothing may be deleted without a lock, so no run can make room.
        catch (StoreException e) when (e.Fault == StoreFault.Full)
        {
            var cause = $"there is no room even for a lock ({e.Cause}): free some space there, or raise the quota";
            throw new StoreException(e.Store, TreePath.Root, StoreFault.Refused, cause, e) { IsPermanent = true };
        }
        ForeignLock? other = null;
        try
        {
            other = await own.FindOtherAsync(cancellation);
            if (other is null)
                own._renewing = PeriodicTask.RunLaterAsync(Renewal, repository.Time, own.RenewAsync, own._stop.Token);
        }
        finally
        {
            if (own._renewing.IsCompleted)
                await own.DisposeAsync();
        }
        return other is null ? (own, null) : (null, other);
    }

    /// <summary>Writes a shared lock, reads it back, and deletes it.</summary>
    public static async Task TestAsync(Repository repository, CancellationToken cancellation)
    {
        LockProbes.Expect();
        await using var own = new RepositoryLock(repository, isExclusive: false);
        await own.WriteAsync(cancellation);
        await own.ConfirmAsync(cancellation);
    }

    /// <summary>Refuses to go on if others may have taken the lock for stale, as after this machine was suspended.</summary>
    public void Check()
    {
        if (_isLost || _isRemoved || Now - _written > Reliable)
            throw new StoreException(
                _repository.Files.Store,
                TreePath.Root,
                StoreFault.Unavailable,
                $"the lock of the repository {(_isRemoved ? "was removed by another program" : "could not be renewed in time")}; the next run continues"
            );
    }

    /// <summary>The same, and also if the lock was removed. What was written under it may have been pruned then.</summary>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        var id = _id;
        // A renewal replaces the file.
        if (!await ExistsAsync(id, cancellation) && id == _id)
            _isRemoved = true;
        Check();
    }

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
            return;
        await _stop.CancelAsync();
        await _renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _repository.Note(Notes.LeftLock, await TryDeleteAsync(_id) ? 0 : _repository.Now);
        _stop.Dispose();
    }

    private static string? ReadPidNamespace()
    {
        var target = new byte[64];
        var length = LinuxSystemCalls.Instance.ReadLinkAt(At.WorkingDirectory, "/proc/self/ns/pid"u8, target);
        return length > 0 ? Encoding.ASCII.GetString(target, 0, (int)length) : null;
    }

    private static bool IsAlive(int process)
    {
        try
        {
            Process.GetProcessById(process).Dispose();
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    private async Task WriteAsync(CancellationToken cancellation)
    {
        var now = Now;
        var text = Json.Write(json =>
        {
            json.WriteString("time", now);
            json.WriteBoolean("exclusive", _isExclusive);
            json.WriteString("hostname", Dns.GetHostName());
            json.WriteString("username", Environment.UserName);
            json.WriteNumber("pid", Environment.ProcessId);
            json.WriteString("pid_namespace", PidNamespace);
        });
        _id = await _repository.WriteAsync(RepositoryFiles.Locks, text, cancellation);
        _written = now;
    }

    private async Task RenewAsync()
    {
        var (old, written) = (_id, _written);
        try
        {
            if (!await ExistsAsync(old, CancellationToken.None))
                _isRemoved = true;
            await WriteAsync(CancellationToken.None);
        }
        catch (StoreException)
        {
            // The next attempts may still be in time; otherwise Check says so.
            return;
        }
        _isLost |= Now - written > Reliable;
        await TryDeleteAsync(old);
    }

    private async Task<bool> ExistsAsync(ObjectId id, CancellationToken cancellation)
    {
        try
        {
            var path = RepositoryFiles.PathOf(RepositoryFiles.Locks, id);
            await _repository.Files.Objects.ReadObjectAsync(path, 0, new byte[1], cancellation);
            return true;
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            return false;
        }
    }

    // A lock that cannot be deleted is left to the next run of this machine, or becomes stale.
    private async Task<bool> TryDeleteAsync(ObjectId id)
    {
        try
        {
            await _repository.Files.DeleteAsync(RepositoryFiles.Locks, [id], CancellationToken.None);
            return true;
        }
        catch (StoreException e)
        {
            if (e.Fault != StoreFault.Denied)
                _repository.Note(Notes.AbandonedOf(id), 1);
            return false;
        }
    }

    private async Task<ForeignLock?> FindOtherAsync(CancellationToken cancellation)
    {
        var listed = (await _repository.Files.ListAsync(RepositoryFiles.Locks, cancellation)).Values;
        var others = listed.Where(file => file.Id != _id).ToList();
        var now = listed.FirstOrDefault(file => file.Id == _id)?.Stored.Modified;
        var newest = others.Select(file => file.Stored.Modified).DefaultIfEmpty().Max();
        // Old locks that cannot be deleted are skipped.
        var isKept = others.Count > 20 && _repository.IsRecent(Notes.LeftLock);
        foreach (
            var file in others.Where(file => !(isKept && file.Stored.Modified <= newest - (2 * Stale.TotalSeconds)))
        )
        {
            Holder holder;
            try
            {
                holder = await ReadAsync(file, cancellation);
            }
            // It was renewed under another name, or released.
            catch (StoreException e) when (e.Fault == StoreFault.NotFound)
            {
                return await FindOtherAsync(cancellation);
            }
            var seemsDead = holder.Host == Dns.GetHostName() && holder.Process > 0 && !IsAlive(holder.Process);
            var isDead =
                _repository.Note(Notes.AbandonedOf(file.Id)) != 0 || (seemsDead && holder.Namespace == PidNamespace);
            var limit = seemsDead && holder.Namespace is "" ? Abandoned : Stale;
            var isOld = Now - holder.Time > limit;
            // Only the lock of this run tells the time of the store, and the search after it decides.
            if (isOld && now is null && _written == default)
                continue;
            var staleAt = isOld ? FindStaleTime(file, now, limit) : holder.Time + limit;
            if (isDead || staleAt < Now)
            {
                if (!isKept)
                    await TryDeleteAsync(file.Id);
            }
            else if (_isExclusive || holder.IsExclusive)
                return new ForeignLock(holder.Host, staleAt, Remedy);
        }
        return null;
    }

    // The clock of its holder may be behind this one. So it must also be old by the clock of the store, or have been
    // seen here for that long: a holder that is alive replaces its file.
    private DateTimeOffset FindStaleTime(RepositoryFile file, long? nowInStore, TimeSpan limit)
    {
        var age = TimeSpan.FromSeconds(nowInStore - file.Stored.Modified ?? 0);
        if (age > limit)
            return DateTimeOffset.MinValue;
        return DateTimeOffset.FromUnixTimeSeconds(_repository.NoteSeen(file.Id, (long)Math.Max(age.TotalSeconds, 0)))
            + limit;
    }

    private async Task<Holder> ReadAsync(RepositoryFile file, CancellationToken cancellation)
    {
        try
        {
            return Json.Read(
                _repository.Key.OpenFile((await _repository.Files.ReadAsync(file, cancellation)).Span),
                json => new Holder(
                    DateTimeOffset.UnixEpoch.AddTicks(
                        TreeFormat.ParseTime(Encoding.UTF8.GetBytes(json.Text("time"))) / 100
                    ),
                    json.Find("exclusive")?.GetBoolean() == true,
                    json.Text("hostname"),
                    json.Find("pid")?.GetInt32() ?? 0,
                    json.Text("pid_namespace")
                )
            );
        }
        catch (DamageException)
        {
            return new Holder(DateTimeOffset.FromUnixTimeSeconds(file.Stored.Modified ?? 0), false, "", 0, "");
        }
    }

    // restic names no namespace.
    private sealed record Holder(DateTimeOffset Time, bool IsExclusive, string Host, int Process, string Namespace);
}
