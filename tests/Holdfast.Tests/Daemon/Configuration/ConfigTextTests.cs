using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Tests.Daemon.Configuration;

public sealed class ConfigTextTests
{
    [Theory]
    [InlineData("stores: { a: { kind: memory } } # mine\n")]
    [InlineData("# mine\ncluster: { zone: a }\nstores: { games: { kind: local, path: /srv/games } }\n")]
    [InlineData(
        "cluster:\n  labels: player # mine\nstores:\n    # games\n    games:\n      kind: local\n      path: /srv/games\n"
    )]
    [InlineData("cluster:\n  labels:\n  - player # mine\nstores: {\n  games: { kind: local, path: /srv/games } }\n")]
    [InlineData("cluster: { labels: [\"player\"] } # mine\nstores:\n  a: { kind: memory }")]
    public void A_receiver_and_a_label_are_added_and_the_rest_stays(string text)
    {
        var before = Reading.Good(text);

        text = ConfigText.AddStore(text, new SharedDirectory("training", "/srv/first", IsReceiver: true));
        text = ConfigText.AddLabel(ConfigText.SetPath(text, "training-sets", "/srv/a, b"), "trainer");

        var after = Reading.Good(text);
        Assert.Equal(["trainer", .. before.Cluster.Labels], after.Cluster.Labels);
        Assert.Equal(
            before.Stores.Select(store => store.Path).Append("/srv/a, b").Order(),
            after.Stores.Select(store => store.Path).Order()
        );
        Assert.Contains("# mine", text, StringComparison.Ordinal);
    }
}
