using System.Globalization;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Environments;

/// <summary>Tells when directories of users who are gone are removed, from the records of the last checks.</summary>
internal sealed class RemovalReader(HoldfastConfig config, IStateDb state, TimeProvider time)
{
    private const int MaxFindings = 10_000;

    /// <summary>The removals, by store and path of the directory.</summary>
    public async Task<IReadOnlyDictionary<(string Store, string Path), DirectoryRemovalRow>> ReadAsync(CancellationToken cancellation)
    {
        var rows = new Dictionary<(string Store, string Path), DirectoryRemovalRow>();
        foreach (var job in config.Jobs.Where(job => job.Kind == JobKind.Orphans))
        {
            var countdowns = await state.Orphans.ListAsync(job.Name, cancellation);
            if (countdowns.Count == 0) continue;
            var now = await state.Runs.TimeAsync(time.GetUtcNow(), cancellation);
            var rules = job.OptionsOf<OrphansOptions>().Rules;
            foreach (var (_, finding, _) in await state.Findings.OpenAsync(job.Name, MaxFindings, cancellation))
            {
                if (finding.Code is not (OrphanFindings.Orphaned or OrphanFindings.Due) || !countdowns.TryGetValue(finding.Path, out var countdown)) continue;
                var day = now.MomentOf(countdown.Counted).AddDays(OrphanPlanner.DaysLeft(rules, countdown));
                rows.TryAdd((job.Store!, StorePathText.Of(finding.Path)), new DirectoryRemovalRow
                {
                    Job = job.Name,
                    // The next run removes what could have gone earlier.
                    Day = TimeZoneInfo.ConvertTime(day < now.Clock ? now.Clock : day, config.TimeZone).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
                    Automatic = rules.IsAutomatic,
                    Reason = finding.Cause ?? finding.Message,
                });
            }
        }
        return rows;
    }
}
