using System.Net;
using System.Text.RegularExpressions;
using Holdfast.Adapters.Programs;
using Holdfast.Adapters.Secrets;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>Extends the text of a configuration so that it backs up some folders to a destination. It writes nothing.</summary>
/// <param name="sources">How the configuration is read.</param>
/// <param name="before">Its text; empty if there is none.</param>
internal sealed partial class BackupSetup(ConfigSources sources, string before)
{
    private readonly HoldfastConfig _present = ConfigLoader
        .Load(sources with { Text = before, MayLackStores = true })
        .Required;

    private readonly NewSecrets _secrets = new(sources.StateDirectory);
    private readonly List<string> _added = [];
    private string _text = before.Length == 0 ? ConfigInit.Header : before;

    /// <summary>Calculates the change.</summary>
    /// <exception cref="JobException">The request contradicts the configuration.</exception>
    /// <exception cref="ConfigException">The changed configuration would have errors.</exception>
    public BackupChange Plan(BackupArguments request)
    {
        var given = _present.FindStore(request.Destination) ?? Describe(request);
        var known = _present.Stores.FirstOrDefault(store => store.Name == request.Destination)
            ?? _present.Stores.FirstOrDefault(store => IsSamePlace(store, given));
        var job = known is null ? null : FindJob(known, request);
        foreach (var (field, value) in known?.S3 is null ? [] : AccountOfShell().Where(one => one.Name != "profile"))
            TryAddLost(field == "access-key" ? known!.S3!.AccessKey : known!.S3!.SecretKey, () => value + "\n");
        var from = job?.Sources.ToList() ?? [];
        var earlier = job is null ? FindEarlier(request) : null;
        if (earlier is null)
            RefuseRestoredTop(request);
        // The names of sources are those of directories in the backup, so they stay with their folders.
        _added.AddRange(earlier?.Sources.Select(source => source.Name) ?? []);
        var continued = earlier?.Sources.Where(source => request.Folders.Any(folder => IsAt(source, folder))).ToList()
            ?? [];
        from.AddRange(continued.Select(source => AddFoundSource(source, needsName: earlier!.IsList)));
        // The others find their settings here when they are added later.
        foreach (var source in earlier?.Sources.Except(continued) ?? [])
        {
            if (
                source is { Path: { } path, Settings: [_, ..] }
                && FindSource(path) is null
                && _present.FindStore(source.Name) is null
            )
                AddSource(source.Name, path, source.Settings);
        }
        foreach (
            var folder in request
                .Folders.DistinctBy(Resolved)
                .Where(folder => !continued.Exists(source => IsAt(source, folder)))
        )
        {
            if (job is not null && Saves(job, folder))
                continue;
            from.Add(FindSource(folder) ?? AddSource(NewSourceName(folder), folder, []));
            if (job is not null)
                _text = ConfigText.AddItem(_text, from[^1], "jobs", job.Name, "from");
        }
        var location =
            known?.Name == request.Destination ? known.Path : StoreLocation.WithoutSecrets(request.Destination);
        var (destination, sheet) = known is null ? AddDestination(given, location!, request) : (known.Name, null);
        var isRepository = known?.Repository is not null || request.PasswordFile is not null;
        if (earlier is not null && request.ExcludeFiles.Count > 0)
            earlier = WithoutRules(earlier, RulesOfFiles());
        var name = job?.Name ?? AddJob(from, destination, earlier, isRepository);
        var shape = new ExcludeShape();
        if (request.Excluded.FirstOrDefault(one => !ExcludeShape.IsValid(one)) is { } wrong)
            throw new JobException($"--exclude '{wrong}': {shape.Advise(wrong) ?? $"expected {shape.Expected}"}");
        var doubts = Exclude(name, "exclude", request.Excluded)
            .Concat(Exclude(name, "exclude-file", request.ExcludeFiles));
        SetHost(destination, request, earlier);
        var config = ConfigLoader.Load(sources with { Text = _text }).Required;
        // Anchors and variables of the environment can give the text another effect.
        if (
            config.FindJob(name)?.Sources.SequenceEqual(from) != true
            || _present.Jobs.Any(other => other.Name != name && config.FindJob(other.Name)?.From != other.From)
        )
            throw new JobException(
                $"cannot change 'from' of the job '{name}' in {sources.File}; add the folder there yourself"
            );
        return new BackupChange(before, _text, config, config.FindJob(name)!, config.FindStore(destination)!)
        {
            Location = location,
            IsNewJob = job is null,
            Warnings = [.. WarningsOf(request, earlier, continued), .. doubts, .. FindSpreadRules(job, config)],
            Secrets = _secrets,
            Sheet = sheet,
        };

        HashSet<string> RulesOfFiles()
        {
            var text = _text;
            var trial = AddJob(from, destination, earlier with { Settings = [] }, isRepository);
            Exclude(trial, "exclude-file", request.ExcludeFiles);
            var rules = ConfigLoader.Load(sources with { Text = _text }).Required.FindJob(trial)!.Filters.Rules;
            _text = text;
            return [.. rules.Select(rule => YamlText.Quoted(rule.Text))];
        }
    }

    // As filters of the job, the rules of a file would stay in effect when it is edited.
    private static FoundJob WithoutRules(FoundJob job, HashSet<string> rules)
    {
        return job with { Settings = [.. job.Settings.Select(Reduce).OfType<string>()] };

        string? Reduce(string field) =>
            !Sets(field, "filters") ? field
            : QuotedText().Matches(field).Select(rule => rule.Value).Except(rules).ToList() is [_, ..] left
                ? $"filters: [{string.Join(", ", left)}]"
            : null;
    }

    [GeneratedRegex(
        """
            "(\\.|[^"\\])*"
            """
    )]
    private static partial Regex QuotedText();

    // A pattern from the top applies to each source, although it was written for those that the job had.
    private IEnumerable<string> FindSpreadRules(JobConfig? job, HoldfastConfig config) =>
        from name in job is null ? [] : config.FindJob(job.Name)!.Sources.Except(job.Sources)
        let folder = config.FindStore(name)!.Path
        from rule in config.FindJob(job!.Name)!.Filters.Rules
        where rule.LeftOut is null && rule.Text.StartsWith($"- /{name}/", StringComparison.Ordinal)
        let path = folder + rule.Text[$"- /{name}".Length..].TrimEnd('*', '/')
        where path != folder && sources.Paths.Resolve(path).Exists
        select $"the rule at {rule.Origin} leaves out {path}; if that is not intended, correct it there";

    // A successor and a clone both have the files of another machine, and only one of them may continue its history.
    private void SetHost(string store, BackupArguments request, FoundJob? earlier)
    {
        var repository = _present.FindStore(store)?.Repository;
        if (request.Host is { } wanted && wanted != repository?.Host)
        {
            if (repository is null && request.PasswordFile is null)
                throw new JobException("--host is for repositories in restic's format; add: --password-file FILE");
            ContinueHost(store, wanted);
        }
        else if (
            (request.Host ?? repository?.Host) is null
            && request.Restored.Contains(earlier?.Name)
            && Series.HostOf(earlier!.Name) is ['@', .. var host]
            && MayContinueHost(store)
        )
            throw new JobException(
                $"these folders have the files that {host} has saved there; nothing was changed. "
                    + $"If this machine replaces it, add: --host {ShellWord.Of(host)}. "
                    + $"For a history of its own, add: --host {ShellWord.Of(Dns.GetHostName())}"
            );
    }

    // Returns the warnings about the patterns.
    private List<string> Exclude(string job, string field, IReadOnlyList<string> patterns)
    {
        if (patterns.Count == 0)
            return [];
        var without = ConfigLoader.Load(sources with { Text = _text });
        _text = patterns.Aggregate(_text, (text, one) => ConfigText.AddToList(text, one, field, "jobs", job));
        var with = ConfigLoader.Load(sources with { Text = _text });
        // A list that the job inherits would be replaced, and one that it shares would be changed for others too.
        if (
            RulesOf(without, job).Except(RulesOf(with, job)).Any()
            || _present.Jobs.Any(one =>
                one.Name != job && !RulesOf(with, one.Name).SequenceEqual(RulesOf(without, one.Name))
            )
            || !patterns.All(one => ConfigText.HasItem(_text, one, "jobs", job, field))
        )
            throw new JobException(
                $"cannot change '{field}' of the job '{job}' in {sources.File}; add them there yourself"
            );
        return [.. with.Warnings.Select(Unplaced).Except(without.Warnings.Select(Unplaced))];

        static IEnumerable<string> RulesOf(ConfigResult loaded, string name) =>
            loaded.Required.FindJob(name)!.Filters.Rules.Select(rule => rule.Text);

        string Unplaced(ConfigError one) => $"{one.Message ?? $"--{field} {one.Found}"}: {one.Advice}";
    }

    // In a repository, other machines have jobs with the same folders, and rules that were not made for these files.
    private static bool MayBeOwn(FoundJob job, BackupArguments request) =>
        Series.HostOf(job.Name) is not ['@', .. var host]
        || host == request.Host
        || request.Restored.Contains(job.Name);

    private FoundJob? FindEarlier(BackupArguments request)
    {
        var jobs = request
            .Earlier.Where(job => job.Kind == "backup" && MayBeOwn(job, request))
            .OrderByDescending(job =>
                (
                    Series.HostOf(job.Name) == $"@{request.Host}",
                    Series.HostOf(job.Name) is "",
                    request.Restored.Contains(job.Name)
                )
            )
            .ToList();
        return jobs.Find(HasAny) is { } same ? Moved(same) : jobs.Select(Moved).FirstOrDefault(HasAny);

        bool HasAny(FoundJob job) => job.Sources.Any(source => request.Folders.Any(folder => IsAt(source, folder)));

        // A restore to another place gives each source a directory of its name.
        FoundJob Moved(FoundJob job) =>
            job with
            {
                Sources =
                [
                    .. job.Sources.Select(source =>
                        NewPlace(job, source) is { } path ? source with { Path = path } : source
                    ),
                ],
            };

        string? NewPlace(FoundJob job, FoundSource source) =>
            source.Path is null || request.Folders.Any(folder => IsAt(source, folder))
                ? null
                : request.Folders.FirstOrDefault(folder =>
                    (
                        ConfigInit.SourceNameOf(folder) == source.Name
                        || Path.GetFileName(folder.TrimEnd('/')) == source.Name
                        || (!job.IsList && Path.GetFileName(folder.TrimEnd('/')) == Path.GetFileName(source.Path))
                    ) && !job.Sources.Any(other => IsAt(other, folder))
                );
    }

    // As one new source, everything would be sent again, beside a history that ends.
    private static void RefuseRestoredTop(BackupArguments request)
    {
        var folders = (
            from job in request.Earlier
            where job is { Kind: "backup", IsList: true, Sources: [_, ..] }
            from top in request.Folders
            let paths = job.Sources.Select(source => Path.Combine(top, source.Name)).ToList()
            where paths.TrueForAll(Directory.Exists)
            where
                Directory
                    .EnumerateFileSystemEntries(top)
                    .Except(paths)
                    .All(path => Path.GetFileName(path) == ".holdfast")
            select paths
        ).FirstOrDefault();
        if (folders is not null)
            throw new JobException(
                $"{Path.GetDirectoryName(folders[0])} has the restored folders of this backup; nothing was changed. "
                    + $"To continue their history, name them instead: {string.Join(' ', folders.Select(ShellWord.Of))}"
            );
    }

    private static IEnumerable<string> WarningsOf(
        BackupArguments request,
        FoundJob? earlier,
        List<FoundSource> continued
    )
    {
        if (earlier?.Sources.Except(continued).ToList() is [_, ..] left)
            yield return $"the backup also has {PlacesOf(left)}, which this job does not save; their snapshots stay";
        if (earlier?.Settings.FirstOrDefault(field => Sets(field, "filters")) is { } filters)
        {
            if (request.Folders.Count > continued.Count)
                yield return $"the earlier filters also apply to the new folders: {filters}";
            else if (request.ExcludeFiles.Count > 0)
                yield return $"the job keeps these earlier rules, which come before those of --exclude-file: {filters}";
            else if (Series.HostOf(earlier.Name) is ['@', .. var host] && host != request.Host)
                yield return $"the job takes over the rules of {host}, whose files these folders have: {filters}";
        }
        foreach (var other in request.Earlier.Where(job => job.Name != earlier?.Name))
        {
            string[] settings =
            [
                .. other.Settings,
                .. other.Schedule ?? [],
                .. other.Sources.SelectMany(source => source.Settings ?? []),
            ];
            var machine = Series.HostOf(other.Name) is ['@', .. var host] ? $" on {host}" : "";
            yield return $"the destination has a {other.Kind} of {PlacesOf(other.Sources)}{machine}, whose filters and other settings this job does not take over"
                + (settings.Length == 0 ? "" : $": {string.Join(", ", settings)}");
        }

        static string PlacesOf(IEnumerable<FoundSource> sources) =>
            string.Join(", ", sources.Select(source => source.Path ?? source.Name));
    }

    private bool IsAt(FoundSource source, string folder) =>
        source.Path is { } path && Resolved(path) == Resolved(folder);

    private JobConfig? FindJob(StoreConfig store, BackupArguments request)
    {
        var isProtected = StoreProtection.IsProtected(store);
        if ((request.KeyFiles.Count > 0 || request.Encrypts is not null) && (request.Encrypts ?? true) != isProtected)
            throw new JobException(
                $"the store '{store.Name}' is {(isProtected ? "" : "not ")}encrypted, which cannot be changed; choose a new destination"
            );
        if (
            request.PasswordFile is { } password
            && !(
                store.Repository?.Password is { } known
                && (IsSameKey(known, password) || TryAddLost(known, () => File.ReadAllText(password)))
            )
        )
            throw new JobException(
                $"the store '{store.Name}' has other settings in {sources.File}; leave out --password-file"
            );
        var keys = store.Encrypt?.Keys ?? [];
        foreach (var (index, key) in request.KeyFiles.Index())
        {
            // Both lists have the newest key first.
            var own = keys.ElementAtOrDefault(index);
            if (
                keys.Any(known => IsSameKey(known, key))
                || (keys.Count == request.KeyFiles.Count && TryAddLost(own, () => File.ReadAllText(key)))
            )
                continue;
            throw new JobException(
                own is { Place: SecretPlace.File, Value: var file } && !File.Exists(file)
                    ? $"the key file of the store '{store.Name}' is missing: copy {key} to {file}, and leave out --key. If the paths in {sources.File} are those of another machine, correct them first"
                    : $"the store '{store.Name}' has another key file in {sources.File}; leave out --key"
            );
        }
        var job = _present.Jobs.FirstOrDefault(one => one.CopiesFiles && one.To.Contains(store.Name));
        return job is null or { Kind: JobKind.Backup }
            ? job
            : throw new JobException(
                $"the job '{job.Name}' writes to the store '{store.Name}', and is no backup; choose another destination"
            );
    }

    private static bool IsSameKey(Secret known, string file) =>
        known is { Place: SecretPlace.File, Value: var own }
        && (
            own == file
            || (
                StoreProtection.ReadSheet(file) is { } sheet
                && StoreProtection.ReadSheet(own)?.EndsWith(sheet, StringComparison.Ordinal) == true
            )
        );

    // A restored configuration names files that were lost with the state directory.
    private bool TryAddLost(Secret? secret, Func<string> read)
    {
        if (
            secret is not { Place: SecretPlace.File, Value: var file }
            || Path.GetDirectoryName(file) != _secrets.Directory
            || Path.Exists(file)
        )
            return false;
        _secrets.Add(Path.GetFileName(file), read());
        return true;
    }

    // A folder inside a source needs no source of its own, unless the job may leave it out.
    private bool Saves(JobConfig job, string folder)
    {
        var wanted = sources.Paths.Resolve(folder);
        return job
            .Sources.Select(_present.FindStore)
            .Any(source =>
                source?.Path is { } path
                && sources.Paths.Resolve(path) is var top
                && (
                    top.Path == wanted.Path
                    || (
                        job.Filters.Rules.Count == 0
                        && top.End?.Device == wanted.End?.Device
                        && OverlapValidator.Below(wanted.Path, top.Path) is not null
                    )
                )
            );
    }

    private string? FindSource(string folder) =>
        _present
            .Stores.FirstOrDefault(store =>
                store is { IsLocal: true, Path: { } path } && Resolved(path) == Resolved(folder)
            )
            ?.Name;

    private string NewSourceName(string folder) =>
        NewName(folder == "/" ? "system" : ConfigInit.SourceNameOf(folder), "");

    private string AddSource(string name, string folder, IReadOnlyList<string> settings)
    {
        _text = ConfigText.AddEntry(
            _text,
            "stores",
            Entry(name, ["kind: local", $"path: {YamlText.Scalar(folder)}", .. settings])
        );
        return name;
    }

    private (string Name, RecoverySheet? Sheet) AddDestination(
        StoreConfig given,
        string location,
        BackupArguments request
    )
    {
        var name = NewName(ConfigInit.NameOf(given.Path ?? new Uri(given.Rest?.Endpoint ?? location).Host), "-copy");
        var fields = StoreLocation.Fields(request.Destination).Where(field => field.Name != "watch").ToList();
        if (given.S3 is not null && !fields.Exists(field => field.Name is "access-key" or "profile" or "anonymous"))
            fields.AddRange(AccountOfShell());
        fields.AddRange(
            StoreLocation.LoginOfShell(fields, sources.Environment, variable =>
                $"file:{_secrets.Add($"{name}-http-password.secret", sources.Environment[variable] + "\n")}"
            )
        );
        var shown = StoreLocation.Fields(location).Where(field => field.Name != "watch").ToList();
        var protection = StoreProtection.Choose(given with { Name = name }, location, shown, request, _secrets);
        string[] settings =
        [
            .. fields.Select(field => $"{field.Name}: {YamlText.Scalar(Lasting(name, given.Kind, field))}"),
        ];
        _text = ConfigText.AddEntry(
            _text,
            "stores",
            Entry(name, protection is null ? settings : [.. settings, protection.Field])
        );
        return (name, protection?.Sheet);
    }

    // Scheduled runs do not have the variables of this shell. Keys of a session would expire.
    private IEnumerable<(string Name, string Value)> AccountOfShell()
    {
        string? Variable(string name) =>
            sources.Environment.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;
        if (Variable("AWS_ACCESS_KEY_ID") is { } id && Variable("AWS_SECRET_ACCESS_KEY") is { } key)
            return Variable("AWS_SESSION_TOKEN") is null ? [("access-key", id), ("secret-key", key)] : [];
        return Variable("AWS_PROFILE") is { } profile ? [("profile", profile)] : [];
    }

    // A value that means the same in the configuration file as on the command line, and shows no secret.
    private string Lasting(string store, string kind, (string Name, string Value) field) =>
        StoreFields.All.Find(field.Name, kind)?.Shape switch
        {
            PathShape => Path.GetFullPath(field.Value, sources.WorkingDirectory),
            SecretShape when Secret.Parse(field.Value, sources.WorkingDirectory) is { } secret => secret.Place
            == SecretPlace.Text
                ? $"file:{_secrets.Add($"{store}-{field.Name}.secret", secret.Value + "\n")}"
                : secret.ToString(),
            _ => field.Value,
        };

    // The sources are a list from the start: each has its own directory in the destination, whatever is added later.
    // In a repository, a single source has its own path instead, by which restic finds its snapshots.
    private string AddJob(List<string> from, string destination, FoundJob? earlier, bool isRepository)
    {
        var isList = (earlier?.IsList ?? !isRepository) || from.Count > 1;
        var rules = earlier?.Settings.ToList() ?? [];
        var schedule = earlier?.Schedule?.ToList() ?? [];
        if (!schedule.Exists(field => Sets(field, "cron") || Sets(field, "every")))
            schedule.Insert(0, $"cron: {YamlText.Quoted(ConfigInit.Cron(ConfigInit.Nightly)!)}");
        if (!schedule.Exists(field => Sets(field, "watch")))
            schedule.Add("watch: off");
        var name = Free(
            "backup",
            $"backup-{ConfigInit.NameOf(destination)}",
            [.. _present.Jobs.Select(job => job.Name)]
        );
        string[] settings =
        [
            "kind: backup",
            isList ? $"from: [{string.Join(", ", from.Select(YamlText.Scalar))}]" : $"from: {YamlText.Scalar(from[0])}",
            $"to: [{YamlText.Scalar(destination)}]",
            .. schedule,
            .. rules.Exists(rule => Sets(rule, "keep")) ? rules : rules.Prepend("keep: { days: 30 }"),
        ];
        _text = ConfigText.AddEntry(_text, "jobs", Entry(name, settings));
        return name;
    }

    private static bool Sets(string field, string key) => field.StartsWith($"{key}:", StringComparison.Ordinal);

    private StoreConfig Describe(BackupArguments request) =>
        StoreLocation
            .Load(
                request.Destination,
                StoreLocation.Backup,
                sources with
                {
                    File = "destination",
                    Environment = new Dictionary<string, string>(),
                },
                [],
                null,
                request.PasswordFile
            )
            .Stores[0];

    private bool IsSamePlace(StoreConfig one, StoreConfig other) =>
        one.Network is { } network
            ? network.Overlaps(other.Network) && one.Location!.TrimEnd('/') == other.Location!.TrimEnd('/')
            : one.Path is not null && other.Path is not null && Resolved(one.Path) == Resolved(other.Path);

    private string Resolved(string path) => sources.Paths.Resolve(path).Path;

    private string NewName(string name, string suffix)
    {
        _added.Add(Free(name, name + suffix, [.. _present.Stores.Select(store => store.Name), .. _added]));
        return _added[^1];
    }

    private static string Free(string first, string second, string[] taken) =>
        Enumerable
            .Range(2, taken.Length)
            .Select(number => $"{second}-{number}")
            .Prepend(second)
            .Prepend(first)
            .First(name => !taken.Contains(name));

    private static string Entry(string name, string[] settings) =>
        $"{YamlText.Scalar(name)}: {{ {string.Join(", ", settings)} }}";
}
