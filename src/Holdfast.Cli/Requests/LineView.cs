using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Contracts.Events;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows each row as a line or a few, as it comes.</summary>
internal sealed class LineView(Screen screen) : IView
{
    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        switch (type)
        {
            case RowTypes.Run when data.Deserialize(RowJson.Default.RunRow) is { } run:
                Run(run);
                break;
            case RowTypes.Operation when data.Deserialize(RowJson.Default.OperationRow) is { } operation:
                screen.Line(Operation(operation));
                break;
            case RowTypes.Estimate when data.Deserialize(RowJson.Default.EstimateRow) is { } estimate:
                foreach (var line in Estimates.Lines(estimate)) screen.Line($"  {screen.Paint(Printable.Text(line), Tone.Faint)}");
                break;
            case RowTypes.Finding when data.Deserialize(RowJson.Default.FindingRow) is { } finding:
                Finding(finding);
                break;
            case RowTypes.Check when data.Deserialize(RowJson.Default.CheckRow) is { } check:
                Check(check);
                break;
            case RowTypes.Decision when data.Deserialize(RowJson.Default.DecisionRow) is { } decision:
                var by = decision.By == "baseline" ? "record of the last run" : decision.By;
                screen.Line(Printable.Text($"{decision.Job ?? "-"}: {decision.Decision} ({by}{(decision.Origin is null ? "" : $", {decision.Origin}")})"));
                break;
            case RowTypes.Copy when data.Deserialize(RowJson.Default.CopyRow) is { } copy:
                Copy(copy);
                break;
            case RowTypes.Report when data.Deserialize(RowJson.Default.ReportRow) is { } report:
                foreach (var line in report.Text.Split('\n')) screen.Line(Printable.Text(line.TrimEnd('\r')));
                if (report.File is not null) screen.Note(Printable.Text($"Saved to {report.File}"));
                break;
            case RowTypes.Event when data.Deserialize(EventJson.Default.EventRecord) is { } happened:
                Event(happened);
                break;
            case RowTypes.User when data.Deserialize(RowJson.Default.UserRow) is { } user:
                screen.Line($"{user.Name.PadRight(24)} {user.Role.PadRight(9)} {screen.Paint($"since {user.Created.ToLocalTime():yyyy-MM-dd}", Tone.Faint)}{Limits(user)}");
                break;
            case RowTypes.ImportedUser when data.Deserialize(RowJson.Default.ImportedUserRow) is { } made:
                var result = made.Problem is { } problem ? $"skipped: {problem}"
                    : made.Password is { } password ? $"password: {password}" : "would be created";
                screen.Line(Printable.Text($"{made.Name,-24} {string.Join(", ", made.Directories)}  {result}"));
                break;
            case RowTypes.Token when data.Deserialize(RowJson.Default.TokenRow) is { } token:
                Token(token);
                break;
            case RowTypes.JoinToken when data.Deserialize(RowJson.Default.JoinTokenRow) is { } token:
                JoinToken(token);
                break;
            case RowTypes.Setup when data.Deserialize(RowJson.Default.SetupRow) is { } setup:
                screen.Note("Open this link on the daemon's machine to create the first account, an administrator. Keep it secret:");
                screen.Line(Printable.Text(setup.Url));
                break;
            case RowTypes.TakeOver when data.Deserialize(RowJson.Default.TakeOverRow) is { } takeOver:
                screen.Line(Printable.Text(takeOver.Message));
                break;
            default:
                screen.Line(Printable.Text(data.GetRawText()));
                break;
        }
    }

    /// <inheritdoc/>
    public void End()
    {
        // Every row was shown as it came.
    }

    private void Run(RunRow run)
    {
        var time = run.Ended is { } ended ? $"  {HumanFormat.Time(ended - run.Started)}" : "";
        var state = screen.Paint(StatusText.OfRun(run.State), StatusColors.OfRun(run.State));
        screen.Line($"{Printable.Text(RunSummary.Way(run))}  {state}  {RunSummary.Text(run)}{screen.Paint(time, Tone.Faint)}  {screen.Paint(run.Id, Tone.Faint)}");
        if (run.Message is { } message) screen.Line($"  {Printable.Text(message)}");
        Attention(run);
        if (run.State == "refused") screen.Line($"  show what waits: holdfast plan --run {run.Id}\n  approve it: holdfast approve {run.Id}");
    }

    // Files that were skipped are no changes, and a run without changes looks like one with nothing to do.
    private void Attention(RunRow run)
    {
        foreach (var finding in run.Findings ?? []) Finding(finding);
        var shown = run.Findings?.Where(finding => finding.Severity != "info").Sum(finding => finding.Count) ?? 0;
        var rest = (run.Warnings ?? 0) - shown;
        if (rest > 0) screen.Line($"  {screen.Paint($"{HumanFormat.Of(rest, shown == 0 ? "finding" : "more finding")} {(rest == 1 ? "needs" : "need")} attention", Tone.Warning)}{(shown == 0 ? ": holdfast findings" : "")}");
    }

    private string Operation(OperationRow operation)
    {
        var path = PathFormat.Of(operation.Path, operation.PathB64);
        var name = operation.From is null ? path : $"{PathFormat.Of(operation.From, operation.FromB64)} → {path}";
        var size = operation.Bytes > 0 ? $"  {HumanFormat.Bytes(operation.Bytes)}" : "";
        var end = operation.Outcome is null ? "" : $"  {screen.Paint(operation.Outcome, StatusColors.OfOutcome(operation.Outcome))}";
        var why = operation.Message is null ? operation.Reason : $"{operation.Reason}: {operation.Message}";
        return $"{screen.Paint(operation.Kind.PadRight(16), StatusColors.OfKind(operation.Kind))} {Printable.Text(name.Length == 0 ? "/" : name)}{size}{end}  {screen.Paint(Printable.Text(why), Tone.Faint)}";
    }

    private void Finding(FindingRow finding)
    {
        screen.Line($"{screen.Paint(finding.Severity.PadRight(8), StatusColors.OfSeverity(finding.Severity))} {Printable.Text($"{FindingsView.Place(finding) ?? finding.Job}: {finding.Message} ({finding.Code}{(finding.State == "open" ? "" : $", {finding.State}")})")}");
        if (finding.Advice is { } advice) screen.Line($"         {Printable.Text(advice)}");
    }

    private void Check(CheckRow check)
    {
        var subject = check.Subject is null ? check.Check : $"{check.Check} {check.Subject}";
        screen.Line($"{screen.Paint(check.Result.PadRight(8), StatusColors.OfSeverity(check.Result))} {Printable.Text($"{subject}: {check.Message}")}");
        if (check.Advice is { } advice) screen.Line($"         {Printable.Text(advice)}");
    }

    private void Event(EventRecord happened)
    {
        var severity = screen.Paint(happened.Severity.PadRight(8), StatusColors.OfSeverity(happened.Severity));
        var time = happened.Time.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", System.Globalization.CultureInfo.InvariantCulture);
        screen.Line($"{screen.Paint($"{happened.Number,6}  {time}", Tone.Faint)}  {severity} {happened.Name.PadRight(18)} {Printable.Text(happened.Message)}");
    }

    private static string Limits(UserRow user) => user.Directories is null ? "" : Printable.Text(
        $"  {string.Join(", ", user.Directories.Select(one => $"{one.Store}:{one.Path} as {one.Owner}"))}"
        + (user.UsedBytes is { } used ? $"  {HumanFormat.Bytes(used)}" : "")
        + (user.Quota is { } quota ? $"  quota {HumanFormat.Bytes(quota)}" : ""));

    private void Token(TokenRow token)
    {
        if (token.Token is { } secret)
        {
            screen.Note("Copy the token now; it is shown only once:");
            screen.Line(secret);
            return;
        }
        var used = token.Used is { } moment ? $"used {moment.ToLocalTime():yyyy-MM-dd}" : "never used";
        var end = token.Expires is { } expires ? $", expires {expires.ToLocalTime():yyyy-MM-dd HH:mm}" : "";
        screen.Line($"{token.Id}  {token.Name.PadRight(24)} {token.Role.PadRight(9)} {screen.Paint($"{used}{end}", Tone.Faint)}");
    }

    private void JoinToken(JoinTokenRow token)
    {
        screen.Note($"{HumanFormat.Of(token.Uses, "machine")} can join with this token until {token.Expires.ToLocalTime():yyyy-MM-dd HH:mm}, with the role {token.Role}. Keep it secret:");
        screen.Line(Printable.Text(token.Token));
        screen.Note($"Next, on the other machine: holdfast cluster join --share NAME=DIR{(token.Replaces is null ? "" : " --fetch")}   and paste the token");
    }

    private void Copy(CopyRow copy)
    {
        var size = copy.Bytes is { } bytes ? $"  {HumanFormat.Bytes(bytes)}" : "";
        var changed = copy.Modified is { } modified ? $"  {modified.ToLocalTime():yyyy-MM-dd HH:mm:ss}" : "";
        var hash = copy.Hash is { Length: > 12 } digest ? $"  sha256 {digest[..12]}…" : "";
        screen.Line($"{screen.Paint(StatusText.OfCopy(copy).PadRight(8), StatusColors.OfCopy(copy.State))} {Printable.Text($"{copy.Store}:{PathFormat.Of(copy.Path, copy.PathB64)}")}{size}{changed}{hash}{(copy.Message is null ? "" : Printable.Text($"  {copy.Message}"))}");
    }
}
