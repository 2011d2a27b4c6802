using System.Security.Cryptography;
using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// Reads a file. After a broken connection it continues at the same position. At the end, the content is compared with the hash from
/// the server, so that parts of two versions are never mixed.
/// </summary>
internal sealed class DriveReader(
    DriveService service,
    string store,
    DriveFile file,
    Entry entry,
    Func<CancellationToken, ValueTask<Entry>> look,
    Func<StoreException, string, bool> park,
    TimeProvider time
) : ResumingReader(store, entry, entry.Size, service.Http.Bandwidth, service.Http.Calls.Rules, time)
{
#pragma warning disable CA5351 // What the server tells of old files is MD5 alone.
    private readonly IncrementalHash? _hash =
        file.Sha256 is not null ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256)
        : file.Md5 is not null ? IncrementalHash.CreateHash(HashAlgorithmName.MD5)
        : null;
#pragma warning restore CA5351
    private bool _isProven;

    // If the hash matches, the content is that of the expected version, even if the file has changed since.
    public override ValueTask<Entry> StatAsync(CancellationToken cancellation) =>
        _isProven ? ValueTask.FromResult(Entry) : look(cancellation);

    public override ValueTask DisposeAsync()
    {
        _hash?.Dispose();
        return base.DisposeAsync();
    }

    protected override bool IsTransient(Exception error) => DriveErrors.Classify(error).Kind != FailureKind.Permanent;

    protected override Exception Translate(Exception error) => DriveErrors.Translate(Store, Entry.Path, error);

    protected override void Hash(ReadOnlySpan<byte> bytes) => _hash?.AppendData(bytes);

    protected override async ValueTask<Stream> OpenAsync(long offset, CancellationToken cancellation)
    {
        try
        {
            Response = await service.OpenAsync(file.Id, offset, Entry.Path, cancellation);
        }
        catch (StoreException e) when (park(e, file.Id))
        {
            throw;
        }
        var range = Response.Content.Headers.ContentRange;
        if (
            offset > 0
            && (
                Response.StatusCode != System.Net.HttpStatusCode.PartialContent
                || range?.From != offset
                || range.Length != Entry.Size
            )
        )
            throw StoreErrors.ChangedWhileRead(Store, Entry.Path);
        return await Response.Content.ReadAsStreamAsync(cancellation);
    }

    protected override ValueTask VerifyAsync(CancellationToken cancellation)
    {
        if (_hash is null)
            return ValueTask.CompletedTask;
        var read = Convert.ToHexStringLower(_hash.GetHashAndReset());
        _isProven = read == (file.Sha256 ?? file.Md5);
        if (!_isProven && !service.AcceptsWrongHashes)
            throw new StoreException(
                Store,
                Entry.Path,
                StoreFault.Transient,
                "the received content does not match the server's hash: the file changed while it was read, or the transfer was damaged"
                    + ". If it recurs, Google's hash is wrong: to copy the file as it is, set accept-wrong-hashes: true"
            );
        return ValueTask.CompletedTask;
    }
}
