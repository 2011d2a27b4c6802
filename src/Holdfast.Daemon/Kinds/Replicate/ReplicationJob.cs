using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Legacy.Hosts;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Kinds.Replicate;

/// <summary>Checks whether all files have the copies that a replication job asks for. Copying itself never stops, and needs no runs.</summary>
/// <param name="state">Takes runs and findings.</param>
/// <param name="reader">Knows the cluster.</param>
/// <param name="config">The configuration.</param>
/// <param name="time">The clock.</param>
internal sealed class ReplicationJob(IStateDb state, ClusterReader reader, HoldfastConfig config, TimeProvider time) : IJobKind
{
    private const string Lost = "data-lost";

    // Rented machines vanish every day, and the list would grow for ever.
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(1);
    private static readonly TimeSpan LongestRestart = TimeSpan.FromMinutes(15);

    public UnknownCopies? UnknownCopies { get; init; }

    /// <inheritdoc/>
    public async Task<RunRecord> RunAsync(JobRun run, CancellationToken cancellation)
    {
        await run.BeginAsync(cancellation);
        return await CheckAsync(run.Job, run.Record, cancellation);
    }

    private async Task<RunRecord> CheckAsync(JobConfig job, RunRecord run, CancellationToken cancellation)
    {
        ClusterRow cluster;
        try { cluster = await reader.ReadAsync(cancellation); }
        catch (RegistryException e) { return run with { State = RunState.Failed, Message = e.Message, MayPass = true }; }
        if (cluster.Node is null) return run with { State = RunState.Failed, Message = "this machine belongs to no cluster; create one with 'holdfast cluster init', or join one with 'holdfast cluster join'" };
        // The job is in its configuration for the time when it is promoted.
        if (!cluster.Coordinator && cluster.Nodes.Any(node => node.Name == cluster.Node && node.Role == "coordinator")) return run with { State = RunState.Succeeded, Message = $"{cluster.Node} is on standby; the first coordinator checks this" };
        if (!cluster.Coordinator) return run with { State = RunState.Failed, Message = $"{cluster.Node} is no coordinator; move the job to the configuration of one" };
        var trees = cluster.Trees.Where(tree => tree.Job == job.Name).ToArray();
        var endangered = trees.Where(tree => tree.State is "at_risk" or "lost").ToArray();
        var (stores, deletions) = await reader.ReadChecksAsync(cancellation);
        var known = (await state.Findings.OpenAsync(job.Name, int.MaxValue, cancellation)).Where(one => one.Finding.Code == FullStores.Code).Select(one => one.Finding.Path).ToHashSet();
        var findings = endangered.Select(Describe).Concat(FullStores.Find([.. stores.Where(store => job.To.Contains(store.Store.Name, StringComparer.Ordinal))], known))
            .Concat(deletions.Where(tree => tree.Rule == job.Name).Select(Describe)).Concat(FindHostProblems(job, cluster)).Concat(FindSilent(trees, cluster))
            .Concat(IsFirst(job) ? FindNotReplicated(cluster).Concat(FindSilentCoordinators(cluster)) : [])
            .Concat(trees.Where(tree => tree is { State: "safe" or "vanished", CopiedUntil: not null } && time.GetUtcNow() - tree.Vanished < Remembered).Select(DescribeVanished))
            .Concat(UnknownCopies is null ? [] : await UnknownCopies.FindAsync(job, cluster, cancellation));
        await state.Findings.ReplaceAsync(job.Name, run.Destination, Scope.All, [.. findings.Select(finding => finding with { Store = run.Destination })], time.GetUtcNow(), cancellation);
        // What is lost does not come back. Once somebody has taken note of it, the job has nothing left to do about it.
        var noted = (await state.Findings.ListAsync(FindingFilter.Open with { Job = job.Name }, int.MaxValue, cancellation))
            .Where(one => one.Finding.Code == Lost && !one.IsActive(time.GetUtcNow())).Select(one => one.Finding.Path).ToHashSet();
        endangered = [.. endangered.Where(tree => tree.State != "lost" || !noted.Contains(PathOf(tree)))];
        var tally = new Tally { Entries = trees.Length, Checks = trees.Length, Done = trees.Length - endangered.Length, Failed = endangered.Length };
        if (cluster.Problem is { } problem) return run with { State = RunState.Partial, Tally = tally, Message = problem };
        if (endangered.Length == 0) return run with { State = RunState.Succeeded, Tally = tally, Message = DescribeCopying(trees) };
        var (files, bytes) = (endangered.Sum(tree => tree.FilesAtRisk), endangered.Sum(tree => tree.BytesAtRisk));
        return run with { State = RunState.Partial, Tally = tally, Message = $"{(files == 0 ? "an unknown number of files" : $"{HumanFormat.Of(files, "file")} ({HumanFormat.Bytes(bytes)})")} in {HumanFormat.Of(endangered.Length, "share")} have too few copies" };
    }

    // They are at risk only after some time, but must not pass for safe until then.
    private static string? DescribeCopying(IEnumerable<ClusterTreeRow> trees) =>
        trees.Count(tree => tree.State == "copying") is > 0 and var count
            ? $"not safe yet: {HumanFormat.Of(count, "share")} still being copied; see: holdfast cluster nodes"
            : null;

    // Its copies have all that it last reported. Only the daemon may have stopped, while files go on changing.
    private IEnumerable<Finding> FindSilent(IEnumerable<ClusterTreeRow> trees, ClusterRow cluster) =>
        from tree in trees
        where tree is { State: "safe", Ephemeral: false }
        join node in cluster.Nodes on tree.Node equals node.Name
        where node.State == "silent" && time.GetUtcNow() - node.Seen > LongestRestart
        select new Finding("node-silent", Severity.Warning, PathOf(tree),
            string.Create(CultureInfo.InvariantCulture, $"{node.Name} has not reported since {node.Seen!.Value.ToUniversalTime():yyyy-MM-dd HH:mm} UTC; later changes of {tree.Share} have no copies"),
            $"start Holdfast on {node.Name}; if that machine is gone for good, acknowledge this");

    // Only the rules of replication pass from one coordinator to the next.
    private static IEnumerable<Finding> FindSilentCoordinators(ClusterRow cluster) =>
        from node in cluster.Nodes
        where node is { Role: "coordinator", State: "silent" } && node.Name != cluster.Node
        select new Finding("coordinator-silent", Severity.Warning, TreePath.From(node.Name), $"the coordinator {node.Name} does not report; jobs that merge, distribute or archive there do not run",
            $"start Holdfast there. If it is gone for good, add those jobs here, and run: holdfast cluster revoke {node.Name}");

    // A share that is distributed has its copies on the receivers.
    private IEnumerable<Finding> FindNotReplicated(ClusterRow cluster) =>
        from tree in cluster.Trees
        where tree is { State: "not_replicated", Ephemeral: true }
            && !config.Jobs.Any(job => job.Kind == JobKind.Distribute && job.From == HostTree.WholeShareOf(tree.Share))
        select new Finding("not-replicated", Severity.Warning, PathOf(tree), $"no job copies {tree.Share} of {tree.Node}, which is lost when that machine vanishes",
            "correct the name of the share there, add it to 'shares' of a job, or acknowledge this");

    // One job reports what concerns the whole cluster.
    private bool IsFirst(JobConfig job) => config.Jobs.FirstOrDefault(other => other.Kind == JobKind.Replicate)?.Name == job.Name;

    private IEnumerable<Finding> FindHostProblems(JobConfig job, ClusterRow cluster)
    {
        if (config.Cluster.HostsFile is not { } file || !IsFirst(job)) return [];
        var (hosts, problems) = HostInventory.Load(file, new SystemPathResolver(), config.IsPrivileged);
        return DescribeHostProblems(file, problems).Concat(FindNotShared(hosts ?? [], cluster));
    }

    /// <summary>What is wrong with the hosts' file: one finding for each host. Its name has no line number, because it is the same finding when lines were added above.</summary>
    internal static IEnumerable<Finding> DescribeHostProblems(string file, IReadOnlyList<ConfigError> problems) =>
        problems.GroupBy(problem => problem.Subject, StringComparer.Ordinal).Select(subject => new Finding(
            "hosts-file", subject.All(problem => problem.IsHarmless) ? Severity.Info : Severity.Warning, TreePath.From(subject.Key is null ? Path.GetFileName(file) : $"{Path.GetFileName(file)}/{ClusterHost.Legal(subject.Key)}"),
            string.Join("; ", subject.OrderBy(problem => problem.IsHarmless).Select(Describe)), $"correct {file}; it is read again when it changes"));

    private static string Describe(ConfigError problem)
    {
        var text = problem.Message ?? $"found {problem.Found}, expected {problem.Expected}";
        return problem.NamesLines ? text : string.Create(CultureInfo.InvariantCulture, $"line {problem.Place.Line}: {text}");
    }

    // Before it ran Holdfast, its directories were read over SSH.
    private IEnumerable<Finding> FindNotShared(IReadOnlyList<InventoryHost> hosts, ClusterRow cluster)
    {
        var replicated = config.Jobs.Where(other => other.Kind == JobKind.Replicate).SelectMany(other => other.OptionsOf<ReplicateOptions>().Shares).ToHashSet(StringComparer.Ordinal);
        foreach (var host in hosts)
        {
            if (cluster.Nodes.FirstOrDefault(node => node.Seen is not null && host.Runs(node.Name, node.Addresses)) is not { } node) continue;
            var shared = cluster.Trees.Where(tree => tree.Node == node.Name).Select(tree => SharePart.ShareOf(tree.Share) ?? tree.Share).ToHashSet(StringComparer.Ordinal);
            foreach (var store in host.Stores)
            {
                var share = HostTree.ShareOf(store.Share!);
                if (!replicated.Contains(share) || shared.Contains(share)) continue;
                yield return new Finding("not-shared", Severity.Warning, TreePath.From($"{node.Name}/{share}"), $"{node.Name} runs Holdfast, but does not share {share}: {store.Sftp!.Path} has no copies",
                    $"on {node.Name}, add a store with 'share: {share}', or remove the directory from {config.Cluster.HostsFile}");
            }
        }
    }

    private static Finding Describe(DeletedTree tree)
    {
        var (files, bytes, left) = tree.Deleted;
        return new Finding("files-deleted", Severity.Warning, TreePath.From($"{tree.Node}/{tree.Share}"),
            $"{(left == 0 ? $"all {HumanFormat.Of(files, "file")}" : $"{HumanFormat.Count(files)} of {HumanFormat.Of(files + left, "file")}")} ({HumanFormat.Bytes(bytes)}) of {tree.Share} on {tree.Node} were deleted; the copies still have them",
            "restore them from a copy (see: holdfast cluster nodes), or acknowledge this if it was intended");
    }

    private static TreePath PathOf(ClusterTreeRow tree) => TreePath.From($"{tree.Node}/{tree.Share}");

    private static Finding DescribeVanished(ClusterTreeRow tree)
    {
        var copied = tree.CopiedUntil!.Value;
        string[] missing = [.. tree.Files.Where(file => file.Copies == 0).Select(file => file.Path)];
        var text = string.Create(CultureInfo.InvariantCulture, $"the machine with {tree.Share} of {tree.Node} has vanished; its copies have all changes until {copied.ToUniversalTime():yyyy-MM-dd HH:mm:ss} UTC")
            // The length of the gap is unknown: it may have written more after its last report.
            + (missing.Length > 0 ? $", and may lack later ones in {SetRules.Examples(missing)}" : "");
        return new Finding("machine-vanished", Severity.Info, PathOf(tree), text, null);
    }

    private static Finding Describe(ClusterTreeRow tree)
    {
        var isLost = tree.State == "lost";
        var names = tree.Files.Count == 0 ? "" : $": {string.Join(", ", tree.Files.Take(5).Select(file => file.Path))}{(tree.FilesAtRisk > 5 ? ", …" : "")}";
        var files = tree.Unknown && tree.FilesAtRisk == 0 ? "an unknown number of files" : $"{(tree.Unknown ? "at least " : "")}{HumanFormat.Of(tree.FilesAtRisk, "file")} ({HumanFormat.Bytes(tree.BytesAtRisk)})";
        var since = tree.Since is { } moment ? string.Create(CultureInfo.InvariantCulture, $" since {moment.ToUniversalTime():yyyy-MM-dd HH:mm} UTC") : "";
        var message = isLost
            ? $"{tree.Node} has vanished; {files} of {tree.Share} have fewer than {HumanFormat.Of(tree.Copies, "copy", "copies")} of the last version{names}"
            : $"{files} of {tree.Share} on {tree.Node} have fewer than {HumanFormat.Of(tree.Copies, "copy", "copies")}{since}{names}{(tree.Reason is { } reason ? $"; {reason}" : "")}";
        return new Finding(isLost ? Lost : "data-at-risk", isLost ? Severity.Error : Severity.Warning, PathOf(tree), message,
            isLost ? $"if the machine comes back, its files are copied then. If the remaining copies are no longer needed, remove them: holdfast cluster forget {tree.Node} {tree.Share}" : "see: holdfast cluster nodes");
    }
}
