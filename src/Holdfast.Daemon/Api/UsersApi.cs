using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Accounts;
using Holdfast.Engine.Abstractions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace Holdfast.Daemon.Api;

/// <summary>Accounts, tokens, and who changed what.</summary>
internal sealed class UsersApi(ApiContext parts)
{
    public void Map(IEndpointRouteBuilder api)
    {
        var book = parts.Services.Accounts;
        api.MapGet(
                "/users",
                async (CancellationToken cancellation) =>
                    new Listing<UserRow> { Items = await book.UsersAsync(cancellation) }
            )
            .Describe(Role.Admin, "listUsers", "All accounts by name.");
        api.MapPost(
                "/users",
                async (NewUser user, CancellationToken cancellation) =>
                    TypedResults.Created(
                        $"/api/v1/users/{user.Name}",
                        await book.AddAsync(user.Name, user.Role, user.Password, onlyFirst: false, cancellation)
                    )
            )
            .Describe(Role.Admin, "createUser", "Creates an account.");
        api.MapPatch(
                "/users/{name}",
                async (string name, UserChange change, CancellationToken cancellation) =>
                    await book.ChangeAsync(name, change.Role, change.Password, cancellation)
            )
            .Describe(
                Role.Admin,
                "updateUser",
                "Changes the role or the password of an account, and ends its sessions."
            );
        api.MapDelete(
                "/users/{name}",
                async (string name, CancellationToken cancellation) =>
                {
                    await book.RemoveAsync(name, cancellation);
                    return TypedResults.NoContent();
                }
            )
            .Describe(Role.Admin, "deleteUser", "Removes an account, and ends its sessions.");
        api.MapGet(
                "/tokens",
                async (CancellationToken cancellation) =>
                    new Listing<TokenRow> { Items = await book.TokensAsync(cancellation) }
            )
            .Describe(Role.Admin, "listTokens", "Tokens, newest first.");
        api.MapPost("/tokens", CreateTokenAsync)
            .Describe(Role.Admin, "createToken", "Creates a token. Only this response contains the token.");
        api.MapDelete(
                "/tokens/{id}",
                async (string id, CancellationToken cancellation) =>
                {
                    await book.RevokeTokenAsync(id, cancellation);
                    return TypedResults.NoContent();
                }
            )
            .Describe(Role.Admin, "revokeToken", "Revokes a token.");
        api.MapGet("/audit", AuditAsync).Describe(Role.Admin, "listAuditEntries", "Audit log, newest first.");
    }

    private async Task<Created<TokenRow>> CreateTokenAsync(
        HttpContext context,
        NewToken token,
        CancellationToken cancellation
    )
    {
        var (row, secret) = await parts.Services.Accounts.CreateTokenAsync(
            token.Name,
            token.Role,
            token.Expires,
            AuthorizationMiddleware.Of(context)!.Who,
            cancellation
        );
        AuthorizationMiddleware.SetDetail(context, $"{row.Id} {row.Name}");
        return TypedResults.Created($"/api/v1/tokens/{row.Id}", row with { Token = secret });
    }

    private async Task<Listing<AuditRow>> AuditAsync(string? after, int? limit, CancellationToken cancellation)
    {
        var most = Paging.Limit(limit);
        var changes = await parts.Services.State.Access.AuditAsync(Paging.Number(after), most + 1, cancellation);
        return Paging.Cut(changes, most, Row, change => Paging.Text(change.Number));
    }

    private static AuditRow Row(AuditRecord change) =>
        new()
        {
            Number = change.Number,
            Time = change.Time,
            Who = change.Who,
            Address = change.Address,
            Action = change.Action,
            Target = change.Target,
            Outcome = change.Outcome,
            Detail = change.Detail,
        };
}
