using Holdfast.Contracts;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Sets;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>cluster token --replaces</c> and <c>cluster join --fetch</c>: a new machine takes over the shares of a lost one.</summary>
internal static class ClusterReplacement
{
    /// <summary>The trees of a node, or of a host that is read over SSH, that have a complete copy.</summary>
    /// <exception cref="UsageException">There are none.</exception>
    public static async Task<IReadOnlyList<InheritedTree>> FindTreesAsync(
        IRegistry registry,
        string machine,
        CancellationToken cancellation
    )
    {
        var node = (await registry.ReadAsync(cancellation)).Nodes.FirstOrDefault(one => one.Name == machine)?.Id;
        // Only holders know the name of a node that came and vanished after the self-backup.
        bool IsOwn(KnownTree tree) =>
            !tree.IsRemote
            && (
                tree.Id.Node == node
                || (node is null && tree.OriginName == machine)
                || CopyRuns.NodeDirectoryOf(tree.OriginName, tree.Id.Node) == machine
                || (
                    machine.Length >= ClusterNode.ShortIdLength
                    && tree.Id.Node.StartsWith(machine, StringComparison.Ordinal)
                )
            );
        bool IsOfHost(KnownTree tree) =>
            node is null && tree.Id.Share == HostTree.NameOf(HostTree.ShareOf(tree.Id.Share), machine);
        var trees = (await registry.CopiesAsync(null, cancellation))
            .Where(one => !one.Tree.IsForgotten && (IsOwn(one.Tree) || IsOfHost(one.Tree)))
            .Select(one => (one.Tree, Inherited: InheritedTree.Of(one.Tree, one.Copies)))
            .ToArray();
        string[] owners =
        [
            .. trees
                .Where(one => IsOwn(one.Tree))
                .Select(one => one.Tree.Id.Node)
                .Distinct()
                .Select(id => CopyRuns.NodeDirectoryOf(machine, id)),
        ];
        if (owners.Length > 1)
            throw new UsageException($"cluster token: --replaces: name one of {string.Join(", ", owners)}");
        // The other parts of a share would pass for all of it.
        var incomplete = trees
            .Where(one => one.Inherited is null)
            .Select(one => SharePart.ShareOf(one.Tree.Id.Share))
            .OfType<string>()
            .ToHashSet(StringComparer.Ordinal);
        InheritedTree[] found =
        [
            .. trees
                .Select(one => one.Inherited)
                .OfType<InheritedTree>()
                .Where(tree => !incomplete.Contains(SharePart.ShareOf(tree.Tree.Share) ?? "")),
        ];
        return found.Length > 0
            ? found
            : throw new UsageException(
                $"cluster token: --replaces: no share of '{machine}' has a complete copy; see: holdfast cluster nodes"
            );
    }

    /// <summary>Fetches the inherited shares of this node, if the command asks for that.</summary>
    public static async Task<ExitCode> FetchAsync(
        CommandCall call,
        ClusterIdentity identity,
        CancellationToken cancellation
    )
    {
        var (config, result) = (call.Services.Config, ExitCode.Done);
        var trees = identity.View?.Nodes.FirstOrDefault(node => node.Id == identity.Id)?.Inherits ?? [];
        if (!call.Has("fetch"))
        {
            if (trees.Count > 0)
                await call.Sink.OutputAsync(
                    "To copy the files of the machine that this one replaces, add --fetch.",
                    cancellation
                );
            return result;
        }
        if (trees.Count == 0)
            throw new UsageException(
                "--fetch: this machine replaces no other; join with --again and a token from: holdfast cluster token --replaces NODE"
            );
        using var fetcher = new ShareFetcher(
            identity,
            new TreeFetch(config, call.Services.Stores, call.Services.Ids.Next, call.Services.Time),
            call.Services.Log,
            call.Services.Time
        );
        var wanted = trees
            .Select(tree =>
                (
                    Tree: tree,
                    Store: config.Stores.FirstOrDefault(store => store.Share == HostTree.WholeShareOf(tree.Tree.Share))
                )
            )
            .ToArray();
        foreach (var (tree, store) in wanted)
        {
            var share = tree.Tree.Share;
            if (store is null)
            {
                await call.Sink.OutputAsync(
                    $"Not fetched: {share}. This machine does not share {HostTree.WholeShareOf(share)}.",
                    cancellation
                );
                continue;
            }
            await call.Sink.OutputAsync($"Fetching {share} into {store.Path ?? store.Name}.", cancellation);
            string? problem;
            ProgressReporter? reporter = null;
            try
            {
                var (run, kept, unprivileged) = await fetcher.FetchAsync(
                    tree,
                    store,
                    (record, progress) =>
                        reporter = new ProgressReporter(call.Sink, call.Services.Time, record, progress),
                    cancellation
                );
                await call.Sink.OutputAsync(
                    $"Fetched {share} into {store.Path ?? store.Name}: {HumanFormat.Bytes(run.Tally.BytesDone)}.",
                    cancellation
                );
                problem =
                    kept.Count > 0
                        ? $"this machine has other files with these names, which stay: {SetRules.Examples([.. kept.Select(path => path.ToString())])}"
                    : run.State != RunState.Succeeded ? run.Message ?? "some files could not be copied"
                    : tree.Missing > 0
                        ? $"its copies lack {HumanFormat.Of(tree.Missing, "file")}; see 'holdfast cluster nodes' on a coordinator"
                    : unprivileged.Count > 0
                        ? $"set-id bits, capabilities and flags are not fetched, and a restore on a holder has them: {SetRules.Examples([.. unprivileged.Select(path => path.ToString())])}"
                    : null;
            }
            catch (StoreException e)
            {
                problem = $"{e.Message}; run the command again to continue";
            }
            finally
            {
                reporter?.Dispose();
            }
            if (problem is null)
                continue;
            await call.Sink.ErrorAsync($"holdfast: {share} is not complete: {problem}", cancellation);
            result = ExitCode.Failed;
        }
        return wanted.Any(one => one.Store is not null) ? result : ExitCode.Failed;
    }
}
