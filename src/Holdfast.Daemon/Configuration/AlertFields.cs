using Holdfast.Contracts.Events;

namespace Holdfast.Daemon.Configuration;

/// <summary>The fields of notifications, hooks and the watchdog.</summary>
internal static class AlertFields
{
    private static readonly string[] Mail = ["email", "sendmail"];
    private static readonly string[] Web = ["webhook", "slack", "discord", "ntfy"];
    private static readonly DurationShape Second = new(TimeSpan.FromSeconds(1));
    private static readonly DurationShape Minute = new(TimeSpan.FromMinutes(1));

    private static readonly RecordFields<ChannelConfig> OfChannel = new(new ChannelConfig { Name = "", Kind = default });
    private static readonly RecordFields<AlertRule> OfRule = new(new AlertRule { Name = "", To = [] });
    private static readonly RecordFields<NotificationsConfig> OfNotifications = new();
    private static readonly RecordFields<HookConfig> OfHook = new(new HookConfig { Name = "", On = [] });
    private static readonly RecordFields<WatchdogConfig> OfWatchdog = new(WatchdogConfig.Default);

    private static readonly ChoiceShape Kinds = new("email", "sendmail", "webhook", "slack", "discord", "ntfy")
    {
        Descriptions = ["through a mail server", "through the mail program of this machine", "HTTP requests", "messages to a Slack channel", "messages to a Discord channel", "push messages"],
    };

    /// <summary>Fields of one channel.</summary>
    public static FieldTable Channel { get; } = new(
    [
        new("kind", Kinds, "Kind of the channel.") { RequiredBy = ["*"] },
        OfChannel.Values("to", PatternShape.Address, "Recipients.", (channel, to) => channel with { To = to }) with { Kinds = Mail, RequiredBy = Mail },
        OfChannel.Value("from", PatternShape.Address, "Sender address.", (channel, from) => channel with { From = from }) with { Kinds = Mail, DefaultInWords = "holdfast@ and the host name" },
        OfChannel.Value("host", PatternShape.Machine, "Host name of the mail server.", (channel, host) => channel with { Host = host }) with { Kinds = ["email"], RequiredBy = ["email"] },
        OfChannel.Value("port", new CountShape(1, 65535), "Port of the mail server.", SetPort) with { Kinds = ["email"], DefaultInWords = "587; 465 with tls: implicit" },
        OfChannel.Choice<MailTls>("tls", new ChoiceShape("starttls", "none", "implicit"), "Encryption of the connection: TLS from the start (implicit), or after STARTTLS. Nothing is sent if the server does not support it.", (channel, tls) => channel with { Tls = tls }) with { Kinds = ["email"], DefaultInWords = "starttls; implicit for port 465" },
        OfChannel.Value("user", new TextShape("a user name"), "User name for the mail server.", (channel, user) => channel with { User = user }) with { Kinds = ["email"], DefaultInWords = "no authentication" },
        OfChannel.Value("password", new SecretShape(mayStandHere: false), "Password for the mail server: file:PATH, env:NAME or command:PROGRAM.", (channel, password) => channel with { Password = password }) with { Kinds = ["email"], DefaultInWords = "no password" },
        OfChannel.Value("token-url", new UrlShape(), "Token endpoint for accounts that require OAuth; password is then the refresh token.", (channel, url) => channel with { TokenUrl = url }) with { Kinds = ["email"], DefaultInWords = "no OAuth" },
        OfChannel.Value("client-id", new TextShape("a client id"), "Id of the OAuth client that the refresh token was issued to.", (channel, id) => channel with { ClientId = id }) with { Kinds = ["email"], DefaultInWords = "none" },
        OfChannel.Value("client-secret", new SecretShape(mayStandHere: false), "Secret of the OAuth client: file:PATH, env:NAME or command:PROGRAM.", (channel, secret) => channel with { ClientSecret = secret }) with { Kinds = ["email"], DefaultInWords = "none" },
        OfChannel.Value("program", new PathShape("a program"), "Program that sends the mail.", channel => channel.Program, (channel, program) => channel with { Program = program }) with { NamesProgram = true, Kinds = ["sendmail"] },
        OfChannel.Value("url", new UrlShape(), "URL to send requests to.", (channel, url) => channel with { Url = url }) with { Kinds = Web, RequiredBy = Web },
        OfChannel.Value("secret", new SecretShape(mayStandHere: false), "Key to sign requests with: file:PATH, env:NAME or command:PROGRAM.", (channel, secret) => channel with { Secret = secret }) with { Kinds = ["webhook"], DefaultInWords = "not signed" },
        OfChannel.Value("token", new SecretShape(mayStandHere: false), "Token to send as Authorization: Bearer: file:PATH, env:NAME or command:PROGRAM.", (channel, token) => channel with { Token = token }) with { Kinds = ["webhook", "ntfy"], DefaultInWords = "no token" },
        OfChannel.Choice("summary", new ChoiceShape("off", "weekly"), "Send a summary of all jobs on Mondays at 6:00.",
            channel => channel.SummarySchedule, (channel, rule) => channel with { SummarySchedule = rule }),
    ]);

    /// <summary>Fields of one rule.</summary>
    public static FieldTable Rule { get; } = new(
    [
        OfRule.Values("to", new NameShape("channel"), "Channels to notify.", (rule, to) => rule with { To = to }) with { RequiredBy = ["*"] },
        OfRule.Values("events", new ChoiceShape([.. EventNames.All]), "Events to notify about.", (rule, events) => rule with { Events = events }) with { DefaultInWords = "all" },
        OfRule.Value("severity", new ChoiceShape("info", "warning", "error"), "Minimum severity.", rule => rule.Severity, (rule, severity) => rule with { Severity = severity }),
        OfRule.Values("jobs", new NameShape("job"), "Apply only to these jobs.", (rule, jobs) => rule with { Jobs = jobs }) with { DefaultInWords = "all, and events without a job" },
        OfRule.Value("digest", new DigestShape(), "Collect events and send them as one message: after a duration, or daily at 6:00.", rule => rule.Digest, (rule, digest) => rule with { Digest = digest }),
        OfRule.Value("repeat", Minute, "Interval between reminders of an ongoing problem.", rule => rule.Repeat, (rule, repeat) => rule with { Repeat = repeat }),
        OfRule.Value("resolved", new SwitchShape(), "Also notify when a problem is resolved.", rule => rule.Resolved, (rule, isSent) => rule with { Resolved = isSent }),
    ]);

    /// <summary>Fields of <c>notifications</c>.</summary>
    public static FieldTable Notifications { get; } = new(
    [
        OfNotifications.Sections("channels", new NamesShape(Channel, "channel"), "Notification channels by name.", ReadChannel, (notifications, channels) => notifications with { Channels = channels }) with { DefaultInWords = "none" },
        OfNotifications.Sections("rules", new NamesShape(Rule, "rule"), "Notification rules by name.", ReadRule, (notifications, rules) => notifications with { Rules = rules }) with { DefaultInWords = "warnings and errors to all channels" },
    ]);

    /// <summary>Fields of one hook.</summary>
    public static FieldTable Hook { get; } = new(
    [
        OfHook.Values("on", new ChoiceShape(["before", "after", HookConfig.Stale, .. EventNames.All.Where(name => name is not (EventNames.HookFailed or EventNames.HookCompleted))]), "When to call the hook: before or after each run, on an event, or when a distribute job needs a new set (stale).", (hook, events) => hook with { On = events }) with { RequiredBy = ["*"] },
        OfHook.Values("jobs", new NameShape("job"), "Apply only to these jobs.", (hook, jobs) => hook with { Jobs = jobs }) with { DefaultInWords = "all" },
        OfHook.Values("command", new TextShape("the full path of a program, then its arguments"), "Program to run, with its arguments.", (hook, command) => hook with { Command = command }) with { DefaultInWords = "url is called" },
        OfHook.Value("url", new UrlShape(), "URL to send a request to, instead of running a program.", (hook, url) => hook with { Url = url }) with { DefaultInWords = "no request" },
        OfHook.Value("secret", new SecretShape(mayStandHere: false), "Key to sign requests with: file:PATH, env:NAME or command:PROGRAM.", (hook, secret) => hook with { Secret = secret }) with { DefaultInWords = "not signed" },
        OfHook.Value("user", new TextShape("the name of a local user"), "User to run the program as when Holdfast runs as root.", hook => hook.User, (hook, user) => hook with { User = user }),
        OfHook.Value("timeout", Second, "Time limit; after that the program and its child processes are killed.", hook => hook.Timeout, (hook, timeout) => hook with { Timeout = timeout }),
        OfHook.Value("required", new SwitchShape(), "Skip the run if this hook fails before it.", hook => hook.Required, (hook, isRequired) => hook with { Required = isRequired }),
        OfHook.Value("once", new SwitchShape(), "Call it once for destinations that start together, instead of for each: for hooks that prepare the source.", hook => hook.Once, (hook, once) => hook with { Once = once }),
        OfHook.Value("privileged", new SwitchShape(), "Keep the capabilities of root, as for mounts and snapshots. Needs `user: root`, and Holdfast running as root or as the service.", hook => hook.IsPrivileged, (hook, isPrivileged) => hook with { IsPrivileged = isPrivileged }),
    ]);

    /// <summary>Fields of <c>watchdog</c>.</summary>
    public static FieldTable Watchdog { get; } = new(
    [
        OfWatchdog.Value("ping", new UrlShape(), "URL of an external monitor to call as long as everything is healthy.", (watchdog, url) => watchdog with { Ping = url }) with { DefaultInWords = "none" },
        OfWatchdog.Value("every", Minute, "How often to call it.", watchdog => watchdog.Every, (watchdog, every) => watchdog with { Every = every }),
        OfWatchdog.Value("stuck", Minute, "Cancel a run that makes no progress for this long, and start its job again.", watchdog => watchdog.Stuck!.Value, (watchdog, stuck) => watchdog with { Stuck = stuck }),
    ]);

    /// <summary>Reads one hook.</summary>
    /// <param name="settings">All settings.</param>
    /// <param name="at">Path of the hook in them, with a dot behind it.</param>
    /// <param name="named">Its name.</param>
    public static HookConfig ReadHook(SettingsMap settings, string at, NamedSection named) => Hook.Read(new HookConfig { Name = named.Name, On = [], Place = named.Origin }, settings, at);

    private static ChannelConfig? ReadChannel(SettingsMap settings, string at, NamedSection named) =>
        settings.Choice<ChannelKind>(at + "kind") is { } kind ? Channel.Read(new ChannelConfig { Name = named.Name, Kind = kind, Place = named.Origin }, settings, at) : null;

    private static AlertRule ReadRule(SettingsMap settings, string at, NamedSection named) => Rule.Read(new AlertRule { Name = named.Name, To = [] }, settings, at);

    // The port tells how the connection is encrypted, unless 'tls', which is read next, says so.
    private static ChannelConfig SetPort(ChannelConfig channel, int port) => channel with { Port = port, Tls = port == ChannelConfig.ImplicitTlsPort ? MailTls.Implicit : channel.Tls };
}
