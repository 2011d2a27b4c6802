using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>Finds a database in a copy of which a <c>consolidate</c> job has not merged all rows.</summary>
/// <param name="job">The job.</param>
/// <param name="store">The store with the copy.</param>
/// <param name="directory">The directory of the copy.</param>
/// <param name="cancellation">Gives up.</param>
/// <returns>Its name and what it lacks; null when all are merged.</returns>
internal delegate Task<string?> FindUnmerged(JobConfig job, string store, TreePath directory, CancellationToken cancellation);

/// <summary>
/// The part of <c>archive</c> jobs that is about copies of other nodes' data. A copy is archived as a whole, when its tree has been gone for <c>min-age</c>: single files
/// would be copied again from a node that has them. Where space is needed, the registry then gives the tree up, and all holders drop their copies.
/// </summary>
internal sealed class CopyArchiver : IDisposable
{
    private const string Code = "not-archived";

    // Runs to several destinations would read back a copy that the first of them has given up.
    private readonly SemaphoreSlim _removing = new(1, 1);

    /// <summary>The configuration.</summary>
    public required HoldfastConfig Config { get; init; }

    /// <summary>Takes runs and findings.</summary>
    public required IStateDb State { get; init; }

    /// <summary>Opens stores.</summary>
    public required StoreOpener Stores { get; init; }

    /// <summary>The archives that exist.</summary>
    public required CopyArchives Archives { get; init; }

    /// <summary>Writes and reads them.</summary>
    public required ArchiveRuns Runs { get; init; }

    /// <summary>Opens the registry; used on coordinators alone.</summary>
    public required Func<CancellationToken, ValueTask<IRegistry>> OpenRegistry { get; init; }

    /// <summary>Compares databases with the merged ones.</summary>
    public required FindUnmerged FindUnmerged { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Archives copies to one destination of a job and removes them, or plans that.</summary>
    /// <param name="job">The job.</param>
    /// <param name="destination">The destination.</param>
    /// <param name="run">The run that this is a part of.</param>
    /// <param name="cancellation">Ends it; the next run continues.</param>
    /// <returns>The run, with what was done.</returns>
    /// <exception cref="StoreException">The destination is not there.</exception>
    /// <exception cref="JobException">The registry does not answer, or a list in the state directory cannot be read.</exception>
    public async Task<RunRecord> RunAsync(JobConfig job, string destination, RunRecord run, CancellationToken cancellation)
    {
        if (SharedData.CopiesOf(Config, job) is not var (share, local)) return run;
        var before = await StoresBefore.ReadAsync(State.Stores, cancellation);
        await using var store = await Stores.OpenAsync(destination, null, writable: !run.IsPlanOnly, cancellation);
        StorePresence.Check(before, store.Facts);
        if (!run.IsPlanOnly && !Archives.Read().Any(archive => archive.Job == job.Name && archive.Place.Store == destination)) await Archives.FindAsync(store, job, share, cancellation);
        try
        {
            if (await FindRegistryAsync(cancellation) is not (var node, { } registry)) return run;
            var trees = await registry.CopiesAsync(null, cancellation);
            var order = new Order(job, store, run, registry, new ArchiveSummary(job, share, run.IsPlanOnly), Excess(job, trees));
            foreach (var due in FindDue(job, share, node, local, trees)) await TakeAsync(order, due, cancellation);
            return await RecordAsync(order, cancellation);
        }
        catch (RegistryException e) { throw new JobException($"job '{job.Name}': {e.Message}"); }
    }

    /// <inheritdoc/>
    public void Dispose() => _removing.Dispose();

    private async Task<(string? Node, IRegistry? Registry)> FindRegistryAsync(CancellationToken cancellation)
    {
        if (ClusterIdentity.Load(Config.StateDirectory, Time) is not { Role: NodeRole.Coordinator } identity) return default;
        try { return (identity.Id, await OpenRegistry(cancellation)); }
        // The job is in its configuration for the time when it is promoted.
        catch (RegistryException e) when (e.Refusal == RegistryRefusal.Standby) { return default; }
    }

    private static StoreExcess Excess(JobConfig job, IEnumerable<(KnownTree Tree, IReadOnlyList<KnownCopy> Copies)> trees)
    {
        var excess = new StoreExcess(job.OptionsOf<ArchiveOptions>().TargetFull);
        excess.Free(trees.Where(one => one.Tree.IsForgotten).SelectMany(one => one.Copies));
        return excess;
    }

    /// <summary>Copies in local stores whose trees have been gone for long enough, the oldest first.</summary>
    private List<Due> FindDue(JobConfig job, string share, string? node, IReadOnlyList<StoreConfig> local, IEnumerable<(KnownTree Tree, IReadOnlyList<KnownCopy> Copies)> trees)
    {
        var held = CopyRuns.ReadCopies(Config).Where(copy => copy.Drop is null && local.Any(store => store.Name == copy.Store)).ToLookup(copy => copy.Tree);
        var due = new List<Due>();
        foreach (var (tree, copies) in trees.Where(one => CopyRules.IsArchivable(one.Tree, share, job.MinAge!.Value)).OrderByDescending(one => one.Tree.Gone))
        {
            if (held[tree.Id].MaxBy(copy => (copy.Position is not null, copy.Missing.Count == 0, copy.Generation)) is not { } own) continue;
            if (copies.FirstOrDefault(copy => copy.Node == node && copy.Store == own.Store) is { } reported) due.Add(new Due(tree, copies, own, reported));
        }
        return due;
    }

    private async Task TakeAsync(Order order, Due due, CancellationToken cancellation)
    {
        var isNeeded = order.Excess.IsTooFull(due.Copies);
        try
        {
            var isNew = FindArchive(order.Job, order.Destination.Facts.Name, due.Own) is null;
            // Before copies are removed, everything is checked again.
            var obstacle = isNew || isNeeded ? await CheckAsync(order.Job, due.Own, cancellation) : null;
            if (obstacle is null && !order.Run.IsPlanOnly) obstacle = await ArchiveAsync(order, due.Own, cancellation);
            if (obstacle is null && isNew) order.Summary.Archive(due.Own);
            if (obstacle is null && isNeeded) obstacle = await RemoveAsync(order, due, cancellation);
            if (obstacle is not null) order.Summary.Fail(due.Own, obstacle);
            else if (!isNeeded) order.Summary.Keep(due.Copies);
        }
        // One copy that cannot be read costs that copy.
        catch (StoreException e) when (e.Store != order.Destination.Facts.Name) { order.Summary.Fail(due.Own, new CopyObstacle(e.Message, "the next run tries again")); }
    }

    private CopyArchive? FindArchive(JobConfig job, string destination, HeldCopy copy) =>
        Archives.Read().FirstOrDefault(archive => archive.Job == job.Name && archive.Place.Store == destination && archive.Place.Directory == CopyArchives.DirectoryOf(copy) && archive.Content == ContentOf(copy));

    // A copy can get files of a state that it names already.
    private static string ContentOf(HeldCopy copy) => FormattableString.Invariant($"{copy.Content} {copy.Generation} {copy.Missing.Count}");

    private async Task<CopyObstacle?> CheckAsync(JobConfig job, HeldCopy copy, CancellationToken cancellation)
    {
        if (await Runs.FindExcludedAsync(job, copy, cancellation) is { } excluded)
            return new CopyObstacle($"the job leaves out {excluded}", "copies are archived as a whole: remove the filter or limit from the job");
        if (job.OptionsOf<ArchiveOptions>().OnlyIf is not { } name) return null;
        var unmerged = await FindUnmerged(Config.FindJob(name)!, copy.Store, TreePath.From(copy.Directory), cancellation);
        return unmerged is null ? null : new CopyObstacle(unmerged, $"run job '{name}', or add the database to its 'exclude'");
    }

    /// <summary>Writes the archive of a copy, or what has disappeared from it since.</summary>
    private async Task<CopyObstacle?> ArchiveAsync(Order order, HeldCopy copy, CancellationToken cancellation)
    {
        var known = FindArchive(order.Job, order.Destination.Facts.Name, copy);
        var archive = new CopyArchive(await Runs.PrepareAsync(order.Destination, CopyArchives.DirectoryOf(copy), cancellation), order.Job.Name);
        // Commands find what an interrupted run has archived.
        if (known is null) Archives.Save(archive);
        var run = await Runs.RunAsync(order.Job, copy, archive.Place, order.Run.Trigger, cancellation);
        cancellation.ThrowIfCancellationRequested();
        var isComplete = run is { State: RunState.Succeeded, Tally.Changed: 0 };
        if (known is null || !isComplete) Archives.Save(archive with { Content = isComplete ? ContentOf(copy) : null });
        if (isComplete) return null;
        // Files that the comparison finds damaged are replaced by the next run.
        var difference = run.State == RunState.Failed || run.LacksRoom ? null : await Runs.CompareAsync(order.Job, order.Run, copy, [archive.Place], cancellation);
        return difference ?? new CopyObstacle(run.Message ?? "some files could not be archived", "the next run tries again");
    }

    private async Task<CopyObstacle?> RemoveAsync(Order order, Due due, CancellationToken cancellation)
    {
        if (await FindNewerAsync(due, cancellation) is { } newer) return new CopyObstacle(newer, "connect all stores with copies. To remove the copies as they are, use: holdfast cluster forget");
        if (order.Run.IsPlanOnly) return Removed();
        await _removing.WaitAsync(cancellation);
        try
        {
            if ((await order.Registry.CopiesAsync(due.Tree.Id.Node, cancellation)).All(one => one.Tree.Id != due.Tree.Id || one.Tree.IsForgotten))
            {
                order.Excess.Free(due.Copies);
                return null;
            }
            var archives = order.Job.To.Select(destination => FindArchive(order.Job, destination, due.Own)?.Place).OfType<NestedStore>().ToArray();
            if (archives.Length < order.Job.To.Count)
            {
                order.Summary.Postpone();
                return null;
            }
            if (await Runs.CompareAsync(order.Job, order.Run, due.Own, archives, cancellation) is { } difference) return difference;
            // The registry refuses if the tree is back, or if a copy has got other files since they were compared.
            var states = new Dictionary<TreeId, IReadOnlyList<string>> { [due.Tree.Id] = CopyRules.StatesOf(due.Tree, due.Copies) };
            return await order.Registry.ForgetAsync(states, isForced: false, cancellation) is { } late ? new CopyObstacle(late, "the next run tries again") : Removed();
        }
        finally { _removing.Release(); }

        CopyObstacle? Removed()
        {
            order.Excess.Free(due.Copies);
            order.Summary.Remove(due.Own, due.Copies);
            return null;
        }
    }

    /// <summary>Finds a copy that has files which the archived one lacks, or may have.</summary>
    private async Task<string?> FindNewerAsync(Due due, CancellationToken cancellation)
    {
        var own = due.Own;
        foreach (var other in due.Copies.Where(copy => copy != due.Reported && !CopyRules.Includes(own.Session, own.Generation, own.Missing.Count, copy)))
        {
            var name = other.Holder?.ToString() ?? other.Store;
            // Copies that were being updated when their machine vanished do not know what they have. Those of this node can be looked at.
            var held = other.Node == due.Reported.Node ? CopyRuns.ReadCopies(Config).FirstOrDefault(copy => copy.Tree == own.Tree && copy.Store == other.Store) : null;
            if (held is null || other.Holder is not { Store.IsPresent: true }) return $"the copy in {name} may have newer files than the archived one";
            if (await Runs.FindNewerAsync(own, held, cancellation) is { } path) return $"the copy in {name} has a newer {path} than the archived one";
        }
        return null;
    }

    private async Task<RunRecord> RecordAsync(Order order, CancellationToken cancellation)
    {
        var (job, run, summary) = (order.Job, order.Run, order.Summary);
        if (run.IsPlanOnly)
        {
            var last = await State.Runs.PendingAsync(run.Id, cancellation).Select(operation => operation.Seq).LastOrDefaultAsync(cancellation);
            await State.Runs.AddOperationsAsync(run.Id, [.. summary.Steps.Select((step, i) => new Operation { Seq = last + i + 1, Kind = OperationKind.Check, Path = step.Path, Reason = step.Text })], cancellation);
            return summary.AddTo(run);
        }
        var store = $"{order.Destination.Facts.Name}/{CopyArchives.Root}";
        Finding[] findings = [.. summary.Obstacles.Select(one => new Finding(Code, Severity.Warning, one.Path, $"its copies stay: {one.Obstacle.Cause}", one.Obstacle.Remedy) { Store = store })];
        await State.Findings.ReplaceAsync(job.Name, store, Scope.All, findings, Time.GetUtcNow(), cancellation);
        // No run looks at the archive of a tree that is back, or was given up by a command.
        var failing = findings.Select(finding => $"{store}/{finding.Path}").ToHashSet(StringComparer.Ordinal);
        var others = (await State.Findings.OpenAsync(job.Name, int.MaxValue, cancellation)).Select(open => open.Finding.Store).OfType<string>().Distinct(StringComparer.Ordinal);
        foreach (var other in others.Where(name => name.StartsWith($"{store}/", StringComparison.Ordinal) && !failing.Contains(name)))
            await State.Findings.ReplaceAsync(job.Name, other, Scope.All, [], Time.GetUtcNow(), cancellation);
        return summary.AddTo(run);
    }

    /// <summary>What one run works with.</summary>
    private sealed record Order(JobConfig Job, IStore Destination, RunRecord Run, IRegistry Registry, ArchiveSummary Summary, StoreExcess Excess);

    /// <summary>A tree that is to be archived, all its copies, and the one on this machine.</summary>
    private sealed record Due(KnownTree Tree, IReadOnlyList<KnownCopy> Copies, HeldCopy Own, KnownCopy Reported);
}
