using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Daemon.Api.Accounts;

/// <summary>The settings of a limited account; null for those that stay as they are.</summary>
/// <param name="Directories">Its directories.</param>
/// <param name="Quota">Its quota in bytes; 0 for none.</param>
/// <param name="Email">The mail address of its user; empty for none.</param>
internal readonly record struct AccountLimits(IReadOnlyList<AllowedDirectory>? Directories, long? Quota, string? Email);

/// <summary>Makes, changes and removes accounts and tokens, for the command line and the API alike.</summary>
internal sealed class AccountStore(IAccountsDb accounts, Passwords passwords, TimeProvider time) : IDisposable
{
    /// <summary>Hashes passwords.</summary>
    public Passwords Passwords => passwords;

    /// <summary>Told when somebody may no longer do what they could.</summary>
    public event Action? Changed;

    /// <summary>Makes an account.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="role">The word of its role.</param>
    /// <param name="password">Its password.</param>
    /// <param name="limits">Its directories and quota.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="onlyFirst">Only if there is no other.</param>
    /// <exception cref="JobException">Name, role or password will not do, or there is one of that name.</exception>
    public async Task<UserRow> AddAsync(string name, string role, string password, AccountLimits limits, CancellationToken cancellation, bool onlyFirst = false)
    {
        if ((UserNames.Problem(name) ?? Accounts.Passwords.Problem(password)) is { } problem) throw new JobException(problem);
        var now = time.GetUtcNow();
        var user = new UserRecord(name, Roles.Word(RoleOf(role)), await passwords.HashAsync(password, cancellation), now, now);
        user = WithLimits(user, limits);
        var added = onlyFirst ? await accounts.AddFirstUserAsync(user, cancellation) : await accounts.AddUserAsync(user, cancellation);
        return added ? Of(user) : throw new JobException(onlyFirst ? "an account already exists" : $"account '{name}' already exists");
    }

    /// <summary>Changes the role, the password or the limits, and ends what signed in to the account.</summary>
    /// <exception cref="JobException">There is none of that name, or role or password will not do, or no admin would be left.</exception>
    public async Task<UserRow> ChangeAsync(string name, string? role, string? password, AccountLimits limits, CancellationToken cancellation)
    {
        var user = await FindAsync(name, cancellation);
        if (password is not null && Accounts.Passwords.Problem(password) is { } problem) throw new JobException(problem);
        if (role is not null && RoleOf(role) != Role.Admin) await KeepAnAdminAsync(user, cancellation);
        var hash = password is null ? null : await passwords.HashAsync(password, cancellation);
        // A user who changes the password must not undo what an admin has changed meanwhile.
        user = await accounts.UpdateUserAsync(
            name,
            now => WithLimits(
                now with
                {
                    Role = role is null ? now.Role : Roles.Word(RoleOf(role)),
                    Password = hash ?? now.Password,
                    Changed = time.GetUtcNow(),
                },
                limits),
            cancellation) ?? throw new JobException($"account '{name}' not found");
        Changed?.Invoke();
        return Of(user);
    }

    /// <summary>Removes an account.</summary>
    /// <exception cref="JobException">There is none of that name, or no admin would be left.</exception>
    public async Task RemoveAsync(string name, CancellationToken cancellation)
    {
        await KeepAnAdminAsync(await FindAsync(name, cancellation), cancellation);
        await accounts.RemoveUserAsync(name, cancellation);
        Changed?.Invoke();
    }

    /// <summary>All tokens, the newest first.</summary>
    public async Task<IReadOnlyList<TokenRow>> TokensAsync(CancellationToken cancellation) => [.. (await accounts.TokensAsync(cancellation)).Select(Of)];

    /// <summary>Makes a token.</summary>
    /// <returns>What is known of it, and the token itself, which is told only now.</returns>
    /// <exception cref="JobException">Name or role will not do, or it would be worth nothing.</exception>
    public async Task<(TokenRow Row, string Secret)> CreateTokenAsync(string name, string role, DateTimeOffset? expires, string creator, CancellationToken cancellation)
    {
        if (UserNames.Problem(name) is { } problem) throw new JobException(problem);
        if (RoleOf(role) == Role.Limited) throw new JobException("the role of a token must be viewer, operator or admin");
        var now = time.GetUtcNow();
        if (expires <= now) throw new JobException("the expiry date is in the past");
        var secret = Secrets.TokenPrefix + Secrets.New();
        var token = new TokenRecord(Secrets.NewId(), name, Roles.Word(RoleOf(role)), Secrets.Digest(secret), now, creator, expires?.ToUniversalTime(), null);
        await accounts.AddTokenAsync(token, cancellation);
        return (Of(token), secret);
    }

    /// <summary>Revokes a token, by its id or by a name that only one has.</summary>
    /// <exception cref="JobException">There is none, or several have the name.</exception>
    public async Task RevokeTokenAsync(string idOrName, CancellationToken cancellation)
    {
        var named = (await accounts.TokensAsync(cancellation)).Where(token => token.Id == idOrName || token.Name == idOrName).ToArray();
        if (named.Length > 1) throw new JobException($"{named.Length} tokens are named '{idOrName}'; revoke it by id");
        if (named.Length == 0) throw new JobException($"token '{idOrName}' not found");
        await accounts.RemoveTokenAsync(named[0].Id, cancellation);
        Changed?.Invoke();
    }

    private async Task<UserRecord> FindAsync(string name, CancellationToken cancellation) =>
        await accounts.FindUserAsync(name, cancellation) ?? throw new JobException($"account '{name}' not found");

    private async Task KeepAnAdminAsync(UserRecord leaving, CancellationToken cancellation)
    {
        var admin = Roles.Word(Role.Admin);
        if (leaving.Role == admin && !(await accounts.UsersAsync(cancellation)).Any(user => user.Role == admin && user.Name != leaving.Name))
            throw new JobException($"'{leaving.Name}' is the last admin; create another admin first");
    }

    private static Role RoleOf(string word) => Roles.Parse(word) ?? throw new JobException("role must be limited, viewer, operator or admin");

    private static UserRecord WithLimits(UserRecord user, AccountLimits limits)
    {
        if (RoleOf(user.Role) != Role.Limited)
        {
            return limits == default ? user with { Directories = [], Quota = null, Email = null }
                : throw new JobException("directories, a quota and a mail address require the role limited");
        }
        if (limits.Quota < 0) throw new JobException("the quota must not be negative");
        if (limits.Email is { Length: > 0 } address && !IsAddress(address))
            throw new JobException("the mail address must look like ada@example.org");
        user = user with
        {
            Directories = limits.Directories ?? user.Directories,
            Quota = limits.Quota == 0 ? null : limits.Quota ?? user.Quota,
            Email = limits.Email is "" ? null : limits.Email ?? user.Email,
            Notified = (limits.Quota ?? user.Quota) == user.Quota ? user.Notified : null,
        };
        return user.Directories.Count > 0 ? user : throw new JobException("a limited account requires a directory");
    }

    /// <summary>Whether a text is one plain mail address.</summary>
    public static bool IsAddress(string text) =>
        text.Split('@') is [[not '-', ..], [_, ..]]
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || "@.-_+'".Contains(letter, StringComparison.Ordinal));

    /// <summary>An account as clients see it.</summary>
    public static UserRow Of(UserRecord user) => new()
    {
        Name = user.Name,
        Role = user.Role,
        Created = user.Created,
        Changed = user.Changed,
        Quota = user.Quota,
        Email = user.Email,
        Directories = user.Directories.Count == 0 ? null :
        [
            .. user.Directories.Select(one => new AccountDirectory
            {
                Store = one.Store,
                Path = one.Path.IsRoot ? "" : one.Path.Utf8 ?? one.Path.ToString(),
                Owner = $"{(uint)one.Uid}:{(uint)one.Gid}",
            }),
        ],
    };

    private static TokenRow Of(TokenRecord token) =>
        new() { Id = token.Id, Name = token.Name, Role = token.Role, Created = token.Created, Creator = token.Creator, Expires = token.Expires, Used = token.Used };

    /// <inheritdoc/>
    public void Dispose() => passwords.Dispose();
}
