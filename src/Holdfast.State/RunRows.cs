using Holdfast.Engine.Model;
using Holdfast.Engine.Recording;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>How a run stands in its row.</summary>
internal static class RunRows
{
    private const string Columns =
        "job, kind, source, destination, trigger, state, started, ended, plan_digest, approved_digest, message, was_full, entries, creates, replaces, removes, "
        + "moves, links, directories, metadata, adopts, checks, bytes, done, failed, changed, skipped, bytes_done, destination_uuid, reasons, "
        + "gone, directory_times";

    public const string Select = $"SELECT id, {Columns} FROM runs ";

    /// <summary>The same of <c>runs r</c>, with the run's number and its reading of the steady time behind it, from <see cref="NumberColumn"/> on.</summary>
    public const string SelectNumbered = $"SELECT id, {Columns}, number, steady_unix FROM runs r ";

    public const string Insert = $"INSERT INTO runs (id, {Columns}, steady_unix, number) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23, ?24, ?25, ?26, ?27, ?28, ?29, {Store}, ?33, ?34, ?35, ?31, {NextNumber})";

    /// <summary>Inserts a run of another state under the number it had there (?32).</summary>
    public const string InsertKnown = $"INSERT INTO runs (id, {Columns}, steady_unix, number, imported) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23, ?24, ?25, ?26, ?27, ?28, ?29, ?30, ?33, ?34, ?35, ?31, ?32, 1)";

    public const string Update =
        $"UPDATE runs SET ({Columns}) = (?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21, ?22, ?23, ?24, ?25, ?26, ?27, ?28, ?29, coalesce(?30, destination_uuid), ?33, ?34, ?35) WHERE id = ?1";

    // Whoever does not tell which store it is means the one that was last used under its name.
    private const string Store = "coalesce(?30, (SELECT uuid FROM stores WHERE name = ?5 ORDER BY seen DESC LIMIT 1), '')";

    public static int NumberColumn { get; } = Columns.Count(character => character == ',') + 2;

    // Milliseconds since 1970, and more than any run before: a run that is read from a store's catalog finds its place among those of another state.
    private const string NextNumber = "max(?32, coalesce((SELECT max(number) + 1 FROM runs), 1))";

    /// <summary>Binds a run that begins now, for <see cref="Insert"/>.</summary>
    public static Statement BindNew(Statement statement, RunRecord run, long steady) => Bind(statement, run).Bind(31, steady).Bind(32, run.Started.ToUnixTimeMilliseconds());

    public static Statement Bind(Statement statement, RunRecord run)
    {
        statement.Bind(1, run.Id).Bind(2, run.Job).Bind(3, run.Kind).Bind(4, run.Source).Bind(5, run.Destination)
            .Bind(6, RunNames.Of(run.Trigger)).Bind(7, RunNames.Of(run.State)).Bind(8, run.Started)
            .Bind(9, run.Ended).Bind(10, run.PlanDigest).Bind(11, run.ApprovedDigest).Bind(12, run.Message)
            .Bind(13, run.WasFull ? 1 : 0).Bind(30, run.DestinationUuid).Bind(33, (long)run.Reasons);
        return Bind(statement, run.Tally);
    }

    public static RunRecord Read(Statement row) => new()
    {
        Id = row.Text(0),
        Job = row.Text(1),
        Kind = row.Text(2),
        Source = row.TextOrNull(3),
        Destination = row.Text(4),
        Trigger = RunNames.FindTrigger(row.Text(5)) ?? throw UnknownWord(row.Text(5)),
        State = RunNames.FindState(row.Text(6)) ?? throw UnknownWord(row.Text(6)),
        Started = row.Moment(7),
        Ended = row.MomentOrNull(8),
        PlanDigest = row.TextOrNull(9),
        ApprovedDigest = row.TextOrNull(10),
        Reasons = (RunReasons)row.Int32(30),
        Message = row.TextOrNull(11),
        WasFull = row.Int64(12) != 0,
        DestinationUuid = row.Text(29) is { Length: > 0 } uuid ? uuid : null,
        Tally = ReadTally(row),
    };

    private static Statement Bind(Statement statement, Tally tally) =>
        statement.Bind(14, tally.Entries).Bind(15, tally.Creates).Bind(16, tally.Replaces).Bind(17, tally.Removes).Bind(18, tally.Moves)
            .Bind(19, tally.Links).Bind(20, tally.Directories).Bind(21, tally.Metadata).Bind(22, tally.Adopts).Bind(23, tally.Checks).Bind(24, tally.Bytes)
            .Bind(25, tally.Done).Bind(26, tally.Failed).Bind(27, tally.Changed).Bind(28, tally.Skipped).Bind(29, tally.BytesDone)
            .Bind(34, tally.Gone).Bind(35, tally.DirectoryTimes);

    private static Tally ReadTally(Statement row) => new()
    {
        Entries = row.Int64(13),
        Creates = row.Int64(14),
        Replaces = row.Int64(15),
        Removes = row.Int64(16),
        Moves = row.Int64(17),
        Links = row.Int64(18),
        Directories = row.Int64(19),
        Metadata = row.Int64(20),
        Adopts = row.Int64(21),
        Checks = row.Int64(22),
        Bytes = row.Int64(23),
        Done = row.Int64(24),
        Failed = row.Int64(25),
        Changed = row.Int64(26),
        Skipped = row.Int64(27),
        BytesDone = row.Int64(28),
        Gone = row.Int64(31),
        DirectoryTimes = row.Int64(32),
    };

    private static StateException UnknownWord(string word) => new($"unknown value in the state database: '{word}'; use the newer Holdfast that wrote it");
}
