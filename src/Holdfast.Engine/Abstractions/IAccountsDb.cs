using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>An account.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Role">Its role: <c>limited</c>, <c>viewer</c>, <c>operator</c> or <c>admin</c>.</param>
/// <param name="Password">Hash of the password.</param>
/// <param name="Created">When it was created.</param>
/// <param name="Changed">When its role or password was last changed.</param>
public sealed record UserRecord(string Name, string Role, string Password, DateTimeOffset Created, DateTimeOffset Changed)
{
    /// <summary>The directories of a limited account.</summary>
    public IReadOnlyList<AllowedDirectory> Directories { get; init; } = [];

    /// <summary>Bytes in them above which the user is notified; null for no limit.</summary>
    public long? Quota { get; init; }

    /// <summary>The mail address of the user; null for none.</summary>
    public string? Email { get; init; }

    /// <summary>When the user was last told that the quota is exceeded; null for never.</summary>
    public DateTimeOffset? Notified { get; init; }
}

/// <summary>A directory of a limited account.</summary>
/// <param name="Store">Name of a source.</param>
/// <param name="Path">The directory in it.</param>
/// <param name="Uid">The user as whom the account reads and restores files there.</param>
/// <param name="Gid">The group of that user.</param>
public sealed record AllowedDirectory(string Store, TreePath Path, int Uid, int Gid)
{
    /// <summary>That user.</summary>
    public ProcessIdentity User => new(Uid, Gid, []);
}

/// <summary>A session of a browser.</summary>
/// <param name="Digest">SHA-256 of the cookie.</param>
/// <param name="User">Name of the account.</param>
/// <param name="Since">When it began.</param>
/// <param name="Seen">When it was last used; updated only now and then.</param>
/// <param name="Address">The client's address.</param>
public sealed record SignInRecord(byte[] Digest, string User, DateTimeOffset Since, DateTimeOffset Seen, string Address);

/// <summary>An API token.</summary>
/// <param name="Id">Its id, for revoking it.</param>
/// <param name="Name">Its purpose.</param>
/// <param name="Role">Its role.</param>
/// <param name="Digest">SHA-256 of the token.</param>
/// <param name="Created">When it was created.</param>
/// <param name="Creator">Who created it.</param>
/// <param name="Expires">When it expires; null for never.</param>
/// <param name="Used">When it was last used; updated only now and then. Null for never.</param>
public sealed record TokenRecord(string Id, string Name, string Role, byte[] Digest, DateTimeOffset Created, string Creator, DateTimeOffset? Expires, DateTimeOffset? Used);

/// <summary>An entry of the audit log.</summary>
/// <param name="Number">Its number, in increasing order; assigned when it is stored.</param>
/// <param name="Time">When.</param>
/// <param name="Who">Account, token or other origin.</param>
/// <param name="Address">The client's address.</param>
/// <param name="Action">The action.</param>
/// <param name="Target">Its target.</param>
/// <param name="Outcome">Its result.</param>
/// <param name="Detail">Further details; null for none.</param>
public sealed record AuditRecord(long Number, DateTimeOffset Time, string Who, string Address, string Action, string Target, string Outcome, string? Detail);

/// <summary>Accounts, sessions, tokens and the audit log of the API. Copying data does not depend on them.</summary>
public interface IAccountsDb
{
    /// <summary>All accounts by name.</summary>
    ValueTask<IReadOnlyList<UserRecord>> UsersAsync(CancellationToken cancellation);

    /// <summary>One account, or null.</summary>
    ValueTask<UserRecord?> FindUserAsync(string name, CancellationToken cancellation);

    /// <summary>Creates an account.</summary>
    /// <returns>False if the name exists already.</returns>
    ValueTask<bool> AddUserAsync(UserRecord user, CancellationToken cancellation);

    /// <summary>Creates an account if there is none yet.</summary>
    /// <returns>False if there is one.</returns>
    ValueTask<bool> AddFirstUserAsync(UserRecord user, CancellationToken cancellation);

    /// <summary>Reads and changes an account in one transaction, and ends its sessions.</summary>
    /// <returns>The changed account; null if it does not exist.</returns>
    ValueTask<UserRecord?> UpdateUserAsync(
        string name, Func<UserRecord, UserRecord> change, CancellationToken cancellation);

    /// <summary>Records that a user was told that the quota is exceeded.</summary>
    ValueTask NotifiedAsync(string name, DateTimeOffset time, CancellationToken cancellation);

    /// <summary>Deletes an account and ends its sessions.</summary>
    /// <returns>Whether it existed.</returns>
    ValueTask<bool> RemoveUserAsync(string name, CancellationToken cancellation);

    /// <summary>Records a session.</summary>
    ValueTask AddSignInAsync(SignInRecord signIn, CancellationToken cancellation);

    /// <summary>The session of a cookie, with its account as it is now; null if it is not valid.</summary>
    ValueTask<(SignInRecord SignIn, UserRecord User)?> FindSignInAsync(byte[] digest, CancellationToken cancellation);

    /// <summary>Records that a session was used.</summary>
    ValueTask SeenSignInAsync(byte[] digest, DateTimeOffset seen, CancellationToken cancellation);

    /// <summary>Ends a session.</summary>
    ValueTask RemoveSignInAsync(byte[] digest, CancellationToken cancellation);

    /// <summary>Deletes sessions that began before one moment, or were last used before another.</summary>
    ValueTask<int> PruneSignInsAsync(DateTimeOffset since, DateTimeOffset seen, CancellationToken cancellation);

    /// <summary>All tokens, the newest first.</summary>
    ValueTask<IReadOnlyList<TokenRecord>> TokensAsync(CancellationToken cancellation);

    /// <summary>Records a token.</summary>
    ValueTask AddTokenAsync(TokenRecord token, CancellationToken cancellation);

    /// <summary>The token with a digest; null if there is none.</summary>
    ValueTask<TokenRecord?> FindTokenAsync(byte[] digest, CancellationToken cancellation);

    /// <summary>Records that a token was used.</summary>
    ValueTask UsedTokenAsync(string id, DateTimeOffset used, CancellationToken cancellation);

    /// <summary>Revokes a token.</summary>
    /// <returns>Whether it existed.</returns>
    ValueTask<bool> RemoveTokenAsync(string id, CancellationToken cancellation);

    /// <summary>Adds an entry to the audit log.</summary>
    ValueTask NoteAsync(AuditRecord change, CancellationToken cancellation);

    /// <summary>Deletes audit entries from before a moment, and the oldest ones beyond a maximum number.</summary>
    /// <returns>Number of deleted entries.</returns>
    ValueTask<int> PruneAuditAsync(DateTimeOffset before, int most, CancellationToken cancellation);

    /// <summary>Entries of the audit log, the newest first.</summary>
    /// <param name="before">Only entries with a smaller number; null for all.</param>
    /// <param name="limit">At most this many.</param>
    /// <param name="cancellation">Cancels the call.</param>
    ValueTask<IReadOnlyList<AuditRecord>> AuditAsync(long? before, int limit, CancellationToken cancellation);
}
