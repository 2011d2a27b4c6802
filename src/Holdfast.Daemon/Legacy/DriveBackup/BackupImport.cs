using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;
using Holdfast.Formatting;
using Holdfast.State;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Legacy.DriveBackup;

/// <summary>What is asked of an import of a backup system's <c>config.yaml</c>.</summary>
public sealed record BackupRequest
{
    /// <summary>The old file.</summary>
    public required string File { get; init; }

    /// <summary>Its text.</summary>
    public required string Text { get; init; }

    /// <summary>Text of the <c>.env</c> beside it; null when there is none.</summary>
    public string? Environment { get; init; }

    /// <summary>Path of the <c>sync_state.db</c> beside it; null when there is none.</summary>
    public string? SyncState { get; init; }

    /// <summary>The directory into which secrets are written, absolute.</summary>
    public required string Secrets { get; init; }

    /// <summary>The account whose Drive is read; null when nobody said.</summary>
    public string? Account { get; init; }
}

/// <summary>A secret that gets a file of its own, for its owner alone.</summary>
/// <param name="Path">The file.</param>
/// <param name="Text">The secret.</param>
public sealed record ImportedSecret(string Path, string Text);

/// <summary>What came of an import.</summary>
/// <param name="Yaml">The new configuration; null when something was missing.</param>
/// <param name="Lines">What became of each line, in order.</param>
/// <param name="Secrets">Secrets the new configuration names by their files.</param>
/// <param name="Errors">What was missing.</param>
public sealed record BackupResult(string? Yaml, IReadOnlyList<ImportedLine> Lines, IReadOnlyList<ImportedSecret> Secrets, IReadOnlyList<ConfigError> Errors)
{
    /// <summary>Names of the new jobs, by the destinations of the old program.</summary>
    public IReadOnlyDictionary<string, string> Jobs { get; init; } = new Dictionary<string, string>();
}

/// <summary>Carries the <c>config.yaml</c> and <c>.env</c> of a Drive-to-S3 backup over to jobs that do the same, and reports what became of each line.</summary>
public static class BackupImport
{
    /// <summary>Name of the store with the Google Drive.</summary>
    public const string Source = "drive";

    /// <summary>Name of the job it makes, and the beginning of the names where the destinations get different files.</summary>
    private const string Job = "backup";

    /// <summary>Reads the old files, and writes the new configuration as text.</summary>
    public static BackupResult Import(BackupRequest request)
    {
        var errors = new List<ConfigError>();
        var file = new Origin(OriginKind.File, request.File);
        var root = YamlReader.Read(request.Text, request.File, errors);
        if (errors.Count == 0 && root is null or YamlScalar { IsNothing: true })
            errors.Add(new ConfigError(file, "", "an empty file", "the config.yaml of a backup", "copy it from the old program again"));
        if (errors.Count > 0) return new BackupResult(null, [], [], errors);
        var settings = new BackupSettings(request);
        settings.Read(root!);
        if (settings.Destinations.Count == 0)
            errors.Add(new ConfigError(file, "destinations", "no enabled destination with a bucket", "a mapping 'destinations'", "check that this is the config.yaml of a Drive-to-S3 backup; for the settings of borgmatic, see docs/start/coming-from.md"));
        if (errors.Count > 0) return new BackupResult(null, settings.Lines, [], errors);
        settings.Lines.Add(new ImportedLine(0, "", "stop the old program, for example with 'systemctl disable --now backup-daemon'; the service is named holdfast now, also for systemctl and journalctl", true));
        settings.Lines.Add(new ImportedLine(0, "", "the first run compares files that are already in the buckets and does not upload them again; remove 'max-overwrite: none' after it, to be asked before many files are overwritten", true));
        IReadOnlyList<ImportedJob> jobs;
        try { jobs = Jobs(settings, request.SyncState); }
        catch (StateException problem)
        {
            return new BackupResult(null, settings.Lines, [], [new ConfigError(file, "", problem.Message, "") { Message = problem.Message }]);
        }
        return new BackupResult(BackupYaml.Write(settings, jobs, request), [.. settings.Lines.OrderBy(line => line.Line == 0).ThenBy(line => line.Line)], settings.Secrets, [])
        {
            Jobs = jobs.SelectMany(job => job.Buckets, (job, bucket) => (bucket.OldName, job.Name)).DistinctBy(pair => pair.OldName).ToDictionary(pair => pair.OldName, pair => pair.Name, StringComparer.Ordinal),
        };
    }

    // Destinations that get the same files share a job, which reads the source once.
    private static IReadOnlyList<ImportedJob> Jobs(BackupSettings settings, string? syncState)
    {
        if (syncState is null)
        {
            settings.Lines.Add(new ImportedLine(0, "", "no sync_state.db next to the file, so the folders you had chosen are unknown. The job does not start by itself: copy sync_state.db there and import again, or choose folders with 'filters' and add 'every'", true));
            settings.Lines.Add(new ImportedLine(0, "", "exported Google documents are uploaded again under names such as 'Plan.docx'; 'holdfast plan' counts them"));
            return [new ImportedJob(Job, settings.Destinations, [], HasFolders: false)];
        }
        var old = OldSelection.Read(syncState);
        var folders = new FolderFilters(old, [.. settings.Destinations.Select(bucket => bucket.OldName)]);
        settings.Lines.AddRange(folders.Lines);
        Again(settings, old);
        var groups = settings.Destinations.GroupBy(bucket => string.Join('\n', folders.Of(bucket.OldName))).ToArray();
        return [.. groups.Select(group => new ImportedJob(groups.Length == 1 ? Job : $"{Job}-{string.Join('-', group.Select(bucket => bucket.Store))}", [.. group], folders.Of(group.First().OldName)))];
    }

    /// <summary>Counts what the first run uploads although it is in the buckets: it lies there under other names.</summary>
    private static void Again(BackupSettings settings, OldSelection old)
    {
        var uploads = old.Uploads.Where(file => file.Destination is not null).ToArray();
        var documents = uploads.Count(file => !FolderFilters.HasEnding(file.Path));
        if (documents > 0) settings.Lines.Add(new ImportedLine(0, "", $"{HumanFormat.Of(documents, "exported Google document")} without a file name extension will be uploaded again, under names such as 'Plan.docx'"));
        var elsewhere = uploads.Count(file => !file.IsBelowMyDrive);
        if (elsewhere > 0) settings.Lines.Add(new ImportedLine(0, "", $"{HumanFormat.Of(elsewhere, "file")} outside 'google-drive/My Drive' will be uploaded again; the old objects stay in the bucket"));
        if (uploads.Length == 0) settings.Lines.Add(new ImportedLine(0, "", "exported Google documents are uploaded again under names such as 'Plan.docx'; 'holdfast plan' counts them"));
    }
}
