namespace Holdfast.Contracts.Api;

/// <summary>A new account.</summary>
public sealed record NewUser
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>limited</c>, <c>viewer</c>, <c>operator</c> or <c>admin</c>.</summary>
    public required string Role { get; init; }

    /// <summary>Its password: at least 12 characters.</summary>
    public required string Password { get; init; }

    /// <summary>The directories of a limited account, each STORE:PATH or an absolute path.</summary>
    public IReadOnlyList<string>? Directories { get; init; }

    /// <summary>USER or USER:GROUP as whom it reads and restores files in them; null for their owners.</summary>
    public string? Owner { get; init; }

    /// <summary>Bytes in its directories above which its user is notified; 0 for no limit.</summary>
    public long? Quota { get; init; }

    /// <summary>The mail address for that; empty for none.</summary>
    public string? Email { get; init; }
}

/// <summary>Changes to an account; null values are not changed.</summary>
public sealed record UserChange
{
    /// <summary>The new role.</summary>
    public string? Role { get; init; }

    /// <summary>The new password.</summary>
    public string? Password { get; init; }

    /// <summary>The directories of a limited account, each STORE:PATH or an absolute path.</summary>
    public IReadOnlyList<string>? Directories { get; init; }

    /// <summary>USER or USER:GROUP as whom it reads and restores files in them; null for their owners.</summary>
    public string? Owner { get; init; }

    /// <summary>Bytes in its directories above which its user is notified; 0 for no limit.</summary>
    public long? Quota { get; init; }

    /// <summary>The mail address for that; empty for none.</summary>
    public string? Email { get; init; }
}

/// <summary>Creates a limited account for each home directory.</summary>
public sealed record UserImport
{
    /// <summary>The directory of the homes; null for those that jobs of kind <c>orphans</c> look at.</summary>
    public string? Directory { get; init; }

    /// <summary>The quota of the new accounts in bytes; null for none.</summary>
    public long? Quota { get; init; }

    /// <summary>Shows the accounts without creating them.</summary>
    public bool DryRun { get; init; }
}

/// <summary>Changes the password of the account that is signed in.</summary>
public sealed record PasswordChange
{
    /// <summary>The present password.</summary>
    public required string Current { get; init; }

    /// <summary>The new one: at least 12 characters.</summary>
    public required string Password { get; init; }
}

/// <summary>A new token.</summary>
public sealed record NewToken
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary><c>viewer</c>, <c>operator</c> or <c>admin</c>.</summary>
    public required string Role { get; init; }

    /// <summary>Expiry date; null for never.</summary>
    public DateTimeOffset? Expires { get; init; }
}

/// <summary>An entry of the audit log.</summary>
public sealed record AuditRow
{
    /// <summary>Its number.</summary>
    public required long Number { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The account, <c>token NAME</c>, <c>command</c> for one given on the machine itself, or <c>nobody</c>.</summary>
    public required string Who { get; init; }

    /// <summary>Address of the client.</summary>
    public required string Address { get; init; }

    /// <summary>What, such as <c>POST /api/v1/jobs/{job}/run</c>.</summary>
    public required string Action { get; init; }

    /// <summary>To what.</summary>
    public required string Target { get; init; }

    /// <summary>Status of the answer, or <c>failed</c>.</summary>
    public required string Outcome { get; init; }

    /// <summary>Details; null for none.</summary>
    public string? Detail { get; init; }
}
