using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Checks permissions jobs: that they set something, that accounts exist, that every rule can apply, and that no two jobs undo each other's changes.</summary>
internal sealed class PermissionValidator(SettingsMap settings, HoldfastConfig config, List<ConfigError> errors, List<ConfigError> warnings)
{
    private static readonly string[] Owned = ["owner", "directories", "files"];

    /// <summary>Reports everything that does not fit together.</summary>
    /// <param name="accounts">Users and groups of this machine; null to accept every name.</param>
    public void Check(IAccounts? accounts)
    {
        var jobs = config.Jobs.Where(job => job.KindInfo.Effect == JobEffect.SetsPermissions).ToArray();
        foreach (var job in jobs)
        {
            var at = $"jobs.{job.Name}.";
            if (job.Rules.Count == 0 && !settings.IsBroken(at + "rules") && settings.Names(at + "rules").Count == 0) IsSetting(at, job.Place, "at least one of owner, directories, files, rules");
            Settings(job.Owner, job.DirectoryMode, at, accounts);
            Rules(job, at + "rules.", accounts);
            CopiedFrom(job, at);
        }
        for (var i = 0; i < jobs.Length; i++)
        {
            foreach (var other in jobs.Take(i)) Contradiction(jobs[i], other);
        }
    }

    private void IsSetting(string at, Origin place, string expected)
    {
        if (!Owned.Any(key => settings.Find(at + key) is not null || settings.IsBroken(at + key))) errors.Add(new ConfigError(place, at.TrimEnd('.'), "nothing to set", expected));
    }

    private void Settings(OwnerSpec? owner, ModeRule? directories, string at, IAccounts? accounts)
    {
        if (directories is { BlocksDirectories: true } mode)
            warnings.Add(new ConfigError(settings.Find(at + "directories")!.Origin, at + "directories", $"'{mode}', with which directories can be listed but not entered", "x for everyone who has r", "775 instead of 664, or a+rX instead of a+r"));
        if (accounts is not null && owner is not null && OwnerResolver.Resolve(owner, accounts) is { Problem: { } problem })
            errors.Add(new ConfigError(settings.Find(at + "owner")!.Origin, at + "owner", $"'{owner}'", "an existing user and group, or numeric ids", problem));
    }

    private void Rules(JobConfig job, string at, IAccounts? accounts)
    {
        foreach (var (index, section) in settings.Names(at.TrimEnd('.')).Index())
        {
            var here = $"{at}{section.Name}.";
            if (settings.Value<PathPattern>(here + "path") is not { } path) continue;
            IsSetting(here, section.Origin, "at least one of owner, directories, files; to leave files unchanged, exclude them with filters");
            Settings(settings.Value<OwnerSpec>(here + "owner"), settings.Value<ModeRule>(here + "directories"), here, accounts);
            var earlier = job.Rules.TakeWhile(rule => rule.Place != section.Origin).FirstOrDefault(rule => rule.Path.Contains(path));
            if (index > 0 && earlier is not null)
                warnings.Add(new ConfigError(settings.Find(here + "path")!.Origin, here + "path", $"'{path}', which the earlier rule for '{earlier.Path}' covers", "the first match applies, so the rule has no effect", "put the more specific rule first", earlier.Place));
        }
    }

    private void CopiedFrom(JobConfig job, string at)
    {
        foreach (var other in config.Jobs.Where(other => other.CopiesFiles && other.To.Contains(job.Store ?? "")))
        {
            var found = $"permissions on '{job.Store}', where job '{other.Name}' sets the owners and modes of '{other.From}'";
            var advice = $"use 'store: {other.From}': job '{other.Name}' copies owners and modes from there";
            warnings.Add(new ConfigError(job.Place, at.TrimEnd('.'), found, "permissions on the store that is read", advice, other.Place));
        }
    }

    // With filters, both may be about different files.
    private void Contradiction(JobConfig job, JobConfig other)
    {
        if (job.Store is null || job.Store != other.Store || job.Filters.Rules.Count > 0 || other.Filters.Rules.Count > 0) return;
        if (!Differs(job.Owner?.ToString(), other.Owner?.ToString()) && !Differs(job.DirectoryMode?.Text, other.DirectoryMode?.Text) && !Differs(job.FileMode?.Text, other.FileMode?.Text)) return;
        var found = string.Create(CultureInfo.InvariantCulture, $"other owners or modes in '{job.Store}' than job '{other.Name}' sets");
        warnings.Add(new ConfigError(job.Place, $"jobs.{job.Name}", found, "one job for each store", "use one job with 'rules' for parts of the store", other.Place));
    }

    private static bool Differs(string? one, string? other) => one is not null && other is not null && one != other;
}
