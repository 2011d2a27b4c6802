using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.State.Snapshots;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;

namespace Holdfast.Tests.State.Snapshots;

/// <summary>Copies of databases with a journal, which other programs change between two steps.</summary>
[Trait("row", "C13")]
public sealed class SnapshotTakerTests : IDisposable
{
    // A copy of the database takes five steps.
    private const int Megabytes = 40;
    private const int Steps = 5;
    private const int Writes = 6;
    private readonly TempDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_try_between_whose_steps_others_write_ends_with_the_first_change()
    {
        var (path, copy) = (Path.Combine(_directory.Path, "game"), _directory.Make("copy"));
        using var database = Connection.OpenForeign(path, null);
        database.Execute($"create table games(moves); insert into games values (randomblob({Megabytes}000000))");
        var steps = 0;
        var place = new SnapshotPlace(Open(_directory.Path), Encoding.ASCII.GetBytes("game"), Open(path), Open(copy), "game");

        new SnapshotTaker(place, TimeProvider.System, () =>
        {
            if (steps++ < Writes) database.Execute("insert into games values (1)");
        }).Take();

        Assert.InRange(steps, Writes, Writes + Steps);
        using var taken = Connection.OpenForeign(Path.Combine(copy, "game"), null);
        Assert.Equal(Writes + 1, taken.Scalar("select count(*) from games"));
    }

    [Fact]
    public void The_bytes_that_are_put_together_for_a_copy_are_checked_and_not_their_source()
    {
        var path = Path.Combine(_directory.Path, "game");
        using (var database = Connection.OpenForeign(path, null))
            database.Execute("create table games(moves); insert into games values (randomblob(20000))");
        var content = File.ReadAllBytes(path);
        var place = new SnapshotPlace(Open(_directory.Path), "game"u8.ToArray(), Open(path), -1, "copy");
        var taker = new SnapshotTaker(place, TimeProvider.System, () => { });
        int Read(Span<byte> buffer, long offset)
        {
            content.AsSpan((int)offset, buffer.Length).CopyTo(buffer);
            return buffer.Length;
        }

        taker.CheckComposed(content.Length, Read);
        content.AsSpan(4096, 4096).Clear();

        var failure = Assert.Throws<SnapshotException>(() => taker.CheckComposed(content.Length, Read));
        Assert.Equal(SnapshotFault.Damaged, failure.Fault);
    }

    // Closing one would end the locks of the database in this process.
    private static int Open(string path) => LinuxSystemCalls.Instance.OpenAt2(At.WorkingDirectory, Encoding.UTF8.GetBytes(path), new OpenHow { Flags = OpenFlags.CloseOnExec });
}
