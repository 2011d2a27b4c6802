using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>The part of a Drive that a store contains.</summary>
/// <param name="Drive">Id of a shared drive; null for the account's own Drive.</param>
/// <param name="RootNode">The root folder of the store.</param>
/// <param name="IsWhole">Whether this is the top folder.</param>
/// <param name="IsSharedWithMe">Whether the store contains all files that others have shared, instead of a folder.</param>
internal sealed record DrivePlace(string? Drive, DriveNode RootNode, bool IsWhole, bool IsSharedWithMe)
{
    private const string Shared = "shared-with-me";
    private const string Hidden = "root";
    private const int Shown = 20;

    /// <summary>Whether the account cannot see the root. Files without a folder are then in it.</summary>
    public bool IsRootHidden => RootNode.Id == Hidden;

    /// <summary>Finds the configured folder.</summary>
    /// <exception cref="StoreException">It does not exist, or is ambiguous.</exception>
    public static async Task<DrivePlace> FindAsync(string store, DriveService service, DriveStoreOptions options, CancellationToken cancellation)
    {
        var formats = new DriveFormats(options.Exports);
        if (options.IsSharedWithMe) return new DrivePlace(null, new DriveNode { Id = Shared, Base = "", Kind = DriveKind.Folder, Mode = Modes.O755 }, false, true);
        var drive = options.SharedDrive is { } wanted ? await DriveAsync(store, service, wanted, cancellation) : null;
        DriveFile top;
        try { top = await service.GetAsync(drive ?? "root", TreePath.Root, cancellation); }
        // An account that can only see files of this application cannot see the root either, and knows it only by this alias.
        catch (StoreException e) when (e.Fault == StoreFault.NotFound && drive is null) { top = new DriveFile { Id = Hidden, Name = "", Mime = DriveFile.FolderMime }; }
        if (options.Root is not { } root || root.Trim('/').Length == 0) return new DrivePlace(drive, DriveNode.Of(top, formats), true, false);
        string[] names = root.Trim('/').Split('/', StringSplitOptions.RemoveEmptyEntries);
        var hasId = names[0].StartsWith("id:", StringComparison.Ordinal);
        var at = hasId ? await service.GetAsync(service.Http.Keys.LearnFromLink(names[0][3..]), TreePath.Root, cancellation) : top;
        foreach (var name in hasId ? names[1..] : names)
        {
            var found = await FoldersAsync(service, at, name, cancellation);
            at = found.Length switch
            {
                1 => found[0],
                0 => throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, $"there is no folder '{name}' of the root '{root}': create it in Google Drive, or correct 'root'") { IsPermanent = true },
                _ => throw new StoreException(store, TreePath.Root, StoreFault.Unavailable,
                    $"there are {found.Length} folders '{name}': name the one that is meant by root: id:{found[0].Id}") { IsPermanent = true },
            };
        }
        if (!at.IsFolder || at.IsTrashed)
            throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, $"the root '{root}' is {(at.IsTrashed ? "in the trash of Drive" : "no folder")}") { IsPermanent = true };
        // An id, or a shortcut, can lead to another drive than the configured one.
        return new DrivePlace(at.DriveId, DriveNode.Of(at, formats), at.Id == (at.DriveId ?? top.Id), false);
    }

    private static async Task<DriveFile[]> FoldersAsync(DriveService service, DriveFile folder, string name, CancellationToken cancellation)
    {
        var found = await service.NamedAsync(folder.Id, name, folder.DriveId, TreePath.Root, cancellation);
        var folders = found.Where(file => file.IsFolder).ToArray();
        if (folders.Length > 0) return folders;
        var targets = new List<DriveFile>();
        foreach (var shortcut in found) if (shortcut.Target is { } target && await service.GetAsync(target, TreePath.Root, cancellation) is { IsFolder: true } led) targets.Add(led);
        return [.. targets];
    }

    private static async Task<string> DriveAsync(string store, DriveService service, string wanted, CancellationToken cancellation)
    {
        var drives = await service.DrivesAsync(cancellation);
        var found = drives.Where(drive => drive.Name == wanted).ToArray();
        // An id is unique, even if another drive has it as its name.
        if (drives.Exists(drive => drive.Id == wanted)) return wanted;
        return found.Length == 1 ? found[0].Id : throw new StoreException(store, TreePath.Root, StoreFault.Unavailable, found.Length == 0
            ? $"there is no shared drive '{wanted}' for this account; it sees: {(drives.Count == 0 ? "none" : string.Join(", ", drives.Take(Shown).Select(drive => drive.Name)))}{(drives.Count > Shown ? $" and {drives.Count - Shown} more" : "")}"
            : $"there are {found.Length} shared drives '{wanted}': name the one that is meant by its id, one of {string.Join(", ", found.Select(drive => drive.Id))}") { IsPermanent = true };
    }
}
