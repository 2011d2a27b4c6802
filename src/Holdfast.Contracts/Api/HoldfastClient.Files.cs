using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <summary>One file, by its path.</summary>
/// <param name="Path">The path; null when <paramref name="Bytes"/> is given.</param>
/// <param name="Bytes">The bytes of the path in base 64 when it is not UTF-8; null otherwise.</param>
/// <param name="Store">Only in this store; null for all.</param>
public sealed record FileName(string? Path, string? Bytes = null, string? Store = null);

/// <summary>Selects the entries of a directory.</summary>
public sealed record DirectoryChoice
{
    /// <summary>As it was at this time; null for now.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Includes what was deleted before.</summary>
    public bool Deleted { get; init; }

    /// <summary><c>name</c>, <c>size</c> (largest first) or <c>modified</c> (newest first); null for <c>name</c>.</summary>
    public string? Sort { get; init; }
}

/// <content>Files.</content>
public sealed partial class HoldfastClient
{
    /// <summary>Files by name and state.</summary>
    /// <param name="search">Words and patterns in the path; null for any.</param>
    /// <param name="store">Only those of a store; null for all.</param>
    /// <param name="state">Only those in a state; null for any.</param>
    /// <param name="page">The page.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<Listing<FileRow>> FilesAsync(string? search, string? store, string? state, Page page, CancellationToken cancellation) =>
        GetAsync(Listed("api/v1/files", page, ("q", search), ("store", store), ("state", state)), ApiJson.Default.ListingFileRow, cancellation);

    /// <summary>What takes the space in a directory. With a number of days also the growth in them, and versions.</summary>
    public Task<UsageRow> UsageAsync(FileName directory, int? days, CancellationToken cancellation) => GetAsync(
        Query(FileQuery("api/v1/files/usage", directory), ("days", days is null ? null : $"{days}")),
        ApiJson.Default.UsageRow, cancellation);

    /// <summary>Entries of a directory, as runs recorded them.</summary>
    public Task<Listing<EntryRow>> DirectoryAsync(FileName directory, DirectoryChoice choice, Page page, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(choice);
        return GetAsync(
            Listed(FileQuery("api/v1/files/browse", directory), page, ("at", Time(choice.At)), ("deleted", choice.Deleted ? "true" : null), ("sort", choice.Sort)),
            ApiJson.Default.ListingEntryRow, cancellation);
    }

    /// <summary>Downloads a file, or a directory as an archive.</summary>
    /// <param name="name">The file or directory.</param>
    /// <param name="at">As it was at this time; null for as it is.</param>
    /// <param name="format">Format of the archive: <c>tar</c> or <c>zip</c>; null for <c>tar</c>.</param>
    /// <param name="to">Where the content is written. It is incomplete if this throws.</param>
    /// <param name="cancellation">Cancels the download.</param>
    public async Task DownloadAsync(FileName name, DateTimeOffset? at, string? format, Stream to, CancellationToken cancellation)
    {
        using var answer = await AnswerAsync(HttpMethod.Get, Query(FileQuery("api/v1/files/download", name), ("at", Time(at)), ("format", format)), null, cancellation);
        try { await answer.Content.CopyToAsync(to, cancellation); }
        catch (HttpRequestException e) { throw new IOException($"{_where} aborted the download; its log contains the reason: {e.Message}", e); }
    }

    /// <summary>Explains a file: the rules and guards that apply, and its copies.</summary>
    public Task<FileExplanation> ExplainAsync(FileName name, CancellationToken cancellation) =>
        GetAsync(FileQuery("api/v1/files/explain", name), ApiJson.Default.FileExplanation, cancellation);

    /// <summary>History of a file, newest first.</summary>
    public Task<Listing<OperationRow>> FileHistoryAsync(FileName name, CancellationToken cancellation) =>
        GetAsync(FileQuery("api/v1/files/history", name), ApiJson.Default.ListingOperationRow, cancellation);

    /// <summary>Restores a file or directory.</summary>
    public Task<RestoreAnswer> RestoreFileAsync(FileRestore what, CancellationToken cancellation) =>
        PostAsync("api/v1/files/restore", what, ApiJson.Default.FileRestore, ApiJson.Default.RestoreAnswer, cancellation);

    /// <summary>The result of a restore or an undo, by its <see cref="RestoreAnswer.Id"/>.</summary>
    public Task<RestoreReport> RestoreReportAsync(string id, CancellationToken cancellation) =>
        GetAsync($"api/v1/restores/{Part(id)}", ApiJson.Default.RestoreReport, cancellation);

    private static string FileQuery(string route, FileName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Query(route, ("path", name.Path), ("path_b64", name.Bytes), ("store", name.Store));
    }

    private static string? Time(DateTimeOffset? moment) => moment?.ToString("O", System.Globalization.CultureInfo.InvariantCulture);
}
