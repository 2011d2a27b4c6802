using System.Globalization;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>What the old <c>config.yaml</c> and <c>.env</c> say. Every value is reported: what it became, or why nothing became of it.</summary>
internal sealed class BackupSettings
{
    private const string NoSchedule = "no schedule, and changes start no run: use 'holdfast run', or set 'every' and remove 'watch: off'";
    private readonly BackupEnvironment _environment;
    private readonly BackupBuckets _buckets;
    private string _localPath = "";
    private string _host = "127.0.0.1";
    private string? _port;
    private int _listenLine;
    private bool _startsByItself = true;
    private bool _isDriveEnabled = true;

    public BackupSettings(BackupRequest request)
    {
        _environment = new BackupEnvironment(request.Environment ?? "", request.Secrets, Lines);
        _buckets = new BackupBuckets(_environment, Lines);
    }

    public List<ImportedLine> Lines { get; } = [];

    public IReadOnlyList<ImportedSecret> Secrets => _environment.Secrets;

    public IReadOnlyList<ImportedBucket> Destinations => _buckets.All;

    public List<string> Excluded { get; } = [];

    public TimeSpan Every { get; private set; } = TimeSpan.FromMinutes(5);

    public int? Batch { get; private set; }

    public int? Retries { get; private set; }

    public TimeSpan? Backoff { get; private set; }

    public long? MaxSize { get; private set; }

    public TimeSpan? LookBack { get; private set; }

    public string? Temporary { get; private set; }

    public string? LogFile { get; private set; }

    public string? Client { get; private set; }

    /// <summary>Whether the jobs have a schedule.</summary>
    public bool StartsByItself => _startsByItself && _isDriveEnabled;

    /// <summary>Where the API is served; null for the default.</summary>
    public ListenAddress? Listen { get; private set; }

    /// <summary>The public name of the server, without which requests to it are refused; null for none.</summary>
    public string? PublicName { get; private set; }

    public BackupMail Mail { get; } = new();

    /// <summary>Reads everything.</summary>
    public void Read(YamlPiece root)
    {
        foreach (var (path, piece) in Leaves(root, "")) Take(path, piece, (piece as YamlScalar)?.Text.Trim() ?? "");
        foreach (var (key, value) in (Child(root, "destinations") as YamlMapping)?.Pairs ?? [])
            if (key is YamlScalar { Text: var name }) _buckets.Read(name, value);
        if (Mail.Import() is { } mail) Lines.Add(new ImportedLine(Child(root, "notifications")?.Line ?? 0, "notifications.email", mail.Became, mail.NeedsALook));
        Client = _environment.Google();
        Server();
        _environment.ReportUnused();
    }

    private void Take(string path, YamlPiece piece, string text)
    {
        switch (path)
        {
            case "sync.mode": Report(piece, path, text, "Drive is checked for changes at the interval"); break;
            case "sync.auto_start":
                _startsByItself = IsYes(text);
                Report(piece, path, text, _startsByItself ? "the jobs run when the daemon starts" : NoSchedule, !_startsByItself);
                break;
            case "sync.interval_seconds" when Number(text) is { } seconds and > 0:
                Every = TimeSpan.FromSeconds(seconds);
                Report(piece, path, text, $"every: {DurationShape.Text(Every)}");
                break;
            case "sync.check_recent_days" when Number(text) is { } days and > 0 and <= 3650:
                LookBack = TimeSpan.FromDays(days);
                Report(piece, path, text, $"look-back: {DurationShape.Text(LookBack.Value)}, files changed in this time are checked again at each run; the first run copies all files");
                break;
            case "sync.batch_size" when Number(text) is { } batch and > 0 and <= 10_000:
                Batch = (int)batch;
                Report(piece, path, text, $"batch: {Batch}");
                break;
            case "sync.retry_attempts" when Number(text) is { } tries and > 0 and <= 10_000:
                Retries = (int)tries;
                Report(piece, path, text, $"retries: {Retries}");
                break;
            case "sync.retry_delay_seconds" when Number(text) is { } delay and > 0:
                Backoff = TimeSpan.FromSeconds(delay);
                Report(piece, path, text, $"backoff: {DurationShape.Text(Backoff.Value)}");
                break;
            case "sync.max_file_size_gb" when Number(text, 1024) is { } megabytes and > 0:
                MaxSize = megabytes << 20;
                Report(piece, path, text, $"max-size: {BackupYaml.Size(MaxSize.Value)}");
                break;
            case "sync.temp_dir" when Path.IsPathRooted(text):
                Temporary = text;
                Report(piece, path, text, $"temp-dir: {text}; file content is streamed to the buckets and not stored there");
                break;
            case "sources.google_drive.enabled":
                // The old program ignored this, but its users believe in it.
                _isDriveEnabled = IsYes(text);
                Report(piece, path, text, _isDriveEnabled ? "store 'drive'" : NoSchedule, !_isDriveEnabled);
                break;
            case "sources.google_drive.local_path":
                _localPath = text.TrimEnd('/') + "/";
                Report(piece, path, text, "not needed: files are not stored on this machine");
                break;
            case "sources.google_drive.exclude_patterns" when text.Length > 0:
                Excluded.Add(text);
                Report(piece, path, text, "excluded");
                break;
            case "sources.google_drive.exclude_paths" when text.Length > 0: Exclude(piece, path, text); break;
            case "sources.google_photos.enabled":
                Report(piece, path, text, "not supported: Google ended access to whole photo libraries on 2025-03-31; export yours with Google Takeout (takeout.google.com)", IsYes(text));
                break;
            case "daemon.api_host" when text.Length > 0: (_host, _port, _listenLine) = (text, _port ?? "8080", piece.Line); break;
            case "daemon.api_port" when text.Length > 0: (_port, _listenLine) = (text, _listenLine > 0 ? _listenLine : piece.Line); break;
            case "daemon.log_file" when Path.IsPathRooted(text):
                LogFile = text;
                Report(piece, path, text, $"log-file: {text}");
                break;
            case "daemon.log_level": Report(piece, path, text, "not needed: the log always has the level info"); break;
            case "security.api_authentication": Report(piece, path, text, "not needed: the API always requires authentication"); break;
            default:
                var isKnownElsewhere = path.StartsWith("destinations.", StringComparison.Ordinal) || path.StartsWith("sources.google_photos.", StringComparison.Ordinal);
                if (isKnownElsewhere || Mail.Take(path, text) || text.Length == 0) break;
                Report(piece, path, text, path.StartsWith("sync.", StringComparison.Ordinal) || path == "daemon.log_file" ? "not imported: not a value that the old program accepted" : "not imported: unknown setting", true);
                break;
        }
    }

    // The records of the old program show these folders in several forms. Without a leading slash a folder is excluded wherever it lies.
    private void Exclude(YamlPiece piece, string path, string text)
    {
        var folder = text;
        foreach (var top in new[] { _localPath, "/google-drive/", "google-drive/", "/My Drive/", "My Drive/" })
            if (top.Length > 1 && folder.StartsWith(top, StringComparison.Ordinal)) folder = "/" + folder[top.Length..];
        folder = folder.TrimEnd('/').Replace("\\", "\\\\", StringComparison.Ordinal).Replace("[", "\\[", StringComparison.Ordinal);
        if (folder.Length == 0)
        {
            Report(piece, path, text, "not imported: it would exclude everything", true);
            return;
        }
        Excluded.Add(folder);
        Report(piece, path, text, folder[0] == '/' ? "excluded" : $"excluded, wherever a folder of this name is; write \"/{folder}\" to exclude only the one at the top");
    }

    private void Server()
    {
        if (_port is not null)
        {
            Listen = ListenAddress.Parse($"{_host}:{_port}");
            var isOpen = Listen is { Address: { } address } && !System.Net.IPAddress.IsLoopback(address);
            Lines.Add(new ImportedLine(_listenLine, $"daemon.api_host: {Shorten.Text($"{_host}:{_port}")}", Listen is null ? "not imported: not an address"
                : $"server.listen: {Listen}{(isOpen ? ", now with HTTPS and a self-signed certificate: from other machines use https:// addresses, in scripts with 'curl --insecure', or set 'listen' to 127.0.0.1 behind a proxy" : "")}", Listen is null || isOpen));
        }
        if (Uri.TryCreate(_environment.Redirect, UriKind.Absolute, out var redirect) && !redirect.IsLoopback) PublicName = redirect.Host;
    }

    private static IEnumerable<(string Path, YamlPiece Piece)> Leaves(YamlPiece piece, string path)
    {
        if (piece is YamlMapping mapping)
        {
            foreach (var (key, value) in mapping.Pairs)
                foreach (var leaf in Leaves(value, path.Length == 0 ? Key(key) : $"{path}.{Key(key)}")) yield return leaf;
        }
        else if (piece is YamlSequence sequence)
        {
            foreach (var item in sequence.Items) foreach (var leaf in Leaves(item, path)) yield return leaf;
        }
        else yield return (path, piece);
    }

    /// <summary>A key as the old program wrote it, whatever its case and separators.</summary>
    public static string Key(YamlPiece key) => (key as YamlScalar)?.Text.Trim().Replace('-', '_').ToLowerInvariant() ?? "";

    /// <summary>Whether a switch is on.</summary>
    public static bool IsYes(string text) => text.Trim().ToLowerInvariant() is "true" or "yes" or "on" or "1";

    private static YamlPiece? Child(YamlPiece piece, string key) =>
        piece is YamlMapping mapping ? mapping.Pairs.LastOrDefault(pair => Key(pair.Key) == key).Value : null;

    private void Report(YamlPiece piece, string path, string text, string became, bool look = false) => Lines.Add(new ImportedLine(piece.Line, text.Length == 0 ? path : $"{path}: {Shorten.Text(text)}", became, look));

    private static long? Number(string text, long factor = 1) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var value) && value < 1e9 ? (long)Math.Ceiling(value * factor) : null;
}
