using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>A new directory under a temporary name, in which small files already have their final names. Other files and links are renamed one by one.</summary>
/// <param name="store">The store.</param>
/// <param name="wanted">The requested directory.</param>
/// <param name="made">The directory.</param>
/// <param name="temporary">Its temporary path.</param>
internal sealed class SftpStagedDirectory(SftpStore store, Entry wanted, Entry made, byte[] temporary) : IStagedDirectory
{
    private readonly Lock _gate = new();
    private readonly List<SftpStage> _files = [];
    private volatile bool _hasRemains;

    /// <inheritdoc/>
    public Entry Made => made;

    /// <summary>Its temporary path.</summary>
    public byte[] Temporary => temporary;

    /// <summary>Whether it has its final name.</summary>
    public bool IsPublished { get; private set; }

    /// <summary>Adds a file that is uploaded into it.</summary>
    public void Add(SftpStage file)
    {
        lock (_gate) _files.Add(file);
    }

    /// <summary>Records that the directory may contain files that must not be published. Then each file is moved out of it separately.</summary>
    public void KeepBack() => _hasRemains = true;

    /// <inheritdoc/>
    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation) => await store.StageAsync(request, this, cancellation);

    /// <inheritdoc/>
    public async ValueTask<Entry> PublishAsync(CancellationToken cancellation)
    {
        SftpStage[] files;
        lock (_gate) files = [.. _files];
        foreach (var file in files) await file.CompleteAsync();
        IsPublished = !_hasRemains && await store.TryPublishAsync(this, cancellation);
        return IsPublished ? made : await store.MakeInPlaceAsync(wanted, cancellation);
    }

    /// <summary>Deletes it if it was not published. Complete files have been moved out of it before.</summary>
    public ValueTask DisposeAsync() => IsPublished ? ValueTask.CompletedTask : store.RemoveAsync(this);
}
