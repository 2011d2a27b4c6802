using Holdfast.Engine.Abstractions;
using Holdfast.State.Sqlite;

namespace Holdfast.State;

/// <summary>Accounts, tokens, and what they changed.</summary>
internal sealed class AccountsDb(Gate writer, Gate reader) : IAccountsDb
{
    private const string User = "name, role, password, created, changed, quota, email, notified";
    private const string Insert = $"INSERT INTO users ({User}) SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8 WHERE NOT EXISTS ";
    private const string Token = "id, name, role, digest, created, creator, expires, used";

    public ValueTask<IReadOnlyList<UserRecord>> UsersAsync(CancellationToken cancellation) =>
        reader.ReadAsync<IReadOnlyList<UserRecord>>(
            connection => connection.Prepare($"SELECT {User} FROM users ORDER BY name").All(row => ReadUser(connection, row)),
            cancellation);

    public ValueTask<UserRecord?> FindUserAsync(string name, CancellationToken cancellation) =>
        reader.ReadAsync(connection => FindUser(connection, name), cancellation);

    public ValueTask<bool> AddUserAsync(UserRecord user, CancellationToken cancellation) =>
        writer.WriteAsync(one => Put(one, Insert + "(SELECT 1 FROM users WHERE name = ?1)", user), cancellation);

    public ValueTask<bool> AddFirstUserAsync(UserRecord user, CancellationToken cancellation) =>
        writer.WriteAsync(connection => Put(connection, Insert + "(SELECT 1 FROM users)", user), cancellation);

    public ValueTask<UserRecord?> UpdateUserAsync(
        string name, Func<UserRecord, UserRecord> change, CancellationToken cancellation) =>
        writer.WriteAsync(
            connection =>
            {
                const string Update = $"UPDATE users SET ({User}) = (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8) WHERE name = ?1";
                if (FindUser(connection, name) is not { } before) return null;
                var user = change(before);
                connection.Prepare("DELETE FROM sign_ins WHERE user = ?1").Bind(1, name).Run();
                Put(connection, Update, user);
                return user;
            },
            cancellation);

    public ValueTask NotifiedAsync(string name, DateTimeOffset time, CancellationToken cancellation) =>
        writer.ChangeAsync(
            one => one.Prepare("UPDATE users SET notified = ?2 WHERE name = ?1").Bind(1, name).Bind(2, time).Run(),
            cancellation);

    public ValueTask<bool> RemoveUserAsync(string name, CancellationToken cancellation) =>
        writer.WriteAsync(connection => connection.Prepare("DELETE FROM users WHERE name = ?1").Bind(1, name).Run() > 0, cancellation);

    public ValueTask AddSignInAsync(SignInRecord signIn, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("INSERT INTO sign_ins (digest, user, since, seen, address) VALUES (?1, ?2, ?3, ?4, ?5)")
                .Bind(1, signIn.Digest).Bind(2, signIn.User).Bind(3, signIn.Since).Bind(4, signIn.Seen).Bind(5, signIn.Address).Run(),
            cancellation);

    public ValueTask<(SignInRecord SignIn, UserRecord User)?> FindSignInAsync(byte[] digest, CancellationToken cancellation) =>
        reader.ReadAsync<(SignInRecord, UserRecord)?>(
            connection =>
            {
                var signIn = connection.Prepare("SELECT user, since, seen, address FROM sign_ins WHERE digest = ?1")
                    .Bind(1, digest)
                    .FirstOrDefault(row => new SignInRecord(digest, row.Text(0), row.Moment(1), row.Moment(2), row.Text(3)));
                return signIn is not null && FindUser(connection, signIn.User) is { } user ? (signIn, user) : null;
            },
            cancellation);

    public ValueTask SeenSignInAsync(byte[] digest, DateTimeOffset seen, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => connection.Prepare("UPDATE sign_ins SET seen = ?2 WHERE digest = ?1").Bind(1, digest).Bind(2, seen).Run(), cancellation);

    public ValueTask RemoveSignInAsync(byte[] digest, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => connection.Prepare("DELETE FROM sign_ins WHERE digest = ?1").Bind(1, digest).Run(), cancellation);

    public ValueTask<int> PruneSignInsAsync(DateTimeOffset since, DateTimeOffset seen, CancellationToken cancellation) =>
        writer.WriteAsync(connection => connection.Prepare("DELETE FROM sign_ins WHERE since < ?1 OR seen < ?2").Bind(1, since).Bind(2, seen).Run(), cancellation);

    public ValueTask<IReadOnlyList<TokenRecord>> TokensAsync(CancellationToken cancellation) =>
        reader.ListAsync(connection => connection.Prepare($"SELECT {Token} FROM tokens ORDER BY created DESC, id"), ReadToken, cancellation);

    public ValueTask AddTokenAsync(TokenRecord token, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare($"INSERT INTO tokens ({Token}) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)")
                .Bind(1, token.Id).Bind(2, token.Name).Bind(3, token.Role).Bind(4, token.Digest).Bind(5, token.Created).Bind(6, token.Creator)
                .Bind(7, token.Expires).Bind(8, token.Used).Run(),
            cancellation);

    public ValueTask<TokenRecord?> FindTokenAsync(byte[] digest, CancellationToken cancellation) =>
        reader.RunAsync(connection => connection.Prepare($"SELECT {Token} FROM tokens WHERE digest = ?1").Bind(1, digest).FirstOrDefault(ReadToken), cancellation);

    public ValueTask UsedTokenAsync(string id, DateTimeOffset used, CancellationToken cancellation) =>
        writer.ChangeAsync(connection => connection.Prepare("UPDATE tokens SET used = ?2 WHERE id = ?1").Bind(1, id).Bind(2, used).Run(), cancellation);

    public ValueTask<bool> RemoveTokenAsync(string id, CancellationToken cancellation) =>
        writer.WriteAsync(connection => connection.Prepare("DELETE FROM tokens WHERE id = ?1").Bind(1, id).Run() > 0, cancellation);

    public ValueTask NoteAsync(AuditRecord change, CancellationToken cancellation) =>
        writer.ChangeAsync(
            connection => connection.Prepare("INSERT INTO audit (time, who, address, action, target, outcome, detail) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)")
                .Bind(1, change.Time).Bind(2, change.Who).Bind(3, change.Address).Bind(4, change.Action).Bind(5, change.Target).Bind(6, change.Outcome).Bind(7, change.Detail).Run(),
            cancellation);

    public ValueTask<IReadOnlyList<AuditRecord>> AuditAsync(long? before, int limit, CancellationToken cancellation) =>
        reader.ListAsync(
            connection => connection.Prepare("SELECT number, time, who, address, action, target, outcome, detail FROM audit WHERE ?1 IS NULL OR number < ?1 ORDER BY number DESC LIMIT ?2").Bind(1, before).Bind(2, limit),
                row => new AuditRecord(row.Int64(0), row.Moment(1), row.Text(2), row.Text(3), row.Text(4), row.Text(5), row.Text(6), row.TextOrNull(7)),
            cancellation);

    public ValueTask<int> PruneAuditAsync(DateTimeOffset before, int most, CancellationToken cancellation) =>
        writer.WriteAsync(
            connection => connection.Prepare("DELETE FROM audit WHERE time < ?1 OR number <= (SELECT number FROM audit ORDER BY number DESC LIMIT 1 OFFSET ?2)")
                .Bind(1, before).Bind(2, most).Run(),
            cancellation);

    private static bool Put(Connection connection, string sql, UserRecord user)
    {
        var put = connection.Prepare(sql).Bind(1, user.Name).Bind(2, user.Role).Bind(3, user.Password);
        put.Bind(4, user.Created).Bind(5, user.Changed).Bind(6, user.Quota).Bind(7, user.Email).Bind(8, user.Notified);
        if (put.Run() == 0) return false;
        connection.Prepare("DELETE FROM user_directories WHERE user = ?1").Bind(1, user.Name).Run();
        foreach (var (store, path, uid, gid) in user.Directories)
        {
            connection.Prepare("INSERT INTO user_directories (user, store, path, uid, gid) VALUES (?1, ?2, ?3, ?4, ?5)")
                .Bind(1, user.Name).Bind(2, store).Bind(3, path.Bytes).Bind(4, uid).Bind(5, gid).Run();
        }
        return true;
    }

    private static UserRecord? FindUser(Connection connection, string name) =>
        connection.Prepare($"SELECT {User} FROM users WHERE name = ?1").Bind(1, name)
            .FirstOrDefault(row => ReadUser(connection, row));

    private static UserRecord ReadUser(Connection connection, Statement row) =>
        new(row.Text(0), row.Text(1), row.Text(2), row.Moment(3), row.Moment(4))
        {
            Quota = row.Int64OrNull(5),
            Email = row.TextOrNull(6),
            Notified = row.MomentOrNull(7),
            Directories = connection
                .Prepare("SELECT store, path, uid, gid FROM user_directories WHERE user = ?1 ORDER BY rowid")
                .Bind(1, row.Text(0))
                .All(one => new AllowedDirectory(one.Text(0), one.Path(1), one.Int32(2), one.Int32(3))),
        };

    private static TokenRecord ReadToken(Statement row) =>
        new(row.Text(0), row.Text(1), row.Text(2), row.Bytes(3).ToArray(), row.Moment(4), row.Text(5), row.MomentOrNull(6), row.MomentOrNull(7));
}
