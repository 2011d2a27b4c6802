using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Transferring;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records what a run did whose machine was lost before it wrote the catalog. Its trash tells: the files in it become
/// versions, and those that replaced them are the job's own and no conflicts. Copies that it renamed are found by their
/// contents, like those that only got another time. Whatever is at or below a name that it emptied is its work too, and
/// in a backup so is whatever is new.
/// </summary>
/// <param name="state">The records, with the catalog.</param>
/// <param name="request">The first run after it.</param>
/// <param name="last">What it wrote about itself when it began.</param>
/// <param name="time">The clock.</param>
internal sealed class LostRun(IStateDb state, RunRequest request, WriterRecord last, TimeProvider time)
{
    private const int ChunkSize = 1000;
    private const int MaxUnknownRuns = 10;

    /// <summary>Records it.</summary>
    /// <returns>Whether it had changed anything.</returns>
    public async Task<bool> RecordAsync(SyncPair pair, CancellationToken cancellation)
    {
        if (pair.Entries == 0)
            return false;
        var hasChanged = false;
        var retention = request.Run with
        {
            Job = RunRecord.RetentionKind,
            Kind = RunRecord.RetentionKind,
            Source = null,
        };
        foreach (var removals in await FindRemovalsAsync(pair, cancellation))
            hasChanged |= await RecordAsync(retention with { Id = removals.Key }, pair, [.. removals], cancellation);
        if (await state.Runs.FindAsync(last.Run, cancellation) is not null)
            return hasChanged;
        var outcomes = await FindAsync(pair, cancellation);
        await ExamineAsync(outcomes, cancellation);
        outcomes.RemoveAll(one =>
            one.Operation.Kind == OperationKind.SetMetadata && !Equals(one.Hash, one.Operation.Baseline!.Hash)
        );
        return await RecordAsync(request.Run with { Id = last.Run }, pair, outcomes, cancellation) || hasChanged;
    }

    private async Task<bool> RecordAsync(
        RunRecord run,
        SyncPair pair,
        List<Outcome> outcomes,
        CancellationToken cancellation
    )
    {
        if (outcomes.Count == 0)
            return false;
        run = run with { Started = last.Started };
        var lifecycle = new RunLifecycle(state, run, time);
        await lifecycle.BeginAsync(cancellation);
        await state.Runs.MoveToEndAsync(request.Run.Id, cancellation);
        var numbered = outcomes.Select((one, index) => one with { Operation = one.Operation with { Seq = index + 1 } });
        foreach (var chunk in numbered.Chunk(ChunkSize))
        {
            await state.Runs.AddOperationsAsync(run.Id, [.. chunk.Select(one => one.Operation)], cancellation);
            await state.Runs.CommitAsync(run.Id, pair, chunk, [.. chunk.SelectMany(ChangesOf)], cancellation);
        }
        var ended = run with { State = RunState.Failed, Ended = last.Started, Message = "it was lost with its state" };
        await lifecycle.EndAsync(ended);
        return true;
    }

    // Retention moves the copies of deleted files to the trash, in runs of its own that leave no writer record.
    private async Task<ILookup<string, Outcome>> FindRemovalsAsync(SyncPair pair, CancellationToken cancellation)
    {
        var found = new List<(string Run, Outcome Outcome)>();
        var trash = request.KeepsVersions ? request.Destination.GetCapability<ITrashStore>() : null;
        var runs = await (trash is null ? [] : await trash.ListTrashAsync(cancellation))
            .Select(one => one.Run)
            .ToAsyncEnumerable()
            .Where(async (run, token) => run != last.Run && await state.Runs.FindAsync(run, token) is null)
            .ToListAsync(cancellation);
        var both = runs.Count == 0 ? AsyncEnumerable.Empty<(BaselineEntry?, Entry?)>() : JoinAsync(pair, cancellation);
        await foreach (var (row, there) in both)
        {
            if (row is not { GoneAt: > 0, IsDirectory: false } || (there is not null && IsCopy(there, row)))
                continue;
            foreach (var run in runs.OrderDescending(StringComparer.Ordinal).Take(MaxUnknownRuns))
            {
                if (await FindDisplacedAsync(trash!, run, row, null, cancellation) is not { } place)
                    continue;
                found.Add((run, Done(row, null, "found in the trash") with { TrashPath = place }));
                break;
            }
        }
        return found.ToLookup(one => one.Run, one => one.Outcome);
    }

    private IAsyncEnumerable<(BaselineEntry?, Entry?)> JoinAsync(SyncPair pair, CancellationToken cancellation) =>
        SortedStreams.JoinAsync(
            state.Baselines.ReadAsync(pair, Scope.All, cancellation),
            request.Destination.ListAsync(ListRequest.Everything, cancellation),
            (row, entry) =>
                CanonicalOrder.Compare(row.Path.Bytes, row.IsDirectory, entry.Path.Bytes, entry.IsDirectory),
            cancellation
        );

    // The source may never have these contents again, so only their copies can give their hashes and attributes.
    private Task ExamineAsync(List<Outcome> outcomes, CancellationToken cancellation) =>
        Parallel.ForAsync(
            0,
            outcomes.Count,
            new ParallelOptions
            {
                MaxDegreeOfParallelism = request.Destination.Facts.Server?.Parallel ?? 2,
                CancellationToken = cancellation,
            },
            async (index, token) =>
            {
                if (outcomes[index] is not { Written: { } copy, Operation.Kind: not OperationKind.Move } outcome)
                    return;
                try
                {
                    if (FindFormer(outcome.Operation, copy) is null)
                        outcomes[index] = outcome = outcome with
                        {
                            SourceRead = await WithAttributesAsync(copy, token),
                        };
                    if (!copy.IsFile)
                        return;
                    var (hash, _) = await ContentComparer.HashAsync(
                        request.Destination,
                        copy,
                        ContentHasher.KindFor(copy),
                        new RunProgress(),
                        token
                    );
                    outcomes[index] = outcome with { Hash = hash };
                }
                catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
                {
                    // It is recorded without a hash. Checks and restores report that it cannot be read.
                }
            }
        );

    private async ValueTask<Entry?> WithAttributesAsync(Entry copy, CancellationToken cancellation) =>
        copy.Kind != EntryKind.Symlink
        && request.Destination.GetCapability<IMetadataStore>() is { } store
        && (request.Destination.Facts.Fidelity.Xattrs || store.SetsAclsLater)
            ? await store.ReadAclsAsync(copy, cancellation)
            : null;

    // The row whose owner and mode a new content still has.
    private BaselineEntry? FindFormer(Operation operation, Entry copy) =>
        operation.Baseline is { } row && row.Kind == copy.Kind && (!last.ChangesAccess || copy.IsDirectory)
            ? row
            : null;

    private BaselineChange[] ChangesOf(Outcome outcome)
    {
        var (operation, row) = (outcome.Operation, outcome.Operation.Baseline);
        BaselineChange[] removed = row is null ? [] : [new BaselineChange(row.Path, row.IsDirectory, null)];
        if (outcome.Written is not { } entry)
            return removed;
        if (operation.Kind == OperationKind.Move)
        {
            var moved = row! with { Path = entry.Path, Destination = Stamp.Of(entry), IsRacy = true, GoneAt = 0 };
            return [.. removed, new BaselineChange(entry.Path, false, moved)];
        }
        if (operation.Kind == OperationKind.SetMetadata)
        {
            var retimed = row! with
            {
                Source = row.Source with { Mtime = entry.Mtime },
                Destination = Stamp.Of(entry),
                IsRacy = true,
            };
            return [new BaselineChange(entry.Path, false, retimed)];
        }
        // Nothing is known of its source but size and time, so the next run compares the contents.
        var known = FindFormer(operation, entry);
        known ??= new BaselineEntry
        {
            Path = entry.Path,
            Kind = entry.Kind,
            Source = Stamp.Of(operation.Source!) with { Inode = 0, Ctime = 0 },
            Destination = default,
            Uncopied = operation.Source!.Uncopied & UncopiedAttributes.OwnerListed,
        };
        // With an access control list, the mode of the copy shows its mask as the group's access.
        if (outcome.SourceRead?.Xattrs is { IsEmpty: false } attributes)
            known = known with
            {
                XattrDigest = attributes.Digest(),
                Extra = ExtraMetadata.Of(attributes),
                Source = known.Source with { Mode = attributes.LimitMode(known.Source.Mode) },
                Uncopied = known.Uncopied | attributes.Uncopied | UncopiedAttributes.AclChecked,
            };
        var written = known with
        {
            Size = entry.Size,
            Hash = outcome.Hash,
            Target = entry.Target,
            Source = known.Source with { Mtime = entry.Mtime },
            Destination = Stamp.Of(entry),
            Links = 1,
            Uncopied = known.Uncopied | UncopiedAttributes.Inferred,
            IsRacy = entry.IsFile,
            // Without a hash, only this tells it from a replaced file of the same size and time.
            PlacedAt = Math.Max(last.Started.ToUnixTimeSeconds(), (row?.PlacedAt ?? 0) + 1),
            VerifiedAt = 0,
            GoneAt = 0,
        };
        return [new BaselineChange(entry.Path, entry.IsDirectory, written)];
    }

    private async Task<List<Outcome>> FindAsync(SyncPair pair, CancellationToken cancellation)
    {
        var trash = request.Destination.GetCapability<ITrashStore>();
        var (outcomes, missing, unknown) = (new List<Outcome>(), new List<BaselineEntry>(), new List<Entry>());
        var (touched, alike) = (new HashSet<TreePath> { TreePath.Root }, new List<(BaselineEntry Row, Entry Found)>());
        var (isSameDisk, tops, retimed) = (false, new HashSet<TreePath>(), new List<Outcome>());
        await foreach (var (row, found) in JoinAsync(pair, cancellation))
        {
            if (row is null && found is { Kind: not EntryKind.Special, Path.IsRoot: false })
                unknown.Add(found);
            if (row is null || row.Path.IsRoot)
                continue;
            if (row is { IsDirectory: true, Path.Depth: 1 })
                tops.Add(row.Path);
            if (found is not null && IsCopy(found, row))
            {
                isSameDisk |= !row.IsDirectory && found.Inode != 0;
                // Without inode numbers, only the trash tells of a replacement with the same size and time.
                if (trash is null || found.Inode != 0 || !touched.Contains(row.Path.Parent))
                    continue;
                if (!row.IsDirectory)
                    alike.Add((row, found));
                else if (await trash.FindAsync(last.Run, Was(row), cancellation) is not null)
                    touched.Add(row.Path);
                continue;
            }
            if (trash is not null && await FindDisplacedAsync(trash, last.Run, row, found, cancellation) is { } place)
                outcomes.Add(Done(row, found, "found in the trash") with { TrashPath = place });
            else if (found is null)
                missing.Add(row);
            else if (
                last.IsSaving
                && MayBeRetimed(found, row)
                && Done(row, found, "found with another time") is var done
            )
                retimed.Add(done with { Operation = done.Operation with { Kind = OperationKind.SetMetadata } });
        }
        foreach (var chunk in alike.Chunk(request.Destination.Facts.Server?.Parallel ?? 1))
        {
            var places = await Task.WhenAll(
                chunk.Select(one => trash!.FindAsync(last.Run, Was(one.Row), cancellation).AsTask())
            );
            foreach (var ((row, found), place) in chunk.Zip(places).Where(one => one.Second is not null))
                outcomes.Add(Done(row, found, "found in the trash") with { TrashPath = place });
        }
        if (trash is not null && request.IsBackup && last.IsSaving)
            await PutBackAsync(trash, outcomes, unknown, cancellation);
        var copies = new MovedCopies(request.Destination, missing.Count > 0 ? unknown.Where(one => one.IsFile) : []);
        foreach (var row in missing.Where(row => row.Kind == EntryKind.File))
        {
            if (await copies.TakeAsync(row, cancellation) is { } file)
                outcomes.Add(Done(row, file, "found under another name"));
        }
        var isEncrypted = request.Destination.Facts.Encryption is not null;
        var displaced = outcomes
            .Select(one => one.Operation.Baseline!)
            .Select(row => (row.Size, row.Destination.Mtime))
            .ToHashSet();
        outcomes.AddRange(
            FindAdded(outcomes, missing, unknown, await FindNewAsync(pair, unknown, IsOwn, cancellation))
        );
        return [.. outcomes, .. retimed];

        // A file with an old time can be new too. Servers have no status times, and a copy of the disk has other ones.
        bool IsOwn(Entry entry) =>
            isSameDisk && entry.Ctime != 0
                ? entry.Ctime >= Nanoseconds(last.Started)
                : isEncrypted
                    || (entry.IsFile && displaced.Contains((entry.Size, entry.Mtime)))
                    || tops.Contains(TreePath.Trusted(entry.Path.Top.ToArray()));
    }

    // A backup moves a file to the trash only to replace it. Some stores do that in two steps, and the second is missing.
    private static async Task PutBackAsync(
        ITrashStore trash,
        List<Outcome> outcomes,
        List<Entry> unknown,
        CancellationToken cancellation
    )
    {
        var taken = unknown
            .Select(entry => entry.Path)
            .Concat(outcomes.Where(one => one.Operation.Baseline!.IsDirectory).Select(one => one.Operation.Path))
            .ToHashSet();
        foreach (var outcome in outcomes.ToList())
        {
            if (
                outcome
                    is not {
                        Written: null,
                        TrashPath: { } place,
                        Operation.Baseline: { Kind: EntryKind.File, GoneAt: 0 } row
                    }
                || row.Path.AndAbove().Any(taken.Contains)
            )
                continue;
            await trash.RecoverAsync(place, row.Path, cancellation);
            outcomes.Remove(outcome);
        }
    }

    // A copy of the disk has other inode numbers.
    private static async ValueTask<TreePath?> FindDisplacedAsync(
        ITrashStore trash,
        string run,
        BaselineEntry row,
        Entry? found,
        CancellationToken cancellation
    )
    {
        var place = await trash.FindAsync(run, Was(row), cancellation);
        var looksSame = found is not null && (found.Size, found.Mtime) == (row.Size, row.Destination.Mtime);
        return place is null && !looksSame && row is { IsDirectory: false, Destination.Inode: not 0 }
            ? await trash.FindAsync(run, Was(row) with { Inode = 0 }, cancellation)
            : place;
    }

    // New files of a backup that no other job writes to. Without them, the files that it replaced may be of no use.
    private async Task<HashSet<TreePath>> FindNewAsync(
        SyncPair pair,
        List<Entry> unknown,
        Func<Entry, bool> isOwn,
        CancellationToken cancellation
    )
    {
        if (
            request is not { IsBackup: true }
            || !last.IsSaving
            || (await state.Versions.CopiesToAsync(pair.DestinationUuid, cancellation)).Any(copy =>
                copy.Pair.Id != pair.Id
            )
            || await state.Snapshots.ListAsync(pair, long.MaxValue, 1, cancellation) is not [var before]
        )
            return [];
        return
        [
            .. unknown
                .Where(entry => entry.Mtime >= Nanoseconds(before.Time) || isOwn(entry))
                .Where(entry => request.Filters.DecideFromRoot(entry.Path, entry.IsDirectory).Included)
                // A new configuration may lack the job that wrote them.
                .Where(entry => TreePath.Show(entry.Path.Top) != ReservedDirectory.SelfBackups)
                .Select(entry => entry.Path),
        ];
    }

    private static long Nanoseconds(DateTimeOffset moment) => moment.ToUnixTimeSeconds() * 1_000_000_000;

    // What is new, or took the place of something that the run removed or renamed, with the directories of these.
    // Other unknown entries may be somebody else's.
    private List<Outcome> FindAdded(
        List<Outcome> outcomes,
        List<BaselineEntry> missing,
        List<Entry> unknown,
        HashSet<TreePath> created
    )
    {
        var emptied = outcomes.Select(one => one.Operation.Baseline!.Path).ToHashSet();
        var above = emptied.SelectMany(path => path.Parent.AndAbove()).ToHashSet();
        var directories = missing.FindAll(row => row.IsDirectory && above.Contains(row.Path));
        emptied.UnionWith(directories.Select(row => row.Path));
        var placed = outcomes.Select(one => one.Written?.Path).OfType<TreePath>().ToHashSet();
        var added = placed
            .SelectMany(path => path.Parent.AndAbove())
            .Concat(created.SelectMany(path => path.AndAbove()))
            .ToHashSet();
        var firstFiles = new Dictionary<TreePath, Entry>();
        var moved = outcomes
            .Select(one => one.Operation)
            .Where(one => one is { Kind: OperationKind.Move, Baseline.KnowsOwner: true });
        var kept = request.Destination.Facts.Fidelity;
        foreach (
            var file in moved.Select(one => one.Source!).Concat(unknown.Where(one => kept.Owner && !one.IsDirectory))
        )
        {
            foreach (var directory in file.Path.Parent.AndAbove())
                firstFiles.TryAdd(directory, file);
        }
        return
        [
            .. directories.Select(row => Done(row, null, "its files were removed")),
            .. unknown
                .Where(entry => !placed.Contains(entry.Path))
                .Where(entry => added.Contains(entry.Path) || entry.Path.AndAbove().Any(emptied.Contains))
                .Select(Added),
        ];

        // A new directory gets its owner when its run ends, and only in some stores. Its files tell whose it is.
        Outcome Added(Entry entry)
        {
            var done = Done(null, entry, "found in the store");
            if (
                !entry.IsDirectory
                || (kept.Owner && entry is not { Uid: 0, Mode: Modes.O700 })
                || !firstFiles.TryGetValue(entry.Path, out var file)
            )
                return done;
            var owned = entry with
            {
                Uid = file.Uid,
                Gid = file.Gid,
                Mode = kept.Mode ? entry.Mode : Modes.O700,
                Uncopied = UncopiedAttributes.OwnerListed,
            };
            return done with { Operation = done.Operation with { Source = owned } };
        }
    }

    private static Outcome Done(BaselineEntry? row, Entry? written, string reason)
    {
        var isMoved = row is not null && written is not null && row.Path != written.Path;
        var was = row is null ? null : Was(row);
        var operation = new Operation
        {
            Kind =
                isMoved ? OperationKind.Move
                : row is null ? (written!.IsDirectory ? OperationKind.MakeDirectory : OperationKind.Create)
                : written is not null ? OperationKind.Replace
                : row.IsDirectory ? OperationKind.RemoveDirectory
                : OperationKind.Remove,
            Path = written?.Path ?? row!.Path,
            From = isMoved ? row!.Path : (TreePath?)null,
            Source = isMoved ? row!.AsSeen(row.Source) with { Path = written!.Path } : written,
            Destination = was,
            Baseline = row,
            Reason = reason,
        };
        return new Outcome(operation, OutcomeKind.Done, Written: written) { Before = was };
    }

    private static Entry Was(BaselineEntry row) => row.AsSeen(row.Destination);

    // Only its hash can tell.
    private static bool MayBeRetimed(Entry found, BaselineEntry row) =>
        row is { Hash: not null, GoneAt: 0 }
        && found.IsFile
        && (found.Size, found.Inode) == (row.Size, row.Destination.Inode);

    private static bool IsCopy(Entry found, BaselineEntry row) =>
        row.IsDirectory
        || (found.Size == row.Size && found.Mtime == row.Destination.Mtime && found.Inode == row.Destination.Inode);
}
