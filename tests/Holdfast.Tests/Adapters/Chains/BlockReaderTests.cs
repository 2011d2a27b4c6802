using Holdfast.Adapters.Chains;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Adapters.Chains;

public sealed class BlockReaderTests
{
    [Fact]
    public async Task Blocks_are_full_whatever_pieces_and_holes_the_file_has()
    {
        await using var content = new Pieces([new(1, 0), new(2, 0), new(0, 6), new(1, 0)]);
        var (reader, buffer, blocks) = (new BlockReader(content), new byte[4], new List<(string, bool)>());
        while (await reader.FillAsync(buffer, TestContext.Current.CancellationToken) is > 0 and var length)
            blocks.Add((string.Concat(buffer[..length]), reader.HadData));
        Assert.Equal([("1110", true), ("0000", false), ("01", true)], blocks);
        Assert.True(reader.HasEnded);
    }

    /// <summary>Its data are ones.</summary>
    private sealed class Pieces(ContentBlock[] pieces)
        : ContentReader(new Entry { Path = TreePath.From("f"), Kind = EntryKind.File })
    {
        private int _next;

        public override ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            var piece = pieces.ElementAtOrDefault(_next++);
            buffer.Span[..piece.Length].Fill(1);
            return ValueTask.FromResult(piece);
        }
    }
}
