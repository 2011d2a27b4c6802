namespace Holdfast.Daemon.Configuration;

/// <summary>What was read to load a configuration. It is no record, so that its secrets are never printed.</summary>
/// <param name="text">The text of the configuration file.</param>
/// <param name="filterFiles">The files with patterns that it names, by their paths; null for one that was unreadable.</param>
internal sealed class ConfigInputs(string text, IReadOnlyDictionary<string, byte[]?> filterFiles)
{
    /// <summary>The text of the configuration file.</summary>
    public string Text => text;

    /// <summary>Whether a file with patterns has another content now.</summary>
    public bool HasOtherFilters(Func<string, byte[]?> read) =>
        filterFiles.Any(file =>
            read(file.Key) is { } now
                ? file.Value is null || !now.AsSpan().SequenceEqual(file.Value)
                : file.Value is not null
        );
}
