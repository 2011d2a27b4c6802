using System.Text.Json;
using System.Text.Json.Nodes;
using Holdfast.Daemon.Cluster;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;
using Holdfast.State.Registry;
using Holdfast.State.Sqlite;
using Holdfast.TestKit;

namespace Holdfast.Tests.Daemon.Cluster;

/// <summary>Sets as the release with version 7 of the registry names, stores and sends them.</summary>
[Trait("row", "C6")]
public sealed class ReleasedFormatTests : IDisposable
{
    private const string Id = "20261201-100000-9e3553536c31f2f3";

    private const string StoredSet = $$"""
        {"Id":"{{Id}}","Files":3,"Bytes":7,"Newest":"l","Names":[{"Path":"a","Size":3},{"Path":"d/b","Size":4},{"Path":"l","Size":0}]}
        """;

    private const string Report = """
        {"node":"maker","session":"s","number":1,"registry":null,"version":"0.1.0","zone":null,"addresses":[],"is_leaving":false,
         "stores":[],"trees":[],"copies":[],"receivers":[],
         "sets":[{"share":"training","set":{"id":"20261202-100000-01","files":1,"bytes":3,"newest":"a","names":[{"path":"a","size":3}]},
           "age":"00:10:00","quiet":"00:10:00","is_changing":false,"problem":null,"is_being_checked":false,"damage":null,"hooks":[],
           "export":{"job":"sets","number":1,"is_running":false,"problem":null}}]}
        """;

    private readonly TempDirectory _directory = new();
    private readonly TestTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_set_has_the_id_that_the_release_gives_it()
    {
        const long Mtime = 1_796_119_200_000_000_000;
        using var builder = new FileSetBuilder(FileSet.MaxNames);
        Entry Of(string path, EntryKind kind, long size = 0) =>
            new()
            {
                Path = TreePath.From(path),
                Kind = kind,
                Size = size,
                Mtime = Mtime,
            };

        builder.Add(Of("a", EntryKind.File, 3));
        builder.Add(Of("d", EntryKind.Directory));
        builder.Add(Of("d/b", EntryKind.File, 4));
        builder.Add(Of("empty", EntryKind.Directory));
        builder.Add(Of("l", EntryKind.Symlink) with { Target = "a"u8.ToArray() });

        Assert.Equal(Id, builder.Build().Id);
    }

    [Fact]
    public async Task Its_registry_keeps_its_sets_and_its_nodes_report_and_are_answered()
    {
        await using var registry = OpenReleasedRegistry();
        var known = await registry.SetsAsync(Cancellation);
        var (delivery, demands) = (
            Assert.Single(known.Deliveries),
            new SetDemands(TimeSpan.Zero, null, GuardRules.Default.MaxDelete, FilterSet.Empty)
        );
        Assert.Equal(Id, Assert.Single(delivery.OffersAmong(known.Sets)).Report.Set!.Id);
        Assert.Null(SetRules.Propose(known, delivery, demands));

        var answer = await registry.ReportAsync(
            JsonSerializer.Deserialize(Report, ClusterJson.Default.NodeReport)!,
            _time.GetUtcNow(),
            Cancellation
        );

        known = await registry.SetsAsync(Cancellation);
        Assert.Equal(
            "the new set lacks 2 files of the one before: d/b, l",
            SetRules.Propose(known, delivery, demands)!.Question
        );
        Assert.Contains(
            "upgrade",
            SetRules.FindObstacle(known.Sets[0].Report, delivery with { FileQuiet = TimeSpan.Zero }),
            StringComparison.Ordinal
        );
        var sent = JsonNode.Parse(JsonSerializer.Serialize(answer, ClusterJson.Default.ClusterState))!["deliveries"]![
            0
        ]!;
        var read = JsonNode.Parse(
            """{"job":"sets","share":"training","to":["role:trainer"],"origin":"maker","age":"00:00:00","from":[],"sender":null,"export":null}"""
        )!;
        Assert.All(read.AsObject(), field => Assert.True(JsonNode.DeepEquals(field.Value, sent[field.Key]), field.Key));
        Assert.Equal(
            (Id, 3, 7),
            ((string?)sent["set"]!["id"], (int)sent["set"]!["files"]!, (int)sent["set"]!["bytes"]!)
        );
    }

    [Fact]
    public void The_answer_of_its_coordinator_asks_for_all_files()
    {
        const string Answer = """
            {"registry":{"epoch":1,"instance":"i","change":1},"nodes":[{"id":"a","name":"a","role":"Source"}],
             "deliveries":[{"job":"sets","share":"training","to":["sets"],"set":{"id":"1-2-3","files":1,"bytes":3,"newest":"a","names":[]},
               "origin":"a","age":"00:00:00","from":["b"],"sender":null,"export":null}]}
            """;

        var view = JsonSerializer.Deserialize(Answer, ClusterJson.Default.ClusterState)!;

        var delivery = Assert.Single(view.Deliveries);
        Assert.Equal(
            (SetDelivery.AllFiles, null, 0, false),
            (delivery.Selection, delivery.Relay, delivery.Places.Count, delivery.Set!.IsCombined)
        );
        Assert.Empty(view.Nodes[0].Inherits);
    }

    private Registry OpenReleasedRegistry()
    {
        var directory = _directory.Make("state");
        var file = Path.Combine(directory, Registry.FileName);
        StateDirectory.MakeFile(file);
        using (var connection = Connection.Open(file, readOnly: false))
        {
            foreach (var migration in RegistrySchema.Migrations.Take(7))
                connection.Execute(migration.Sql);
            connection.Execute(
                $$"""
                PRAGMA application_id = {{0x486f6c64}};
                PRAGMA user_version = 7;
                INSERT INTO nodes (id, name, role, state, addresses, version, leaving, clock_joined, reported, epoch, sessions, doubt, compared)
                  VALUES ('maker', 'maker', 1, 0, '[]', '0.1.0', 0, 0, 1, 1, '', 0, 0);
                INSERT INTO sets VALUES ('maker', 'training',
                  '{"Share":"training","Set":{{StoredSet}},"Age":"00:00:00","Quiet":"00:00:00","IsChanging":false,"IsBeingChecked":false,"Hooks":[]}', 1, 1);
                INSERT INTO deliveries VALUES ('sets', 'hub',
                  '{"Job":"sets","Share":"training","To":["role:trainer"],"Set":{{StoredSet}},"Origin":"maker","Age":"00:00:00","From":[]}', 1);
                """
            );
        }
        return Registry.OpenEmbedded(directory, _time);
    }
}
