using Holdfast.Cli.Host;
using Holdfast.Contracts;

namespace Holdfast.Cli.Commands;

/// <summary>Reads the location of a repository as restic writes it.</summary>
internal static class ResticLocation
{
    /// <summary>The URL for such a location. Any other is returned as it is.</summary>
    /// <exception cref="CommandException">It is one of restic, but has no URL.</exception>
    public static string AsUrl(string location)
    {
        if (location.Split(':', 2) is ["local", ['/' or '.', ..] directory])
            return directory;
        if (
            location.Split(':', 2) is not [("s3" or "sftp" or "rclone" or "rest") and var kind, var rest]
            || rest.StartsWith("//", StringComparison.Ordinal)
        )
            return location;
        return (kind, rest.Split(':', 2)) switch
        {
            ("s3", _) => OfBucket(rest.Contains("://", StringComparison.Ordinal) ? rest : $"https://{rest}"),
            ("rest", ["http" or "https", _]) => location,
            ("sftp", [var host, ['/', ..] path]) => $"sftp://{host}{Escape(path)}",
            ("rclone", [var remote, var path]) => $"rclone://{remote}/{Escape(path)}",
            _ => null,
        }
            ?? throw new CommandException(
                ExitCode.Usage,
                "write a server as s3://BUCKET/PREFIX?endpoint=URL, sftp://USER@HOST/PATH, rclone://REMOTE/PATH or rest:https://HOST/PATH, and a directory with ./ before it"
            );
    }

    private static string? OfBucket(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var url) && url is { UserInfo: "", AbsolutePath.Length: > 1 }
            ? $"s3:/{url.AbsolutePath}"
                + url.Host.Split('.') switch
                {
                    ["s3", "amazonaws", "com"] => "",
                    ["s3", var region, "amazonaws", "com"] => $"?region={region}",
                    _ => $"?endpoint={url.GetLeftPart(UriPartial.Authority)}",
                }
            : null;

    private static string Escape(string path) => string.Join('/', path.Split('/').Select(Uri.EscapeDataString));
}
