using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The directories of the machine, for choosing those of a store.</summary>
internal static class DirectoriesApi
{
    /// <summary>More than anybody reads through; the path can be typed.</summary>
    public const int MaxListed = 1000;

    // A network file system whose server is gone never answers.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly EnumerationOptions All = new() { AttributesToSkip = FileAttributes.None, IgnoreInaccessible = false };

    /// <summary>Adds the route.</summary>
    public static void Map(IEndpointRouteBuilder api, TimeProvider time) => api.MapGet("/directories", (string path, CancellationToken cancellation) => ListAsync(path, time, cancellation))
            .Describe(Role.Admin, "listDirectories", "The directories in a directory of the daemon's machine, by name.");

    private static async Task<DirectoryListing> ListAsync(string path, TimeProvider time, CancellationToken cancellation)
    {
        try { return await Task.Run(() => List(path), cancellation).WaitAsync(Patience, time, cancellation); }
        catch (TimeoutException) { throw new ProblemDetailsException(StatusCodes.Status503ServiceUnavailable, "the file system does not respond"); }
    }

    private static DirectoryListing List(string path)
    {
        if (!Path.IsPathRooted(path) || path.Contains('\0', StringComparison.Ordinal)) throw ProblemDetailsException.Wrong("path must be absolute, such as /srv");
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!Directory.Exists(full)) throw ProblemDetailsException.NotFound(Path.Exists(full) ? "this is a file, not a directory" : "directory not found");
        try
        {
            var found = Directory.EnumerateDirectories(full, "*", All).Take(MaxListed + 1).Order(StringComparer.Ordinal).ToArray();
            return new DirectoryListing { Path = full, Parent = Path.GetDirectoryName(full), IsTruncated = found.Length > MaxListed, Items = [.. found.Take(MaxListed).Select(Entry)] };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { throw ProblemDetailsException.Conflict("the daemon cannot read this directory"); }
    }

    private static DirectoryEntry Entry(string path) => new() { Name = Path.GetFileName(path), Path = path, IsReadable = IsReadable(path) };

    private static bool IsReadable(string path)
    {
        try
        {
            using var entries = Directory.EnumerateFileSystemEntries(path, "*", All).GetEnumerator();
            entries.MoveNext();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { return false; }
    }
}
