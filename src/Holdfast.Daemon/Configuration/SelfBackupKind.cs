using Holdfast.Adapters.Secrets;

namespace Holdfast.Daemon.Configuration;

/// <summary>Options of jobs of kind <c>self-backup</c>.</summary>
public sealed record SelfBackupOptions : JobOptions
{
    /// <summary>The passphrase of the archives; null only in a configuration with errors.</summary>
    public Secret? Passphrase { get; init; }

    /// <summary>Number of archives that each destination keeps.</summary>
    public int Archives { get; init; } = 14;
}

/// <summary>Jobs that back up Holdfast's own configuration, state and keys, encrypted.</summary>
internal static class SelfBackupKind
{
    private static readonly RecordFields<SelfBackupOptions> Of = new(new SelfBackupOptions());

    /// <summary>What the program knows of the kind.</summary>
    public static JobKindInfo Info { get; } =
        new(JobKind.SelfBackup, "self-backup", JobEffect.WritesArchives)
        {
            Description = "back up Holdfast itself",
            RecordedName = "own-state",
            Settings = ["to"],
            Required = ["to"],
            NotPlannable = "each run writes a new archive",
            Options = new SelfBackupOptions(),
            OptionsFollow = "max-age",
            OptionFields =
            [
                Of.Value(
                    "passphrase",
                    new SecretShape(mayStandHere: false),
                    "Passphrase of the archives: file:PATH, env:NAME or command:PROGRAM. Without it they cannot be read.",
                    (options, passphrase) => options with { Passphrase = passphrase }
                ) with
                {
                    RequiredBy = ["*"],
                },
                Of.Value(
                    "archives",
                    new CountShape(1, 10_000),
                    "Number of archives of this machine to keep in each destination.",
                    options => options.Archives,
                    (options, archives) => options with { Archives = archives }
                ),
            ],
            Validate = Validate,
        };

    // The key would be lost together with this machine, which is when the archive is needed.
    private static void Validate(JobConfig job, SectionCheck check)
    {
        const string Expected = "a store that can be read without that key: archives are encrypted already";
        const string Advice =
            "keep a copy of the key elsewhere, or the archives cannot be read when this machine is lost";
        foreach (
            var (name, at) in check.NamesOf("to").Where(to => check.Config.FindStore(to.Name)?.Encrypt is not null)
        )
            check.Warn("to", $"'{name}', which is encrypted with a key of this machine", Expected, Advice, at);
    }
}
