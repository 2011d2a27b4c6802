using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Configuration.Compose;

/// <summary>Reads compose files as Docker Compose merges them: a later file changes what the earlier ones say. Of what they say, only volumes and variables count here.</summary>
/// <param name="find">The value of a variable; null when it is not set.</param>
internal sealed class ComposeReader(Func<string, string?> find)
{
    private readonly Dictionary<string, ComposeService> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ComposeVolume> _volumes = new(StringComparer.Ordinal);
    private readonly List<ConfigError> _errors = [];
    private string? _name;

    /// <summary>Reads files in their order.</summary>
    /// <param name="files">Absolute paths with their texts; the directory of the first is that of the project.</param>
    /// <exception cref="ConfigException">A file is not valid YAML, or not a compose file.</exception>
    public ComposeProject Read(IReadOnlyList<(string Path, string Text)> files)
    {
        var directory = Path.GetDirectoryName(files[0].Path) ?? "/";
        foreach (var (path, text) in files)
        {
            if (YamlReader.Read(text, path, _errors) is not { } root) continue;
            if (root is YamlMapping mapping) Read(mapping, path, directory);
            else if (root is not YamlScalar { IsNothing: true }) _errors.Add(new ConfigError(root.In(path), "", root.Show, "a compose file with services"));
        }
        if (_errors.Count > 0) throw new ConfigException(_errors);
        var name = _name ?? find("COMPOSE_PROJECT_NAME") ?? ProjectName(Path.GetFileName(directory));
        return new ComposeProject
        {
            Name = name,
            Services = _services,
            Volumes = _volumes.ToDictionary(volume => volume.Key, volume => volume.Value.Name.Length > 0 ? volume.Value : volume.Value with { Name = $"{name}_{volume.Key}" }),
        };
    }

    private void Read(YamlMapping root, string file, string directory)
    {
        _name = Text(root, "name") ?? _name;
        foreach (var (name, value) in Pairs(Find(root, "services")))
        {
            if (value is not YamlMapping service) continue;
            var before = _services.GetValueOrDefault(name) ?? new ComposeService(name, service.In(file));
            _services[name] = before with
            {
                Container = Text(service, "container_name") ?? before.Container,
                Image = Text(service, "image") ?? before.Image,
                Environment = Merged(before.Environment, Variables(Find(service, "environment"), file)),
                EnvironmentFiles = [.. before.EnvironmentFiles, .. Items(Find(service, "env_file")).Select(item => item is YamlMapping ? Text(item, "path") : Text(item)).OfType<string>().Select(path => Path.GetFullPath(path, directory))],
                // A later mount at the same place takes the place of the earlier one.
                Mounts = [.. before.Mounts.Concat(Items(Find(service, "volumes")).Select(item => Mount(item, file, directory)).OfType<ComposeMount>()).GroupBy(mount => mount.Target).Select(same => same.Last())],
            };
        }
        foreach (var (name, value) in Pairs(Find(root, "volumes")))
        {
            var options = Find(value, "driver_opts");
            var device = Text(options, "o") is { } rules && rules.Split(',').Any(rule => rule is "bind" or "rbind") ? Text(options, "device") : null;
            var before = _volumes.GetValueOrDefault(name);
            _volumes[name] = new ComposeVolume(Text(value, "name") ?? before?.Name ?? (Text(value, "external") == "true" ? name : ""), device ?? before?.Device, before?.Place ?? value.In(file));
        }
    }

    private ComposeMount? Mount(YamlPiece item, string file, string directory)
    {
        if (item is YamlMapping)
        {
            return Text(item, "type") is var type and ("bind" or "volume") && Text(item, "source") is { Length: > 0 } from && Text(item, "target") is { } to
                ? new ComposeMount(type == "bind" ? PathOf(from, directory) : from, to, type == "volume", item.In(file)) : null;
        }
        if (Text(item)?.Split(':') is not [{ Length: > 0 } source, { Length: > 0 } target, ..]) return null;
        var isVolume = source[0] is not ('/' or '.' or '~');
        return new ComposeMount(isVolume ? source : PathOf(source, directory), target, isVolume, item.In(file));
    }

    private Dictionary<string, ComposeVariable> Variables(YamlPiece? piece, string file)
    {
        var variables = new Dictionary<string, ComposeVariable>(StringComparer.Ordinal);
        foreach (var (name, value) in Pairs(piece)) variables[name] = new ComposeVariable(value is YamlScalar { IsNothing: true } ? find(name) : Text(value), value.In(file));
        foreach (var item in piece is YamlSequence ? Items(piece) : [])
        {
            if (Text(item) is not { } text) continue;
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            variables[equals < 0 ? text : text[..equals]] = new ComposeVariable(equals < 0 ? find(text) : text[(equals + 1)..], item.In(file));
        }
        return variables;
    }

    private string? Text(YamlPiece? piece, string key) => Text(Find(piece, key));

    private string? Text(YamlPiece? piece) => piece is YamlScalar { IsNothing: false } scalar ? VariableText.Replace(scalar.Text, find) : null;

    private static string PathOf(string text, string directory)
    {
        var path = text.StartsWith('~') ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + text[1..] : Path.GetFullPath(text, directory);
        return path.Length > 1 ? path.TrimEnd('/') : path;
    }

    private static Dictionary<string, ComposeVariable> Merged(IReadOnlyDictionary<string, ComposeVariable> before, Dictionary<string, ComposeVariable> after)
    {
        foreach (var (name, value) in before) after.TryAdd(name, value);
        return after;
    }

    private static YamlPiece? Find(YamlPiece? piece, string key) => Pairs(piece).LastOrDefault(pair => pair.Name == key).Value;

    // A key of the mapping itself comes behind those that are merged in, and so counts.
    private static IEnumerable<(string Name, YamlPiece Value)> Pairs(YamlPiece? piece) =>
        from pair in (piece as YamlMapping)?.Pairs ?? []
        let key = pair.Key is YamlMergedKey merged ? merged.Innermost : pair.Key
        where key is YamlScalar
        orderby pair.Key is not YamlMergedKey
        select (((YamlScalar)key).Text, pair.Value);

    private static IReadOnlyList<YamlPiece> Items(YamlPiece? piece) => piece is YamlSequence sequence ? sequence.Items : piece is null ? [] : [piece];

    // As Docker Compose derives it from the directory.
    private static string ProjectName(string directory) => string.Concat(directory.ToLowerInvariant().Where(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')).TrimStart('-', '_');
}
