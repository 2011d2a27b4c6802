using System.Text;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <content>A backup that another installation made.</content>
internal sealed partial class BackupSetup
{
    /// <summary>The jobs that have run on this machine. Any other one that an earlier attempt has added can get other folders.</summary>
    public IReadOnlyList<string> UsedJobs { get; init; } = [];

    /// <summary>Adds its store and its job. What is there already stays, so that a recovery can be repeated.</summary>
    /// <param name="request">The backup.</param>
    /// <param name="place">What people know its store by.</param>
    /// <param name="mail">The account that reports failures; null for none.</param>
    /// <exception cref="JobException">The request contradicts the configuration.</exception>
    /// <exception cref="ConfigException">The changed configuration would have errors.</exception>
    public StoreDraft PlanRecovery(RecoverySettings request, string place, InitMail? mail)
    {
        // The names of the sources are those of directories in the backup.
        _added.AddRange(request.Job?.Sources.Select(source => source.Name) ?? []);
        var store = AddFoundStore(request, place);
        if (
            Series.HostOf(request.Job?.Name ?? "") is ['@', .. var host]
            && _present.FindStore(store)?.Repository?.Host != host
        )
            ContinueHost(store, host);
        var job = request.Job is { } found
            ? AddFoundJob(found with { Name = Series.ShortNameOf(found.Name) }, store, request)
            : null;
        var hasDrill = _present.Jobs.Any(one => one.Kind == JobKind.RestoreDrill && one.Store == store);
        if (job is not null && request.Drill && !hasDrill)
        {
            var drill = Free($"drill-{store}", "drill", [job, .. _present.Jobs.Select(one => one.Name)]);
            _text = ConfigText.AddEntry(_text, "jobs", ConfigInit.DrillOf(drill, job, store));
        }
        if (mail is not null && _present.Notifications.Channels.Count == 0)
        {
            var text = new StringBuilder(_text);
            ConfigInit.Mail(text, mail);
            _text = text.ToString();
        }
        _ = ConfigLoader.Load(sources with { Text = _text }).Required;
        return new StoreDraft
        {
            Text = _text,
            Store = store,
            Job = job,
        };
    }

    private string AddFoundStore(RecoverySettings request, string place)
    {
        var name = NewName(ConfigInit.NameOf(place), "-copy");
        var settings = request
            .Store.Fields.Prepend(new("kind", request.Store.Kind))
            .Select(field => $"{YamlText.Scalar(field.Key)}: {YamlText.Scalar(field.Value)}")
            .Concat(request.Keys is { Count: > 0 } keys ? [StoreProtection.FieldOf(keys, request.PlainNames)] : []);
        var text = ConfigText.AddEntry(_text, "stores", Entry(name, [.. settings]));
        var given = ConfigLoader.Load(sources with { Text = text }).Required.FindStore(name)!;
        if (_present.Stores.FirstOrDefault(store => IsSamePlace(store, given)) is { } known)
            return known.Name;
        _text = text;
        return name;
    }

    private bool MayContinueHost(string store) =>
        _present.FindStore(store)?.Repository?.Host is null && !_present.IsDestination(store);

    // Each machine has a history of its own in a repository, under its name.
    private void ContinueHost(string store, string host)
    {
        if (!MayContinueHost(store))
            throw new JobException(
                $"the store '{store}' continues another machine than {host}; remove it and its jobs first"
            );
        _text = ConfigText.AddField(_text, $"snapshot-host: {YamlText.Scalar(host)}", "stores", store);
    }

    private string AddFoundJob(FoundJob job, string store, RecoverySettings request)
    {
        var from = MoveSources(job, store) ?? [.. job.Sources.Select(source => AddFoundSource(source, job.IsList))];
        string[] schedule = request.Cron is { } cron ? [$"cron: {YamlText.Quoted(cron)}"] : [];
        var writers = _present.Jobs.Where(one => one.CopiesFiles && one.To.Contains(store)).ToList();
        if (writers.Find(one => one.Sources.SequenceEqual(from)) is { } known)
        {
            // A rehearsal has left it without a schedule.
            if (known is { Cron: null, Every: null } && schedule is [var field])
                _text = ConfigText.AddField(_text, field, "jobs", known.Name);
            return known.Name;
        }
        if (writers.Exists(one => one.Name == job.Name))
            throw new JobException(
                $"the job '{job.Name}' already copies other folders to this backup; choose those, or remove the job"
            );
        string[] taken = [.. _present.Jobs.Select(one => one.Name)];
        var (name, list) = (Free(job.Name, job.Name, taken), string.Join(", ", from.Select(YamlText.Scalar)));
        string[] settings =
        [
            $"kind: {YamlText.Scalar(job.Kind)}",
            job.IsList ? $"from: [{list}]" : $"from: {list}",
            $"to: [{YamlText.Scalar(store)}]",
            .. schedule,
            "watch: off",
            .. job.Settings,
        ];
        _text = ConfigText.AddEntry(_text, "jobs", Entry(name, settings));
        return name;
    }

    // Null unless a rehearsal or a failed restore has left the job, with sources that no other job uses.
    private List<string>? MoveSources(FoundJob job, string store)
    {
        if (
            _present.FindJob(job.Name) is not { } left
            || UsedJobs.Contains(left.Name)
            || !left.To.SequenceEqual([store])
            || !left.Sources.SequenceEqual(job.Sources.Select(source => source.Name))
            || job.Sources.Any(source => source.Path is not ['/', ..])
            || _present.Jobs.Any(other =>
                other.Name != left.Name
                && other.Sources.Concat(other.To).Append(other.Store).Intersect(left.Sources).Any()
            )
        )
            return null;
        foreach (var source in job.Sources.Where(source => FindSource(source.Path!) != source.Name))
            _text = ConfigText.SetPath(_text, source.Name, source.Path!);
        return [.. left.Sources];
    }

    private string AddFoundSource(FoundSource source, bool needsName)
    {
        if (source.Path is not ['/', ..] path)
            throw new JobException($"the source '{source.Name}' needs an absolute path, such as /srv/{source.Name}");
        if (FindSource(path) is { } known && (!needsName || known == source.Name))
            return known;
        if (_present.FindStore(source.Name) is not { } other)
            return AddSource(source.Name, path, source.Settings ?? []);
        return needsName
            ? throw new JobException(
                $"the backup needs the name '{source.Name}', which the store {other.Location} has; "
                    + "restore to that folder, or remove the store"
            )
            : AddSource(NewSourceName(path), path, source.Settings ?? []);
    }
}
