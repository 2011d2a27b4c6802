using System.Globalization;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>The trash: <c>.holdfast/trash/RUN/ORIGINAL/PATH</c>, as in local stores. If a path is taken, the file is below <c>RUN/.again-N/</c>.</summary>
internal sealed class RcloneTrash(string store, RcloneService service, RcloneFeatures features, RcloneDirectories directories, RcloneTree tree, long grain)
{
    /// <summary>Moves a file to the trash.</summary>
    /// <returns>Its path in the trash.</returns>
    public async ValueTask<TreePath> TakeAsync(Entry file, string run, CancellationToken cancellation)
    {
        using var name = tree.Variants is { } variants ? await variants.LockAsync(file.Path, cancellation) : null;
        var place = await FreeAsync(file.Path, run, cancellation);
        await service.MoveAsync(tree.Of(file.Path), RclonePaths.InTrash(place), file.Size, file.Path, cancellation);
        return place;
    }

    /// <summary>Copies a file to the trash, so that it can then be replaced in one step.</summary>
    public async ValueTask<TreePath> CopyAsync(Entry file, string run, CancellationToken cancellation)
    {
        using var name = tree.Variants is { } variants ? await variants.LockAsync(file.Path, cancellation) : null;
        var place = await FreeAsync(file.Path, run, cancellation);
        await service.CopyAsync(tree.Of(file.Path), RclonePaths.InTrash(place), file.Size, file.Path, cancellation);
        return place;
    }

    /// <summary>Creates an empty directory in the trash for a deleted one.</summary>
    public async ValueTask<TreePath> KeepDirectoryAsync(TreePath path, string run, CancellationToken cancellation)
    {
        foreach (var place in TrashPlaces.InTree(path, run))
        {
            if (!await MakeAsync(place.Parent, cancellation) || await service.LookAsync(RclonePaths.InTrash(place), place, cancellation) is not null) continue;
            await directories.MakeAsync(RclonePaths.InTrash(place), path, cancellation);
            return place;
        }
        throw Crowded(path);
    }

    /// <summary>Returns the file or directory at a path in the trash; null if there is none.</summary>
    public async ValueTask<Entry?> LookAsync(TreePath place, TreePath path, CancellationToken cancellation)
    {
        if (await service.LookAsync(RclonePaths.InTrash(place), place, cancellation) is { } file) return file.ToEntry(path);
        return await directories.LookAsync(RclonePaths.InTrash(place), place, cancellation) ? RcloneItem.Directory(path) : null;
    }

    /// <summary>Path of an entry in the trash of a run; null if it is not there.</summary>
    public async ValueTask<TreePath?> FindAsync(string run, Entry was, CancellationToken cancellation)
    {
        foreach (var place in TrashPlaces.InTree(was.Path, run))
        {
            if (was.IsDirectory)
            {
                if (await directories.LookAsync(RclonePaths.InTrash(place), place, cancellation)) return place;
                if (await service.LookAsync(RclonePaths.InTrash(place), place, cancellation) is null) return null;
                continue;
            }
            if (await LookAsync(place, was.Path, cancellation) is not { } kept) return null;
            if (RcloneItem.IsStill(was, kept, grain)) return place;
        }
        return null;
    }

    /// <summary>Deletes a file permanently, with its parent directories if they are empty. It is no error if it does not exist.</summary>
    public async ValueTask DropAsync(TreePath place, CancellationToken cancellation)
    {
        if (!await service.RemoveAsync(RclonePaths.InTrash(place), place, cancellation)) return;
        for (var above = place.Parent; !above.IsRoot; above = above.Parent)
        {
            if (await directories.ListAsync(RclonePaths.InTrash(above), above, cancellation) is not { Count: 0 }) return;
            await directories.RemoveAsync(RclonePaths.InTrash(above), above, cancellation);
        }
    }

    /// <summary>Deletes a restored directory from the trash, unless it has other content.</summary>
    public async ValueTask DropDirectoryAsync(TreePath place, CancellationToken cancellation)
    {
        if (await directories.ListAsync(RclonePaths.InTrash(place), place, cancellation) is { Count: 0 })
            await directories.RemoveAsync(RclonePaths.InTrash(place), place, cancellation);
    }

    /// <summary>Bytes of a run.</summary>
    public Task<long> MeasureAsync(string run, CancellationToken cancellation) => service.MeasureAsync(RclonePaths.InTrash(TreePath.From(run)), TreePath.Root, cancellation);

    /// <summary>The runs with files in the trash. The name of a run contains its start time.</summary>
    public async ValueTask<IReadOnlyList<TrashedRun>> ListAsync(CancellationToken cancellation)
    {
        var runs = new List<TrashedRun>();
        foreach (var item in await service.ListAsync(RclonePaths.Trash, TreePath.Root, cancellation) ?? [])
        {
            if (item.IsDirectory && RcloneNames.Bytes(item.Name) is { } name)
                runs.Add(new TrashedRun(Encoding.UTF8.GetString(name), Begun(item.Name), await MeasureAsync(Encoding.UTF8.GetString(name), cancellation)));
        }
        return runs;
    }

    /// <summary>Deletes the trash of a run.</summary>
    public async ValueTask EmptyAsync(string run, CancellationToken cancellation)
    {
        await service.PurgeAsync(RclonePaths.InTrash(TreePath.From(run)), TreePath.Root, cancellation);
        directories.Forget(RclonePaths.InTrash(TreePath.From(run)));
    }

    private async ValueTask<TreePath> FreeAsync(TreePath path, string run, CancellationToken cancellation)
    {
        foreach (var place in TrashPlaces.InTree(path, run))
        {
            if (await MakeAsync(place.Parent, cancellation) && await LookAsync(place, path, cancellation) is null) return place;
        }
        throw Crowded(path);
    }

    /// <summary>Creates a directory of the trash with its parents; false if a file has the same name. Does nothing if the remote has no directories.</summary>
    private async ValueTask<bool> MakeAsync(TreePath place, CancellationToken cancellation)
    {
        if (!features.HasDirectories) return true;
        var name = RclonePaths.InTrash(place);
        if (await directories.IsThereAsync(name, place, cancellation)) return true;
        if (!place.IsRoot && !await MakeAsync(place.Parent, cancellation)) return false;
        if (await service.LookAsync(name, place, cancellation) is not null) return false;
        await directories.MakeAsync(name, place, cancellation);
        return true;
    }

    private StoreException Crowded(TreePath path) => new(store, path, StoreFault.Other, "the trash already has too many files with this name");

    // A name without a time does not belong to a run. It is deleted last.
    private static DateTimeOffset Begun(string run) =>
        run.Length >= 15 && DateTimeOffset.TryParseExact(run[..15], "yyyyMMdd-HHmmss", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var begun)
            ? begun : DateTimeOffset.MaxValue;
}
