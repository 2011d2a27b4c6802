using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

public sealed partial class HoldfastClient
{
    /// <summary>The snapshots in a store, or those of a source in all its destinations, the newest first.</summary>
    public Task<Listing<SnapshotRow>> SnapshotsAsync(string store, Page page, CancellationToken cancellation) =>
        GetAsync(Listed("api/v1/snapshots", page, ("store", store)), ApiJson.Default.ListingSnapshotRow, cancellation);

    /// <summary>The contents that a file had in snapshots, the newest first.</summary>
    public Task<FileVersions> FileVersionsAsync(FileName name, Page page, CancellationToken cancellation) =>
        GetAsync(Listed(FileQuery("api/v1/files/versions", name), page), ApiJson.Default.FileVersions, cancellation);

    /// <summary>Keeps a snapshot whatever the rules say, or ends that.</summary>
    public Task<SnapshotRow> PinAsync(SnapshotPin pin, CancellationToken cancellation) =>
        PostAsync("api/v1/snapshots/pin", pin, ApiJson.Default.SnapshotPin, ApiJson.Default.SnapshotRow, cancellation);

    /// <summary>Plans to remove a path from all snapshots. Each of the runs needs approval.</summary>
    public Task<Listing<RunRow>> PurgeAsync(FilePurge purge, CancellationToken cancellation) =>
        PostAsync("api/v1/files/purge", purge, ApiJson.Default.FilePurge, ApiJson.Default.ListingRunRow, cancellation);

    /// <summary>What differs between two snapshots.</summary>
    /// <param name="name">The file or directory.</param>
    /// <param name="from">A time in ISO 8601, or the number or run id of a snapshot.</param>
    /// <param name="to">The same; null for the last snapshot.</param>
    /// <param name="page">The page.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public Task<Listing<DifferenceRow>> DiffAsync(
        FileName name,
        string from,
        string? to,
        Page page,
        CancellationToken cancellation
    ) =>
        GetAsync(
            Listed(FileQuery("api/v1/files/diff", name), page, ("from", from), ("to", to)),
            ApiJson.Default.ListingDifferenceRow,
            cancellation
        );
}
