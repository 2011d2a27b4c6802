using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Guarding;
using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;

namespace Holdfast.Engine.Running;

/// <summary>
/// Asks whether a mass change was intended, where a destination keeps versions. Everything is copied at once; what waits for the answer is the removal of the
/// versions from before the change, and of deleted files. The runs after it repeat the question until somebody answers it.
/// </summary>
internal sealed class VersionQuestion(IStateDb state, RunRequest request)
{
    // What the run that first asked could not do says nothing about the runs that repeat its question.
    private const RunReasons Results = RunReasons.FreeSpace | RunReasons.ChangedFiles
        | RunReasons.UnlistedDirectories | RunReasons.CatalogError | RunReasons.HookError;

    /// <summary>The result of a run: it needs approval if too much was replaced or lost, or an earlier question is open.</summary>
    /// <param name="run">The run.</param>
    /// <param name="pair">Its records.</param>
    /// <param name="replaced">Files that it replaced, at the root and by top-level directory.</param>
    /// <param name="facts">Its plan.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<RunRecord> AskAsync(RunRecord run, SyncPair pair, IReadOnlyDictionary<TreePath, long> replaced, PlanFacts facts, CancellationToken cancellation)
    {
        var open = request.Question is { HasSaved: true, First: var first } && IsGuarded(first) ? first : null;
        if (open is not null && request.Scope.IsAll && await AreFilesBackAsync(pair, facts, cancellation)) open = null;
        var asked = (open?.Reasons ?? RunReasons.None) & ~Results;
        var overwritten = await CheckOverwrittenAsync(TreePath.Root, facts.DestinationEntries);
        // The other sources of a list must not hide the loss of one.
        foreach (var top in request.Joined?.Available.Select(store => TreePath.From(store.Name)) ?? [])
            overwritten ??= await CheckOverwrittenAsync(top, (await state.Views.SizeAsync(pair, top, cancellation)).Files);
        var vanished = request.ExpiresDeleted ? PlanGuard.CheckVanished(facts, request.Guards) : null;
        if (overwritten is null && vanished is null)
            return open is not null && request.Scope.IsAll ? run.Asking(asked, open.Message ?? "", open.PlanDigest!) : run;
        var text = RunResults.Join(
            overwritten is null ? null : $"{overwritten.Text}; {(run.Tally.Failed > 0 ? "" : "everything is saved, and ")}earlier versions are kept until this is approved",
            vanished is null ? null : Describe(vanished),
            open?.Message is { } earlier ? RunResults.Condense(earlier) : null);
        asked |= RunReasons.Overwritten | (overwritten?.Reason ?? RunReasons.None) | (vanished is null ? RunReasons.None : vanished.Reason | RunReasons.MaxDelete);
        return run.Asking(asked, text!, await DigestAsync(run.Id, open, cancellation));

        async Task<Refusal?> CheckOverwrittenAsync(TreePath top, long entries)
        {
            var (count, did) = (replaced.GetValueOrDefault(top), top.IsRoot ? "overwrote" : $"in {top}, overwrote");
            if (PlanGuard.Exceeds(request.Guards.MaxOverwrite, count + Math.Min(facts.VanishedFiles, facts.Tally.Creates), entries))
                count += await CountSuffixedAsync(run.Id, top, cancellation);
            return PlanGuard.CheckReplaced(count, entries, request.Guards, did)
                ?? (count > 0 && !request.Scope.IsAll && !asked.HasFlag(RunReasons.MaxOverwrite) ? await CheckLastHourAsync(pair, top, entries, did, cancellation) : null);
        }
    }

    /// <summary>The result of an approved first run, whose source lacks files that may not be restored yet.</summary>
    public async Task<RunRecord> AskUnrestoredAsync(RunRecord run, CancellationToken cancellation)
    {
        await Questions.AnswerAsync(state, run, cancellation);
        var lacking = PlanGuard.Unrestored(run.Tally.Gone);
        var reasons = lacking.Reason | RunReasons.MaxDelete | RunReasons.Overwritten;
        return run.Asking(reasons, Describe(lacking), await DigestAsync(run.Id, run, cancellation));
    }

    private static string Describe(Refusal vanished) =>
        $"{vanished.Text}; their copies are kept until this is approved, and then expire by keep.deleted";

    // Ransomware mostly overwrites a file by replacing it with one whose name has another extension appended.
    private async Task<long> CountSuffixedAsync(string run, TreePath top, CancellationToken cancellation)
    {
        var gone = await PathsOf(OperationKind.Vacate).ToHashSetAsync(null, cancellation);
        return await PathsOf(OperationKind.Create).LongCountAsync(TakesPlace, cancellation);

        IAsyncEnumerable<TreePath> PathsOf(OperationKind kind) =>
            state.Runs.OutcomesAsync(run, cancellation).Select(one => one.Operation).Where(one => one.Kind == kind && !one.IsOfDirectory && (top.IsRoot || one.Path.IsBelow(top))).Select(one => one.Path);

        bool TakesPlace(TreePath path)
        {
            for (var name = path.Name; name.LastIndexOf((byte)'.') is > 0 and var dot; name = name[..dot])
                if (gone.Remove(path.Parent.Child(name[..dot]))) return true;
            return false;
        }
    }

    // A watching job sees a mass change in parts. Files that change all the time are no part of it.
    private async Task<Refusal?> CheckLastHourAsync(SyncPair pair, TreePath top, long entries, string did, CancellationToken cancellation)
    {
        var since = request.Run.Started - Questions.Together;
        return Check(await state.Snapshots.CountOverwrittenAsync(pair, top, since, since - Questions.Together, count => Check(count) is not null, cancellation));

        Refusal? Check(long count) => PlanGuard.CheckReplaced(count, entries, request.Guards, $"within the last hour, {did}");
    }

    // Whether all open questions are about lost files, and too few of them are still lost to ask about.
    private async Task<bool> AreFilesBackAsync(SyncPair pair, PlanFacts facts, CancellationToken cancellation)
    {
        var open = (await Questions.OpenAsync(state, request.Run.Job, request.Run.Destination, cancellation)).Where(one => one.HasSaved).ToList();
        if (open.Count == 0 || open.Any(one => (one.First.Reasons & ~(Results | RunReasons.NotRestored)) != (RunReasons.MaxDelete | RunReasons.Overwritten))) return false;
        var unrestored = open.Where(one => one.First.Reasons.HasFlag(RunReasons.NotRestored)).Select(one => one.First.Started.ToUnixTimeSeconds()).ToHashSet();
        var since = (open.Min(one => one.First.Started) - Questions.Together).ToUnixTimeSeconds();
        var asked = open.Min(one => one.First.Started).ToUnixTimeSeconds();
        var (files, bytes, older, olderBytes, left) = (0L, 0L, 0L, 0L, 0L);
        await foreach (var row in state.Baselines.ReadAsync(pair, Scope.All, cancellation))
        {
            if (row.IsDirectory) continue;
            if (unrestored.Contains(row.GoneAt)) return false;
            if (row.GoneAt >= since) (files, bytes) = (files + 1, bytes + row.Size);
            // What was added since makes the loss no smaller.
            if (row.PlacedAt < asked) (older, olderBytes) = (older + 1, olderBytes + row.Size);
            if (row.GoneAt == 0) left += row.Size;
        }
        var lost = facts with { VanishedFiles = files, VanishedBytes = bytes, NewBytes = 0, DestinationEntries = older, DestinationBytes = olderBytes, LeftBytes = left };
        return PlanGuard.CheckVanished(lost, request.Guards) is null;
    }

    // A question ends when its guard is switched off.
    private bool IsGuarded(RunRecord first) =>
        (first.Reasons.HasFlag(RunReasons.MaxDelete) && !request.Guards.MaxDelete.IsNone)
        || ((first.Reasons & (RunReasons.MaxDelete | RunReasons.MaxOverwrite)) != RunReasons.MaxDelete && !request.Guards.MaxOverwrite.IsNone);

    private async Task<string> DigestAsync(string run, RunRecord? open, CancellationToken cancellation)
    {
        using var digest = new PlanDigest();
        if (open is not null) digest.AddLine(Encoding.ASCII.GetBytes(open.PlanDigest!));
        await foreach (var outcome in state.Runs.OutcomesAsync(run, cancellation))
        {
            var isKept = outcome.TrashPath is not null || request.Destination.Facts.IsRepository;
            if (outcome.Operation.Kind == OperationKind.Vacate || (outcome.Operation.Kind == OperationKind.Replace && isKept))
                digest.Add(HeldPlan.LossOf(outcome.Operation));
        }
        return digest.Finish();
    }
}
