namespace Holdfast.Contracts.Commands;

/// <summary>
/// The commands that go to the daemon, or to the same handler in the command's own process. Arguments and options are those of the
/// command line, in long form and without dashes; the rows each answers with are named with it.
/// </summary>
public static class CommandNames
{
    /// <summary>Run jobs once, in order. Args: names, none for all. Options: <c>dry-run</c>; <c>report</c>, write the daily report afterwards. Rows: <see cref="RunRow"/>; with <c>dry-run</c> as <see cref="Plan"/>.</summary>
    public const string Run = "run";

    /// <summary>Make a plan and keep it. Args: one job, or none with <c>run</c>. Options: <c>run</c>, the id of a run whose kept plan is told again. Rows: per destination one <see cref="RunRow"/>, then its <see cref="OperationRow"/> by number.</summary>
    public const string Plan = "plan";

    /// <summary>Apply a plan that was made. Args: run id, digest. Rows: <see cref="RunRow"/>.</summary>
    public const string Apply = "apply";

    /// <summary>Approve a run. Args: run id. Options: <c>dry-run</c>. Rows: <see cref="RunRow"/>.</summary>
    public const string Approve = "approve";

    /// <summary>Status of all jobs and stores. Rows: one <see cref="StatusRow"/>.</summary>
    public const string Status = "status";

    /// <summary>The jobs. Rows: one <see cref="StatusRow"/>, of which the jobs are shown.</summary>
    public const string Jobs = "jobs";

    /// <summary>Pause a job; a current run finishes. Args: one job, or none with <c>all</c>. Options: <c>for</c>, a duration; <c>all</c>, <c>dry-run</c>.</summary>
    public const string Pause = "pause";

    /// <summary>Resume a paused job. Args: one job, or none with <c>all</c>. Options: <c>all</c>, <c>dry-run</c>.</summary>
    public const string Resume = "resume";

    /// <summary>Start a stopped job. Args: one job. Options: <c>dry-run</c>.</summary>
    public const string Start = "start";

    /// <summary>Stop the current run and disable the job. Args: one job. Options: <c>dry-run</c>.</summary>
    public const string Stop = "stop";

    /// <summary>Runs, the newest first. Args: one job or none. Options: <c>limit</c>. Rows: <see cref="RunRow"/>.</summary>
    public const string History = "history";

    /// <summary>The log. Options: <c>lines</c>, <c>follow</c>, <c>level</c>. Events of kind <c>log</c>, as text with the same as data (<see cref="LogRow"/>).</summary>
    public const string Logs = "logs";

    /// <summary>What happened. Options: <c>after</c>, a number, with the oldest first; <c>follow</c>; <c>limit</c>, <c>job</c>, <c>name</c>, <c>severity</c>. Rows: <see cref="Holdfast.Contracts.Events.EventRecord"/>.</summary>
    public const string Events = "events";

    /// <summary>Findings, the most severe first. Options: <c>all</c>, those that are over too; <c>grouped</c>, those of one kind in one directory as one; <c>job</c>, <c>severity</c>, <c>limit</c>. Rows: <see cref="FindingRow"/>.</summary>
    public const string Findings = "findings";

    /// <summary>Say something of a finding. Args: <c>ack</c>, <c>snooze</c> or <c>reopen</c>, and its number, several numbers, ranges such as <c>12-40</c>, or its group, such as <c>7+</c>. Options: <c>note</c>; <c>until</c>, a duration or a moment; <c>by</c>; <c>dry-run</c>. Rows: <see cref="FindingRow"/>.</summary>
    public const string MarkFinding = "mark-finding";

    /// <summary>Tell a channel that it works. Args: <c>test</c> and its name. Options: <c>dry-run</c>. Output: a line.</summary>
    public const string Notify = "notify";

    /// <summary>Compare stores with what is recorded. Args: names of jobs, none for all. Options: <c>read</c>. Rows: <see cref="RunRow"/> and <see cref="FindingRow"/>.</summary>
    public const string Verify = "verify";

    /// <summary>Put back what runs overwrote, removed or re-moded, or a path of a source from its copies. Args: one path as for <see cref="Explain"/>, or none with <c>run</c>. Options: those of a path, <c>run</c>, <c>at</c> (ISO 8601 with offset), <c>from</c>, the store with the copy, <c>retrieve</c> (<c>bulk</c>, <c>standard</c> or <c>expedited</c>), <c>retrieve-days</c>, <c>dry-run</c>. Rows: <see cref="OperationRow"/>.</summary>
    public const string Restore = "restore";

    /// <summary>List a directory as runs recorded it. Args and options: as for <see cref="Explain"/>; <c>at</c> (ISO 8601 with offset), as it was then; <c>deleted</c>, with what was deleted before. Rows: <see cref="EntryRow"/>.</summary>
    public const string List = "ls";

    /// <summary>
    /// Search the paths of all snapshots. Args: none, or a directory as for <see cref="Explain"/>. Options:
    /// <c>words</c>, <c>deleted</c>. Rows: <see cref="EntryRow"/>.
    /// </summary>
    public const string Find = "find";

    /// <summary>
    /// What takes the space. Args: none, or a directory as for <see cref="Explain"/>. Options: <c>days</c>,
    /// <c>sort</c>, <c>limit</c>, <c>sizes-only</c>. Rows: <see cref="UsageRow"/>.
    /// </summary>
    public const string Usage = "du";

    /// <summary>The snapshots of a store, the newest first. Args: the store. Options: <c>limit</c>, <c>all</c>. Rows: <see cref="SnapshotRow"/>.</summary>
    public const string Snapshots = "snapshots";

    /// <summary>
    /// Compare two snapshots. Args and options: as for <see cref="Explain"/>; <c>from</c> and <c>to</c>, each a time or
    /// the number or run id of a snapshot. Rows: <see cref="DifferenceRow"/>.
    /// </summary>
    public const string Diff = "diff";

    /// <summary>
    /// Keep a snapshot whatever the rules say. Args: the store. Options: <c>snapshot</c>, its number or run id;
    /// <c>remove</c>, <c>dry-run</c>. Rows: <see cref="SnapshotRow"/>.
    /// </summary>
    public const string Pin = "pin";

    /// <summary>
    /// Plan to remove a path from all snapshots. Args and options: as for <see cref="Explain"/>; <c>dry-run</c>. Rows: as
    /// for <see cref="Plan"/>.
    /// </summary>
    public const string Purge = "purge";

    /// <summary>The copies of a path in all stores, then its earlier versions, the newest first. Args and options: as for <see cref="Explain"/>. Rows: <see cref="CopyRow"/>.</summary>
    public const string Versions = "versions";

    /// <summary>Which rule, filter or guard decides about a path, and where its copies are. Args: one path, or <c>STORE:PATH</c>. Options: <c>path-b64</c>, its bytes in its place; <c>directory</c>, where a relative one begins; <c>store</c>, at whose root it begins. Rows: <see cref="DecisionRow"/>, <see cref="CopyRow"/>.</summary>
    public const string Explain = "explain";

    /// <summary>Health. Rows: <see cref="CheckRow"/>. Exit code: <see cref="DoctorExitCode"/>.</summary>
    public const string Doctor = "doctor";

    /// <summary>Users and environments, the directories that belong to them, and what environments can open. Options: <c>deep</c>, look at all files. Rows: one <see cref="EnvironmentsRow"/>.</summary>
    public const string Environments = "environments";

    /// <summary>Write a report now. Options: <c>dry-run</c>, only tell it; <c>html</c>, tell the page rather than the text. Rows: one <see cref="ReportRow"/>.</summary>
    public const string Report = "report";

    /// <summary>
    /// Stores. Args: <c>forget</c> and a name: the store was replaced on purpose, and is taken as new; options: <c>dry-run</c>; output: a line. Or <c>test</c> and a
    /// name: it is tried out; rows: <see cref="CheckRow"/>; exit code: <see cref="DoctorExitCode"/>. Or <c>take-over</c> and a name: the next run takes it over from
    /// whoever changed it last; options: <c>dry-run</c>; rows: one <see cref="TakeOverRow"/>.
    /// </summary>
    public const string Stores = "stores";

    /// <summary>Merge a platform's data into one directory and set that in its environment file. Always by the command's own process. Options: <c>to</c>, an absolute path; <c>dry-run</c>. Rows: <see cref="RunRow"/>, <see cref="CheckRow"/>.</summary>
    public const string Migrate = "migrate";

    /// <summary>A platform's record of its users' environments. Args: <c>clean</c>: remove wrong entries, always by the command's own process. Options: <c>platform</c>, a source of environments; <c>dry-run</c>. Rows: <see cref="FindingRow"/> for each that was settled.</summary>
    public const string Tracking = "tracking";

    /// <summary>Load the configuration file again; it takes effect when the current runs have ended. Output: a line; for a file with errors, these.</summary>
    public const string Reload = "reload";

    /// <summary>Sign in to a store. Args: <c>google</c>, and the store where there are several. Options: <c>device</c>, by a code that is typed elsewhere; <c>dry-run</c>. Rows: one <see cref="SignInRow"/>, then it waits. Output: a line.</summary>
    public const string Login = "login";

    /// <summary>
    /// Accounts. Args: <c>list</c>; or <c>add</c>, <c>password</c>, <c>role</c> or <c>remove</c> and a name. Options: <c>role</c>, <c>password</c>. Rows: <see cref="UserRow"/>.
    /// <c>add</c> and <c>set</c> take directories as further args, and the options <c>as</c>, <c>quota</c> and <c>email</c>.
    /// <c>import</c> takes a directory or none, <c>quota</c> and <c>dry-run</c>. Rows: <see cref="ImportedUserRow"/>.
    /// Or <c>setup</c>; rows: one <see cref="SetupRow"/>.
    /// </summary>
    public const string User = "user";

    /// <summary>
    /// The cluster. Args: <c>init</c>; options: <c>name</c>. Or <c>token</c>; options: <c>role</c>, <c>uses</c>, <c>valid</c>, a duration; rows: <see cref="JoinTokenRow"/>.
    /// Or <c>join</c>; options: <c>token</c>, <c>name</c>, <c>again</c>. Output: lines.
    /// Or <c>forget</c>; options: <c>node</c>, <c>share</c>, <c>force</c>, <c>dry-run</c>, <c>shown</c> of a row; rows: <see cref="ClusterForgetRow"/>.
    /// </summary>
    public const string Cluster = "cluster";

    /// <summary>Tokens. Args: <c>list</c>; <c>create</c> and a name; or <c>revoke</c> and an id. Options: <c>role</c>, <c>expires</c>. Rows: <see cref="TokenRow"/>.</summary>
    public const string Token = "token";
}
