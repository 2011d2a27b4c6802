using System.Globalization;
using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows what takes the space in directories.</summary>
internal sealed class UsageView(Screen screen) : IView
{
    private bool _hasShown;

    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type != RowTypes.Usage || data.Deserialize(RowJson.Default.UsageRow) is not { Total: var total } usage)
            return;
        if (_hasShown)
            screen.Line("");
        _hasShown = true;
        var place = total.Path.Length == 0 ? usage.Store : $"{usage.Store}:{PathFormat.Of(total.Path, total.PathB64)}";
        var details = usage.Since is { } since
            ? $", {Change(total.Growth)} since {Day(since)}; versions in backups: {Size(total.VersionBytes)}"
            : "";
        screen.Line(Printable.Text($"{place}: {Size(total.Bytes)} in {HumanFormat.Of(total.Files, "file")}{details}"));
        if (usage.Disk is { } disk)
            screen.Line($"Disk: {Size(disk.FreeBytes)} of {Size(disk.TotalBytes)} free; {Forecast(disk)}");

        string[] more = usage.Since is null ? [] : ["Growth", "Versions"];
        var grid = new Grid(["Name", "Size", "Files", .. more, "Modified"]);
        foreach (var entry in usage.Entries)
        {
            var path = PathFormat.Of(entry.Path, entry.PathB64);
            var name = path[(path.LastIndexOf('/') + 1)..] + (entry.Kind == "directory" ? "/" : "");
            Cell[] history = usage.Since is null ? [] : [Change(entry.Growth), Size(entry.VersionBytes)];
            var modified = entry.Modified is { } time ? Day(time) : "";
            var use = entry.Unused ? new Cell($"{modified} (unused)", Tone.Warning) : new Cell(modified);
            grid.Add([name, Size(entry.Bytes), HumanFormat.Count(entry.Files), .. history, use]);
        }
        grid.Show(screen);
        if (usage.HasMore)
            screen.Line(screen.Paint("There are more entries; --limit shows them.", Tone.Faint));
    }

    /// <inheritdoc/>
    public void End()
    {
        // Every row was shown as it came.
    }

    private static string Forecast(DiskForecast disk) =>
        disk switch
        {
            { Full: { } full } => $"full around {Day(full)} at {Change(disk.BytesPerDay)} a day",
            { BytesPerDay: null } => "a forecast needs runs of more than a day",
            _ => $"not full within ten years at {Change(disk.BytesPerDay)} a day",
        };

    private static string Size(long? bytes) => HumanFormat.Bytes(bytes ?? 0);

    private static string Change(long? bytes) => bytes < 0 ? $"-{Size(-bytes)}" : $"+{Size(bytes)}";

    private static string Day(DateTimeOffset time) =>
        time.ToLocalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
