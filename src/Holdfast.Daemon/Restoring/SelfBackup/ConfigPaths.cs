using System.Text.RegularExpressions;
using Holdfast.Adapters.Secrets;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Restoring.SelfBackup;

/// <summary>A path that a configuration file contains.</summary>
/// <param name="Field">The field, such as <c>stores.lab.path</c>.</param>
/// <param name="Before">What it meant where the file was, absolute.</param>
/// <param name="Now">What it means where the file will be. Another path if it is relative.</param>
internal sealed record ConfigPath(string Field, string Before, string Now);

/// <summary>Finds the paths in a configuration file that is restored to another place.</summary>
internal static class ConfigPaths
{
    /// <summary>Reads the paths. Invalid values are left out; loading the file reports them.</summary>
    /// <param name="text">The text of the file.</param>
    /// <param name="before">Where the file was.</param>
    /// <param name="now">Where it will be.</param>
    public static IReadOnlyList<ConfigPath> Read(string text, string before, string now) =>
        [.. Read(text, before).Zip(Read(text, now), (one, other) => new ConfigPath(one.Field, one.Path, other.Path))];

    /// <summary>Makes a configuration name the secrets of its state directory in the new place of that.</summary>
    /// <param name="file">The configuration, as it was unpacked.</param>
    /// <param name="manifest">Its archive.</param>
    /// <param name="state">The new state directory.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task MoveSecretsAsync(string file, Manifest manifest, string state, CancellationToken cancellation)
    {
        var before = TextDecoder.Decode(await File.ReadAllBytesAsync(file, cancellation)).Text;
        var after = manifest.Files.Where(own => own.IsState).Aggregate(before, (text, own) => Regex.Replace(
            text,
            $@"([""']?)file:{Regex.Escape(Path.Combine(manifest.StateDirectory, own.Path))}\1(?=[\s,\]}}]|$)",
            _ => YamlText.Quoted($"file:{Path.Combine(state, own.Path)}")));
        if (after != before) await File.WriteAllTextAsync(file, after, cancellation);
    }

    private static IEnumerable<(string Field, string Path)> Read(string text, string file)
    {
        var (settings, errors) = (new SettingsMap(), new List<ConfigError>());
        if (YamlReader.Read(text, file, errors) is not { } root) yield break;
        new SectionReader(file, new ParseContext(Path.GetDirectoryName(file) ?? "/"), settings, errors).Read(ConfigFields.Top, "", root, "a mapping with stores and jobs");
        foreach (var (path, field, _, _) in settings.Fields(Origin.Default))
        {
            if (settings.Find(path)?.Value is not { } value) continue;
            var isPath = field.Shape is PathShape or ListShape { Item: PathShape };
            foreach (var one in value is SettingItem[] items ? items.Select(item => item.Value) : [value])
            {
                if (one is Secret { Place: SecretPlace.File } secret) yield return (path, secret.Value);
                else if (isPath && one is string name) yield return (path, name);
            }
        }
    }
}
