using System.Globalization;
using System.Text;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>The paths that entries get in the trash of a run.</summary>
internal static class TrashPlaces
{
    /// <summary>In stores with directories, in the order they are tried: <c>RUN/PATH</c>, then <c>RUN/.again-N/PATH</c>.</summary>
    public static IEnumerable<TreePath> InTree(TreePath path, string run) =>
        Enumerable
            .Range(0, 1000)
            .Select(again =>
                TreePath
                    .From(again == 0 ? run : string.Create(CultureInfo.InvariantCulture, $"{run}/.again-{again}"))
                    .Child(path.Bytes)
            );

    /// <summary>In stores with flat names, where a directory and a file can have the same one: <c>RUN/PATH[~dir][~N]</c>, counted from 1.</summary>
    public static TreePath Flat(string run, TreePath path, bool isDirectory, int number)
    {
        var suffix =
            (isDirectory ? "~dir" : "") + (number > 1 ? string.Create(CultureInfo.InvariantCulture, $"~{number}") : "");
        return TreePath.Trusted([.. TreePath.From(run).Child(path.Bytes).Bytes, .. Encoding.UTF8.GetBytes(suffix)]);
    }
}
