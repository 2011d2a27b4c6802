using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast token create|list|revoke</c>.</summary>
internal static class TokenCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals) => new(CommandNames.Token, "Manage API tokens.")
    {
        Create(globals),
        globals.Forward(new("list", "List tokens, without their secrets."), CommandNames.Token, "list"),
        globals.Forward(new("revoke", "Revoke a token.") { new Argument<string>("id") { Description = "Token ID, or its name if that is unique." } }, CommandNames.Token, "revoke"),
    };

    private static Command Create(GlobalOptions globals)
    {
        var name = new Argument<string>("name") { Description = "Name of the token, such as the program that uses it." };
        var role = UserCommand.Role("Permissions: viewer, operator or admin.");
        var expires = new Option<string?>("--expires") { Description = "Expiry date, such as 2027-01-31. Default: never.", HelpName = "TIME" };
        return globals.Forward(new("create", "Create a token. Shown only once.") { name, role, expires }, CommandNames.Token, "create");
    }
}
