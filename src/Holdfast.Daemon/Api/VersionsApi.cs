using System.Globalization;
using System.Text;
using Holdfast.Adapters.Captures;
using Holdfast.Contracts.Api;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>The versions of a file.</summary>
internal sealed class VersionsApi(ApiContext parts)
{
    private const int MaxName = 255;
    private const int MaxExtension = 16;

    // Stores keep times with different precision.
    private static readonly TimeSpan SameTime = TimeSpan.FromMicroseconds(1);

    public void Map(IEndpointRouteBuilder api) =>
        api.MapGet(
                "/files/versions",
                (
                    HttpContext context,
                    string? path,
                    string? path_b64,
                    string store,
                    string? after,
                    int? limit,
                    CancellationToken cancellation
                ) =>
                    ListAsync(
                        FilesApi.Find(parts, path, path_b64, store),
                        LimitedAccess.Of(context),
                        after,
                        limit,
                        cancellation
                    )
            )
            .OpenInOwnDirectories("after", "limit")
            .Describe(Role.Viewer, "listFileVersions", "The contents that a file had in snapshots, newest first.");

    /// <summary>The name that a version gets beside the current file: <c>report (2026-11-21 14.03.59).txt</c>.</summary>
    public static byte[] NameBeside(TreePath file, DateTimeOffset saved)
    {
        var name = file.Name;
        var dot = name.LastIndexOf((byte)'.');
        var extension = dot > 0 && name.Length - dot <= MaxExtension ? name[dot..] : [];
        var time = Encoding.ASCII.GetBytes(saved.ToString(" (yyyy-MM-dd HH.mm.ss)", CultureInfo.InvariantCulture));
        var length = Math.Min(name.Length - extension.Length, MaxName - time.Length - extension.Length);
        // A name is not cut within a character of UTF-8.
        while (length > 1 && length < name.Length && (name[length] & 0xC0) == 0x80)
            length--;
        return [.. name[..length], .. time, .. extension];
    }

    private async Task<FileVersions> ListAsync(
        StorePath where,
        ReadLimit? own,
        string? after,
        int? limit,
        CancellationToken cancellation
    )
    {
        await using var records = await parts.Records.OpenAsync(where.Store, cancellation);
        var versions = new SavedVersions(records.State, where)
        {
            Limit = own,
            Others = parts.Services.Names.InAllJobs(where),
        };
        var page = await Paging.SkipAsync(versions.ListAsync(cancellation), after, limit, cancellation);
        if (page.Items is not [var newest, ..])
            return new FileVersions { Items = [], State = "unknown" };
        var origin = IsOther(newest) ? where.Store : newest.Copy.Source;
        var (source, path) = (own?.Directory.Store ?? origin, own?.InStore(where.Path) ?? where.Path);
        // Servers follow links, which can lead out of the directory of a limited account.
        var (state, current) =
            own is not null && parts.Services.Config.FindStore(source) is not { IsLocal: true }
                ? ("unknown", null)
                : await FindCurrentAsync(source, path, cancellation);
        var rows = new List<VersionRow>();
        foreach (var version in page.Items)
        {
            var row = version.State.Row;
            rows.Add(
                new VersionRow
                {
                    Store = own is null && !IsOther(version) ? version.Copy.Destination : source,
                    Origin = own is null && !IsOther(version) ? version.Copy.Source : source,
                    Snapshot = SnapshotNames.NameOf(await versions.FindLastAsync(version, cancellation)),
                    Saved = version.Snapshot.Time,
                    Kind = Rows.Word(row.Kind),
                    Bytes = row.Size,
                    Modified = FileTimes.ToTime(row.Source.Mtime),
                    Kept = await versions.IsKeptAsync(version, cancellation),
                    Current =
                        current is { IsSizeUnknown: false }
                        && current.Size == row.Size
                        && (FileTimes.ToTime(current.Mtime) - FileTimes.ToTime(row.Source.Mtime)).Duration() < SameTime,
                }
            );
        }
        return new FileVersions
        {
            Items = rows,
            Next = page.Next,
            Path = Rows.Text(path),
            PathB64 = Rows.Base64(path),
            State = state,
            Bytes = current?.Size,
        };

        // Its copy has it under another path.
        bool IsOther(SavedVersion version) =>
            version.Copy.Source != where.Store && versions.Others.Any(name => name.Store == version.Copy.Source);
    }

    private async Task<(string State, Entry? File)> FindCurrentAsync(
        string source,
        TreePath path,
        CancellationToken cancellation
    )
    {
        var services = parts.Services;
        if (services.Config.FindStore(source) is null)
            return ("unknown", null);
        try
        {
            await using var store = await services
                .Stores.ForTest(services.Config)
                .OpenAsync(source, null, false, cancellation);
            if (await store.StatAsync(path, cancellation) is not { IsDirectory: false } file)
                return ("absent", null);
            // The latest commits of a database change only its log.
            var hasLog =
                path.Name.Length + DatabaseFiles.Log.Length <= MaxName
                && await store.StatAsync(TreePath.FromBytes([.. path.Bytes, .. DatabaseFiles.Log]), cancellation)
                    is { Size: > 0 };
            return ("present", hasLog ? file with { IsSizeUnknown = true } : file);
        }
        // The versions are needed most when the source is gone.
        catch (StoreException)
        {
            return ("unknown", null);
        }
    }
}
