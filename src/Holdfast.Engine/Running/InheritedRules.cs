using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Records the rules under which versions are kept. Rules that were read from a catalog stay on record while the
/// configured ones keep less: a configuration that was written anew may lack them by mistake.
/// </summary>
internal static class InheritedRules
{
    /// <summary>Records the rules of a run, unless they keep less than inherited ones.</summary>
    /// <returns>The finding if they do.</returns>
    public static async Task<Finding?> CheckAsync(
        IStateDb state,
        RunRequest request,
        SyncPair? pair,
        CancellationToken cancellation
    )
    {
        if (pair is null || request.Keep is not { } rules)
            return null;
        if (await state.Catalogs.FindAsync(pair, cancellation) is not { } known)
            return null;
        var (earlier, at) = (known.Keep, known.InheritedAt);
        // A new job deletes the versions of the other jobs of its store too, but not the files that their sources lost.
        if (earlier is null && await state.Catalogs.FindInheritedAsync(pair.DestinationUuid, cancellation) is { } other)
            (earlier, at) = (other.Keep! with { Deleted = rules.Deleted }, other.InheritedAt);
        if (at is null || rules.Covers(earlier!))
            (earlier, at) = (rules, null);
        if (earlier != known.Keep || at != known.InheritedAt)
            await state.Catalogs.SetRulesAsync(pair, earlier!, at, cancellation);
        return at is null
            ? null
            : new Finding(
                "keep-reduced",
                Severity.Warning,
                TreePath.Root,
                $"the earlier versions were kept with {Describe(earlier!)}; the configuration keeps less, "
                    + $"{Describe(rules)}, so none of them is deleted",
                "configure the earlier rules, or to apply the new ones, "
                    + $"run: holdfast pin {request.Destination.Facts.Name} inherited --remove"
            );
    }

    private static string Describe(KeepRules rules)
    {
        (string Name, double? Value, string Unit)[] all =
        [
            ("last", rules.Last, ""),
            ("days", rules.For?.TotalDays, ""),
            ("hourly", rules.Hourly, ""),
            ("daily", rules.Daily, ""),
            ("weekly", rules.Weekly, ""),
            ("monthly", rules.Monthly, ""),
            ("yearly", rules.Yearly, ""),
            ("deleted", rules.Deleted?.TotalDays, "d"),
        ];
        var set = all.Where(one => one.Value is not null)
            .Select(one => FormattableString.Invariant($"{one.Name}: {one.Value:0.##}{one.Unit}"));
        return rules.HasRules
            ? $"keep: {{ {string.Join(", ", set)} }}{(rules.MayThin ? " (the default, with thinning)" : "")}"
            : "no limit";
    }
}
