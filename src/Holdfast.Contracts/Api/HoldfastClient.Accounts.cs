using Holdfast.Contracts.Commands;

namespace Holdfast.Contracts.Api;

/// <content>Accounts, tokens and the audit log.</content>
public sealed partial class HoldfastClient
{
    /// <summary>The account or token of this client.</summary>
    public Task<Identity> WhoAmIAsync(CancellationToken cancellation) => GetAsync("api/v1/session", ApiJson.Default.Identity, cancellation);

    /// <summary>All accounts.</summary>
    public Task<Listing<UserRow>> UsersAsync(CancellationToken cancellation) => GetAsync("api/v1/users", ApiJson.Default.ListingUserRow, cancellation);

    /// <summary>Creates an account.</summary>
    public Task<UserRow> AddUserAsync(NewUser user, CancellationToken cancellation) => PostAsync("api/v1/users", user, ApiJson.Default.NewUser, ApiJson.Default.UserRow, cancellation);

    /// <summary>Changes the role or the password of an account.</summary>
    public Task<UserRow> ChangeUserAsync(string name, UserChange change, CancellationToken cancellation) =>
        AskAsync(HttpMethod.Patch, $"api/v1/users/{Part(name)}", Body(change, ApiJson.Default.UserChange), ApiJson.Default.UserRow, cancellation);

    /// <summary>Creates a limited account for each home directory. Only this response contains the passwords.</summary>
    public Task<Listing<ImportedUserRow>> ImportUsersAsync(UserImport import, CancellationToken cancellation) => PostAsync(
        "api/v1/user-imports", import, ApiJson.Default.UserImport, ApiJson.Default.ListingImportedUserRow, cancellation);

    /// <summary>The account that is signed in, with its directories.</summary>
    public Task<UserRow> AccountAsync(CancellationToken cancellation) =>
        GetAsync("api/v1/account", ApiJson.Default.UserRow, cancellation);

    /// <summary>Changes the password of that account, and ends its sessions.</summary>
    public Task<UserRow> ChangePasswordAsync(PasswordChange change, CancellationToken cancellation) => PostAsync(
        "api/v1/account/password", change, ApiJson.Default.PasswordChange, ApiJson.Default.UserRow, cancellation);

    /// <summary>Removes an account.</summary>
    public Task RemoveUserAsync(string name, CancellationToken cancellation) => DeleteAsync($"api/v1/users/{Part(name)}", cancellation);

    /// <summary>All tokens, newest first.</summary>
    public Task<Listing<TokenRow>> TokensAsync(CancellationToken cancellation) => GetAsync("api/v1/tokens", ApiJson.Default.ListingTokenRow, cancellation);

    /// <summary>Creates a token. Only this response contains the token.</summary>
    public Task<TokenRow> CreateTokenAsync(NewToken token, CancellationToken cancellation) => PostAsync("api/v1/tokens", token, ApiJson.Default.NewToken, ApiJson.Default.TokenRow, cancellation);

    /// <summary>Revokes a token.</summary>
    public Task RevokeTokenAsync(string id, CancellationToken cancellation) => DeleteAsync($"api/v1/tokens/{Part(id)}", cancellation);

    /// <summary>The audit log, newest first.</summary>
    public Task<Listing<AuditRow>> AuditAsync(Page page, CancellationToken cancellation) => GetAsync(Listed("api/v1/audit", page), ApiJson.Default.ListingAuditRow, cancellation);
}
