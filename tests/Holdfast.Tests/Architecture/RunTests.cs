namespace Holdfast.Tests.Architecture;

/// <summary>All runs begin, lock and end in one way.</summary>
public sealed class RunTests
{
    private const string Running = "Holdfast.Engine.Running";

    [Theory]
    [InlineData("BeginAsync")]
    [InlineData("UpdateAsync")]
    public void Only_the_lifecycle_writes_the_record_of_a_run(string method) =>
        Assert.Equal([$"{Running}.RunLifecycle"], CallersOf("IRuns", method));

    // Stores that wrap another one pass its lock on.
    [Fact]
    public void Only_one_class_takes_the_lock_of_a_store() =>
        Assert.Equal(
            [$"{Running}.StoreLocking"],
            CallersOf("ILockingStore", "TryLockAsync")
                .Where(user => !user.StartsWith("Holdfast.Adapters.Stores.", StringComparison.Ordinal))
        );

    private static IEnumerable<string> CallersOf(string type, string method) =>
        SourceModel
            .Uses.Where(use => use.Used == $"Holdfast.Engine.Abstractions.{type}" && use.Member == method)
            .Select(use => use.User)
            .Distinct();
}
