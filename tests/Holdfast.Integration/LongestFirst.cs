using Holdfast.Integration;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongestFirst))]

namespace Holdfast.Integration;

/// <summary>Begins with the tests that take longest and mostly wait: what computes runs beside them, and none of them is left alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Long = ["Cluster.ClusterStory", "Cluster.", "Weeks.", "History.", "S3.", "Faults.Kill", "Faults.", "Orphans.", "Databases.", "Sequences.", "Cli.Recover", "Drive."];

    /// <inheritdoc/>
    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderBy(Rank).ThenBy(collection => collection.TestCollectionDisplayName, StringComparer.Ordinal)];

    private static int Rank<TTestCollection>(TTestCollection collection)
        where TTestCollection : ITestCollection
    {
        var rank = Array.FindIndex(Long, name => collection.TestCollectionDisplayName.Contains($"Holdfast.Integration.{name}", StringComparison.Ordinal));
        return rank < 0 ? Long.Length : rank;
    }
}
