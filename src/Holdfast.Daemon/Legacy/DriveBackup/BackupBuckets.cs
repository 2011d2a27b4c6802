using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>A bucket the old program wrote to.</summary>
/// <param name="Store">Name of the store.</param>
/// <param name="OldName">What the old program's records call it.</param>
/// <param name="Bucket">Name of the bucket.</param>
internal sealed record ImportedBucket(string Store, string OldName, string Bucket)
{
    /// <summary>The <c>provider</c> of the store; null for AWS and unknown ones.</summary>
    public string? Provider { get; init; }

    public string? Region { get; init; }

    public string? Endpoint { get; init; }

    public required string Prefix { get; init; }

    public string? StorageClass { get; init; }

    /// <summary>Files of its key and its secret; null for the credentials of the AWS tools.</summary>
    public (string Access, string Secret)? Keys { get; init; }
}

/// <summary>Reads the destinations of an old <c>config.yaml</c>. Each cloud gets its own keys, and never those of another.</summary>
internal sealed class BackupBuckets(BackupEnvironment environment, List<ImportedLine> lines)
{
    // Below this the old program stored files. The same prefix makes the first run find them.
    private const string OldPrefix = "google-drive/My Drive";

    private static readonly string[] Known =
        ["enabled", "type", "provider", "bucket", "bucket_name", "region", "endpoint", "endpoint_url", "prefix", "path", "folder", "storage_class", "application_key_id", "application_key"];

    private static readonly string[] ScalewayKeys = ["EU_PROVIDER_ACCESS_KEY", "SCW_ACCESS_KEY", "SCALEWAY_ACCESS_KEY", "SCALEWAY_ACCESS_KEY_ID"];
    private static readonly string[] ScalewaySecrets = ["EU_PROVIDER_SECRET_KEY", "SCW_SECRET_KEY", "SCALEWAY_SECRET_KEY", "SCALEWAY_SECRET_ACCESS_KEY"];

    public List<ImportedBucket> All { get; } = [];

    /// <summary>Reads one destination.</summary>
    public void Read(string name, YamlPiece piece)
    {
        var values = (piece as YamlMapping)?.Pairs.Where(pair => pair.Key is YamlScalar).GroupBy(pair => BackupSettings.Key(pair.Key))
            .ToDictionary(group => group.Key, group => group.Last().Value, StringComparer.Ordinal) ?? [];
        string? Value(params string[] keys) => keys.Select(key => (values.GetValueOrDefault(key) as YamlScalar)?.Text.Trim()).FirstOrDefault(text => !string.IsNullOrEmpty(text));
        var at = $"destinations.{name}";
        var cloud = CloudOf(name, Value("type", "provider"));
        if (Value("enabled") is { } enabled && !BackupSettings.IsYes(enabled))
        {
            lines.Add(new ImportedLine(piece.Line, $"{at}: enabled: false", "disabled, not imported"));
            environment.Report($"not needed: {name} is disabled", NamesOf(cloud));
            return;
        }
        if (Value("bucket", "bucket_name") is not { } bucket)
        {
            lines.Add(new ImportedLine(piece.Line, at, "not imported: no bucket is set", true));
            return;
        }
        var store = cloud switch { Cloud.Aws => "aws", Cloud.Backblaze => "backblaze", Cloud.Scaleway => "scaleway", _ => NameOf(name) };
        if (All.Any(other => other.Store == store)) store = NameOf(name);
        foreach (var (key, value) in values)
        {
            // Keys may stand here too: their values are not shown.
            var text = key.StartsWith("application_key", StringComparison.Ordinal) ? "***" : Shorten.Text((value as YamlScalar)?.Text ?? "");
            lines.Add(new ImportedLine(value.Line, $"{at}.{key}: {text}", Known.Contains(key) ? $"store '{store}'" : "not imported: unknown setting", !Known.Contains(key)));
        }
        var keys = KeysOf(cloud, store, Value("application_key_id"), Value("application_key"));
        var endpoint = Value("endpoint", "endpoint_url") is { } host ? host.Contains("://", StringComparison.Ordinal) ? host.TrimEnd('/') : $"https://{host.TrimEnd('/')}" : null;
        var region = Value("region") ?? RegionOf(cloud, store, endpoint, Value("application_key_id") ?? environment.Find("B2_APPLICATION_KEY_ID"));
        All.Add(new ImportedBucket(store, OldNameOf(cloud, name), bucket)
        {
            Provider = cloud switch { Cloud.Scaleway => "scaleway", Cloud.Backblaze => "backblaze", _ => null },
            Region = region,
            Endpoint = endpoint,
            Prefix = Value("prefix", "path", "folder")?.Trim('/') is { Length: > 0 } prefix ? prefix : OldPrefix,
            StorageClass = Value("storage_class"),
            Keys = keys,
        });
    }

    private (string Access, string Secret)? KeysOf(Cloud cloud, string store, string? id, string? key)
    {
        var (access, secret) = cloud switch
        {
            Cloud.Aws => (environment.Find("AWS_ACCESS_KEY_ID"), environment.Find("AWS_SECRET_ACCESS_KEY")),
            Cloud.Backblaze => (id ?? environment.Find("B2_APPLICATION_KEY_ID"), key ?? environment.Find("B2_APPLICATION_KEY")),
            _ => (environment.Find(ScalewayKeys), environment.Find(ScalewaySecrets)),
        };
        environment.Report($"store '{store}'", NamesOf(cloud));
        var (accessFile, secretFile) = ($"{store}.access-key", $"{store}.secret-key");
        if (access is not null && secret is not null) return (environment.Keep(accessFile, access), environment.Keep(secretFile, secret));
        if (cloud == Cloud.Aws)
        {
            lines.Add(new ImportedLine(0, "", $"no keys for '{store}' in .env: the AWS default credentials are used, such as the machine's role, unless you set access-key and secret-key", true));
            return null;
        }
        lines.Add(new ImportedLine(0, "", $"no keys for '{store}' in .env: write them to {environment.PathOf(accessFile)} and {environment.PathOf(secretFile)}, readable only by their owner", true));
        return (environment.PathOf(accessFile), environment.PathOf(secretFile));
    }

    private string? RegionOf(Cloud cloud, string store, string? endpoint, string? keyId)
    {
        var (known, usual) = cloud switch
        {
            Cloud.Scaleway => (environment.Find("SCW_DEFAULT_REGION", "SCALEWAY_REGION"), "fr-par"),
            // The id of a key begins with the number of the region in which the account is.
            Cloud.Backblaze => (keyId?[..Math.Min(3, keyId.Length)] switch
            {
                "000" => "us-west-000",
                "001" => "us-west-001",
                "002" => "us-west-002",
                "003" => "eu-central-003",
                "004" => "us-west-004",
                "005" => "us-east-005",
                "006" => "ca-east-006",
                _ => null,
            }, "us-west-004"),
            _ => (environment.Find("AWS_REGION", "AWS_DEFAULT_REGION"), "us-east-1"),
        };
        if (known is not null) lines.Add(new ImportedLine(0, "", $"store '{store}': region {known}, {(cloud == Cloud.Backblaze ? "which the id of its key names" : "from .env")}"));
        if (known is not null || endpoint is not null) return known;
        lines.Add(new ImportedLine(0, "", $"store '{store}': no region is set: {usual} is assumed; the provider's console shows the region of the bucket", true));
        return usual;
    }

    private static Cloud CloudOf(string name, string? type)
    {
        bool Is(string word) => name.Contains(word, StringComparison.OrdinalIgnoreCase) || type?.Contains(word, StringComparison.OrdinalIgnoreCase) == true;
        return Is("backblaze") || Is("b2") ? Cloud.Backblaze : Is("scaleway") ? Cloud.Scaleway : Is("aws") ? Cloud.Aws : Cloud.Other;
    }

    private static string OldNameOf(Cloud cloud, string name) => cloud switch { Cloud.Aws => "aws_s3", Cloud.Backblaze => "backblaze_b2", Cloud.Scaleway => "scaleway", _ => name };

    private static string[] NamesOf(Cloud cloud) => cloud switch
    {
        Cloud.Aws => ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_REGION", "AWS_DEFAULT_REGION"],
        Cloud.Backblaze => ["B2_APPLICATION_KEY_ID", "B2_APPLICATION_KEY"],
        _ => [.. ScalewayKeys, .. ScalewaySecrets, "SCW_DEFAULT_REGION", "SCALEWAY_REGION"],
    };

    private static string NameOf(string text)
    {
        var name = string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' ? c : '-'));
        return new NameShape("store").IsName(name) ? name : "bucket";
    }

    private enum Cloud : byte
    {
        Aws,
        Backblaze,
        Scaleway,
        Other,
    }
}
