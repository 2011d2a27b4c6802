using System.Globalization;
using System.Text.Json;
using Holdfast.Adapters.Secrets;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Jobs.Problems;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Monitoring;

/// <summary>
/// Sends notifications of events. Messages are stored before the first attempt and deleted after they were sent, so neither a restart nor a broken
/// channel loses them. Failed messages are sent again for three days, with increasing delays.
/// </summary>
internal sealed class AlertDispatcher(HoldfastConfig config, IStateDb state, EventLog events, AlertContext parts)
{
    private const string Name = "alerts";
    private const string Week = "summary-week";
    private const int Page = 500;
    private const int MaxAtOnce = 1000;
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(2);
    private static readonly TimeSpan LongestDigest = TimeSpan.FromDays(32);
    private static readonly TimeSpan Recent = TimeSpan.FromDays(1);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(3);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    // Somebody waits for the result.
    private static readonly TimeSpan TestPatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestHold = TimeSpan.FromMinutes(2);
    private readonly AlertPlanner _planner = new(config.Notifications, config.TimeZone);
    private readonly NoticeText _text = new(parts.Host, config.TimeZone);
    private readonly HashSet<string> _well = new(StringComparer.Ordinal);
    private readonly HashSet<string> _held = new(StringComparer.Ordinal);
    private IReadOnlyCollection<string> _wereRunning = [];
    private bool _isBegun;

    /// <summary>Creates and sends messages until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        _isBegun = false;
        while (true)
        {
            var more = events.NextAsync();
            await TakeAsync(cancellation);
            await SendAsync(cancellation);
            var wait = await WaitAsync(cancellation);
            using var sleep = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            await Task.WhenAny(more, Task.Delay(wait, parts.Time, sleep.Token));
            await sleep.CancelAsync();
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Sets the starting point when notifications are configured for the first time: only later events are reported.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        if (_isBegun) return;
        _planner.Begin(await state.Alerts.StandingAsync(cancellation));
        if (await state.Alerts.CursorAsync(Name, cancellation) is null) await state.Alerts.RecordAsync(Name, await state.Events.NewestAsync(cancellation), [], [], cancellation);
        _isBegun = true;
    }

    /// <summary>Creates messages for new events.</summary>
    public async Task TakeAsync(CancellationToken cancellation)
    {
        await BeginAsync(cancellation);
        // The results of all other runs are among the events after the flush.
        _wereRunning = parts.Running();
        await events.FlushAsync();
        await QueueSummaryAsync(cancellation);
        while (true)
        {
            var after = await state.Alerts.CursorAsync(Name, cancellation) ?? 0;
            var page = await state.Events.ReadAfterAsync(after, EventFilter.All, Page, cancellation);
            if (page.Count > 0) _planner.DiskOf = await DisksAsync(cancellation);
            foreach (var happened in page)
                if (happened.Time > parts.Time.GetUtcNow() - Recent) _planner.Take(EventRecords.Of(happened));
            if (page.Count == 0) _planner.Settle(parts.Time.GetUtcNow());
            var (messages, alerts) = _planner.Finish();
            if (page.Count > 0 || alerts.Count > 0) await state.Alerts.RecordAsync(Name, page.Count > 0 ? page[^1].Number : after, messages, alerts, cancellation);
            if (page.Count == 0) return;
        }
    }

    // The first week only begins the count.
    private async Task QueueSummaryAsync(CancellationToken cancellation)
    {
        var channels = config.Notifications.Channels.Where(channel => channel.SummarySchedule == SummaryRule.Weekly).ToArray();
        if (channels.Length == 0) return;
        var now = parts.Time.GetUtcNow();
        var (week, last) = (WeeklySummary.WeekOf(now, config.TimeZone), await state.Alerts.CursorAsync(Week, cancellation));
        if (week == last) return;
        var item = week > last ? JsonSerializer.Serialize(await SummaryAsync(cancellation), AlertJson.Default.AlertItem) : null;
        NewMessage[] messages = item is null ? [] : [.. channels.Select(channel => new NewMessage(channel.Name, item, now))];
        await state.Alerts.RecordAsync(Week, week, messages, [], cancellation);
    }

    private async Task<AlertItem> SummaryAsync(CancellationToken cancellation) => await WeeklySummary.ReadAsync(
        config, state.Runs, await parts.ReadHealth(cancellation), parts.Time.GetUtcNow(), cancellation);

    private async Task<Func<string, string>> DisksAsync(CancellationToken cancellation)
    {
        var disks = (await state.Stores.ListAsync(cancellation)).OrderBy(store => store.SeenAt).GroupBy(store => store.Name, StringComparer.Ordinal)
            .ToDictionary(stores => stores.Key, stores => stores.Last().Disk, StringComparer.Ordinal);
        return store => disks.GetValueOrDefault(store, store);
    }

    /// <summary>Sends the messages that are due.</summary>
    public async Task SendAsync(CancellationToken cancellation)
    {
        var waiting = await state.Alerts.WaitingAsync(cancellation);
        _held.Clear();
        foreach (var channel in waiting.GroupBy(message => message.Channel))
        {
            var now = parts.Time.GetUtcNow();
            if (NextOf(channel, now) > now) continue;
            var due = channel.Where(message => DueOf(message, now) <= now).Take(MaxAtOnce).ToArray();
            if (config.Notifications.Find(channel.Key) is not { } found) await state.Alerts.RemoveAsync([.. due.Select(message => message.Number)], cancellation);
            else await SendAsync(found, due, cancellation);
        }
    }

    private async Task SendAsync(ChannelConfig channel, WaitingMessage[] due, CancellationToken cancellation)
    {
        var items = due.Select(message => JsonSerializer.Deserialize(message.Item, AlertJson.Default.AlertItem)!).ToArray();
        if (channel.IsForPeople && AwaitsResult(items))
        {
            _held.Add(channel.Name);
            return;
        }
        var copies = CopyRisk.Of(config, (await parts.ReadHealth(cancellation)).Jobs);
        var numbers = due.Select(message => message.Number).ToArray();
        var id = string.Create(CultureInfo.InvariantCulture, $"{channel.Name}-{numbers[0]}-{numbers[^1]}");
        try
        {
            await SendAsync(channel, _text.Of(id, items, parts.Time.GetUtcNow(), copies), Patience, cancellation);
        }
        catch (NotifyException e)
        {
            await FailedAsync(channel, due, items, e, cancellation);
            return;
        }
        await state.Alerts.RemoveAsync(numbers, cancellation);
        parts.Log.Info("alerts", "told", ("channel", channel.Name), ("events", items.Length));
        await StandAsync(channel, null, cancellation);
    }

    // The findings of a run wait for its result, so that both are one message.
    private bool AwaitsResult(AlertItem[] items) =>
        (parts.Time.GetUtcNow() - items[0].Event.Time).Duration() < LongestHold
        && items[^1].Event is var last && AlertKeys.IsDetailOfRun(last)
        && _wereRunning.Concat(parts.Running()).Contains(last.Job);

    /// <summary>Sends the summary of the last seven days now.</summary>
    /// <exception cref="NotifyException">It could not be sent.</exception>
    public async Task SummarizeAsync(ChannelConfig channel, CancellationToken cancellation)
    {
        var now = parts.Time.GetUtcNow();
        var id = string.Create(CultureInfo.InvariantCulture, $"{channel.Name}-summary-{now.ToUnixTimeMilliseconds()}");
        await SendAsync(channel, _text.Of(id, [await SummaryAsync(cancellation)], now), TestPatience, cancellation);
    }

    /// <summary>Sends a test message.</summary>
    /// <exception cref="NotifyException">It could not be sent.</exception>
    public Task TestAsync(ChannelConfig channel, CancellationToken cancellation)
    {
        var now = parts.Time.GetUtcNow();
        var test = new EventRecord { Name = "TEST", Time = now, Severity = "info", Message = "test notification from Holdfast" };
        return SendAsync(channel, _text.Of(string.Create(CultureInfo.InvariantCulture, $"{channel.Name}-test-{now.ToUnixTimeMilliseconds()}"), [new AlertItem(AlertItem.Test, test)], now), TestPatience, cancellation);
    }

    private async Task SendAsync(ChannelConfig channel, Notice notice, TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(patience, parts.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            using var notifier = await parts.Open(channel, both.Token);
            await notifier.SendAsync(notice, both.Token).WaitAsync(both.Token);
        }
        catch (SecretException e) { throw new NotifyException(e.Message, isPermanent: true); }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested) { throw new NotifyException($"no response within {HumanFormat.Time(patience)}; check host, port and encryption", isPermanent: false); }
    }

    private async Task FailedAsync(ChannelConfig channel, WaitingMessage[] due, AlertItem[] items, NotifyException problem, CancellationToken cancellation)
    {
        var now = parts.Time.GetUtcNow();
        // The age of the event counts, not the due time: messages of a digest are kept as long as others.
        var old = due.Where((_, i) => now - items[i].Event.Time > Longest).Select(message => message.Number).ToArray();
        if (old.Length > 0)
        {
            await state.Alerts.RemoveAsync(old, cancellation);
            parts.Log.Error("alerts", "dropped notifications older than three days", ("channel", channel.Name), ("events", old.Length));
        }
        var wait = AlertBackoff.Of(due.Max(message => message.Attempts), problem, parts.Random);
        await state.Alerts.PutOffAsync([.. due.Select(message => message.Number).Except(old)], now + wait, problem.Message, cancellation);
        parts.Log.Warn("alerts", "could not send a notification; will retry", ("channel", channel.Name), ("error", problem.Message), ("after", wait));
        await StandAsync(channel, problem, cancellation);
    }

    // A broken channel is reported through the other channels, and as a finding.
    private async Task StandAsync(ChannelConfig channel, NotifyException? problem, CancellationToken cancellation)
    {
        if (problem is not null) _well.Remove(channel.Name);
        else if (!_well.Add(channel.Name)) return;
        var now = parts.Time.GetUtcNow();
        var message = problem is null ? $"notifications to '{channel.Name}' work again" : $"could not send to '{channel.Name}': {problem.Message}";
        var current = problem is null
            ? HealthProblem.None(ProblemCodes.NotificationFailed, channel.Name, now)
            : new(ProblemCodes.NotificationFailed, channel.Name, Severity.Warning, message, $"holdfast notify test {channel.Name}");
        events.Report(current, _ => EventRecords.Of(
            problem is null ? EventNames.NotificationRestored : EventNames.NotificationFailed, now, current.Severity, message,
            new NotificationData(channel.Name, Kind(channel), problem?.Message), EventJson.Default.NotificationData));
        Finding[] seen = problem is null ? [] : [new(ProblemCodes.Channel, current.Severity, TreePath.Root, message, current.Remedy) { Store = channel.Name }];
        await parts.Findings.ReplaceAsync(FindingOwners.Notifications, channel.Name, Scope.All, seen, now, cancellation);
    }

    // After a failure, all messages of a channel wait.
    private static DateTimeOffset NextOf(IGrouping<string, WaitingMessage> channel, DateTimeOffset now) => channel.Any(message => message.Attempts > 0)
        ? channel.Where(message => message.Attempts > 0).Max(message => DueOf(message, now)) : channel.Min(message => DueOf(message, now));

    // A later time than this means that the clock was set back.
    private static DateTimeOffset DueOf(WaitingMessage message, DateTimeOffset now) => message.Due - now > (message.Attempts > 0 ? LongestPause : LongestDigest) ? now : message.Due;

    private static string Kind(ChannelConfig channel) => channel.Kind.ToString().ToLowerInvariant();

    private async Task<TimeSpan> WaitAsync(CancellationToken cancellation)
    {
        var waiting = await state.Alerts.WaitingAsync(cancellation);
        if (waiting.Count == 0) return LongestSleep;
        // A run that succeeds may publish nothing.
        if (_held.Count > 0) return TimeSpan.FromSeconds(1);
        var now = parts.Time.GetUtcNow();
        var wait = waiting.GroupBy(message => message.Channel).Min(channel => NextOf(channel, now)) - now;
        return wait < TimeSpan.Zero ? TimeSpan.Zero : wait < LongestSleep ? wait : LongestSleep;
    }
}
