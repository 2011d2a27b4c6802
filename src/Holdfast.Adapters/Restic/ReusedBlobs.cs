using Holdfast.Adapters.Restic.Format;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Restic;

/// <summary>
/// Reads the blobs that the first run of a job finds stored already. They may be years old, and that run has the files
/// from which damaged ones are saved again. Thread-safe.
/// </summary>
internal sealed class ReusedBlobs(Repository repository, BlobReader reader)
{
    private readonly HashSet<ObjectId> _packs =
    [
        .. repository.Index.ListPacks().Except(repository.Index.ListPacks(onlyUnlisted: true)),
    ];
    private long _asked;
    private long _unread;
    private volatile bool _hasFoundDamage;
    private volatile bool _isCold;

    /// <summary>The most bytes to read from a server. Downloads can cost money, and delay the first backup by days.</summary>
    public long ServerLimit { get; init; } = 1L << 30;

    /// <summary>What was found, and what was not read.</summary>
    public IEnumerable<Finding> ListFindings()
    {
        if (_hasFoundDamage)
            yield return new Finding(
                "damaged-packs",
                Severity.Warning,
                TreePath.Root,
                "data that the repository had of these files was damaged, and is saved again",
                "earlier snapshots may have more damage; run: holdfast verify --read"
            );
        if (_unread > 0)
            yield return new Finding(
                Finding.UnreadData,
                Severity.Info,
                TreePath.Root,
                $"this backup relies on {(_unread + 999_999) / 1_000_000} MB that the server had already, and that were not read",
                "'holdfast verify --read' downloads them, and repairs damage from the source"
            );
    }

    /// <summary>Whether a blob of the index has to be stored again.</summary>
    public async ValueTask<bool> IsDamagedAsync(Blob blob, CancellationToken cancellation)
    {
        var id = blob.Id;
        var copies = repository.Index.Find(id.Bytes, blob.IsTree);
        if (copies is not [var first, ..] || !copies.All(copy => _packs.Contains(copy.Pack)))
            return false;
        var length = first.Packed.Length;
        try
        {
            if (!_isCold && (!reader.IsRemote || Interlocked.Add(ref _asked, length) <= ServerLimit))
            {
                (await reader.ReadAsync(blob, copies, cancellation)).Dispose();
                return false;
            }
        }
        catch (DamageException)
        {
            _hasFoundDamage = true;
            repository.NoteDamage();
            return true;
        }
        catch (StoreException e) when (e.IsCold)
        {
            _isCold = true;
        }
        Interlocked.Add(ref _unread, length);
        return false;
    }
}
