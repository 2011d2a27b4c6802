using Holdfast.Adapters.Files;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <summary>Measures and deletes the trash of runs.</summary>
internal sealed class TrashSweeper(LocalTree tree)
{
    private readonly VersionChains _chains = new(tree);

    /// <summary>The runs with files in the trash. Creates nothing: without <c>.holdfast</c> there is no trash.</summary>
    public IReadOnlyList<TrashedRun> List(CancellationToken cancellation)
    {
        // Opening the trash would create it, also in a store that is only read.
        using var trash = tree.Own.TryOpenFolder("trash"u8);
        var chained = new Dictionary<string, (long Bytes, long Since)>(_chains.Measure(cancellation), StringComparer.Ordinal);
        var runs = new List<TrashedRun>();
        foreach (var run in trash is null ? [] : Runs())
        {
            var name = System.Text.Encoding.UTF8.GetString(run.Path.Name);
            chained.Remove(name, out var more);
            runs.Add(new TrashedRun(name, TimeOf(run.Mtime), new TreeRemover(tree.Own.TrashTree).Measure(run.Path, cancellation) + more.Bytes));
        }
        runs.AddRange(chained.Where(run => run.Key.Length > 0).Select(run => new TrashedRun(run.Key, TimeOf(run.Value.Since), run.Value.Bytes)));
        return runs;
    }

    /// <summary>Deletes the trash of a run.</summary>
    /// <returns>Whether there was any.</returns>
    public bool Empty(string run, CancellationToken cancellation)
    {
        var hadChained = _chains.DropRun(run, cancellation);
        using var directory = tree.Own.TrashTree.Open(TreePath.Root, OpenFlags.Path | OpenFlags.Directory);
        var path = TreePath.From(run);
        if (tree.Look(directory, path.Name, path) is not { IsDirectory: true }) return hadChained;
        new TreeRemover(tree.Own.TrashTree).Remove(path, cancellation);
        return true;
    }

    /// <summary>Bytes in the trash of a run.</summary>
    public long Measure(string run, CancellationToken cancellation)
    {
        using var directory = tree.Own.TrashTree.Open(TreePath.Root, OpenFlags.Path | OpenFlags.Directory);
        var path = TreePath.From(run);
        var chained = _chains.Measure(cancellation).GetValueOrDefault(run).Bytes;
        return chained + (tree.Look(directory, path.Name, path) is { IsDirectory: true } ? new TreeRemover(tree.Own.TrashTree).Measure(path, cancellation) : 0);
    }

    private static DateTimeOffset TimeOf(long nanoseconds) => DateTimeOffset.FromUnixTimeMilliseconds(nanoseconds / 1_000_000);

    private List<Entry> Runs()
    {
        using var directory = tree.Own.TrashTree.Open(TreePath.Root, OpenFlags.Directory);
        var reader = new DirectoryReader(tree.Calls);
        reader.Begin(directory.Number);
        var runs = new List<Entry>();
        for (var name = reader.Next(TreePath.Root); !name.IsEmpty; name = reader.Next(TreePath.Root))
        {
            if (tree.Look(directory, name, TreePath.Root.Child(name)) is { IsDirectory: true } run) runs.Add(run);
        }
        return runs;
    }
}
