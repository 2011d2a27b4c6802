using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>A copy of another node's tree, or the archive of one.</summary>
/// <param name="Job">The job that wrote it.</param>
/// <param name="Place">Where it is.</param>
internal sealed record NestedCopy(string Job, NestedStore Place)
{
    /// <summary>The directory that names its node and share.</summary>
    public string Tree =>
        Place.Directory.StartsWith($"{CopyArchives.Root}/", StringComparison.Ordinal)
            ? Place.Directory[(CopyArchives.Root.Length + 1)..]
            : Place.Directory;
}

/// <summary>
/// Verifies the copies of other nodes' trees that this node holds, and their archives. The trees may be gone, so each
/// is compared with its records alone.
/// </summary>
internal sealed class CopyChecks(
    HoldfastConfig config,
    IStateDb state,
    StoreOpener stores,
    CreateRunner create,
    TimeProvider time
)
{
    private const string Records = "records";

    /// <summary>Told the name of each place whose check did not succeed.</summary>
    public Action<string>? Failed { get; init; }

    /// <summary>All copies and archives in configured stores.</summary>
    /// <exception cref="JobException">A list cannot be read.</exception>
    public IReadOnlyList<NestedCopy> List() =>
        [
            .. CopyRuns
                .ReadCopies(config)
                .Where(copy => copy.Drop is null && config.FindStore(copy.Store) is not null)
                .Select(copy => new NestedCopy(copy.Rule, copy.Place)),
            .. new CopyArchives(config).Read().Select(archive => new NestedCopy(archive.Job, archive.Place)),
        ];

    /// <summary>Verifies one of them.</summary>
    /// <param name="copy">The copy or archive.</param>
    /// <param name="readPercent">The share of its content that is read; null for none.</param>
    /// <param name="trigger">What started the check.</param>
    /// <param name="begun">Called when the run starts; optional.</param>
    /// <param name="cancellation">Cancels the run.</param>
    /// <returns>The run; null if nothing was copied yet.</returns>
    public Task<RunRecord?> VerifyAsync(
        NestedCopy copy,
        double? readPercent,
        RunTrigger trigger,
        RunBegun? begun,
        CancellationToken cancellation
    )
    {
        var check = new JobConfig
        {
            Name = CheckFindings.KeyOf(copy.Job),
            Kind = JobKind.Verify,
            ReadPercent = readPercent,
        };
        return RunAsync(copy, check, trigger, begun, cancellation);
    }

    /// <summary>
    /// Checks those in the store of a verify job or a restore drill, and adds their results to its run.
    /// </summary>
    /// <param name="check">The run.</param>
    /// <param name="own">Checks what a job of this machine copied to the store.</param>
    /// <param name="cancellation">Cancels the checks.</param>
    public async Task<RunRecord> AddToAsync(JobRun check, Func<Task<RunRecord>> own, CancellationToken cancellation)
    {
        var (job, requests) = (check.Job, check.Services.Requests);
        var isWhole = job is { Store: not null, Part: null } && check.Order is { IsPlanOnly: false, Approved: null };
        var copies = isWhole ? List().Where(copy => copy.Place.Store == job.Store).ToList() : [];
        if (copies.Count == 0)
            return await own();
        var hasOwn = requests.FindWriter(job, job.Store!) is { } writer && requests.HasSource(writer);
        var run = hasOwn ? await own() : check.Record with { State = RunState.Succeeded };
        await check.BeginNestedAsync(cancellation);
        var damaged = new List<string>();
        foreach (var copy in copies)
        {
            var drill = new JobConfig
            {
                Name = job.Name,
                Kind = job.Kind,
                Options = job.Options,
            };
            var ended =
                job.Kind == JobKind.Verify
                    ? await VerifyAsync(copy, job.ReadPercent, run.Trigger, null, cancellation)
                    : await RunAsync(copy, drill, run.Trigger, null, cancellation);
            cancellation.ThrowIfCancellationRequested();
            if (ended is null)
                continue;
            var findings = await new CheckFindings(state).OpenAsync(copy.Job, copy.Place.Name, cancellation);
            if (ended.State != RunState.Succeeded || findings.Any(open => open.Finding.Severity > Severity.Info))
                damaged.Add(copy.Place.Name);
        }
        var message =
            damaged.Count == 0
                ? $"{HumanFormat.Of(copies.Count, "copy", "copies")} of other nodes verified"
                : $"damaged or unreadable: {string.Join(", ", damaged)}; see: holdfast findings";
        return run.WithNote(message) with
        {
            State = damaged.Count > 0 && run.State == RunState.Succeeded ? RunState.Partial : run.State,
            Ended = null,
        };
    }

    private async Task<RunRecord?> RunAsync(
        NestedCopy copy,
        JobConfig check,
        RunTrigger trigger,
        RunBegun? begun,
        CancellationToken cancellation
    )
    {
        // Other copies and archives of the same tree can repair it.
        var places = List()
            .Where(other => other.Tree == copy.Tree)
            .Select(other => other.Place)
            .Append(copy.Place)
            .DistinctBy(place => place.Name)
            .ToList();
        // The source of an archive is expected to lack its files.
        var writer = new JobConfig
        {
            Name = copy.Job,
            Kind = JobKind.Archive,
            From = Records,
            To = [.. places.Select(place => place.Name)],
            Options = new ArchiveOptions(),
        };
        var source = new StoreConfig { Name = Records, Kind = StoreConfig.MemoryKind };
        var own = config with { Stores = [source, .. places.Select(place => place.ConfigIn(config))], Jobs = [writer] };
        var opener = stores.For(own);
        if (!await MayHaveRecordsAsync(opener, copy, cancellation))
            return null;
        var run = (
            await create(own, opener, null)
                .RunAsync(
                    check with
                    {
                        Store = copy.Place.Name,
                    },
                    trigger,
                    Scope.All,
                    planOnly: false,
                    begun,
                    cancellation
                )
        )[0];
        if (run.State != RunState.Succeeded)
            Failed?.Invoke(copy.Place.Name);
        return run;
    }

    // After the state was lost, only the catalog has them.
    private async Task<bool> MayHaveRecordsAsync(StoreOpener opener, NestedCopy copy, CancellationToken cancellation)
    {
        try
        {
            await using var store = await opener.OpenAsync(copy.Place.Name, null, writable: false, cancellation);
            if (await state.Baselines.FindPairAsync(copy.Job, store.Facts.Uuid, cancellation) is not null)
                return true;
            await new CatalogKeeper(state, time).ReadAllAsync(store, cancellation);
            return await state.Baselines.FindPairAsync(copy.Job, store.Facts.Uuid, cancellation) is not null
                || (await state.Stores.ListAsync(cancellation)).Any(known => known.Name == copy.Place.Name);
        }
        catch (StoreException)
        {
            // The run reports it.
            return true;
        }
    }
}
