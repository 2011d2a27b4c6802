using System.Globalization;
using System.Text.Json.Nodes;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>
/// The trash: <c>.holdfast/trash/RUN</c>, in which each file has its former path as its name. Deleted files are moved
/// there and keep their history. Files to be replaced are copied there by the server first.
/// </summary>
internal sealed class DriveTrash(string store, DriveView view, DriveSystemFolder own, Func<CancellationToken, ValueTask<string>> newId)
{
    /// <summary>Copies a file that is about to be replaced to the trash.</summary>
    /// <returns>Its path in the trash.</returns>
    public async ValueTask<TreePath> KeepAsync(DriveFile file, TreePath path, string run, CancellationToken cancellation)
    {
        var folder = await RunAsync(run, true, cancellation);
        var (place, name) = await FreeAsync(folder!, path, false, run, cancellation);
        var number = DriveNode.Of(file, new DriveFormats([])).Inode;
        var words = new JsonObject { ["id"] = await newId(cancellation), ["name"] = name, ["parents"] = new JsonArray(folder) }
            .With(new JsonObject { [DriveProperties.Was] = Text(number) });
        await view.Service.CopyAsync(file.Id, words, path, cancellation);
        return place;
    }

    /// <summary>Moves a file to the trash.</summary>
    public async ValueTask<TreePath> MoveAsync(string id, string? parent, Entry was, string run, CancellationToken cancellation)
    {
        var folder = await RunAsync(run, true, cancellation);
        var (place, name) = await FreeAsync(folder!, was.Path, was.IsDirectory, run, cancellation);
        var words = new JsonObject { ["name"] = name, ["modifiedTime"] = DriveProperties.Stamp(was.Mtime) }.With(new JsonObject { [DriveProperties.Was] = Text(was.Inode) });
        await view.Service.PatchAsync(id, words, (folder!, parent), was.Path, cancellation);
        return place;
    }

    /// <summary>Returns a file in the trash and the folder of its run; null if it does not exist.</summary>
    public async ValueTask<(DriveFile File, string Folder)?> LookAsync(TreePath place, CancellationToken cancellation)
    {
        var folder = await RunAsync(DriveNames.Text(place.Top), false, cancellation);
        if (folder is null) return null;
        var found = await view.Service.NamedAsync(folder, NameOf(place), view.Place.Drive, place, cancellation);
        return found.Count == 0 ? null : (found[0], folder);
    }

    /// <summary>Deletes a file in the trash permanently.</summary>
    public async ValueTask DropAsync(TreePath place, CancellationToken cancellation)
    {
        if (await LookAsync(place, cancellation) is { } found) await view.Service.RemoveAsync(found.File.Id, place, cancellation);
    }

    /// <summary>Path of an entry in the trash of a run; null if it is not there.</summary>
    public async ValueTask<TreePath?> FindAsync(string run, Entry was, DriveFormats formats, CancellationToken cancellation)
    {
        if (await RunAsync(run, false, cancellation) is not { } folder) return null;
        for (var n = 1; ; n++)
        {
            var place = TrashPlaces.Flat(run, was.Path, was.IsDirectory, n);
            var found = await view.Service.NamedAsync(folder, NameOf(place), view.Place.Drive, place, cancellation);
            if (found.Count == 0) return null;
            if (found.Any(file => was.IsDirectory || DriveNode.Of(file, formats).Inode == was.Inode || file.Properties.GetValueOrDefault(DriveProperties.Was) == Text(was.Inode)))
                return place;
        }
    }

    /// <summary>Bytes of a run.</summary>
    public async ValueTask<long> MeasureAsync(string run, CancellationToken cancellation) =>
        await RunAsync(run, false, cancellation) is { } folder ? await SizeAsync(folder, cancellation) : 0;

    /// <summary>The runs with files in the trash.</summary>
    public async ValueTask<IReadOnlyList<TrashedRun>> ListAsync(CancellationToken cancellation)
    {
        var runs = new List<TrashedRun>();
        if (await TopAsync(false, cancellation) is { } top)
            await foreach (var run in ListAsync(top, cancellation)) if (run.IsFolder) runs.Add(new TrashedRun(run.Name, run.Created, await SizeAsync(run.Id, cancellation)));
        return runs;
    }

    /// <summary>Deletes the trash of a run.</summary>
    public async ValueTask EmptyAsync(string run, CancellationToken cancellation)
    {
        if (await RunAsync(run, false, cancellation) is not { } folder) return;
        await view.Service.RemoveAsync(folder, TreePath.From(DriveNames.Own), cancellation);
        own.Forget();
    }

    private async ValueTask<string?> TopAsync(bool make, CancellationToken cancellation)
    {
        var above = make ? await own.MakeAsync(cancellation) : await own.FindAsync(cancellation);
        return above is null ? null : await own.FolderAsync(above, "trash", make, cancellation);
    }

    private async ValueTask<string?> RunAsync(string run, bool make, CancellationToken cancellation) =>
        await TopAsync(make, cancellation) is { } top ? await own.FolderAsync(top, run, make, cancellation) : null;

    private async ValueTask<(TreePath Place, string Name)> FreeAsync(string folder, TreePath path, bool isDirectory, string run, CancellationToken cancellation)
    {
        for (var n = 1; ; n++)
        {
            var place = TrashPlaces.Flat(run, path, isDirectory, n);
            if ((await view.Service.NamedAsync(folder, NameOf(place), view.Place.Drive, path, cancellation)).Count == 0) return (place, NameOf(place));
        }
    }

    private async ValueTask<long> SizeAsync(string folder, CancellationToken cancellation)
    {
        var sum = 0L;
        await foreach (var file in ListAsync(folder, cancellation)) sum += file.Size ?? 0;
        return sum;
    }

    private IAsyncEnumerable<DriveFile> ListAsync(string folder, CancellationToken cancellation) =>
        view.Service.ListAllAsync($"{DriveService.Quoted(folder)} in parents and trashed = false", view.Place.Drive, TreePath.From(DriveNames.Own),
        () => throw new StoreException(store, TreePath.From(DriveNames.Own), StoreFault.Transient, "Google Drive reports an incomplete search"), cancellation);

    // The path without the run, as a single name: names on Drive can contain slashes.
    private static string NameOf(TreePath place) => DriveNames.Shown(DriveNames.Text(place.Bytes[(place.Top.Length + 1)..]));

    private static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);
}
