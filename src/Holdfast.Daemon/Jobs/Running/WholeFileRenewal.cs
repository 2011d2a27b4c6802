using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Sends files as a whole again that no longer change, when what a server has under their names is as old as <c>whole-every</c> allows, and those of which changes are
/// missing. Files that still change are sent as a whole by the run that finds the change.
/// </summary>
internal sealed class WholeFileRenewal(HoldfastConfig config, IStateDb state, TimeProvider time)
{
    /// <summary>What a store has under the names of files whose newest contents are stored as changes, for people; null for nothing.</summary>
    public static async ValueTask<string?> DescribeAsync(IStore store, DateTimeOffset now, CancellationToken cancellation)
    {
        if (store.GetCapability<IIncrementalStore>() is not { } incremental || await incremental.ListChangedAsync(cancellation) is not { Count: > 0 } files) return null;
        var oldest = files.MinBy(file => file.WholeSince)!;
        var ago = HumanFormat.Ago(oldest.WholeSince, now);
        return files.Count == 1 ? $"{oldest.Entry.Path} was last sent as a whole {ago}, and changes to it since"
            : $"{HumanFormat.Of(files.Count, "file")} were last sent as a whole {ago} or later, and changes to them since";
    }

    /// <summary>What a check of a destination reports of such files.</summary>
    public static async ValueTask<IEnumerable<Finding>> FindAsync(JobConfig job, IStore store, DateTimeOffset now, CancellationToken cancellation)
    {
        if (!job.KindInfo.ChecksAnotherJob || store.GetCapability<IIncrementalStore>() is not { } incremental) return [];
        var (changed, incomplete) = (await incremental.ListChangedAsync(cancellation), await incremental.ListIncompleteAsync(cancellation));
        return changed.Select(file => incomplete.Contains(file.Entry.Path)
            ? new Finding("whole-file", Severity.Error, file.Entry.Path, "cannot be restored: changes to it are missing in .holdfast", "the next run sends it as a whole, if the source still has it")
            : new Finding("whole-file", Severity.Info, file.Entry.Path,
            $"was last sent as a whole {HumanFormat.Ago(file.WholeSince, now)}, and changes to it since", "restore it with Holdfast; other programs find the older content"));
    }

    /// <summary>Sends what is due after a run.</summary>
    public async Task AfterAsync(JobConfig job, IStore? source, IStore destination, CancellationToken cancellation)
    {
        if (!job.CopiesFiles || destination.GetCapability<IIncrementalStore>() is not { } store) return;
        var (changed, incomplete) = (await store.ListChangedAsync(cancellation), await store.ListIncompleteAsync(cancellation));
        var every = WholeEvery(job, destination.Facts.Name);
        var due = changed.Where(file => time.GetUtcNow() - file.WholeSince >= every || incomplete.Contains(file.Entry.Path)).ToArray();
        if (due.Length > 0)
        {
            await using var held = await StoreLocking.TryLockAsync(destination, cancellation);
            // Another run has begun. It is done after that one.
            if (held is null) return;
            foreach (var file in due) await RenewAsync(job, file.Entry, source, destination, store, cancellation);
        }
        foreach (var path in incomplete.Except(due.Select(file => file.Entry.Path))) await ReportAsync(job, destination, path, Missing(path, destination), cancellation);
    }

    // Without the setting, there is no reason any more for outdated files; unless another job has it.
    private TimeSpan WholeEvery(JobConfig job, string store) =>
        job.WholeEvery ?? config.Jobs.Where(other => other.To.Contains(store)).Max(other => other.WholeEvery) ?? TimeSpan.Zero;

    private static Finding Missing(TreePath path, IStore store) =>
        new("whole-file", Severity.Warning, path, "changes to it in .holdfast were deleted by something else; it was sent as a whole again, but some of its earlier versions cannot be restored", "exclude .holdfast from rules and scripts that delete old files") { Store = store.Facts.Name };

    private async Task RenewAsync(JobConfig job, Entry file, IStore? source, IStore destination, IIncrementalStore store, CancellationToken cancellation)
    {
        Finding? finding = null;
        try
        {
            var original = source is null ? null : await source.StatAsync(file.Path, cancellation);
            // The next run sends what has changed.
            if (original is { IsFile: true } && original.Size != file.Size) return;
            // What the source no longer has is read from the destination.
            await using var content = original is { IsFile: true } ? await source!.OpenReadAsync(original, cancellation) : null;
            var isIncomplete = (await store.ListIncompleteAsync(cancellation)).Contains(file.Path);
            await store.RewriteAsync(file, content, cancellation);
            if (isIncomplete) finding = Missing(file.Path, destination);
        }
        catch (PreconditionFailedException) { return; }
        catch (StoreException e) when (e.Fault is not StoreFault.Unavailable)
        {
            finding = new Finding("whole-file", Severity.Warning, file.Path, $"it could not be sent as a whole: {e.Cause}", "the newest content is stored as changes, and can be restored; the next run tries again") { Store = destination.Facts.Name };
        }
        await ReportAsync(job, destination, file.Path, finding, cancellation);
    }

    private async ValueTask ReportAsync(JobConfig job, IStore destination, TreePath path, Finding? finding, CancellationToken cancellation) =>
        await state.Findings.ReplaceAsync(CheckFindings.KeyOf(job.Name), destination.Facts.Name, Scope.Of([new ScopeItem(path, false)]), finding is null ? [] : [finding], time.GetUtcNow(), cancellation);
}
