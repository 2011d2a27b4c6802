using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Cluster;
using Holdfast.Engine.Model;

namespace Holdfast.TestKit.Cluster;

/// <summary>A node that reports to a registry what a real one would, without any files.</summary>
public sealed class FakeNode(string name, NodeRole role)
{
    private readonly Dictionary<string, StoreReport> _stores = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TreeReport> _trees = new(StringComparer.Ordinal);
    private readonly Dictionary<(TreeId Tree, string Store), CopyReport> _copies = [];
    private int _starts = 1;

    /// <summary>Its name.</summary>
    public string Name => name;

    /// <summary>Its id.</summary>
    public string Id { get; init; } = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    /// <summary>Where it stands.</summary>
    public string? Zone { get; set; }

    /// <summary>The session of its process.</summary>
    public string Session => $"{name}-{_starts.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Number of its last report.</summary>
    public long Number { get; set; }

    /// <summary>The newest version of the registry it has seen.</summary>
    public RegistryVersion? Seen { get; set; }

    /// <summary>What it was last answered.</summary>
    public ClusterState View { get; private set; } = new() { Registry = new RegistryVersion(0, "", 0) };

    /// <summary>Its copies.</summary>
    public IReadOnlyDictionary<(TreeId Tree, string Store), CopyReport> Copies => _copies;

    /// <summary>What joins the cluster.</summary>
    public ClusterNode Node => new() { Id = Id, Name = name, Role = role, Zone = Zone, Joined = DateTimeOffset.UnixEpoch };

    /// <summary>Starts its process anew.</summary>
    public void Restart() => (_starts, Number) = (_starts + 1, 0);

    /// <summary>Adds or replaces a store.</summary>
    public FakeNode With(StoreReport store)
    {
        _stores[store.Name] = store;
        return this;
    }

    /// <summary>Adds a store of 1 TB on a file system of its own.</summary>
    public FakeNode WithStore(string store = "copies", long free = 900_000_000_000) => With(new StoreReport { Name = store, Place = $"{name}/{store}", Total = 1_000_000_000_000, Free = free });

    /// <summary>Its store.</summary>
    public StoreReport Store(string store = "copies") => _stores[store];

    /// <summary>Shares a tree, or begins to record its changes anew.</summary>
    public TreeId Share(string share = "games", string session = "s1", long files = 100, bool isEphemeral = false)
    {
        _trees[share] = new TreeReport { Share = share, Session = session, Generation = 0, Files = files, Bytes = files * 1000, IsEphemeral = isEphemeral };
        return new TreeId(Id, share);
    }

    /// <summary>Shares a tree no longer.</summary>
    public void Unshare(string share) => _trees.Remove(share);

    /// <summary>What it will report of a tree.</summary>
    public TreeReport Tree(string share = "games") => _trees[share];

    /// <summary>Changes what it will report of a tree.</summary>
    public void Set(TreeReport tree) => _trees[tree.Share] = tree;

    /// <summary>Changes files of a tree.</summary>
    public void Change(string share, params string[] paths)
    {
        foreach (var path in paths)
        {
            var tree = _trees[share];
            _trees[share] = tree with { Generation = tree.Generation + 1, Changes = [.. tree.Changes, new ChangedFile(TreePath.From(path), 1000, tree.Generation + 1, TimeSpan.Zero)] };
        }
    }

    /// <summary>Has a copy of a tree as it is now.</summary>
    public void Copy(FakeNode origin, string share = "games", string store = "copies", params string[] missing)
    {
        var tree = origin.Tree(share);
        Hold(new CopyReport
        {
            Tree = new TreeId(origin.Id, share), Store = store, Session = tree.Session, Generation = tree.Generation, Files = tree.Files ?? 0, Bytes = tree.Bytes ?? 0, Missing = [.. missing.Select(TreePath.From)],
        });
    }

    /// <summary>Has a copy.</summary>
    public void Hold(CopyReport copy) => _copies[(copy.Tree, copy.Store)] = copy;

    /// <summary>Has a copy no longer.</summary>
    public void Drop(TreeId tree, string store = "copies") => _copies.Remove((tree, store));

    /// <summary>The next report.</summary>
    public NodeReport Next() => new()
    {
        Node = Id, Session = Session, Number = ++Number, Registry = Seen, Version = "1.0", Zone = Zone, Addresses = [$"{name}:7443"], Stores = [.. _stores.Values], Trees = [.. _trees.Values], Copies = [.. _copies.Values],
    };

    /// <summary>Reports, and takes note of the answer.</summary>
    public async Task<ClusterState> ReportAsync(IRegistry registry, TimeProvider time, CancellationToken cancellation)
    {
        Accept(await registry.ReportAsync(Next(), time.GetUtcNow(), cancellation));
        return View;
    }

    /// <summary>Takes note of an answer: what was reported need not be repeated.</summary>
    public void Accept(ClusterState view)
    {
        View = view;
        if (Seen is null || (View.Registry.Epoch, View.Registry.Change).CompareTo((Seen.Epoch, Seen.Change)) > 0) Seen = View.Registry;
        foreach (var tree in _trees.Values.ToArray()) _trees[tree.Share] = tree with { Changes = [], IsIncomplete = false };
    }

    /// <summary>Asks for leave to drop a copy.</summary>
    public ValueTask<DropDecision> RequestDropAsync(IRegistry registry, TreeId tree, TimeProvider time, CancellationToken cancellation, string store = "copies") =>
        registry.RequestDropAsync(new DropRequest(Id, store, tree, Seen ?? new RegistryVersion(0, "", 0)), time.GetUtcNow(), cancellation);
}
