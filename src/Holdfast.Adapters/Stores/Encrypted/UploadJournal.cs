using System.Security.Cryptography;
using System.Text;
using Holdfast.Adapters.Encryption;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Encrypted;

/// <summary>
/// Lets an interrupted upload be encrypted to the same bytes again, so that the parts on the server stay valid. Using a
/// salt twice is safe only for the same content. So the tag of each chunk is recorded on this machine before the chunk
/// is sent, and a later attempt sends no chunk with another tag.
/// </summary>
/// <remarks>
/// The file has the state, the identity of the source, the salt, and the tags. Tags are not flushed one
/// by one, so the state is the id of the present boot until the file is closed: after a power failure it is not used.
/// </remarks>
internal sealed class UploadJournal : IDisposable
{
    private const int Version = 1;
    private const int HashSize = SHA256.HashSizeInBytes;
    private const int SaltAt = 2 * HashSize;
    private const int TagsAt = SaltAt + EncryptionFormat.SaltSize;
    private static readonly TreePath Shown = TreePath.From("upload journal");
    private static readonly byte[] Closed = SHA256.HashData("closed"u8);
    private readonly ISystemCalls _calls;
    private readonly PrivateFile _place;
    private readonly Descriptor _file;
    private readonly byte[] _start = new byte[TagsAt];
    private long _next = TagsAt;
    private bool _isDeleted;

    private UploadJournal(ISystemCalls calls, PrivateFile place) =>
        (_calls, _place, _file) = (calls, place, place.Edit());

    /// <summary>The salt of the upload.</summary>
    public ReadOnlySpan<byte> Salt => _start.AsSpan(SaltAt);

    /// <summary>Continues the journal of a file, or begins one with a new salt.</summary>
    /// <returns>Null if none can be kept; the upload then cannot be resumed.</returns>
    public static UploadJournal? TryOpen(
        EncryptedStoreOptions options,
        StoreFacts store,
        TreePath path,
        Entry source,
        EncryptionKey key
    )
    {
        var name = SHA256.HashData([.. Encoding.UTF8.GetBytes($"upload {store.Uuid} "), .. path.Bytes]);
        var identity = FormattableString.Invariant(
            $"{Version} {key.Id} {source.Size} {source.Mtime} {source.Ctime} {source.Inode}"
        );
        UploadJournal? journal = null;
        try
        {
            journal = new UploadJournal(
                options.Calls,
                new PrivateFile(options.Calls, options.Journals!, Convert.ToHexStringLower(name, 0, 16))
            );
            journal.Begin(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), options.RandomBytes);
            return journal;
        }
        catch (SystemCallException e)
        {
            journal?._file.Dispose();
            options.Note?.Invoke($"{path}: its upload cannot be resumed if it is interrupted: {e.Message}");
            return null;
        }
    }

    /// <summary>Records the tag of the next chunk.</summary>
    /// <returns>False if that chunk may have been sent with other content; it must not leave this process then.</returns>
    public bool TryAdd(ReadOnlySpan<byte> tag)
    {
        Span<byte> recorded = stackalloc byte[EncryptionFormat.TagSize];
        var length = SystemCallException.Check(_calls.PRead(_file.Number, recorded, _next), "pread", Shown);
        if (!tag.StartsWith(recorded[..length]))
            return false;
        if (length < tag.Length)
            ContentWriter.WriteAll(_calls, _file.Number, tag, _next, Shown);
        _next += tag.Length;
        return true;
    }

    /// <summary>Ends it, so that the next upload gets a new salt.</summary>
    public void Delete()
    {
        _isDeleted = true;
        try
        {
            _place.Delete();
        }
        catch (SystemCallException)
        {
            // It still has all tags that were sent, and is removed with other old files of its directory.
        }
    }

    public void Dispose()
    {
        if (!_isDeleted && _calls.FSync(_file.Number) >= 0)
            _ = _calls.PWrite(_file.Number, Closed, 0);
        _file.Dispose();
    }

    private void Begin(byte[] identity, RandomBytes random)
    {
        var boot = ReadBootId();
        var length = SystemCallException.Check(_calls.PRead(_file.Number, _start, 0), "pread", Shown);
        var isComplete = _start.AsSpan().StartsWith(Closed) || _start.AsSpan().StartsWith(boot);
        if (length < TagsAt || !isComplete || !_start.AsSpan(HashSize).StartsWith(identity))
        {
            // The old salt must be gone before its tags are.
            Write(new byte[TagsAt]);
            SystemCallException.Check(_calls.FTruncate(_file.Number, TagsAt), "ftruncate", Shown);
            identity.CopyTo(_start, HashSize);
            random(_start.AsSpan(SaltAt));
        }
        boot.CopyTo(_start, 0);
        Write(_start);
    }

    private void Write(byte[] start)
    {
        ContentWriter.WriteAll(_calls, _file.Number, start, 0, Shown);
        SystemCallException.Check(_calls.FSync(_file.Number), "fsync", Shown);
    }

    private byte[] ReadBootId()
    {
        var how = new OpenHow { Flags = OpenFlags.CloseOnExec };
        var number = _calls.OpenAt2(At.WorkingDirectory, "/proc/sys/kernel/random/boot_id"u8, how);
        using var file = new Descriptor(_calls, SystemCallException.Check(number, "openat2", Shown));
        Span<byte> id = stackalloc byte[64];
        return SHA256.HashData(id[..SystemCallException.Check(_calls.PRead(file.Number, id, 0), "pread", Shown)]);
    }
}
