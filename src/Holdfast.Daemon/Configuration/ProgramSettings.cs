using Holdfast.Adapters.Secrets;

namespace Holdfast.Daemon.Configuration;

/// <summary>
/// Finds settings by which a configuration makes Holdfast run a program: hooks, secrets that a program prints, and paths of programs and
/// of files that can name one. They can only be changed on the machine, because an account of the dashboard must not be able to run programs there.
/// </summary>
internal static class ProgramSettings
{
    private const string Hooks = "hooks";

    /// <summary>The settings of this kind that a new configuration adds or changes, as errors at their places.</summary>
    /// <param name="before">The present configuration.</param>
    /// <param name="after">The new one.</param>
    public static IReadOnlyList<ConfigError> Changes(HoldfastConfig before, HoldfastConfig after)
    {
        var known = Find(before);
        var changed = Find(after).Where(setting => !known.TryGetValue(setting.Key, out var old) || !IsSame(old.Value, setting.Value.Value)).Select(setting => Refuse(setting.Key, setting.Value.Origin, after));
        // A hook is compared as a whole: without one of its settings it may run for all jobs, or as another user.
        var hooks = after.Settings.Names(Hooks).Where(hook => !IsSame(HookOf(before, hook.Name), HookOf(after, hook.Name))).Select(hook => Refuse($"{Hooks}.{hook.Name}", hook.Origin, after));
        // So is a store whose files programs print: its host decides where its password goes.
        var dumps = after.Stores.Where(store => store.Dumps is not null)
            .Where(store => !IsSame(SectionOf(before, $"stores.{store.Name}"), SectionOf(after, $"stores.{store.Name}")))
            .Select(store => Refuse($"stores.{store.Name}", store.Place, after));
        return [.. changed, .. hooks, .. dumps];
    }

    private static Dictionary<string, Setting> Find(HoldfastConfig config) => All(config).Where(one => RunsProgram(one.Path, one.Setting)).ToDictionary(one => one.Path, one => one.Setting, StringComparer.Ordinal);

    private static IEnumerable<(string Path, Setting Setting)> All(HoldfastConfig config) =>
        config.Settings.Fields(Origin.Default).Select(field => (field.Path, Setting: config.Settings.Find(field.Path)!)).Where(one => one.Setting is not null);

    private static bool RunsProgram(string path, Setting setting) => !path.StartsWith($"{Hooks}.", StringComparison.Ordinal)
        && ((setting.Field.NamesProgram && setting.Origin.Kind != OriginKind.Default) || Values(setting.Value).Any(value => value is Secret { Place: SecretPlace.Command }));

    private static (string Path, object Value)[] HookOf(HoldfastConfig config, string name) =>
        SectionOf(config, $"{Hooks}.{name}");

    private static (string Path, object Value)[] SectionOf(HoldfastConfig config, string section) =>
        [.. All(config).Where(one => one.Path.StartsWith($"{section}.", StringComparison.Ordinal)).SelectMany(one => Values(one.Setting.Value), (one, value) => (one.Path, value))];

    private static bool IsSame(object left, object right) => Values(left).SequenceEqual(Values(right));

    private static bool IsSame((string Path, object Value)[] left, (string Path, object Value)[] right) => left.AsSpan().SequenceEqual(right);

    private static IEnumerable<object> Values(object value) => value is SettingItem[] items ? items.Select(item => item.Value) : [value];

    private static ConfigError Refuse(string path, Origin origin, HoldfastConfig config) =>
        new(origin, path, "a new or changed setting that runs a program", "the setting as it is in the file: such settings cannot be changed over the network", $"edit {config.File} on the machine, then run: holdfast config reload");
}
