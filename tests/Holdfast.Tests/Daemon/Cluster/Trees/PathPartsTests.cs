using System.Text;
using Holdfast.Daemon.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Cluster.Trees;

[Trait("row", "C7")]
public sealed class PathPartsTests
{
    // Another result would mean that all copies of parts are made anew.
    [Theory]
    [InlineData("games/2024/first.pgn", 8, 8)]
    [InlineData("selfplay.db", 8, 6)]
    [InlineData("größe.npz", 64, 36)]
    [InlineData("d", 2, 2)]
    [InlineData("d", 1, 1)]
    public void A_path_belongs_to_one_part_for_ever(string path, int count, int part) => Assert.Equal(part, PathParts.Of(TreePath.From(path), count));

    [Fact]
    public void Names_that_are_no_text_have_a_part_too() => Assert.Equal(2, PathParts.Of(TreePath.FromBytes([.. "bad"u8, 0xFF]), 3));

    [Fact]
    public void Parts_are_of_like_size()
    {
        var files = new int[16];
        for (var i = 0; i < 16_000; i++) files[PathParts.Of(TreePath.From($"games/{i / 100}/game-{i:0000}.npz"), 16) - 1]++;
        Assert.All(files, count => Assert.InRange(count, 850, 1150));
    }

    [Theory]
    [InlineData("-wal")]
    [InlineData("-shm")]
    [InlineData("-journal")]
    public void What_belongs_to_a_database_is_in_its_part(string suffix)
    {
        for (var i = 0; i < 100; i++) Assert.Equal(PathParts.Of(TreePath.From($"a/{i}.db"), 64), PathParts.Of(TreePath.From($"a/{i}.db{suffix}"), 64));
    }

    [Fact]
    public void A_changed_file_concerns_its_part_alone()
    {
        var scopes = PathParts.Split(Names("games", "games/new.npz", "selfplay.db", "selfplay.db-wal"), 8);
        var changed = scopes.Select((scope, index) => (Part: index + 1, Names: string.Join(' ', scope.Items!.Select(item => item.Path)))).Where(part => part.Names.Length > 0);
        var part = PathParts.Of(TreePath.From("games/new.npz"), 8);
        Assert.NotEqual(6, part);
        Assert.Equal(new[] { (6, "selfplay.db-wal selfplay.db"), (part, "games/new.npz") }.Order(), changed);
    }

    [Fact]
    public void A_directory_that_came_or_went_concerns_all_parts()
    {
        var scopes = PathParts.Split(Scope.Of([new ScopeItem(TreePath.From("games"), false), new ScopeItem(TreePath.From("games/new"), true)]), 3);
        Assert.Equal(3, scopes.Count);
        Assert.All(scopes, scope => Assert.Equal(new ScopeItem(TreePath.From("games/new"), true), Assert.Single(scope.Items!)));
    }

    [Fact]
    public void Missed_changes_concern_all_parts() => Assert.All(PathParts.Split(Scope.All, 3), scope => Assert.True(scope.IsAll));

    [Fact]
    public void The_only_part_gets_all_as_it_is()
    {
        var scope = Names("games", "games/new.npz");
        Assert.Same(scope, Assert.Single(PathParts.Split(scope, 1)));
    }

    private static Scope Names(params string[] names) => Scope.Of(names.Select(name => new ScopeItem(TreePath.FromBytes(Encoding.UTF8.GetBytes(name)), false)));
}
