using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Stores.Sftp;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit.Clouds.Sftp;

namespace Holdfast.Tests.Adapters.Stores.Sftp;

/// <summary>How databases on a server are listed. Tests with real servers read them.</summary>
[Trait("row", "C2")]
public sealed class SftpDatabaseTests
{
    private readonly SftpFixture _bench = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task What_belongs_to_a_database_is_never_listed_even_if_a_change_names_it()
    {
        Write("games.db", $"SQLite format 3\0{new string('x', 100)}");
        Write("trip", "no database");
        foreach (var name in new[] { "games.db-wal", "games.db-shm", "games.db-journal", "trip-journal", "alone-wal" })
            Write(name, new string('\0', 4096));
        Write("notes.db", "SQLite format 3\0");
        Write("notes.db-journal", "dear diary");
        await using var store = await _bench.OpenAsync(_bench.Options with { Writable = false, Databases = new NoCapture() });
        string[] expected = ["alone-wal", "games.db", "notes.db", "notes.db-journal", "trip", "trip-journal"];

        Assert.Equal(expected, await ListAsync(store, Scope.All));

        var names = expected.Concat(["games.db-wal", "games.db-shm", "games.db-journal"]).Select(name => new ScopeItem(TreePath.From(name), false));
        Assert.Equal(expected, await ListAsync(store, Scope.Of(names)));
    }

    private static async Task<IEnumerable<string>> ListAsync(SftpStore store, Scope scope) =>
        (await store.ListAsync(new ListRequest(scope, FilterSet.Empty), Cancellation).ToListAsync(Cancellation)).Where(entry => entry.IsFile).Select(entry => entry.Path.ToString());

    private void Write(string name, string content)
    {
        var node = new SftpNode(SftpNode.File) { Mode = Modes.O644 };
        node.Write(0, Encoding.ASCII.GetBytes(content));
        _bench.Server.Disk.Add($"/lab/{name}", node);
    }

    internal sealed class NoCapture : IDatabaseCapture
    {
        public ValueTask<CapturedDatabase> CaptureAsync(DatabasePlace place, CancellationToken cancellation) => throw new NotSupportedException();

        public ValueTask CheckAsync(DatabasePlace place, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<CapturedDatabase?> ReceiveAsync(long size, Func<Action<ReadOnlyMemory<byte>>, CancellationToken, Task<bool>> receive, CancellationToken cancellation) => throw new NotSupportedException();
    }
}
