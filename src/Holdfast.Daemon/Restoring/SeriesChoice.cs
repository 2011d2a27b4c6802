using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Decides whose snapshots a command reads. The jobs of a store of files share one tree. The series of a repository are
/// of other sources, machines or programs, so only one of them is read for a path.
/// </summary>
internal static class SeriesChoice
{
    /// <summary>Chooses among snapshots, and keeps their order. Those in stores of files all stay.</summary>
    /// <param name="state">The records.</param>
    /// <param name="parts">The snapshots, the newest first.</param>
    /// <param name="request">The snapshot, source and path that are wanted.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async ValueTask<IReadOnlyList<SavedPart>> OfAsync(
        IStateDb state,
        IReadOnlyList<SavedPart> parts,
        RestoreRequest request,
        CancellationToken cancellation
    )
    {
        var named = request.WantsLatest ? null : request.Snapshot?.Job;
        // Deleted files are the state of no moment.
        if (request.At is not null && !request.WantsLatest)
            parts = [.. parts.Where(part => part.Copy.Pair.Job == named || !part.Copy.HasDeletedFiles)];
        var all = parts;
        // The same path in a snapshot of another directory is another file.
        if (request.Origin != request.Store && parts.Any(IsOfOtherSource))
        {
            parts = [.. parts.Where(part => !IsOfOtherSource(part))];
            if (parts.Count == 0)
                throw new RestoreException(
                    $"{request.Store} has no snapshot of just {request.Origin}; find one with 'holdfast snapshots {request.Store}', "
                        + $"and run: holdfast restore {request.Store}:PATH --at RUN --to DIR"
                );
        }
        var series = parts.Where(part => part.Copy.IsSeries).ToList();
        if (series.Count < 2)
            return [.. parts, .. await FindEarlierAsync(series.FirstOrDefault())];
        Prefer(part => part.Copy.Pair.Job == named);
        Prefer(part => part.Copy.Source == request.Origin);
        Prefer(part => part.Copy.Host.Length == 0);
        if (request is { IsOfBackup: true, Path.IsRoot: false })
        {
            var having = series.ToAsyncEnumerable().Where(HasPathAsync).Select(part => part.Copy);
            CheckOneMachine(await having.ToListAsync(cancellation), $"{request.Path}");
        }
        // Of a single file, the newest version counts, whichever program saved it.
        foreach (
            var part in series.Where(part => part.Copy.Source == request.Origin && !part.Copy.HasDeletedFiles).Take(1)
        )
        {
            if (
                await new SavedTree(state, [part]).FindAsync(request.Path, cancellation) is
                { Row: { IsDirectory: false, GoneAt: 0 } }
            )
                series = [part];
        }
        series = [.. series.OrderBy(part => (part.Copy.HasDeletedFiles, !part.Copy.IsOfJob))];
        var chosen = await series.ToAsyncEnumerable().FirstOrDefaultAsync(HasPathAsync, cancellation) ?? series[0];
        // What a job has lost is not taken from restic, if the job had saved it later.
        var taken = chosen.Found?.Snapshot.Time ?? chosen.Copy.Latest;
        var after = series.Where(part =>
            part.Found is null || part.Found.Snapshot.Time > taken || part.Copy.HasDeletedFiles
        );
        if (
            chosen.Copy.IsOfOtherProgram
            && await new LaterSnapshots(state, new SavedTree(state, [chosen]), request.Path, taken).FindOfJobsAsync(
                after.Select(part => part.Copy),
                cancellation
            )
                is { } later
            && await HasPathAsync(new SavedPart(later, null), cancellation)
        )
            chosen = series.First(part => part.Copy == later);
        return
        [
            .. parts.Where(part => !part.Copy.IsSeries || SharesTree(part, chosen)),
            // Without a snapshot, all that a store has is wanted.
            .. parts.Where(part => part.Found is null && part.Copy.HasDeletedFilesOf(chosen.Copy)),
            .. await FindEarlierAsync(chosen),
        ];

        // What was deleted before the first run of a job is only in restic's snapshots.
        async Task<List<SavedPart>> FindEarlierAsync(SavedPart? job)
        {
            if (request is not { WithDeleted: true, Limit: null } || job is not { Found: null } || !job.Copy.IsOfJob)
                return [];
            var own = await NamesOfAsync(state, job, cancellation);
            return await all.Where(part => part.Copy.IsOfOtherProgram && part.Copy.Host == job.Copy.Host)
                .ToAsyncEnumerable()
                .Where(
                    async (part, token) =>
                        await NamesOfAsync(state, part, token) is { Paths: [], Location: ['/', ..] location }
                        && location == own.Location
                )
                .Select(part => part with { AddsDeleted = true })
                .ToListAsync(cancellation);
        }

        bool IsOfOtherSource(SavedPart part) =>
            (request.IsOfBackup || part.Copy.IsSeries)
            && part.Copy.Source != request.Origin
            && part.Copy.Pair.Job != named;

        void Prefer(Predicate<SavedPart> isBetter) =>
            series = series.Exists(isBetter) ? series.FindAll(isBetter) : series;

        async ValueTask<bool> HasPathAsync(SavedPart part, CancellationToken token) =>
            await new SavedTree(state, [part]).FindAsync(request.Path, token) is not null;
    }

    /// <summary>Chooses for a path of the machine that was backed up: the newest snapshot that has files there, of this machine if any is.</summary>
    /// <returns>Also the name that the path has in it; null if no snapshot has the path.</returns>
    /// <exception cref="RestoreException">One machine is needed, and several others have the path.</exception>
    public static async Task<(RecordedCopy Copy, TreePath Path)?> OfMachinePathAsync(
        IStateDb state,
        IReadOnlyList<SavedPart> parts,
        TreePath path,
        Moment? moment,
        bool needsOneMachine,
        CancellationToken cancellation
    )
    {
        var found = new List<(RecordedCopy Copy, TreePath Path, bool HasFiles, bool IsPart)>();
        var named = moment?.Snapshot?.Job;
        foreach (
            var part in parts.Where(one => moment is null || !one.Copy.HasDeletedFiles || one.Copy.Pair.Job == named)
        )
        {
            if (await NameInAsync(state, part, path, cancellation) is not { } inside)
                continue;
            var names = await NamesOfAsync(state, part, cancellation);
            // The deleted files of a series are in another one.
            var hasFiles = part.Copy.IsSeries
                ? await new SavedTree(state, [part]).HasFilesAsync(inside, cancellation)
                : await state
                    .Snapshots.ReadAllAsync(part.Copy.Pair, Scope.Of([new ScopeItem(inside, true)]), cancellation)
                    .AnyAsync(one => !one.Row.IsDirectory, cancellation);
            found.Add((part.Copy, inside, hasFiles, names.HasPartOf(inside)));
        }
        if (found.Count == 0)
            return null;
        var best = found.MinBy(one =>
            (one.Copy.Pair.Job != named, !one.HasFiles, one.Copy.Host.Length > 0, one.IsPart, !one.Copy.IsOfJob)
        );
        if (needsOneMachine && best.Copy.Pair.Job != named)
            CheckOneMachine(found.Where(one => one.HasFiles).Select(one => one.Copy), $"/{path}");
        return (best.Copy, best.Path);
    }

    /// <summary>Whether a path of that machine is below the top of a job's source.</summary>
    public static ValueTask<bool> IsInsideSourceAsync(
        IStateDb state,
        IReadOnlyList<SavedPart> parts,
        TreePath path,
        CancellationToken cancellation
    ) =>
        parts
            .Where(part => part.Copy.IsOfJob)
            .ToAsyncEnumerable()
            .AnyAsync(
                async (part, token) =>
                    (await NameInAsync(state, part, path, token))?.Depth > (SourceList.Is(part.Copy.Source) ? 1 : 0),
                cancellation
            );

    /// <summary>The sources of all series that have ever had a path of that machine, with the name that it has in each.</summary>
    public static async Task<List<StorePath>> WithMachinePathAsync(
        IStateDb state,
        IReadOnlyList<SavedPart> parts,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var found = new List<StorePath>();
        foreach (var part in parts.Where(part => part.Copy.IsSeries).OrderBy(part => !part.Copy.IsOfJob))
        {
            if (
                await NameInAsync(state, part, path, cancellation) is { } name
                && await state.Snapshots.StatesOfAsync(part.Copy.Pair, name, cancellation).AnyAsync(cancellation)
            )
                found.Add(new StorePath(part.Copy.Source, name));
        }
        return [.. found.Distinct()];
    }

    /// <summary>Chooses for a directory of that machine which no job saved: the outermost sources that jobs had in it.</summary>
    /// <returns>Also the snapshots of restic that have further parts of it; null if one snapshot is the better answer.</returns>
    public static async Task<(List<TreePath> Sources, List<SavedPart> Others)?> BelowAsync(
        IStateDb state,
        IReadOnlyList<SavedPart> all,
        TreePath path,
        Moment moment,
        CancellationToken cancellation
    )
    {
        var parts = all.Where(part => (moment.Snapshot?.Job ?? part.Copy.Pair.Job) == part.Copy.Pair.Job).ToList();
        var below = new List<(SavedPart Part, TreePath Source)>();
        foreach (var part in parts.Where(part => part.Copy.IsOfJob))
        {
            var names = await NamesOfAsync(state, part, cancellation);
            if (names.PathOf($"/{path.Utf8}") is not null)
                return null;
            below.AddRange(
                from location in SourceList.StoresOf(names.Location)
                where location.StartsWith('/') && TreePath.FromAbsolute(location).IsBelow(path)
                select (part, TreePath.FromAbsolute(location))
            );
        }
        if (below.Count == 0)
            return null;
        var having = parts
            .Select(part => part.Copy)
            .Where(copy => copy.IsOfOtherProgram && copy.Tops.Any(top => top.Overlaps(path)))
            .Concat(below.Select(one => one.Part.Copy))
            .ToList();
        CheckOneMachine(having, $"/{path}");
        var (hosts, host) = (below.ToLookup(one => one.Part.Copy.Host), having.Min(copy => copy.Host)!);
        if (!hosts.Contains(host))
            return null;
        var sources = hosts[host].Select(one => one.Source).Distinct().ToList();
        var others = parts.FindAll(part =>
            part.Copy.IsOfOtherProgram
            && part.Copy.Host == host
            && part.Copy.Tops.Any(top => top.Overlaps(path) && !sources.Exists(source => top.IsIn(source)))
        );
        var saved = hosts[host].Max(one => one.Part.Found!.Snapshot.Time);
        var isOvertaken = others.Exists(part =>
            part.Found!.Snapshot.Time > saved && part.Copy.Tops.Any(top => path.IsIn(top))
        );
        return isOvertaken ? null : (sources.FindAll(source => !sources.Exists(source.IsBelow)), others);
    }

    /// <summary>Chooses for a restore of all sources of a backup.</summary>
    /// <param name="parts">The snapshots, the newest first.</param>
    /// <param name="first">The first that <see cref="OfAsync"/> has chosen.</param>
    /// <param name="isLast">Whether no snapshot was named.</param>
    /// <returns>Those that are restored as one tree, those that are restored one by one, and those of jobs that are left.</returns>
    /// <exception cref="RestoreException">They are of several other machines.</exception>
    public static (List<SavedPart> Together, List<SavedPart> Apart, List<SavedPart> Left) OfWholeBackup(
        IReadOnlyList<SavedPart> parts,
        SavedPart first,
        bool isLast
    )
    {
        var jobs = parts.Where(part => part.Copy.IsOfJob).Prepend(first).Distinct().ToList();
        if (first.Copy.IsSeries && isLast)
        {
            var machines = (first.Copy.IsOfJob ? jobs : parts).DistinctBy(part => part.Copy.Host).ToList();
            if (machines.Count > 1 && first.Copy.Host.Length > 0)
                throw new RestoreException(
                    "the backup has snapshots of several machines; choose one with "
                        + string.Join(
                            " or ",
                            machines.Select(one => $"--at {one.Found!.Snapshot.Run} ({one.Copy.Pair.Job})")
                        )
                        + ", or all jobs of one with --host NAME"
                );
            var own = jobs.FindAll(part => part.Copy.Host == first.Copy.Host);
            return ([], [.. own.DistinctBy(part => part.Copy.Source)], [.. jobs.Except(own)]);
        }
        var together = jobs.FindAll(part => part.Copy.HasSourceOf(first.Copy));
        // Each source of a list has a directory of its own in a store of files.
        var lists = jobs.Except(together)
            .Where(part => isLast && SourceList.Is(first.Copy.Source) && SourceList.Is(part.Copy.Source))
            .OrderByDescending(part => part.Found!.Snapshot.Time)
            .ToList();
        return (together, lists, [.. jobs.Except(together).Except(lists)]);
    }

    // This machine's own snapshots go first. Among those of others, no rule tells which are meant.
    private static void CheckOneMachine(IEnumerable<RecordedCopy> having, string path)
    {
        if (having.Select(copy => copy.Host).Distinct().Order(StringComparer.Ordinal).ToList() is [not "", _, ..] hosts)
            throw new RestoreException(
                $"several machines have saved {path}; choose one with "
                    + string.Join(" or ", hosts.Select(host => $"--host {ShellWord.Of(host[1..])}"))
            );
    }

    private static async Task<TreePath?> NameInAsync(
        IStateDb state,
        SavedPart part,
        TreePath path,
        CancellationToken cancellation
    ) =>
        (await NamesOfAsync(state, part, cancellation)).PathOf($"/{path.Utf8}")
        ?? (await NamesOfAsync(state, part with { Found = null }, cancellation)).PathOf($"/{path.Utf8}");

    private static async Task<RecordedNames> NamesOfAsync(
        IStateDb state,
        SavedPart part,
        CancellationToken cancellation
    ) => await RecordedNames.ReadAsync(state, new SavedTree(state, [part]), cancellation);

    private static bool SharesTree(SavedPart part, SavedPart chosen) =>
        part == chosen || (part.Copy.HasSourceOf(chosen.Copy) && part.Copy.IsOfJob && chosen.Copy.IsOfJob);
}
