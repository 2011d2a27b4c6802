using System.Text;
using System.Text.Json;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>The keys and accounts of a <c>.env</c>. Each gets a file of its own, and each name is reported; values are not.</summary>
/// <param name="text">Its text; empty if there is none.</param>
/// <param name="directory">The directory for secrets.</param>
/// <param name="lines">Receives what became of each name.</param>
internal sealed class BackupEnvironment(string text, string directory, List<ImportedLine> lines)
{
    private const string OldRedirect = "http://localhost:8080/oauth2callback";
    private readonly EnvironmentFile _file = new(text);
    private readonly HashSet<string> _reported = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Secrets that get a file.</summary>
    public List<ImportedSecret> Secrets { get; } = [];

    /// <summary>Where Google sends browsers after signing in.</summary>
    public string Redirect => Find("OAUTH_REDIRECT_URI") ?? OldRedirect;

    /// <summary>A value under the first of several names that has one; null if there is none, or only the text of a template.</summary>
    public string? Find(params string[] names)
    {
        foreach (var name in names)
            if (_file.Values.TryGetValue(name, out var found) && !found.IsPlaceholder) return found.Value;
        return null;
    }

    /// <summary>The file of a secret.</summary>
    public string PathOf(string name) => Path.Combine(directory, name);

    /// <summary>Keeps a secret in a file, and returns the file.</summary>
    public string Keep(string name, string secret)
    {
        Secrets.Add(new ImportedSecret(PathOf(name), secret));
        return PathOf(name);
    }

    /// <summary>Writes the file of the Google client; null if there is none.</summary>
    public string? Google()
    {
        string? client = null;
        if (Find("GOOGLE_CLIENT_ID") is { } id && Find("GOOGLE_CLIENT_SECRET") is { } secret)
        {
            client = Keep("client.json", ClientFile(id, secret));
            Report("store 'drive', as a client of type Web application", "GOOGLE_CLIENT_ID", "GOOGLE_CLIENT_SECRET");
            Report($"the address to which Google sends browsers: {Redirect}", "OAUTH_REDIRECT_URI");
        }
        lines.Add(new ImportedLine(0, "", client is null
            ? "no Google client in .env: download a client.json (see docs/stores/google-drive.md), then run 'holdfast login google drive'"
            : "Google client imported; sign in again with 'holdfast login google drive'", true));
        return client;
    }

    /// <summary>Reports what became of names.</summary>
    public void Report(string became, params string[] names)
    {
        foreach (var name in names)
            if (_file.Values.TryGetValue(name, out var found) && _reported.Add(name)) lines.Add(new ImportedLine(0, "", $".env:{found.Line}: {name}: {(found.IsPlaceholder ? "ignored: still the text of the template" : became)}"));
    }

    /// <summary>Reports the names that nothing was made of.</summary>
    public void ReportUnused()
    {
        if (Find("ADMIN_USERNAME") is { } admin)
        {
            lines.Add(new ImportedLine(0, "", $".env:{_file.Values["ADMIN_USERNAME"].Line}: ADMIN_USERNAME: accounts are not imported; create this one with 'holdfast user add {Shorten.Text(admin)} --role admin'", true));
            _reported.Add("ADMIN_USERNAME");
            Report("asked for by 'holdfast user add'", "ADMIN_PASSWORD");
        }
        foreach (var (name, value) in _file.Values.OrderBy(one => one.Value.Line))
        {
            if (_reported.Contains(name)) continue;
            var reason = name.ToUpperInvariant() switch
            {
                "GOOGLE_REFRESH_TOKEN" => "the sign-in is stored after 'holdfast login google drive'",
                "DATABASE_URL" => "Holdfast has its own state directory",
                "API_SECRET_KEY" or "FLASK_ENV" or "FLASK_SECRET_KEY" => "Holdfast creates the keys of its sessions itself",
                _ => "no imported setting uses it",
            };
            lines.Add(new ImportedLine(0, "", $".env:{value.Line}: {Shorten.Text(name)} is not needed: {reason}"));
        }
        foreach (var line in _file.Ignored) lines.Add(new ImportedLine(0, "", $".env:{line}: ignored: not a line of the form NAME=VALUE", true));
    }

    // As the Google Cloud console writes it for a client of type Web application.
    private string ClientFile(string id, string secret)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteStartObject("web");
            json.WriteString("client_id", id);
            json.WriteString("client_secret", secret);
            json.WriteString("auth_uri", "https://accounts.google.com/o/oauth2/auth");
            json.WriteString("token_uri", "https://oauth2.googleapis.com/token");
            json.WriteStartArray("redirect_uris");
            json.WriteStringValue(Redirect);
            json.WriteEndArray();
            json.WriteEndObject();
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(buffer.ToArray());
    }
}
