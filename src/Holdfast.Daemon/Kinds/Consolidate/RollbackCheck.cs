using System.Globalization;
using Holdfast.Adapters.Merging;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.Merging;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Registry;

namespace Holdfast.Daemon.Kinds.Consolidate;

/// <summary>
/// Finds out whether this machine was rolled back, as from a snapshot of its disk. Its state and its merged databases
/// then agree, but holders have states of them from a time in which, by that state, no daemon ran.
/// All these times are of this machine's clock.
/// </summary>
internal sealed class RollbackCheck
{
    // File times lag behind the clock.
    private static readonly TimeSpan Coarse = TimeSpan.FromSeconds(1);

    // A power cut can take the last writes of the registry.
    private static readonly TimeSpan Unflushed = TimeSpan.FromMinutes(1);

    // For so long after the start, holders that are away are asked again.
    private static readonly TimeSpan Patience = TimeSpan.FromHours(1);
    private readonly TimeProvider _time;
    private readonly string _tree;
    private readonly DateTime _started;
    private readonly DateTime _lastRan;
    private readonly Dictionary<string, DateTime[]> _written;
    private bool _isDone;

    private RollbackCheck(string tree, DateTime lastRan, string directory, JobConfig job, TimeProvider time)
    {
        (_tree, _lastRan, _time, _started) = (tree, lastRan, time, time.GetUtcNow().UtcDateTime - Coarse);
        var files = new DirectoryInfo(directory).EnumerateFiles("*", new EnumerationOptions());
        _written = files
            .Where(file => MergeRecord.RuleOf(job).Into.Matches(file.Name))
            .ToDictionary(file => file.Name, file => TimesOf(file.FullName), StringComparer.Ordinal);
    }

    /// <summary>The last time of which this machine knows, in nanoseconds since 1970.</summary>
    public long LastRan => (_lastRan - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    /// <summary>Notes the times of the files, before this process writes or serves one.</summary>
    /// <returns>Null if the job has no merged databases with copies.</returns>
    public static RollbackCheck? Begin(HoldfastConfig config, JobConfig job, TimeProvider time)
    {
        var registry = Path.Combine(config.StateDirectory, Registry.FileName);
        return
            job.Kind == JobKind.Consolidate
            && File.Exists(registry)
            && MergeRecord.Exists(config, job)
            && SharedData.MergedTreeOf(config, job) is { } tree
            && SharedData.MergedStoreOf(config, job) is { Path: { } directory }
            && Directory.Exists(directory)
            ? new RollbackCheck(tree, TimesOf(registry).Max(), directory, job, time)
            : null;
    }

    /// <summary>Names the merged databases of which a holder has a state that this machine has lost.</summary>
    /// <exception cref="Engine.Cluster.RegistryException">The registry does not answer.</exception>
    public async Task<List<MergeReport>> RunAsync(IAbsentCopies cluster, CancellationToken cancellation)
    {
        if (_isDone || _written.Count == 0)
            return [];
        var (lost, isAway) = (new List<(string Name, string Holder, DateTime Written)>(), false);
        var scope = Scope.Of(_written.Keys.Select(name => new ScopeItem(TreePath.From(name), false)));
        foreach (var holder in await cluster.FindHoldersAsync(_tree, cancellation))
        {
            try
            {
                await using var states = await holder.OpenStates(cancellation);
                if (states is null)
                    continue;
                lost.AddRange(
                    from state in await states
                        .ListAsync(new(scope, FilterSet.Empty), cancellation)
                        .ToListAsync(cancellation)
                    let name = state.Path.Parent.ToString()
                    let written = DateTime.UnixEpoch.AddTicks(state.Mtime / TimeSpan.NanosecondsPerTick)
                    where IsLost(name, written)
                    select (name, holder.Name, written)
                );
            }
            catch (StoreException)
            {
                isAway |= holder.IsKnown;
            }
        }
        _isDone = lost.Count > 0 || !isAway || _time.GetUtcNow().UtcDateTime - _started > Patience;
        return
        [
            .. from same in lost.GroupBy(one => one.Name, StringComparer.Ordinal)
            let last = same.MaxBy(one => one.Written)
            select new MergeReport
            {
                Merged = last.Name,
                Notice = string.Create(
                    CultureInfo.InvariantCulture,
                    $"was rolled back with this machine, and lacks the edits after {_lastRan:yyyy-MM-dd HH:mm:ss} UTC; {last.Holder} has a version from {last.Written:yyyy-MM-dd HH:mm:ss} UTC"
                ),
            },
        ];
    }

    // The state that the files had at the start may have been copied since.
    private bool IsLost(string name, DateTime written) =>
        written > _lastRan
        && written < _started
        && _written.TryGetValue(name, out var own)
        && !own.Contains(written)
        && (written > own.Max() || written > _lastRan + Unflushed);

    private static DateTime[] TimesOf(string database) =>
        [.. ((string[])["", "-wal", "-journal"]).Select(suffix => File.GetLastWriteTimeUtc(database + suffix))];
}
