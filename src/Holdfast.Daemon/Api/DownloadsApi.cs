using System.Text;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Daemon.Restoring;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Holdfast.Daemon.Api;

/// <summary>Sends files and directories of stores to browsers.</summary>
internal static class DownloadsApi
{
    private static readonly string[] Formats = ["tar", "zip"];

    /// <summary>Sends a file or an archive of a directory, or only finds out whether it can.</summary>
    public static async Task SendAsync(ApiContext parts, HttpContext context, StorePath where, DateTimeOffset? at, string? snapshot, string? format, bool isCheck, bool isSaved)
    {
        if (format is not null && !Formats.Contains(format)) throw ProblemDetailsException.Wrong($"format must be one of {string.Join(", ", Formats)}");
        var past = await SnapshotsApi.FindMomentAsync(parts, where, at, snapshot, context.RequestAborted);
        AuthorizationMiddleware.SetDetail(context, $"{where.Store}:{where.Path}{(past?.Time is { } moment ? $" at {moment:yyyy-MM-dd HH:mm:ss zzz}" : "")}");
        if (isCheck) AuthorizationMiddleware.LeaveOut(context);
        var wanted = new RestoreRequest { Store = where.Store, Path = where.Path, Limit = LimitedAccess.Of(context) };
        if (past is not null) wanted = wanted.Of(past.Value);
        else if (wanted.Limit is { } limit && await TrySendCurrentAsync(parts, context, limit, where.Path, isCheck)) return;
        await using var download = await FindAsync(parts.Services, wanted, isSaved, context.RequestAborted);
        if (!download.Entry.IsFile && !download.Entry.IsDirectory) throw ProblemDetailsException.Wrong($"{where.Store}:{where.Path} is neither a file nor a directory");
        if (await download.FindFlawAsync(past is not null, context.RequestAborted) is { } flaw) throw ProblemDetailsException.NotFound(flaw);
        if (isCheck)
        {
            if (download.Entry.IsFile) await download.TestAsync(context.RequestAborted);
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }
        var extension = download.Entry.IsFile ? "" : $".{format ?? "tar"}";
        SetName(context, download.Name + extension);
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

    private static void SetName(HttpContext context, string name)
    {
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName(name);
        context.Response.Headers.ContentDisposition = disposition.ToString();
    }

    // The file as it is in its source now, if the user of a limited account could open it there.
    private static async Task<bool> TrySendCurrentAsync(
        ApiContext parts, HttpContext context, ReadLimit limit, TreePath path, bool isCheck)
    {
        if (parts.Services.Config.FindStore(limit.Directory.Store) is not { Path: { } root } store) return false;
        using var file = UserTree.TryOpenFile(root, store.Mounts, limit.Directory, limit.InStore(path));
        if (file is null) return false;
        foreach (var name in StaleLogs.LogNamesOf(path))
        {
            using var log = UserTree.TryOpenFile(root, store.Mounts, limit.Directory, limit.InStore(name));
            if (log is { Size: > 0 }) return false;
        }
        if (isCheck)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return true;
        }
        SetName(context, Encoding.UTF8.GetString(path.Name));
        (context.Response.ContentType, context.Response.ContentLength) = ("application/octet-stream", file.Size);
        while (file.Read(int.MaxValue) is { IsEmpty: false } bytes)
            await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
        return true;
    }

    /// <summary>Opens a path of a store for reading; with <paramref name="isSaved"/>, a source is read from its copies alone.</summary>
    public static async Task<FileDownload> FindAsync(Services services, RestoreRequest wanted, bool isSaved, CancellationToken cancellation)
    {
        const string ForLimited = "no copy of it that you may read is kept of that time";
        try { return await OpenAsync(services, wanted, isSaved || wanted.Limit is not null, cancellation); }
        catch (RestoreException e) { throw ProblemDetailsException.NotFound(wanted.Limit is null ? e.Message : ForLimited); }
    }

    // What a source no longer has is read from its copies, the next one where one cannot be read.
    private static async Task<FileDownload> OpenAsync(Services services, RestoreRequest wanted, bool isSaved, CancellationToken cancellation)
    {
        var (where, at) = (new StorePath(wanted.Store!, wanted.Path), wanted.At);
        var finder = new CopyFinder(services.Config, services.State) { Names = services.Names.InAllJobs(where) };
        // A limited account reads only copies: the record tells whose files they are.
        var isSource = finder.IsSource(where.Store) || wanted.Limit is not null;
        FoundCopy[] copies = [.. (at is null && !isSaved) || !isSource ? [new FoundCopy(where.Store, at)] : Array.Empty<FoundCopy>(), .. isSource ? await finder.FindAsync(where.Store, where.Path, at, cancellation) : finder.Siblings(where.Store).Select(other => new FoundCopy(other, at))];
        if (copies.Length == 0) throw SnapshotRestore.Nothing(wanted);
        // Other copies have a snapshot of about that time only.
        if (isSource && wanted.Snapshot is { } named
            && await services.State.Versions.CopiesToAsync(named.StoreUuid, cancellation) is [var own, ..])
            copies = [.. copies.OrderByDescending(copy => copy.Store == own.Destination)];
        var download = await OpenFirstAsync(services, copies, wanted, cancellation);
        try
        {
            // The source itself has all parts.
            foreach (var (addition, same) in download.Entry.IsDirectory && download.Store != where.Store ? FoundCopy.Additions(wanted, copies) : [])
                download.Add(await OpenFirstAsync(services, [.. same], addition with { IsAddition = false }, cancellation));
            // A job saves a source inside of another one only under its own name.
            var inner = download.Entry.IsDirectory && wanted.Limit is null && !where.Path.IsRoot ? services.Names.Below(where) : [];
            foreach (var source in inner.Where(one => one.Name.Store == where.Store && !inner.Any(other => one.Inside.IsBelow(other.Inside))))
            {
                if (await finder.FindAsync(where.Store, source.Name.Path, at, cancellation) is [_, ..])
                    download.Add(await OpenAsync(services, wanted with { Path = source.Name.Path, Top = TreePath.Root }, isSaved: download.Store != where.Store, cancellation), source.Inside);
            }
            return download;
        }
        catch
        {
            await download.DisposeAsync();
            throw;
        }
    }

    private static async Task<FileDownload> OpenFirstAsync(Services services, FoundCopy[] copies, RestoreRequest wanted, CancellationToken cancellation)
    {
        var finder = new CopyFinder(services.Config, services.State);
        while (true)
        {
            try { return await OpenAsync(services, copies[0], wanted, [.. copies[1..].Select(copy => (Func<CancellationToken, Task<FileDownload>>)(token => OpenAsync(services, copy, wanted, [], token)))], cancellation); }
            catch (Exception e) when (copies.Length > 1 && e is StoreException or RestoreException)
            {
                // Only a copy with the same files stands in for it.
                var (failed, content) = (copies[0], await finder.IdentifyAsync(copies[0].Serve(wanted), cancellation));
                copies = await copies[1..].ToAsyncEnumerable()
                    .Where(async (copy, token) => content is null || await finder.IdentifyAsync(copy.Serve(wanted), token) == content).ToArrayAsync(cancellation);
                if (copies.Length == 0) throw;
                services.Log.Warn("api", "a copy cannot be read, trying the next one", ("store", failed.Store), ("error", e.Message));
            }
        }
    }

    private static async Task<FileDownload> OpenAsync(Services services, FoundCopy copy, RestoreRequest wanted, IReadOnlyList<Func<CancellationToken, Task<FileDownload>>> others, CancellationToken cancellation)
    {
        var request = copy.Serve(wanted);
        var opened = await services.OpenCopyAsync(request, cancellation);
        var store = await services.WithRecordsAsync(opened, request, cancellation);
        try
        {
            // A backup usually has a database with its commits in one file.
            var isLive = copy.At is null && new CopyFinder(services.Config, services.State).IsSource(copy.Store);
            if (isLive && await new StaleLogs(opened).FindLogsAsync(wanted.Path, cancellation) is [var log, ..])
                throw new RestoreException($"{copy.Store}:{wanted.Path} is incomplete without {log}");
            return await FileDownload.OpenAsync(store, wanted.Path.IsRoot ? wanted.Path : request.Path, copy.At, others, cancellation);
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }
}
