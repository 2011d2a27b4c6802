using System.Globalization;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>
/// Finds out what is left if somebody uses the key of this account to delete or overwrite everything. Only versions of the test object are deleted for that. See
/// docs/stores/ransomware.md.
/// </summary>
/// <param name="service">The server.</param>
/// <param name="keys">The keys of the store.</param>
/// <param name="probe">Key of the test object, or the prefix of several. They have been written and deleted.</param>
internal sealed class S3Protection(S3Service service, ObjectKeys keys, string probe)
{
    private const string Code = "protection";
    private const int MaxVersions = 1000;
    private const string UseOtherKey = "use a key that may not delete versions (s3:DeleteObjectVersion); docs/stores/ransomware.md describes it";

    /// <summary>Examines the bucket and the key.</summary>
    /// <param name="hasVersions">Whether versioning is on; null when it is unknown.</param>
    /// <param name="locked">The object lock; null when it is unknown.</param>
    /// <param name="cancellation">Cancels the requests.</param>
    public async Task<IReadOnlyList<Finding>> ExamineAsync(bool? hasVersions, BucketLock? locked, CancellationToken cancellation)
    {
        var rules = (await service.RulesAsync(cancellation))?.Where(rule => rule.Concerns(keys.Prefix)).ToList();
        var findings = new List<Finding>();
        if (rules?.Find(rule => rule.DeletesCurrent) is { } harmful) findings.Add(Deletes(harmful));
        if (hasVersions == false)
        {
            findings.Add(Open("versioning is off, so whoever has this key can delete or overwrite all files for good", "enable versioning; docs/stores/ransomware.md describes it"));
            return findings;
        }
        try { findings.Add(await ExamineVersionsAsync(locked ?? BucketLock.None, rules, cancellation)); }
        catch (StoreException e) { findings.Add(Open($"it could not be tested whether this key may delete old versions: {e.Cause}", null)); }
        return findings;
    }

    private async Task<Finding> ExamineVersionsAsync(BucketLock locked, IReadOnlyList<LifecycleRule>? rules, CancellationToken cancellation)
    {
        // Records of deletions are never locked, so only the permission decides. The object is already deleted, and stays so without this second record.
        if (await service.MarkDeletedAsync(probe, cancellation) is not { } deletion) return Open("it is unknown whether the bucket keeps old versions", null);
        if (!await service.DeleteVersionAsync(probe, deletion, false, cancellation)) return Protected(rules);
        var isLockIgnored = await RemoveProbeAsync(locked, cancellation);
        if (!locked.LocksNew) return Open("whoever has this key can delete all files for good, because it may delete old versions", UseOtherKey);
        var cause = isLockIgnored ? "this key may ignore the lock of the bucket (s3:BypassGovernanceRetention): whoever has it can delete all files for good"
            : $"this key may delete old versions, and the lock of the bucket ends {locked.Period} after a file was written: whoever has it can delete all older files for good";
        return new Finding(Code, Severity.Warning, TreePath.Root, cause, UseOtherKey);
    }

    /// <summary>Removes all versions of the test objects, as far as the lock allows it.</summary>
    /// <returns>Whether the lock could be ignored.</returns>
    public async Task<bool> RemoveProbeAsync(BucketLock locked, CancellationToken cancellation)
    {
        var isLockIgnored = false;
        var versions = (await service.VersionsAsync(new VersionRequest(probe, "", "", MaxVersions), cancellation)).Versions;
        foreach (var version in versions.Where(version => !version.IsDeleted))
        {
            if (await service.DeleteVersionAsync(version.Object.Key, version.Id, false, cancellation)) continue;
            // Without the records of its deletion, a version that remains would be an object again.
            if (locked.Mode != "GOVERNANCE" || !await service.DeleteVersionAsync(version.Object.Key, version.Id, true, cancellation)) return isLockIgnored;
            isLockIgnored = true;
        }
        foreach (var version in versions.Where(version => version.IsDeleted)) await service.DeleteVersionAsync(version.Object.Key, version.Id, false, cancellation);
        return isLockIgnored;
    }

    private static Finding Protected(IReadOnlyList<LifecycleRule>? rules)
    {
        var days = rules?.Where(rule => rule.DeletesOldAfter > 0).Select(rule => rule.DeletesOldAfter).DefaultIfEmpty().Min() ?? 0;
        var until = days > 0 ? string.Create(CultureInfo.InvariantCulture, $"for {days} days, after which a lifecycle rule deletes old versions")
            : rules is null ? "until a lifecycle rule deletes old versions" : "permanently: no lifecycle rule deletes old versions, and all of them are paid for";
        return new Finding(Code, Severity.Info, TreePath.Root, $"this key cannot delete old versions: what somebody deletes or overwrites with it can be restored with --at, {until}");
    }

    private static Finding Deletes(LifecycleRule rule)
    {
        var what = rule.Prefix.Length > 0 ? $"everything below '{rule.Prefix}'" : "all objects";
        if (rule.HasSizes) what += " of certain sizes";
        var when = rule.DeletesOn.Length > 0 ? $"from {rule.DeletesOn} on"
            : string.Create(CultureInfo.InvariantCulture, $"{rule.DeletesAfter} days after it was written");
        var message = $"a lifecycle rule deletes {what} {when}, also files that are still needed";
        return new("lifecycle", Severity.Warning, TreePath.Root, message, "let the rule delete only noncurrent versions");
    }

    private static Finding Open(string cause, string? advice) => new(Code, Severity.Info, TreePath.Root, cause, advice);
}
