using System.Security.Cryptography;
using System.Text;
using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Agent;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>cluster forget</c>: removes all copies of shares that are gone for good.</summary>
internal static class ClusterForgetHandler
{
    private const int MaxExamples = 5;

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var registry = await ClusterNodesHandler.OpenAsync(call, cancellation);
        var nodes = (await registry.ReadAsync(cancellation)).Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        var id = await FindAsync(registry, nodes, call, cancellation);
        var node = ClusterReader.NameOf(id, nodes);
        var trees = Choose(await registry.CopiesAsync(id, cancellation), node, call);
        if (trees.Length == 0)
        {
            await call.Sink.OutputAsync($"Copies of what {node} shared are being removed already; see: holdfast cluster nodes", cancellation);
            return ExitCode.Done;
        }
        var states = trees.ToDictionary(one => one.Tree.Id, one => CopyRules.StatesOf(one.Tree, one.Copies));
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', states.SelectMany(tree => tree.Value.Prepend(tree.Key.ToString())))))[..8]);
        var merge = new FinalMerge(call, [.. states.Keys]);
        if (call.Option("shown") is not { } shown)
        {
            var shares = new List<ForgottenShareRow>();
            foreach (var (tree, copies) in trees) shares.Add(await DescribeAsync(call, tree, copies, nodes, cancellation));
            await call.RowAsync(new ClusterForgetRow { Node = node, Seen = nodes.GetValueOrDefault(id)?.Seen, Shares = shares, Shown = digest }, RowJson.Default.ClusterForgetRow, cancellation);
            await merge.AnnounceAsync(cancellation);
            if (call.Has("dry-run")) return ExitCode.Done;
        }
        else if (shown != digest) throw new UsageException("the copies have changed since they were shown; run the command again");
        await merge.RunAsync(cancellation);
        if (await registry.ForgetAsync(states, call.Has("force"), cancellation) is { } refusal) throw new UsageException($"{node}: {refusal}");
        await call.NoteAsync("cluster forget", $"{node}: {string.Join(", ", trees.Select(one => one.Tree.Id.Share))}");
        await call.Sink.OutputAsync("The nodes that hold these copies remove them now, or 15 minutes after the start of the coordinator; those that are away do so when they are back. See: holdfast cluster nodes", cancellation);
        return ExitCode.Done;
    }

    private static async Task<string> FindAsync(IRegistry registry, Dictionary<string, ClusterNode> nodes, CommandCall call, CancellationToken cancellation)
    {
        var name = call.Needed("node");
        if (nodes.Values.FirstOrDefault(node => node.Name == name || node.Id == name) is { } known) return known.Id;
        // Nodes that were revoked, or that joined another registry, are known by their data alone.
        var trees = (await registry.TreesAsync(call.Services.Time.GetUtcNow(), cancellation)).Where(tree => !nodes.ContainsKey(tree.Tree.Node)).ToList();
        var held = CopyRuns.ReadCopies(call.Services.Config).Where(copy => CopyRuns.NodeNameOf(copy) == name).Select(copy => copy.Node).ToList();
        if (trees.Where(tree => tree.OriginName == name || held.Contains(tree.Tree.Node)).Select(tree => tree.Tree.Node).Distinct(StringComparer.Ordinal).ToArray() is [var named]) return named;
        var others = trees.Select(tree => tree.Tree.Node).Distinct(StringComparer.Ordinal).ToArray();
        var start = CopyRuns.ParseNodeDirectory(name).Id;
        return others.Where(id => start.Length >= ClusterNode.ShortIdLength && id.StartsWith(start, StringComparison.Ordinal)).ToArray() is [var found] ? found
            : throw new UsageException($"there is no node '{name}'; nodes: {string.Join(", ", nodes.Values.Select(node => node.Name).Concat(others.Select(id => ClusterReader.NameOf(id, nodes))).Order(StringComparer.Ordinal))}");
    }

    /// <summary>The trees that are meant, without those that were given up before.</summary>
    private static (KnownTree Tree, IReadOnlyList<KnownCopy> Copies)[] Choose(IReadOnlyList<(KnownTree Tree, IReadOnlyList<KnownCopy> Copies)> all, string node, CommandCall call)
    {
        var share = call.Option("share");
        var named = all.Where(one => share is null || one.Tree.Id.Share == share || SharePart.ShareOf(one.Tree.Id.Share) == share).ToArray();
        if (named.Length == 0) throw new UsageException($"there are no copies of {share ?? "anything"} of {node}{(all.Count == 0 ? "" : $"; shares: {string.Join(", ", all.Select(one => one.Tree.Id.Share).Order(StringComparer.Ordinal))}")}");
        var shared = named.Where(one => one.Tree.IsThere).Select(one => one.Tree.Id.Share).Order(StringComparer.Ordinal).ToArray();
        // A share that is divided into other parts than before leaves copies of the earlier ones.
        if (shared.Length == named.Length || share is null && shared.Length > 0)
            throw new UsageException($"{node} still shares {string.Join(", ", shared)}; remove 'share:' from the store in its configuration, or run: holdfast cluster revoke {node}. "
                + $"If it is gone, try again with --force {HumanFormat.Time(Patience.Present)} after its last report");
        var chosen = named.Where(one => !one.Tree.IsThere && !one.Tree.IsForgotten).OrderBy(one => one.Tree.Id.Share, StringComparer.Ordinal).ToArray();
        if (chosen.Select(one => CopyRules.RefuseForget(one.Tree, call.Has("force"))).FirstOrDefault(refusal => refusal is not null) is { } refusal)
            throw new UsageException($"{node}: {refusal}; add --force if the machine is gone for good");
        return chosen;
    }

    private static async Task<ForgottenShareRow> DescribeAsync(CommandCall call, KnownTree tree, IReadOnlyList<KnownCopy> copies, Dictionary<string, ClusterNode> nodes, CancellationToken cancellation) => new()
    {
        Share = tree.Id.Share,
        // Of a host that is no longer read, nobody knows whether it still has the files.
        Only = tree.IsRemote || tree.IsRevoked || tree.Silence >= Patience.Present,
        Examples = await ExamplesAsync(call, tree.Id, cancellation),
        Holders =
        [
            .. copies.Select(copy => new ClusterCopyRow
            {
                Node = ClusterReader.NameOf(copy.Node, nodes), Store = copy.Store, Current = copy.Session is not null && copy.Session == tree.Session && copy.Generation >= tree.Generation,
                Files = copy.Files, Bytes = copy.Bytes, Confirmed = call.Services.Time.GetUtcNow() - copy.Age, Missing = copy.Missing,
            }),
        ],
    };

    /// <summary>Some files, from the copy that this machine has.</summary>
    private static async Task<IReadOnlyList<string>> ExamplesAsync(CommandCall call, TreeId tree, CancellationToken cancellation)
    {
        if (TreeCopies.Read(call.Services.Config.StateDirectory).FirstOrDefault(copy => copy.Tree == tree && copy.Drop is null) is not { } held) return [];
        var files = new List<string>();
        try
        {
            await using var store = await call.Services.WithCopies().OpenAsync(CopyRuns.NameOf(held), writable: false, cancellation);
            await foreach (var entry in store.ListAsync(new ListRequest(Scope.All, FilterSet.Empty), cancellation))
            {
                if (entry.IsFile) files.Add(entry.Path.ToString());
                if (files.Count == MaxExamples) break;
            }
        }
        catch (StoreException) { /* the store is away, and its copy is shown without examples */ }
        return files;
    }
}
