using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Holdfast.Engine.Model;
using static Holdfast.Adapters.Stores.ProbeResults;

namespace Holdfast.Adapters.Stores.GoogleDrive;

/// <summary>Tests the permissions in a Drive with a temporary file.</summary>
internal sealed class DriveProbe(DriveView view, DriveSystemFolder own, DriveStoreOptions options, Func<CancellationToken, ValueTask<string>> newId)
{
    private static readonly byte[] Content = "holdfast"u8.ToArray();
    private static readonly TreePath Shown = TreePath.From(".holdfast/probe");
    private static readonly TimeSpan Harmless = TimeSpan.FromMinutes(2);

    /// <summary>Runs the tests.</summary>
    public async IAsyncEnumerable<Finding> LookAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (options.Endpoints.Api is { Scheme: "http", IsLoopback: false })
            yield return Lacks("encryption", "requests are sent unencrypted", "use https:// in the endpoint");
        yield return await TestAsync("account", async () =>
        {
            var (account, limit, used) = await view.Service.AboutAsync(cancellation);
            return $"signed in as {account}; {(limit is { } total ? $"{used >> 20} of {total >> 20} MB are used" : "unlimited storage")}";
        });
        yield return await TestAsync("follow", async () =>
        {
            var start = await view.Service.StartTokenAsync(view.Place.Drive, cancellation);
            await view.Service.ChangesAsync(start, view.Place.Drive, cancellation);
            return "the change feed works";
        });
        var folder = await own.MakeAsync(cancellation);
        var words = new JsonObject { ["id"] = await newId(cancellation), ["name"] = "probe", ["parents"] = new JsonArray(folder), ["modifiedTime"] = "2001-02-03T04:05:06.789Z" };
        var made = await view.Service.SendAsync(null, words, Content, Shown, cancellation);
        await view.Service.RemoveAsync(made.Id, Shown, cancellation);
        var apart = (made.Created - options.Time.GetUtcNow()).Duration();
        yield return apart < Harmless ? Fine("clock", "the clocks of server and client agree")
            : Lacks("clock", $"the clocks of server and client differ by {apart.TotalSeconds:0} seconds", "synchronize both with NTP");
        yield return made.Sha256 is not null ? Fine("checksums", "provides SHA-256 hashes") : Fine("checksums", "provides MD5 hashes only");
        yield return made.Modified == 981_173_106_789_000_000 ? Fine("times", "keeps modification times")
            : Lacks("times", "does not keep modification times");
        if (view.Service.OnlyTrashes)
            yield return Fine("trash", "may remove files to Google's trash only, which keeps them for 30 days and needs space");
    }
}
