using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Holdfast.Daemon.Api;

/// <summary>Sends files and directories of stores to browsers.</summary>
internal static class DownloadsApi
{
    private static readonly string[] Formats = ["tar", "zip"];

    /// <summary>Sends a file or an archive of a directory, or only finds out whether it can.</summary>
    public static async Task SendAsync(ApiContext parts, HttpContext context, StorePath where, DateTimeOffset? at, string? snapshot, string? format, bool isCheck)
    {
        if (format is not null && !Formats.Contains(format)) throw ProblemDetailsException.Wrong($"format must be one of {string.Join(", ", Formats)}");
        var past = await SnapshotsApi.FindMomentAsync(parts, where.Store, at, snapshot, context.RequestAborted);
        AuthorizationMiddleware.SetDetail(context, $"{where.Store}:{where.Path}{(past?.Time is { } moment ? $" at {moment:yyyy-MM-dd HH:mm:ss zzz}" : "")}");
        if (isCheck) AuthorizationMiddleware.LeaveOut(context);
        await using var download = await FindAsync(parts.Services, where, past, context.RequestAborted);
        if (!download.Entry.IsFile && !download.Entry.IsDirectory) throw ProblemDetailsException.Wrong($"{where.Store}:{where.Path} is neither a file nor a directory");
        if (isCheck)
        {
            if (download.Entry.IsFile) await download.TestAsync(context.RequestAborted);
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }
        var extension = download.Entry.IsFile ? "" : $".{format ?? "tar"}";
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName(download.Name + extension);
        context.Response.Headers.ContentDisposition = disposition.ToString();
        context.Response.ContentType = extension switch { ".tar" => "application/x-tar", ".zip" => "application/zip", _ => "application/octet-stream" };
        if (download.Entry.IsFile) context.Response.ContentLength = download.Entry.Size;
        // The framework writes the headers in a .zip synchronously; contents are not.
        if (extension == ".zip") context.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
        try
        {
            var sent = extension switch
            {
                ".tar" => download.SendTarAsync(context.Response.Body, context.RequestAborted),
                ".zip" => download.SendZipAsync(context.Response.Body, context.RequestAborted),
                _ => download.SendAsync(context.Response.Body, context.RequestAborted),
            };
            await sent;
        }
        catch (Exception e) when (context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            parts.Services.Log.Error("api", "a download was aborted", ("store", where.Store), ("path", where.Path.ToString()), ("error", e.Message));
            // What is missing must not look like the end.
            context.Abort();
            throw;
        }
    }

    private static async Task<FileDownload> FindAsync(Services services, StorePath where, Moment? past, CancellationToken cancellation)
    {
        try { return await OpenAsync(services, where, past, cancellation); }
        catch (RestoreException e) { throw ProblemDetailsException.NotFound(e.Message); }
    }

    // What a source no longer has is read from its copies, the next one where one cannot be read.
    private static async Task<FileDownload> OpenAsync(Services services, StorePath where, Moment? past, CancellationToken cancellation)
    {
        var (at, snapshot) = (past?.Time, past?.Snapshot);
        var finder = new CopyFinder(services.Config, services.State);
        var isSource = finder.IsSource(where.Store);
        FoundCopy[] copies = [.. at is null || !isSource ? [new FoundCopy(where.Store, at)] : Array.Empty<FoundCopy>(), .. isSource ? await finder.FindAsync(where.Store, where.Path, at, cancellation) : finder.Siblings(where.Store).Select(other => new FoundCopy(other, at))];
        if (copies.Length == 0) throw RestoreElsewhere.Nothing(new RestoreRequest { Store = where.Store, Path = where.Path, At = at });
        for (var i = 0; ; i++)
        {
            try { return await OpenAsync(services, copies[i], where, snapshot, [.. copies[(i + 1)..].Select(copy => (Func<CancellationToken, Task<FileDownload>>)(token => OpenAsync(services, copy, where, snapshot, [], token)))], cancellation); }
            catch (Exception e) when (i < copies.Length - 1 && e is StoreException or RestoreException)
            {
                services.Log.Warn("api", "a copy cannot be read, trying the next one", ("store", copies[i].Store), ("error", e.Message));
            }
        }
    }

    private static async Task<FileDownload> OpenAsync(Services services, FoundCopy copy, StorePath where, SnapshotId? snapshot, IReadOnlyList<Func<CancellationToken, Task<FileDownload>>> others, CancellationToken cancellation)
    {
        var request = new RestoreRequest { Store = copy.Store, Path = where.Path, At = copy.At, Snapshot = snapshot };
        var opened = await services.OpenCopyAsync(request, cancellation);
        var store = await services.WithRecordsAsync(opened, request, cancellation);
        try { return await FileDownload.OpenAsync(store, where.Path, copy.At, others, cancellation); }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }
}
