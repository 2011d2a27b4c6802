using Holdfast.Adapters.Stores.GoogleDrive;
using Holdfast.Adapters.Stores.S3;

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
            if (store.S3 is null) Uncounted(store, $"stores.{store.Name}.prices.");
            if (store.Encrypt is null) Unencrypted($"stores.{store.Name}.encrypt.");
            Share(store, $"stores.{store.Name}.");
        }
        foreach (var job in config.Jobs)
        {
            var at = $"jobs.{job.Name}.";
            // Shares and stores of other nodes are not in this configuration.
            var isOfCluster = job.KindInfo.Effect == JobEffect.DistributesSets;
            var isShare = (job.KindInfo.Effect == JobEffect.MergesDatabases || job.KindInfo.RemovesSource) && SharedData.IsShare(config, job.From ?? "");
            if (!isOfCluster && !isShare && settings.Find(at + "from") is { } from) Known("stores", at + "from", job.From!, from.Origin);
            if (settings.Find(at + "store") is { } store) Known("stores", at + "store", job.Store!, store.Origin);
            // Stores that hold copies are on any nodes of the cluster.
            if (job.KindInfo.Effect != JobEffect.ReplicatesShares && !isOfCluster)
                foreach (var item in settings.Items(at + "to")) Known("stores", at + "to", (string)item.Value, item.Origin);
            foreach (var item in settings.Items(at + "after")) Known("jobs", at + "after", (string)item.Value, item.Origin);
            Destinations(job, at);
            Schedule(job, at, sources);
            Limits(job, at);
            Whole(job, at);
            if (job.Parts > 1) Divided(job, at);
            if (job.KindInfo.Effect == JobEffect.WritesArchives) SelfBackup(job, at);
            if (job.KindInfo.Effect == JobEffect.RemovesDirectories) Orphans(job, at);
            if (job.KindInfo.Effect == JobEffect.MergesDatabases) Merging(job, at);
            if (job.KindInfo.RemovesSource) Archiving(job, at);
        }
        if (settings.Find("datasets.store") is { } datasets) Known("stores", "datasets.store", (string)datasets.Value, datasets.Origin);
        else if (config.Datasets.IsAnonymous && !settings.IsBroken("datasets.store"))
            errors.Add(new ConfigError(settings.Find("datasets.anonymous")!.Origin, "datasets.store", "nothing", "the store that holds the datasets"));
        Circles();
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
        Endpoint(s3.Endpoint, at);
    }

    private void Credentials(S3StoreOptions s3, string at)
    {
        string[] set = [.. new[] { s3.AccessKey is null ? "" : "access-key", s3.Profile is null ? "" : "profile", s3.IsAnonymous ? "anonymous" : "" }.Where(name => name.Length > 0)];
        if (set.Length < 2) return;
        var (first, second) = (settings.Find(at + set[0])!.Origin, settings.Find(at + set[1])!.Origin);
        errors.Add(new ConfigError(second, at + set[1], $"'{set[1]}' with '{set[0]}'", "one of the two", "remove one", first));
    }

    private void Endpoint(string? text, string at)
    {
        if (text is null) return;
        if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.PathAndQuery == "/" && url.UserInfo.Length == 0) return;
        errors.Add(new ConfigError(settings.Find(at + "endpoint")!.Origin, at + "endpoint", $"'{text}'", "http:// or https://, a host, and optionally a port"));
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
        if (config.Jobs.FirstOrDefault(job => job.WritesDestinations && job.To.Contains(store.Name)) is not { } writer) return;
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

    private void Known(string where, string path, string name, Origin place)
    {
        var names = settings.Names(where).Select(named => named.Name).ToArray();
        if (names.Contains(name) || settings.IsBroken(where)) return;
        var what = where.TrimEnd('s');
        var expected = names.Length == 0 ? $"the name of a {what}, but there is none" : $"one of {string.Join(", ", names)}";
        var advice = SpellingSuggestion.Of(name, names) is { } similar ? $"did you mean '{similar}'?" : $"add it under '{where}:'";
        errors.Add(new ConfigError(place, path, $"unknown {what} '{name}'", expected, advice));
    }

    private void Destinations(JobConfig job, string at)
    {
        if (settings.Find(at + "to") is { } to && job.To.Count == 0)
            errors.Add(new ConfigError(to.Origin, at + "to", "an empty list", "at least one store"));
        foreach (var twice in settings.Items(at + "to").GroupBy(item => (string)item.Value).Where(group => group.Count() > 1))
            errors.Add(new ConfigError(twice.Last().Origin, at + "to", $"duplicate '{twice.Key}'", "each store once", null, twice.First().Origin));
        if (!job.KindInfo.ChecksAnotherJob || settings.IsBroken(at + "from") || settings.IsBroken(at + "to") || settings.IsBroken(at + "store")) return;
        var pair = job.From is not null || job.To.Count > 0;
        if (pair && job.Store is not null)
        {
            var other = settings.Find(at + "from")?.Origin ?? settings.Find(at + "to")!.Origin;
            const string Expected = "either two stores to compare, or one";
            errors.Add(new ConfigError(settings.Find(at + "store")!.Origin, at + "store", "'store' with 'from' and 'to'", Expected, "remove one of the two", other));
        }
        else if (!pair && job.Store is null)
            errors.Add(new ConfigError(job.Place, at + "store", "nothing", "'from' and 'to' to compare stores, or 'store' for one"));
        else if (pair && (job.From is null || job.To.Count == 0))
            errors.Add(new ConfigError(job.Place, at + (job.From is null ? "from" : "to"), "nothing", "'from' and 'to' together"));
    }

    private void Schedule(JobConfig job, string at, ConfigSources sources)
    {
        if (settings.Find(at + "every") is { } every && settings.Find(at + "cron") is { } cron)
            errors.Add(new ConfigError(cron.Origin, at + "cron", "'cron' with 'every'", "one of the two", "remove one", every.Origin));
        if (job.Cron is { } text && sources.CheckCron?.Invoke(text) is { } problem)
            errors.Add(new ConfigError(settings.Find(at + "cron")!.Origin, at + "cron", $"'{text}'", "a cron expression of five fields (minute hour day month weekday)", problem));
    }

    private void Limits(JobConfig job, string at)
    {
        if (job.MinSize > job.MaxSize) Contradiction(at, "min-size", "max-size");
        if (job.MinAge > job.MaxAge) Contradiction(at, "min-age", "max-age");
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

    private void Contradiction(string at, string least, string most, string why = "no file matches both")
    {
        // A value that cannot be read is an error of its own, and says nothing about the other one.
        if (settings.IsBroken(at + least) || settings.IsBroken(at + most) || settings.Find(at + least) is not { } lower || settings.Find(at + most) is not { } upper) return;
        var shape = (ScalarShape)lower.Field.Shape;
        var (low, high) = (shape.Format(lower.Value), shape.Format(upper.Value));
        errors.Add((lower.Origin.Kind, upper.Origin.Kind) switch
        {
            (OriginKind.Default, _) => new ConfigError(upper.Origin, at + most, $"{high}, less than {least}, which is {low} by default", $"at least {low}, or a lower {least}", why),
            (_, OriginKind.Default) => new ConfigError(lower.Origin, at + least, $"{low}, more than {most}, which is {high} by default", $"at most {high}, or a higher {most}", why),
            _ => new ConfigError(lower.Origin, at + least, $"{low}, more than {most}, which is {high}", $"at most {most}", why, upper.Origin),
        });
    }

    // The key would be lost together with this machine, which is when the archive is needed.
    private void SelfBackup(JobConfig job, string at)
    {
        const string Expected = "a store that can be read without that key: archives are encrypted already";
        const string Advice = "keep a copy of the key elsewhere, or the archives cannot be read when this machine is lost";
        foreach (var item in settings.Items(at + "to").Where(item => config.FindStore((string)item.Value) is { Encrypt: not null }))
            warnings.Add(new ConfigError(item.Origin, at + "to", $"'{item.Value}', which is encrypted with a key of this machine", Expected, Advice));
    }

    private void Merging(JobConfig job, string at)
    {
        if (job.To.Count > 1)
            errors.Add(new ConfigError(settings.Find(at + "to")!.Origin, at + "to", $"{job.To.Count} stores", "one store", "to have the merged databases in others, copy them with another job"));
        foreach (var (field, name) in job.To.Select(to => ("to", to)).Append(("from", job.From ?? "")))
        {
            if (config.FindStore(name) is not { } store || store is { IsRemote: false, Encrypt: null }) continue;
            var found = !store.IsRemote ? $"'{name}', which is encrypted" : $"'{name}', a store of kind {store.Kind}";
            errors.Add(new ConfigError(settings.Find(at + field)!.Origin, at + field, found, "a local store: SQLite works with files of this machine", null, store.Place));
        }
    }

    private void Archiving(JobConfig job, string at)
    {
        if (config.FindStore(job.From ?? "") is { IsRemote: true } store)
            errors.Add(new ConfigError(settings.Find(at + "from")!.Origin, at + "from", $"'{store.Name}', a store of kind {store.Kind}", "a local store: only there it is known whether a program still writes to a file", null, store.Place));
        foreach (var writer in config.Jobs.Where(other => other.WritesDestinations && other != job && other.To.Contains(job.From ?? "")))
        {
            var found = $"'{job.From}', which job '{writer.Name}' copies '{writer.From}' to";
            errors.Add(new ConfigError(settings.Find(at + "from")!.Origin, at + "from", found, "the store that the files come from", $"use 'from: {writer.From}': archived files would be copied again", writer.Place));
        }
        if (settings.Find(at + "only-if") is not { } condition) return;
        Known("jobs", at + "only-if", (string)condition.Value, condition.Origin);
        if (config.FindJob((string)condition.Value) is not { } merging) return;
        if (merging.KindInfo.Effect != JobEffect.MergesDatabases)
            errors.Add(new ConfigError(condition.Origin, at + "only-if", $"'{merging.Name}', a job of kind {merging.KindInfo.Name}", "a job of kind consolidate", null, merging.Place));
        else if (merging.From != job.From)
            errors.Add(new ConfigError(condition.Origin, at + "only-if", $"'{merging.Name}', which merges the databases of '{merging.From}'", $"a job that merges those of '{job.From}'", null, merging.Place));
    }

    private void Orphans(JobConfig job, string at)
    {
        var rules = job.OptionsOf<OrphansOptions>().Rules;
        foreach (var item in settings.Items(at + "alive")) Known("environments", at + "alive", (string)item.Value, item.Origin);
        if (config.FindStore(job.Store ?? "") is { IsRemote: true } store)
            errors.Add(new ConfigError(settings.Find(at + "store")!.Origin, at + "store", $"'{store.Name}', a store of kind {store.Kind}", "a local store: environments mount directories of this machine", null, store.Place));
        if (rules.IsAutomatic && job.To.Count == 0 && !settings.IsBroken(at + "to"))
            errors.Add(new ConfigError(settings.Find(at + "auto-clean")!.Origin, at + "to", "nothing", "the stores that orphaned directories are backed up to before they are removed"));
        if (rules.NotifyBefore > rules.Grace) Contradiction(at, "notify-before", "grace", "a directory cannot be announced before it is found");
        foreach (var writer in config.Jobs.Where(other => other.WritesDestinations && other.To.Contains(job.Store ?? "")))
        {
            var found = $"'{job.Store}', which job '{writer.Name}' copies '{writer.From}' to";
            errors.Add(new ConfigError(settings.Find(at + "store")!.Origin, at + "store", found, "the store that users work in", $"use 'store: {writer.From}': removed directories would be copied again", writer.Place));
        }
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
