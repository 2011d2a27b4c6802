using System.Collections.Concurrent;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Restoring;

/// <summary>A place in a store that does not have its recorded content.</summary>
/// <param name="Finding">What is wrong.</param>
/// <param name="Hash">The content; null if its hash is not recorded.</param>
/// <param name="Copy">The record of a file in the store; null for a version.</param>
/// <param name="Version">The record of a version; null for a file in the store.</param>
internal sealed record Damage(Finding Finding, ContentHash? Hash, BaselineEntry? Copy, TrashedVersion? Version)
{
    /// <summary>Its path in the store, or in the trash.</summary>
    public TreePath Place => Version?.Place ?? Copy!.Path;
}

/// <summary>
/// The second half of a check, after the current files: checks versions and the catalog, names the snapshots that
/// damage affects, and repairs what no later run can copy again.
/// </summary>
internal sealed class KeptCheck(IStateDb state, CheckedRun check, SyncPair pair, RepairAccess access, TimeProvider time)
{
    private const int MaxDamages = 10_000;
    private const int MaxRuns = 10_000;
    private readonly IStore _store = check.Request.Destination;
    private readonly RecordedHashes _hashes = new(state, check.Request.Destination);

    /// <summary>Returns the findings of a check with those about everything else that the store keeps.</summary>
    /// <param name="findings">The findings about current files.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<IReadOnlyList<Finding>> RunAsync(IReadOnlyList<Finding> findings, CancellationToken cancellation)
    {
        if (_store.GetCapability<IRepository>() is { } repository)
        {
            var found = await CheckRepositoryAsync(repository, cancellation);
            // The check may have shown that this is over.
            var isBlocked = repository.FindObstacles().Any(one => one.Code == Finding.NotPruned);
            return [.. findings.Where(one => isBlocked || one.Code != Finding.NotPruned), .. found];
        }
        var (result, damages) = (new List<Finding>(), new List<Damage>());
        var busy = await FindBusyAsync([.. findings.Where(IsOfCopy).Select(one => one.Path)], cancellation);
        foreach (var finding in findings)
        {
            if ((IsOfCopy(finding) && busy.Contains(finding.Path)) || await WasMovedAsync(finding, cancellation))
                continue;
            if (await FindDamageAsync(finding, cancellation) is { } damage)
                damages.Add(damage);
            else
                result.Add(finding);
        }
        damages.AddRange(await CheckVersionsAsync(cancellation));
        var catalog = await new CatalogKeeper(state, time).FindDamageAsync(
            pair,
            _store,
            check.ReadsContent,
            cancellation
        );
        var needs = damages.Count == 0 ? null : await ContentNeeds.ReadAsync(state, pair, damages, cancellation);
        await using var repair = new ContentRepair(state, check, pair, damages, access, time);
        var reported = new List<Finding>();
        foreach (var damage in damages)
        {
            var finding = await needs!.NameSnapshotsAsync(damage, cancellation);
            if (await IsLeftToRunAsync(damage, cancellation))
                reported.Add(finding);
            else if (await repair.RepairAsync(damage, finding, cancellation) is { } ended)
                reported.Add(ended);
        }
        // A path has one finding of each code.
        reported = [.. reported.GroupBy(finding => (finding.Code, finding.Path)).Select(same => same.Aggregate(Join))];
        result.AddRange(reported);
        var unrepaired = reported.FindAll(one =>
            one.Subject is not null && (check.Writer.KindInfo.KeepsVersions || one.Code == Finding.Version)
        );
        if (await repair.WriteCatalogAsync(catalog, cancellation) is { } written)
            result.Add(written);
        if (await repair.SaveDamageAsync(unrepaired, cancellation) is { } unsaved)
            result.Add(unsaved);
        return result;
    }

    /// <summary>Whether a version is one that restores return. A damaged copy that was repaired is not.</summary>
    public static bool IsRestored(TrashedVersion version) => version.Was is { IsFile: true } && !version.WasDamaged;

    // The next backup saves again what the source still has. Other contents come from other destinations.
    private async Task<IEnumerable<Finding>> CheckRepositoryAsync(
        IRepository repository,
        CancellationToken cancellation
    )
    {
        var backup = new BackupCheck(state, _store, isRead: false);
        var (damaged, _, _) = await repository.CheckAsync(
            file => check.Reads(file, file),
            check.Request.Progress,
            cancellation
        );
        var copy = (await state.Versions.CopiesToAsync(_store.Facts.Uuid, cancellation)).FirstOrDefault(one =>
            one.Pair.Id == pair.Id
        );
        var files = damaged.Count == 0 || copy is null ? [] : await backup.RunAsync(copy, Scope.All, cancellation);
        List<Damage> lost = [.. backup.Damages.Where(one => one.Hash is not null)];
        await using var repair = new ContentRepair(state, check, pair, lost, access, time);
        var results = new Dictionary<Finding, Finding>();
        foreach (var damage in lost)
            results[damage.Finding] = await repair.RepairAsync(damage, damage.Finding, cancellation) ?? damage.Finding;
        await repair.PruneAsync(cancellation);
        var byRepair = files
            .Select(one => results.GetValueOrDefault(one, one))
            .ToLookup(one => one.Code == CheckFindings.Repaired);
        // A damaged snapshot is named by its run. It stays damaged whatever later runs save.
        var numbers = (
            damaged.Count == 0 ? [] : await state.Snapshots.ListAsync(pair, long.MaxValue, int.MaxValue, cancellation)
        ).ToLookup(one => one.Run, one => (one.Number, one.Number));
        var own = damaged.Select(one =>
            one.Subject is { } run ? one with { Subject = SavedDamage.SubjectOf(numbers[run]) } : one
        );
        return own.Concat(
                byRepair[false]
                    .GroupBy(file => file.Path)
                    .Select(same => same.Aggregate(Join) with { Code = CheckFindings.Version })
            )
            .Concat(byRepair[true].DistinctBy(file => file.Path));
    }

    private static Finding Join(Finding first, Finding next) =>
        first with
        {
            Message = $"{first.Message}. Also {next.Message}",
            Subject = first.Subject + next.Subject is { Length: > 0 } both ? both : null,
        };

    private static bool IsOfCopy(Finding finding) =>
        finding is { Severity: Severity.Error, Code: "content" or "differs" };

    // Those of some copies that runs beside the check have changed, or are changing. Their records follow later.
    private async Task<HashSet<TreePath>> FindBusyAsync(HashSet<TreePath> paths, CancellationToken cancellation)
    {
        var busy = new HashSet<TreePath>();
        foreach (var run in paths.Count == 0 ? [] : await state.Runs.ListAsync(pair.Job, MaxRuns, cancellation))
        {
            if (run.IsPlanOnly || run.Destination != _store.Facts.Name || run.Ended <= check.Request.Run.Started)
                continue;
            var done = state.Runs.OutcomesAsync(run.Id, cancellation).Where(one => one.Kind == OutcomeKind.Done);
            var pending = run.Ended is null
                ? state.Runs.PendingAsync(run.Id, cancellation)
                : AsyncEnumerable.Empty<Operation>();
            await foreach (var operation in pending.Concat(done.Select(one => one.Operation)).Where(one => one.Touches))
                busy.UnionWith(new[] { operation.Path, operation.From ?? operation.Path }.Where(paths.Contains));
        }
        return busy;
    }

    // A run beside the check has renamed or expired the copy that was missing.
    private async ValueTask<bool> WasMovedAsync(Finding finding, CancellationToken cancellation) =>
        finding is { Severity: Severity.Error, Code: "differs" }
        && !await state
            .Baselines.ReadAsync(pair, Scope.Of([new ScopeItem(finding.Path, false)]), cancellation)
            .AnyAsync(row => row.Path == finding.Path, cancellation);

    private async ValueTask<Damage?> FindDamageAsync(Finding finding, CancellationToken cancellation)
    {
        if (!IsOfCopy(finding))
            return null;
        if (await state.Baselines.FindFileAsync(pair, finding.Path, cancellation) is not { Hash: { } hash } row)
            return null;
        // Different content can also be that of the source alone.
        var isIntact = finding.Code == "content" && !row.IsDamaged && await HasAsync(_store, row, cancellation);
        return isIntact ? null : new Damage(finding, hash, row, null);
    }

    // The next run copies what the source still has. Users of a mirror may change its files.
    private async ValueTask<bool> IsLeftToRunAsync(Damage damage, CancellationToken cancellation)
    {
        if (damage.Copy is not { } row)
            return false;
        if (!check.Writer.KindInfo.KeepsVersions)
            return true;
        var source = check.Request.Source!;
        if (damage.Finding.Code == "content")
            return await HasAsync(source, row, cancellation);
        try
        {
            // A run takes a copy that was overwritten for a conflict. A repair moves it to the trash.
            if (
                check.Writer.Conflict != ConflictRule.Overwrite
                && await _store.StatAsync(row.Path, cancellation) is { IsFile: true, Size: > 0 } copy
                && (copy.Mtime != row.Destination.Mtime || copy.Size > row.Size)
            )
                return false;
            return await source.StatAsync(row.Path, cancellation) is { IsFile: true } file
                && file.Mtime == row.Source.Mtime;
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }

    private static async ValueTask<bool> HasAsync(IStore store, BaselineEntry row, CancellationToken cancellation)
    {
        try
        {
            await using var content = await ContentRepair.OpenFileAsync(store, row, cancellation);
            await CheckedReader.ReadToEndAsync(content, cancellation);
            return true;
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            return false;
        }
    }

    private async Task<IEnumerable<Damage>> CheckVersionsAsync(CancellationToken cancellation)
    {
        if (_store.GetCapability<IVersionStore>() is not { } reader)
            return [];
        var found = new ConcurrentBag<Damage>();
        var parallel = new ParallelOptions
        {
            MaxDegreeOfParallelism = _store.Facts.Server?.Parallel ?? Math.Clamp(Environment.ProcessorCount, 2, 8),
            CancellationToken = cancellation,
        };
        var versions = state
            .Versions.OfStoreAsync(_store.Facts.Uuid, cancellation)
            .Where(version => IsRestored(version) && IsOfPart(version));
        await Parallel.ForEachAsync(versions, parallel, async (version, token) =>
        {
            if (
                await FindProblemAsync(reader, version, token) is { } problem
                && found.Count < MaxDamages
                && await IsRecordedAsync(version, token)
            )
                found.Add(await DescribeAsync(_hashes, version, problem, token));
        });
        // A run beside the check removes a version before its record.
        return await found
            .OrderBy(damage => damage.Version!.Span.Until)
            .ToAsyncEnumerable()
            .Where((damage, token) => IsRecordedAsync(damage.Version!, token))
            .ToListAsync(cancellation);
    }

    /// <summary>Describes a version that cannot be read.</summary>
    public static async ValueTask<Damage> DescribeAsync(
        RecordedHashes hashes,
        TrashedVersion version,
        string problem,
        CancellationToken cancellation
    )
    {
        var message = $"the version that run {version.Run} kept cannot be restored: {problem}";
        var finding = new Finding(
            CheckFindings.Version,
            Severity.Error,
            version.Path,
            message,
            "'holdfast versions' shows other copies"
        );
        return new Damage(finding, await hashes.FindAsync(version, cancellation), null, version);
    }

    private bool IsOfPart(TrashedVersion version) =>
        _store.Facts.Division is null || check.Request.Filters.DecideFromRoot(version.Path, false).Included;

    // Making room for another store can remove a version meanwhile.
    private ValueTask<bool> IsRecordedAsync(TrashedVersion version, CancellationToken cancellation) =>
        state
            .Versions.OfStoreAsync(_store.Facts.Uuid, Scope.Of([new ScopeItem(version.Path, false)]), cancellation)
            .AnyAsync(other => other.Place == version.Place, cancellation);

    private async ValueTask<string?> FindProblemAsync(
        IVersionStore reader,
        TrashedVersion version,
        CancellationToken cancellation
    )
    {
        var isRead = check.Reads(version.Path, version.Place);
        try
        {
            check.Request.Progress.Current = version.Path;
            if (isRead && await _hashes.CheckAsync(version, cancellation) is not null)
                return null;
            await using var content = await reader.OpenKeptAsync(version.Place, cancellation);
            await content.CheckPartsAsync(cancellation);
            var (found, recorded) = (content.Entry.Size, version.Was!.Size);
            return found == recorded || content.Entry.IsSizeUnknown
                ? null
                : $"it has {found} bytes instead of {recorded}";
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            // An object in cold storage exists, although it cannot be opened.
            return e.Fault == StoreFault.NotFound ? "it is missing"
                : isRead || e.Fault != StoreFault.Denied ? e.Cause
                : null;
        }
    }
}
