using System.CommandLine;
using Holdfast.Cli.Requests;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Commands;

/// <summary><c>holdfast login google [STORE]</c>.</summary>
internal static class LoginCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Make(GlobalOptions globals)
    {
        var store = new Argument<string?>("store") { Description = "Store name. Optional when there is only one.", Arity = ArgumentArity.ZeroOrOne };
        var device = new Option<bool>("--device") { Description = "Show a code to enter on another device. Google then limits access to files created by Holdfast." };
        var noBrowser = new Option<bool>("--no-browser") { Description = "Do not open a browser: open the page on another machine, and paste the final address here." };
        var dryRun = GlobalOptions.DryRun();
        var google = new Command("google", "Sign in to Google Drive, or renew an expired sign-in.") { store, device, noBrowser, dryRun };
        google.SetAction((parse, cancellation) =>
        {
            var request = RequestForms.Request(CommandNames.Login, parse.GetValue(store) is { } name ? ["google", name] : ["google"]).With(parse, device, dryRun);
            return globals.SendAsync(parse, request, new SignInView(globals.Screen(parse), globals.Context, !parse.GetValue(noBrowser)), cancellation);
        });
        return new Command(CommandNames.Login, "Sign in to a cloud store.") { google };
    }
}
