using Holdfast.Adapters;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Builds the engine's request for a configured job.</summary>
/// <param name="config">The configuration.</param>
/// <param name="accounts">Users and groups by name.</param>
/// <param name="time">The clock.</param>
/// <param name="installation">This installation, as recorded in the stores it writes to; null to record nothing.</param>
public sealed class JobRequests(HoldfastConfig config, IAccounts accounts, TimeProvider time, Installation? installation = null)
{
    /// <summary>This installation; null to record nothing in stores.</summary>
    internal Installation? Installation => installation;

    /// <summary>The names of the stores that a job changes or checks, or of its platform; each gets a run of its own.</summary>
    public static IReadOnlyList<string> DestinationsOf(JobConfig job)
    {
        ArgumentNullException.ThrowIfNull(job);
        if ((job.Store ?? job.Options?.Target) is { } one) return [one];
        if (job.KindInfo.Effect == JobEffect.MergesDatabases && job.To.Count == 0) return [job.From!];
        return job.KindInfo.Effect is JobEffect.ReplicatesShares or JobEffect.DistributesSets ? [.. job.To.Take(1)] : job.To;
    }

    /// <summary>The store a job reads for one of its destinations; null for a job on one store.</summary>
    internal string? FindSource(JobConfig job, string destination) =>
        (job.KindInfo.ChecksAnotherJob ? FindWriter(job, destination) ?? job : job).From;

    /// <summary>Whether the data of a job is on this machine. A share can be on other nodes only.</summary>
    internal bool HasSource(JobConfig job) => !job.KindInfo.RemovesSource || config.FindStore(job.From!) is not null;

    /// <summary>Creates a verify job for the files that another job copied.</summary>
    /// <param name="writer">The job that copied the files.</param>
    /// <param name="read">Whether all content is read, instead of comparing metadata with the records.</param>
    public static JobConfig CheckOf(JobConfig writer, bool read)
    {
        ArgumentNullException.ThrowIfNull(writer);
        return new JobConfig
        {
            Name = CheckFindings.KeyOf(writer.Name),
            Kind = JobKind.Verify,
            From = writer.From,
            To = writer.To,
            Filters = writer.Filters,
            Mounts = writer.Mounts,
            ReadPercent = read ? 100 : null,
            Place = writer.Place,
        };
    }

    /// <summary>Builds the request for one job and one destination.</summary>
    /// <param name="job">The job.</param>
    /// <param name="run">Its run.</param>
    /// <param name="source">The store that is read; null for a job on one store.</param>
    /// <param name="destination">The store that is changed or checked.</param>
    /// <param name="before">What was recorded of both stores before they were opened.</param>
    /// <param name="scope">The part of the stores that is scanned.</param>
    /// <param name="known">See <see cref="PlannerInput.Known"/>; null for none.</param>
    /// <param name="selects">Which files are copied; null for all that the job includes.</param>
    /// <param name="turn">See <see cref="PlannerInput.Turn"/>.</param>
    /// <exception cref="JobException">The job cannot run as configured.</exception>
    public RunRequest Build(JobConfig job, RunRecord run, IStore? source, IStore destination, StoresBefore before, Scope scope, IReadOnlyList<Finding>? known = null, Func<TreePath, bool>? selects = null, int? turn = null)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(destination);
        var create = job.KindInfo.CreatePlanner ?? throw new JobException($"job '{job.Name}' cannot be planned: {job.KindInfo.NotPlannable}");
        var writer = job.KindInfo.ChecksAnotherJob ? WriterOf(job, destination.Facts.Name) : null;
        var request = new RunRequest
        {
            Run = run,
            Source = source,
            Destination = destination,
            Before = before,
            Planner = create(new PlannerInput(config, job, accounts, time.GetUtcNow(), source?.Facts.Fidelity, destination.Facts.Fidelity, known ?? [])
            {
                Writer = writer,
                Selects = selects,
                Turn = turn,
                ComparesAdopted = source?.Facts.Server is null && (job.KindInfo.KeepsVersions || !destination.Facts.IsRemote),
                Protecting = job.KindInfo.KeepsVersions && source is not null ? ProtectingOf(source, destination) : null,
            }),
            Scope = scope,
            Filters = SelfBackupArchives.LeaveOut(config, (writer ?? job).Filters, run.Source, run.Destination),
            Reserved = SelfBackupArchives.Reserved(config, job.Filters, run.Source, run.Destination),
            Limits = JobRules.Limits(job),
            Guards = job.Guards with { TrashPercent = TrashPercentOf(job, destination.Facts.Name) },
            Acl = job.Acl,
            Verify = job.Verify,
            // A compressed file has another hash than its content.
            Fingerprint = job.KindInfo.RemovesSource || destination.GetCapability<IArchivingStore>() is null ? null : StoreCatalog.Fingerprint,
            Batch = job.Batch,
            IsReadOnly = job.IsReadOnly,
            StoreNames = [.. config.Stores.Select(store => store.Name)],
            MayStream = job.KindInfo.Effect == JobEffect.SetsPermissions,
        };
        if (job.CopiesFiles)
        {
            return request with
            {
                Scope = scope.WithParents(),
                Installation = installation,
                Writers = config.Jobs.Any(own => own.Name == job.Name)
                    ? [.. config.Jobs.Where(other => other.To.Contains(run.Destination)).Select(other => other.Name)]
                    : null,
                DetectsRenames = true,
                HasCatalog = true,
                Settings = CarriedSettings.Of(config, job, run.Started),
                KeepsVersions = job.KindInfo.KeepsVersions,
                MissesTrusted = job.KindInfo.KeepsVersions && source?.Facts.Server is null && !HostAbilities.SeesTrustedAttributes,
                ExpiresDeleted = job.KindInfo.KeepsVersions && job.Keep.Deleted is not null,
                Keep = job.RecordsRules ? RetentionPlan.RulesToRecord(config, job, run.Destination) : null,
                EmptiesSource = job.KindInfo.RemovesSource,
                MayStream = job.Conflict == ConflictRule.Keep,
            };
        }
        return writer is null ? request : request with { BaselineJob = writer.Name, FindingsJob = CheckFindings.KeyOf(writer.Name), IncludesSettled = true, HasCatalog = true };
    }

    private static IEnumerable<(TreePath Top, string Place)> PlacesOf(IStore source)
    {
        var (name, location) = (source.Facts.Name, source.Facts.Location);
        return SourceList.Is(name)
            ? SourceList.StoresOf(name).Select(TreePath.From).Zip(SourceList.StoresOf(location))
            : [(TreePath.Root, location)];
    }

    private static ILookup<TreePath, Entry>? ProtectingOf(IStore source, IStore destination)
    {
        var machine = destination.GetCapability<IAccountStore>();
        if (machine is null && !destination.Facts.ListsOwners) return null;
        // On a server, no directory above the copy is relied on.
        var aboveCopy = machine is null ? [] : Above(destination, destination.Facts.Location);
        return PlacesOf(source).SelectMany(one => AccessLimit.Protecting(Above(source, one.Place), aboveCopy), (one, directory) => (one.Top, directory))
            .ToLookup(one => one.Top, one => one.directory);

        static IReadOnlyList<Entry> Above(IStore store, string place) => [.. store.DirectoriesAbove(place).Select(one => AccessLimit.DirectoryWith(one.Access))];
    }

    // Versions of a backup have no limit of size.
    private double? TrashPercentOf(JobConfig job, string destination) =>
        config.FindStore(destination) is { } store && !Retention.Governs(config, destination) ? HoldfastConfig.TrashOf(job, store).MaxPercent : null;

    /// <summary>Number of parts in which a job does its work for a destination: those that the destination has since its first run, or as configured. A check has those of the job that copied the files.</summary>
    public int PartsOf(JobConfig job, StoreFacts destination)
    {
        ArgumentNullException.ThrowIfNull(job);
        ArgumentNullException.ThrowIfNull(destination);
        var writer = job is { KindInfo: { ChecksAnotherJob: true, CreatePlanner: not null } } ? WriterOf(job, destination.Name) : job;
        return writer.KindInfo.MayHaveParts && destination.Division is { } division && division.Job == writer.Name ? division.Parts : writer.Parts;
    }

    /// <summary>The job that copied the files which a verify job checks, and whose records it uses.</summary>
    /// <exception cref="JobException">There is no such job.</exception>
    public JobConfig WriterOf(JobConfig verify, string destination)
    {
        ArgumentNullException.ThrowIfNull(verify);
        var writer = FindWriter(verify, destination)
            ?? throw new JobException($"job '{verify.Name}': no other job copies {(verify.From is { } from ? $"from {from} " : "")}to {destination}, so there are no records to compare with");
        return verify.Part is { } part ? writer.OfPart(part.Number) : writer;
    }

    /// <summary>The other stores to which jobs copy the source of a job.</summary>
    internal IReadOnlyList<string> OtherDestinations(JobConfig writer, string destination) =>
        [.. config.Jobs.Where(job => job.CopiesFiles && job.From == writer.From).SelectMany(job => job.To).Except([destination])];

    /// <summary>The configured job that copied the files which a verify job checks; null if there is none.</summary>
    internal JobConfig? FindWriter(JobConfig verify, string destination) => WritersOf(verify, destination).FirstOrDefault();

    /// <summary>All such jobs. Only a repository has several.</summary>
    internal IEnumerable<JobConfig> WritersOf(JobConfig verify, string destination) =>
        config.Jobs.Where(j => j.CopiesFiles && (verify.From is null || j.From == verify.From) && j.To.Contains(destination));
}
