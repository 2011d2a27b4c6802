using Holdfast.Adapters.Stores.Rest;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// The location of a store, for use without a configuration: a directory, <c>sftp://USER@HOST:PORT/PATH</c>,
/// <c>s3://BUCKET/PREFIX</c>, <c>rclone://REMOTE/PATH</c> or <c>rest:URL</c>.
/// The parameters of a URL are further fields of the store.
/// </summary>
internal static class StoreLocation
{
    /// <summary>The name that the store of <c>--backup</c> gets.</summary>
    public const string Backup = "backup";

    private static readonly (string Field, string Variable)[] ResticVariables =
    [
        ("user", "RESTIC_REST_USERNAME"),
        ("http-password", "RESTIC_REST_PASSWORD"),
        ("ca-file", "RESTIC_CACERT"),
    ];

    /// <summary>Pass this instead of a password file to read the password from restic's variable.</summary>
    public const string PasswordVariable = "env:RESTIC_PASSWORD";

    /// <summary>A configuration that has only this store.</summary>
    /// <param name="location">An absolute path, or a URL.</param>
    /// <param name="name">The name that the store gets.</param>
    /// <param name="sources">How configurations are read.</param>
    /// <param name="keys">Key files, the newest first; none if it is not encrypted.</param>
    /// <param name="passphrase">The file with their passphrase; null for none.</param>
    /// <param name="password">The file with the password of a repository; null if it has plain files.</param>
    /// <param name="host">The only machine whose snapshots in that repository are read; null for all.</param>
    /// <exception cref="JobException">It is no such location.</exception>
    public static HoldfastConfig Load(
        string location,
        string name,
        ConfigSources sources,
        IReadOnlyList<string> keys,
        string? passphrase,
        string? password = null,
        string? host = null
    )
    {
        if (password is null && StoreProtection.PasswordAmong(keys) is { } sheet)
            (password, keys) = (sheet, []);
        var given = Fields(location).ToList();
        if (password is null && given.Contains(("kind", "rest")))
            throw new JobException("a REST server holds repositories in restic's format; add: --password-file FILE");
        if (host is not null)
            given.Add(
                password is not null
                    ? ("snapshot-host", host)
                    : throw new JobException("--host is for repositories in restic's format; add: --password-file FILE")
            );
        given.AddRange(LoginOfShell(given, sources.Environment, variable => $"env:{variable}"));
        var fields = given.ConvertAll(field => $"{field.Name}: {YamlText.Scalar(field.Value)}");
        if (password is not null)
            fields.AddRange(
                StoreProtection.RepositoryFieldsOf(password == PasswordVariable ? password : $"file:{password}")
            );
        if (keys.Count > 0)
        {
            var secret = passphrase is null ? "" : $", passphrase: {Reference(passphrase)}";
            fields.Add(
                $"encrypt: {{ key: {Reference(keys[0])}, old-keys: [{string.Join(", ", keys.Skip(1).Select(Reference))}]{secret} }}"
            );
        }
        return Load(sources with { Text = $"stores:\n  {name}: {{ {string.Join(", ", fields)} }}\n" }) with
        {
            IsOfLocation = true,
        };

        static string Reference(string file) => YamlText.Scalar($"file:{file}");
    }

    /// <summary>The settings of a REST server that its location lacks, and that restic takes from the environment.</summary>
    /// <param name="fields">The settings in a location of any kind.</param>
    /// <param name="environment">The variables.</param>
    /// <param name="secretOf">Gives a reference to the secret in a variable.</param>
    public static List<(string Name, string Value)> LoginOfShell(
        List<(string Name, string Value)> fields,
        IReadOnlyDictionary<string, string> environment,
        Func<string, string> secretOf
    ) =>
        [
            .. from one in ResticVariables
            where fields.Contains(("kind", "rest")) && !fields.Exists(field => field.Name == one.Field)
            let value = environment.GetValueOrDefault(one.Variable, "")
            where value.Length > 0
            select (one.Field, one.Field == "http-password" ? secretOf(one.Variable) : value),
        ];

    /// <summary>Reads a configuration.</summary>
    /// <exception cref="JobException">It has errors.</exception>
    public static HoldfastConfig Load(ConfigSources sources)
    {
        var result = ConfigLoader.Load(sources);
        return result.Config
            ?? throw new JobException(string.Join('\n', result.Errors.Select(error => error.ToString())));
    }

    /// <summary>The location without the parameters that are secrets.</summary>
    public static string WithoutSecrets(string location)
    {
        if (location.StartsWith('/') || location.Split('?', 2) is not [var place, var query])
            return location;
        var shown = query.Split('&').Where(part => StoreFields.All.Find(part.Split('=')[0])?.Shape is not SecretShape);
        return $"{place}?{string.Join('&', shown)}".TrimEnd('?');
    }

    /// <summary>The location, without secrets, of a store with some settings; null if its kind has none.</summary>
    public static string? Of(string kind, IReadOnlyDictionary<string, string> fields)
    {
        string Value(string name) => Uri.EscapeDataString(fields.GetValueOrDefault(name, ""));
        string Folder(string name) => Value(name).Replace("%2F", "/", StringComparison.Ordinal);
        string[] parameters = ["provider", "region", "endpoint"];
        var query = parameters
            .Where(fields.ContainsKey)
            .Select(name => $"{name}={Folder(name).Replace("%3A", ":", StringComparison.Ordinal)}");
        var port = fields.ContainsKey("port") ? $":{Value("port")}" : "";
        var user = fields.ContainsKey("user") ? $"?user={Value("user")}" : "";
        return kind switch
        {
            "local" => fields.GetValueOrDefault("path"),
            "s3" => $"s3://{Value("bucket")}/{Folder("prefix")}?{string.Join('&', query)}".TrimEnd('?'),
            "sftp" when Folder("path").StartsWith('/') =>
                $"sftp://{$"{Value("user")}@".TrimStart('@')}{Value("host")}{port}{Folder("path")}",
            "rclone" when Folder("remote").Split("%3A", 2) is [var remote, var folder] => $"rclone://{remote}/{folder}",
            "rest" => $"{RestStoreOptions.Prefix}{fields.GetValueOrDefault("endpoint")}{user}",
            _ => null,
        };
    }

    /// <summary>The settings of the store.</summary>
    /// <exception cref="JobException">It is no such location.</exception>
    public static IEnumerable<(string Name, string Value)> Fields(string location)
    {
        var isRest = location.StartsWith(RestStoreOptions.Prefix, StringComparison.Ordinal);
        var address = isRest ? location[RestStoreOptions.Prefix.Length..] : location;
        if (address.StartsWith('/') || !Uri.TryCreate(address, UriKind.Absolute, out var url))
            return isRest
                ? throw new JobException("write a REST server as rest:https://USER@HOST:PORT/PATH")
                : [("kind", "local"), ("path", location), ("watch", "off")];
        if (url.UserInfo.Contains(':', StringComparison.Ordinal))
            throw new JobException(
                "a URL cannot contain a password; "
                    + (
                        isRest
                            ? "put it in RESTIC_REST_PASSWORD, or add ?http-password=file:PATH"
                            : "SFTP needs an SSH key or ?ssh-password=file:PATH, and S3 access keys"
                    )
            );
        var path = Uri.UnescapeDataString(url.AbsolutePath);
        (string Name, string Value)[] fields = url.Scheme switch
        {
            "sftp" =>
            [
                ("kind", "sftp"),
                ("host", url.Host),
                ("path", path),
                ("user", Uri.UnescapeDataString(url.UserInfo)),
                ("port", url.Port > 0 ? $"{url.Port}" : ""),
            ],
            "http" or "https" when isRest =>
            [
                ("kind", "rest"),
                ("endpoint", $"{url.Scheme}://{url.Authority}{url.AbsolutePath}"),
                ("user", Uri.UnescapeDataString(url.UserInfo)),
            ],
            "s3" => [("kind", "s3"), ("bucket", url.Host), ("prefix", path.Trim('/'))],
            // Names of remotes are case-sensitive, unlike those of hosts.
            "rclone" when url.Host.Length > 0 =>
            [
                ("kind", "rclone"),
                ("remote", $"{location.Split('/', '?')[2]}:{path[1..]}"),
            ],
            _ => throw new JobException(
                $"'{url.Scheme}://' is not supported; expected a directory, sftp://, s3://, rclone:// or rest:https://"
            ),
        };
        var parameters = url
            .Query.TrimStart('?')
            .Split('&')
            .Select(part => part.Split('=', 2))
            .Where(part => part.Length == 2);
        return fields
            .Where(field => field.Value.Length > 0)
            .Concat(parameters.Select(part => (part[0], Uri.UnescapeDataString(part[1]))));
    }
}
