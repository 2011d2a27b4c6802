using System.Globalization;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>What a run has done with copies of other nodes' data, or would do.</summary>
/// <param name="job">The job.</param>
/// <param name="share">The share that it archives.</param>
/// <param name="isPlan">Whether nothing is changed.</param>
internal sealed class ArchiveSummary(JobConfig job, string share, bool isPlan)
{
    private readonly List<(TreePath Path, string Text)> _steps = [];
    private readonly List<(TreePath Path, CopyObstacle Obstacle)> _obstacles = [];
    private (int Trees, long Bytes) _archived;
    private (int Trees, long Bytes) _removed;
    private (int Trees, long Bytes) _kept;
    private int _waiting;

    /// <summary>What a plan lists.</summary>
    public IReadOnlyList<(TreePath Path, string Text)> Steps => _steps;

    /// <summary>The copies that stay because something is wrong.</summary>
    public IReadOnlyList<(TreePath Path, CopyObstacle Obstacle)> Obstacles => _obstacles;

    /// <summary>Counts a copy that is archived.</summary>
    public void Archive(HeldCopy copy)
    {
        _archived = (_archived.Trees + 1, _archived.Bytes + copy.Bytes);
        _steps.Add((TreePath.From(copy.Directory), $"its machine is gone; it would be archived, {HumanFormat.Bytes(copy.Bytes)}"));
    }

    /// <summary>Counts the copies of a tree that are removed.</summary>
    public void Remove(HeldCopy own, IReadOnlyList<KnownCopy> copies)
    {
        _removed = (_removed.Trees + 1, _removed.Bytes + copies.Sum(copy => copy.Bytes));
        _steps.Add((TreePath.From(own.Directory), $"archived; it would be removed from {string.Join(", ", copies.Select(copy => copy.Holder?.ToString() ?? copy.Store))}"));
    }

    /// <summary>Counts the copies of a tree that stay because their stores have enough space.</summary>
    public void Keep(IReadOnlyList<KnownCopy> copies) => _kept = (_kept.Trees + 1, _kept.Bytes + copies.Sum(copy => copy.Bytes));

    /// <summary>Counts a tree that other destinations of the job do not have yet.</summary>
    public void Postpone() => _waiting++;

    /// <summary>Counts a copy that stays because something is wrong.</summary>
    public void Fail(HeldCopy copy, CopyObstacle obstacle)
    {
        _obstacles.Add((TreePath.From(copy.Directory), obstacle));
        _steps.Add((TreePath.From(copy.Directory), $"it would stay: {obstacle.Cause}"));
    }

    /// <summary>Adds it to a run. A share counts as one entry: its files are counted by the run that archives them.</summary>
    public RunRecord AddTo(RunRecord run) => run with
    {
        State = _obstacles.Count > 0 && run.State == RunState.Succeeded ? RunState.Partial : run.State,
        Tally = run.Tally with
        {
            Creates = run.Tally.Creates + _archived.Trees,
            Removes = run.Tally.Removes + _removed.Trees,
            Done = run.Tally.Done + (isPlan ? 0 : _archived.Trees + _removed.Trees),
            Failed = run.Tally.Failed + (isPlan ? 0 : _obstacles.Count),
        },
        Message = string.Join("; ", Describe().DefaultIfEmpty($"no machine with a copy of {share} here has been gone for {HumanFormat.Time(job.MinAge!.Value)}{Minimum}").Prepend(run.Message).OfType<string>()),
    };

    private string Minimum => job.MinAge < Patience.Gone(false) ? $", and at least {HumanFormat.Time(Patience.Gone(false))} ({HumanFormat.Time(Patience.Gone(true))} if ephemeral)" : "";

    private IEnumerable<string> Describe()
    {
        if (_archived.Trees > 0) yield return $"{(isPlan ? "would archive" : "archived")} {Shares(_archived.Trees)} of machines that are gone, {HumanFormat.Bytes(_archived.Bytes)}";
        if (_removed.Trees > 0) yield return $"{(isPlan ? "would remove" : "removing")} the copies of {Shares(_removed.Trees, "archived ")}, which frees {HumanFormat.Bytes(_removed.Bytes)}";
        if (_kept.Trees > 0) yield return $"the copies of {Shares(_kept.Trees, "archived ")}, {HumanFormat.Bytes(_kept.Bytes)}, can be removed when a store is {Limit}";
        if (_waiting > 0) yield return $"the copies of {Shares(_waiting)} stay until all of {string.Join(", ", job.To)} have the archive";
        if (_obstacles is [var first, ..]) yield return $"the copies of {Shares(_obstacles.Count)} stay, such as {first.Path}: {first.Obstacle.Cause}";
    }

    private string Limit => job.OptionsOf<ArchiveOptions>().TargetFull is { } percent ? string.Create(CultureInfo.InvariantCulture, $"over {percent:0.##} % full") : "fuller than its 'target-full'";

    private static string Shares(int count, string adjective = "") => HumanFormat.Of(count, $"{adjective}share");
}
