using System.Globalization;
using System.Text;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>The notifications that an AI lab's environment file asks for: <c>ALERT_EMAIL</c>, and the mail server of the file or of this machine.</summary>
internal sealed class LabMail
{
    private const string Program = "/usr/sbin/sendmail";
    // Port 25, as the kernel lists it.
    private const string MailPort = ":0019";
    private const string Listening = "0A";
    private static readonly string[] Listeners = ["/proc/net/tcp", "/proc/net/tcp6"];
    private static readonly string[] ReachableFromHere = ["00000000", "0100007F", new('0', 32), $"{new string('0', 24)}01000000"];

    private readonly IReadOnlyList<string> _to;
    private readonly InitMail? _server;
    private readonly bool _usesProgram;

    private LabMail(IReadOnlyList<string> to, InitMail? server, string? password, bool usesProgram = false) => (_to, _server, Password, _usesProgram) = (to, server, password, usesProgram);

    /// <summary>The password for the mail server, which belongs into a file of its own; null for none.</summary>
    public string? Password { get; }

    /// <summary>Finds recipients and server, asks for a server that is not known, and reports the result.</summary>
    /// <returns>Null when there is no valid recipient.</returns>
    public static LabMail? Find(DataSyncRequest request, LabFiles lab, Action<string, bool> report)
    {
        var to = lab.Text("ALERT_EMAIL")?.Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];
        var problem = to.Length == 0 ? "it is not set" : to.FirstOrDefault(one => !Accepts(PatternShape.Address, one)) is { } wrong ? $"'{Shorten.Text(wrong)}' is not a mail address" : null;
        if (problem is not null)
        {
            report($"ALERT_EMAIL: {problem}, so nobody is notified of failures; add 'notifications', see docs/operate/alerts.md", true);
            return null;
        }
        var names = string.Join(", ", to);
        if (Configured(request, lab, to) is { } mail)
        {
            var server = mail._server!;
            var account = server.User is null ? "; if the server requires an account, set 'user' and 'password'" : mail.Password is null ? $"; SMTP_PASSWORD is not set: set 'password' of the account '{Shorten.Text(server.User)}'" : "";
            report($"ALERT_EMAIL: warnings and errors are mailed to {names} through {server.Host}{account}. Test it with 'holdfast notify test mail'", true);
            return mail;
        }
        if (HasServer(request.Machine))
        {
            report($"ALERT_EMAIL: warnings and errors are mailed to {names} through the mail server of this machine. Test it with 'holdfast notify test mail'", true);
            return new LabMail(to, Server(to, "localhost", 25, null, null), null);
        }
        if (request.Machine.IsExecutable(Program))
        {
            report($"ALERT_EMAIL: warnings and errors are mailed to {names} with {Program}. Test it with 'holdfast notify test mail'", true);
            return new LabMail(to, null, null, usesProgram: true);
        }
        if (Asked(request, to, names) is { } answer)
        {
            report($"ALERT_EMAIL: warnings and errors are mailed to {names} through {answer._server!.Host}. Test it with 'holdfast notify test mail'", false);
            return answer;
        }
        report($"ALERT_EMAIL: nothing is mailed to {names} yet, because no mail server is known: SMTP_HOST is not set, and this machine has none. Set one under 'notifications' in the new configuration", true);
        return new LabMail(to, null, null);
    }

    /// <summary>Writes the section <c>notifications</c>; as a comment while no mail server is known.</summary>
    public void Write(StringBuilder text)
    {
        if (_server is not null)
        {
            ConfigInit.Mail(text, _server);
            return;
        }
        var to = string.Join(", ", _to.Select(YamlText.Scalar));
        if (_usesProgram) text.Append("\n# Warnings and errors go to all channels. Send a test with: holdfast notify test mail\nnotifications:\n  channels:\n    mail: { kind: sendmail, to: [").Append(to).Append("] }\n");
        else
            text.Append("\n# Nobody is notified of failures yet. Set 'host', and 'user' and 'password' if the server requires them:\n# notifications:\n#   channels:\n#     mail: { kind: email, to: [").Append(to)
                .Append("], host: smtp.example.org, user: NAME, password: \"file:/etc/holdfast/mail.secret\" }\n");
    }

    private static LabMail? Configured(DataSyncRequest request, LabFiles lab, string[] to)
    {
        var (host, port) = Split(lab.Text("SMTP_HOST"));
        var user = lab.Text("SMTP_USER");
        // The template names this server, which accepts nothing without an account.
        if (host is null || (user is null && host == "smtp.gmail.com")) return null;
        if (int.TryParse(lab.Text("SMTP_PORT"), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is > 0 and <= 65535) port ??= number;
        // As it stands: a dollar sign in a password is seldom a variable.
        var password = user is null ? null : lab.Value("SMTP_PASSWORD");
        return new LabMail(to, Server(to, host, port, user, password is null ? null : request.PasswordFile), password);
    }

    private static LabMail? Asked(DataSyncRequest request, string[] to, string names)
    {
        var (host, port) = Split(request.Ask?.Invoke($"Which mail server sends alerts to {names}? HOST or HOST:PORT, empty for none"));
        if (host is null) return null;
        var user = request.Ask?.Invoke("User name for it? (empty for none)");
        var password = user is null ? null : request.AskHidden?.Invoke("Password? (It is stored in a file of its own.)");
        if (string.IsNullOrEmpty(password)) password = null;
        return new LabMail(to, Server(to, host, port, user, password is null ? null : request.PasswordFile), password);
    }

    // Many servers accept no other sender than the account.
    private static InitMail Server(string[] to, string host, int? port, string? user, string? passwordFile) =>
        new(string.Join(',', to), user?.Contains('@', StringComparison.Ordinal) == true && Accepts(PatternShape.Address, user) ? user : null, host, port, user, passwordFile);

    private static (string? Host, int? Port) Split(string? server)
    {
        if (server?.Split(':') is [var name, var end] && int.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= 65535) return Accepts(PatternShape.Machine, name) ? (name, port) : (null, null);
        return server is not null && Accepts(PatternShape.Machine, server) ? (server, null) : (null, null);
    }

    private static bool Accepts(PatternShape shape, string text) => shape.Parse(text, new ParseContext("/")) is not null;

    private static bool HasServer(IMachineFiles machine) =>
        Listeners.SelectMany(file => machine.Read(file)?.Split('\n') ?? []).Any(line =>
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, var local, _, Listening, ..] && local.EndsWith(MailPort, StringComparison.Ordinal) && ReachableFromHere.Contains(local[..^MailPort.Length]));
}
