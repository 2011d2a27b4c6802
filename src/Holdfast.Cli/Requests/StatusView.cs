using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Status;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows the status of everything, or of the jobs only.</summary>
internal sealed class StatusView(Screen screen, TimeProvider time, bool jobsOnly) : IView
{
    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type != RowTypes.Status || data.Deserialize(RowJson.Default.StatusRow) is not { } status) return;
        if (jobsOnly)
        {
            Jobs(status.Jobs);
            return;
        }
        Head(status);
        if (status.Jobs.Count > 0) Jobs(status.Jobs);
        if (status.Stores.Count > 0) Stores(status.Stores);
        if (status.Stores.Any(store => store.Requests is not null)) Requests(status.Stores);
        if (status.Runs.Count > 0) Runs(status.Runs);
        if (status.Findings.Count > 0) Findings(status);
    }

    /// <inheritdoc/>
    public void End()
    {
        // The one row was shown as it came.
    }

    private void Head(StatusRow status)
    {
        var daemon = status.DaemonPid is { } pid
            ? $"{screen.Paint("running", Tone.Good)} (pid {pid}{(status.DaemonSince is { } since ? $", up {HumanFormat.Time(time.GetUtcNow() - since)}" : "")}), {status.JobsRunning} of {HumanFormat.Of(status.JobsTotal, "job")} active"
            : $"{screen.Paint("not running", Tone.Warning)} (start it with 'holdfast daemon' or 'holdfast service install')";
        screen.Line($"{screen.Paint("Holdfast", Tone.Strong)} {status.Version}");
        screen.Line($"daemon   {daemon}");
        screen.Line($"health   {screen.Paint(StatusText.OfHealth(status.Health), StatusColors.OfSeverity(status.Health))}{(status.Errors + status.Warnings == 0 ? "" : $"; findings: {HumanFormat.Of(status.Errors, "error")}, {HumanFormat.Of(status.Warnings, "warning")}")}{(status.Acknowledged == 0 ? "" : $", {status.Acknowledged} acknowledged")}");
        if (status.Summary.Length > 0) screen.Line(Printable.Text($"         {status.Summary}"));
        if (status.Problems is [var first, ..]) screen.Line(Printable.Text($"remedy   {first.Remedy}"));
        screen.Line(Printable.Text($"config   {status.ConfigFile}"));
        screen.Line(Printable.Text($"state    {status.StateDirectory}"));
        screen.Line();
    }

    private void Jobs(IReadOnlyList<JobStatus> jobs)
    {
        var grid = new Grid("job", "status", "last result", "last run", "next run", "watching", "details");
        foreach (var job in jobs)
        {
            grid.Add(job.Name, new Cell(StatusText.OfJob(job), job.State == "idle" && job.Health is { } health ? StatusColors.OfSeverity(health) : StatusColors.OfJob(job.State)),
                job.LastResult is null ? "-" : new Cell(StatusText.OfRun(job.LastResult), StatusColors.OfRun(job.LastResult)),
                job.LastEnd is { } ended ? HumanFormat.Ago(ended, time.GetUtcNow()) : "never run",
                Next(job),
                Watching(job), job.State is "idle" or "waiting" ? job.Problem ?? job.Summary : job.Summary);
        }
        grid.Show(screen);
        screen.Line();
        Copies(jobs);
        WaitingFiles(jobs);
    }

    private void WaitingFiles(IReadOnlyList<JobStatus> jobs)
    {
        if (jobs.All(job => job.WaitingFiles.Count == 0)) return;
        var grid = new Grid("changing file", "job", "size", "newest copy", "next copy");
        foreach (var (job, file) in jobs.SelectMany(job => job.WaitingFiles.Select(file => (job, file))))
            grid.Add(file.Path, job.Name, HumanFormat.Bytes(file.Bytes), HumanFormat.Ago(file.CopiedUntil, time.GetUtcNow()), file.Due <= time.GetUtcNow() ? "now" : $"{In(file.Due)}, or when quiet");
        grid.Show(screen);
        screen.Line();
    }

    // With one destination, and all of it there, the job's own line says it all.
    private void Copies(IReadOnlyList<JobStatus> jobs)
    {
        var shown = jobs.Where(job => job.Copies.Count > 1 || job.Copies.Any(copy => copy.Pending > 0)).ToArray();
        if (shown.Length == 0) return;
        var grid = new Grid("copy", "status", "entries", "pending", "last complete");
        foreach (var (job, copy) in shown.SelectMany(job => job.Copies.Select(copy => (job, copy))))
        {
            grid.Add($"{job.Name} → {copy.Store}", new Cell(StatusText.OfRun(copy.State), StatusColors.OfRun(copy.State)), HumanFormat.Count(copy.Entries),
                copy.Pending switch { null => "-", 0 => "0", { } pending => new Cell(HumanFormat.Count(pending), Tone.Warning) },
                copy.UpToDate is { } since ? HumanFormat.Ago(since, time.GetUtcNow()) : "never");
        }
        grid.Show(screen);
        screen.Line();
    }

    // A watched job runs when files change; showing only its next scheduled run would be misleading.
    private string Next(JobStatus job) => job.HeldUntil is { } until ? $"resumes {In(until)}" : (job.NextDue, job.NextRescan) switch
    {
        (null, _) => "-",
        ({ } due, { } rescan) when due >= rescan => $"on change; full scan {In(rescan)}",
        ({ } due, _) => In(due),
    };

    private string In(DateTimeOffset due) => due <= time.GetUtcNow() ? "now" : $"in {HumanFormat.Time(Rounded(due - time.GetUtcNow()))}";

    // Seconds matter only when there are few minutes left.
    private static TimeSpan Rounded(TimeSpan left) => left.TotalMinutes < 10 ? left : TimeSpan.FromMinutes(Math.Round(left.TotalMinutes));

    private static Cell Watching(JobStatus job) => job.Watching switch
    {
        null => "-",
        false => new Cell(job.WatchTrouble ?? "no", Tone.Warning),
        _ => job.Dirty switch { 0 => "yes", < 0 => "yes, full scan pending", _ => $"yes, {HumanFormat.Of(job.Dirty, "change")} pending" },
    };

    private void Stores(IReadOnlyList<StoreRow> stores)
    {
        var grid = new Grid("store", "status", "free", "location");
        foreach (var store in stores)
        {
            var free = store is { FreeBytes: { } bytes, SizeBytes: > 0 and { } size } ? $"{HumanFormat.Bytes(bytes)} ({100 * bytes / size} %)" : "-";
            grid.Add(store.Name, new Cell(StatusText.OfStore(store.State), StatusColors.OfCopy(store.State)), free, store.Message is null ? store.Location : $"{store.Location}: {store.Message}");
        }
        grid.Show(screen);
        screen.Line();
    }

    private void Requests(IReadOnlyList<StoreRow> stores)
    {
        var grid = new Grid("requests to", "in the last", "write or list", "read", "delete", "cost per month");
        foreach (var store in stores)
        {
            if (store.Requests is not { } sent) continue;
            grid.Add(store.Name, HumanFormat.Time(Rounded(TimeSpan.FromSeconds(sent.Seconds))),
                HumanFormat.Count(sent.Puts), HumanFormat.Count(sent.Gets), HumanFormat.Count(sent.Deletes),
                sent.MonthlyCost is { } cost ? Estimates.Money(cost, sent.Currency) : "-");
        }
        grid.Show(screen);
        screen.Line();
    }

    private void Runs(IReadOnlyList<RunRow> runs)
    {
        var grid = new Grid("recent run", "job", "result", "ended", "details");
        foreach (var run in runs)
            grid.Add(run.Id, RunSummary.Way(run), new Cell(StatusText.OfRun(run.State), StatusColors.OfRun(run.State)), run.Ended is { } ended ? HumanFormat.Ago(ended, time.GetUtcNow()) : "-", run.Message ?? RunSummary.Text(run));
        grid.Show(screen);
        screen.Line();
    }

    private void Findings(StatusRow status)
    {
        var lines = new LineView(screen);
        foreach (var finding in status.FindingGroups) lines.Row(RowTypes.Finding, JsonSerializer.SerializeToElement(finding, RowJson.Default.FindingRow));
        if (status.Errors + status.Warnings > status.FindingGroups.Sum(finding => finding.Count)) screen.Line("Show all findings with: holdfast findings");
    }
}
