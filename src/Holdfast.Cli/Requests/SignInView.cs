using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using Holdfast.Cli.Host;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;

namespace Holdfast.Cli.Requests;

/// <summary>Shows where to sign in; opens the page, or reads the final address of a browser on another machine.</summary>
/// <param name="screen">Where messages go.</param>
/// <param name="context">Input and environment.</param>
/// <param name="opensBrowser">Whether a browser is opened here.</param>
internal sealed class SignInView(Screen screen, CommandContext context, bool opensBrowser) : IView
{
    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type != RowTypes.SignIn || data.Deserialize(RowJson.Default.SignInRow) is not { } row) return;
        if (row.Code is { } code)
        {
            screen.Line($"Open   {Printable.Text(row.Address)}\nand enter the code   {Printable.Text(code)}");
            return;
        }
        screen.Line($"Open this page and allow access:\n\n  {Printable.Text(row.Address)}\n");
        if (row.Listens is not { } listens) return;
        var returns = row.Returns ?? listens;
        if (opensBrowser && context.Variable("DISPLAY") is not null)
        {
            Open(row.Address);
            return;
        }
        screen.Line($"A browser on another machine ends on a page that cannot be loaded, at an address starting with {Printable.Text(returns)}\nPaste that address here:");
        // A background thread: waiting for input must not keep the command from ending.
        new Thread(() => Paste(listens, returns)) { IsBackground = true, Name = "paste" }.Start();
    }

    /// <inheritdoc/>
    public void End()
    {
        // The result comes as a line of output.
    }

    private void Paste(string listens, string returns)
    {
        while (context.In.ReadLine() is { } line)
        {
            var address = line.Trim();
            if (address.Length == 0) continue;
            if (!address.StartsWith(returns, StringComparison.Ordinal) || !Uri.TryCreate(address, UriKind.Absolute, out var uri))
            {
                screen.Note($"The address must start with {Printable.Text(returns)}");
                continue;
            }
            try
            {
                using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
                using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(new Uri(listens), uri.Query));
                using var answer = http.Send(request);
                return;
            }
            catch (HttpRequestException e) { screen.Note($"Could not complete the sign-in: {e.Message}"); }
        }
    }

    private void Open(string address)
    {
        try { using var browser = Process.Start(new ProcessStartInfo(DaemonFacade.FindProgram("xdg-open"), [address]) { RedirectStandardError = true, RedirectStandardOutput = true }); }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException) { screen.Note("Could not open a browser: open the page yourself"); }
    }
}
