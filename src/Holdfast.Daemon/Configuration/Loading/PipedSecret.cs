using System.Collections.Concurrent;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>A secret in a pipe that this process has inherited, such as <c>/dev/stdin</c> or that of <c>&lt;(pass show)</c>.</summary>
public static class PipedSecret
{
    // A pipe can be read only once, and a command opens its store several times.
    private static readonly ConcurrentDictionary<string, Lazy<Task<byte[]>>> Read = new(StringComparer.Ordinal);

    /// <summary>Whether a path names such a pipe.</summary>
    public static bool IsAt(string path) => NameOf(path) is not null;

    /// <summary>Its first bytes; null if the path names no such pipe.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static Task<byte[]>? TryReadAsync(string path, int limit) =>
        NameOf(path) is { } pipe ? Read.GetOrAdd(pipe, _ => new(() => Task.Run(() => Drain(path, limit)))).Value : null;

    private static byte[] Drain(string path, int limit)
    {
        using var pipe = File.OpenRead(path);
        var bytes = new byte[limit];
        return bytes[..pipe.ReadAtLeast(bytes, limit, throwOnEndOfStream: false)];
    }

    private static string? NameOf(string path) =>
        (path == "/dev/stdin" ? "/dev/fd/0" : path) is var own
        && Path.GetDirectoryName(own) is "/dev/fd" or "/proc/self/fd"
        && new FileInfo(own).LinkTarget is { } target
        && target.StartsWith("pipe:[", StringComparison.Ordinal)
            ? target
            : null;
}
