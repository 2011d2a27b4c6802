using System.Globalization;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Tells from the catalog of a store which jobs wrote to it, so that another machine can continue them.</summary>
/// <param name="state">The records that were read from the catalog.</param>
/// <param name="store">The store.</param>
internal sealed class BackupContents(IStateDb state, StoreFacts store)
{
    private const int Latest = 30;
    private const int MaxSnapshots = 500;

    /// <summary>Folders of this machine. One that has most files of a source counts as its new place.</summary>
    public IReadOnlyList<string> Folders { get; init; } = [];

    /// <summary>The jobs, the latest first. Those in parts need their cluster, and archives would empty the source.</summary>
    public async Task<List<FoundJob>> ListJobsAsync(CancellationToken cancellation)
    {
        var jobs = new List<FoundJob>();
        foreach (var copy in await state.Versions.CopiesToAsync(store.Uuid, cancellation))
        {
            if (copy.Kind is "backup" or "mirror" or "copy" && copy.IsOfJob && SharePart.ShareOf(copy.Pair.Job) is null)
                jobs.Add(await DescribeAsync(copy, cancellation));
        }
        return jobs;
    }

    /// <summary>The names of those among some jobs whose files are in the folders, as after a restore.</summary>
    public async Task<List<string>> ListRestoredAsync(List<FoundJob> jobs, CancellationToken cancellation)
    {
        var names = new List<string>();
        foreach (var copy in await state.Versions.CopiesToAsync(store.Uuid, cancellation))
        {
            if (
                jobs.Find(one => one.Name == copy.Pair.Job) is { } job
                && await new MovedSources(state, copy).AreInAsync(job.Sources, Folders, cancellation)
            )
                names.Add(job.Name);
        }
        return names;
    }

    /// <summary>The snapshots that people choose from: the latest, those around mass changes, and one of each day.</summary>
    public async Task<List<StoredSnapshot>> ListSnapshotsAsync(CancellationToken cancellation)
    {
        var (chosen, newer) = (new List<StoredSnapshot>(), new Dictionary<long, (StoredSnapshot Next, int Count)>());
        await foreach (var one in await new SnapshotNames(state, store.Name).ListAsync(cancellation))
        {
            var (next, count) = newer.GetValueOrDefault(one.Copy.Pair.Id, (one, 0));
            var isWanted =
                count < Latest
                || (one.MassChange(GuardRules.Default) ?? next.MassChange(GuardRules.Default)) is not null
                || one.Snapshot.Time.Date != next.Snapshot.Time.Date;
            if (isWanted && count < MaxSnapshots)
                chosen.Add(one);
            newer[one.Copy.Pair.Id] = (one, isWanted ? count + 1 : count);
        }
        return chosen;
    }

    private async Task<FoundJob> DescribeAsync(RecordedCopy copy, CancellationToken cancellation)
    {
        var top = await state
            .Baselines.ReadAsync(copy.Pair, Scope.Of([new ScopeItem(TreePath.Root, false)]), cancellation)
            .FirstOrDefaultAsync(cancellation);
        var (names, places) = (SourceList.StoresOf(copy.Source), SourceList.StoresOf(top?.Extra?.Names?.Location));
        var keep = copy.Kind == "backup" ? (await state.Catalogs.FindAsync(copy.Pair, cancellation))?.Keep : null;
        var isList = SourceList.Is(copy.Source);
        var carried = new CarriedSettings(top?.Extra?.Names?.Settings ?? []);
        var sources = names.Select(
            (name, at) =>
                new FoundSource
                {
                    Name = name,
                    Path = places.Count == names.Count && places[at].StartsWith('/') ? places[at] : null,
                    Settings = [.. carried.OfSource(name)],
                }
        );
        return new FoundJob
        {
            Name = copy.Pair.Job,
            Kind = copy.Kind,
            IsList = isList,
            Sources = await new MovedSources(state, copy).FindAsync([.. sources], Folders, cancellation),
            Settings =
            [
                .. SettingsOf(keep, WithoutInnerSources(top?.Extra, names), isList ? names : []),
                .. carried.OfJob(copy.Kind, isOnServer: store.Kind != "local"),
            ],
            Schedule = [.. carried.Schedule],
        };
    }

    // The rule that leaves out a source inside of another one follows from the list, which may be another one now.
    private static Selection WithoutInnerSources(ExtraMetadata? top, IReadOnlyList<string> names)
    {
        var selection = top?.Selection ?? Selection.All;
        var places = SourceList
            .StoresOf(top?.Names?.Location)
            .Select(place => top?.Names?.Targets.GetValueOrDefault(place) ?? place)
            .ToList();
        var derived =
            from outer in names.Zip(places)
            from inner in places
            let inside = OverlapValidator.Below(inner, outer.Second)
            where inside is not null
            select FilterRule.OfContent($"/{outer.First}/{inside!.Value.Utf8}", "").Text;
        return selection with
        {
            Filters = new FilterSet([.. selection.Filters.Rules.Where(rule => !derived.Contains(rule.Text))]),
        };
    }

    private static IEnumerable<string> SettingsOf(KeepRules? keep, Selection selection, IReadOnlyList<string> listed)
    {
        // Of several sources, each has its caches and ignore files among its own settings.
        var rules = selection
            .Filters.Rules.Where(rule => listed.Count == 0 || rule.File is null or { Syntax: RuleSyntax.Rsync })
            // The configuration puts these before the rules of a list.
            .SkipWhile(rule => listed.Any(source => rule.Text == $"+ /{source}/"))
            .Select(rule => YamlText.Quoted(rule.Text))
            .Distinct();
        var kept = Fields(
            ("last", keep?.Last),
            ("days", keep is { MayThin: false, For: { } time } ? (long)Math.Ceiling(time.TotalDays) : null),
            ("hourly", keep?.Hourly),
            ("daily", keep?.Daily),
            ("weekly", keep?.Weekly),
            ("monthly", keep?.Monthly),
            ("yearly", keep?.Yearly),
            ("deleted", keep?.Deleted)
        );
        return Fields(
            ("keep", string.Join(", ", kept) is { Length: > 0 } group ? $"{{ {group} }}" : null),
            ("filters", string.Join(", ", rules) is { Length: > 0 } list ? $"[{list}]" : null),
            ("min-size", selection.Limits.MinSize),
            ("max-size", selection.Limits.MaxSize),
            ("min-age", selection.Limits.MinAge),
            ("max-age", selection.Limits.MaxAge)
        );
    }

    private static IEnumerable<string> Fields(params (string Name, object? Value)[] fields) =>
        from field in fields
        where field.Value is not null
        let value = field.Value is TimeSpan time ? DurationShape.Text(time) : field.Value
        select string.Create(CultureInfo.InvariantCulture, $"{field.Name}: {value}");
}
