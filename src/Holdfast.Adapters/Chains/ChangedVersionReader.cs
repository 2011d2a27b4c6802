using System.IO.Hashing;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Chains;

/// <summary>Reads a version that is stored as changes files, on this machine or on a server.</summary>
/// <param name="entry">The version.</param>
/// <param name="whole">The whole file; disposed with this.</param>
/// <param name="changes">The changes files, beginning with that of the version itself.</param>
/// <param name="files">Closes them; disposed with this.</param>
/// <param name="translate">Converts damage and errors of system calls.</param>
internal sealed class ChangedVersionReader(
    Entry entry,
    IContentReader whole,
    IReadOnlyList<ChangesReader> changes,
    IDisposable files,
    Func<Exception, Exception> translate
) : ChainReader(entry, whole)
{
    // Holes of sparse files are found in pieces of this size.
    private const int HoleLength = 64 << 10;
    private readonly XxHash128 _hash = new();

    /// <summary>Whether zeros are returned as holes.</summary>
    public bool IsSparse { get; init; }

    public override async ValueTask<ContentBlock> ReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            var block = await base.ReadAsync(
                IsSparse ? buffer[..Math.Min(buffer.Length, HoleLength)] : buffer,
                cancellation
            );
            return IsSparse && !buffer.Span[..block.Length].ContainsAnyExcept((byte)0)
                ? new ContentBlock(0, block.Length)
                : block;
        }
        catch (Exception e) when (e is InvalidDataException or SystemCallException)
        {
            throw translate(e);
        }
    }

    public override ValueTask DisposeAsync()
    {
        files.Dispose();
        return base.DisposeAsync();
    }

    protected override void Apply(Span<byte> content, long offset, int read)
    {
        ChangesReader.Apply(changes, content, offset);
        _hash.Append(content);
    }

    protected override void Verify()
    {
        if (!_hash.GetCurrentHash().AsSpan().SequenceEqual(changes[0].Header.Hash.Span))
            throw new InvalidDataException("its content does not match its hash");
    }
}
