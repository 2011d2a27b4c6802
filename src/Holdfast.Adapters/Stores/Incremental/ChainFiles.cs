using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Incremental;

/// <summary>The system files of chains: their records in <c>.holdfast/chains</c>, and the changed blocks in <c>.holdfast/changes</c>.</summary>
internal sealed class ChainFiles(IStore store, ISystemFileStore files)
{
    private const string Records = "chains";
    private const string Changes = "changes";

    // Marks chains whose whole file was replaced or removed. Listing files skips them: only earlier versions need them.
    private const string Ended = ".ended";

    private IReadOnlySet<string>? _listed;

    /// <summary>Whether a store can have chains. One that has lost its marker does not tell.</summary>
    public static bool MayBeIn(IStore store) => store.Facts.HasChanges || !StoreFacts.IsMarker(store.Facts.Uuid) || store.Facts.MarkerIsNew;

    /// <summary>Whether a server has chains although it has lost the marker that says so.</summary>
    public static async ValueTask<bool> AreUnmarkedAsync(IStore store, CancellationToken cancellation) =>
        !store.Facts.HasChanges && MayBeIn(store) && store.Facts.IsRemote
        && store.GetCapability<ISystemFileStore>() is { } own && await own.ListSystemFilesAsync(Records, cancellation) is not [];

    /// <summary>Ids of all chains.</summary>
    /// <returns>Chains of existing files, and chains that hold only earlier versions.</returns>
    public async ValueTask<(IReadOnlyList<string> Current, IReadOnlyList<string> Ended)> ListAsync(CancellationToken cancellation)
    {
        var names = (await files.ListSystemFilesAsync(Records, cancellation)).Select(file => file.Name).ToList();
        var ended = names.Where(name => name.EndsWith(Ended, StringComparison.Ordinal)).Select(name => name[..^Ended.Length]).ToHashSet(StringComparer.Ordinal);
        return ([.. names.Where(name => !name.EndsWith(Ended, StringComparison.Ordinal) && !ended.Contains(name))], [.. ended]);
    }

    /// <summary>Reads the record of a chain; null when there is none.</summary>
    public async ValueTask<FileChain?> FindAsync(string id, bool isEnded, CancellationToken cancellation)
    {
        var name = isEnded ? id + Ended : id;
        if (await files.ReadSystemFileAsync(Records, name, cancellation) is not { } text) return null;
        try { return FileChain.Read(text); }
        catch (InvalidDataException e) { throw new StoreException(store.Facts.Name, SystemFiles.Shown(Records, name), StoreFault.Other, e.Message, e); }
    }

    /// <summary>Writes the record of a chain.</summary>
    public ValueTask SaveAsync(FileChain chain, CancellationToken cancellation) => files.WriteSystemFileAsync(Records, chain.Id, chain.Write(), cancellation);

    /// <summary>Writes the record of a chain whose whole file no longer has its path.</summary>
    public async ValueTask SaveEndedAsync(FileChain chain, CancellationToken cancellation)
    {
        await files.WriteSystemFileAsync(Records, chain.Id + Ended, chain.Write(), cancellation);
        await files.DeleteSystemFileAsync(Records, chain.Id, cancellation);
    }

    /// <summary>Names of all files with changed blocks, without those that are empty.</summary>
    public async ValueTask<IReadOnlySet<string>> ListPartsAsync(CancellationToken cancellation) =>
        (await files.ListSystemFilesAsync(Changes, cancellation)).Where(file => file.Size != 0).Select(file => file.Name).ToHashSet(StringComparer.Ordinal);

    /// <summary>Whether changed blocks are there. They are listed once; one that was not listed may be newer.</summary>
    public async ValueTask<bool> HasPartAsync(string name, CancellationToken cancellation) =>
        (_listed ??= await ListPartsAsync(cancellation)).Contains(name) || await ReadPartAsync(name, cancellation) is { IsEmpty: false };

    /// <summary>Reads changed blocks; null when they are missing.</summary>
    public ValueTask<ReadOnlyMemory<byte>?> ReadPartAsync(string name, CancellationToken cancellation) => files.ReadSystemFileAsync(Changes, name, cancellation);

    /// <summary>Writes changed blocks.</summary>
    public ValueTask WritePartAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) => files.WriteSystemFileAsync(Changes, name, content, cancellation);

    /// <summary>Deletes the changes of a state.</summary>
    public async ValueTask DeletePartsAsync(string id, int state, int parts, CancellationToken cancellation)
    {
        for (var part = 0; part < parts; part++) await files.DeleteSystemFileAsync(Changes, FileChain.PartName(id, state, part), cancellation);
    }

    /// <summary>Deletes changes that belong to no chain. They remain when a process ends between sending and recording them.</summary>
    /// <param name="isUsed">Whether changes are being sent for a chain.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async ValueTask SweepAsync(Predicate<string> isUsed, CancellationToken cancellation)
    {
        var parts = await files.ListSystemFilesAsync(Changes, cancellation);
        var (current, ended) = await ListAsync(cancellation);
        var known = current.Concat(ended).ToHashSet(StringComparer.Ordinal);
        foreach (var part in parts)
        {
            var id = part.Name.Split('-')[0];
            if (!known.Contains(id) && !isUsed(id)) await files.DeleteSystemFileAsync(Changes, part.Name, cancellation);
        }
    }

    /// <summary>Deletes a chain. Its record goes last, so that an interrupted deletion can be repeated.</summary>
    public async ValueTask DeleteAsync(FileChain chain, CancellationToken cancellation)
    {
        for (var state = 1; state < chain.States.Count; state++) await DeletePartsAsync(chain.Id, state, chain.States[state].Parts, cancellation);
        await files.DeleteSystemFileAsync(Records, chain.Id, cancellation);
        await files.DeleteSystemFileAsync(Records, chain.Id + Ended, cancellation);
    }
}
