using Holdfast.Engine.Model;
using Holdfast.TestKit;

namespace Holdfast.Tests.Adapters.Restic;

/// <summary>A restore from a server reads the same blobs for several files, as in copies of a directory.</summary>
public sealed class PackPagesTests : IDisposable
{
    private const int BlobSize = 300_000;
    private const int Blobs = 200;
    private const long Stored = (long)BlobSize * Blobs;

    private readonly MemoryObjects _nas = new();
    private readonly TempDirectory _state = TempDirectory.InMemory();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _state.Dispose();

    [Fact]
    public async Task More_data_than_the_memory_keeps_is_fetched_once() =>
        Assert.InRange(await ReadTwiceAsync(Path.GetTempPath()), Stored, Stored * 11 / 10);

    [Fact]
    public async Task Without_a_temporary_directory_it_is_fetched_again() =>
        Assert.InRange(await ReadTwiceAsync(Path.Combine(_state.Path, "missing")), Stored * 3 / 2, Stored * 3);

    private async Task<long> ReadTwiceAsync(string temporary)
    {
        await using var open = _nas.Open(_state.Path, temporary);
        await open.Repository.LoadAsync(Cancellation);
        var (blobs, bytes, random) = (new List<ObjectId>(), new byte[BlobSize], new Random(1));
        while (blobs.Count < Blobs)
        {
            random.NextBytes(bytes);
            blobs.Add(await open.Writer.SaveAsync(isTree: false, bytes, Cancellation));
        }
        await open.Writer.FlushAsync(Cancellation);

        foreach (var blob in blobs.Concat(blobs))
        {
            using var read = await open.Reader.ReadAsync(new Blob(blob, false), null, Cancellation);
            Assert.Equal(blob, ObjectId.Of(read.Bytes.Span));
        }
        return _nas.BytesRead;
    }
}
