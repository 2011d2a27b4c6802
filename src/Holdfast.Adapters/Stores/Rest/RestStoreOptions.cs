using System.Net.Http.Headers;
using System.Text;
using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Rest;

/// <summary>Options of stores of kind <c>rest</c>.</summary>
public sealed record RestStoreOptions : NetworkStoreOptions
{
    /// <summary>What restic writes before the URL of such a server.</summary>
    public const string Prefix = "rest:";

    /// <summary>The URL of the repository.</summary>
    public required string Endpoint { get; init; }

    /// <summary>The user name on the server; null if it needs no login.</summary>
    public string? User { get; init; }

    /// <summary>The password of that user.</summary>
    public Secret? Password { get; init; }

    /// <summary>A file with further certificate authorities; null for none.</summary>
    public string? CaFile { get; init; }

    /// <inheritdoc/>
    public override string Location => Prefix + Top;

    /// <inheritdoc/>
    public override string Url => Location + UrlOf("", ("user", User));

    /// <inheritdoc/>
    public override string Machine => Uri.TryCreate(Endpoint, UriKind.Absolute, out var url) ? url.Host : Location;

    /// <summary>The URL with one slash at its end.</summary>
    internal string Top => Endpoint.TrimEnd('/') + "/";

    /// <summary>Creates what sends requests; null for the machine's network.</summary>
    internal Func<HttpMessageHandler>? Transport { get; init; }

    // A server keeps repositories apart also if the path of one begins with that of another.
    /// <inheritdoc/>
    public override bool Overlaps(NetworkStoreOptions? other) => other is RestStoreOptions rest && rest.Top == Top;

    /// <inheritdoc/>
    public override NetworkStoreOptions Below(string directory) => this with { Endpoint = Top + directory };

    /// <summary>The header of the login; null for none.</summary>
    /// <exception cref="StoreException">The password cannot be read.</exception>
    internal async ValueTask<AuthenticationHeaderValue?> ReadLoginAsync(string store, CancellationToken cancellation)
    {
        if (User is null)
            return null;
        var password = Password is null
            ? ""
            : await ReadSecretAsync(store, secrets => secrets.ReadAsync(Password, cancellation));
        return new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{password}")));
    }
}
