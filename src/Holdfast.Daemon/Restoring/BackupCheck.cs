using System.Collections.Concurrent;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Checks a store by its records alone: each file of each kept snapshot is opened as a restore opens it. Of a repository,
/// it finds the files that are affected by what <see cref="IRepository.CheckAsync"/> has found before.
/// </summary>
/// <param name="state">The records.</param>
/// <param name="store">The store.</param>
/// <param name="isRead">Whether contents are read and compared with their hashes.</param>
internal sealed class BackupCheck(IStateDb state, IStore store, bool isRead)
{
    private const int MaxFindings = 1000;
    private readonly SavedContent _contents = new(store, state);
    private readonly ConcurrentQueue<Finding> _findings = new();
    private long _checked;
    private long _damaged;
    private long _unhashed;

    /// <summary>Number of states of files that were checked.</summary>
    public long Checked => _checked;

    /// <summary>How many of them cannot be restored.</summary>
    public long Damaged => _damaged;

    /// <summary>The first of those, for a repair.</summary>
    public ConcurrentQueue<Damage> Damages { get; } = new();

    /// <summary>How many of them have no recorded hash, so that damage cannot be seen.</summary>
    public long Unhashed => _unhashed;

    /// <summary>Checks what one job has saved.</summary>
    /// <returns>The first files that cannot be restored.</returns>
    public async Task<IReadOnlyList<Finding>> RunAsync(RecordedCopy copy, Scope scope, CancellationToken cancellation)
    {
        _findings.Clear();
        var all = await state.Snapshots.ListAsync(copy.Pair, long.MaxValue, int.MaxValue, cancellation);
        long[] kept = [.. all.Where(one => !one.IsExpired || one.IsPinned).Select(one => one.Number).Order()];
        foreach (var cut in all.Where(one => store.Facts.IsRepository && one.IsDoubtful).Take(MaxFindings))
        {
            Interlocked.Increment(ref _damaged);
            var message = $"snapshot {cut.Run} lacks files or parts of them, as after 'restic repair'";
            _findings.Enqueue(
                new Finding("content", Severity.Error, TreePath.Root, message, "'restic forget' removes it")
            );
        }
        var part = new SavedPart(copy, null);
        var parallel = new ParallelOptions
        {
            MaxDegreeOfParallelism = store.Facts.Server?.Parallel ?? Math.Clamp(Environment.ProcessorCount, 2, 8),
            CancellationToken = cancellation,
        };
        await Parallel.ForEachAsync(
            state.Snapshots.ReadAllAsync(copy.Pair, scope, cancellation).Where(one => one.Row.Kind == EntryKind.File),
            parallel,
            async (saved, token) =>
            {
                var (first, end) = (IndexOf(saved.Since), saved.Until == 0 ? kept.Length : IndexOf(saved.Until));
                if (first >= end)
                    return;
                Interlocked.Increment(ref _checked);
                if (saved.Row.Hash is null && !store.Facts.IsRepository)
                    Interlocked.Increment(ref _unhashed);
                if (
                    await FindProblemAsync(new SavedEntry(part, saved), token) is not { } problem
                    || Interlocked.Increment(ref _damaged) > MaxFindings
                )
                    return;
                var snapshots =
                    first + 1 == end ? $"snapshot {kept[first]}" : $"snapshots {kept[first]} to {kept[end - 1]}";
                var message = $"{problem}; it is part of {snapshots}";
                var finding = new Finding(
                    "content",
                    Severity.Error,
                    saved.Row.Path,
                    message,
                    "another copy may be intact"
                )
                {
                    Subject = SavedDamage.SubjectOf([(kept[first], kept[end - 1])]),
                };
                _findings.Enqueue(finding);
                Damages.Enqueue(new Damage(finding, saved.Row.Hash, saved.Row, null));
            }
        );
        return [.. _findings.OrderBy(finding => finding.Path.ToString(), StringComparer.Ordinal)];

        // Of the first kept snapshot from a number on.
        int IndexOf(long number) => Array.BinarySearch(kept, number) is var found && found < 0 ? ~found : found;
    }

    private async ValueTask<string?> FindProblemAsync(SavedEntry saved, CancellationToken cancellation)
    {
        if (store.GetCapability<IRepository>() is { } repository)
            return await repository.IsIntactAsync(saved.Row, cancellation)
                ? null
                : "a part of its content is damaged or missing";
        try
        {
            await using var content = await _contents.OpenAsync(saved, cancellation);
            if (isRead)
                await CheckedReader.ReadToEndAsync(content, cancellation);
            else
                await content.CheckPartsAsync(cancellation);
            var (found, recorded) = (content.Entry.Size, saved.Row.Size);
            return isRead || found == recorded || content.Entry.IsSizeUnknown
                ? null
                : $"it has {found} bytes instead of {recorded}";
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return e.Cause;
        }
    }
}
