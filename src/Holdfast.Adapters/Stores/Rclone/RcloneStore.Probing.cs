using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.Rclone;

/// <content>What <c>stores test</c> needs.</content>
internal sealed partial class RcloneStore
{
    public async ValueTask CreateTestDirectoryAsync(string name, CancellationToken cancellation) =>
        await _directories.MakeAsync(RclonePaths.Below(RclonePaths.Own, name), TreePath.Root, cancellation);

    public async ValueTask DeleteTestDirectoryAsync(string name, CancellationToken cancellation) =>
        await _service.PurgeAsync(RclonePaths.Below(RclonePaths.Own, name), TreePath.Root, cancellation);

    public IAsyncEnumerable<Finding> ProbeAsync(CancellationToken cancellation) => Describe().ToAsyncEnumerable();

    private IEnumerable<Finding> Describe()
    {
        yield return Fine("program", _service.Line.Shown);
        yield return _features.HasObjects
            ? Fine("publish", "files appear only when they are complete")
            : Fine(
                "publish",
                "files are uploaded under a temporary name and renamed; while a file is replaced, its name does not exist for a moment"
            );
        yield return _features.Grain == 0
            ? Fine("times", "does not keep modification times: changes that keep the size are not detected by time")
            : Fine("times", FormattableString.Invariant($"keeps times of {_features.Grain / 1e9:0.###} s"));
        yield return _features.Hash is null
            ? Fine("hashes", "provides no hashes without reading whole files: uploads are verified by size")
            : Fine("hashes", $"uploads are verified by size and {_features.Hash}");
        yield return _features.Moves
            ? Fine("renames", "renames or copies on the server")
            : Fine(
                "renames",
                "cannot rename or copy on the server: files moved to the trash are downloaded and uploaded"
            );
        yield return _features.Streams
            ? Fine("streams", "accepts uploads of unknown length")
            : Fine(
                "streams",
                "does not accept uploads of unknown length: rclone writes them to a temporary file first"
            );
        if (!_features.HasDirectories)
            yield return Fine(
                "directories",
                $"does not keep empty directories: each one gets an object {RclonePaths.Placeholder}"
            );
        if (OpenAccess is { Severity: Severity.Warning } open)
            yield return Lacks("modes", open.Message, open.Advice!);
        if (_features.IgnoresCase)
            yield return Fine("case", "file names are not case-sensitive");
    }
}
