using System.Globalization;
using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows the entries of a directory as they come: there can be millions.</summary>
internal sealed class EntryView(Screen screen) : IView
{
    /// <summary>Whether entries are shown with their stores and paths, which other commands take.</summary>
    public bool ShowsPaths { get; init; }

    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type != RowTypes.Entry || data.Deserialize(RowJson.Default.EntryRow) is not { } entry) return;
        var path = PathFormat.Of(entry.Path, entry.PathB64);
        var name = ShowsPaths ? $"{entry.Origin}:{path}" : path[(path.LastIndexOf('/') + 1)..];
        var size = entry.Bytes is { } bytes ? HumanFormat.Bytes(bytes) : "";
        var versions = entry.Versions > 1 ? $"  {HumanFormat.Of(entry.Versions.Value, "version")}" : "";
        var deleted = entry.Deleted is { } at ? $"  deleted {Time(at)}" : "";
        var line = Printable.Text($"{size,10}  {(entry.Modified is { } modified ? Time(modified) : ""),-16}  {name}{(entry.Kind == "directory" ? "/" : "")}{versions}{deleted}");
        screen.Line(entry.Deleted is null ? line : screen.Paint(line, Tone.Faint));
    }

    /// <inheritdoc/>
    public void End()
    {
        // Every row was shown as it came.
    }

    private static string Time(DateTimeOffset moment) => moment.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
}
