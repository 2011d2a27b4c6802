using System.Runtime.CompilerServices;
using System.Text;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>What <c>stores test</c> needs.</content>
internal sealed partial class SftpStore
{
    public async ValueTask CreateTestDirectoryAsync(string name, CancellationToken cancellation) =>
        await _service.CallAsync(
            "make",
            TreePath.Root,
            async (session, _, token) => await MakeAsync(session, _places.InOwn(Encoding.UTF8.GetBytes(name)), token),
            cancellation
        );

    public async ValueTask DeleteTestDirectoryAsync(string name, CancellationToken cancellation) =>
        await _service.CallAsync(
            "remove",
            TreePath.Root,
            async (session, _, token) =>
                await SftpTrash.RemoveAsync(session, _places.InOwn(Encoding.UTF8.GetBytes(name)), token),
            cancellation
        );

    public async IAsyncEnumerable<Finding> ProbeAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var (metadata, offers) = await _service.CallAsync(
            "look at",
            TreePath.Root,
            0,
            (session, _, _) => Task.FromResult((session.Metadata, session.Offers)),
            cancellation
        );
        yield return metadata.KeepsModes
            ? Fine("modes", "keeps modes")
            : Lacks(
                "modes",
                "does not keep modes: files and directories, and the trash in .holdfast, are accessible as the server decides"
            );
        if (_acls is not null && (await _acls.ReadAsync(TreePath.Root, cancellation)).Values.ContainsKey(Acl.Default))
            yield return Lacks(
                "acl",
                "its directory has a default access control list, which can open copies to users whom their originals keep out",
                "on the server, run in that directory: setfacl -Rk ."
            );
        yield return metadata.KeepsTimes
            ? Fine("times", "keeps modification times")
            : Lacks("times", "does not keep modification times: files have the time of their upload");
        yield return offers.ContainsKey(Extensions.LSetStat)
            ? Fine("links", "keeps symbolic links")
            : Lacks("links", $"does not support {Extensions.LSetStat}: symbolic links are not copied");
        yield return offers.ContainsKey(Extensions.PosixRename)
            ? Fine("replace", "replaces files in one step")
            : Lacks(
                "replace",
                $"does not support {Extensions.PosixRename}: a file is missing for a moment while it is replaced"
            );
        if (_places.Variants is { IgnoresCase: true })
            yield return Fine(
                "case",
                "does not distinguish upper and lower case: of names that differ only in case, all but the first are stored with the ending '‛case-…'"
            );
        if (Options.Syncs && !offers.ContainsKey(Extensions.FSync))
            yield return Lacks(
                "flush",
                $"does not support {Extensions.FSync}: files of the last minutes can be lost if the server loses power"
            );
    }
}
