using Holdfast.Engine.Planning;

namespace Holdfast.Daemon.Configuration;

/// <summary>Jobs that compare stores with what is recorded of them.</summary>
internal static class VerifyKind
{
    public static JobKindInfo Info { get; } =
        new(JobKind.Verify, "verify", JobEffect.None)
        {
            Description = "compare copies with the record",
            Settings = ["from", "to", "store"],
            CreatePlanner = CreatePlanner,
            ChecksAnotherJob = true,
            Validate = Validate,
        };

    private static VerifyPlanner CreatePlanner(PlannerInput input)
    {
        var (parts, part) = JobRules.ReadShare(input.Job, input.Turn ?? JobRules.DayOf(input.Config, input.Now));
        return new VerifyPlanner(parts, part, input.Known, JobRules.Mirror(input.Writer ?? input.Job, input.Now));
    }

    private static void Validate(JobConfig job, SectionCheck check)
    {
        if (check.IsBroken("from") || check.IsBroken("to") || check.IsBroken("store"))
            return;
        var isPair = job.From is not null || job.To.Count > 0;
        if (isPair && job.Store is not null)
            check.Error(
                "store",
                "'store' with 'from' and 'to'",
                "either two stores to compare, or one",
                "remove one of the two",
                check.PlaceOf("from") ?? check.PlaceOf("to")
            );
        else if (!isPair && job.Store is null)
            check.Error("store", "nothing", "'from' and 'to' to compare stores, or 'store' for one");
        else if (isPair && (job.From is null || job.To.Count == 0))
            check.Error(job.From is null ? "from" : "to", "nothing", "'from' and 'to' together", at: job.Place);
    }
}
