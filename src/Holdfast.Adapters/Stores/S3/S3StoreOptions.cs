using Holdfast.Adapters.Secrets;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>Options of stores of kind <c>s3</c>.</summary>
public sealed record S3StoreOptions : NetworkStoreOptions
{
    /// <summary>The usual options.</summary>
    public S3StoreOptions() => (Parallel, MaxParallel, Lease) = (32, 256, TimeSpan.FromMinutes(2));

    /// <summary>The bucket.</summary>
    public required string Bucket { get; init; }

    /// <summary>The prefix of all keys, without a slash at either end; empty for the whole bucket.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The provider, <c>aws</c>, <c>scaleway</c> or <c>backblaze</c>; null for AWS and for servers that are only known by their endpoint.</summary>
    public string? Provider { get; init; }

    /// <summary>The region; null where only the endpoint matters.</summary>
    public string? Region { get; init; }

    /// <summary>The server's URL; null for the provider's endpoint of the region.</summary>
    public string? Endpoint { get; init; }

    /// <summary>Whether requests name the bucket in their path instead of the host name; null to choose by the endpoint.</summary>
    public bool? PathStyle { get; init; }

    /// <summary>The access key; null for the default credential chain of AWS (environment, profile, role of the machine).</summary>
    public Secret? AccessKey { get; init; }

    /// <summary>The secret key; null for the default credential chain of AWS.</summary>
    public Secret? SecretKey { get; init; }

    /// <summary>The profile of the AWS tools with the credentials; null for their default.</summary>
    public string? Profile { get; init; }

    /// <summary>Whether requests are sent without credentials.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>Whether requests and transfers are paid by this account instead of the bucket's owner.</summary>
    public bool RequesterPays { get; init; }

    /// <summary>Storage class of new objects; null for the bucket's default.</summary>
    public string? StorageClass { get; init; }

    /// <summary>Server-side encryption, <c>AES256</c> or <c>aws:kms</c>; null for the bucket's default.</summary>
    public string? Encryption { get; init; }

    /// <summary>The KMS key of the server-side encryption; null for the account's default.</summary>
    public string? EncryptionKey { get; init; }

    /// <summary>The moment as of which the bucket is read, from the versions that it keeps; null for its present state.</summary>
    public DateTimeOffset? VersionAt { get; init; }

    /// <summary>Whether the server is sent the SHA-256 of each body to verify, instead of its MD5.</summary>
    public bool SendsChecksums { get; init; } = true;

    /// <summary>Bytes of a part; larger files are uploaded in parts.</summary>
    public long PartSize { get; init; } = 8 << 20;

    /// <inheritdoc/>
    public override string Location => $"s3://{Bucket}/{Prefix}";

    /// <inheritdoc/>
    public override string Url => UrlOf(
        $"s3://{Bucket}/{Prefix}",
        ("endpoint", Endpoint),
        ("region", Region),
        ("profile", Profile),
        ("path-style", PathStyle is { } isPathStyle ? isPathStyle ? "true" : "false" : null));

    /// <summary>The credentials; null for the default credential chain of AWS.</summary>
    internal S3Credentials? Credentials { get; init; }

    /// <summary>The variable with which the AWS tools are given further certificate authorities.</summary>
    internal const string CaBundleVariable = "AWS_CA_BUNDLE";

    /// <summary>The file that it names; null for none.</summary>
    internal string? CaBundle { get; init; } = Environment.GetEnvironmentVariable(CaBundleVariable);

    /// <summary>Bytes of a range; large objects are read in several at a time.</summary>
    internal int RangeSize { get; init; } = DefaultRangeSize;

    /// <summary>The usual <see cref="RangeSize"/>.</summary>
    internal const int DefaultRangeSize = 8 << 20;

    /// <summary>The largest object the server copies in one request.</summary>
    internal long LargestCopy { get; init; } = 5L << 30;

    /// <summary>Bytes of content that all uploads together keep in memory; up to twice that for a distant server.</summary>
    internal long Memory { get; init; } = 32 << 20;

    /// <summary>Unfinished uploads whose last part is older are aborted. A job that runs once a week may miss a run and still resume.</summary>
    internal TimeSpan UploadsKeptFor { get; init; } = TimeSpan.FromDays(15);

    /// <summary>Creates what sends requests; null for the machine's network.</summary>
    internal Func<HttpMessageHandler>? Transport { get; init; }

    /// <summary>Where requests go.</summary>
    /// <exception cref="ArgumentException">Provider, region and endpoint do not fit together.</exception>
    internal S3Endpoint Server => S3Endpoint.Of(Provider, Endpoint, Region, PathStyle);

    /// <inheritdoc/>
    public override bool Overlaps(NetworkStoreOptions? other) =>
        other is S3StoreOptions s3 && Bucket == s3.Bucket && Endpoint == s3.Endpoint && Region == s3.Region && Overlap("/" + Prefix.Trim('/'), "/" + s3.Prefix.Trim('/'));

    /// <inheritdoc/>
    public override string Machine => $"{Endpoint ?? Provider ?? "aws"}/{Bucket}";

    /// <inheritdoc/>
    public override NetworkStoreOptions Below(string directory) => this with { Prefix = $"{Prefix}/{directory}".Trim('/') };

    /// <inheritdoc/>
    public override NetworkStoreOptions ForTest(string directory) => (this with { StorageClass = null }).Below(directory);

    /// <inheritdoc/>
    public override NetworkStoreOptions? AsOf(DateTimeOffset moment) => VersionAt <= moment ? this : this with { VersionAt = moment };

    /// <summary>The same options with the credentials they refer to.</summary>
    /// <exception cref="StoreException">They cannot be read.</exception>
    internal async ValueTask<S3StoreOptions> WithCredentialsAsync(string store, CancellationToken cancellation) =>
        this is not { AccessKey: { } access, SecretKey: { } secret } ? this : this with
    {
        Credentials = new S3Credentials(await ReadSecretAsync(store, secrets => secrets.ReadAsync(access, cancellation)),
            await ReadSecretAsync(store, secrets => secrets.ReadAsync(secret, cancellation)), null),
    };
}
