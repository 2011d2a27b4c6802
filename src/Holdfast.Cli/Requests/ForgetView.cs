using System.Text.Json;
using Holdfast.Cli.Rendering;
using Holdfast.Contracts.Commands;
using Holdfast.Formatting;

namespace Holdfast.Cli.Requests;

/// <summary>Shows which copies <c>cluster forget</c> removes.</summary>
internal sealed class ForgetView(Screen screen) : IView
{
    /// <summary>Identifies what was shown; null before that.</summary>
    public string? Shown { get; private set; }

    /// <inheritdoc/>
    public void Row(string type, JsonElement data)
    {
        if (type != RowTypes.ClusterForget || data.Deserialize(RowJson.Default.ClusterForgetRow) is not { } row) return;
        Shown = row.Shown;
        var grid = new Grid("share", "copy on", "files and directories", "size");
        foreach (var share in row.Shares)
        {
            foreach (var copy in share.Holders) grid.Add(share.Share, $"{copy.Node}:{copy.Store}", HumanFormat.Count(copy.Files), HumanFormat.Bytes(copy.Bytes));
            if (share.Holders.Count == 0) grid.Add(share.Share, "-", "-", "-");
        }
        grid.Show(screen);
        screen.Line();
        foreach (var share in row.Shares.Where(share => share.Holders.Count > 0))
        {
            var largest = share.Holders.MaxBy(copy => copy.Files)!;
            screen.Line(Printable.Text(share.Only
                ? $"{share.Share}: {HumanFormat.Count(largest.Files)} files and directories ({HumanFormat.Bytes(largest.Bytes)}) exist only in these copies, unless you have restored or fetched them"
                : $"{share.Share}: {row.Node} no longer shares it, and keeps the files that it still has"));
            if (share.Examples.Count > 0) screen.Line(Printable.Text($"  such as {string.Join(", ", share.Examples)}"));
        }
    }

    /// <inheritdoc/>
    public void End()
    {
        // The one row was shown as it came.
    }
}
