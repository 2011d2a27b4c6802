using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Holdfast.Adapters.Networking;
using Holdfast.Adapters.SigningIn;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>The server refused a request.</summary>
/// <param name="status">HTTP status.</param>
/// <param name="reason">Reason code of the server; empty if there is none.</param>
/// <param name="message">Message of the server.</param>
/// <param name="retryAfter">How long the server asks to wait; null if it does not say.</param>
internal sealed class DriveException(HttpStatusCode status, string reason, string message, TimeSpan? retryAfter) : Exception(message)
{
    public HttpStatusCode Status => status;

    public string Reason => reason;

    public TimeSpan? RetryAfter => retryAfter;
}

/// <summary>Interprets errors of the server and the network.</summary>
internal static class DriveErrors
{
    private static readonly HashSet<string> Throttles = new(StringComparer.Ordinal) { "userRateLimitExceeded", "rateLimitExceeded", SlowDown };
    private static readonly HashSet<string> FullReasons = new(StringComparer.Ordinal) { "storageQuotaExceeded", "teamDriveFileLimitExceeded", "activeItemCreationLimitExceeded" };

    // Errors that concern everything until the next day or until somebody changes the account.
    private static readonly Dictionary<string, string> DriveLimits = new(StringComparer.Ordinal)
    {
        [DailyUploads] = "Google accepts no more uploads of this account at present, but still answers other requests. Usually its limit of 750 GB per day is reached: the next runs continue, tomorrow at the latest",
        ["dailyLimitExceeded"] = "the Google Cloud project of the OAuth client has used up its requests for today: the next runs continue tomorrow; the limit can be raised in the Google Cloud console",
    };

    // Errors that concern all new files in a folder.
    private static readonly HashSet<string> FolderReasons = new(StringComparer.Ordinal) { "numChildrenInNonRootLimitExceeded", "cannotAddParent" };

    /// <summary>Not a reason of the server: it has refused all uploads for some minutes because of their rate.</summary>
    public const string DailyUploads = "dailyUploads";

    // Not a reason of the server: its web page about automated queries, which passes after a pause.
    private const string SlowDown = "automatedQueries";

    /// <summary>The reason for refusing to download a file that Google has flagged.</summary>
    public const string Abusive = "cannotDownloadAbusiveFile";

    // Permanent errors of single files or folders, with advice.
    private static readonly Dictionary<string, string> Limits = new(StringComparer.Ordinal)
    {
        [Abusive] = "Google has flagged it as malware or spam: check it, and exclude it or set acknowledge-abuse: true for the store. Only its owner, or a manager of the shared drive, can download it",
        ["cannotDownloadFile"] = "its owner does not allow others to download it: ask the owner, or exclude it",
        ["cannotExportFile"] = "its owner does not allow others to download it: ask the owner, or exclude it",
        ["teamDriveHierarchyTooDeep"] = "shared drives have no more than 100 levels of folders: move the folder further up, or exclude it",
        ["numChildrenInNonRootLimitExceeded"] = "the folder has as many entries as Google Drive allows: spread them over several folders, or exclude some",
        ["sharingRateLimitExceeded"] = "the account has reached its sharing limit: try again tomorrow",
        ["fileWriterTeamDriveMoveInDisabled"] = "the account cannot move files into this shared drive: ask its manager for the role of content manager",
        ["fileOwnerNotMemberOfTeamDrive"] = "its owner is not a member of the shared drive: add the owner, or copy the file",
        ["cannotModifyViewersCanCopyContent"] = "only its owner can change who may copy it: ask the owner, or exclude it",
        ["insufficientFilePermissions"] = "the account cannot change it: ask its owner for edit access, or exclude it",
        ["cannotAddParent"] = "the account cannot add files to the folder: ask its owner for edit access",
    };

    /// <summary>Reads the error from an unsuccessful answer.</summary>
    public static async Task<DriveException> ReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var (reason, message) = ("", $"HTTP {(int)response.StatusCode}");
        var body = await response.Content.ReadAsByteArrayAsync(cancellation);
        if (body.AsSpan().IndexOf("automated queries"u8) >= 0)
            (reason, message) = (SlowDown, "Google asks this network to send fewer requests: lower 'rate' if it recurs");
        try
        {
            using var json = JsonDocument.Parse(body);
            if (json.RootElement.TryGetProperty("error", out var error) && error.ValueKind == JsonValueKind.Object)
            {
                message = error.TryGetProperty("message", out var words) ? words.GetString() ?? message : message;
                if (error.TryGetProperty("errors", out var all) && all.ValueKind == JsonValueKind.Array
                    && all.GetArrayLength() > 0 && all[0].TryGetProperty("reason", out var value))
                    reason = value.GetString() ?? "";
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException) { /* the status code says what failed */ }
        return new DriveException(response.StatusCode, reason, message, After(response));
    }

    /// <summary>Classifies an error for retries.</summary>
    public static Failure Classify(Exception error) => error switch
    {
        StoreException => Failure.Permanent,
        SignInException e => e.IsRefused ? Failure.Permanent : Failure.Passing,
        DriveException e when e.Status == HttpStatusCode.TooManyRequests || (e.Status == HttpStatusCode.Forbidden && Throttles.Contains(e.Reason)) =>
            new Failure(FailureKind.Throttled, e.RetryAfter),
        DriveException e when e.Status == HttpStatusCode.ServiceUnavailable && e.RetryAfter is { } asked => new Failure(FailureKind.Throttled, asked),
        DriveException e when (int)e.Status is >= 500 and not 501 and not 507 || e.Status is HttpStatusCode.RequestTimeout => new Failure(FailureKind.Passing, e.RetryAfter),
        DriveException => Failure.Permanent,
        TimeoutException or HttpRequestException or HttpIOException or SocketException or IOException or JsonException => Failure.Passing,
        _ => Failure.Permanent,
    };

    /// <summary>Converts an error to one of the store.</summary>
    /// <param name="store">Name of the store.</param>
    /// <param name="path">Path of the file.</param>
    /// <param name="error">The error.</param>
    /// <param name="isService">Whether the account is a service account: it has no user who signs in.</param>
    public static Exception Translate(string store, TreePath path, Exception error, bool isService = false) => error switch
    {
        StoreException or OperationCanceledException => error,
        SignInException { IsRefused: true } e => Fail(store, path, StoreFault.Denied, e.Message + SignInAdvice(store, isService), e),
        SignInException e => Fail(store, path, StoreFault.Unavailable, e.Message, e),
        DriveException { Status: HttpStatusCode.Unauthorized } e => Fail(store, path, StoreFault.Denied, $"the server rejected the access token ({Text(e)}){SignInAdvice(store, isService)}", e),
        DriveException e when DriveLimits.TryGetValue(e.Reason, out var cause) => Fail(store, path, StoreFault.Unavailable, $"{cause} ({e.Message})", e),
        DriveException { Reason: "storageQuotaExceeded" } e when isService || e.Message.Contains("Service Account", StringComparison.OrdinalIgnoreCase) =>
            new StoreException(store, path, StoreFault.Unavailable, $"a service account has no storage of its own: write to a shared drive (shared-drive: NAME), or act for a user (account: ADDRESS). Google says: {e.Message}", e) { IsPermanent = true },
        DriveException { Status: HttpStatusCode.NotFound } e => StoreErrors.NotFound(store, path, e),
        DriveException { Reason: "downloadQuotaExceeded" } e =>
            Fail(store, path, StoreFault.Other, "its download quota is exceeded (downloadQuotaExceeded); it is tried again in some hours", e),
        DriveException e when Limits.TryGetValue(e.Reason, out var remedy) =>
            new StoreException(store, path, StoreFault.Denied, $"the server denied access ({Text(e)})", e) { Advice = remedy, IsOfDirectory = FolderReasons.Contains(e.Reason) },
        DriveException e when FullReasons.Contains(e.Reason) => Fail(store, path, StoreFault.Full, $"no space left ({Text(e)})", e),
        DriveException { Status: HttpStatusCode.Forbidden } e when Classify(e).Kind == FailureKind.Permanent =>
            Fail(store, path, StoreFault.Denied, $"the server denied access ({Text(e)})", e),
        DriveException e => Fail(store, path, Classify(e).Kind == FailureKind.Permanent ? StoreFault.Other : StoreFault.Transient, Text(e), e),
        _ when Classify(error).Kind != FailureKind.Permanent => Fail(store, path, StoreFault.Transient, error.Message, error),
        _ => error,
    };

    private static StoreException Fail(string store, TreePath path, StoreFault fault, string cause, Exception inner) => new(store, path, fault, cause, inner);

    private static string SignInAdvice(string store, bool isService) => isService ? "" : $"; sign in with: holdfast login google {store}";

    private static string Text(DriveException e) => e.Reason.Length == 0 ? e.Message : $"{e.Reason}: {e.Message}";

    private static TimeSpan? After(HttpResponseMessage response) => RetryAfter.Read(Header(response, "Retry-After"), Header(response, "Date"));

    private static string? Header(HttpResponseMessage response, string name) => response.Headers.TryGetValues(name, out var values) ? values.First() : null;
}
