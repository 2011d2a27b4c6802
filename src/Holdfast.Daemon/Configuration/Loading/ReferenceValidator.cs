using Holdfast.Adapters.Stores.GoogleDrive;
using Holdfast.Adapters.Stores.S3;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Checks what one part of a configuration says of another: names, circles, words that exclude each other.</summary>
internal sealed class ReferenceValidator(SettingsMap settings, HoldfastConfig config, List<ConfigError> errors, List<ConfigError> warnings)
{
    /// <summary>Reports settings that contradict each other.</summary>
    public void Check(ConfigSources sources)
    {
        foreach (var store in config.Stores)
        {
            if (store.S3 is { } s3) Bucket(s3, $"stores.{store.Name}.", store.Place);
            if (store.Drive is { } drive) Drive(drive, store, $"stores.{store.Name}.");
            if (store.Rest is not null) Rest(store, $"stores.{store.Name}.");
            if (store.S3 is null) Uncounted(store, $"stores.{store.Name}.prices.");
            if (store.Encrypt is null) Unencrypted($"stores.{store.Name}.encrypt.");
            Share(store, $"stores.{store.Name}.");
            Repository(store, $"stores.{store.Name}.");
            if (store.Dumps is not null) Dumped(store, $"stores.{store.Name}.");
        }
        foreach (var job in config.Jobs)
        {
            var at = $"jobs.{job.Name}.";
            // Shares and stores of other nodes are not in this configuration.
            var isOfCluster = job.KindInfo.Effect == JobEffect.DistributesSets;
            var isShare = (job.KindInfo.Effect == JobEffect.MergesDatabases || job.KindInfo.RemovesSource) && SharedData.IsShare(config, job.From ?? "");
            var check = new SectionCheck(at, job.Place, settings, config, errors, warnings) { From = job.From };
            if (!isOfCluster && !isShare && job.From is not null) check.Known("stores", "from");
            check.Known("stores", "store");
            // Stores that hold copies are on any nodes of the cluster.
            if (job.KindInfo.Effect != JobEffect.ReplicatesShares && !isOfCluster) check.Known("stores", "to");
            check.Known("jobs", "after");
            if (SourceList.Is(job.From) && (job.Kind is not (JobKind.Backup or JobKind.Mirror or JobKind.Copy or JobKind.Verify) || job.Parts > 1))
                check.Error("from", "a list", "one store", "lists are for backup, mirror, copy and verify jobs without 'parts'");
            Destinations(job, at);
            Schedule(job, at, sources);
            if (job.MinSize > job.MaxSize) check.Contradiction("min-size", "max-size");
            if (job.MinAge > job.MaxAge) check.Contradiction("min-age", "max-age");
            Whole(job, at);
            Dumps(job, check);
            Repositories(job, check);
            Snapshots(job, check);
            if (job.Parts > 1) Divided(job, at);
            job.KindInfo.Validate?.Invoke(job, check);
        }
        if (settings.Find("datasets.store") is { } datasets)
            new SectionCheck("datasets.", datasets.Origin, settings, config, errors, warnings).Known("stores", "store");
        else if (config.Datasets.IsAnonymous && !settings.IsBroken("datasets.store"))
            errors.Add(new ConfigError(settings.Find("datasets.anonymous")!.Origin, "datasets.store", "nothing", "the store that holds the datasets"));
        Circles();
    }

    // Dumps are of one moment by themselves.
    private void Snapshots(JobConfig job, SectionCheck check)
    {
        var other = job.Sources.Select(config.FindStore)
            .FirstOrDefault(store => store is { Dumps: null } and not { Kind: StoreConfig.LocalKind, Encrypt: null });
        if (job.SourceSnapshot == SourceSnapshotRule.Required && other is not null)
            check.Error("source-snapshot", $"'required' with the source '{other.Name}'", "'auto'", "only unencrypted local stores have snapshots");
    }

    private void Dumped(StoreConfig store, string at)
    {
        var check = new SectionCheck(at, store.Place, settings, config, errors, warnings);
        if (store.Encrypt is not null)
            check.Error("encrypt", $"a store of kind {store.Kind}", "a destination", "encrypt the store that gets the dumps");
        if (settings.Items(at + "command").Select(item => (string)item.Value).FirstOrDefault() is { } program and not ['/', ..])
            check.Error("command", $"'{program}'", "the full path of a program, then its arguments");
    }

    private void Dumps(JobConfig job, SectionCheck check)
    {
        foreach (var field in job.Kind is JobKind.Backup or JobKind.Verify ? ["to", "store"] : new[] { "from", "to", "store" })
        {
            foreach (var (name, place) in check.NamesOf(field))
            {
                if (config.FindStore(name) is not { Dumps: not null } store) continue;
                const string Advice = "such a store can only be the source of a job of kind backup";
                check.Error(field, $"'{name}', a store of kind {store.Kind}", "a store of files", Advice, store.Place, place);
            }
        }
    }

    private void Repository(StoreConfig store, string at)
    {
        var check = new SectionCheck(at, store.Place, settings, config, errors, warnings);
        if (settings.IsBroken(at + "format") || store.Dumps is not null || store is { Rest: not null, Repository: null }) return;
        if (store.Repository is null)
        {
            foreach (var word in ((string[])["password", "snapshot-host"]).Where(word => settings.Find(at + word) is not null))
                check.Error(word, $"'{word}' in a store of plain files", "'format: restic' beside it", "add that, or remove it");
            return;
        }
        if (store.Repository.Password is null && !settings.IsBroken(at + "password"))
            check.Error("password", "nothing", "the location of the password, such as file:/etc/holdfast/backup.password");
        foreach (var word in ((string[])["encrypt.key", "share", "receive"]).Where(word => settings.Find(at + word) is not null))
            check.Error(word, $"'{word}' with 'format: restic'", "one of the two", "a repository is always encrypted, and only holds backups");
    }

    private void Repositories(JobConfig job, SectionCheck check)
    {
        string[] fields = job.Kind is JobKind.Verify or JobKind.RestoreDrill ? ["from"]
            : job.Kind == JobKind.Backup || job.KindInfo.RemovesSource ? ["from", "store"] : ["from", "to", "store"];
        foreach (var field in fields)
        {
            foreach (var (name, place) in check.NamesOf(field))
            {
                if (config.FindStore(name) is not { Repository: not null } store) continue;
                const string Advice = "a repository can only be the destination of backup and archive jobs";
                check.Error(field, $"'{name}', which has 'format: restic'", "a store of plain files", Advice, store.Place, place);
            }
        }
        if (job.Parts > 1 && job.To.FirstOrDefault(name => config.FindStore(name)?.Repository is not null) is { } whole)
            check.Error("parts", $"parts for '{whole}', which has 'format: restic'", "a store of plain files", "remove 'parts'");
    }

    private void Bucket(S3StoreOptions s3, string at, Origin place)
    {
        if (s3 is { Region: null, Endpoint: null, Provider: not (null or "aws") } && !settings.IsBroken(at + "region") && !settings.IsBroken(at + "endpoint"))
            errors.Add(new ConfigError(place, at + "region", "nothing", "a region such as eu-west-1, or an endpoint"));
        if ((s3.AccessKey is null) != (s3.SecretKey is null) && !settings.IsBroken(at + "access-key") && !settings.IsBroken(at + "secret-key"))
        {
            const string Advice = "set both, or neither to use the credentials of the AWS tools";
            errors.Add(new ConfigError(place, at + (s3.AccessKey is null ? "access-key" : "secret-key"), "nothing", "access-key and secret-key together", Advice));
        }
        Credentials(s3, at);
        Endpoint(s3.Endpoint, at, mayHavePath: true);
    }

    private void Credentials(S3StoreOptions s3, string at)
    {
        string[] set = [.. new[] { s3.AccessKey is null ? "" : "access-key", s3.Profile is null ? "" : "profile", s3.IsAnonymous ? "anonymous" : "" }.Where(name => name.Length > 0)];
        if (set.Length < 2) return;
        var (first, second) = (settings.Find(at + set[0])!.Origin, settings.Find(at + set[1])!.Origin);
        errors.Add(new ConfigError(second, at + set[1], $"'{set[1]}' with '{set[0]}'", "one of the two", "remove one", first));
    }

    private void Endpoint(string? text, string at, bool mayHavePath = false)
    {
        if (text is null) return;
        if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.UserInfo.Length == 0
            && (mayHavePath ? url.Query.Length == 0 : url.PathAndQuery == "/")) return;
        var (shown, advice) = text.Contains('@', StringComparison.Ordinal) ? ("a URL with a login", "give that in fields of its own") : ($"'{text}'", null);
        errors.Add(new ConfigError(settings.Find(at + "endpoint")!.Origin, at + "endpoint", shown, "http:// or https://, a host, and optionally a port", advice));
    }

    private void Rest(StoreConfig store, string at)
    {
        var (check, rest) = (new SectionCheck(at, store.Place, settings, config, errors, warnings), store.Rest!);
        Endpoint(rest.Endpoint is "" ? null : rest.Endpoint, at, mayHavePath: true);
        if (store.Repository is null) check.Error("format", "'files'", "'restic'", "a REST server holds only repositories");
        if (rest is { User: null, Password: not null }) check.Error("user", "nothing", "the user name for http-password");
    }

    private void Drive(DriveStoreOptions drive, StoreConfig store, string at)
    {
        Endpoint(drive.Endpoint, at);
        if (!drive.IsSharedWithMe) return;
        var place = settings.Find(at + "shared-with-me")!.Origin;
        foreach (var other in new[] { "shared-drive", "root" })
        {
            if (settings.Find(at + other) is { } setting)
                errors.Add(new ConfigError(setting.Origin, at + other, $"'{other}' with 'shared-with-me'", "one of the two", "remove one", place));
        }
        if (config.Jobs.FirstOrDefault(job => job.CopiesFiles && job.To.Contains(store.Name)) is not { } writer) return;
        var found = $"a store that job '{writer.Name}' writes to";
        errors.Add(new ConfigError(place, at + "shared-with-me", found, "a store that is only read", "files shared by others are never changed", writer.Place));
    }

    // A price that is never counted would look as if requests were free.
    private void Uncounted(StoreConfig store, string at)
    {
        const string Expected = "gb-month, gb-in and gb-out: requests are counted for s3 only";
        foreach (var word in new[] { "put-1000", "get-1000" })
        {
            if (settings.Find(at + word) is { } setting)
                errors.Add(new ConfigError(setting.Origin, at + word, $"a price of requests in a store of kind {store.Kind}", Expected, "remove it"));
        }
    }

    private void Share(StoreConfig store, string at)
    {
        if (store is { Receive: { } received, Share: { } shared })
            errors.Add(new ConfigError(settings.Find(at + "receive")!.Origin, at + "receive", $"'receive: {received}' with 'share: {shared}'", "a store of its own for each", "received sets are in directories of their own, and are passed on to other nodes without being shared", settings.Find(at + "share")?.Origin));
        if (settings.IsBroken(at + "share")) return;
        if (store is { Share: null, Parts: > 1 })
            errors.Add(new ConfigError(settings.Find(at + "parts")!.Origin, at + "share", "nothing", "the name under which it is shared in parts", "add 'share', or remove 'parts'"));
        // Nodes know shares by their names: of two stores with one name, the second would never be copied.
        if (store.Share is not null && config.Stores.TakeWhile(other => other != store).FirstOrDefault(other => other.Share == store.Share) is { } first)
            errors.Add(new ConfigError(settings.Find(at + "share")!.Origin, at + "share", $"duplicate '{store.Share}'", "a name that no other store is shared under", null, settings.Find($"stores.{first.Name}.share")?.Origin));
    }

    // Words of encryption without a key would look as if something were encrypted.
    private void Unencrypted(string at)
    {
        if (settings.IsBroken(at + "key")) return;
        const string Advice = "create one with: holdfast key create /etc/holdfast/backup.key";
        foreach (var word in new[] { "names", "old-keys", "passphrase" })
        {
            if (settings.Find(at + word) is { } setting)
                errors.Add(new ConfigError(setting.Origin, at + "key", "nothing", "the location of the key, such as file:/etc/holdfast/backup.key", Advice));
        }
    }

    private void Destinations(JobConfig job, string at)
    {
        if (settings.Find(at + "to") is { } to && job.To.Count == 0)
            errors.Add(new ConfigError(to.Origin, at + "to", "an empty list", "at least one store"));
        foreach (var twice in settings.Items(at + "to").GroupBy(item => (string)item.Value).Where(group => group.Count() > 1))
            errors.Add(new ConfigError(twice.Last().Origin, at + "to", $"duplicate '{twice.Key}'", "each store once", null, twice.First().Origin));
    }

    private void Schedule(JobConfig job, string at, ConfigSources sources)
    {
        if (settings.Find(at + "every") is { } every && settings.Find(at + "cron") is { } cron)
            errors.Add(new ConfigError(cron.Origin, at + "cron", "'cron' with 'every'", "one of the two", "remove one", every.Origin));
        if (job.Cron is { } text && sources.CheckCron?.Invoke(text) is { } problem)
            errors.Add(new ConfigError(settings.Find(at + "cron")!.Origin, at + "cron", $"'{text}'", "a cron expression of five fields (minute hour day month weekday)", problem));
    }

    // A setting without effect would look as if less were sent.
    private void Whole(JobConfig job, string at)
    {
        if (settings.Find(at + "whole-every") is not { } whole || settings.IsBroken(at + "to") || job.Kind == JobKind.Replicate) return;
        StoreConfig[] stores = [.. job.To.Select(config.FindStore).OfType<StoreConfig>()];
        if (stores.Length == 0 || Array.Exists(stores, store => store.IsRemote)) return;
        errors.Add(new ConfigError(whole.Origin, at + "whole-every", "no destination on a server", "a destination of kind s3, sftp, google-drive or rclone", "remove it: directories of this machine always have the newest file"));
    }

    private void Divided(JobConfig job, string at)
    {
        var place = settings.Find(at + "parts")!.Origin;
        foreach (var store in job.To.Select(config.FindStore).OfType<StoreConfig>())
        {
            var found = store.IsRemote && (store.S3 is null || job.Kind != JobKind.Backup) ? $"'{store.Name}', a store of kind {store.Kind}" : store.Encrypt is not null ? $"'{store.Name}', which is encrypted" : store.Removable ? $"'{store.Name}', which is removable" : null;
            if (found is not null) errors.Add(new ConfigError(place, at + "parts", $"parts for {found}", "a local store without encryption, such as a mounted network file system; for a backup also a store of kind s3", "remove 'parts', or copy to another store", store.Place));
        }
        if (settings.Find(at + "whole-every") is { } whole)
            errors.Add(new ConfigError(whole.Origin, at + "whole-every", "'whole-every' with 'parts'", "one of the two", "remove one", place));
        if (settings.Find(at + "watch") is { Value: true } watch)
            errors.Add(new ConfigError(watch.Origin, at + "watch", "'watch' with 'parts'", "a schedule such as 'every: 1h'", "changes that other machines make are not reported", place));
    }

    // A job that waits for itself, straight or through others, would never run.
    private void Circles()
    {
        var reported = new HashSet<string>(StringComparer.Ordinal);
        foreach (var job in config.Jobs)
        {
            if (reported.Contains(job.Name) || Circle(job) is not { } circle) continue;
            reported.UnionWith(circle);
            var field = $"jobs.{job.Name}.after";
            var found = $"a loop: {string.Join(" after ", circle.Append(job.Name))}";
            errors.Add(new ConfigError(settings.Find(field)!.Origin, field, found, "jobs that do not depend on themselves", "remove one 'after' of the loop"));
        }
    }

    private List<string>? Circle(JobConfig start)
    {
        var path = new List<string>();
        var seen = new HashSet<string>(StringComparer.Ordinal);
        return Leads(start, start.Name, path, seen) ? path : null;
    }

    private bool Leads(JobConfig from, string goal, List<string> path, HashSet<string> seen)
    {
        path.Add(from.Name);
        foreach (var name in from.After)
        {
            if (name == goal) return true;
            if (seen.Add(name) && config.FindJob(name) is { } next && Leads(next, goal, path, seen)) return true;
        }
        path.RemoveAt(path.Count - 1);
        return false;
    }
}
