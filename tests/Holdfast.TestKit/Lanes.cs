namespace Holdfast.TestKit;

/// <summary>Lets a test do more work in <c>./test long</c> than in <c>./test</c>.</summary>
public static class Lanes
{
    /// <summary>Whether <c>./test long</c> runs the tests.</summary>
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("TEST_MODE") == "long";

    /// <summary>Number of random cases to try.</summary>
    public static int Cases(int usual, int inLongTests) => IsLong ? inLongTests : usual;
}
