using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Tests the features of a server with a temporary file.</summary>
internal sealed class SftpProbe(SftpService service, SftpPaths places, SftpStoreOptions options)
{
    private static readonly byte[] Content = "holdfast"u8.ToArray();

    /// <summary>Runs the tests. The first failed write ends them.</summary>
    public async IAsyncEnumerable<Finding> LookAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var place = SftpPaths.Below(places.Own, Encoding.ASCII.GetBytes($"probe-{options.NewId():N}"));
        var written = await CheckAsync("write", "may write", async (session, token) => await SmallFiles.CreateAsync(session, place, Content, token), cancellation);
        yield return written;
        if (written.Severity == Severity.Error) yield break;
        yield return await CheckAsync("read", "may read", async (session, token) =>
        {
            if (await SmallFiles.ReadAsync(session, place, token) is not { } read || !read.AsSpan().SequenceEqual(Content))
                throw new SftpStatusException(StatusCode.Failure, "the content read differs from what was written");
        }, cancellation);
        yield return await CheckAsync("remove", "may remove", async (session, token) => await session.RemoveAsync(place, token), cancellation);
        var (metadata, offers) = await service.CallAsync("look at", TreePath.Root, 0, (session, _, _) => Task.FromResult((session.Metadata, session.Offers)), cancellation);
        yield return metadata.KeepsModes ? Fine("modes", "keeps modes")
            : Lacks("modes", "does not keep modes: files and directories, and the trash in .holdfast, are accessible as the server decides");
        yield return metadata.KeepsTimes ? Fine("times", "keeps modification times")
            : Lacks("times", "does not keep modification times: files have the time of their upload");
        yield return offers.ContainsKey(Extensions.LSetStat) ? Fine("links", "keeps symbolic links")
            : Lacks("links", $"does not support {Extensions.LSetStat}: symbolic links are not copied");
        yield return offers.ContainsKey(Extensions.PosixRename) ? Fine("replace", "replaces files in one step")
            : Lacks("replace", $"does not support {Extensions.PosixRename}: a file is missing for a moment while it is replaced");
        if (options.Syncs && !offers.ContainsKey(Extensions.FSync))
            yield return Lacks("flush", $"does not support {Extensions.FSync}: files of the last minutes can be lost if the server loses power");
    }

    private Task<Finding> CheckAsync(string code, string message, Func<SftpSession, CancellationToken, Task> call, CancellationToken cancellation) =>
        TestAsync(code, message, () => service.CallAsync(code, TreePath.Root, (session, _, token) => call(session, token), cancellation));
}
