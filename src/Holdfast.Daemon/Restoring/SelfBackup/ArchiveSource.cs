using Holdfast.Adapters.Encryption;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Daemon.Jobs.StoreAccess;

namespace Holdfast.Daemon.Restoring.SelfBackup;

/// <summary>Where archives are looked for, as somebody on a bare machine says it.</summary>
internal static class ArchiveSource
{
    /// <summary>
    /// Reads the newest archive that is whole: a file itself, those of a directory, of <c>sftp://USER@HOST:PORT/PATH</c>, of <c>s3://BUCKET/PREFIX?region=R&amp;endpoint=URL</c>,
    /// or of a store in a configuration, which is any file that ends in <c>.yaml</c>.
    /// </summary>
    /// <param name="from">What was said; a path is absolute.</param>
    /// <param name="store">The store of a configuration that has several; null for the only one.</param>
    /// <param name="keys">Key files of an encrypted store that is named by its location.</param>
    /// <param name="machine">Only archives of a machine; null for the one there is.</param>
    /// <param name="at">Reads the store as its server kept it at this time; null for now.</param>
    /// <param name="sources">How configurations are read.</param>
    /// <param name="passphrase">The passphrase.</param>
    /// <param name="take">Takes what reads one, decrypted, into a stream.</param>
    /// <param name="note">Told which archive is taken, and which was not.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="JobException">There is none, or it must be said which; the message says so.</exception>
    /// <exception cref="EncryptionException">None can be opened.</exception>
    public static async Task<T> ReadAsync<T>(string from, string? store, IReadOnlyList<string> keys, string? machine, DateTimeOffset? at, ConfigSources sources, string passphrase, Func<Func<Stream, Task>, Task<T>> take, Action<string> note, TimeProvider time, CancellationToken cancellation)
    {
        if (keys.Count > 0 && File.Exists(from))
            throw new JobException($"{from} is a file; --key needs the directory or URL of an encrypted store");
        if (File.Exists(from) && !IsYaml(from))
        {
            if (at is not null) throw new JobException($"{from} is one archive; --at needs a bucket with versioning");
            return await take(async plain =>
            {
                await using var file = File.OpenRead(from);
                await Archive.OpenAsync(file, plain, passphrase, cancellation);
            });
        }
        var config = Read(from, keys, sources);
        var name = store ?? (config.Stores is [var only] ? only.Name : throw new JobException($"{from} has several stores; choose one with --store {string.Join(" | ", config.Stores.Select(one => one.Name))}"));
        var stores = new StoreOpener(config, time);
        await using var opened = at is { } moment
            ? await stores.OpenAsOfAsync(name, moment, cancellation)
            : await stores.OpenAsync(name, null, writable: false, cancellation);
        var earlier = config.FindStore(name)?.Network?.AsOf(time.GetUtcNow()) is null ? ""
            : "; if archives were deleted or overwritten in a bucket with versioning, name a time before that with --at";
        var shelf = new ArchiveDirectory(opened);
        var found = await shelf.ListAsync(machine, time.GetUtcNow(), cancellation);
        if (found.Count == 0) throw new JobException($"no self-backup archive found in {opened.Facts.Location} ({ArchiveName.Folder}/){earlier}");
        var machines = found.Select(one => one.Name.Machine).Distinct(StringComparer.Ordinal).ToArray();
        if (machines.Length > 1) throw new JobException($"archives of several machines found; choose one with --machine {string.Join(" | ", machines)}. The newest is {found[0].Name.Text}");
        EncryptionException? first = null;
        foreach (var (archive, entry) in found)
        {
            try
            {
                var taken = await take(plain => shelf.ReadAsync(entry, stream => Archive.OpenAsync(stream, plain, passphrase, cancellation), cancellation));
                note($"using {archive.Text}");
                return taken;
            }
            catch (EncryptionException e)
            {
                first ??= e;
                note($"{archive.Text} cannot be used: {e.Message}");
            }
        }
        throw new EncryptionException(first!.Message + earlier, first);
    }

    private static HoldfastConfig Read(string from, IReadOnlyList<string> keys, ConfigSources sources) => IsYaml(from)
        ? StoreLocation.Load(sources with { File = from })
        : StoreLocation.Load(from, "from", sources with { File = "--from" }, keys, null);

    private static bool IsYaml(string from) => from.EndsWith(".yaml", StringComparison.OrdinalIgnoreCase) || from.EndsWith(".yml", StringComparison.OrdinalIgnoreCase);
}
