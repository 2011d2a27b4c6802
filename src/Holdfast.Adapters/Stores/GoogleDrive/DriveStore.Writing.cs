using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <content>Writing.</content>
internal sealed partial class DriveStore
{
    public async ValueTask<Written> WriteAsync(WriteRequest request, CancellationToken cancellation)
    {
        var wanted = request.Wanted;
        var path = wanted.Path;
        CheckChange(path);
        StoreChecks.CheckKind(Name, wanted);
        if (wanted.Kind == EntryKind.Symlink && wanted.Target.Length > DriveProperties.LongestTarget)
            throw Fail(
                path,
                StoreFault.Refused,
                $"its target is longer than {DriveProperties.LongestTarget} bytes, which Google Drive cannot store"
            );
        var tree = await TreeAsync(cancellation);
        var folder = ParentOf(tree, path);
        using var held = await _names.LockAsync(path, cancellation);
        var old = request.Replaces is { } expected
            ? await ExpectedAsync(tree, expected with { Path = path }, cancellation)
            : null;
        if (old is null)
            await CheckFreeAsync(tree, path, cancellation);
        if (old is { IsDocument: true })
        {
            const string Advice =
                "restore it to another place with --to, and upload it as a new file, or go back to an earlier version in the version history of the document";
            throw new StoreException(
                Name,
                path,
                StoreFault.Refused,
                "a Google document cannot be replaced by an exported file"
            )
            {
                Advice = Advice,
                IsPermanent = true,
            };
        }

        var words = WordsOf(wanted);
        if (old is null)
            (words["id"], words["parents"]) = (await NewIdAsync(cancellation), new JsonArray(folder.Id));
        var upload = new DriveUpload(Service, Options, Name, path);
        // Size and hash are only known after all content was read. The last request makes the file visible.
        async ValueTask<TreePath?> BeforeEnd(CancellationToken token)
        {
            CheckWritable(path);
            if (old is null)
                return null;
            await ExpectedAsync(tree, request.Replaces! with { Path = path }, token);
            return request.TrashRun is { } run ? await _trash.KeepAsync(old, path, run, token) : null;
        }
        try
        {
            var (file, hash, trash) = await upload.SendAsync(
                old?.Id,
                words,
                wanted.Kind == EntryKind.Symlink ? null : request.Content,
                BeforeEnd,
                _trash.DropAsync,
                cancellation
            );
            return new Written(
                EntryOf(tree, path, View.Put(file)),
                wanted.Kind == EntryKind.Symlink ? null : hash,
                trash
            );
        }
        catch (StoreException e)
            when (e is { Fault: StoreFault.Full, InnerException: DriveException { Reason: "storageQuotaExceeded" } }
                && View.Place.Drive is null
            )
        {
            // The quota of the owner of the file counts, who may be somebody else.
            if ((await CapacityAsync(cancellation)).FreeBytes <= (request.Content?.Entry.Size ?? 0))
                throw;
            throw new StoreException(
                Name,
                path,
                StoreFault.Denied,
                "the Google Drive storage of its owner is full (storageQuotaExceeded)",
                e
            )
            {
                Advice = "ask the owner to free space, or exclude it",
            };
        }
    }

    private static JsonObject WordsOf(Entry wanted)
    {
        var name = DriveNames.Text(wanted.Path.Name);
        return new JsonObject
        {
            ["name"] = DriveNames.Shown(name),
            ["modifiedTime"] = DriveProperties.Stamp(wanted.Mtime),
        }.With(DriveProperties.Of(wanted, name));
    }

    private static Entry EntryOf(DriveTree tree, TreePath path, DriveNode node) =>
        DriveEntries.Of(tree, new DriveName(path, node, false));

    private DriveNode ParentOf(DriveTree tree, TreePath path) =>
        DriveListing.Find(tree, path.Parent) is { Node: { IsFolder: true } folder }
            ? folder
            : throw StoreErrors.NoParent(Name, path);

    /// <summary>Returns the file of an entry, if it is still the expected one.</summary>
    private async ValueTask<DriveFile> ExpectedAsync(DriveTree tree, Entry expected, CancellationToken cancellation)
    {
        var path = expected.Path;
        if (expected.IsDirectory)
            throw StoreErrors.NotReplaceable(Name, path);
        if (expected.Kind == EntryKind.Special)
            throw StoreErrors.SpecialFile(Name, path);
        if (DriveListing.Find(tree, path) is not { } known)
            throw StoreErrors.Gone(Name, path);
        DriveFile file;
        try
        {
            file = await Service.GetAsync(known.Node.Id, path, cancellation);
        }
        catch (StoreException e) when (e.Fault == StoreFault.NotFound)
        {
            throw StoreErrors.Gone(Name, path);
        }
        var there = EntryOf(tree, path, DriveNode.Of(file, _formats));
        if (
            file.IsTrashed
            || (file.Parent ?? known.Node.ParentId) != known.Node.ParentId
            || DriveNode.Of(file, _formats).Base != known.Node.Base
        )
            throw StoreErrors.Gone(Name, path);
        return
            there.Kind == expected.Kind
            && (expected.Inode == 0 || expected.Inode == there.Inode)
            && (there.Size == expected.Size || expected.IsSizeUnknown || there.IsSizeUnknown)
            && there.Mtime == expected.Mtime
            ? file
            : throw StoreErrors.Changed(Name, path);
    }

    /// <summary>
    /// Refuses an existing name after asking the server: Drive itself allows several files with the same name. If several of others have it, they are listed with their ids, and the
    /// name is free.
    /// </summary>
    private async ValueTask CheckFreeAsync(DriveTree tree, TreePath path, CancellationToken cancellation)
    {
        if (await FindAsync(tree, path, cancellation) is { } there)
            throw Changed(
                path,
                there.Node.IsFolder ? "a directory with this name already exists" : "the destination already exists"
            );
    }
}
