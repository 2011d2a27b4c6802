using Holdfast.Adapters.Restic;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Restic;

public sealed class ReusedBlobsTests
{
    [Fact]
    public async Task What_is_beyond_the_limit_for_a_server_is_named_and_not_read()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var state = TempDirectory.InMemory();
        var server = new MemoryObjects();
        await using var open = server.Open(state.Path, state.Path);
        var content = new byte[1_500_000];
        new Random(1).NextBytes(content);
        await open.Writer.SaveAsync(isTree: false, content, cancellation);
        await open.CommitAsync(cancellation);
        open.Writer.Reused = new ReusedBlobs(open.Repository, open.Reader) { ServerLimit = 2_000_000 };

        await open.Writer.SaveAsync(isTree: false, content, cancellation);
        var read = server.BytesRead;
        Assert.InRange(read, content.Length, 2 * content.Length);
        Assert.Empty(open.Writer.Reused.ListFindings());
        await open.Writer.SaveAsync(isTree: false, content, cancellation);

        Assert.Equal(read, server.BytesRead);
        Assert.Contains("relies on 2 MB", Assert.Single(open.Writer.Reused.ListFindings()).Message);
        Assert.Equal(Finding.UnreadData, open.Writer.Reused.ListFindings().Single().Code);
    }
}
