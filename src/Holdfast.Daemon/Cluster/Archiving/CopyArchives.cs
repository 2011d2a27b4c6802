using System.Text.Json;
using System.Text.Json.Serialization;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.State;

namespace Holdfast.Daemon.Cluster.Archiving;

/// <summary>The archive of a copy of another node's tree.</summary>
/// <param name="Place">Where it is.</param>
/// <param name="Job">The job that wrote it.</param>
/// <param name="Content">What identifies the files that it got last (see <see cref="HeldCopy.Content"/>); null when that is not known, or it is not complete.</param>
internal sealed record CopyArchive(NestedStore Place, string Job, string? Content = null);

/// <summary>The file in the state directory that lists archives of copies.</summary>
/// <param name="Version">Version of its format.</param>
/// <param name="Archives">The archives.</param>
internal sealed record CopyArchiveList(int Version, IReadOnlyList<CopyArchive> Archives);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(CopyArchiveList))]
internal sealed partial class CopyArchivesJson : JsonSerializerContext;

/// <summary>The archives of copies that this machine knows. Each is a store of its own, in <c>archived/NODE.ID/SHARE</c> of a job's destination.</summary>
internal sealed class CopyArchives(HoldfastConfig config)
{
    /// <summary>The directory of a destination that has them. Directories of nodes have a dot in their names.</summary>
    public const string Root = "archived";

    private const int Version = 1;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly string _file = Path.Combine(config.StateDirectory, "archived-copies.json");
    private readonly Lock _gate = new();

    /// <summary>The directory for the archive of a copy.</summary>
    public static string DirectoryOf(HeldCopy copy) => $"{Root}/{copy.Directory}";

    /// <summary>A configuration that also has the archives, as stores named after their places: commands can then list and restore their files.</summary>
    /// <exception cref="JobException">The list cannot be read.</exception>
    public static HoldfastConfig AddTo(HoldfastConfig config) =>
        new CopyArchives(config).Read() is { Count: > 0 } archives ? config with { Stores = [.. config.Stores, .. archives.Select(archive => archive.Place.ConfigIn(config))] } : config;

    /// <summary>Reads those in stores that are configured.</summary>
    /// <exception cref="JobException">The list cannot be read, or was written by a newer version.</exception>
    public IReadOnlyList<CopyArchive> Read() => [.. ReadAll().Where(archive => config.FindStore(archive.Place.Store) is not null)];

    /// <summary>Adds archives, or replaces what is known of them.</summary>
    /// <exception cref="JobException">The list cannot be read or written.</exception>
    public void Save(params IReadOnlyList<CopyArchive> archives)
    {
        lock (_gate)
        {
            var all = archives.Concat(ReadAll()).DistinctBy(archive => archive.Place.Name, StringComparer.Ordinal).OrderBy(archive => archive.Place.Name, StringComparer.Ordinal);
            try { AtomicFile.Write(_file, CheckedJson.Write(new CopyArchiveList(Version, [.. all]), CopyArchivesJson.Default.CopyArchiveList), OwnerOnly); }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException) { throw new JobException(e.Message); }
        }
    }

    /// <summary>Finds the archives of a share in a store, and adds those that the list lacks: it may have been lost with the state directory.</summary>
    /// <exception cref="StoreException">The store cannot be listed.</exception>
    public async Task FindAsync(IStore store, JobConfig job, string share, CancellationToken cancellation)
    {
        var root = TreePath.From(Root);
        if (await store.StatAsync(root, cancellation) is not { IsDirectory: true }) return;
        var known = ReadAll().Select(archive => archive.Place.Name).ToHashSet(StringComparer.Ordinal);
        var request = new ListRequest(Scope.Of([new ScopeItem(root, true)]), new FilterSet([FilterRule.Parse($"- /{Root}/*/*/*", "archives of copies")]));
        var found = new List<CopyArchive>();
        await foreach (var entry in store.ListAsync(request, cancellation))
        {
            if (!entry.IsDirectory || entry.Path.ToString().Split('/') is not [Root, var node, var tree] || !SharedData.IsCopy(share, node, tree)) continue;
            var place = NestedStore.In(store, entry.Path.ToString());
            if (!known.Contains(place.Name)) found.Add(new CopyArchive(place, job.Name));
        }
        if (found.Count > 0) Save(found);
    }

    private IReadOnlyList<CopyArchive> ReadAll()
    {
        if (!File.Exists(_file)) return [];
        CopyArchiveList? list;
        try { list = CheckedJson.Read(SmallFile.ReadBytes(_file), CopyArchivesJson.Default.CopyArchiveList); }
        catch (JsonException e) { throw new JobException($"{_file} is damaged: {e.Message}; remove it, and the next run of the archive job finds the archives again"); }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { throw new JobException(e.Message); }
        return list is { Version: Version } ? list.Archives : throw new JobException($"{_file} has version {list?.Version}, and this program knows version {Version}; install the version that wrote it");
    }
}
