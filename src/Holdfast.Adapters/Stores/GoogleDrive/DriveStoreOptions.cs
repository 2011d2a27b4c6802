using Holdfast.Adapters.Files;
using Holdfast.Adapters.Secrets;
using Holdfast.Adapters.SigningIn;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>Options of stores of kind <c>google-drive</c>.</summary>
public sealed record DriveStoreOptions : NetworkStoreOptions
{
    /// <summary>The OAuth client as Google hands it out (<c>client.json</c>), or the key file of a service account.</summary>
    public required Secret Client { get; init; }

    /// <summary>The expected account, or the one that a service account impersonates. Null for the account that signs in.</summary>
    public string? Account { get; init; }

    /// <summary>A server with the same API; null for Google.</summary>
    public string? Endpoint { get; init; }

    /// <summary>The root folder: a path of names, or <c>id:</c> and its id; null for the top folder.</summary>
    public string? Root { get; init; }

    /// <summary>Name or id of a shared drive; null for the account's own.</summary>
    public string? SharedDrive { get; init; }

    /// <summary>Whether the store contains the files that others have shared with the account.</summary>
    public bool IsSharedWithMe { get; init; }

    /// <summary>Whether shortcuts are followed instead of kept as links.</summary>
    public bool FollowsShortcuts { get; init; }

    /// <summary>Whether files that Google has flagged as malware or spam are downloaded.</summary>
    public bool AcknowledgesAbuse { get; init; }

    /// <summary>Whether files are copied whose content does not have the hash that Google reports.</summary>
    public bool AcceptsWrongHashes { get; init; }

    /// <summary>Export formats of documents by file extension, the preferred ones first.</summary>
    public IReadOnlyList<string> Exports { get; init; } = ["docx", "xlsx", "pptx", "svg", "pdf", "json", "mp4"];

    /// <summary>Requests per second, over all transfers.</summary>
    public int Rate { get; init; } = 10;

    /// <summary>Time between two requests for changes.</summary>
    public TimeSpan Poll { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Files modified within this time are listed again, in case the feed of changes missed them; zero for never.</summary>
    public TimeSpan LookBack { get; init; } = TimeSpan.FromDays(7);

    /// <summary>Returns the grant stored when a person signed in, or null; not used with a service account.</summary>
    public Func<CancellationToken, ValueTask<string?>> Grant { get; init; } = static _ => ValueTask.FromResult<string?>(null);

    /// <summary>A directory in which the listing is kept for the next process, with its position in the feed of changes; null for none.</summary>
    public string? KeepIn { get; init; }

    /// <summary>A kept listing that is older is not used for a full scan.</summary>
    public TimeSpan KeptLasts { get; init; } = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public override string Location =>
        $"google-drive:{(IsSharedWithMe ? "shared with me" : SharedDrive ?? "My Drive")}/{Root?.Trim('/')}{(Account is null ? "" : $" of {Account}")}";

    /// <summary>Where requests go.</summary>
    internal GoogleEndpoints Endpoints { get; init; } = GoogleEndpoints.Google;

    /// <summary>Largest content that is uploaded in one request, in bytes.</summary>
    internal int SmallUpload { get; init; } = 1 << 20;

    /// <summary>Bytes per request of a larger upload: a multiple of 256 KiB, or the server refuses it.</summary>
    internal int Piece { get; init; } = 4 << 20;

    /// <summary>Whether parts of the store can be in other drives than its root.</summary>
    internal bool SeesOtherDrives => FollowsShortcuts || IsSharedWithMe || Root is not null;

    /// <summary>Entries per page of a listing.</summary>
    internal int PageSize { get; init; } = 1000;

    /// <summary>A listing that is older is replaced for a full scan; until then the feed of changes keeps it current.</summary>
    internal TimeSpan TreeLasts { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A directory for large documents while they are transferred.</summary>
    internal string Temporary { get; init; } = "/tmp";

    /// <summary>System calls for kept listings and temporary files.</summary>
    internal ISystemCalls Calls { get; init; } = new RestartingCalls(LinuxSystemCalls.Instance);

    /// <summary>How long a file whose download quota is exceeded is skipped.</summary>
    internal TimeSpan Parked { get; init; } = TimeSpan.FromHours(6);

    /// <summary>Creates what sends requests; null for the machine's network.</summary>
    internal Func<HttpMessageHandler>? Transport { get; init; }

    /// <inheritdoc/>
    public override bool Overlaps(NetworkStoreOptions? other)
    {
        if (other is not DriveStoreOptions drive || Endpoint != drive.Endpoint || SharedDrive != drive.SharedDrive || IsSharedWithMe != drive.IsSharedWithMe) return false;
        if (SharedDrive is null && Account != drive.Account && Account is not null && drive.Account is not null) return false;
        // The location of a folder that is configured by its id is unknown.
        return IsId(Root) || IsId(drive.Root) ? Root == drive.Root || Root is null || drive.Root is null : Overlap("/" + Root?.Trim('/'), "/" + drive.Root?.Trim('/'));
    }

    /// <inheritdoc/>
    public override NetworkStoreOptions Below(string directory) => this with { Root = $"{Root?.Trim('/')}/{directory}".Trim('/') };

    /// <summary>The content of <see cref="Client"/>.</summary>
    /// <exception cref="StoreException">It cannot be read.</exception>
    internal ValueTask<string> ReadClientAsync(string store, CancellationToken cancellation) => ReadSecretAsync(store, secrets => secrets.ReadAllAsync(Client, cancellation));

    private static bool IsId(string? root) => root?.StartsWith("id:", StringComparison.Ordinal) == true;
}
