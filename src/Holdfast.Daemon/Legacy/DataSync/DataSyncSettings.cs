using System.Globalization;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>What a <c>data-sync.conf</c> said, with the old script's defaults for what it did not say.</summary>
internal sealed class DataSyncSettings
{
    private readonly List<ImportedLine> _report;
    private int _legacyLine = -1;

    /// <summary>Reads the lines in order and reports what became of each. If a key is set twice, the last value counts, as in a shell.</summary>
    public DataSyncSettings(IReadOnlyList<DataSyncLine> lines, List<ImportedLine> report, string directory)
    {
        _report = report;
        var last = lines.Where(line => line.Key is not null).GroupBy(line => line.Key!).ToDictionary(group => group.Key, group => group.Last(), StringComparer.Ordinal);
        foreach (var line in lines)
        {
            if (line.Key is null) Report(line, "ignored: not a plain KEY=VALUE line", true);
            else if (!ReferenceEquals(last[line.Key], line)) Report(line, $"ignored: line {last[line.Key].Line} sets {line.Key} again", true);
            else Take(line, directory);
        }
    }

    /// <summary>Time between two copies.</summary>
    public TimeSpan SyncInterval { get; private set; } = TimeSpan.FromSeconds(300);

    /// <summary>Time between two passes over permissions.</summary>
    public TimeSpan PermissionInterval { get; private set; } = TimeSpan.FromSeconds(60);

    /// <summary>Whether the legacy place is kept up.</summary>
    public bool Legacy { get; private set; } = true;

    /// <summary>Whether data of users who are gone was to be cleaned up.</summary>
    public bool Cleanup { get; private set; }

    /// <summary>Where the log goes; null when the file does not say.</summary>
    public string? LogFile { get; private set; }

    /// <summary>Says why there is no job 'legacy' although the file asks for one.</summary>
    public void LeaveOutLegacy(string why)
    {
        var reason = $"no job 'legacy': {why}";
        if (_legacyLine >= 0) _report[_legacyLine] = _report[_legacyLine] with { Became = reason, NeedsALook = true };
        else _report.Add(new ImportedLine(0, "", reason, true));
    }

    private void Take(DataSyncLine line, string directory)
    {
        switch (line.Key)
        {
            case "SYNC_INTERVAL":
                if (Seconds(line, SyncInterval) is { } sync) SyncInterval = sync;
                break;
            case "PERMISSION_CHECK_INTERVAL":
                if (Seconds(line, PermissionInterval) is { } check) PermissionInterval = check;
                break;
            case "LEGACY_SYNC_ENABLED":
                if (Truth(line, true) is not { } legacy) break;
                Legacy = legacy;
                if (legacy) _legacyLine = _report.Count;
                Report(line, legacy ? "job 'legacy' (copy). It never deletes files; the old script did (rsync --delete)" : "no job 'legacy'; a comment in the configuration shows how to add one");
                break;
            case "AUTO_CLEANUP_ORPHANED":
                if (Truth(line, false) is not { } cleanup) break;
                Cleanup = cleanup;
                Report(line, cleanup ? "auto-clean: on of the job 'orphans'" : "auto-clean: off: directories of deleted users are reported and kept");
                break;
            case "LOG_FILE":
                LogFile = line.Value.Length > 0 && !line.Value.Contains('\0', StringComparison.Ordinal) ? Path.GetFullPath(line.Value, directory) : null;
                Report(line, LogFile is null ? "ignored: not a file name" : $"log-file: {LogFile}", LogFile is null);
                break;
            default:
                var near = SpellingSuggestion.Of(line.Key!.Replace('_', '-'), ["SYNC-INTERVAL", "PERMISSION-CHECK-INTERVAL", "LEGACY-SYNC-ENABLED", "AUTO-CLEANUP-ORPHANED", "LOG-FILE"]);
                Report(line, $"ignored: unknown setting {line.Key}" + (near is null ? "" : $"; did you mean {near.Replace('-', '_')}?"), true);
                break;
        }
    }

    private TimeSpan? Seconds(DataSyncLine line, TimeSpan usual)
    {
        if (int.TryParse(line.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds > 0)
        {
            var every = TimeSpan.FromSeconds(seconds);
            Report(line, $"every: {DurationShape.Text(every)} of the job '{(line.Key == "SYNC_INTERVAL" ? "legacy" : "permissions")}'");
            return every;
        }
        Report(line, $"ignored: '{line.Value}' is not a number of seconds; using the old default of {DurationShape.Text(usual)}", true);
        return null;
    }

    private bool? Truth(DataSyncLine line, bool usual)
    {
        if (line.Value.ToLowerInvariant() is "true" or "yes" or "on" or "1") return true;
        if (line.Value.ToLowerInvariant() is "false" or "no" or "off" or "0") return false;
        Report(line, $"ignored: '{line.Value}' is not true or false; using the old default of {(usual ? "true" : "false")}", true);
        return null;
    }

    private void Report(DataSyncLine line, string became, bool needsALook = false) => _report.Add(new ImportedLine(line.Line, line.Text, became, needsALook));
}
