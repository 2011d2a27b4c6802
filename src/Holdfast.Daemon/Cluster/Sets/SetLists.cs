using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>
/// The paths and sizes of a job's sets that are too large for reports. The coordinator lists each such set once and
/// keeps the list in a file, because no node may have that set any more when the next one is compared with it.
/// </summary>
/// <param name="directory">The directory of the files, which are named by the ids of their sets.</param>
/// <param name="open">Opens the set of a delivery.</param>
internal sealed class SetLists(string directory, Func<SetDelivery, CancellationToken, ValueTask<IStore>> open)
{
    // The format is in the name, so other versions of the program list the set again.
    private const string Ending = ".list1";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Compares the sets of two deliveries. Files that the filters exclude are not missed.</summary>
    /// <exception cref="IOException">One of them cannot be listed.</exception>
    public async Task<SetComparison> CompareAsync(
        SetDelivery before,
        SetDelivery after,
        FilterSet filters,
        CancellationToken cancellation
    )
    {
        await SaveAsync(before, cancellation);
        await SaveAsync(after, cancellation);
        RemoveAllBut(before.Set!, after.Set!);
        var comparison = new SetComparison();
        using var others = Read(after.Set!).GetEnumerator();
        var hasOther = others.MoveNext();
        foreach (var file in Read(before.Set!))
        {
            while (hasOther && CanonicalOrder.Compare(others.Current, file) < 0)
                hasOther = others.MoveNext();
            var size = hasOther && others.Current.Path == file.Path ? others.Current.Size : (long?)null;
            if (filters.DecideFromRoot(file.Path, isDirectory: false).Included)
                comparison.Add(SetFile.Of(file), size);
        }
        return comparison;
    }

    /// <summary>Lists the set of a delivery, unless its files are known.</summary>
    /// <exception cref="IOException">It cannot be listed.</exception>
    public async Task SaveAsync(SetDelivery delivery, CancellationToken cancellation)
    {
        if (delivery.Set is not { HasNames: false } set || File.Exists(FileOf(set)))
            return;
        Directory.CreateDirectory(directory, OwnerOnly);
        var temporary = Path.Combine(directory, "new");
        await using var tree = await open(delivery, cancellation);
        await using (var stream = File.Create(temporary))
        {
            await using var writer = new BinaryWriter(stream);
            await SetListing.RequireAsync(tree, set, Write, cancellation);

            void Write(Entry entry)
            {
                if (entry.IsDirectory || entry.Kind == EntryKind.Special)
                    return;
                writer.Write7BitEncodedInt(entry.Path.Bytes.Length);
                writer.Write(entry.Path.Bytes);
                writer.Write7BitEncodedInt64(entry.Size);
            }
        }
        AtomicFile.Sync(temporary);
        File.Move(temporary, FileOf(set), overwrite: true);
    }

    /// <summary>Removes the lists of all other sets.</summary>
    public void RemoveAllBut(params FileSet[] sets)
    {
        foreach (var file in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        {
            if (!sets.Any(set => Path.GetFileName(file) == set.Id + Ending))
                File.Delete(file);
        }
    }

    private IEnumerable<Entry> Read(FileSet set) =>
        set.HasNames ? FileSetBuilder.TreeOf(set.Names).Where(entry => !entry.IsDirectory) : ReadFile(set);

    private IEnumerable<Entry> ReadFile(FileSet set)
    {
        using var reader = new BinaryReader(File.OpenRead(FileOf(set)));
        for (var count = 0L; count < set.Files; count++)
            yield return Next();

        Entry Next()
        {
            try
            {
                var path = TreePath.FromBytes(reader.ReadBytes(Math.Min(reader.Read7BitEncodedInt(), ushort.MaxValue)));
                return new Entry
                {
                    Path = path,
                    Kind = EntryKind.File,
                    Size = reader.Read7BitEncodedInt64(),
                };
            }
            catch (Exception e) when (e is EndOfStreamException or FormatException or ArgumentException)
            {
                File.Delete(FileOf(set));
                throw new IOException($"{FileOf(set)} is damaged; the next run lists the set again", e);
            }
        }
    }

    // The id comes from another machine.
    private string FileOf(FileSet set) =>
        FileSet.IsId(set.Id)
            ? Path.Combine(directory, set.Id + Ending)
            : throw new IOException($"'{set.Id}' is not the id of a set");
}
