using Holdfast.Adapters.Secrets;

namespace Holdfast.Adapters.Stores.Dumps;

/// <summary>Options of stores whose files are what programs print.</summary>
public abstract record DumpStoreOptions : NetworkStoreOptions
{
    /// <summary>How long a program may print nothing before it is ended.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public override bool Overlaps(NetworkStoreOptions? other) => false;

    /// <inheritdoc/>
    public override NetworkStoreOptions Below(string directory) =>
        throw new NotSupportedException("dumps have no directories");
}

/// <summary>Options of stores of kind <c>command</c>.</summary>
public sealed record CommandStoreOptions : DumpStoreOptions
{
    /// <summary>The program and its arguments.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>Name of the file.</summary>
    public string File { get; init; } = "";

    /// <summary>Whether the program may write to standard error.</summary>
    public bool AllowsStderr { get; init; }

    /// <summary>Text that complete output has near its end; null for any.</summary>
    public string? EndsWith { get; init; }

    /// <summary>By how many percent the output may be smaller than the last one.</summary>
    public int MaxShrink { get; init; } = 90;

    /// <summary>Only the program: its arguments may be confidential.</summary>
    public override string Location => $"command:{(Command.Count > 0 ? Command[0] : "")}";
}

/// <summary>Kinds of database servers.</summary>
public enum DatabaseEngine : byte
{
    /// <summary>PostgreSQL.</summary>
    Postgres,

    /// <summary>MySQL or MariaDB.</summary>
    MySql,
}

/// <summary>Options of stores of kind <c>postgres</c> and <c>mysql</c>.</summary>
/// <param name="Engine">The kind of server.</param>
public sealed record DatabaseStoreOptions(DatabaseEngine Engine) : DumpStoreOptions
{
    /// <summary>A host name, or the path of a socket (for PostgreSQL, its directory); null for the client's default.</summary>
    public string? Host { get; init; }

    /// <summary>The port; null for the client's default.</summary>
    public int? Port { get; init; }

    /// <summary>The account of the server; null for its administrator.</summary>
    public string? User { get; init; }

    /// <summary>Its password; null for none.</summary>
    public Secret? Password { get; init; }

    /// <summary>The container in which the client programs run; null for this machine.</summary>
    public string? Container { get; init; }

    /// <summary>The socket of the container runtime; null for that of Docker or Podman.</summary>
    public string? Socket { get; init; }

    /// <summary>
    /// The account of this machine that the client programs need; null for none. On its socket, PostgreSQL usually
    /// admits the account that has the name of the role, and MariaDB admits root.
    /// </summary>
    public string? PeerAccount =>
        this is not { Password: null, Container: null, Host: null or ['/', ..] } ? null
        : Engine == DatabaseEngine.Postgres ? User ?? "postgres"
        : User is null or "root" ? "root"
        : null;

    /// <summary>The name of the kind.</summary>
    public string Kind => Engine == DatabaseEngine.Postgres ? "postgres" : "mysql";

    /// <inheritdoc/>
    public override string Location =>
        Container is null
            ? $"{Kind}:{Host ?? "local"}{(Port is null ? "" : $":{Port}")}"
            : $"{Kind}:container:{Container}";

    internal async ValueTask<string?> ReadPasswordAsync(string store, CancellationToken cancellation) =>
        Password is { } secret
            ? await ReadSecretAsync(store, secrets => secrets.ReadAsync(secret, cancellation))
            : null;
}
