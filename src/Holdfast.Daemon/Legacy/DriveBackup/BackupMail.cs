using System.Globalization;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>The mail settings of an old <c>config.yaml</c>.</summary>
internal sealed class BackupMail
{
    private const string At = "notifications.email.";
    private bool _isEnabled;

    public string? Host { get; private set; }

    public int Port { get; private set; } = 587;

    public string? From { get; private set; }

    public List<string> To { get; } = [];

    public bool SendsErrors { get; private set; }

    public bool SendsDailySummary { get; private set; }

    /// <summary>Whether mail is sent.</summary>
    public bool IsUsed => _isEnabled && Host is not null && To.Count > 0 && (SendsErrors || SendsDailySummary);

    /// <summary>Takes a setting; false if it is none of these.</summary>
    public bool Take(string path, string text)
    {
        if (!path.StartsWith(At, StringComparison.Ordinal)) return false;
        switch (path[At.Length..])
        {
            case "enabled": _isEnabled = BackupSettings.IsYes(text); return true;
            case "smtp_server" or "host": Host = text.Length > 0 ? text : null; return true;
            case "smtp_port" or "port" when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port): Port = port; return true;
            case "from": From = text.Length > 0 ? text : null; return true;
            case "to": To.AddRange(text.Split([',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)); return true;
            case "on_error": SendsErrors = BackupSettings.IsYes(text); return true;
            case "daily_summary": SendsDailySummary = BackupSettings.IsYes(text); return true;
            default: return false;
        }
    }

    /// <summary>What became of them; null if there were none.</summary>
    public (string Became, bool NeedsALook)? Import() =>
        IsUsed ? ($"channel 'email' with {string.Join(" and ", new[] { SendsErrors ? "a message for each error" : null, SendsDailySummary ? "a daily summary" : null }.OfType<string>())}; set 'user' and 'password' if the mail server requires them, and test it with 'holdfast notify test'", true)
        : !_isEnabled ? (Host is null && To.Count == 0 ? null : ("disabled, not imported", false))
        : (Host is null || To.Count == 0 ? "not imported: smtp_server or to is missing" : "not imported: neither on_error nor daily_summary is on", true);
}
