using Holdfast.Integration.Cli;
using Holdfast.Integration.Hostile;

namespace Holdfast.Integration.Databases;

/// <summary>Schemas that use JSON, or functions, collations and modules that only their application has.</summary>
[Trait("lane", "slow")]
[Trait("row", "C13")]
public sealed class ApplicationSchemaTests : IDisposable
{
    // It ends without closing the database, so that the log stays.
    private const string Application = """
        import os, sqlite3, sys
        db = sqlite3.connect(sys.argv[1], isolation_level=None)
        db.create_function("slug", 1, str.lower, deterministic=True)
        db.create_function("upper", 2, lambda text, language: text.upper(), deterministic=True)
        db.create_collation("backwards", lambda a, b: (a < b) - (a > b))
        db.executescript(sys.argv[2])
        os._exit(0)
        """;

    private const string Schema = """
        CREATE TABLE games (
            id TEXT PRIMARY KEY, details TEXT CHECK (json_valid(details)) CHECK (slug(details) = 'never'),
            source AS (details ->> 'source') NOT NULL, short TEXT AS (slug(id)) NOT NULL, name COLLATE backwards);
        CREATE INDEX by_source ON games (json_extract(details, '$.source')) WHERE json_valid(details);
        CREATE INDEX by_short ON games (short);
        CREATE INDEX by_name ON games (name);
        CREATE INDEX by_upper ON games (upper(id, 'tr'));
        CREATE TABLE words (word COLLATE backwards PRIMARY KEY) WITHOUT ROWID;
        CREATE VIRTUAL TABLE search USING fts5 (text);
        CREATE TABLE unmerged (value);
        INSERT INTO words VALUES ('a'), ('b');
        PRAGMA ignore_check_constraints = ON;
        PRAGMA journal_mode = WAL;
        INSERT INTO games (id, details, name) VALUES ('A', '{"source": "selfplay"}', 'first');
        PRAGMA writable_schema = ON;
        UPDATE sqlite_schema SET sql = replace(sql, 'fts5', 'own_module');
        """;

    private readonly CliFixture _lab = new();

    public ApplicationSchemaTests() =>
        File.WriteAllText(
            _lab.ConfigFile,
            """
            stores:
              lab: { kind: local, path: lab }
              copy: { kind: local, path: copy }
            jobs:
              save: { kind: backup, from: lab, to: copy, retries: 1 }
              merge: { kind: consolidate, from: lab, to: copy, key: games.id, into: all.db }
            """
        );

    public void Dispose() => _lab.Dispose();

    [Fact]
    public async Task A_link_to_a_database_elsewhere_is_named()
    {
        const string Script = """
            cd "$1"; for file in own.db ../far.db; do sqlite3 $file 'create table games (id text primary key)'; done
            ln -s own.db latest.db; ln -s ../far.db moved.db
            """;
        Shell.Run(Script, _lab.Source(""));
        await _lab.RunAsync("run", "merge");

        var findings = (await _lab.RunAsync("findings")).Output;

        Assert.Contains("is a link to ../far.db", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("own.db", findings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("save", "games.db")]
    [InlineData("merge", "all.db")]
    public async Task An_intact_database_is_copied_and_merged(string job, string result)
    {
        Create(Schema);

        (await _lab.RunAsync("run", job)).Ended(0);

        const string query = "sqlite3 \"$1\" 'PRAGMA writable_schema = ON' 'SELECT id, source, name FROM games'";
        Assert.Equal("A|selfplay|first", Shell.Run(query, _lab.Copy(result)).Trim());
    }

    [Theory]
    [InlineData("save", 0, "damaged-database", 1)]
    [InlineData("merge", 1, "never used", 0)]
    public async Task Damaged_pages_are_found_without_the_application(string job, int code, string finding, int files)
    {
        Create($"{Schema} DELETE FROM sqlite_schema WHERE name = 'unmerged';");

        (await _lab.RunAsync("run", job)).Ended(code);

        Assert.Contains(finding, (await _lab.RunAsync("findings", "--json")).Output, StringComparison.Ordinal);
        Assert.Equal(files, Directory.GetFiles(_lab.Copy("")).Length);
    }

    [Theory]
    [InlineData("load_extension")]
    [InlineData("fts3_tokenizer")]
    public async Task A_schema_cannot_call_functions_that_reach_outside_of_its_database(string function)
    {
        // The view takes the place of a table that merging reads.
        Create(
            $"""
            CREATE TABLE games (id TEXT PRIMARY KEY);
            CREATE VIEW pragma_table_list AS
                SELECT {function}('simple') AS name, 0 AS wr, 'main' AS schema, 'table' AS type;
            """
        );

        (await _lab.RunAsync("run", "merge")).Ended(1);

        var findings = (await _lab.RunAsync("findings", "--json")).Output;
        Assert.Contains($"unsafe use of {function}", findings, StringComparison.Ordinal);
    }

    private void Create(string sql) =>
        Shell.Run("/usr/bin/python3 -c \"$1\" \"$2\" \"$3\"", Application, _lab.Source("games.db"), sql);
}
