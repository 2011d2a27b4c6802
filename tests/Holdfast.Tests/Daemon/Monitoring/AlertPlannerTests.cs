using System.Text.Json;
using FsCheck;
using FsCheck.Fluent;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Monitoring;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Tests.Daemon.Monitoring;

/// <summary>Who is told of what, and when: rules, what lasts, what is over, digests.</summary>
public sealed class AlertPlannerTests
{
    private static readonly DateTimeOffset Start = new(2026, 11, 21, 12, 0, 0, TimeSpan.Zero);
    private static readonly ChannelConfig[] Channels = [new ChannelConfig { Name = "mail", Kind = ChannelKind.Sendmail }, new ChannelConfig { Name = "chat", Kind = ChannelKind.Slack },
        new ChannelConfig { Name = "tool", Kind = ChannelKind.Webhook }];

    [Theory]
    [Trait("row", "D10")]
    [InlineData("to: mail", "error SYNC_FAILED mirror", true)]
    [InlineData("to: mail", "info SYNC_COMPLETED mirror", false)]
    [InlineData("to: mail; severity: info", "info SYNC_COMPLETED mirror", true)]
    [InlineData("to: mail; severity: error", "warning SYNC_FAILED mirror", false)]
    [InlineData("to: mail; events: JOB_LATE", "error SYNC_FAILED mirror", false)]
    [InlineData("to: mail; events: JOB_LATE SYNC_FAILED", "error SYNC_FAILED mirror", true)]
    [InlineData("to: mail; jobs: other", "error SYNC_FAILED mirror", false)]
    [InlineData("to: mail; jobs: other mirror", "error SYNC_FAILED mirror", true)]
    [InlineData("to: mail; jobs: mirror", "error STORE_UNAVAILABLE", false)]
    [InlineData("to: mail", "error STORE_UNAVAILABLE", true)]
    [InlineData("to: nobody", "error SYNC_FAILED mirror", false)]
    public void A_rule_tells_what_it_names(string rule, string happened, bool told) =>
        Assert.Equal(told, Plan([Rule(rule)], Event(happened, 0)).Count == 1);

    [Fact]
    public void Of_several_rules_the_first_that_fits_speaks_for_a_channel()
    {
        var told = Plan([Rule("to: mail; digest: 15"), Rule("to: mail chat")], Event("error SYNC_FAILED mirror", 0));
        Assert.Equal([("mail", 15), ("chat", 0)], told.Select(one => (one.Channel, (int)(one.Due - Start).TotalMinutes)));
    }

    [Fact]
    public void What_lasts_is_told_once_until_the_time_of_its_repetition_and_then_with_how_often_it_happened()
    {
        var told = Plan([Rule("to: mail; repeat: 60")], [.. Enumerable.Range(0, 13).Select(i => Event("error SYNC_FAILED mirror", i * 10))]);
        Assert.Equal(["event 0 0", "again 60 5", "again 120 5"], told.Select(Show));
        Assert.Equal(Start, Item(told[2]).Since);
    }

    [Fact]
    public void The_end_of_what_was_told_is_told_once_and_only_to_those_who_were()
    {
        var told = Plan(
            [Rule("to: mail"), Rule("to: chat; events: JOB_LATE")],
            Event("error SYNC_FAILED mirror", 0), Event("info SYNC_COMPLETED mirror", 5), Event("info SYNC_COMPLETED mirror", 6), Event("error SYNC_FAILED mirror", 7));
        Assert.Equal(["mail event 0 0", "mail resolved 5 0", "mail event 7 0"], told.Select(one => $"{one.Channel} {Show(one)}"));
    }

    [Theory]
    [InlineData("error SYNC_FAILED mirror", "info SYNC_COMPLETED mirror", true)]
    [InlineData("error SYNC_FAILED mirror", "info SYNC_COMPLETED other", false)]
    [InlineData("warning GUARD_REFUSED mirror", "info SYNC_COMPLETED mirror", true)]
    [InlineData("warning GUARD_REFUSED mirror", "info RUN_APPROVED mirror", true)]
    [InlineData("error JOB_LATE mirror", "info JOB_ON_TIME mirror", true)]
    [InlineData("error JOB_LATE mirror", "info SYNC_COMPLETED mirror", false)]
    [InlineData("error STORE_UNAVAILABLE", "info STORE_AVAILABLE", true)]
    [InlineData("error AUTH_REQUIRED", "info AUTH_RESTORED", true)]
    [InlineData("error FINDING_OPENED mirror", "info FINDING_CLOSED mirror", false)]
    public void Each_end_belongs_to_its_beginning(string begins, string ends, bool resolved) =>
        Assert.Equal(resolved, Plan([Rule("to: mail")], Event(begins, 0), Event(ends, 1)).Any(one => Item(one).Kind == AlertItem.Resolved));

    [Fact]
    public void Who_does_not_want_to_know_the_end_is_not_told_and_hears_of_the_next_beginning()
    {
        var told = Plan([Rule("to: mail; resolved: off")], Event("error JOB_LATE mirror", 0), Event("info JOB_ON_TIME mirror", 1), Event("error JOB_LATE mirror", 2));
        Assert.Equal(["event 0 0", "event 2 0"], told.Select(Show));
    }

    [Fact]
    public void A_disk_that_gets_worse_is_told_again_and_is_resolved_as_a_whole()
    {
        var told = Plan([Rule("to: mail")], Disk("warning", 0), Disk("error", 1), Disk("warning", 2), Disk("ok", 3));
        Assert.Equal(["event 0 0", "event 1 0", "resolved 3 1"], told.Select(Show));
    }

    [Fact]
    public void All_that_happens_because_a_disk_is_full_is_one_problem()
    {
        string[] jobs = ["backup", "copy", "mirror"];
        var happened = new List<EventRecord>();
        for (var minute = 0; minute < 600; minute++)
        {
            // Each minute other files do not fit, and a run over a few names succeeds.
            foreach (var job in jobs) happened.AddRange([Full($"error FINDING_OPENED {job}", minute), Full($"warning SYNC_FAILED {job}", minute), Full($"warning GUARD_REFUSED {job}", minute), Event($"info SYNC_COMPLETED {job}", minute)]);
            if (minute == 1) happened.AddRange([Disk("warning", minute), Disk("warning", minute, "other"), Disk("error", minute), Disk("error", minute, "other")]);
        }
        Assert.Equal(["event 0 0"], PlanOnOneDisk(happened).Select(Show));

        happened.AddRange([Disk("ok", 600), Disk("ok", 600, "other"), .. jobs.Select(job => Event($"info SYNC_COMPLETED {job}", 601))]);
        var told = PlanOnOneDisk(happened);
        Assert.Equal((2, AlertItem.Resolved), (told.Count, Item(told[^1]).Kind));
    }

    [Fact]
    public void Another_problem_of_a_job_is_told_while_its_disk_is_full()
    {
        var told = PlanOnOneDisk([Disk("error", 0), Full("warning SYNC_FAILED mirror", 1), Event("error SYNC_FAILED mirror", 2), Event("warning GUARD_REFUSED mirror", 3), Event("error FINDING_OPENED mirror", 4)]);
        Assert.Equal([0, 2, 3, 4], told.Select(one => (int)(Item(one).Event.Time - Start).TotalMinutes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_store_that_is_away_is_one_problem_for_people_and_several_for_programs(bool isSeenByRunFirst)
    {
        var data = new SyncFailedData("lab", "legacy", "", 0, "mirror", "schedule", "failed", 0, 0, 0, true) { AbsentStore = "legacy" };
        var failed = Event("error SYNC_FAILED mirror", 0) with { Data = JsonSerializer.SerializeToElement(data, EventJson.Default.SyncFailedData) };
        EventRecord[] begins = [failed, Event("error STORE_UNAVAILABLE", 0), Event("error AUTH_REQUIRED", 0)];
        var told = Plan(
            [Rule("to: mail tool")],
            [
                .. isSeenByRunFirst ? begins : begins.AsEnumerable().Reverse(),
                Event("error JOB_LATE mirror", 10), Event("error JOB_LATE other", 11),
                Event("info STORE_AVAILABLE", 20), Event("info AUTH_RESTORED", 20),
                Event("info SYNC_COMPLETED mirror", 21), Event("info JOB_ON_TIME mirror", 22),
            ]);

        Assert.Equal(["event 0", "event 11", "resolved 22"], told.Where(one => one.Channel == "mail").Select(one => Show(one)[..^2]));
        Assert.Equal(9, told.Count(one => one.Channel == "tool"));
    }

    [Fact]
    public void A_run_that_fails_and_succeeds_in_turn_is_one_problem_until_it_has_succeeded_for_an_hour()
    {
        var flapping = Enumerable.Range(0, 20).Select(i => Event(i % 2 == 0 ? "error SYNC_FAILED mirror" : "info SYNC_COMPLETED mirror", i)).ToArray();
        Assert.Equal(["event 0 0", "resolved 1 0", "event 2 0"], Plan([Rule("to: mail")], flapping).Select(Show));

        var told = Plan([Rule("to: mail")], [.. flapping, Event("info SYNC_COMPLETED mirror", 50), Event("info JOB_ON_TIME mirror", 80), Event("error SYNC_FAILED mirror", 100)]);
        Assert.Equal(["resolved 19 8", "event 100 0"], told.Skip(3).Select(Show));
    }

    [Fact]
    public void What_does_not_last_is_told_every_time() =>
        Assert.Equal(3, Plan([Rule("to: mail")], Event("error FINDING_OPENED mirror", 0), Event("error FINDING_OPENED mirror", 1), Event("error FINDING_OPENED mirror", 2)).Count);

    [Fact]
    public void A_digest_waits_from_the_first_of_its_messages_on()
    {
        var told = Plan([Rule("to: mail; digest: 15")], Event("error FINDING_OPENED a", 0), Event("error FINDING_OPENED b", 10), Event("error FINDING_OPENED c", 14), Event("error FINDING_OPENED d", 16));
        Assert.Equal([15, 15, 15, 31], told.Select(one => (int)(one.Due - Start).TotalMinutes));
    }

    [Theory]
    [InlineData("2026-11-21T12:00Z", "2026-11-22T05:00Z")]
    [InlineData("2026-11-22T04:59Z", "2026-11-22T05:00Z")]
    [InlineData("2026-11-22T05:00Z", "2026-11-23T05:00Z")]
    [InlineData("2026-07-01T12:00Z", "2026-07-02T04:00Z")]
    [InlineData("2026-10-24T12:00Z", "2026-10-25T05:00Z")]
    public void A_daily_digest_waits_for_six_in_the_morning_where_people_are(string now, string due)
    {
        var planner = new AlertPlanner(new NotificationsConfig(Channels, [Rule("to: mail; digest: daily")]), TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
        planner.Take(Event("error FINDING_OPENED a", 0) with { Time = At(now) });
        Assert.Equal(At(due), Assert.Single(planner.Finish().Messages).Due);
    }

    [Fact]
    public void A_channel_that_fails_is_not_told_that_it_does()
    {
        var failed = Event("warning NOTIFICATION_FAILED", 0) with { Data = JsonSerializer.SerializeToElement(new NotificationData("mail", "sendmail", "no"), EventJson.Default.NotificationData) };
        Assert.Equal(["chat"], Plan([Rule("to: mail chat")], failed).Select(one => one.Channel));
    }

    [Fact]
    public void A_restart_forgets_nothing_of_what_was_told()
    {
        var config = new NotificationsConfig(Channels, [Rule("to: mail")]);
        var before = new AlertPlanner(config, TimeZoneInfo.Utc);
        before.Take(Event("error SYNC_FAILED mirror", 0));
        var stands = before.Finish().Alerts;

        var after = new AlertPlanner(config, TimeZoneInfo.Utc);
        after.Begin(stands);
        after.Take(Event("error SYNC_FAILED mirror", 10));
        var (messages, alerts) = after.Finish();
        Assert.Empty(messages);
        Assert.Equal(1, Assert.Single(alerts).Quiet);
        after.Take(Event("info SYNC_COMPLETED mirror", 20));
        Assert.Equal(AlertItem.Resolved, Item(Assert.Single(after.Finish().Messages)).Kind);
    }

    // Whatever happens in whatever order: nothing is told as new while it lasts, each end follows a beginning, and no two of the same
    // are told closer together than the repetition allows.
    [Fact]
    public void Beginnings_and_ends_alternate_whatever_happens() => Prop.ForAll(
        Gen.Elements("error SYNC_FAILED mirror", "info SYNC_COMPLETED mirror", "error SYNC_FAILED other", "info SYNC_COMPLETED other", "error JOB_LATE mirror", "info JOB_ON_TIME mirror").ListOf().ToArbitrary(),
        happened =>
        {
            var told = Plan([Rule("to: tool; repeat: 30")], [.. happened.Select((text, i) => Event(text, i * 7))]);
            foreach (var key in told.Select(one => Item(one)).GroupBy(item => Subject(item.Event)))
            {
                var lasts = false;
                DateTimeOffset? last = null;
                foreach (var item in key)
                {
                    Assert.Equal(item.Kind != AlertItem.New, lasts);
                    lasts = item.Kind != AlertItem.Resolved;
                    if (item.Kind == AlertItem.Again) Assert.True(item.Event.Time - last >= TimeSpan.FromMinutes(30));
                    last = item.Event.Time;
                }
            }
            return true;
        }).Check(TestRandom.Try());

    private static IReadOnlyList<NewMessage> PlanOnOneDisk(IEnumerable<EventRecord> happened)
    {
        var planner = new AlertPlanner(new NotificationsConfig(Channels, [Rule("to: mail; repeat: 1440")]), TimeZoneInfo.Utc) { DiskOf = _ => "uuid:1" };
        foreach (var one in happened) planner.Take(one);
        return planner.Finish().Messages;
    }

    private static string Subject(EventRecord happened) => $"{(happened.Name is "SYNC_FAILED" or "SYNC_COMPLETED" ? "sync" : "late")} {happened.Job}";

    private static IReadOnlyList<NewMessage> Plan(AlertRule[] rules, params EventRecord[] happened)
    {
        var planner = new AlertPlanner(new NotificationsConfig(Channels, rules), TimeZoneInfo.Utc);
        foreach (var one in happened) planner.Take(one);
        return planner.Finish().Messages;
    }

    private static AlertItem Item(NewMessage message) => JsonSerializer.Deserialize(message.Item, AlertJson.Default.AlertItem)!;

    private static string Show(NewMessage message) => $"{Item(message).Kind} {(int)(Item(message).Event.Time - Start).TotalMinutes} {Item(message).Quiet}";

    private static DateTimeOffset At(string text) => DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture);

    private static EventRecord Event(string text, int minutes)
    {
        var words = text.Split(' ');
        return new EventRecord { Name = words[1], Severity = words[0], Time = Start.AddMinutes(minutes), Job = words.Length > 2 ? words[2] : null, Store = "legacy", Message = text };
    }

    private static EventRecord Full(string text, int minutes) => Event(text, minutes) with
    {
        Data = text.Contains("FINDING", StringComparison.Ordinal)
            ? JsonSerializer.SerializeToElement(new FindingsData(1, 1, 0, 0, new Dictionary<string, long>(), []) { NoSpace = 1 }, EventJson.Default.FindingsData)
            : JsonSerializer.SerializeToElement(new SyncFailedData(null, "legacy", "full", 0, "mirror", "watch", "partial", 0, 1, 0, false) { NoSpace = true }, EventJson.Default.SyncFailedData),
    };

    private static EventRecord Disk(string level, int minutes, string store = "legacy") => Event($"{(level == "ok" ? "info" : level)} DISK_THRESHOLD", minutes) with
    {
        Store = store,
        Data = JsonSerializer.SerializeToElement(new DiskThresholdData(level, "ok", 1, 100, 1), EventJson.Default.DiskThresholdData),
    };

    private static AlertRule Rule(string text)
    {
        var words = text.Split(';', StringSplitOptions.TrimEntries).Select(part => part.Split(": ")).ToDictionary(part => part[0], part => part[1]);
        string[] List(string key) => words.TryGetValue(key, out var value) ? value.Split(' ') : [];
        return new AlertRule
        {
            Name = "r",
            To = List("to"),
            Events = List("events"),
            Jobs = List("jobs"),
            Severity = words.GetValueOrDefault("severity", "warning"),
            Repeat = TimeSpan.FromMinutes(int.Parse(words.GetValueOrDefault("repeat", "240"), System.Globalization.CultureInfo.InvariantCulture)),
            Resolved = words.GetValueOrDefault("resolved") != "off",
            Digest = words.GetValueOrDefault("digest") switch { null => DigestRule.Off, "daily" => DigestRule.Daily, var minutes => new DigestRule(TimeSpan.FromMinutes(int.Parse(minutes, System.Globalization.CultureInfo.InvariantCulture))) },
        };
    }
}
