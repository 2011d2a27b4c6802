using Holdfast.Contracts;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Restores a directory of a lost machine that no job saved, as the sources that jobs had in it.</summary>
/// <param name="path">The directory.</param>
/// <param name="sources">The outermost of those sources.</param>
/// <param name="others">Snapshots of restic that have further parts of it.</param>
internal sealed class SourcesBelow(TreePath path, List<TreePath> sources, List<SavedPart> others)
{
    /// <summary>Finds them for a restore with <c>--backup</c>; null if one snapshot is the better answer.</summary>
    public static async Task<SourcesBelow?> FindAsync(CommandCall call, CancellationToken cancellation)
    {
        if (await BackupCall.FindMachinePathAsync(call, call.Option("at"), cancellation) is not { } wanted)
            return null;
        var (state, path, moment) = (call.Services.State, wanted.Name.Path, wanted.Moment ?? Moment.Latest);
        var tree = await SavedTree.OpenAsync(state, wanted.Name.Store, wanted.Copies, moment, cancellation);
        return await SeriesChoice.BelowAsync(state, tree.Parts, path, moment, cancellation) is var (sources, others)
            ? new(path, sources, others)
            : null;
    }

    /// <summary>Restores each source, in its place or in that which it has below the target.</summary>
    public async Task<ExitCode> RestoreAsync(Command restore, CommandCall call, CancellationToken cancellation)
    {
        var exit = ExitCode.Done;
        foreach (var source in sources.OrderBy(one => OwnerMap.RankOf($"/{one.Utf8}")))
        {
            try
            {
                exit = RunHandler.Worse(exit, await restore(CallFor(call, source), cancellation));
            }
            catch (RestoreException e)
            {
                await call.Sink.ErrorAsync($"/{source} was not restored: {e.Message}", cancellation);
                exit = ExitCode.Failed;
            }
        }
        foreach (var other in others)
            await call.Sink.OutputAsync(
                $"Not restored: {other.Copy.Pair.Job} has further parts of /{path}; to restore that snapshot, add: --at {other.Found!.Snapshot.Run}",
                cancellation
            );
        return others.Count > 0 ? RunHandler.Worse(exit, ExitCode.Failed) : exit;
    }

    private CommandCall CallFor(CommandCall call, TreePath source)
    {
        if (call.Option("to") is not ['/', ..] target)
            return call with { Request = call.Request with { Args = [$"/{source.Utf8}"] } };
        var top = call.Request.Args[0].EndsWith("/.", StringComparison.Ordinal) ? path : path.Parent;
        var options = new Dictionary<string, string>(call.Request.Options)
        {
            ["to"] = Path.Join(target, (top.IsRoot ? source : source.Rebase(top, TreePath.Root)).Utf8),
        };
        return call with { Request = call.Request with { Args = [$"/{source.Utf8}/."], Options = options } };
    }
}
