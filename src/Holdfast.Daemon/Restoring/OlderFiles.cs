using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Restoring;

/// <summary>The entries in the target of a restore that are older than its snapshot. Names the newer ones.</summary>
internal sealed class OlderFiles
{
    private const int ChunkSize = 1000;
    private const int MaxNamed = 1000;

    // Without the entries that are as the snapshot has them.
    private readonly Dictionary<(TreePath Path, bool IsDirectory), (EntryAge Age, Stamp Seen)> _others = [];
    private readonly HashSet<TreePath> _aboveNewer = [];
    private readonly HashSet<TreePath> _installed = [];
    private readonly List<Finding> _findings = [];
    private readonly HashSet<TreePath> _unproven = [];
    private long _unnamed;

    /// <summary>Compares what is in the target with the history.</summary>
    public static async Task<OlderFiles> FindAsync(
        IStateDb state,
        RestoredView past,
        SavedTree tree,
        IStore to,
        Scope scope,
        CancellationToken cancellation
    )
    {
        var (found, listing) = (new OlderFiles(), new ListRequest(scope, FilterSet.Empty));
        var snapshots = tree
            .Parts.Where(part => part.Found is not null)
            .Select(part => (part.Copy.Pair, part.Found!.Snapshot));
        var (states, installed) = (new OlderStates(state, to, [.. snapshots]), new InstalledFiles());
        var entries = SortedStreams
            .JoinAsync(
                past.ListAsync(listing, cancellation),
                to.ListAsync(listing, cancellation),
                CanonicalOrder.Compare,
                cancellation
            )
            .Where(both => both is { Left: not null, Right: not null } or { Right.Path.IsRoot: false });
        await foreach (var some in entries.Chunk(ChunkSize).WithCancellation(cancellation))
        {
            var compared = some.Select(both => new ComparedEntry(
                both.Right!,
                past.Inside(both.Right!.Path),
                both.Left?.Saved,
                // On a server each comparison is a download.
                IsInDoubt: !to.Facts.IsRemote
            ));
            foreach (
                var ((saved, there), (one, age)) in some.Zip(await states.CompareAsync([.. compared], cancellation))
            )
            {
                installed.Add(one, age);
                found.Add(there!, saved, age == EntryAge.Same ? AgeOfSame(there!, saved!, to.Facts.Fidelity) : age);
            }
        }
        foreach (var one in await states.WithoutRewrittenAsync(installed.All, cancellation))
            found._installed.Add(one.Entry.Path);
        foreach (var one in await states.SavedLaterAsync(installed.Unproven, cancellation))
            found._unproven.Add(one.Entry.Path);
        return found;
    }

    /// <summary>Checks that a tree is not from a backup that the source is known to be ahead of.</summary>
    /// <exception cref="RestoreException">It is, so deleted files would come back.</exception>
    public static async Task CheckLatestAsync(IStateDb state, SavedTree tree, CancellationToken cancellation)
    {
        foreach (var part in tree.Parts.Where(part => part.Found is not null))
        {
            if (await LaterBackups.FindAsync(state, part.Copy.Pair, cancellation) is not { IsConfirmed: true } later)
                continue;
            throw new RestoreException(
                $"{part.Copy.Destination} is behind {later.Store}, which a run has already compared with the source; nothing was changed. "
                    + $"'holdfast run {part.Copy.Pair.Job}' now brings it up to date. To restore from it anyway, use: --at {part.Found!.Snapshot.Number}"
            );
        }
    }

    /// <summary>Whether what is in the target is replaced, given its metadata, or removed. Newer work is named.</summary>
    public bool Takes(Change change)
    {
        var there = change.Destination!;
        if (!_others.TryGetValue((there.Path, there.IsDirectory), out var found))
            return false;
        var age = there.IsDirectory || found.Seen == Stamp.Of(there) ? found.Age : EntryAge.Newer;
        if (change.Source is null && there.IsDirectory)
            return age == EntryAge.Older && !_aboveNewer.Contains(there.Path);
        if (_installed.Contains(there.Path))
            Name(
                there,
                "it is not the saved file, and may be that of a new installation; unless you have restored and edited it, restore it by its name with --force",
                Finding.Conflict
            );
        else if (_unproven.Contains(there.Path))
            Name(
                there,
                "kept: it was edited, but may lack work that was saved after the rest of this source; restore it with --to, and compare them",
                Finding.Conflict
            );
        else if (age == EntryAge.HalfRenamed)
            Name(there, "kept: an interrupted run has saved only a part of its directory under a new name");
        else if (age == EntryAge.Newer)
            Name(
                there,
                change.Source is null
                    ? "kept: it is newer than the snapshot, which does not have it"
                    : "kept: it was changed after the snapshot"
            );
        else if (age == EntryAge.Undated)
            Name(
                there,
                "kept: it has the saved size and time, but other content, which may be older; to replace it, restore it with --force"
            );
        else if (age == EntryAge.Stricter)
            Name(
                there,
                "kept: it gives less access than the snapshot, as it did earlier; unless that was revoked since, add --force"
            );
        else if (age == EntryAge.EarlierTime && there.IsFile)
            Name(
                there,
                "replaced and moved to the trash: no snapshot has it like this, but its time is before that of the saved file"
            );
        return age is EntryAge.Older or EntryAge.EarlierTime;
    }

    /// <summary>What is to be said about the entries that match no recorded state.</summary>
    public IEnumerable<Finding> Findings(TreePath top) =>
        _unnamed == 0
            ? _findings
            : _findings.Append(
                new Finding(
                    SnapshotFindings.Note,
                    Severity.Info,
                    top,
                    $"not listed: {HumanFormat.Of(_unnamed, "file")} more that no snapshot has like this"
                )
            );

    // Only the restore knows the numbers that owners have here. A file that may lack names gets them by a comparison.
    private static EntryAge AgeOfSame(Entry there, Entry saved, Fidelity kept) =>
        kept.Owner && (there.Uid, there.Gid) != (saved.Uid, saved.Gid) ? EntryAge.Newer
        : kept.HardLinks && !there.IsDirectory && saved.Links > 1 && (there.Links <= saved.Links || !there.IsFile)
            ? EntryAge.Older
        : EntryAge.Same;

    private void Add(Entry there, Entry? saved, EntryAge age)
    {
        // Of some directories the copy knows the name alone.
        if (age == EntryAge.Same || saved is { IsDirectory: true, Saved: null })
            return;
        _others[(there.Path, there.IsDirectory)] = (age, Stamp.Of(there));
        if (age is EntryAge.Newer or EntryAge.HalfRenamed && saved is null)
            _aboveNewer.UnionWith(there.Path.Parent.AndAbove());
    }

    private void Name(Entry there, string message, string code = SnapshotFindings.Note)
    {
        var severity = code == SnapshotFindings.Note ? Severity.Info : Severity.Warning;
        if (_findings.Count < MaxNamed || (severity == Severity.Warning && _findings.Count < 2 * MaxNamed))
            _findings.Add(new Finding(code, severity, there.Path, message));
        else
            _unnamed++;
    }
}
