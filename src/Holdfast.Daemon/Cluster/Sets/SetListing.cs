using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Sets;

/// <summary>The files of a set, as they were listed once.</summary>
/// <param name="Set">The set.</param>
/// <param name="Mtime">The latest time of a file, in nanoseconds since 1970; 0 without files.</param>
/// <param name="Written">The latest time of a file that is not after the last change of its metadata.</param>
internal sealed record SetListing(FileSet Set, long Mtime, long Written)
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    // The end of the year 9999: files can have any time.
    private const long LastSecond = 253_402_300_799;

    /// <summary>How old the set is by the clock of its machine. A time in the future would make it the newest set for ever, so that of the last change of metadata counts then.</summary>
    public TimeSpan AgeAt(DateTimeOffset now)
    {
        var limit = (now - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var written = Mtime <= limit ? Mtime : Math.Min(Written, limit);
        return Set.Files == 0 ? TimeSpan.Zero : TimeSpan.FromTicks((limit - written) / TimeSpan.NanosecondsPerTick);
    }

    /// <summary>Lists a tree.</summary>
    /// <param name="store">The tree.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreException">A part of it cannot be listed.</exception>
    public static async Task<SetListing> ReadAsync(IStore store, CancellationToken cancellation)
    {
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (files, bytes, written, names, newest) = (0L, 0L, 0L, new List<SetFile>(), (Entry?)null);
        await foreach (var entry in store.ListAsync(ListRequest.Everything, cancellation))
        {
            // What is not listed would be missing everywhere, and nobody would know.
            if (entry.Unlisted is { } reason) throw new StoreException(store.Facts.Name, entry.Path, StoreFault.Unavailable, $"cannot be listed: {reason}");
            // Sockets and the like are never copied.
            if (entry.Path.IsRoot || entry.Kind == EntryKind.Special) continue;
            Append(digest, entry);
            if (entry.IsDirectory) continue;
            files++;
            bytes += entry.IsFile ? entry.Size : 0;
            if (names.Count <= FileSet.MaxNames) names.Add(new SetFile(entry.Path.ToString(), entry.Size));
            written = Math.Max(written, Math.Min(entry.Mtime, entry.Ctime));
            if (newest is null || entry.Mtime >= newest.Mtime) newest = entry;
        }
        var second = Math.Clamp((newest?.Mtime ?? 0) / NanosecondsPerSecond, 0, LastSecond);
        var id = string.Create(CultureInfo.InvariantCulture, $"{DateTimeOffset.FromUnixTimeSeconds(second):yyyyMMdd-HHmmss}-{Convert.ToHexStringLower(digest.GetHashAndReset().AsSpan(0, 8))}");
        return new SetListing(new FileSet { Id = id, Files = files, Bytes = bytes, Newest = newest?.Path.ToString(), Names = names.Count > FileSet.MaxNames ? [] : names }, newest?.Mtime ?? 0, written);
    }

    private static void Append(IncrementalHash digest, Entry entry)
    {
        Span<byte> facts = stackalloc byte[21];
        facts[0] = (byte)entry.Kind;
        BinaryPrimitives.WriteInt32LittleEndian(facts[1..], entry.Path.Bytes.Length);
        BinaryPrimitives.WriteInt64LittleEndian(facts[5..], entry.IsDirectory ? 0 : entry.Size);
        BinaryPrimitives.WriteInt64LittleEndian(facts[13..], entry.IsFile ? entry.Mtime : 0);
        digest.AppendData(facts);
        digest.AppendData(entry.Path.Bytes);
        digest.AppendData(entry.Target.Span);
    }
}
