namespace Holdfast.Engine.Model;

/// <summary>Which versions of a file a backup keeps. A version is kept when any of the rules wants it; with no rule at all everything is kept.</summary>
public sealed record KeepRules
{
    /// <summary>The rules of a job without any: versions that were replaced less than 30 days ago, fewer of files that change all the time.</summary>
    public static KeepRules Default { get; } = new() { For = TimeSpan.FromDays(30), MayThin = true };

    /// <summary>The newest so many versions of each file that still stands, besides the one that stands; null for no such rule.</summary>
    public int? Last { get; init; }

    /// <summary>Every version that was replaced less long ago than this; null for no such rule.</summary>
    public TimeSpan? For { get; init; }

    /// <summary>Of each of the last so many hours, this one not counted, what stood at its end; null for no such rule.</summary>
    public int? Hourly { get; init; }

    /// <summary>Of each of the last so many days, this one not counted, what stood at its end; null for no such rule.</summary>
    public int? Daily { get; init; }

    /// <summary>The same of weeks, which end with Sunday.</summary>
    public int? Weekly { get; init; }

    /// <summary>The same of months.</summary>
    public int? Monthly { get; init; }

    /// <summary>The same of years.</summary>
    public int? Yearly { get; init; }

    /// <summary>How long a file that the source no longer has keeps its place; null for ever. Then it becomes a version, like one that was replaced.</summary>
    public TimeSpan? Deleted { get; init; }

    /// <summary>Whether versions of files that change all the time may be removed earlier. Only where the configuration has no rule about versions.</summary>
    public bool MayThin { get; init; }

    /// <summary>Whether any rule speaks about versions.</summary>
    public bool HasRules => Last is not null || For is not null || Hourly is not null || Daily is not null || Weekly is not null || Monthly is not null || Yearly is not null;

    /// <summary>Whether these rules certainly keep all that other rules keep.</summary>
    public bool Covers(KeepRules other)
    {
        if (Deleted is not null && !(Deleted >= other.Deleted)) return false;
        if (!HasRules || !other.HasRules) return !HasRules;
        return (other.MayThin || !MayThin) && (other.Last is null || Last >= other.Last)
            && (other.For is null || For >= other.For)
            && Has(Hourly, other.Hourly, 1 / 24.0) && Has(Daily, other.Daily, 1) && Has(Weekly, other.Weekly, 7)
            && Has(Monthly, other.Monthly, 31) && Has(Yearly, other.Yearly, 366);

        bool Has(int? own, int? wanted, double days) => wanted is null || own >= wanted || For?.TotalDays >= wanted * days;
    }

    /// <summary>Rules that keep each version which these or other rules keep.</summary>
    public KeepRules Union(KeepRules other) => other is not { HasRules: true } || !HasRules ? new() : new()
    {
        Last = new[] { Last, other.Last }.Max(),
        For = new[] { For, other.For }.Max(),
        Hourly = new[] { Hourly, other.Hourly }.Max(),
        Daily = new[] { Daily, other.Daily }.Max(),
        Weekly = new[] { Weekly, other.Weekly }.Max(),
        Monthly = new[] { Monthly, other.Monthly }.Max(),
        Yearly = new[] { Yearly, other.Yearly }.Max(),
    };
}

/// <summary>From when to when a version stood.</summary>
/// <param name="From">When it was put there, seconds since 1970-01-01 UTC; 0 when that is not known.</param>
/// <param name="Until">When it made way, in the same way.</param>
public readonly record struct VersionSpan(long From, long Until)
{
    // Kept as a difference, so that it is the clock's reading where nobody says otherwise.
    private readonly long _ahead;

    /// <summary>When it made way, as <see cref="SteadyTime.Seconds"/>: by this its age is told.</summary>
    public long Steady { get => Until + _ahead; init => _ahead = value - Until; }
}
