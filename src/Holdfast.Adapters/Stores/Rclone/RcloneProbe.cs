using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.Rclone;

/// <summary>Reports the features of a remote, and tests them with a temporary file.</summary>
internal sealed class RcloneProbe(RcloneService service, RcloneOwnFiles files, RcloneFeatures features, RcloneStoreOptions options)
{
    private static readonly TreePath Shown = TreePath.From(".holdfast/probe");
    private static readonly byte[] Content = Encoding.ASCII.GetBytes("holdfast");
    private readonly string _name = RclonePaths.Below(RclonePaths.Own, $"probe-{options.NewId():N}");

    /// <summary>Runs the tests. The first failed write ends them.</summary>
    public async IAsyncEnumerable<Finding> LookAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        yield return Fine("program", service.Line.Shown);
        yield return features.HasObjects ? Fine("publish", "files appear only when they are complete")
            : Fine("publish", "files are uploaded under a temporary name and renamed; while a file is replaced, its name does not exist for a moment");
        yield return features.Grain == 0 ? Fine("times", "does not keep modification times: changes that keep the size are not detected by time")
            : Fine("times", FormattableString.Invariant($"keeps times of {features.Grain / 1e9:0.###} s"));
        yield return features.Hash is null ? Fine("hashes", "provides no hashes without reading whole files: uploads are verified by size")
            : Fine("hashes", $"uploads are verified by size and {features.Hash}");
        yield return features.Moves ? Fine("renames", "renames or copies on the server")
            : Fine("renames", "cannot rename or copy on the server: files moved to the trash are downloaded and uploaded");
        yield return features.Streams ? Fine("streams", "accepts uploads of unknown length")
            : Fine("streams", "does not accept uploads of unknown length: rclone writes them to a temporary file first");
        if (!features.HasDirectories) yield return Fine("directories", $"does not keep empty directories: each one gets an object {RclonePaths.Placeholder}");
        if (features.IgnoresCase) yield return Fine("case", "file names are not case-sensitive");
        var written = await TryAsync("write", "may write", async () => await files.WriteAsync(_name, Content, cancellation));
        yield return written;
        if (written.Severity == Severity.Error) yield break;
        yield return await TryAsync("read", "may read", async () =>
        {
            if (await files.ReadAsync(_name, cancellation) is not { } read || !read.AsSpan().SequenceEqual(Content))
                throw new IOException("the content read differs from what was written");
        });
        yield return await TryAsync("list", "may list", async () =>
        {
            if (await service.ListAsync(RclonePaths.Own, Shown, cancellation) is not { } found || !found.Exists(item => _name.EndsWith(item.Name, StringComparison.Ordinal)))
                throw new IOException("a file that was just written is missing from the listing");
        });
        yield return await TryAsync("remove", "may remove", async () => await service.RemoveAsync(_name, Shown, cancellation));
    }

    private static async Task<Finding> TryAsync(string code, string message, Func<Task> test) =>
        await TestAsync(code, message, test) is var result && result.Severity == Severity.Error ? result with { Path = Shown } : result;
}
