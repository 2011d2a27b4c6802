namespace Holdfast.Contracts.Commands;

/// <summary>An account.</summary>
public sealed record UserRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.User;

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>limited</c>, <c>viewer</c>, <c>operator</c> or <c>admin</c>.</summary>
    public required string Role { get; init; }

    /// <summary>When it was made.</summary>
    public required DateTimeOffset Created { get; init; }

    /// <summary>When its role or password was last set.</summary>
    public required DateTimeOffset Changed { get; init; }

    /// <summary>The directories of a limited account; null for others.</summary>
    public IReadOnlyList<AccountDirectory>? Directories { get; init; }

    /// <summary>Bytes in them, as the last runs recorded; null if not known.</summary>
    public long? UsedBytes { get; init; }

    /// <summary>Bytes above which its user is notified; null for no limit.</summary>
    public long? Quota { get; init; }

    /// <summary>The mail address for that; null for none.</summary>
    public string? Email { get; init; }
}

/// <summary>A directory of a limited account.</summary>
public sealed record AccountDirectory
{
    /// <summary>Name of the source that it is in.</summary>
    public required string Store { get; init; }

    /// <summary>Its path there.</summary>
    public required string Path { get; init; }

    /// <summary>UID:GID as whom the account reads and restores files there.</summary>
    public required string Owner { get; init; }
}

/// <summary>The result of an import of users for one user or directory.</summary>
public sealed record ImportedUserRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.ImportedUser;

    /// <summary>Name of the account; empty if it is not known whose the directory is.</summary>
    public required string Name { get; init; }

    /// <summary>Its directories, as STORE:PATH.</summary>
    public required IReadOnlyList<string> Directories { get; init; }

    /// <summary>Its password, which is shown only once; null if it was not created.</summary>
    public string? Password { get; init; }

    /// <summary>Why it cannot be created; null if it can.</summary>
    public string? Problem { get; init; }
}

/// <summary>An API token.</summary>
public sealed record TokenRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Token;

    /// <summary>Its id.</summary>
    public required string Id { get; init; }

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>viewer</c>, <c>operator</c> or <c>admin</c>.</summary>
    public required string Role { get; init; }

    /// <summary>When it was made.</summary>
    public required DateTimeOffset Created { get; init; }

    /// <summary>By whom.</summary>
    public required string Creator { get; init; }

    /// <summary>Expiry date; null for never.</summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>When it was last used, approximately; null for never.</summary>
    public DateTimeOffset? Used { get; init; }

    /// <summary>The token for the header <c>Authorization: Bearer TOKEN</c>; only present when it is created.</summary>
    public string? Token { get; init; }
}

/// <summary>A token with which machines join a cluster.</summary>
public sealed record JoinTokenRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.JoinToken;

    /// <summary>The token, one line.</summary>
    public required string Token { get; init; }

    /// <summary>Role of the machines: <c>ephemeral</c>, <c>source</c>, <c>storage</c> or <c>coordinator</c>.</summary>
    public required string Role { get; init; }

    /// <summary>The machine whose shares they can fetch; null for none.</summary>
    public string? Replaces { get; init; }

    /// <summary>Number of machines that can join with it.</summary>
    public required int Uses { get; init; }

    /// <summary>When it expires.</summary>
    public required DateTimeOffset Expires { get; init; }
}

/// <summary>How the first account is created in a browser.</summary>
public sealed record SetupRow
{
    /// <summary>What kind of row it is.</summary>
    public string Type { get; init; } = RowTypes.Setup;

    /// <summary>The address to open on the daemon's machine; it contains the code.</summary>
    public required string Url { get; init; }

    /// <summary>The setup code, valid until the first account exists.</summary>
    public required string Code { get; init; }
}
