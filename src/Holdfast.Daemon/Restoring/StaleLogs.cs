using System.Runtime.CompilerServices;
using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Keeps SQLite databases and their logs together in restores. SQLite applies a log or journal to any database beside
/// it, and takes a database without its log for complete.
/// </summary>
/// <param name="store">The store whose databases are examined.</param>
internal sealed class StaleLogs(IStore store)
{
    /// <summary>Why no file of a database is changed while <see cref="IsInUseAsync"/>.</summary>
    public const string InUse =
        "a program has this database open, and would go on with the replaced file; stop it first";

    private const int MaxName = 255;
    private const int JournalHeaderSize = 28;

    /// <summary>Why a database or log must not be restored to the store; null when it may be.</summary>
    /// <param name="path">The name it gets.</param>
    /// <param name="belongs">Whether what has a name beside it after the restore is of the same time.</param>
    /// <param name="open">Opens what is restored; null where it cannot be read beforehand.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask<string?> RefuseAsync(
        TreePath path,
        Func<TreePath, ValueTask<bool>> belongs,
        Func<ValueTask<IContentReader?>> open,
        CancellationToken cancellation
    )
    {
        if (
            DatabaseOf(path) is { } database
            && await HasDatabaseAsync(database, cancellation)
            && !await belongs(database)
            && await IsLogAsync(path, open, cancellation)
        )
            return $"it is of another time than {database} and would damage it; --to restores it to another place";
        foreach (var (beside, sign) in DatabaseFiles.LogsOf(path))
        {
            if (await store.StatAsync(sign, cancellation) is not { IsFile: true, Size: > 0 })
                continue;
            if (
                await store.StatAsync(beside, cancellation) is not { IsFile: true } log
                || await belongs(beside)
                || await IsFinishedJournalAsync(log, cancellation)
            )
                continue;
            if (await IsDatabaseAsync(path, open, cancellation))
                return $"{beside} belongs to the previous database and would damage the restored one; stop the application and move it away, after the database itself";
        }
        return await IsInUseAsync(path, cancellation) ? InUse : null;
    }

    /// <summary>Whether a name is that of a database which a program can write to, or of its log, journal or shared memory.</summary>
    public async ValueTask<bool> IsInUseAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var name in DatabaseFiles.OwnerOf(path) is { } owner ? [path, owner] : new[] { path })
        {
            if (await store.StatAsync(name, cancellation) is { } file && await IsOpenDatabaseAsync(file, cancellation))
                return true;
        }
        // A program keeps its log open also if the database was deleted.
        var log = DatabaseFiles.Beside(DatabaseFiles.OwnerOf(path) ?? path, DatabaseFiles.Log);
        return log.Name.Length <= MaxName
            && store.GetCapability<IMetadataStore>() is { } files
            && await store.StatAsync(log, cancellation) is { IsFile: true }
            && await files.HasWritersAsync(log, cancellation);
    }

    /// <summary>The files of saved databases whose deleted originals a program still has open, with the reasons.</summary>
    public async IAsyncEnumerable<(TreePath Path, string Reason)> RefuseDeletedAsync(
        IStore past,
        Scope scope,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        if (store.GetCapability<IPrivilegeStore>() is not { } local)
            yield break;
        foreach (var (path, process) in local.ListDeletedInUse())
        {
            if (
                !scope.HasAllOf(path)
                || await past.StatAsync(path, cancellation) is not { Size: > 0 }
                || !await new StaleLogs(past).HasDatabaseAsync(path, cancellation)
            )
                continue;
            var reason = FormattableString.Invariant(
                $"process {process} still has the deleted database open, and would never write to the restored one; its files in /proc/{process}/fd may be newer than the backup. Stop it first"
            );
            foreach (var part in DatabaseFiles.LogsOf(path).Select(one => one.Sign).Prepend(path))
                yield return (part, reason);
        }
    }

    /// <summary>Whether a file of the store has the size and time of the one that is restored under its name.</summary>
    public async ValueTask<bool> IsAsInAsync(IStore past, TreePath path, CancellationToken cancellation) =>
        await past.StatAsync(path, cancellation) is { IsFile: true } saved
        && await store.StatAsync(path, cancellation) is { } there
        && saved.Size == there.Size
        && store.Facts.Fidelity.SameMtime(saved.Mtime, there.Mtime);

    /// <summary>Whether a program can write to a database. With a rollback journal, no file beside it shows that.</summary>
    public async ValueTask<bool> IsOpenDatabaseAsync(Entry file, CancellationToken cancellation) =>
        file is { IsFile: true, Size: > 0 }
        && file.Size % DatabaseFiles.SmallestPage == 0
        && store.GetCapability<IMetadataStore>() is { } files
        && await HasDatabaseAsync(file.Path, cancellation)
        && await files.HasWritersAsync(file.Path, cancellation);

    /// <summary>The logs of a restore that would damage a database which stays in the store, with the reasons.</summary>
    /// <param name="past">What is restored.</param>
    /// <param name="scope">The part of it.</param>
    /// <param name="isReplaced">Whether a file that is restored takes the place of one that differs.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async IAsyncEnumerable<(TreePath Log, string Reason)> RefuseLogsAsync(
        IStore past,
        Scope scope,
        Func<TreePath, bool> isReplaced,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        // A database is listed before its logs, whose names begin with its own.
        var before = new List<TreePath>();
        var listing = new ListRequest(scope, FilterSet.Empty) { IsForTotals = true };
        await foreach (var file in past.ListAsync(listing, cancellation).Where(entry => entry.IsFile))
        {
            before.RemoveAll(one => !file.Path.Bytes.StartsWith(one.Bytes));
            before.Add(file.Path);
            if (
                DatabaseOf(file.Path) is not null
                && await RefuseAsync(
                    file.Path,
                    BelongsAsync,
                    async () => await past.OpenReadAsync(file, cancellation),
                    cancellation
                )
                    is { } reason
            )
                yield return (file.Path, reason);
        }

        async ValueTask<bool> BelongsAsync(TreePath database) =>
            (before.Contains(database) && isReplaced(database)) || await IsAsInAsync(past, database, cancellation);
    }

    /// <summary>The database whose log or journal has this name; null for other names.</summary>
    public static TreePath? DatabaseOf(TreePath path) =>
        DatabaseFiles.IsShared(path) ? null : DatabaseFiles.OwnerOf(path);

    /// <summary>The names that the log and journal of a database can have.</summary>
    public static IEnumerable<TreePath> LogNamesOf(TreePath database) =>
        (database.IsRoot ? [] : DatabaseFiles.LogsOf(database))
            .Select(one => one.Log)
            .Distinct()
            .Where(log => log.Name.Length <= MaxName);

    /// <summary>The log and journal that a database of the store is incomplete without.</summary>
    public async ValueTask<List<TreePath>> FindLogsAsync(TreePath database, CancellationToken cancellation)
    {
        var logs = new List<TreePath>();
        foreach (var log in LogNamesOf(database))
        {
            if (await store.StatAsync(log, cancellation) is { IsFile: true, Size: > 0 })
                logs.Add(log);
        }
        return logs.Count > 0 && await HasDatabaseAsync(database, cancellation) ? logs : [];
    }

    /// <summary>Whether a file of the store is a database, or may be one.</summary>
    public async ValueTask<bool> HasDatabaseAsync(TreePath path, CancellationToken cancellation)
    {
        if (await store.StatAsync(path, cancellation) is not { IsFile: true } file)
            return false;
        // All pages of a new database can be in its log.
        if (file.IsSizeUnknown || file.Size == 0)
            return true;
        try
        {
            return await IsDatabaseAsync(path, async () => await store.OpenReadAsync(file, cancellation), cancellation);
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return true;
        }
    }

    /// <summary>Whether a content is a log or journal that SQLite would apply.</summary>
    public static async ValueTask<bool> IsLogAsync(
        TreePath path,
        Func<ValueTask<IContentReader?>> open,
        CancellationToken cancellation
    )
    {
        try
        {
            await using var reader = await open();
            var start = reader is null ? [] : await reader.ReadStartAsync(DatabaseFiles.PartHeaderSize, cancellation);
            return start.Length == DatabaseFiles.PartHeaderSize
                && start.AsSpan().ContainsAnyExcept((byte)0)
                && DatabaseFiles.IsOfSqlite(reader!.Entry with { Path = path }, start);
        }
        // Restoring it reports the failure.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }

    // With journal_mode=PERSIST, a commit leaves the journal and clears its header.
    private async ValueTask<bool> IsFinishedJournalAsync(Entry log, CancellationToken cancellation)
    {
        if (!log.Path.Name.EndsWith(DatabaseFiles.Journal))
            return false;
        try
        {
            await using var reader = await store.OpenReadAsync(log, cancellation);
            var start = await reader.ReadStartAsync(JournalHeaderSize, cancellation);
            return start.Length == JournalHeaderSize && !start.AsSpan().ContainsAnyExcept((byte)0);
        }
        // The database is then refused because of it.
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }

    // An encrypted database has no header, but its log in the store has one.
    private async ValueTask<bool> IsDatabaseAsync(
        TreePath path,
        Func<ValueTask<IContentReader?>> open,
        CancellationToken cancellation
    )
    {
        await using var reader = await open();
        if (reader is null)
            return false;
        var start = await reader.ReadStartAsync(DatabaseFiles.Magic.Length, cancellation);
        if (DatabaseFiles.Magic.SequenceEqual(start))
            return true;
        if (start.Length == 0 || reader.Entry.Size % DatabaseFiles.SmallestPage != 0)
            return false;
        foreach (var name in LogNamesOf(path))
        {
            if (
                await store.StatAsync(name, cancellation) is { IsFile: true } log
                && await IsLogAsync(name, async () => await store.OpenReadAsync(log, cancellation), cancellation)
            )
                return true;
        }
        return false;
    }
}
