namespace Holdfast.Daemon.Configuration;

/// <summary>Options of jobs of kind <c>restore-drill</c>.</summary>
public sealed record RestoreDrillOptions : JobOptions
{
    /// <summary>Number of files to restore.</summary>
    public int Sample { get; init; } = 20;
}

/// <summary>Jobs that restore a sample of files and compare them with what is recorded.</summary>
internal static class RestoreDrillKind
{
    private static readonly RecordFields<RestoreDrillOptions> Of = new(new RestoreDrillOptions());

    /// <summary>What the program knows of the kind.</summary>
    public static JobKindInfo Info { get; } = new(JobKind.RestoreDrill, "restore-drill", JobEffect.None)
    {
        Description = "restore a sample and compare it",
        Settings = ["store"],
        Required = ["store"],
        NotPlannable = "a restore drill changes no store",
        Options = new RestoreDrillOptions(),
        OptionsFollow = "settle",
        OptionFields =
        [
            Of.Value("sample", new CountShape(1, 10_000), "Number of files and versions to restore in each drill, chosen at random.", options => options.Sample, (options, files) => options with { Sample = files }),
        ],
    };
}
