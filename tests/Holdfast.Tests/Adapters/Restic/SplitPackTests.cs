using Holdfast.Adapters.Restic;
using Holdfast.Adapters.Stores;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State.Repositories;
using Holdfast.TestKit;
using Holdfast.Tests.Adapters.Stores.Sftp;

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
        await using var server = await new SftpFixture().OpenAsync();
        var line = new ShortConnections(server, longest << 20);
        var (files, id) = (new RepositoryFiles("nas", line, parallel: 4), ObjectId.Of("repository"u8));
        var opener = new RepositoryOpener(files, [.. "a password of at least 32 characters"u8]);
        var (key, config) = await opener.CreateAsync(server, id, DateTimeOffset.UtcNow, Cancellation);
        var index = RepositoryIndex.Open(_state.Path, id, mayCreate: true);
        await using var open = new OpenRepository(new Repository(files, key, config, index, TimeProvider.System));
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

    private sealed class ShortConnections(IObjectStore inner, int longest) : ObjectStoreWrapper(inner)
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
