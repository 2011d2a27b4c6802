using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Tests.Engine.Transferring;

public sealed class StreamedNamesTests
{
    private static readonly string[] All = ["a", "b", "c", "d"];
    private readonly StreamedNames _names = new();

    [Fact]
    public void A_plan_keeps_the_names_that_it_has_not_reached_or_not_recorded()
    {
        Assert.Equal(All, Kept(_names.Capture()));

        _names.Add([Create("b"), Create("c")], areLast: false);
        var earlier = _names.Capture();
        _names.Remove([Create("b")]);
        Assert.Equal(["b", "c", "d"], Kept(earlier));
        Assert.Equal(["c", "d"], Kept(_names.Capture()));

        _names.Add([], areLast: true);
        Assert.Equal(["c"], Kept(_names.Capture()));
    }

    private static string[] Kept(Predicate<Entry> isPlanned) => [.. All.Where(name => isPlanned(Create(name).Source!))];

    private static Operation Create(string name) =>
        new()
        {
            Seq = 1,
            Kind = OperationKind.Create,
            Path = TreePath.From(name),
            Source = new Entry { Path = TreePath.From(name), Kind = EntryKind.File },
            Reason = "new",
        };
}
