using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;
using Holdfast.State.Merging;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;

namespace Holdfast.Tests.State.Merging;

/// <summary>A directory with databases, and one with what is merged of them.</summary>
internal sealed class MergeFixture : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("holdfast-merging-");
    private int _ids;

    public MergeFixture()
    {
        foreach (var name in (string[])["from", "to", "notes"]) _directory.CreateSubdirectory(name);
    }

    public MergeRule Rule { get; set; } = new("games", "game_id", MergedName.Parse("merged_{board_type}_{num_players}p.db"));

    /// <summary>Called by the merger now and then; what it throws ends a run as a crash would.</summary>
    public Action Beat { get; set; } = () => { };

    /// <summary>When the sources were last modified.</summary>
    public long Modified { get; set; }

    /// <summary>Sources that are copies of deleted files.</summary>
    public string[] Deleted { get; set; } = [];

    /// <summary>Merged databases that have copies.</summary>
    public string[] Protected { get; set; } = [];

    /// <summary>Whether sources count as too large to be checked in each run.</summary>
    public bool AreSourcesLarge { get; set; } = true;

    public TestTime Time { get; } = new();

    public Dictionary<string, MergeResult> Results { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, string> FailedTargets { get; } = new(StringComparer.Ordinal);

    /// <summary>Number of rows in each merged database, as the last run counted them.</summary>
    public Dictionary<string, long> Rows { get; private set; } = [];

    /// <summary>The rows without content that the last run found.</summary>
    public IReadOnlyList<EmptyRows> Empty { get; private set; } = [];

    public string From(string name) => Path.Combine(_directory.FullName, "from", name);

    public string Notes(string name) => Path.Combine(_directory.FullName, "notes", name);

    public string To(string name) => Path.Combine(_directory.FullName, "to", name);

    public GameDatabase Open(string name, int version = GameDatabase.Versions, string journal = "delete", string? schema = null) => new(From(name), version, journal, schema);

    public void Create(string name, int version, params ReadOnlySpan<Game> games) => Open(name, version).Add(games).Dispose();

    /// <summary>Merges all databases.</summary>
    /// <param name="order">Brings them into another order; null for that of their names.</param>
    /// <param name="isPlan">Whether nothing is changed.</param>
    public MergeResult Merge(Func<IEnumerable<string>, IEnumerable<string>>? order = null, bool isPlan = false)
    {
        Results.Clear();
        FailedTargets.Clear();
        using var merger = new DatabaseMerger(Rule, new MergePlaces(To(""), Path.Combine(_directory.FullName, "notes"), null) { Protected = Protected }, isPlan,
            () => string.Create(CultureInfo.InvariantCulture, $"id-{++_ids}"), () => Beat()) { Time = Time, AlwaysChecked = AreSourcesLarge ? 0 : long.MaxValue };
        var names = Directory.GetFiles(From("")).Select(file => Path.GetFileName(file)!).Where(name => !name.EndsWith("-wal", StringComparison.Ordinal) && !name.EndsWith("-shm", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        var sources = (order?.Invoke(names) ?? names).Select(Source).ToList();
        merger.Begin(sources.Select(source => source.Path).ToHashSet(), Deleted.Select(TreePath.From));
        var newness = sources.ToDictionary(source => source.Path, merger.Learn);
        foreach (var source in sources.OrderByDescending(source => newness[source.Path])) Results[source.Path.ToString()] = merger.Merge(source);
        var states = merger.Finish();
        Rows = states.Where(one => one.Rows is not null).ToDictionary(one => one.Name, one => one.Rows!.Value);
        EverMerged = merger.CountEverMerged();
        Notices = [.. states.Select(one => one.Notice).OfType<string>()];
        BrokenReferences = [.. states.Select(one => one.BrokenReference).OfType<string>()];
        Removed = states.Sum(one => one.Removed);
        Empty = [.. states.Select(one => one.Empty).OfType<EmptyRows>()];
        foreach (var built in states.Where(one => one.Temporary is not null)) File.Move(To(built.Temporary!), To(built.Name));
        foreach (var failed in states.Where(one => one.Problem is not null)) FailedTargets[failed.Name] = failed.Problem!;
        Rejected = [.. Results.SelectMany(one => one.Value.Rejected.Select(row => $"{one.Key} {row.Key}: {row.Reason}")).Order(StringComparer.Ordinal)];
        return new MergeResult { Added = Results.Values.Sum(one => one.Added), Replaced = Results.Values.Sum(one => one.Replaced), Duplicates = Results.Values.Sum(one => one.Duplicates) };
    }

    /// <summary>Games that the application has deleted, as the last run counted them.</summary>
    public long Removed { get; private set; }

    public IReadOnlyList<string> Notices { get; private set; } = [];

    public IReadOnlyList<string> BrokenReferences { get; private set; } = [];

    public long EverMerged { get; private set; }

    /// <summary>Runs statements in a database, as an application would.</summary>
    public static void Execute(string file, string sql)
    {
        using var database = Connection.OpenForeign($"file:{file}", null);
        database.Execute($"PRAGMA synchronous = OFF; {sql}");
    }

    public IReadOnlyList<string> Rejected { get; private set; } = [];

    /// <summary>All that merged databases have, as text, without the numbers that databases assign themselves.</summary>
    public string Content()
    {
        var text = new StringBuilder();
        foreach (var file in Directory.GetFiles(To("")).Where(file => file.EndsWith(".db", StringComparison.Ordinal)).Order(StringComparer.Ordinal))
        {
            using var database = Connection.OpenForeign($"file:{file}?mode=ro", null);
            Assert.Equal(["ok"], database.Column("PRAGMA integrity_check"));
            Assert.Empty(database.Column("PRAGMA foreign_key_check"));
            text.AppendLine(Path.GetFileName(file));
            foreach (var table in TableShape.ReadAll(database).OrderBy(table => table.Name, StringComparer.Ordinal))
            {
                var columns = table.Columns.Select(column => column.Name).Where(name => name is not ("id" or "previous")).Order(StringComparer.Ordinal);
                var row = string.Join(" || ", columns.Select(column => $"CASE WHEN {column} IS NULL THEN '' ELSE ' {column}=' || quote({column}) END"));
                foreach (var line in database.Column($"SELECT {row} AS line FROM {table.Name} ORDER BY line")) text.AppendLine(CultureInfo.InvariantCulture, $"  {table.Name}:{line}");
            }
        }
        return text.ToString();
    }

    /// <summary>Answers of a merged database, a row each.</summary>
    public IReadOnlyList<string> Query(string name, string sql)
    {
        using var database = Connection.OpenForeign($"file:{To(name)}?mode=ro", null);
        return database.Column(sql);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private MergeSource Source(string name)
    {
        static string Stamp(string file) => File.Exists(file) ? string.Create(CultureInfo.InvariantCulture, $"{System.IO.Hashing.XxHash3.HashToUInt64(File.ReadAllBytes(file))}") : "";
        return new MergeSource(TreePath.From(name), $"file:{From(name)}?mode=ro", $"{Stamp(From(name))} {Stamp(From(name + "-wal"))}")
        {
            Modified = Modified,
        };
    }
}
