using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Plans how what one operation did is undone. What a run only added stays, unless it is in the way or <see cref="RemovesCreated"/>: nothing was lost by it.</summary>
internal sealed class UndoPlanner(IStateDb state, IStore store, IReadOnlyList<SyncPair> pairs, bool force)
{
    private const int HistoryDepth = 20;
    private const string NoCopy = "the trash has no copy of the earlier file";
    private const string ChangedSince = "changed since the run wrote it; to overwrite it, use --force (it moves to the trash)";
    private readonly MissingDirectories _directories = new(state, store, pairs);
    private readonly HashSet<TreePath> _standing = [];
    private readonly HashSet<TreePath> _removed = [];

    private bool SetsAclsLater => store.GetCapability<IMetadataStore>() is { SetsAclsLater: true };

    /// <summary>Whether a run is a restore that removed entries too. What it created then has taken their role, as an earlier name or a reference of git.</summary>
    public static bool RemovesCreated(RunRecord run) => run is { Kind: RunRecord.RestoreKind, Tally.Removes: > 0 };

    /// <summary>The steps that undo an outcome of a run; none when there is nothing to undo.</summary>
    /// <param name="run">The run it belongs to.</param>
    /// <param name="outcome">How the operation ended.</param>
    /// <param name="cancellation">Gives up.</param>
    public async ValueTask<IReadOnlyList<RestoreStep>> UndoAsync(RunRecord run, Outcome outcome, CancellationToken cancellation)
    {
        var operation = outcome.Operation;
        if (outcome.Kind != OutcomeKind.Done && outcome.Written is null && outcome.TrashPath is null) return [];
        var isRemoved = operation.Kind is OperationKind.Remove or OperationKind.RemoveDirectory && outcome.TrashPath is not null;
        var first = isRemoved ? await MakeWayAsync(run, operation.Path, operation.Kind == OperationKind.RemoveDirectory, cancellation) : [];
        return [.. first, .. await ReverseAsync(run, outcome, cancellation)];
    }

    /// <summary>Removes what the run has put at or above a path in the place of an entry of another kind.</summary>
    private async ValueTask<IEnumerable<RestoreStep>> MakeWayAsync(RunRecord run, TreePath path, bool isDirectory, CancellationToken cancellation)
    {
        foreach (var name in path.AndAbove().Reverse().Where(name => !_standing.Contains(name)))
        {
            if (await _directories.StatAsync(name, cancellation) is not { } there) break;
            if (there.IsDirectory == (isDirectory || name != path))
            {
                if (there.IsDirectory) _standing.Add(name);
                continue;
            }
            var inside = new ListRequest(Scope.Of([new ScopeItem(name, true)]), FilterSet.Empty);
            var entries = await store.ListAsync(inside, cancellation).Where(entry => entry.Path.IsIn(name)).ToListAsync(cancellation);
            if (!force && !await entries.ToAsyncEnumerable().AllAsync((entry, token) => WasLeftByAsync(run, entry, token), cancellation)) break;
            _directories.Clear(name);
            entries.Reverse();
            return [.. entries.Where(entry => _removed.Add(entry.Path)).Select(entry => new RestoreStep(Removal(entry, $"in the way since run {run.Id}")))];
        }
        return [];
    }

    private async ValueTask<IReadOnlyList<RestoreStep>> RemoveCreatedAsync(RunRecord run, Operation created, CancellationToken cancellation)
    {
        if (_removed.Contains(created.Path) || await _directories.StatAsync(created.Path, cancellation) is not { } there) return [];
        // The history does not tell a new link from a new FIFO.
        if (created.Source is not { } made || (there.IsFile, there.IsDirectory) != (made.IsFile, made.IsDirectory)) return [];
        var removal = Removal(there, $"created by run {run.Id}");
        if (!force && !await WasLeftByAsync(run, there, cancellation)) return [Refuse(removal, "changed since the run created it; to remove it, use --force (it moves to the trash)")];
        if (there.IsFile && await new StaleLogs(store).IsInUseAsync(there.Path, cancellation)) return [Refuse(removal, StaleLogs.InUse)];
        _removed.Add(there.Path);
        return [new RestoreStep(removal)];
    }

    private async ValueTask<IReadOnlyList<RestoreStep>> ReverseAsync(RunRecord run, Outcome outcome, CancellationToken cancellation)
    {
        var (operation, was) = (outcome.Operation, outcome.Found());
        return operation.Kind switch
        {
            OperationKind.RemoveDirectory => await RemakeAsync(was, outcome.TrashPath, run, cancellation),
            OperationKind.Move => await MoveBackAsync(run, outcome, cancellation),
            OperationKind.Remove or OperationKind.Replace or OperationKind.Link when outcome.TrashPath is { } kept =>
                await BringBackAsync(operation.Path, kept, was, outcome.Written, Reason(run, operation.Kind), beside => ComesBackAsync(run, beside, cancellation), cancellation),
            OperationKind.Create or OperationKind.MakeDirectory or OperationKind.Link when operation.Destination is null && RemovesCreated(run) =>
                await RemoveCreatedAsync(run, operation, cancellation),
            OperationKind.Remove or OperationKind.Replace when was is not null && outcome.Written?.Inode != was.Inode && await _directories.StatAsync(operation.Path, cancellation) is { Inode: not 0 } now && (now.IsStill(was) || IsCopy(now, was, outcome.Written)) => [],
            OperationKind.Remove => [Refuse(Step(OperationKind.Create, operation.Path, was, null, Reason(run, operation.Kind)), NoCopy)],
            OperationKind.Replace when outcome.Written is { } written && was is not null && written.Inode != was.Inode =>
                [Refuse(Step(OperationKind.Replace, operation.Path, was, written, Reason(run, operation.Kind)), NoCopy)],
            OperationKind.Replace or OperationKind.Adopt or OperationKind.SetMetadata or OperationKind.FinishDirectory when outcome is { Before: not null, Written: { } left } =>
                await RedressAsync(was!, left, PartsToUndo(outcome), run, cancellation),
            _ => [],
        };
    }

    /// <summary>The steps that bring a copy back from the trash.</summary>
    /// <param name="path">The name it gets.</param>
    /// <param name="kept">Where the trash keeps it.</param>
    /// <param name="was">What it was, as recorded.</param>
    /// <param name="left">What the last run left under the name; null when it left nothing.</param>
    /// <param name="reason">Why.</param>
    /// <param name="comesToo">Whether another name comes back as well.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="isOfWhole">Whether the trash has it in a directory that was removed whole.</param>
    public async ValueTask<IReadOnlyList<RestoreStep>> BringBackAsync(TreePath path, TreePath kept, Entry? was, Entry? left, string reason, Func<TreePath, ValueTask<bool>> comesToo, CancellationToken cancellation, bool isOfWhole = false)
    {
        var now = await _directories.StatAsync(path, cancellation);
        if (now is not null && now.IsStill(was) && now.Inode != 0) return [];
        var operation = Step(now is null ? OperationKind.Create : OperationKind.Replace, path, was, now, reason) with { From = kept, Baseline = now is null ? null : await RecordedAsync(path, cancellation) };
        if (was is not { IsFile: false } && await new StaleLogs(store).RefuseAsync(path, comesToo, () => OpenKeptAsync(kept, cancellation), cancellation) is { } stale) return [new RestoreStep(operation, stale)];
        if (now is null) return [.. await _directories.AboveAsync(path, isOfWhole ? kept : null, cancellation), new RestoreStep(operation)];
        if (now.IsDirectory || (now.Kind == EntryKind.Special && !now.IsStill(left))) return [Refuse(operation, $"a {(now.IsDirectory ? "directory" : "device, socket or FIFO")} exists in its place")];
        if (!force && !now.IsStill(left)) return [Refuse(operation, left is null ? "another file exists in its place; to overwrite it, use --force (it moves to the trash)" : ChangedSince)];
        return [new RestoreStep(operation)];
    }

    // What makes way becomes a version, of the time since it was put there.
    private async ValueTask<BaselineEntry?> RecordedAsync(TreePath path, CancellationToken cancellation)
    {
        foreach (var pair in pairs)
            if (await state.Baselines.FindFileAsync(pair, path, cancellation) is { } row) return row;
        return null;
    }

    private async ValueTask<IReadOnlyList<RestoreStep>> RemakeAsync(Entry? was, TreePath? kept, RunRecord run, CancellationToken cancellation)
    {
        if (was is null) return [];
        var now = await _directories.StatAsync(was.Path, cancellation);
        if (now is { IsDirectory: true }) return [];
        if (now is not null) return [Refuse(Step(OperationKind.MakeDirectory, was.Path, was, now, Reason(run, OperationKind.RemoveDirectory)), "another file exists in its place")];
        return [.. await _directories.AboveAsync(was.Path, null, cancellation), .. _directories.Make(was, kept, Reason(run, OperationKind.RemoveDirectory))];
    }

    private async ValueTask<IReadOnlyList<RestoreStep>> MoveBackAsync(RunRecord run, Outcome outcome, CancellationToken cancellation)
    {
        if (outcome.Operation.From is not { } old || outcome.Written is not { } left) return [];
        var (now, there) = (await _directories.StatAsync(left.Path, cancellation), await _directories.StatAsync(old, cancellation));
        if (now is null && there is not null && there.Inode == left.Inode) return [];
        var operation = Step(OperationKind.Move, old, there, now, Reason(run, OperationKind.Move)) with { From = left.Path };
        if (outcome.Before is not null && PartsToUndo(outcome) is var parts and not MetadataParts.None)
            operation = operation with { Metadata = Metadata.Of(outcome.Found()!, parts) };
        if (now is null) return [Refuse(operation, "it is no longer at the path the run moved it to")];
        if (!force && !now.IsStill(left)) return [Refuse(operation, ChangedSince)];
        if (there is null) return [.. await _directories.AboveAsync(old, null, cancellation), new RestoreStep(operation)];
        if (there.Kind is EntryKind.Directory or EntryKind.Special) return [Refuse(operation, "another file exists at its old path")];
        if (!force && !await WasLeftByAsync(run, there, cancellation)) return [Refuse(operation, "another file exists at its old path; to overwrite it, use --force (it moves to the trash)")];
        return [new RestoreStep(operation)];
    }

    // A mode is only set back together with the ACL that it belonged to.
    private MetadataParts PartsToUndo(Outcome outcome)
    {
        var (operation, before) = (outcome.Operation, outcome.Before!);
        var parts = EntryComparison.Difference(before, outcome.Written!);
        if (before.Xattrs is null) return parts;
        if (outcome.HasSetAttributes) parts |= MetadataParts.Xattrs;
        var hasSetAcl = SetsAclsLater || operation.Kind == OperationKind.Move || operation.Metadata?.Parts.HasFlag(MetadataParts.Acl) == true;
        return hasSetAcl ? parts | MetadataParts.Acl | MetadataParts.Mode : parts;
    }

    private async ValueTask<bool> HasAttributesOfAsync(Entry now, Entry before, MetadataParts parts, CancellationToken cancellation) =>
        (parts & (MetadataParts.Acl | MetadataParts.Xattrs)) == 0
        || store.GetCapability<IMetadataStore>() is not { } metadata
        || (await metadata.ReadAclsAsync(now, cancellation)).Xattrs is not { } own
        || ((!parts.HasFlag(MetadataParts.Acl) || own.HasSameAcl(before.Xattrs!))
            && (!parts.HasFlag(MetadataParts.Xattrs) || own.WithoutAcl().IsSame(before.Xattrs!.WithoutAcl())));

    private async ValueTask<IReadOnlyList<RestoreStep>> RedressAsync(Entry before, Entry left, MetadataParts parts, RunRecord run, CancellationToken cancellation)
    {
        if (parts == MetadataParts.None) return [];
        var now = await _directories.StatAsync(left.Path, cancellation);
        var operation = Step(left.IsDirectory ? OperationKind.FinishDirectory : OperationKind.SetMetadata, left.Path, null, now, Reason(run, OperationKind.SetMetadata)) with { Metadata = Metadata.Of(before, parts) };
        if (now is null || now.Kind != left.Kind) return [Refuse(operation, "it no longer exists")];
        if (await HasAttributesOfAsync(now, before, parts, cancellation) && (EntryComparison.Difference(before, now) & parts) == MetadataParts.None) return [];
        // A list that was set after the operation has changed the mode.
        if (SetsAclsLater && (await store.GetCapability<IMetadataStore>()!.ReadAclsAsync(now, cancellation)).Xattrs is { HasAcl: true }) left = left with { Mode = now.Mode };
        // A restore sets the set-id bits of files after the operation.
        if (now.IsFile) left = left with { Mode = left.Mode | (now.Mode & Entry.SetIds) };
        if (!force && (!now.IsStill(left) || EntryComparison.Difference(left, now) != MetadataParts.None)) return [Refuse(operation, "its owner, mode or content changed since; to restore it anyway, use --force")];
        return [new RestoreStep(operation)];
    }

    // A version that others are made from was restored as a copy, which is another object than the file was.
    private static bool IsCopy(Entry now, Entry was, Entry? written) => now.Inode != written?.Inode && (now with { Inode = was.Inode }).IsStill(was);

    /// <summary>What the very run put under the old name makes way by itself: it was not there before.</summary>
    private async ValueTask<bool> WasLeftByAsync(RunRecord run, Entry there, CancellationToken cancellation)
    {
        var history = await state.Runs.HistoryAsync(there.Path, HistoryDepth, cancellation);
        foreach (var (_, outcome) in history.Where(one => one.Run.Id == run.Id && one.Outcome.Operation.Path == there.Path))
        {
            if (there.IsStill(outcome.Written)) return true;
            // Of a new entry the history has only the hash.
            var created = there.IsDirectory ? OperationKind.MakeDirectory : OperationKind.Create;
            if (outcome is { Kind: OutcomeKind.Done, Written: null } && outcome.Operation.Kind == created && there.IsFile == outcome.Hash is not null
                && await CheckedReader.IsIntactAsync(store, there, outcome.Hash, cancellation)) return true;
        }
        return false;
    }

    // Whether a file is as it was before a run, once that is undone.
    private async ValueTask<bool> ComesBackAsync(RunRecord run, TreePath path, CancellationToken cancellation)
    {
        var now = await _directories.StatAsync(path, cancellation);
        var outcome = (await state.Runs.HistoryAsync(path, HistoryDepth, cancellation))
            .Where(one => one.Run.Id == run.Id && one.Outcome.Operation.Path == path && one.Outcome.TrashPath is not null).Select(one => one.Outcome).FirstOrDefault();
        if (outcome is not null) return force || now is null || now.IsStill(outcome.Written) || now.IsStill(outcome.Found());
        return StaleLogs.DatabaseOf(path) is null && now is not null && FileTimes.LastChange(now) < FileTimes.Of(run.Started);
    }

    // What the trash no longer keeps is told when it is to be brought back.
    private async ValueTask<IContentReader?> OpenKeptAsync(TreePath kept, CancellationToken cancellation)
    {
        if (store.GetCapability<IVersionStore>() is not { } versions) return null;
        try { return await versions.OpenKeptAsync(kept, cancellation); }
        catch (StoreException e) when (e.Fault is StoreFault.NotFound or StoreFault.Refused) { return null; }
    }

    private static string Reason(RunRecord run, OperationKind kind) => kind switch
    {
        OperationKind.Remove or OperationKind.RemoveDirectory => $"removed by run {run.Id}",
        OperationKind.Move => $"renamed by run {run.Id}",
        OperationKind.SetMetadata => $"metadata set by run {run.Id}",
        _ => $"replaced by run {run.Id}",
    };

    private static Operation Step(OperationKind kind, TreePath path, Entry? source, Entry? destination, string reason) =>
        new() { Kind = kind, Path = path, Source = source, Destination = destination, Reason = reason };

    private static Operation Removal(Entry entry, string reason) =>
        Step(entry.IsDirectory ? OperationKind.RemoveDirectory : OperationKind.Remove, entry.Path, null, entry, reason);

    private static RestoreStep Refuse(Operation operation, string why) => new(operation, $"{operation.Path}: {why}");
}
