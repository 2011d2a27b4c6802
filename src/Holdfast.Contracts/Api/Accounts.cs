namespace Holdfast.Contracts.Api;

/// <summary>Credentials for signing in.</summary>
public sealed record SignIn
{
    /// <summary>Name of the account.</summary>
    public required string Username { get; init; }

    /// <summary>Its password.</summary>
    public required string Password { get; init; }
}

/// <summary>The account or token that sent a request.</summary>
public sealed record Identity
{
    /// <summary>Name of the account or token.</summary>
    public required string Name { get; init; }

    /// <summary><c>limited</c>, <c>viewer</c>, <c>operator</c> or <c>admin</c>.</summary>
    public required string Role { get; init; }

    /// <summary><c>user</c> or <c>token</c>.</summary>
    public required string Kind { get; init; }
}

/// <summary>Whether the first account has yet to be created.</summary>
public sealed record SetupState
{
    /// <summary>Whether no account exists yet.</summary>
    public required bool Needed { get; init; }
}

/// <summary>The first account.</summary>
public sealed record Setup
{
    /// <summary>The setup code, from <c>holdfast user setup</c> or the file <c>setup-code</c> in the state directory.</summary>
    public required string Code { get; init; }

    /// <summary>Name of the account.</summary>
    public required string Username { get; init; }

    /// <summary>Its password: at least 12 characters.</summary>
    public required string Password { get; init; }
}
