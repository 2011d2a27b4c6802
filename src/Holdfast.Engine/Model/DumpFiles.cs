namespace Holdfast.Engine.Model;

/// <summary>Files that are of no use without their end, unlike a log.</summary>
public static class DumpFiles
{
    /// <summary>Whether a name is that of a dump or of a compressed file.</summary>
    public static bool Has(TreePath path) =>
        Path.GetExtension(TreePath.Show(path.Name))
            is ".sql"
                or ".dump"
                or ".tar"
                or ".gz"
                or ".tgz"
                or ".zst"
                or ".xz"
                or ".bz2"
                or ".zip";
}
