namespace Holdfast.Cli;

/// <summary>What to recover, and from where.</summary>
/// <param name="From">Location of the archives.</param>
/// <param name="Passphrase">Passphrase of the archives.</param>
internal sealed record RecoverOptions(string From, string Passphrase)
{
    /// <summary>The store of a configuration that has several.</summary>
    public string? Store { get; init; }

    /// <summary>Key files of the store, if Holdfast encrypts it.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The machine, when there are several.</summary>
    public string? Machine { get; init; }

    /// <summary>The time as of which a bucket with versioning is read; null for now.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Where the configuration goes; null for where it was.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>Where the state goes; null for where it was.</summary>
    public string? StateDirectory { get; init; }

    /// <summary>Whether nothing is written.</summary>
    public bool IsDry { get; init; }

    /// <summary>Asks whether existing files may be renamed.</summary>
    public required Func<IReadOnlyList<string>, bool> MayReplace { get; init; }

    /// <summary>Receives progress messages.</summary>
    public required Action<string> Note { get; init; }
}

/// <summary>The result of a recovery.</summary>
/// <param name="Machine">The machine whose state it is.</param>
/// <param name="Made">When the archive was made.</param>
/// <param name="ConfigFile">Where the configuration is.</param>
/// <param name="StateDirectory">Where the state is.</param>
/// <param name="InTheWay">Existing files that prevented the recovery.</param>
/// <param name="Outside">What is needed beside it.</param>
/// <param name="IsDry">Whether nothing was to be done.</param>
internal sealed record RecoveredFacts(string Machine, DateTimeOffset Made, string ConfigFile, string StateDirectory, IReadOnlyList<string> InTheWay, IReadOnlyList<string> Outside, bool IsDry);
