using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster.Copying;

[Trait("row", "C1")]
public sealed class TreeCopiesTests : IDisposable
{
    private readonly TempDirectory _state = new();
    private readonly TestTime _time = new();
    private readonly HeldCopy _copy = new() { Node = "n1", Share = "games", Store = "copies", Directory = "spot.n1/games", Rule = "keep", Session = "s", Generation = 4, Files = 2, Missing = ["bad\xFF"u8.ToArray()] };

    public void Dispose() => _state.Dispose();

    [Fact]
    public void Copies_are_known_after_a_restart_but_not_confirmed()
    {
        new TreeCopies(_state.Path, _time).Save(_copy);
        var copies = new TreeCopies(_state.Path, _time);
        var read = Assert.Single(copies.All);
        Assert.Equal((_copy.Position, _copy.Directory), (read.Position, read.Directory));
        var unconfirmed = Assert.Single(copies.Report());
        Assert.Equal((null, TimeSpan.MaxValue), (unconfirmed.Session, unconfirmed.Age));
        copies.Save(read);
        _time.Advance(TimeSpan.FromSeconds(5));
        var report = Assert.Single(copies.Report());
        Assert.Equal((new TreeId("n1", "games"), "s", 4L, TimeSpan.FromSeconds(5)), (report.Tree, report.Session, report.Generation, report.Age));
        Assert.Equal(_copy.Missing[0], Assert.Single(report.Missing).Bytes.ToArray());
    }

    // Coordinators compare what is left of the tree with the room that is left.
    [Fact]
    public void What_was_written_of_the_first_copy_is_reported_while_it_grows()
    {
        var copies = new TreeCopies(_state.Path, _time);
        var first = _copy with { Session = null, Generation = 0, Bytes = 100 };
        copies.Note(first);
        var progress = new RunProgress();
        copies.Follow(first, progress);
        progress.MovedBytes(50);
        Assert.Equal(150, Assert.Single(copies.Report()).Bytes);
        progress.MovedBytes(1L << 30);
        Assert.Equal(150 + (1L << 30), Assert.Single(copies.Report()).Bytes);
        Assert.Equal(150 + (1L << 30), Assert.Single(new TreeCopies(_state.Path, _time).Report()).Bytes);
        copies.Note(first with { Bytes = 160 });
        Assert.Equal(160, Assert.Single(copies.Report()).Bytes);
        copies.Save(_copy with { Bytes = 200 });
        copies.Follow(_copy, progress);
        Assert.Equal(200, Assert.Single(copies.Report()).Bytes);
    }

    [Fact]
    public void Copies_of_an_earlier_version_are_identified_from_now_on()
    {
        Directory.CreateDirectory(Path.Combine(_state.Path, "cluster"));
        File.WriteAllText(Path.Combine(_state.Path, "cluster", "copies.json"), """
            { "version": 1, "copies": [
              { "node": "n1", "share": "whole", "store": "copies", "directory": "n1/whole", "rule": "keep", "session": "s", "generation": 4, "missing": [] },
              { "node": "n1", "share": "part", "store": "copies", "directory": "n1/part", "rule": "keep", "has_more": true, "missing": [] } ] }
            """);
        var contents = new TreeCopies(_state.Path, _time).Report().ToDictionary(copy => copy.Tree.Share, copy => copy.Content);
        Assert.Equal("s:4", contents["whole"]);
        Assert.StartsWith("unknown-", contents["part"], StringComparison.Ordinal);
        Assert.Equal(contents, new TreeCopies(_state.Path, _time).Report().ToDictionary(copy => copy.Tree.Share, copy => copy.Content));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void Earlier_releases_refuse_the_list_only_when_it_has_copies_that_they_cannot_find(bool isElsewhere, int version)
    {
        new TreeCopies(_state.Path, _time).Save(new HeldCopy { Node = "n1", Share = "games", Store = "drive", Directory = "n1/games", Rule = "keep", IsInOtherStore = isElsewhere });
        Assert.Contains($"\"version\": {version},", File.ReadAllText(Path.Combine(_state.Path, "cluster", "copies.json")), StringComparison.Ordinal);
        Assert.Equal(isElsewhere, Assert.Single(TreeCopies.Read(_state.Path)).IsInOtherStore);
    }

    [Fact]
    public void A_changed_byte_at_any_offset_gives_the_same_copies_or_names_the_file()
    {
        var copy = new HeldCopy { Node = "n1", Share = "games", Store = "drive", Directory = "n1/games", Rule = "keep" };
        new TreeCopies(_state.Path, _time).Save(copy);
        var file = Path.Combine(_state.Path, "cluster", "copies.json");
        var intact = File.ReadAllBytes(file);
        var checksum = intact.AsSpan().LastIndexOf("checksum"u8);
        for (var offset = 0; offset < intact.Length; offset++)
        {
            var bytes = intact.ToArray();
            bytes[offset] ^= 1;
            File.WriteAllBytes(file, bytes);
            if (offset >= checksum && offset < checksum + "checksum".Length)
                Assert.Equal(copy.Directory, Assert.Single(TreeCopies.Read(_state.Path)).Directory);
            else
                Assert.Contains(file, Assert.Throws<IOException>(() => TreeCopies.Read(_state.Path)).Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("{", "is damaged")]
    [InlineData("""{ "version": 3, "copies": [] }""", "has version 3")]
    public void A_file_of_another_version_is_refused(string content, string message)
    {
        Directory.CreateDirectory(Path.Combine(_state.Path, "cluster"));
        File.WriteAllText(Path.Combine(_state.Path, "cluster", "copies.json"), content);
        Assert.Contains(message, Assert.Throws<IOException>(() => new TreeCopies(_state.Path, _time)).Message, StringComparison.Ordinal);
    }
}
