using System.Globalization;
using System.Text;
using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Legacy.DataSync;

/// <summary>The job that backs up everything of a lab but the data of its users: its files, volumes and databases.</summary>
internal sealed class PlatformBackup
{
    private const string Job = "backup-platform";
    private const string Store = "platform-backups";
    private static readonly string[] Taken = ["lab", "shared", "legacy", "users", "attic", "backups", Store];
    private readonly List<UnprotectedData> _sources = [];
    private readonly DataSyncRequest _request;
    private readonly LabFiles _lab;
    private readonly List<ImportedLine> _lines;

    /// <summary>Finds the sources, and tells of each.</summary>
    public PlatformBackup(DataSyncRequest request, LabFiles lab, List<ImportedLine> lines)
    {
        (_request, _lab, _lines) = (request, lab, lines);
        var here = Path.GetDirectoryName(Path.GetFullPath(request.File))!;
        if (lab.EnvironmentFile is not null || lab.Compose is not null)
            Add(DirectoryOf("platform", $"the directory {here}", here));
        if (!Has(lab.Data))
            Add(DirectoryOf("lab-data", $"the directory {lab.Data}", lab.Data));
        // A directory with another name may be anything, such as a home.
        if (Path.GetDirectoryName(request.ConfigFile) is { } own && Path.GetFileName(own) == "holdfast" && !Has(own))
            Add(DirectoryOf("holdfast", "this configuration", own));
        var running = request.Containers?.Where(one => one.State == EnvironmentState.Running).ToList();
        var containers = (running ?? []).UnionBy(ReadCompose(), container => container.Name);
        foreach (var data in new Coverage(Has, _ => false).Find(containers, request.Volumes, lab.Socket, request.Paths))
        {
            if (data.Server is null && request.Paths.Resolve(data.Paths[0]).End is not { Kind: PathStepKind.Directory })
                Warn(data, $"{data.Paths[0]} does not exist");
            else if (data.Server is { } server && running?.Exists(one => one.Name == server) == false)
                Warn(data, "it does not run");
            else
                Add(data);
        }
    }

    /// <summary>The directory of the backup; null if there is no place for it.</summary>
    public string? Destination =>
        _lab.Backups is { } place && _sources.Count > 0 ? Path.Combine(place, "platform") : null;

    // Without a place for it, everything is a comment.
    private string Indent => Destination is null ? "  # " : "  ";

    public void WriteStores(StringBuilder text)
    {
        if (_sources.Count == 0)
            return;
        foreach (var source in _sources)
            text.Append(Indent).Append(source.Line).Append('\n');
        var path = YamlText.Scalar(Destination ?? "/mnt/backup/platform");
        text.Append(CultureInfo.InvariantCulture, $"{Indent}{Store}: {{ kind: local, path: {path} }}\n");
    }

    public void WriteJob(StringBuilder text)
    {
        if (_sources.Count == 0)
            return;
        // Users have a job of their own, and the files of a database server are no backup of it.
        var excluded =
            from source in _sources
            where source.Server is null
            from inner in _sources.Where(one => one.Server is not null).SelectMany(one => one.Paths).Prepend(_lab.Users)
            where inner != source.Paths[0] && Coverage.IsIn(inner, source.Paths[0])
            select $"/{source.Name}/{Literal(Path.GetRelativePath(source.Paths[0], inner))}/*";
        string[] job =
        [
            $"{Job}:",
            "  kind: backup",
            $"  from: [{string.Join(", ", _sources.Select(source => source.Name))}]",
            $"  to: [{Store}]",
            $"  exclude: [{string.Join(", ", excluded.Append("auto_sync_status_*").Select(YamlText.Scalar))}]",
            "  mounts: include",
            "  source-snapshot: auto",
            $"  keep: {{ days: {(_lab.BackupDays ?? 30).ToString(CultureInfo.InvariantCulture)} }}",
            "  cron: \"0 2 * * *\"",
            "  watch: off",
        ];
        text.Append("\n  # Everything but the data of users.\n")
            .AppendJoin("", job.Select(line => $"{Indent}{line}\n"));
    }

    private static UnprotectedData DirectoryOf(string name, string what, string path) =>
        new(name, what, $"kind: local, path: {YamlText.Scalar(path)}") { Paths = [path] };

    private static string Literal(string path) =>
        string.Concat(path.Select(c => c is '*' or '?' or '[' or '\\' ? $"\\{c}" : $"{c}"));

    private bool Has(string path) => _sources.Exists(source => source.Server is null && IsIn(path, source.Paths[0]));

    private bool IsIn(string path, string directory) =>
        Coverage.IsIn(_request.Paths.Resolve(path).Path, _request.Paths.Resolve(directory).Path);

    private void Add(UnprotectedData data)
    {
        var own = new[] { _lab.Backups, _request.StateDirectory }.OfType<string>();
        if (
            data is { Server: null, Paths: [var path] }
            && own.FirstOrDefault(one => IsIn(one, path) || IsIn(path, one)) is { } other
        )
        {
            Warn(data, $"it overlaps {other}");
            return;
        }
        var name = data.Name;
        for (var number = 2; Taken.Contains(name) || _sources.Exists(source => source.Name == name); number++)
            name = string.Create(CultureInfo.InvariantCulture, $"{data.Name}-{number}");
        _sources.Add(data with { Name = name });
        if (Destination is null)
            Warn(data, "BACKUP_PATH is not set or does not exist. The configuration shows how to add a backup");
        else
            _lines.Add(new ImportedLine(0, "", $"job '{Job}' backs up {data.What} to {Destination} every night"));
    }

    private void Warn(UnprotectedData data, string cause) =>
        _lines.Add(new ImportedLine(0, "", $"no backup covers {data.What}: {cause}", true));

    private IEnumerable<Container> ReadCompose()
    {
        if (_lab.Compose is not { } file || _request.Machine.Read(file) is not { } text)
            return [];
        try
        {
            return Coverage.ContainersOf(new ComposeReader(_lab.Text).Read([(file, text)]));
        }
        catch (ConfigException e)
        {
            _lines.Add(new ImportedLine(0, "", $"not known which volumes have no backup: {e.Errors[0]}", true));
            return [];
        }
    }
}
