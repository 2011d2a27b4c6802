using Holdfast.Adapters.Captures.Checking;
using Holdfast.State.Snapshots;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Captures.Checking;

/// <summary>States of a database are proven intact from their pages. SQLite's own check decides whether that is right.</summary>
[Trait("row", "C13")]
public sealed class DatabaseCheckTests : IDisposable
{
    private const int Seed = 31;
    private readonly TempDirectory _directory = new();
    private readonly string _file;

    public DatabaseCheckTests() => _file = Path.Combine(_directory.Path, "games.db");

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(512)]
    [InlineData(4096)]
    [InlineData(65536)]
    public void Changes_of_all_kinds_are_proven_intact(int pageSize)
    {
        var random = new Random(Seed);
        Create(pageSize);
        DatabaseProfile? profile = null;
        var asked = 0;
        for (var round = 0; round < 60; round++)
        {
            Change(random);
            var content = File.ReadAllBytes(_file);
            Assert.True(IsIntact(content));
            Assert.NotNull(Find(content, pageSize));
            var found = Find(content, pageSize)!;
            if (profile?.Includes(found) == true) continue;
            asked++;
            profile = DatabaseProfile.With(profile, found);
        }
        // SQLite is asked at first, and when rows have types that none had before.
        Assert.InRange(asked, 1, 12);
    }

    [Fact]
    public void What_SQLite_finds_damaged_is_never_proven_intact()
    {
        const int PageSize = 1024;
        var random = new Random(Seed);
        Create(PageSize);
        DatabaseProfile? profile = null;
        var states = new List<byte[]>();
        for (var round = 0; round < 40; round++)
        {
            Change(random);
            states.Add(File.ReadAllBytes(_file));
            profile = DatabaseProfile.With(profile, Find(states[^1], PageSize)!);
        }
        var (damaged, proven) = (0, 0);
        for (var round = 0; round < 1000; round++)
        {
            var content = (byte[])states[random.Next(states.Count)].Clone();
            Damage(content, states, PageSize, random);
            var isProven = Find(content, PageSize) is { } found && profile!.Includes(found);
            if (isProven) proven++;
            if (FindDamage(content) is not { } damage) continue;
            damaged++;
            Assert.False(isProven, $"round {round}: {damage}");
        }
        Assert.InRange(damaged, 250, 999);
        Assert.InRange(proven, 25, 999);
    }

    [Fact]
    public void Rows_that_the_schema_forbids_are_not_proven_intact()
    {
        const int PageSize = 4096;
        Create(PageSize);
        Execute("insert into players(name, score) values('a', 1), ('b', 2), ('c', 3)");
        var before = Find(File.ReadAllBytes(_file), PageSize)!;

        // As a program with a fault would do it.
        Execute($"pragma writable_schema = on; {Replace("not null", "        ")}; pragma writable_schema = reset");
        Execute("insert into players(name, score) values(null, 4)");
        Execute($"pragma writable_schema = on; {Replace("        ", "not null")}; pragma writable_schema = reset");

        var after = Find(File.ReadAllBytes(_file), PageSize)!;
        Assert.False(IsIntact(File.ReadAllBytes(_file)));
        Assert.Equal(before.Schema, after.Schema);
        Assert.False(DatabaseProfile.With(null, before).Includes(after));

        static string Replace(string from, string to) => $"update sqlite_schema set sql = replace(sql, 'name text {from}', 'name text {to}') where name = 'players'";
    }

    [Fact]
    public void An_index_must_have_as_many_rows_as_its_table()
    {
        static FoundDatabase Of(long players, long index, long games) => new(1, [new FoundTree(2, 1, true, players, default), new FoundTree(3, 1, false, index, default), new FoundTree(4, 2, false, games, default)]);
        var profile = DatabaseProfile.With(DatabaseProfile.With(null, Of(5, 5, 5)), Of(6, 6, 8));

        Assert.True(profile.Includes(Of(9, 9, 1)));
        Assert.False(profile.Includes(Of(9, 8, 9)));
        Assert.True(DatabaseProfile.With(profile, Of(9, 8, 9)).Includes(Of(1, 2, 3)));
    }

    [Fact]
    public void Content_can_be_read_in_parts_of_any_length()
    {
        const int PageSize = 4096;
        Create(PageSize);
        for (var round = 0; round < 10; round++) Change(new Random(round));
        var content = File.ReadAllBytes(_file);
        var whole = Find(content, PageSize)!;
        var check = DatabaseCheck.Begin(PageSize, content.Length)!;
        var random = new Random(Seed);
        for (int at = 0, length; at < content.Length; at += length)
        {
            length = Math.Min(random.Next(1, 3 * PageSize), content.Length - at);
            check.Add(content.AsSpan(at, length), at);
            // Some of it is read twice.
            check.Add(content.AsSpan(at, length / 2), at);
        }

        var found = check.Complete((number, page) => content.AsSpan((int)(number - 1) * PageSize, PageSize).CopyTo(page))!;

        Assert.Equal(whole.Schema, found.Schema);
        Assert.Equal(whole.Trees, found.Trees);
    }

    [Fact]
    public void What_was_not_read_completely_is_not_proven_intact()
    {
        const int PageSize = 4096;
        Create(PageSize);
        var content = File.ReadAllBytes(_file);
        var check = DatabaseCheck.Begin(PageSize, content.Length)!;
        check.Add(content.AsSpan(0, PageSize), 0);
        check.Add(content.AsSpan(2 * PageSize), 2 * PageSize);

        Assert.Null(check.Complete((_, _) => { }));
    }

    private static FoundDatabase? Find(byte[] content, int pageSize)
    {
        var check = DatabaseCheck.Begin(pageSize, content.Length)!;
        check.Add(content, 0);
        return check.Complete((number, page) => content.AsSpan((int)(number - 1) * pageSize, pageSize).CopyTo(page));
    }

    private bool IsIntact(byte[] content) => FindDamage(content) is null;

    // As the process that copies a database sees it.
    private string? FindDamage(byte[] content)
    {
        var file = Path.Combine(_directory.Path, "checked.db");
        File.WriteAllBytes(file, content);
        HeldVfs.Use();
        try
        {
            using var database = SnapshotConnection.Open($"file:{file}?immutable=1");
            SnapshotTaker.Check(database, TimeProvider.System, () => { });
            return null;
        }
        catch (SnapshotException failure) { return failure.Message; }
    }

    private void Create(int pageSize) => Execute($"""
        pragma page_size = {pageSize};
        create table games(id blob primary key, moves text) without rowid;
        create table players(id integer primary key, name text not null, score real, note);
        create index by_score on players(score, name);
        create unique index by_name on players(name, id);
        create view best as select * from players where score > 10;
        create table files(path text, content blob);
        """);

    private void Change(Random random)
    {
        var seed = random.Next();
        Execute(random.Next(8) switch
        {
            0 => "insert into games select randomblob(16), hex(randomblob(abs(random()) % 900)) from generated",
            1 => "insert into players(name, score) select hex(randomblob(8)), abs(random()) % 1000 / 7.0 from generated",
            2 => "insert into files select hex(randomblob(20)), randomblob(abs(random()) % 20000) from generated limit 10",
            3 => $"delete from games where substr(id, 1, 1) < x'{seed % 64:x2}'",
            4 => $"delete from players where id % 7 = {seed % 7}",
            5 => $"update games set moves = moves || 'e4 e5' where substr(id, 2, 1) < x'{seed % 32:x2}'",
            6 => $"update players set note = id where id % 11 = {seed % 11}",
            _ => "delete from files where rowid % 3 = 0",
        });
    }

    private void Execute(string statement)
    {
        using var database = Connection.OpenForeign(_file, null);
        database.Execute("create temp view generated as with recursive n(i) as (select 1 union all select i + 1 from n where i < 60) select i from n");
        database.Execute(statement);
    }

    // What disks and programs do: single bits, parts of pages, and pages of another time or place.
    private static void Damage(byte[] content, List<byte[]> states, int pageSize, Random random)
    {
        var pages = content.Length / pageSize;
        var page = content.AsSpan(random.Next(pages) * pageSize, pageSize);
        switch (random.Next(6))
        {
            case 0:
                page[random.Next(pageSize)] ^= (byte)(1 << random.Next(8));
                break;
            case 1:
                // Headers, and the list of the rows.
                page[random.Next(24)] ^= (byte)(1 << random.Next(8));
                break;
            case 2:
                var start = random.Next(pageSize);
                page[start..].Clear();
                break;
            case 3:
                content.AsSpan(random.Next(pages) * pageSize, pageSize).CopyTo(page);
                break;
            default:
                var other = states[random.Next(states.Count)];
                var number = random.Next(Math.Min(pages, other.Length / pageSize));
                other.AsSpan(number * pageSize, pageSize).CopyTo(content.AsSpan(number * pageSize));
                break;
        }
    }
}
