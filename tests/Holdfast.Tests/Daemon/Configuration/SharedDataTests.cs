using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Daemon.Configuration;

/// <summary>Jobs that merge or archive name a share like a store.</summary>
[Trait("row", "C13")]
public sealed class SharedDataTests
{
    private const string Merge = "merge: { kind: consolidate, from: games, key: games.id, into: merged.db }";

    [Theory]
    [InlineData("spot.1f0c9a6b7d21/games/sub/a.db", "sub/a.db")]
    [InlineData("1f0c9a6b7d21/games/a.db", "a.db")]
    [InlineData("spot.1f0c9a6b7d21/games.1-of-8/a.db", "a.db")]
    [InlineData("hub.1f0c9a6b7d21/games.vast-1/a.db", "a.db")]
    [InlineData("spot.1f0c9a6b7d21/models/a.db", null)]
    [InlineData("backups/games/a.db", null)]
    [InlineData("spot.1f0c9a6b7d21/games", null)]
    [InlineData("a.db", null)]
    public void Copies_are_recognized_by_their_directories(string copy, string? original) =>
        Assert.Equal(original, SharedData.OriginalOf("games", TreePath.From(copy))?.ToString());

    [Theory]
    [InlineData("canon", "merged.db", true)]
    [InlineData("canon", "ratings.json", true)]
    [InlineData("copies", "merged.db", true)]
    [InlineData("copies", "merged.db.old", true)]
    [InlineData("copies", "2026.sqlite3", true)]
    [InlineData("copies", "disk.img", false)]
    public void Only_databases_go_with_the_merged_ones_from_a_store_for_copies(string store, string file, bool isCopied)
    {
        var config = Reading.Good(
            "stores:\n  copies: { kind: local, path: /srv/copies }\n  canon: { kind: local, path: /srv/canon }\njobs:\n"
            + $"  keep: {{ kind: replicate, shares: games, to: copies }}\n  {Merge.Replace("key:", $"to: {store}, key:", StringComparison.Ordinal)}\n");

        var filters = new FilterSet(Assert.Single(SharedData.MergedShares(config)).Filters.Select(rule => FilterRule.Parse(rule, "")));

        Assert.Equal(isCopied, filters.DecideFromRoot(TreePath.From(file), false).Included);
    }

    [Fact]
    public void A_share_is_the_store_that_has_it_and_its_copies_in_the_others()
    {
        var config = Reading.Good($"stores:\n  data: {{ kind: local, path: /srv/games, share: games }}\n  copies: {{ kind: local, path: /srv/copies }}\njobs:\n  {Merge}\n");
        Assert.Equal("data", config.Jobs[0].From);
        var (share, copies) = SharedData.CopiesOf(config, config.Jobs[0])!.Value;
        Assert.Equal(("games", "copies"), (share, Assert.Single(copies).Name));
    }

    [Fact]
    public void The_store_of_a_share_is_validated_like_one_that_is_named()
    {
        const string Store = "data: { kind: local, path: /srv/games, share: games, encrypt: { key: env:KEY } }";
        var error = Assert.Single(Reading.Load($"stores:\n  {Store}\njobs:\n  {Merge}\n").Errors);
        Assert.Equal(("jobs.merge.from", "'data', which is encrypted"), (error.Field, error.Found));
    }

    [Fact]
    public void Where_no_store_has_the_share_merged_databases_go_to_the_copies()
    {
        var config = Reading.Good($"stores:\n  cold: {{ kind: s3, bucket: cold, region: eu-west-1 }}\n  copies: {{ kind: local, path: /srv/copies }}\njobs:\n  keep: {{ kind: replicate, shares: games, to: [cold, copies] }}\n  {Merge}\n");
        Assert.Equal(("games", "copies"), (config.Jobs[1].From, Assert.Single(config.Jobs[1].To)));
    }

    [Fact]
    public void A_name_that_nobody_shares_is_an_error() =>
        Assert.Contains("unknown store 'games'", string.Join('\n', Reading.Load($"stores:\n  copies: {{ kind: local, path: /srv/copies }}\njobs:\n  {Merge}\n").Errors), StringComparison.Ordinal);
}
