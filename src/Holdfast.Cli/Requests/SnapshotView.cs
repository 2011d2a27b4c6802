using System.Globalization;
using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows snapshots as a table, and differences between two as they come.</summary>
internal sealed class SnapshotView(Screen screen) : IView
{
    private readonly Grid _grid = new("snapshot", "time", "job", "store", "files", "size", "changes", "state", "run");

    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type == RowTypes.Snapshot && data.Deserialize(RowJson.Default.SnapshotRow) is { } snapshot)
            Add(snapshot);
        else if (type == RowTypes.Difference && data.Deserialize(RowJson.Default.DifferenceRow) is { } difference)
            Show(difference);
    }

    /// <inheritdoc/>
    public void End()
    {
        if (!_grid.IsEmpty)
            _grid.Show(screen);
    }

    private void Add(SnapshotRow snapshot)
    {
        (long Count, string Word)[] changes =
        [
            (snapshot.Added, "added"),
            (snapshot.Changed, "changed"),
            (snapshot.Removed, "removed"),
        ];
        var text = string.Join(
            ", ",
            changes.Where(one => one.Count > 0).Select(one => $"{HumanFormat.Count(one.Count)} {one.Word}")
        );
        var state = snapshot.Pinned ? $"{snapshot.State}, pinned" : snapshot.State;
        var run = snapshot.ResticId is { } id ? $"{snapshot.Run} (restic {id})" : snapshot.Run;
        _grid.Add(
            snapshot.Number.ToString(CultureInfo.InvariantCulture),
            snapshot.Time.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture),
            // The name of restic's snapshots has all their paths.
            snapshot.Job.Split(",/")
                is [var first, _, _, ..] paths
                ? $"{first} and {paths.Length - 1} more"
                : snapshot.Job,
            snapshot.Disk is null ? snapshot.Store : $"{snapshot.Store} (disk {snapshot.Disk})",
            HumanFormat.Count(snapshot.Files),
            HumanFormat.Bytes(snapshot.Bytes),
            text.Length > 0 ? text : "-",
            snapshot.State is "exact" or "watched" or "unknown" ? state : new Cell(state, Tone.Warning),
            new Cell(snapshot.Tags is { } tags ? $"{run}  tags: {string.Join(", ", tags)}" : run, Tone.Faint)
        );
    }

    private void Show(DifferenceRow difference)
    {
        var path = PathFormat.Of(difference.Path, difference.PathB64) + (difference.Kind == "directory" ? "/" : "");
        var name = difference.From is null
            ? path
            : $"{PathFormat.Of(difference.From, difference.FromB64)}{(difference.Kind == "directory" ? "/" : "")} → {path}";
        var size = difference.Bytes is { } bytes ? $"  {HumanFormat.Bytes(bytes)}" : "";
        var parts = difference.Parts is { } words ? $"  {string.Join(", ", words)}" : "";
        screen.Line($"{difference.Change, -8} {Printable.Text(name)}{screen.Paint(size + parts, Tone.Faint)}");
    }
}
