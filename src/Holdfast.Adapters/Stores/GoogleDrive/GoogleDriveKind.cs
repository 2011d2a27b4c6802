using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>Stores on Google Drive.</summary>
internal sealed class GoogleDriveKind() : NetworkStoreKind<DriveStoreOptions>("google-drive", "a Google Drive", new DriveStoreOptions { Client = new Secret(SecretPlace.Text, "") })
{
    /// <inheritdoc/>
    public override IReadOnlyList<StoreOption> Options =>
    [
        Secret("client", "OAuth client file from the Google Cloud console, or the key file of a service account: file:PATH, env:NAME or command:PROGRAM.",
            (options, client) => options with { Client = client }, mayBeInline: false) with { IsRequired = true },
        Text("account", "an address such as me@example.com", "Google account that owns the Drive; other accounts are refused. A service account impersonates it.",
            (options, account) => options with { Account = account }) with { DefaultInWords = "the account that signs in" },
        Text("root", "a folder such as Lab/data, or id: and the id of one", "Folder to use as the root of the store.", (options, root) => options with { Root = root }) with
        {
            DefaultInWords = "the top-level folder",
        },
        Text("shared-drive", "the name or id of a shared drive", "Shared drive to use instead of My Drive.", (options, drive) => options with { SharedDrive = drive }) with { DefaultInWords = "My Drive" },
        Switch("shared-with-me", "Use the files shared with the account; such a store is read-only.", options => options.IsSharedWithMe, (options, isUsed) => options with { IsSharedWithMe = isUsed }),
        Switch("follow-shortcuts", "Follow shortcuts to their targets; otherwise they are kept as links.",
            options => options.FollowsShortcuts, (options, areFollowed) => options with { FollowsShortcuts = areFollowed }),
        Switch("acknowledge-abuse", "Download files that Google has flagged as malware or spam; otherwise each is a finding.",
            options => options.AcknowledgesAbuse, (options, areDownloaded) => options with { AcknowledgesAbuse = areDownloaded }),
        Switch("accept-wrong-hashes",
            "Copy files whose content differs from the hash that Google reports; otherwise each is a finding.",
            options => options.AcceptsWrongHashes, (options, areCopied) => options with { AcceptsWrongHashes = areCopied }),
        Option<IReadOnlyList<string>>("export", new ChoicesValue("docx", "odt", "pdf", "md", "txt", "rtf", "epub", "zip", "xlsx", "ods", "csv", "pptx", "odp", "svg", "png", "jpg", "json", "mp4"),
            "Export formats for Google documents, in order of preference; documents without a matching format are kept as links.",
            (options, formats) => options with { Exports = formats }) with { DefaultInWords = string.Join(", ", ((DriveStoreOptions)Defaults).Exports) },
        Endpoint((options, endpoint) => options with { Endpoint = endpoint }),
        Parallel,
        Count("rate", 1, 1000, "Maximum number of requests per second to Google.", options => options.Rate, (options, rate) => options with { Rate = rate }),
        Duration("poll", TimeSpan.FromSeconds(1), "Interval between checks for changes.", options => options.Poll, (options, interval) => options with { Poll = interval }),
        Duration("look-back", TimeSpan.FromHours(1), "How far back modified files are checked again every hour, in addition to the change feed.",
            options => options.LookBack, (options, time) => options with { LookBack = time }),
        Bandwidth,
    ];

    /// <inheritdoc/>
    public override bool CanWatch => true;

    /// <inheritdoc/>
    public override IRequestTable CountRequests(NetworkStoreOptions options) => new DriveRequests();

    /// <inheritdoc/>
    internal override async ValueTask<IStore> OpenAsync(StoreSettings settings, TimeProvider time, CancellationToken cancellation) =>
        await DriveStore.OpenAsync(settings.Name, settings.Options<DriveStoreOptions>(time) with { Temporary = settings.TemporaryDirectory }, cancellation);
}
