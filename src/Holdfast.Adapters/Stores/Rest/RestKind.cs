using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Rest;

/// <summary>Repositories on servers with restic's REST protocol.</summary>
internal sealed class RestKind()
    : NetworkStoreKind<RestStoreOptions>("rest", "a REST server of restic", new RestStoreOptions { Endpoint = "" })
{
    /// <inheritdoc/>
    public override IReadOnlyList<StoreOption> Options =>
        [
            Endpoint((options, url) => options with { Endpoint = url }) with
            {
                IsRequired = true,
            },
            Text("user", "the name of an account", "User name on the server.", (options, user) =>
                options with
                {
                    User = user,
                }
            ),
            Secret(
                "http-password",
                "Password of the user on the server: file:PATH, env:NAME or command:PROGRAM.",
                (options, password) => options with { Password = password }
            ) with
            {
                DefaultInWords = "none",
            },
            File(
                "ca-file",
                "Certificate (PEM) of the authority that signed the server's, or the server's own if it is self-signed.",
                (options, file) => options with { CaFile = file }
            ) with
            {
                DefaultInWords = "the authorities of this machine",
            },
            Parallel,
            Bandwidth,
        ];

    /// <inheritdoc/>
    internal override async ValueTask<IStore> OpenAsync(
        StoreSettings settings,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var options = settings.Options<RestStoreOptions>(time);
        var login = await options.ReadLoginAsync(settings.Name, cancellation);
        return new RestStore(settings.Name, options, new RestClient(settings.Name, options, login));
    }
}
