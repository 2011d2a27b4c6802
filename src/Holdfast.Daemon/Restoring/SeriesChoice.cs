using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// The jobs of a store of files share one tree. The series of a repository are of other sources, machines or programs,
/// so only one of them is read.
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
            parts =
            [
                .. parts.Where(part => part.Copy.Pair.Job == named || !Series.HasDeletedFiles(part.Copy.Pair.Job)),
            ];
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
        var series = parts.Where(part => Series.IsRepository(part.Copy.Pair.DestinationUuid)).ToList();
        if (series.Count < 2)
            return [.. parts, .. await FindEarlierAsync(series.FirstOrDefault())];
        Prefer(part => part.Copy.Pair.Job == named);
        Prefer(part => part.Copy.Source == request.Origin);
        Prefer(part => Series.HostOf(part.Copy.Pair.Job).Length == 0);
        // Of a single file, the newest version counts, whichever program saved it.
        foreach (
            var part in series
                .Where(part => part.Copy.Source == request.Origin && !Series.HasDeletedFiles(part.Copy.Pair.Job))
                .Take(1)
        )
        {
            if (
                await new SavedTree(state, [part]).FindAsync(request.Path, cancellation) is
                { Row: { IsDirectory: false, GoneAt: 0 } }
            )
                series = [part];
        }
        series =
        [
            .. series.OrderBy(part =>
                (Series.HasDeletedFiles(part.Copy.Pair.Job), !Series.IsOfJob(part.Copy.Pair.Job))
            ),
        ];
        var chosen = await series.ToAsyncEnumerable().FirstOrDefaultAsync(HasPathAsync, cancellation) ?? series[0];
        // What a job has lost is not taken from restic, if the job had saved it later.
        var taken = chosen.Found?.Snapshot.Time ?? chosen.Copy.Latest;
        var after = series.Where(part =>
            part.Found is null || part.Found.Snapshot.Time > taken || Series.HasDeletedFiles(part.Copy.Pair.Job)
        );
        if (
            Series.IsOfOtherProgram(chosen.Copy.Pair.Job)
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
            .. parts.Where(part => !Series.IsRepository(part.Copy.Pair.DestinationUuid) || SharesTree(part, chosen)),
            // Without a snapshot, all that a store has is wanted.
            .. parts.Where(part => part.Found is null && HasDeletedFilesOf(part.Copy, chosen.Copy)),
            .. await FindEarlierAsync(chosen),
        ];

        // What was deleted before the first run of a job is only in restic's snapshots.
        async Task<List<SavedPart>> FindEarlierAsync(SavedPart? job)
        {
            if (
                request is not { WithDeleted: true, Limit: null }
                || job is not { Found: null }
                || !Series.IsOfJob(job.Copy.Pair.Job)
            )
                return [];
            var own = await RecordedNames.ReadAsync(state, new SavedTree(state, [job]), cancellation);
            return await all.Where(part =>
                    Series.IsOfOtherProgram(part.Copy.Pair.Job)
                    && Series.HostOf(part.Copy.Pair.Job) == Series.HostOf(job.Copy.Pair.Job)
                )
                .ToAsyncEnumerable()
                .Where(
                    async (part, token) =>
                        await RecordedNames.ReadAsync(state, new SavedTree(state, [part]), token)
                            is { Paths: [], Location: ['/', ..] location }
                        && location == own.Location
                )
                .Select(part => part with { AddsDeleted = true })
                .ToListAsync(cancellation);
        }

        bool IsOfOtherSource(SavedPart part) =>
            (request.IsOfBackup || Series.IsRepository(part.Copy.Pair.DestinationUuid))
            && part.Copy.Source != request.Origin
            && part.Copy.Pair.Job != named;

        void Prefer(Predicate<SavedPart> isBetter) =>
            series = series.Exists(isBetter) ? series.FindAll(isBetter) : series;

        async ValueTask<bool> HasPathAsync(SavedPart part, CancellationToken token) =>
            await new SavedTree(state, [part]).FindAsync(request.Path, token) is not null;
    }

    /// <summary>Whether a series has the deleted files of a job.</summary>
    public static bool HasDeletedFilesOf(RecordedCopy series, RecordedCopy job) =>
        Series.HasDeletedFiles(series.Pair.Job) && Series.IsOfJob(job.Pair.Job) && AreOfOneSource(series, job);

    /// <summary>Whether two series are of the same source on the same machine.</summary>
    public static bool AreOfOneSource(RecordedCopy one, RecordedCopy other) =>
        one.Source == other.Source && Series.HostOf(one.Pair.Job) == Series.HostOf(other.Pair.Job);

    /// <summary>What another program has saved in a series, relative to the root; none if that is the source of a job.</summary>
    public static TreePath[] TopsOf(RecordedCopy series) =>
        series.Source.StartsWith('/')
            ?
            [
                .. series
                    .Source.Split(",/")
                    .Select(path => TreePath.FromAbsolute($"/{path}/".Replace("/./", "/", StringComparison.Ordinal))),
            ]
            : [];

    /// <summary>Whether such a series has a path, or a part of it.</summary>
    public static bool Covers(RecordedCopy series, TreePath path) => TopsOf(series).Any(top => top.Overlaps(path));

    private static bool SharesTree(SavedPart part, SavedPart chosen) =>
        part == chosen
        || (
            AreOfOneSource(part.Copy, chosen.Copy)
            && Series.IsOfJob(part.Copy.Pair.Job)
            && Series.IsOfJob(chosen.Copy.Pair.Job)
        );
}
