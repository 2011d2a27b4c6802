using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Configuration;

/// <summary>Reports errors in one section of a configuration, such as a job.</summary>
internal sealed class SectionCheck(
    string path,
    Origin place,
    SettingsMap settings,
    HoldfastConfig config,
    List<ConfigError> errors,
    List<ConfigError> warnings
)
{
    public HoldfastConfig Config => config;

    /// <summary>The store that the field <c>from</c> means. It may be written as the name of a share.</summary>
    public string? From { get; init; }

    /// <summary>Where a field is set; null if it is not.</summary>
    public Origin? PlaceOf(string field) => settings.Find(path + field)?.Origin;

    /// <summary>Whether a field has a value that cannot be read. That is an error of its own.</summary>
    public bool IsBroken(string field) => settings.IsBroken(path + field);

    /// <summary>The values of a field with one or several names.</summary>
    public IEnumerable<(string Name, Origin Place)> NamesOf(string field) =>
        settings.Find(path + field) is { Value: string name } one
            ? SourceList.StoresOf(field == "from" ? From ?? name : name).Select(each => (each, one.Origin))
            : settings.Items(path + field).Select(item => ((string)item.Value, item.Origin));

    /// <summary>Reports an error at a field, or at the section if the field is not set.</summary>
    public void Error(
        string field,
        string found,
        string expected,
        string? advice = null,
        Origin? other = null,
        Origin? at = null
    ) => errors.Add(new ConfigError(at ?? PlaceOf(field) ?? place, path + field, found, expected, advice, other));

    public void Warn(string field, string found, string expected, string advice, Origin at) =>
        warnings.Add(new ConfigError(at, path + field, found, expected, advice));

    /// <summary>Reports names in a field that a section, such as <c>stores</c>, does not have.</summary>
    public void Known(string section, string field)
    {
        var names = settings.Names(section).Select(named => named.Name).ToArray();
        var what = section.TrimEnd('s');
        var expected =
            names.Length == 0 ? $"the name of a {what}, but there is none" : $"one of {string.Join(", ", names)}";
        foreach (
            var (name, at) in NamesOf(field).Where(one => !names.Contains(one.Name) && !settings.IsBroken(section))
        )
        {
            var advice = SpellingSuggestion.Of(name, names) is { } similar
                ? $"did you mean '{similar}'?"
                : $"add it under '{section}:'";
            Error(field, $"unknown {what} '{name}'", expected, advice, at: at);
        }
    }

    /// <summary>Reports a store on a server, and why it must be local.</summary>
    public void Local(string field, string why)
    {
        foreach (
            var store in NamesOf(field)
                .Select(one => config.FindStore(one.Name))
                .Where(store => store is { IsRemote: true })
        )
            Error(field, $"'{store!.Name}', a store of kind {store.Kind}", $"a local store: {why}", other: store.Place);
    }

    /// <summary>Reports a store that another job copies to, so that what a job removes there would come back.</summary>
    public void NoCopy(JobConfig job, string field, string expected, string removed)
    {
        foreach (var (name, _) in NamesOf(field))
        foreach (var writer in config.Jobs.Where(other => other.CopiesFiles && other != job && other.To.Contains(name)))
        {
            var found = $"'{name}', which job '{writer.Name}' copies '{writer.From}' to";
            Error(
                field,
                found,
                expected,
                $"use '{field}: {writer.From}': {removed} would be copied again",
                writer.Place
            );
        }
    }

    /// <summary>Reports that a lower limit is above its upper one.</summary>
    public void Contradiction(string least, string most, string why = "no file matches both")
    {
        if (
            IsBroken(least)
            || IsBroken(most)
            || settings.Find(path + least) is not { } lower
            || settings.Find(path + most) is not { } upper
        )
            return;
        var shape = (ScalarShape)lower.Field.Shape;
        var (low, high) = (shape.Format(lower.Value), shape.Format(upper.Value));
        if (lower.Origin.Kind == OriginKind.Default)
            Error(
                most,
                $"{high}, less than {least}, which is {low} by default",
                $"at least {low}, or a lower {least}",
                why
            );
        else if (upper.Origin.Kind == OriginKind.Default)
            Error(
                least,
                $"{low}, more than {most}, which is {high} by default",
                $"at most {high}, or a higher {most}",
                why
            );
        else
            Error(least, $"{low}, more than {most}, which is {high}", $"at most {most}", why, upper.Origin);
    }
}
