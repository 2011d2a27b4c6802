using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Status;

namespace Holdfast.Cli.Rendering;

/// <summary>States as people read them. JSON output keeps the words of the contract.</summary>
internal static class StatusText
{
    /// <summary>Of a job.</summary>
    public static string OfJob(JobStatus job) => job switch
    {
        { State: "needs-approval" } => "needs approval",
        { State: "failing" } => "error",
        { State: "waiting", WaitingFor: { } store } => $"waiting for {store}",
        _ => job.State,
    };

    /// <summary>Of a run, also of the last one to a destination.</summary>
    public static string OfRun(string state) => state switch
    {
        "refused" => "needs approval",
        "needs-approval" => "needs approval",
        "absent" => "unavailable",
        "new" => "never run",
        _ => state,
    };

    /// <summary>Of a store.</summary>
    public static string OfStore(string state) => state switch { "present" => "available", "absent" => "unavailable", "failing" => "error", _ => state };

    /// <summary>Of a copy of one file.</summary>
    public static string OfCopy(CopyRow copy) => copy.State switch { "absent" => "missing", "trash" => copy.Snapshot is null ? "in trash" : "earlier", var state => state };

    /// <summary>Of the whole installation.</summary>
    public static string OfHealth(string health) => health switch { "warnings" => "warning", "errors" => "error", _ => health };
}
