using Holdfast.Adapters;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>The fields of one store. Options of one kind of store are declared beside that kind, and are added here.</summary>
internal static class StoreFields
{
    private static readonly DurationShape Days = new(TimeSpan.FromHours(1));
    private static readonly string[] Local = [StoreConfig.LocalKind];
    private static readonly string[] Shared = [StoreConfig.LocalKind, "sftp"];
    private static readonly string[] Measured = [StoreConfig.LocalKind, "sftp", "google-drive", "rclone"];
    private static readonly string[] Paid = ["s3", "sftp", "rclone"];
    private static readonly string[] WithFormat = [StoreConfig.LocalKind, "s3", "sftp", "rclone", "rest"];
    private static readonly RecordFields<StoreConfig> Of = new(new StoreConfig { Name = "", Kind = "" });
    private static readonly RecordFields<TrashRules> OfTrash = new(TrashRules.Default);
    private static readonly RecordFields<EncryptedStoreOptions> OfEncryption = new();
    private static readonly RecordFields<PricesConfig> OfPrices = new();

    /// <summary>Fields of <c>trash</c>.</summary>
    public static FieldTable Trash { get; } = new(
    [
        OfTrash.Value("keep", Days, "How long overwritten and removed files are kept.", trash => trash.Keep, (trash, keep) => trash with { Keep = keep, HasKeep = true }),
        OfTrash.Value("max", new PercentShape(), "Maximum size of the trash as a percentage of the store; the oldest files are deleted first.", trash => trash.MaxPercent, (trash, max) => trash with { MaxPercent = max }),
    ]);

    /// <summary>Fields of <c>encrypt</c>.</summary>
    public static FieldTable Encrypt { get; } = new(
    [
        OfEncryption.Value("key", new SecretShape(mayStandHere: false), "The key, created with holdfast key create: file:PATH, env:NAME or command:PROGRAM. Without the key, the data in the store cannot be read.", (options, key) => options with { Keys = [key] }) with { DefaultInWords = "none; required with encrypt" },
        OfEncryption.Values("old-keys", new SecretShape(mayStandHere: false), "Earlier keys, newest first; the store's original key is last.", (options, keys) => options.Keys.Count == 0 ? options : options with { Keys = [.. options.Keys, .. keys] }) with { DefaultInWords = "none" },
        OfEncryption.Value("passphrase", new SecretShape(mayStandHere: false), "Passphrase of protected key files: file:PATH, env:NAME or command:PROGRAM.", (options, passphrase) => options with { Passphrase = passphrase }) with { DefaultInWords = "none" },
        OfEncryption.Value("names", new SwitchShape(), "Encrypt file names and link targets too.", (options, isEncrypted) => options with { Names = isEncrypted }) with { DefaultInWords = "true" },
    ]);

    /// <summary>Fields of <c>prices</c>.</summary>
    public static FieldTable Prices { get; } = new(
    [
        OfPrices.Value("currency", new CurrencyShape(), "Currency of the prices.", (prices, currency) => prices with { Currency = currency }) with { DefaultInWords = "no currency shown" },
        Price("put-1000", "Price of 1,000 requests that write, copy or list (PUT, COPY, POST, LIST). For s3.", (prices, price) => prices with { Puts = price }),
        Price("get-1000", "Price of 1,000 requests that read (GET, HEAD). For s3.", (prices, price) => prices with { Gets = price }),
        Price("gb-month", "Price of storing 1 GB for a month.", (prices, price) => prices with { Month = price }),
        Price("gb-in", "Price of uploading 1 GB.", (prices, price) => prices with { In = price }),
        Price("gb-out", "Price of downloading 1 GB.", (prices, price) => prices with { Out = price }),
    ]);

    /// <summary>All of them.</summary>
    public static FieldTable All { get; } = new(
    [
        new("kind", new ChoiceShape([.. StoreCatalog.Kinds.Select(kind => kind.Name)]) { Descriptions = [.. StoreCatalog.Kinds.Select(kind => kind.Description)] }, "Kind of the store.") { RequiredBy = ["*"] },
        .. KindOptions().Where(field => field.Key != "password"),
        Of.Value("watch", new SwitchShape(), "Watch for changes and sync them at once; otherwise only at intervals. A watched disk cannot be unmounted.", (store, isWatched) => store with { Watch = isWatched }) with
        {
            DefaultInWords = "true; false for a removable store",
            Kinds = [.. StoreCatalog.Kinds.Where(kind => kind.CanWatch).Select(kind => kind.Name)],
        },
        Of.Choice("mounts", new ChoiceShape("skip", "include"), "Include other file systems mounted inside the directory, or skip them with a finding.", store => store.Mounts, (store, rule) => store with { Mounts = rule }) with { Kinds = Local },
        Of.Value("exclude-caches", new SwitchShape(), "Leave out the content of directories that have a CACHEDIR.TAG.", store => store.ExcludesCaches, (store, isOn) => store with { ExcludesCaches = isOn }) with { Kinds = Local },
        Of.Values("exclude-if-present", new TextShape("the name of a file, without a directory or wildcards") { IsValid = RuleFile.IsMarker }, "Leave out the content of directories that have a file or directory with one of these names.", (store, names) => store with { Markers = names }) with { Kinds = Local, DefaultInWords = "none" },
        Of.Values("ignore-files", new TextShape("the name of a file, without a directory") { IsValid = RuleFile.IsName }, "Names of files, in any directory, with patterns to leave out, written as in a .gitignore.", (store, names) => store with { IgnoreFiles = names }) with { Kinds = Local, DefaultInWords = "none" },
        Of.Choice("databases", new ChoiceShape("whole", "as-files"), "How to read SQLite databases in use: as a consistent snapshot (whole), or as plain files (as-files).", store => store.Databases, (store, rule) => store with { Databases = rule }) with { Kinds = Shared },
        Of.Value("format", new ChoiceShape("files", "restic"), "How backups are stored: as plain files, or compressed, deduplicated and encrypted in a restic repository.", (store, format) => store with { Repository = format == "restic" ? new RepositoryOptions() : null }) with { Kinds = WithFormat, Default = "files", DefaultOfKind = ("rest", "restic") },
        Of.Value("password", new SecretShape(mayStandHere: true), "Password of the repository, without which its data cannot be read, or of the database user: file:PATH, env:NAME or command:PROGRAM.", (store, password) => store.Repository is { } options ? store with { Repository = options with { Password = password } } : store) with { Kinds = [.. WithFormat, .. KindOptions().Single(field => field.Key == "password").Kinds], DefaultInWords = "required with format: restic; otherwise none, or that of the container" },
        Of.Value("snapshot-host", new TextShape("a host name"), "Name under which this machine has its snapshots in the repository. A machine that replaces another continues its history under that name.", (store, host) => store.Repository is { } options ? store with { Repository = options with { Host = host } } : store) with { Kinds = WithFormat, DefaultInWords = "the host name" },
        Of.Section("encrypt", Encrypt, "Encrypt files before they leave this machine.", _ => new EncryptedStoreOptions(), (store, options) => store with { Encrypt = options.Keys.Count == 0 ? null : options }),
        Of.Section("prices", Prices, "Prices of the provider, to estimate the cost of plans.", _ => new PricesConfig(), (store, prices) => store with { Prices = prices.HasAny ? prices : null }) with { Kinds = Paid },
        Of.Section("trash", Trash, "Retention of overwritten and removed files.", store => store.Trash, (store, trash) => store with { Trash = trash }),
        Of.Value("removable", new SwitchShape(), "The store may be disconnected, like a USB disk: its jobs then wait for it instead of failing.", store => store.Removable, (store, isRemovable) => store with { Removable = isRemovable }),
        Of.Value("max-away", Days, "How long a removable store may be disconnected before a warning.", store => store.MaxAway, (store, away) => store with { MaxAway = away }),
        Of.Value("share", new NameShape("share"), "Name under which other nodes of the cluster can copy the store. The same name on several nodes means data of one kind, kept apart by node.", (store, share) => store with { Share = share }) with { Kinds = Shared, DefaultInWords = "not shared" },
        Of.Value("receive", new NameShape("share"), "Name of the share whose newest set the cluster may deliver to this store. Programs find it in current.", (store, share) => store with { Receive = share }) with { Kinds = Shared, DefaultInWords = "no sets are accepted" },
        Of.Values("labels", new NameShape("label"), "Labels by which distribute jobs choose this store, in addition to those of the node. A host that is reached over SSH has only these.", (store, labels) => store with { Labels = labels }) with { Kinds = Shared, DefaultInWords = "none" },
        Of.Value("parts", new CountShape(1, SharePart.Maximum), "Number of parts in which the share is copied, each to a store with room for it: for shares that fit into no single store.", store => store.Parts, (store, parts) => store with { Parts = parts }) with { Kinds = Shared },
        Of.Value("ephemeral", new SwitchShape(), "The shared data may vanish at any time; it is copied before all other data.", (store, isEphemeral) => store with { IsEphemeral = isEphemeral }) with { Kinds = Shared, DefaultInWords = "true on nodes that joined as ephemeral" },
        Of.Value("max-full", new PercentShape(), "How full the disk may be before copies of other nodes' data go elsewhere.", store => store.MaxFull, (store, percent) => store with { MaxFull = percent }) with { Kinds = Measured },
        Of.Value("target-full", new PercentShape(), "How full the disk may remain when copies are moved elsewhere after max-full was passed.", store => store.TargetFull, (store, percent) => store with { TargetFull = percent }) with { Kinds = Measured },
        Of.Value("min-free", new PercentShape(), "Space that copies leave free even if data of an ephemeral node would be lost.", store => store.MinFree, (store, percent) => store with { MinFree = percent }) with { Kinds = Measured },
    ]);

    /// <summary>Reads one store; null if its kind is not known.</summary>
    /// <param name="settings">All settings.</param>
    /// <param name="at">Path of the store in them, with a dot behind it.</param>
    /// <param name="named">Its name.</param>
    public static StoreConfig? Read(SettingsMap settings, string at, NamedSection named)
    {
        if (StoreCatalog.Find(settings.Value<string>(at + "kind") ?? "") is not { } kind) return null;
        var isRemovable = settings.Number<bool>(at + "removable") ?? false;
        return All.Read(new StoreConfig
        {
            Name = named.Name,
            Kind = kind.Name,
            Path = kind.Name == StoreConfig.LocalKind ? settings.Value<string>(at + "path") : null,
            Network = ReadOptions(kind, settings, at),
            Watch = kind.CanWatch && !isRemovable,
            Place = named.Origin,
        }, settings, at);
    }

    private static Field Price(string key, string meaning, Func<PricesConfig, decimal, PricesConfig> set) => OfPrices.Value(key, new PriceShape(), meaning, set) with { DefaultInWords = "not counted" };

    // One field for each option; several kinds can share it.
    private static IEnumerable<Field> KindOptions() =>
        StoreCatalog.Kinds.SelectMany(kind => kind.Options.Select(option => (Kind: kind.Name, Option: option)))
            .GroupBy(declared => declared.Option.Name)
            .Select(same => FieldOf(same.First().Option) with
            {
                Kinds = [.. same.Select(declared => declared.Kind)],
                RequiredBy = [.. same.Where(declared => declared.Option.IsRequired).Select(declared => declared.Kind)],
            });

    // The options of a store behind a network; null for other kinds.
    private static NetworkStoreOptions? ReadOptions(StoreKind kind, SettingsMap settings, string at)
    {
        var options = kind.Defaults;
        foreach (var option in kind.Options)
        {
            if (options is not null && option.Set is { } set && ValueOf(settings, at + option.Name) is { } value) options = set(options, value);
        }
        return options;
    }

    private static object? ValueOf(SettingsMap settings, string path) => settings.Find(path)?.Value switch
    {
        SettingItem[] { Length: 0 } => null,
        SettingItem[] => settings.Texts(path),
        var value => value,
    };

    private static Field FieldOf(StoreOption option)
    {
        var shape = ShapeOf(option.Value);
        return new Field(option.Name, shape, option.Meaning)
        {
            Default = option.Default is { } value ? ((ScalarShape)shape).Format(value) : null,
            DefaultInWords = option.DefaultInWords,
            NamesProgram = option.NamesProgram,
        };
    }

    private static Shape ShapeOf(OptionValue value) => value switch
    {
        TextValue text => new TextShape(text.Expected) { Pattern = text.Pattern, IsValid = text.IsValid },
        PathValue path => new PathShape(path.Expected),
        SwitchValue => new SwitchShape(),
        CountValue count => new CountShape(count.Min, count.Max),
        SizeValue size => new SizeShape(size.Min, size.Max),
        DurationValue duration => new DurationShape(duration.Min),
        ChoiceValue choice => new ChoiceShape([.. choice.Choices]) { Aliases = choice.Aliases },
        ChoicesValue choices => new ListShape(new ChoiceShape([.. choices.Choices])),
        CommandValue => new ListShape(new TextShape("the full path of a program, then its arguments")),
        SecretValue secret => new SecretShape(secret.MayBeInline),
        _ => throw new ArgumentException($"no field for options of type {value.GetType().Name}", nameof(value)),
    };
}
