using Holdfast.Engine.Running;

namespace Holdfast.Tests.Engine;

public sealed class RunResultsTests
{
    [Fact]
    public void A_repeated_message_is_kept_once_with_its_largest_number() =>
        Assert.Equal(
            "overwrote 1,200 of 2,000 files; versions are kept; 3 files vanished",
            RunResults.Condense(
                "overwrote 900 of 2,000 files; versions are kept; overwrote 1,200 of 2,000 files; versions are kept; 3 files vanished"
            )
        );
}
