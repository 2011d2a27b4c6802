using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Scanning;
using Holdfast.Formatting;

namespace Holdfast.Engine.Running;

/// <summary>A directory that Holdfast itself uses in a store, and that jobs therefore exclude.</summary>
/// <param name="Path">The directory.</param>
/// <param name="Filters">The rules of the user. What they exclude is not missed.</param>
/// <param name="Purpose">What it is used for, for people.</param>
public sealed record ReservedDirectory(TreePath Path, FilterSet Filters, string Purpose)
{
    /// <summary>The one at the top of a store for the archives of self-backup jobs.</summary>
    public const string SelfBackups = "holdfast-own-state";
}

/// <summary>
/// Accounts for the files of a source that no planner decides about, although no rule of the user excludes them.
/// Each gets an error that fails the run, unless an error of a listing has failed it already.
/// </summary>
internal sealed class UnsavedFiles(RunRequest request, IReadOnlyList<MissingMount> missing)
{
    private readonly Dictionary<TreePath, (long Files, string Cause, string Advice)> _below = [];
    private TreePath? _skippedMount;

    private bool Applies =>
        request is { DetectsRenames: true, IsReadOnly: false, EmptiesSource: false, Source: not null };

    /// <summary>Takes the next change in canonical order.</summary>
    public void Take(Change change)
    {
        if (change.Destination is { IsSkippedMount: true })
            _skippedMount = change.Path;
        if (change.SourceState != SideState.Unknown && change.DestinationState != SideState.Unknown)
            return;
        if (!Applies || change.Source is not { IsDirectory: false, IsUnexamined: false })
            return;
        if (missing.FirstOrDefault(one => change.Path.IsIn(one.Path)) is { } mount)
            Add(mount.Path, $"a mount is missing: {mount.Reason}", MissingMount.Remedy(request.Run.Id));
        else if (_skippedMount is { } skipped && change.Path.IsBelow(skipped))
            Add(
                skipped,
                $"another file system is mounted here in {request.Destination.Facts.Name}",
                "unmount it, or exclude the directory; a restore needs 'mounts: include' for that store"
            );
    }

    /// <summary>Reports what was taken, and what the source has in a reserved directory.</summary>
    public async ValueTask ReportAsync(IPlanSink sink, CancellationToken cancellation)
    {
        if (Applies && request is { Scope.IsAll: true, Reserved: { } reserved })
        {
            var listing = new ListRequest(Scope.Of([new ScopeItem(reserved.Path, true)]), reserved.Filters);
            await foreach (var entry in request.Source!.ListAsync(listing, cancellation))
            {
                if (!entry.IsDirectory && entry.Path.IsBelow(reserved.Path))
                    Add(reserved.Path, $"this name is reserved for {reserved.Purpose}", "rename it, or exclude it");
            }
        }
        foreach (var (path, (files, cause, advice)) in _below)
        {
            var message = $"{HumanFormat.Of(files, "file")} below it not copied: {cause}";
            sink.Report(new Finding(Finding.NotCopied, Severity.Error, path, message, advice) { IsUnsaved = true });
        }
    }

    private void Add(TreePath directory, string cause, string advice) =>
        _below[directory] = (_below.GetValueOrDefault(directory).Files + 1, cause, advice);
}
