using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>Options of jobs of kind <c>orphans</c>.</summary>
public sealed record OrphansOptions : JobOptions
{
    /// <summary>Names of the sources of environments that tell which users exist.</summary>
    public IReadOnlyList<string> Alive { get; init; } = [];

    /// <summary>How the directories of users are named, as written.</summary>
    public IReadOnlyList<string> DirectoryNames { get; init; } = ["plain"];

    /// <summary>When directories without a user are removed.</summary>
    public OrphanRules Rules { get; init; } = new();
}

/// <summary>Jobs that find directories of users who are gone, and move them to a backup.</summary>
internal static class OrphansKind
{
    private static readonly DurationShape Days = new(TimeSpan.FromDays(1));
    private static readonly RecordFields<OrphansOptions> Of = new(new OrphansOptions());

    /// <summary>What the program knows of the kind.</summary>
    public static JobKindInfo Info { get; } =
        new(JobKind.Orphans, "orphans", JobEffect.RemovesDirectories)
        {
            Description = "remove directories of users who are gone",
            Settings = ["store", "to", "trash"],
            Required = ["store"],
            Options = new OrphansOptions(),
            OptionFields =
            [
                Of.Values(
                    "alive",
                    new NameShape("environment source"),
                    "Sources of environments that tell which users exist; nothing is removed unless all of them answer.",
                    (options, sources) => options with { Alive = sources }
                ) with
                {
                    RequiredBy = ["*"],
                },
                Of.Values(
                    "directory-names",
                    new DirectoryNamesShape(),
                    "How the directory of a user is named; with several rules, a directory that matches any of them is in use.",
                    (options, names) => options with { DirectoryNames = names }
                ) with
                {
                    DefaultInWords = "plain",
                },
                Of.Value(
                    "idle",
                    Days,
                    "How long nothing in a directory may have changed before it counts as orphaned.",
                    options => options.Rules.Idle,
                    (options, idle) => options with { Rules = options.Rules with { Idle = idle } }
                ),
                Of.Value(
                    "grace",
                    Days,
                    "Number of days on which a complete check must have found a directory orphaned before it is removed.",
                    options => options.Rules.Grace,
                    (options, grace) => options with { Rules = options.Rules with { Grace = grace } }
                ),
                Of.Value(
                    "notify-before",
                    Days,
                    "How long before its removal a directory is announced.",
                    options => options.Rules.NotifyBefore,
                    (options, notice) => options with { Rules = options.Rules with { NotifyBefore = notice } }
                ),
                Of.Custom(
                    "protect",
                    new ListShape(new DirectoryPatternShape()),
                    "Directories that are never orphaned, by name or pattern.",
                    Protect
                ) with
                {
                    DefaultInWords = "none",
                },
                Of.Value(
                    "auto-clean",
                    new SwitchShape(),
                    "Back up orphaned directories to the stores in to, verify the copies and remove the directories; otherwise they are only reported.",
                    options => options.Rules.IsAutomatic,
                    (options, isAutomatic) => options with { Rules = options.Rules with { IsAutomatic = isAutomatic } }
                ),
            ],
            Validate = Validate,
        };

    private static void Validate(JobConfig job, SectionCheck check)
    {
        var rules = job.OptionsOf<OrphansOptions>().Rules;
        check.Known("environments", "alive");
        check.Local("store", "environments mount directories of this machine");
        if (rules.IsAutomatic && job.To.Count == 0 && !check.IsBroken("to"))
            check.Error(
                "to",
                "nothing",
                "the stores that orphaned directories are backed up to before they are removed",
                at: check.PlaceOf("auto-clean")
            );
        if (rules.NotifyBefore > rules.Grace)
            check.Contradiction("notify-before", "grace", "a directory cannot be announced before it is found");
        check.NoCopy(job, "store", "the store that users work in", "removed directories");
    }

    private static OrphansOptions Protect(OrphansOptions options, SettingsMap settings, string path) =>
        options with
        {
            Rules = options.Rules with
            {
                Protected = [.. settings.Texts(path).Select(pattern => FilterRule.Parse($"- /{pattern}", path))],
            },
        };
}
