namespace Holdfast.Daemon.Configuration;

/// <summary>Options of jobs of kind <c>archive</c>.</summary>
public sealed record ArchiveOptions : JobOptions
{
    /// <summary>Name of a <c>consolidate</c> job: only databases whose rows it has merged are archived. Null for all files.</summary>
    public string? OnlyIf { get; init; }

    /// <summary>How full the disk of the source may remain, in percent: no more files are removed than necessary. Null to remove all that are archived.</summary>
    public double? TargetFull { get; init; }

    /// <summary>Whether the source is a copy of another node's data. All of it is archived, links too, and the run removes nothing.</summary>
    internal bool IsOfCopy { get; init; }
}

/// <summary>Jobs that move old files to other stores, compressed.</summary>
internal static class ArchiveKind
{
    private static readonly RecordFields<ArchiveOptions> Of = new(new ArchiveOptions());

    /// <summary>What the program knows of the kind.</summary>
    public static JobKindInfo Info { get; } =
        new(JobKind.Archive, "archive", JobEffect.CopiesFiles)
        {
            Description = "move old files elsewhere, compressed",
            Settings = ["from", "to"],
            Required = ["from", "to"],
            CreatePlanner = JobKinds.Mirror,
            KeepsVersions = true,
            HasRetries = true,
            RemovesSource = true,
            DefaultInterval = TimeSpan.FromDays(1),
            Options = new ArchiveOptions(),
            OptionsFollow = "max-age",
            OptionFields =
            [
                Of.Value(
                    "only-if",
                    new NameShape("job"),
                    "A consolidate job: only databases whose rows it has merged are archived.",
                    (options, job) => options with { OnlyIf = job }
                ) with
                {
                    DefaultInWords = "all old files are archived",
                },
                Of.Value(
                    "target-full",
                    new PercentShape(),
                    "How full the disk of the source, or a store with copies of the share, may remain: the oldest data is removed until it is no fuller.",
                    (options, percent) => options with { TargetFull = percent }
                ) with
                {
                    DefaultInWords = "all archived files are removed; for copies, target-full of their stores",
                },
            ],
            Validate = Validate,
        };

    private static void Validate(JobConfig job, SectionCheck check)
    {
        check.Local("from", "only there it is known whether a program still writes to a file");
        check.NoCopy(job, "from", "the store that the files come from", "archived files");
        check.Known("jobs", "only-if");
        if (job.OptionsOf<ArchiveOptions>().OnlyIf is not { } name || check.Config.FindJob(name) is not { } merging)
            return;
        if (merging.Kind != JobKind.Consolidate)
            check.Error(
                "only-if",
                $"'{name}', a job of kind {merging.KindInfo.Name}",
                "a job of kind consolidate",
                other: merging.Place
            );
        else if (merging.From != job.From)
            check.Error(
                "only-if",
                $"'{name}', which merges the databases of '{merging.From}'",
                $"a job that merges those of '{job.From}'",
                other: merging.Place
            );
    }
}
