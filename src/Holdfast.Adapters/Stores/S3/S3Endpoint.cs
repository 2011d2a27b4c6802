using System.Text;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>The server, and how requests are signed.</summary>
/// <param name="Url">URL of the server; null for AWS in the <see cref="Region"/>.</param>
/// <param name="Region">The region for signatures.</param>
/// <param name="PathStyle">Whether the bucket is in the path instead of the host name.</param>
internal sealed record S3Endpoint(Uri? Url, string Region, bool PathStyle)
{
    // That of the AWS tools. A bucket elsewhere answers with its region.
    private const string DefaultRegion = "us-east-1";

    /// <summary>Providers whose endpoints are known.</summary>
    private static readonly Dictionary<string, S3Provider> Providers = new(StringComparer.Ordinal)
    {
        ["aws"] = new(static _ => null),
        ["scaleway"] = new(static region => $"https://s3.{region}.scw.cloud"),
        ["backblaze"] = new(static region => $"https://s3.{region}.backblazeb2.com") { HasConditions = false, HasChecksums = false, HasTags = false },
    };

    /// <summary>Whether the bucket may turn out to be in the path, because neither the configuration nor the provider says where it is.</summary>
    public bool MayBeInPath { get; init; }

    /// <summary>What the server supports.</summary>
    public required S3Provider Provider { get; init; }

    /// <summary>Names of the known providers.</summary>
    public static IReadOnlyCollection<string> Known => Providers.Keys;

    /// <summary>The endpoint for the configured options.</summary>
    /// <param name="provider">The provider; null for AWS, or if there is a URL.</param>
    /// <param name="url">The configured URL; null for none.</param>
    /// <param name="region">The configured region; null for none.</param>
    /// <param name="pathStyle">Whether the bucket is in the path; null to decide by the host, as IP addresses and single names need it.</param>
    /// <exception cref="ArgumentException">An option is missing or unknown.</exception>
    public static S3Endpoint Of(string? provider, string? url, string? region, bool? pathStyle)
    {
        if (provider is not null && !Providers.ContainsKey(provider)) throw new ArgumentException($"unknown provider '{provider}'", nameof(provider));
        if (url is null && provider is null or "aws") region ??= DefaultRegion;
        if (region is null && url is null) throw new ArgumentException("region or endpoint is required", nameof(region));
        var known = Providers[provider ?? "aws"];
        var text = url ?? known.Endpoint(region!);
        if (text is null) return new S3Endpoint(null, region!, pathStyle ?? false) { Provider = known };
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https") || uri.Query.Length > 0 || uri.UserInfo.Length > 0)
            throw new ArgumentException($"invalid endpoint '{text}': expected http:// or https://, a host, and optionally a port and a path", nameof(url));
        return new S3Endpoint(uri, region ?? DefaultRegion, pathStyle ?? (uri.AbsolutePath != "/" || uri.HostNameType != UriHostNameType.Dns || !uri.Host.Contains('.', StringComparison.Ordinal)))
        {
            Provider = known, MayBeInPath = pathStyle is null && url is not null,
        };
    }

    /// <summary>The address for people.</summary>
    public override string ToString() => Url?.GetLeftPart(UriPartial.Path).TrimEnd('/') ?? $"s3.{Region}.amazonaws.com";
}

/// <summary>A provider with its servers and the features it is known to lack. Features of other servers are detected by the first requests.</summary>
/// <param name="Endpoint">The URL of a region's server; null for AWS.</param>
internal sealed record S3Provider(Func<string, string?> Endpoint)
{
    /// <summary>Whether writes can have conditions.</summary>
    public bool HasConditions { get; init; } = true;

    /// <summary>Whether SHA-256 checksums are accepted.</summary>
    public bool HasChecksums { get; init; } = true;

    /// <summary>Whether objects can have tags.</summary>
    public bool HasTags { get; init; } = true;
}

/// <summary>The address of a bucket.</summary>
internal sealed class S3Address
{
    private static readonly UriCreationOptions AsItIs = new() { DangerousDisablePathAndQueryCanonicalization = true };
    private readonly string _server;
    private readonly string _root;

    private S3Address(string scheme, string host, string root) => (_server, Host, _root) = ($"{scheme}://{host}", host, root);

    /// <summary>The host name, with the port if it is not the default.</summary>
    public string Host { get; }

    /// <summary>The address of a bucket: in the host name, or in the path if configured or if the name of the bucket is not a valid host name.</summary>
    public static S3Address Of(S3Endpoint endpoint, string bucket)
    {
        var (scheme, host) = endpoint.Url is { } url ? (url.Scheme, url.IsDefaultPort ? url.IdnHost : $"{Bracketed(url)}:{url.Port}")
            : ("https", $"s3.{endpoint.Region}.{Suffix(endpoint.Region)}");
        var above = endpoint.Url?.AbsolutePath.TrimEnd('/');
        var inPath = new S3Address(scheme, host, $"{above}/{S3Signature.Escaped(bucket)}/");
        if (endpoint.PathStyle || !CanStandInName(bucket, scheme)) return inPath;
        return new S3Address(scheme, $"{bucket}.{host}", $"{above}/") { InPath = endpoint.MayBeInPath ? inPath : null };
    }

    /// <summary>The address with the bucket in the path, if the server may not have a name for each bucket; else null.</summary>
    public S3Address? InPath { get; private init; }

    /// <summary>The escaped path of an object; of the bucket for an empty key.</summary>
    public string PathOf(string key) => Escaped(new StringBuilder(_root), key);

    /// <summary>Bucket and key as a single text, escaped as in a path.</summary>
    public static string Joined(string bucket, string key) => Escaped(new StringBuilder(S3Signature.Escaped(bucket)).Append('/'), key);

    /// <summary>Builds a URL without normalizing it: keys can contain dots as parts.</summary>
    public Uri Of(string path, string query) => new($"{_server}{path}{(query.Length > 0 ? "?" : "")}{query}", AsItIs);

    private static string Escaped(StringBuilder path, string key)
    {
        for (var from = 0; from < key.Length;)
        {
            var slash = key.IndexOf('/', from);
            var to = slash < 0 ? key.Length : slash;
            path.Append(S3Signature.Escaped(key[from..to]));
            if (slash >= 0) path.Append('/');
            from = to + 1;
        }
        return path.ToString();
    }

    // A wildcard certificate covers only one additional label of the host name.
    private static bool CanStandInName(string bucket, string scheme) =>
        bucket.Length is >= 3 and <= 63 && char.IsAsciiLetterOrDigit(bucket[0]) && char.IsAsciiLetterOrDigit(bucket[^1])
        && bucket.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-' || letter == '.' && scheme == "http")
            && !bucket.Contains("..", StringComparison.Ordinal);

    private static string Bracketed(Uri url) => url.HostNameType == UriHostNameType.IPv6 ? url.Host : url.IdnHost;

    private static string Suffix(string region) => Amazon.RegionEndpoint.GetBySystemName(region).PartitionDnsSuffix;
}
