using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Environments.Platform;

/// <summary>
/// Compares all places that name the directory of a platform's data. The backend's own mount is the measure: what users upload lies there. An environment is
/// recognized by the user's directory that it mounts.
/// </summary>
/// <param name="facts">What files and containers say.</param>
/// <param name="identity">The same text for all paths to one directory.</param>
internal sealed class DataPaths(PlatformFacts facts, Func<string, string> identity)
{
    /// <summary>Where the backend sees the data.</summary>
    public const string Inside = "/app/ai-lab-data";

    /// <summary>The variable with which the backend mounts users' directories into environments.</summary>
    public const string Variable = "HOST_DATA_PATH";

    /// <summary>The variable with which compose files place artifacts and models.</summary>
    public const string Artifacts = "DATA_PATH";

    private const int MaxNames = 10;
    private readonly List<DataPathRow> _rows = [];
    private readonly ComposeService? _service = facts.Compose?.ServiceOf(facts.Config.Backend);
    private string? _expected;

    /// <summary>The table.</summary>
    public DataPathTable Compare()
    {
        var mounted = facts.Backend?.Mounts.FirstOrDefault(mount => mount.Target == Inside)?.Source;
        var composed = _service?.Mounts.FirstOrDefault(mount => mount.Target == Inside);
        var composedPath = composed is { IsVolume: true } ? facts.Compose!.Volumes.GetValueOrDefault(composed.Source)?.Device : composed?.Source;
        var set = facts.Environment?.Find(Variable);
        _expected = mounted ?? composedPath ?? (set is ['/', ..] ? set : null);

        EnvironmentFile(set);
        Compose(composed, composedPath, mounted);
        Backend(mounted);
        var environments = Environments();
        Volumes(environments);
        foreach (var (place, message) in facts.Problems) _rows.Add(new DataPathRow(place, null, Severity.Warning, message));
        string?[] named = [set, facts.Environment?.Find(Artifacts), composedPath, .. environments.Select(one => one.Root)];
        return new DataPathTable { Expected = _expected, Backend = mounted ?? composedPath, Disputed = composedPath is null || IsExpected(composedPath) ? null : composedPath, Rows = _rows, Others = [.. named.OfType<string>().Where(path => path.StartsWith('/') && !IsExpected(path)).DistinctBy(identity)] };
    }

    private void EnvironmentFile(string? set)
    {
        if (facts.Environment is not { } file) return;
        var name = Path.GetFileName(facts.Config.EnvFile);
        var value = file.Values.GetValueOrDefault(Variable);
        var place = value is null ? $"{name} {Variable}" : $"{name}:{value.Line} {Variable}";
        var twice = value is { Overridden: [_, ..] earlier } ? $"; also set on line {string.Join(", ", earlier)}, which does not count" : "";
        var change = _expected is null ? $"set {Variable} to the directory of the data" : $"run 'holdfast migrate', which merges the data and sets {Variable}={_expected}";
        if (string.IsNullOrEmpty(set)) _rows.Add(new DataPathRow(place, null, Severity.Error, $"{(value is null ? "not set" : "empty")}: the backend cannot create environments{twice}", change));
        else if (!set.StartsWith('/')) _rows.Add(new DataPathRow(place, set, Severity.Error, $"not an absolute path{twice}", change));
        else if (!IsExpected(set)) _rows.Add(new DataPathRow(place, set, Severity.Error, $"the backend uses {_expected}: new environments do not see what users upload{twice}", change));
        else _rows.Add(new DataPathRow(place, set, Severity.Info, twice.Length == 0 ? null : twice[2..]));
        if (file.Find(Artifacts) is { Length: > 0 } artifacts)
        {
            var volumes = facts.Compose?.Volumes.Where(volume => volume.Value.Device?.StartsWith($"{artifacts}/", StringComparison.Ordinal) == true).Select(volume => volume.Key).ToArray() ?? [];
            _rows.Add(new DataPathRow($"{name}:{file.Values[Artifacts].Line} {Artifacts}", artifacts, Severity.Info, volumes.Length == 0 ? null : $"holds the volumes {string.Join(", ", volumes)}"));
        }
    }

    private void Compose(ComposeMount? mount, string? path, string? mounted)
    {
        if (facts.Compose is null) return;
        if (_service is null)
        {
            _rows.Add(new DataPathRow(Name(facts.Config.Compose[0]), null, Severity.Warning, $"no service runs as the container {facts.Config.Backend}", "correct 'backend' under 'platform:'"));
            return;
        }
        var place = $"{Place(mount?.Place ?? _service.Place)} service {_service.Name}";
        if (mount is null) _rows.Add(new DataPathRow(place, null, Severity.Error, $"mounts nothing at {Inside}: users' data is lost with the container", $"add the volume {_expected ?? "./ai-lab-data"}:{Inside}"));
        else if (mounted is not null && path is not null && !IsExpected(path)) _rows.Add(new DataPathRow(place, path, Severity.Error, $"the running backend uses {mounted}", $"correct the volume to {mounted}:{Inside}, or move the data and recreate the backend"));
        else _rows.Add(new DataPathRow(place, path ?? mount.Source));

        var passed = _service.Environment.GetValueOrDefault(Variable);
        if (passed is null && !_service.EnvironmentFiles.Contains(facts.Config.EnvFile ?? ""))
            _rows.Add(new DataPathRow($"{Place(_service.Place)} service {_service.Name} {Variable}", null, Severity.Error, "not passed to the backend: it cannot create environments", $"add {Variable}=${{{Variable}}} to its environment"));
        else if (passed?.Value is { Length: > 0 } value && value != facts.Environment?.Find(Variable))
        {
            var agrees = IsExpected(value);
            _rows.Add(new DataPathRow($"{Place(passed.Place)} service {_service.Name} {Variable}", value, agrees ? Severity.Info : Severity.Error,
                agrees ? null : $"the backend uses {_expected}", agrees ? null : $"write {Variable}=${{{Variable}}}, so that the environment file decides"));
        }
    }

    private void Backend(string? mounted)
    {
        if (facts.Containers is null) return;
        var place = $"container {facts.Config.Backend}";
        if (facts.Backend is null) _rows.Add(new DataPathRow(place, null, Severity.Warning, "there is no such container", "start the platform, or correct 'backend' under 'platform:'"));
        else if (mounted is null) _rows.Add(new DataPathRow(place, null, Severity.Error, $"mounts nothing at {Inside}: users' data is lost with the container", "add the volume to the compose file and recreate the backend"));
        else _rows.Add(new DataPathRow(place, mounted));
        if (facts.Passed is not { } passed || (passed.Length > 0 && IsExpected(passed))) return;
        // It keeps what it was created with, whatever the files say since.
        _rows.Add(new DataPathRow($"{place} {Variable}", passed.Length > 0 ? passed : null, Severity.Error, passed.Length > 0 ? "used for new environments" : "empty: it cannot create environments", "correct the files above, then recreate the backend"));
    }

    private IReadOnlyList<UserMount> Environments()
    {
        var set = facts.Environment?.Find(Variable);
        var environments = UserMount.Find(facts.Containers ?? [], facts.Config.Backend, root => root == set || (_expected is not null && IsExpected(root)));
        foreach (var same in environments.GroupBy(one => identity(one.Root)))
        {
            var names = same.Select(one => one.Container.Name).Order(StringComparer.Ordinal).ToArray();
            var place = $"{(names.Length == 1 ? "environment" : "environments")} {Names(names)}";
            var root = same.First().Root;
            _rows.Add(IsExpected(root) ? new DataPathRow(place, root) : new DataPathRow(place, root, Severity.Error, $"the backend uses {_expected}",
                $"run 'holdfast migrate', then delete and create {(names.Length == 1 ? "it" : "them")} again in the platform"));
        }
        return environments;
    }

    private void Volumes(IReadOnlyList<UserMount> environments)
    {
        var project = facts.Compose?.Name ?? facts.Backend?.Labels.GetValueOrDefault("com.docker.compose.project");
        var own = (facts.Containers ?? []).Where(container => environments.Any(one => one.Container == container) || container.Name == facts.Config.Backend
            || (project is not null && container.Labels.GetValueOrDefault("com.docker.compose.project") == project));
        var uses = own.SelectMany(container => container.Mounts.Where(mount => mount.Volume is not null).Select(mount => (Volume: mount.Volume!, mount.Source, Container: container.Name))).ToArray();
        foreach (var purpose in uses.GroupBy(use => Purpose(use.Volume)))
        {
            var volumes = purpose.GroupBy(use => use.Volume).OrderBy(volume => volume.Key == $"{project}_{purpose.Key}" ? 0 : 1).ThenBy(volume => volume.Key, StringComparer.Ordinal).ToArray();
            if (volumes.Length < 2 || volumes.Select(volume => identity(Directory(volume.Key, volume.First().Source))).Distinct().Count() < 2) continue;
            var (first, users) = (volumes[0], Names([.. volumes[0].Select(use => use.Container).Distinct()]));
            _rows.Add(new DataPathRow($"volume {first.Key}", Directory(first.Key, first.First().Source), Severity.Info, $"used by {users}"));
            foreach (var other in volumes.Skip(1))
            {
                var defined = facts.Compose?.Volumes.GetValueOrDefault(purpose.Key)?.Place;
                _rows.Add(new DataPathRow($"volume {other.Key}", Directory(other.Key, other.First().Source), Severity.Warning,
                    $"used by {Names([.. other.Select(use => use.Container).Distinct()])} for the same purpose as {first.Key}: neither sees the other's files",
                    $"copy the content of {first.Key} to it, then add 'name: {other.Key}' to the volume '{purpose.Key}'{(defined is null ? " of the compose file" : $" at {Place(defined)}")}"));
            }
        }
    }

    // The runtime's names are those of the compose file behind the name of a project.
    private string Purpose(string volume) =>
        facts.Compose?.Volumes.Keys.FirstOrDefault(key => volume == key || volume.EndsWith($"_{key}", StringComparison.Ordinal)) ?? volume[(volume.IndexOf('_', StringComparison.Ordinal) + 1)..];

    private string Directory(string volume, string mounted) => facts.Volumes.FirstOrDefault(one => one.Name == volume)?.Device ?? mounted;

    private bool IsExpected(string path) => _expected is null || identity(path) == identity(_expected);

    private static string Names(string[] names) => names.Length <= MaxNames ? string.Join(", ", names) : $"{string.Join(", ", names.Take(MaxNames))} and {HumanFormat.Of(names.Length - MaxNames, "other")}";

    private static string Name(string path) => Path.GetFileName(path);

    private static string Place(Origin place) => $"{Name(place.Name)}:{place.Line}";
}
