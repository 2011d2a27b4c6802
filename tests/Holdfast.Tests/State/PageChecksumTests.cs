using Holdfast.Contracts;
using Holdfast.State;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;
using Holdfast.Tests.Cli;

namespace Holdfast.Tests.State;

[Trait("row", "N7")]
public sealed class PageChecksumTests : IDisposable
{
    private const int Rows = 300;
    private const string Fill =
        "CREATE TABLE sample (number INTEGER PRIMARY KEY, content BLOB); "
        + "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300) "
        + "INSERT INTO sample SELECT i, printf('%d%.*c', i, i * i % 5000, 'x') FROM n";

    private readonly TempDirectory _directory = new();

    private string Database => Path.Combine(_directory.Path, "sample.db");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("cut")]
    [InlineData("zeroed")]
    [InlineData("changed")]
    public void Damage_at_any_offset_gives_the_right_rows_or_names_the_file(string damage)
    {
        Make(hasChecksums: true).Dispose();
        var (intact, rows) = (File.ReadAllBytes(Database), Read(Database));
        var noticed = 0;
        var offsets = Enumerable
            .Range(1, 100)
            .Concat(Enumerable.Range(1, 100).Select(i => (intact.Length / 101 * i) + i));
        foreach (var offset in offsets.Append(intact.Length - 20))
        {
            var bytes = intact.ToArray();
            bytes[offset] ^= 0x10;
            if (damage == "zeroed")
                bytes.AsSpan(offset).Clear();
            // SQLite takes a file of one byte for an empty one.
            File.WriteAllBytes(Database, damage == "cut" ? bytes[..(offset + 1)] : bytes);
            try
            {
                Assert.Equal(rows, Read(Database));
            }
            catch (StateException e)
            {
                Assert.Contains(Database, e.Message, StringComparison.Ordinal);
                Assert.Contains("is damaged", e.Message, StringComparison.Ordinal);
                noticed++;
            }
        }
        Assert.InRange(noticed, 190, 201);
    }

    [Fact]
    public void A_log_that_another_program_copies_into_the_database_has_its_checksums()
    {
        var copy = Path.Combine(_directory.Path, "killed.db");
        using (Make(hasChecksums: true))
        {
            File.Copy(Database, copy);
            File.Copy(Database + "-wal", copy + "-wal");
        }

        using (var other = Connection.OpenForeign(copy, null))
            other.Execute("PRAGMA wal_checkpoint(TRUNCATE)");

        Assert.Equal(Read(Database), Read(copy));
    }

    [Fact]
    public void A_database_gets_checksums_while_it_is_open_and_its_copies_have_them()
    {
        var copy = Path.Combine(_directory.Path, "copy.db");
        using (var writer = Make(hasChecksums: false))
        {
            // More than the cache holds, so that the first page of a copy is written last.
            writer.Execute("CREATE TABLE large AS SELECT zeroblob(12000000) AS content");
            DatabaseCopy.AddChecksums(Database);
            writer.Execute("UPDATE sample SET content = 'later' WHERE number = 7");
            writer.SnapshotInto(copy);
        }

        foreach (var file in new[] { Database, copy })
        {
            Assert.Equal("later", Read(file)[6]);
            Assert.All(File.ReadAllBytes(file).Chunk(4096), page => Assert.True(PageChecksums.IsIntact(page)));
        }
    }

    [Fact]
    public async Task A_changed_name_in_the_state_fails_a_restore_and_a_run_and_changes_nothing()
    {
        using var stage = new BackupFixture("");
        stage.Write("data/report-1", "content");
        await stage.DayAsync();
        var file = stage.Place("state", SqliteStateDb.FileName);
        var bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        for (int at; (at = bytes.AsSpan().IndexOf("report-1"u8)) >= 0; )
            bytes[at + 7]++;
        await File.WriteAllBytesAsync(file, bytes, TestContext.Current.CancellationToken);
        stage.Write("data/report-1", "other content");

        string[][] commands =
        [
            ["restore", "one:.", "--at", "last", "--to", "./back"],
            ["run", "backup"],
        ];
        foreach (var command in commands)
        {
            var (code, told) = await stage.TryAsync(command);
            Assert.NotEqual(ExitCode.Done, code);
            Assert.Contains("state.db: a page has a wrong checksum", told, StringComparison.Ordinal);
        }
        Assert.Equal(["report-1=content"], stage.Tree("one"));
    }

    private static IReadOnlyList<string> Read(string file)
    {
        using var connection = Connection.Open(file, readOnly: false);
        var rows = connection.Column("SELECT content FROM sample ORDER BY number");
        Assert.Equal(Rows, rows.Count);
        return rows;
    }

    private Connection Make(bool hasChecksums)
    {
        StateDirectory.MakeFile(Database);
        var connection = Connection.Open(Database, readOnly: false);
        if (hasChecksums)
            connection.ReserveBytes(PageChecksums.Reserved);
        connection.Execute($"PRAGMA journal_mode = WAL; {Fill}");
        return connection;
    }
}
