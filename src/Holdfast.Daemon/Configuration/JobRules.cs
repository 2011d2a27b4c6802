using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>Turns what a job's configuration says into the rules the engine works by.</summary>
public static class JobRules
{
    /// <summary>Rules of a job that copies files, for a run that begins now: ages become times.</summary>
    public static MirrorRules Mirror(JobConfig job, DateTimeOffset now)
    {
        return new MirrorRules
        {
            IsCopy = job.Kind == JobKind.Copy,
            IsBackup = job.KindInfo.KeepsVersions,
            IsArchive = job.MovesFiles,
            Extraneous = job.Extraneous,
            Conflict = job.Conflict,
            // A file is only removed from the source if its content is known.
            Check = job.KindInfo.RemovesSource ? CheckRule.Strict : job.Check,
            Verify = job.Verify,
            Acl = job.Acl,
            MinSize = job.MinSize,
            MaxSize = job.MaxSize,
            ModifiedAfter = job.MaxAge is { } oldest ? FileTimes.Of(now - oldest) : null,
            ModifiedBefore = job.MinAge is { } youngest ? FileTimes.Of(now - youngest) : null,
            Now = FileTimes.Of(now),
        };
    }

    /// <summary>The limits of size and age of a job.</summary>
    internal static FileBounds Limits(JobConfig job) => new(job.MinSize, job.MaxSize, job.MinAge, job.MaxAge);

    /// <summary>Rules of a permissions job; names are looked up now.</summary>
    /// <exception cref="ConfigException">A name is not known here; the error names field and line.</exception>
    public static PermissionRules Permissions(HoldfastConfig config, JobConfig job, IAccounts accounts)
    {
        var all = Resolve(config, job.Owner, $"jobs.{job.Name}.owner", job.Place, accounts);
        return new PermissionRules
        {
            Uid = all.Uid,
            Gid = all.Gid,
            DirectoryMode = job.DirectoryMode,
            FileMode = job.FileMode,
            Acl = job.Acl,
            Parts = [.. job.Rules.Select((rule, index) =>
            {
                var owner = Resolve(config, rule.Owner, $"jobs.{job.Name}.rules.{index + 1}.owner", rule.Place, accounts);
                return new PermissionRule(rule.Path, new PermissionSettings { Uid = owner.Uid, Gid = owner.Gid, DirectoryMode = rule.DirectoryMode, FileMode = rule.FileMode });
            })],
        };
    }

    /// <summary>The part of all files that a verify job reads today.</summary>
    /// <returns>Into how many parts the files are divided, 0 to read none, and the number of today's part.</returns>
    public static (int Parts, int Part) ReadShare(JobConfig job, int turn)
    {
        if (job.ReadPercent is not { } percent || percent <= 0) return (0, 0);
        var parts = (int)Math.Ceiling(100 / percent);
        return (parts, turn % parts);
    }

    /// <summary>The number of a moment's day in the configured time zone.</summary>
    public static int DayOf(HoldfastConfig config, DateTimeOffset moment) =>
        TimeZoneInfo.ConvertTime(moment, config.TimeZone).Date.Subtract(DateTime.UnixEpoch).Days;

    private static ResolvedOwner Resolve(HoldfastConfig config, OwnerSpec? spec, string field, Origin place, IAccounts accounts)
    {
        if (spec is null) return new ResolvedOwner(null, null, null);
        var owner = OwnerResolver.Resolve(spec, accounts);
        return owner.Problem is null ? owner
            : throw new ConfigException([new ConfigError(config.OriginOf(field) ?? place, field, $"'{spec}'", "an existing user and group, or numeric ids", owner.Problem)]);
    }
}
