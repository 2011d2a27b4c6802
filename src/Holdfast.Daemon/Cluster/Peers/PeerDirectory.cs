using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Cluster.Peers;

/// <summary>Knows the nodes of the cluster, and whose certificates are accepted.</summary>
internal sealed class PeerDirectory(ClusterIdentity identity, TimeProvider time)
{
    private volatile Known _known = new(identity.View);

    /// <summary>What the registry last said; null before its first answer.</summary>
    public ClusterState? View => _known.View;

    /// <summary>Takes over what the registry says.</summary>
    public void Update(ClusterState view) => _known = new Known(view, _known);

    /// <summary>A node by its id; null when it is not known.</summary>
    public ClusterNode? Find(string node) => _known.Nodes.GetValueOrDefault(node);

    /// <summary>The name of a node for messages.</summary>
    public string NameOf(string node) => Find(node)?.Name ?? ClusterNode.ShortId(node);

    /// <summary>
    /// Whether a certificate of the cluster is accepted, and for which role. Only coordinators look at the times of a certificate, and not at those of nodes
    /// that the registry hears of: the clock of this machine may be wrong, or that of the one which issued the certificate.
    /// </summary>
    /// <exception cref="PeerRefusedException">It is not.</exception>
    public NodeRole Check(PeerCertificate certificate, bool admitsUnknown = false)
    {
        var known = _known;
        if (known.Revoked.Contains(certificate.Id)) throw Refused("the certificate of this node is revoked; join again with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
        if (known.Nodes.GetValueOrDefault(certificate.Id) is { } node)
        {
            if (node.State == NodeState.Revoked) throw Refused("the certificate of this node is revoked; join again with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
            if (node.State == NodeState.Suspended) throw Refused("another machine uses the identity of this node; join again with a new token: holdfast cluster join --again", RegistryRefusal.Suspended);
        }
        // A revoked coordinator could go on issuing certificates.
        else if (known.Revoked.Contains(certificate.Issuer)) throw Refused("the certificate was issued by a revoked coordinator; join again with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
        else if (!admitsUnknown && identity.Role != NodeRole.Coordinator && known.View is not null && certificate.Role != NodeRole.Coordinator)
            throw Refused("this node does not know the caller yet; it learns of new nodes with its next report", RegistryRefusal.UnknownNode);
        if (identity.Role == NodeRole.Coordinator && !known.Heard.Contains(certificate.Id) && !IsCurrent(certificate)) throw Refused("the certificate of this node has expired; join again with a new token: holdfast cluster join --again", RegistryRefusal.Revoked);
        return known.Nodes.GetValueOrDefault(certificate.Id)?.Role is { } role && role < certificate.Role ? role : certificate.Role;
    }

    private bool IsCurrent(PeerCertificate certificate) => time.GetUtcNow() is var now && certificate.From <= now && now < certificate.Until;

    private static PeerRefusedException Refused(string message, RegistryRefusal refusal) => new(403, message) { Refusal = refusal };

    /// <summary>A view, made ready for questions.</summary>
    private sealed class Known(ClusterState? view, Known? before = null)
    {
        public ClusterState? View { get; } = view;

        public Dictionary<string, ClusterNode> Nodes { get; } = view?.Nodes.ToDictionary(node => node.Id, StringComparer.Ordinal) ?? [];

        // A registry that took over has not heard of the nodes yet.
        public HashSet<string> Heard { get; } = view?.Nodes.Where(node => node.IsHeard || before?.Heard.Contains(node.Id) == true).Select(node => node.Id).ToHashSet(StringComparer.Ordinal) ?? [];

        public HashSet<string> Revoked { get; } = new(view?.Revoked ?? [], StringComparer.Ordinal);
    }
}

/// <summary>A request of another node is refused; the message says why.</summary>
/// <param name="status">The status of the answer.</param>
/// <param name="message">Cause and remedy.</param>
internal sealed class PeerRefusedException(int status, string message) : Exception(message)
{
    /// <summary>The status of the answer.</summary>
    public int Status { get; } = status;

    /// <summary>The registry's reason; null for others.</summary>
    public RegistryRefusal? Refusal { get; init; }
}
