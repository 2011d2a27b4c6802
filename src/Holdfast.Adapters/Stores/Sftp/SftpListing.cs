using System.Runtime.CompilerServices;
using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Lists a tree in canonical order. Requests several directories in advance, because each costs some
/// round trips. A directory that cannot be listed is marked before the listing continues.
/// </summary>
internal sealed class SftpListing(SftpService service, SftpPaths places, FilterSet filters, int parallel, SftpDatabases? databases = null)
{
    private const int Ahead = 8;

    // Number of links whose targets are requested together.
    private const int AtOnce = 64;

    /// <summary>See <see cref="StoreSettings.SavesInnerStore"/>.</summary>
    public Func<TreePath, bool>? SavesInnerStore { get; init; }

    /// <summary>Returns a directory and everything below it.</summary>
    public async IAsyncEnumerable<Entry> WalkAsync(Entry top, bool includesLostAndFound, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var walk = new ReadAheadWalk(ReadAsync, parallel, Ahead);
        await foreach (var entry in walk.WalkAsync(top, includesLostAndFound, cancellation)) yield return entry;
    }

    /// <summary>Returns the entries of a directory in canonical order, or the reason why it cannot be listed.</summary>
    private async Task<(List<Entry>? Entries, string? Trouble)> ReadAsync(Entry directory, bool _, CancellationToken cancellation)
    {
        try
        {
            return (await service.CallAsync("list", directory.Path, 0, async (session, _, token) =>
            {
                var entries = new List<Entry>();
                var names = await session.ListAsync(places.Of(directory.Path), token);
                // The following work must not run on the thread that receives the answers.
                await Task.Yield();
                var own = names.FindIndex(name => name.Name.AsSpan().SequenceEqual(".holdfast"u8));
                if (own >= 0 && (directory.Path.IsRoot || await HidesAsync(session, directory.Path.Child(TreeNames.Own), token))) names.RemoveAt(own);
                if (!directory.Path.IsRoot && directory.Path.Name.SequenceEqual(TreeNames.Own) && await SftpMarker.IsOfInnerStoreAsync(session, places.Of(directory.Path), token))
                    names.RemoveAll(name => TreeNames.IsUnsaved(name.Name));
                if (places.Variants is { } variants) names = names.ConvertAll(name => name with { Name = variants.Open(directory.Path, name.Name) });
                entries.AddRange(names.Where(IsPlain).Select(name => SftpEntries.Of(directory.Path.Child(name.Name), name.Attributes)));
                foreach (var asked in names.Where(name => !IsPlain(name)).Chunk(AtOnce))
                {
                    entries.AddRange((await Task.WhenAll(asked.Select(name => ExamineAsync(session, directory.Path.Child(name.Name), name.Attributes, token)))).SelectMany(found => found));
                }
                if (databases is not null) await databases.PairAsync(session, entries, token);
                entries.RemoveAll(entry => !filters.Decide(entry.Path, entry.IsDirectory).Included);
                // A file that is renamed during the listing can appear twice.
                entries = [.. entries.DistinctBy(entry => (entry.Path, entry.IsUnexamined && entry.IsDirectory))];
                entries.Sort(CanonicalOrder.Compare);
                return entries;
            }, cancellation), null);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound) { return (null, null); }
        catch (StoreException e) when (e.Fault is StoreFault.Denied or StoreFault.Other) { return ([], e.Cause); }
    }

    private async ValueTask<bool> HidesAsync(SftpSession session, TreePath own, CancellationToken cancellation) =>
        await SftpMarker.IsOfInnerStoreAsync(session, places.Of(own), cancellation)
        && !(SavesInnerStore?.Invoke(own.Parent) == true && await SftpMarker.HasCatalogAsync(session, places.Of(own), cancellation));

    // Whether the listing contains everything about an entry.
    private static bool IsPlain(SftpEntry name) => name.Attributes.Kind is not (null or EntryKind.Symlink);

    // The server may refuse to describe an entry, for example on a damaged disk. The others are still listed.
    private async Task<IReadOnlyList<Entry>> ExamineAsync(SftpSession session, TreePath path, SftpAttributes attributes, CancellationToken cancellation)
    {
        try { return await EntryAsync(session, path, attributes, cancellation) is { } entry ? [entry] : []; }
        catch (SftpStatusException e) when (e.Code is StatusCode.PermissionDenied or StatusCode.Failure) { return Entry.Unexamined(path, e.Message); }
    }

    // Null if it was deleted since the listing.
    private async Task<Entry?> EntryAsync(SftpSession session, TreePath path, SftpAttributes attributes, CancellationToken cancellation)
    {
        var place = places.Of(path);
        if (attributes.Kind is null)
        {
            if (await session.LStatAsync(place, cancellation) is not { } looked) return null;
            attributes = looked;
        }
        if (attributes.Kind != EntryKind.Symlink) return SftpEntries.Of(path, attributes);
        try { return SftpEntries.Of(path, attributes, await session.ReadLinkAsync(place, cancellation)); }
        catch (SftpStatusException e) when (e.Code == StatusCode.NoSuchFile) { return null; }
    }
}
