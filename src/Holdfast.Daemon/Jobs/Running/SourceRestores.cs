using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Finds restores into a source that have not ended. Until then it lacks files, and has temporary owners and modes.
/// </summary>
internal sealed class SourceRestores(StoreOpener stores, IStore source, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // After that the run asks, so that nothing stops a backup unnoticed.
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private bool IsLocal => source.Facts.Kind == "local";

    /// <summary>Waits while a restore is running.</summary>
    /// <returns>Whether one has not ended.</returns>
    public async Task<bool> WaitAsync(RunProgress progress, CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; ; waited += Pause)
        {
            var found = await FindAsync([], cancellation);
            if (waited >= MaxWait || !found.Exists(one => one.IsRunning))
                return found.Count > 0;
            progress.Phase = "wait";
            await Task.Delay(Pause, time, cancellation);
        }
    }

    /// <summary>See <see cref="RunRequest.FindRestore"/>.</summary>
    public async Task<Refusal?> CheckAsync(IReadOnlyList<TreePath> marked, CancellationToken cancellation)
    {
        if (await FindAsync(marked, cancellation) is not [var first, ..])
            return null;
        var restore = $"a restore into {first.Directory ?? source.Facts.Name}";
        var message = first.IsRunning
            ? $"{restore} is running, so nothing is saved; the first run after it continues"
            : $"{restore} did not end, so nothing is saved; approve only to save the source as it is. "
                + $"To finish the restore, run: {first.Mark.Command}";
        return new Refusal(RunReasons.UnfinishedRestore, message, true) { Doubts = new Doubts { Everything = true } };
    }

    /// <summary>Gives up interrupted restores, because somebody approved the source as it is.</summary>
    public async Task AbandonAsync(CancellationToken cancellation)
    {
        foreach (var found in (await FindAsync([], cancellation)).Where(one => !one.IsRunning))
        {
            try
            {
                await using var store = found.Directory is { } directory
                    ? await stores.OpenDirectoryAsync(directory, cancellation)
                    : await stores.OpenAnewAsync(source.Facts.Name, writable: true, cancellation);
                await found.Mark.DeleteAsync(store, cancellation);
            }
            catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
            {
                // The source is read-only. The plan is applied all the same, and the next run asks again.
            }
        }
    }

    private static async Task<IEnumerable<Found>> ReadAsync(
        IStore store,
        string? directory,
        CancellationToken cancellation
    )
    {
        var marks = await RestoreMark.ReadAsync(store, cancellation);
        var isRunning =
            marks.Count > 0
            && store.GetCapability<IInterruptedStore>() is { } locked
            && await locked.IsLockedAsync(cancellation);
        return marks.Select(mark => new Found(mark, directory, isRunning));
    }

    private async Task<List<Found>> FindAsync(IReadOnlyList<TreePath> marked, CancellationToken cancellation)
    {
        var found = new List<Found>();
        foreach (var (directory, inside) in Places(marked))
        {
            try
            {
                await using var other = directory is null
                    ? null
                    : await stores.OpenDirectoryAsync(directory, writable: false, cancellation);
                var marks = await ReadAsync(other ?? source, directory, cancellation);
                found.AddRange(marks.Where(one => Overlap(one.Mark.Path, inside)));
            }
            catch (StoreException e) when (directory is not null || e.Fault is StoreFault.Refused or StoreFault.Denied)
            {
                // That .holdfast belongs to another user, who must not be able to stop the job.
            }
        }
        return found;
    }

    private static bool Overlap(TreePath left, TreePath right) => left.Overlaps(right);

    // The source itself, and directories above and in it. Each comes with the path that the source has in it.
    private IEnumerable<(string? Directory, TreePath Inside)> Places(IReadOnlyList<TreePath> marked)
    {
        // A restore gives its target a marker, so most servers need not be asked.
        if (IsLocal || StoreFacts.IsMarker(source.Facts.Uuid))
            yield return (null, TreePath.Root);
        foreach (var listed in source.GetCapability<IJoinedStore>()?.Available.Where(one => one.Kind == "local") ?? [])
            yield return (listed.Location, TreePath.Root);
        if (!IsLocal)
            yield break;
        var top = Path.TrimEndingDirectorySeparator(Path.GetFullPath(source.Facts.Location));
        for (var above = Path.GetDirectoryName(top); above is not null; above = Path.GetDirectoryName(above))
        {
            if (Path.Exists(Path.Combine(above, ".holdfast", RestoreMark.Folder)))
                yield return (above, TreePath.From(Path.GetRelativePath(above, top)));
        }
        foreach (var directory in marked.Select(path => path.Utf8).OfType<string>())
            yield return (Path.Combine(top, directory), TreePath.Root);
    }

    /// <param name="Mark">The mark of a restore.</param>
    /// <param name="Directory">The directory that has it; null for the source.</param>
    /// <param name="IsRunning">Whether the restore is at work.</param>
    private sealed record Found(RestoreMark Mark, string? Directory, bool IsRunning);
}
