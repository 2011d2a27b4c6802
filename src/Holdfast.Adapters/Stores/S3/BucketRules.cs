using System.Globalization;
using System.Xml.Linq;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>The object lock of a bucket, as its owner has configured it.</summary>
/// <param name="IsEnabled">Whether objects can be locked.</param>
/// <param name="Mode"><c>COMPLIANCE</c>, or <c>GOVERNANCE</c> with exceptions for some accounts; empty if new objects are not locked by default.</param>
/// <param name="Days">For how many days new objects are locked by default.</param>
/// <param name="Period">The same in words.</param>
internal sealed record BucketLock(bool IsEnabled, string Mode, long Days, string Period)
{
    private const int DaysOfYear = 365;

    /// <summary>No object lock.</summary>
    public static BucketLock None { get; } = new(false, "", 0, "");

    /// <summary>Whether new objects are locked.</summary>
    public bool LocksNew => Mode.Length > 0;

    /// <summary>Reads an answer.</summary>
    public static BucketLock Read(XElement answer)
    {
        if (answer.ChildText("ObjectLockEnabled") != "Enabled") return None;
        if (answer.Child("Rule")?.Child("DefaultRetention") is not { } rule || rule.ChildText("Mode") is not { Length: > 0 } mode) return None with { IsEnabled = true };
        var (years, days) = (rule.Number("Years"), rule.Number("Days"));
        return years > 0 ? new BucketLock(true, mode, years * DaysOfYear, Counted(years, "year")) : new BucketLock(true, mode, days, Counted(days, "day"));
    }

    private static string Counted(long number, string unit) => string.Create(CultureInfo.InvariantCulture, $"{number} {unit}{(number == 1 ? "" : "s")}");
}

/// <summary>A lifecycle rule of a bucket.</summary>
/// <param name="Prefix">What the keys begin with to which it applies; empty for all.</param>
/// <param name="HasTags">Whether it applies only to objects with certain tags.</param>
/// <param name="DeletesAfter">Days after which it deletes objects; 0 for never.</param>
/// <param name="DeletesOldAfter">Days after which it deletes versions that were replaced or deleted; 0 for never.</param>
/// <param name="Classes">Storage classes to which it moves objects.</param>
internal sealed record LifecycleRule(string Prefix, bool HasTags, long DeletesAfter, long DeletesOldAfter, IReadOnlyList<string> Classes)
{
    /// <summary>The day from which on it deletes objects, whatever their age; empty for none.</summary>
    public string DeletesOn { get; init; } = "";

    /// <summary>Whether it applies only to objects of certain sizes.</summary>
    public bool HasSizes { get; init; }

    /// <summary>Whether it deletes current objects that have no tags.</summary>
    public bool DeletesCurrent => !HasTags && (DeletesAfter > 0 || DeletesOn.Length > 0);

    /// <summary>Reads the enabled rules in an answer.</summary>
    public static IReadOnlyList<LifecycleRule> Read(XElement answer) => [.. answer.All("Rule").Where(rule => rule.ChildText("Status") == "Enabled").Select(Of)];

    /// <summary>Whether it applies to objects with a prefix.</summary>
    public bool Concerns(string prefix) => prefix.StartsWith(Prefix, StringComparison.Ordinal) || Prefix.StartsWith(prefix, StringComparison.Ordinal);

    private static LifecycleRule Of(XElement rule)
    {
        var filter = rule.Child("Filter");
        var conditions = filter?.Child("And") ?? filter;
        var prefix = conditions?.ChildText("Prefix") is { Length: > 0 } own ? own : rule.ChildText("Prefix");
        return new LifecycleRule(prefix, conditions?.Child("Tag")?.ChildText("Key") is { Length: > 0 }, rule.Child("Expiration")?.Number("Days") ?? 0,
            rule.Child("NoncurrentVersionExpiration")?.Number("NoncurrentDays") ?? 0, [.. rule.All("Transition").Select(transition => transition.ChildText("StorageClass"))])
        {
            DeletesOn = rule.Child("Expiration")?.ChildText("Date").Split('T')[0] ?? "",
            HasSizes = conditions?.Number("ObjectSizeGreaterThan") > 0 || conditions?.Number("ObjectSizeLessThan") > 0,
        };
    }
}
