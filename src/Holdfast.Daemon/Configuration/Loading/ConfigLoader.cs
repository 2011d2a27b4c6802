using Holdfast.State;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Reads a configuration: file, environment and flags, in one go, with every error told.</summary>
public static class ConfigLoader
{
    /// <summary>Reads and validates.</summary>
    /// <returns>The configuration, or every error in it. Never throws for anything a user wrote.</returns>
    public static ConfigResult Load(ConfigSources sources)
    {
        ArgumentNullException.ThrowIfNull(sources);
        var errors = new List<ConfigError>();
        var warnings = new List<ConfigError>();
        var settings = new SettingsMap();
        var file = Path.GetFullPath(sources.File, sources.WorkingDirectory);
        var top = new Origin(OriginKind.File, sources.File, 1, 1);
        if (Text(sources, file, errors) is not { } text) return new ConfigResult(null, errors, warnings);

        var inFile = new ParseContext(Path.GetDirectoryName(file) ?? "/");
        var outside = new ParseContext(sources.WorkingDirectory);
        if (YamlReader.Read(text, sources.File, errors) is { } root && root is not YamlScalar { IsNothing: true })
            new SectionReader(sources.File, inFile, settings, errors).Read(ConfigFields.Top, "", root, "a mapping with stores and jobs");
        // What cannot be read at all says nothing about what is missing.
        else if (errors.Count > 0) return new ConfigResult(null, errors, warnings);

        if (sources.MayLackStores) settings.Break("stores");
        var overrides = new Overrides(settings, errors, warnings);
        overrides.Environment(sources.Environment, outside, top);
        overrides.Flags(sources.Flags, outside, top);
        overrides.Defaults(sources.StateDirectory, outside, top);

        var filterFiles = new Dictionary<string, byte[]?>(StringComparer.Ordinal);
        byte[]? Read(string path, string field, Origin origin) => filterFiles[path] = ConfigFileReader.Read(sources.Paths, sources.IsPrivileged, path, field, origin, sources.MayLackPatterns ? warnings : errors);
        var filters = new FilterLoader(errors, warnings, Read, new PatternPaths(sources.Environment.GetValueOrDefault("HOME"), sources.Paths), new ExcludeFiles(errors, warnings, Read, sources.Environment, sources.Paths));
        var config = new ConfigBuilder(settings, file, sources.StateDirectory, filters.Load, sources.Paths).Build();
        new ReferenceValidator(settings, config, errors, warnings).Check(sources);
        new PermissionValidator(settings, config, errors, warnings).Check(sources.Accounts);
        new ServerValidator(settings, config.Server, errors).Check();
        new AlertValidator(settings, config, errors).Check(sources);
        new EnvironmentValidator(settings, config.Environments, errors, warnings).Check();
        new PlatformValidator(settings, config, errors).Check();
        new OverlapValidator(config, sources.Paths, errors, warnings).Check();
        var ordered = errors.OrderBy(error => error.Place.Kind).ThenBy(error => error.Place.Line).ThenBy(error => error.Place.Column).ToArray();
        config = config with { IsPrivileged = sources.IsPrivileged, UnreachableIncludes = filters.Unreachable, Inputs = new ConfigInputs(text, filterFiles) };
        return new ConfigResult(ordered.Length == 0 ? config : null, ordered, warnings) { Inputs = config.Inputs };
    }

    /// <summary>Whether a file looks like a configuration, and not like one that was encrypted or emptied.</summary>
    internal static bool IsIntact(string file)
    {
        try
        {
            var errors = new List<ConfigError>();
            return TextDecoder.Decode(SmallFile.ReadBytes(file)) is (var text, 0) && YamlReader.Read(text, file, errors) is YamlMapping && errors.Count == 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string? Text(ConfigSources sources, string file, List<ConfigError> errors)
    {
        if (sources.Text is not null) return sources.Text;
        if (ConfigFileReader.Read(sources.Paths, sources.IsPrivileged, file, "", new Origin(OriginKind.File, sources.File), errors) is not { } bytes) return null;
        var (text, invalid) = TextDecoder.Decode(bytes);
        if (invalid == 0) return text;
        var remedy = text.Any(letter => letter < '\t')
            ? "something has overwritten it. Move it away; then run 'holdfast recover', or start 'holdfast daemon' and choose 'I have a backup'"
            : $"convert it: iconv -f LATIN1 -t UTF-8 {file}";
        errors.Add(new ConfigError(new Origin(OriginKind.File, sources.File, invalid, 1), "", "bytes that are not UTF-8", "UTF-8 text", remedy));
        return null;
    }
}
