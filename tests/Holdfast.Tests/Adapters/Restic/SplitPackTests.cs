using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Restic;

public sealed class SplitPackTests : IDisposable
{
    private readonly TempDirectory _state = TempDirectory.InMemory();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _state.Dispose();

    [Theory]
    [InlineData(1, 12)]
    [InlineData(7, 160)]
    public async Task Packs_that_outlast_each_connection_arrive_in_halves(int longest, int mebibytes)
    {
        var line = new ShortConnections(longest << 20);
        await using var open = line.Open(_state.Path, _state.Path);
        var content = new byte[mebibytes << 20];
        new Random(1).NextBytes(content);
        var pieces = content.Chunk(100_000).ToList();

        foreach (var piece in pieces)
            await open.Writer.SaveAsync(isTree: false, piece, Cancellation);
        await open.Writer.FlushAsync(Cancellation);

        foreach (var piece in pieces)
        {
            using var read = await open.Reader.ReadAsync(new Blob(ObjectId.Of(piece), false), null, Cancellation);
            Assert.True(read.Bytes.Span.SequenceEqual(piece));
        }
        // Later packs are small enough from the start.
        Assert.InRange(line.Breaks, 1, 10);
    }

    private sealed class ShortConnections(int longest) : MemoryObjects
    {
        public int Breaks { get; private set; }

        public override ValueTask WriteObjectAsync(NewObject file, CancellationToken cancellation)
        {
            if (file.Content.Count <= longest)
                return base.WriteObjectAsync(file, cancellation);
            Breaks++;
            throw new StoreException("nas", file.Path, StoreFault.Transient, "connection reset");
        }
    }
}
