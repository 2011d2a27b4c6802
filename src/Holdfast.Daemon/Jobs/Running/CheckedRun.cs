using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Model;
using Holdfast.Engine.Planning;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>A run of a verify job.</summary>
/// <param name="Request">The run, with its open stores.</param>
/// <param name="Writer">The job that copied the files.</param>
/// <param name="Stores">Opens stores.</param>
/// <param name="OtherDestinations">Names of the other stores with copies of the same source.</param>
internal sealed record CheckedRun(
    RunRequest Request,
    JobConfig Writer,
    StoreOpener Stores,
    IReadOnlyList<string> OtherDestinations
)
{
    private VerifyPlanner Planner => (VerifyPlanner)Request.Planner;

    /// <summary>Whether a share of the content is read.</summary>
    public bool ReadsContent => Planner.ReadsContent;

    /// <summary>Whether a version of a path is read.</summary>
    public bool Reads(TreePath path, TreePath place) => Planner.ReadsVersion(path, place);
}
