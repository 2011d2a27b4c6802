using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Acknowledges, snoozes and reopens findings, each by itself or with its group.</summary>
internal sealed class FindingMarks(IStateDb state, EventLog events, TimeProvider time)
{
    private const int LongestNote = 1000;

    /// <summary>Acknowledges findings: they are not counted until they close or become more severe.</summary>
    /// <exception cref="JobException">There is no such finding, it is over, or what is said of it makes no sense.</exception>
    public Task<IReadOnlyList<KnownFinding>> AcknowledgeAsync(FindingChoice choice, string? note, string? by, CancellationToken cancellation) =>
        MarkAsync(choice, "acknowledged", new FindingMark(null, Note(note), by, time.GetUtcNow()), by, cancellation);

    /// <summary>Snoozes findings: they are not counted until a given time.</summary>
    /// <exception cref="JobException">There is no such finding, it is over, or what is said of it makes no sense.</exception>
    public Task<IReadOnlyList<KnownFinding>> SnoozeAsync(FindingChoice choice, DateTimeOffset until, string? note, string? by, CancellationToken cancellation) =>
        until <= time.GetUtcNow() ? throw new JobException($"the end of the snooze is in the past: {HumanFormat.Utc(until)}")
            : MarkAsync(choice, "snoozed", new FindingMark(until, Note(note), by, time.GetUtcNow()), by, cancellation);

    /// <summary>Reopens findings that were acknowledged or snoozed.</summary>
    /// <exception cref="JobException">There is no such finding, or it is over.</exception>
    public Task<IReadOnlyList<KnownFinding>> ReopenAsync(FindingChoice choice, string? by, CancellationToken cancellation) => MarkAsync(choice, "open", null, by, cancellation);

    /// <summary>The findings that are meant, the given one first.</summary>
    /// <exception cref="JobException">There is no such finding.</exception>
    public async Task<IReadOnlyList<KnownFinding>> FindAsync(FindingChoice choice, CancellationToken cancellation)
    {
        var known = await state.Findings.FindAsync(choice.Id, cancellation) ?? throw new JobException(FormattableString.Invariant($"finding {choice.Id} not found; see: holdfast findings"));
        if (!choice.IsGroup) return [known];
        var alike = await state.Findings.ListAsync(new FindingFilter { Job = known.Job, WithClosed = known.Closed is not null }, int.MaxValue, cancellation);
        return [known, .. FindingRows.Group(alike, time.GetUtcNow()).First(group => group.Members.Any(member => member.Id == known.Id)).Members.Where(member => member.Id != known.Id)];
    }

    private async Task<IReadOnlyList<KnownFinding>> MarkAsync(FindingChoice choice, string word, FindingMark? mark, string? by, CancellationToken cancellation)
    {
        var found = await FindAsync(choice, cancellation);
        if (!await state.Findings.MarkAsync([.. found.Select(known => known.Id)], mark, cancellation)) throw new JobException(FormattableString.Invariant($"finding {choice.Id} is closed"));
        var (first, path) = (found[0], found[0].Finding.Path.ToString());
        var data = new FindingMarkedData(first.Id, first.Finding.Code, path, word, mark?.Note, mark?.Until, by) { Count = found.Count };
        var others = found.Count > 1 ? $" and {HumanFormat.Of(found.Count - 1, "other")} like it" : "";
        events.Publish(EventRecords.Of(
            EventNames.FindingMarked, time.GetUtcNow(), Severity.Info, $"finding '{first.Finding.Message}' of {path}{others} marked as {word}", data, EventJson.Default.FindingMarkedData) with { Job = first.Job, Store = first.Finding.Store });
        return [.. found.Select(known => known with { Mark = mark })];
    }

    private static string? Note(string? note) => note is { Length: > LongestNote } ? throw new JobException($"the note is longer than {LongestNote} characters") : note;
}

/// <summary>Which findings are meant.</summary>
/// <param name="Id">Number of one.</param>
/// <param name="IsGroup">Whether all of its group are meant.</param>
internal readonly record struct FindingChoice(long Id, bool IsGroup = false);
