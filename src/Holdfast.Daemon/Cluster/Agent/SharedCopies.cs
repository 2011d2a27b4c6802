using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>Finds out on which nodes files of this node are copied.</summary>
internal static class SharedCopies
{
    /// <summary>The places of a file, by the last answer of a coordinator.</summary>
    /// <param name="identity">This node.</param>
    /// <param name="store">The store that has the file.</param>
    /// <param name="path">The file.</param>
    public static IEnumerable<CopyRow> Find(ClusterIdentity identity, StoreConfig store, TreePath path)
    {
        if (store.Share is not { } share || identity.View is not { } view) return [];
        var name = new SharePart(store.Parts > 1 ? PathParts.Of(path, store.Parts) : 1, store.Parts).NameIn(share);
        var nodes = view.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal);
        var directory = CopyRuns.DirectoryOf(nodes.GetValueOrDefault(identity.Id)?.Name, new TreeId(identity.Id, name));
        return view.Places.Where(place => place.Share == name).Select(place => new CopyRow
        {
            Store = place.Store,
            Path = path.IsRoot ? directory : $"{directory}/{path}",
            PathB64 = path.Utf8 is null ? Convert.ToBase64String([.. System.Text.Encoding.UTF8.GetBytes(directory + "/"), .. path.Bytes]) : null,
            State = "unknown",
            Message = $"on {nodes.GetValueOrDefault(place.Node)?.Name ?? ClusterNode.ShortId(place.Node)}, which has a copy of {share}; restore it there",
        });
    }
}
