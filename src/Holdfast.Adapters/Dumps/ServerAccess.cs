namespace Holdfast.Adapters.Dumps;

/// <summary>How a database server is reached. What is null has the default of its client.</summary>
internal sealed record ServerAccess(string Kind, TimeSpan StallTimeout, TimeProvider Time, Func<Guid> NewId)
{
    public string? Host { get; init; }

    public int? Port { get; init; }

    public string? User { get; init; }

    /// <summary>The account of this machine as which the client programs run; null for ours.</summary>
    public string? Account { get; init; }

    public string? Container { get; init; }

    /// <summary>The socket of the container runtime.</summary>
    public string? Socket { get; init; }

    /// <summary>Text that is the same in each run, and that the server does not know.</summary>
    public required string KeySeed { get; init; }
}
