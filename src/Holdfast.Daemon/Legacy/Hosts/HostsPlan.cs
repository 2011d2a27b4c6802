using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>A disk for everybody's data on a host that does not run Holdfast: copies go there over SSH.</summary>
/// <param name="Name">Name of the store.</param>
/// <param name="Host">The host.</param>
/// <param name="Path">The directory for copies.</param>
internal sealed record RemoteDrive(string Name, ClusterHost Host, string Path);

/// <summary>A rule that keeps copies.</summary>
/// <param name="Name">Name of the job.</param>
/// <param name="Shares">What is copied.</param>
/// <param name="Stores">Names of the stores that hold copies, on any hosts.</param>
internal sealed record ReplicationPlan(string Name, IReadOnlyList<string> Shares, IReadOnlyList<string> Stores);

/// <summary>The place of an archive: a bucket, a disk of this host, or one that is reached over SSH.</summary>
/// <param name="Bucket">The bucket; null for a disk.</param>
/// <param name="Host">The host with the disk; null for this one.</param>
/// <param name="Path">The directory, or the prefix in the bucket.</param>
internal sealed record ArchivePlan((string Name, string? Region)? Bucket, ClusterHost? Host, string Path);

/// <summary>The configuration of one host, before it is written. Everything that is decided here is reported.</summary>
internal sealed class HostsPlan
{
    private readonly HostsRequest _request;
    private readonly HostsFile _file;
    private readonly List<ImportedLine> _lines;
    private readonly bool _isHere;

    public HostsPlan(HostsRequest request, HostsFile file, ClusterHost node, List<ImportedLine> lines)
    {
        (_request, _file, Node, _lines) = (request, file, node, lines);
        (Home, _isHere) = FindHome();
        Thresholds = new HostContradictions(file).Thresholds();
        Condition();
        Directories = [.. Own()];
        Copies = FindCopies();
        ReadsHosts = ReadOthers();
        Drives = [.. FindDrives()];
        Replications = Leads ? [.. Replicate()] : [];
        Bucket = FindBucket();
        Merged = [.. FindMerged()];
        Archive = FindArchive();
        Distributed = [.. FindDistributed()];
        Received = [.. FindReceived()];
        Settings();
    }

    public ClusterHost Node { get; }

    /// <summary>Whether there is nothing for it to do.</summary>
    public bool IsEmpty => Directories.Count == 0 && Copies is null && !ReadsHosts;

    /// <summary>The home directory of its user.</summary>
    public string Home { get; }

    public HostThresholds? Thresholds { get; }

    /// <summary>Whether it decides about the copies of all hosts.</summary>
    public bool Leads => _request.ReadsOthers == true || Node.IsCoordinator || Node == _file.Coordinator || _file.Coordinator is { Unsupported: not null } && Node == _file.AbleCoordinator;

    /// <summary>Its own data.</summary>
    public IReadOnlyList<HostDirectory> Directories { get; }

    /// <summary>Its store for copies of other hosts' data; null if it takes none.</summary>
    public (string Name, string Path)? Copies { get; }

    /// <summary>Whether it reads the data of other hosts over SSH, as the old file lists them.</summary>
    public bool ReadsHosts { get; }

    /// <summary>Disks of other hosts that it copies to.</summary>
    public IReadOnlyList<RemoteDrive> Drives { get; }

    public IReadOnlyList<ReplicationPlan> Replications { get; }

    /// <summary>The bucket that its data is backed up to; null for none.</summary>
    public (string Name, string? Region)? Bucket { get; }

    public List<string> NewDirectories { get; } = [];

    /// <summary>Directories for sets that do not exist yet. The programs that train and play read them.</summary>
    public List<string> NewSetDirectories { get; } = [];

    /// <summary>The shares whose games it merges.</summary>
    public IReadOnlyList<string> Merged { get; }

    /// <summary>Where old databases go once they are merged; null for nowhere.</summary>
    public ArchivePlan? Archive { get; }

    /// <summary>The shares that it distributes.</summary>
    public IReadOnlyList<string> Distributed { get; }

    /// <summary>The shares whose sets it receives, with their directories.</summary>
    public IReadOnlyList<SharedDirectory> Received { get; }

    /// <summary>Whether it accepts connections. A coordinator does so also if the file calls it <c>localhost</c>.</summary>
    public bool Listens => Node.IsReachable || (Leads && Node.IsLoopback);

    /// <summary>Number of copies besides the original.</summary>
    public int CopyCount => _file.Routing["replication_target"].Number is { } number and >= 1 and <= 16 ? (int)number : 2;

    /// <summary>Addresses of other coordinators that it can reach.</summary>
    public IReadOnlyList<string> Coordinators =>
        [.. _file.Hosts.Where(host => host != Node && (host.IsCoordinator || host == _file.AbleCoordinator) && host is { Presence: HostPresence.Ready, IsReachable: true, Unsupported: null }).SelectMany(AddressesOf).Distinct()];

    /// <summary>Addresses under which others reach a host, the overlay network first.</summary>
    public static IEnumerable<string> AddressesOf(ClusterHost host) => new[] { host.Settings["tailscale_ip"].Text, host.Address }.OfType<string>()
        .Select(address => address.Contains(':', StringComparison.Ordinal) && !address.StartsWith('[') ? $"[{address}]" : address).Select(address => $"{address}:{NodeAddressShape.DefaultPort}")
        .Where(address => new NodeAddressShape().Parse(address, new ParseContext("/")) is not null).Distinct();

    /// <summary>Whether a directory is on a disk that may be absent.</summary>
    public bool IsRemovable(string path) => Disks().Any(disk => path == disk || path.StartsWith(disk + "/", StringComparison.Ordinal));

    private IEnumerable<string> Disks()
    {
        if (ClusterHost.Absolute(Node.ExternalDisk, Home) is { } external) yield return external;
        if (StoragePath() is { } storage) yield return MountPointOf(storage) ?? storage;
    }

    /// <summary>The directory at which systems mount the disk that a path is on; null if the path does not tell.</summary>
    private static string? MountPointOf(string path)
    {
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var length = parts switch { ["run", "media", ..] => 4, ["media", ..] => 3, ["mnt" or "Volumes", ..] => 2, _ => 0 };
        return length > 0 && parts.Length >= length ? "/" + string.Join('/', parts[..length]) : null;
    }

    private string? StoragePath() => _file.Storage.TryGetValue(Node.Name, out var storage) ? ClusterHost.Absolute(storage.Table["path"].Text, Home) : null;

    // The user's home is that of this machine if the data is there.
    private (string Home, bool IsHere) FindHome()
    {
        var homes = (_request.Machine.Read("/etc/passwd") ?? "").Split('\n').Select(line => line.Split(':')).Where(words => words.Length > 5 && words[0] == (Node.User ?? "root")).Select(words => words[5]);
        foreach (var home in homes.Append(Node.DefaultHome)) if (Node.Root(home) is { } root && Exists(root)) return (home, true);
        return (Node.DefaultHome, false);
    }

    private void Condition()
    {
        if (Node.Unsupported is { } reason)
            Report(Node.Line, $"hosts.{Shorten.Text(Node.Name)}", $"Holdfast runs on Linux only, and {reason}: choose another host with --node and --others ssh, which then reads this one", true);
        if (Node.Presence != HostPresence.Ready) Report(Node.Line, $"hosts.{Shorten.Text(Node.Name)}", "it is not ready by its status; other hosts leave it out until that is corrected", true);
        if (!_isHere && new[] { Node.Settings["ringrift_path"], Node.Settings["ssh_key"] }.Any(value => value.Text?.StartsWith('~') == true)) Report(0, "", $"~ is taken for {Home}; correct the paths if the user's home directory is elsewhere", true);
    }

    private IEnumerable<HostDirectory> Own()
    {
        var found = Node.Directories(Home).DistinctBy(directory => directory.Path).ToArray();
        if (found.Length == 0) Report(Node.Settings["ringrift_path"].Line, $"hosts.{Shorten.Text(Node.Name)}.ringrift_path", "the host has no data to share", true);
        foreach (var directory in found)
        {
            // A disk that may be absent is no reason to forget what is on it.
            if (_isHere && !IsRemovable(directory.Path) && !Exists(directory.Path)) Report(0, "", $"no store '{directory.Share}': {directory.Path} does not exist");
            else yield return directory;
        }
    }

    private (string Name, string Path)? FindCopies()
    {
        if (_file.CopiesOf(Node) is not { } name)
        {
            Report(0, "", $"{Shorten.Text(Node.Name)} holds no copies of other hosts' data");
            return null;
        }
        var path = (Node.Settings["storage_paths"].Table["sync_incoming"] is { Text: { } incoming } ? ClusterHost.Absolute(incoming, Home) : null)
            ?? $"{StoragePath() ?? ClusterHost.Absolute(Node.ExternalDisk, Home) ?? Path.GetDirectoryName(Node.Root(Home))!.TrimEnd('/')}/holdfast-copies";
        // The place for everybody's data can be that of the host's own: copies then go beside it, on the same disk.
        if (StoragePath() is { } storage && Overlaps(path) && (MountPointOf(storage) ?? Path.GetDirectoryName(storage)!) is { Length: > 1 } disk && !Overlaps($"{disk}/holdfast-copies")) path = $"{disk}/holdfast-copies";
        if (Directories.FirstOrDefault(directory => Overlap(directory.Path, path)) is { } other)
        {
            var free = $"{Path.GetDirectoryName(Node.Root(Home))!.TrimEnd('/')}/holdfast-copies";
            Report(0, "", $"copies go to {free}: {path} overlaps the store '{other.Share}', and copies in it would be copied again", true);
            path = free;
        }
        Report(0, "", $"copies of other hosts' data go to {path} (store '{name}')");
        if (_isHere && !Exists(path) && Exists(Path.GetDirectoryName(path)!)) NewDirectories.Add(path);
        return (name, path);

        bool Overlaps(string place) => Directories.Any(directory => Overlap(directory.Path, place));
    }

    private IEnumerable<RemoteDrive> FindDrives()
    {
        if (!ReadsHosts) yield break;
        foreach (var (name, storage) in _file.Storage)
        {
            if (_file.Find(name) is not { Presence: HostPresence.Ready, IsLoopback: false, Unsupported: not null } host || host == Node || _file.Holds(host).Count == 0) continue;
            if (ClusterHost.Absolute(storage.Table["path"].Text, host.DefaultHome) is not { } disk) continue;
            var drive = new RemoteDrive($"drive-{ClusterHost.Legal(host.Name)}", host, $"{MountPointOf(disk) ?? disk}/holdfast-copies");
            Report(storage.Line, "sync_routing.allowed_external_storage", $"copies go to {drive.Path} on {Shorten.Text(host.Name)} over SSH (store '{drive.Name}'): create this directory there", true);
            yield return drive;
        }
    }

    private bool ReadOthers()
    {
        var others = _file.Hosts.Where(host => host != Node).ToArray();
        if (!Leads)
        {
            if (others.Length > 0) Report(0, "", $"{HumanFormat.Of(others.Length, "other host")} not included: import the file on the coordinator too, and on each host that will run Holdfast");
            return false;
        }
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var host in others)
        {
            var at = $"hosts.{Shorten.Text(host.Name)}";
            var directories = host.Directories(host.DefaultHome).DistinctBy(directory => directory.Path).ToArray();
            if (host.Presence != HostPresence.Ready) Report(host.Line, at, $"not included: {(host.Presence == HostPresence.Gone ? "it no longer exists" : $"its status is {host.Status}; import again when it is back")}");
            else if (directories.Length == 0) Report(host.Line, at, "not included: it has no data");
            else if (_request.ReadsOthers == false) Report(host.Line, at, "its data is copied once it runs Holdfast and has joined the cluster");
            else if (host.IsLoopback) Report(host.Line, at, "not included: nobody can connect to it; its data is copied once it runs Holdfast and has joined the cluster", true);
            else
            {
                var prefix = ClusterHost.Legal(host.Name);
                while (!names.Add(prefix)) prefix += "-2";
                Report(host.Line, at, $"read over SSH as {string.Join(", ", directories.Select(directory => $"'{HostTree.NameOf(directory.Share, prefix)}'"))}");
            }
        }
        if (names.Count == 0) return false;
        Report(0, "", $"{HumanFormat.Of(names.Count, "other host")} read over SSH until they run Holdfast and have joined the cluster. {_request.File} stays in use: it is read again when it changes", true);
        Report(0, "", "host keys that are not known yet are accepted at the first connection; changed ones are refused", true);
        return true;
    }

    private IEnumerable<ReplicationPlan> Replicate()
    {
        if (_file.Top["auto_sync"].Table["enabled"] is { Switch: false, Line: var line })
        {
            Report(line, "auto_sync.enabled", "nothing is copied between hosts: no job 'replicate'", true);
            yield break;
        }
        var shares = AllShares().ToArray();
        var holders = _file.Hosts.Where(host => StoreOf(host) is not null).ToArray();
        if (CopyCount > holders.Length)
            Report(_file.Routing["replication_target"].Line, "sync_routing.replication_target", $"{HumanFormat.Of(CopyCount, "copy", "copies")} wanted, but only {HumanFormat.Of(holders.Length, "host")} can hold any: {string.Join(", ", holders.Select(host => Shorten.Text(host.Name)).DefaultIfEmpty("none"))}", true);
        var groups = shares.GroupBy(share => string.Join(' ', holders.Where(host => _file.Holds(host).Contains(share.Data)).Select(host => StoreOf(host)!).Distinct().Order(StringComparer.Ordinal))).Where(group => group.Key.Length > 0).ToArray();
        foreach (var group in groups)
            yield return new ReplicationPlan(groups.Length == 1 ? "replicate" : $"replicate-{string.Join('-', group.Select(share => share.Data.Share).Distinct())}", [.. group.Select(share => share.Share)], group.Key.Split(' '));
    }

    /// <summary>The store in which a host holds copies; null if it holds none. Where Holdfast does not run, only a disk that is reached over SSH does.</summary>
    private string? StoreOf(ClusterHost host) => Drives.FirstOrDefault(drive => drive.Host == host)?.Name ?? (host == Node || host.Unsupported is null ? _file.CopiesOf(host) : null);

    private (string Name, string? Region)? FindBucket()
    {
        var s3 = _file.Routing["s3"].Table;
        if (s3["bucket"].Text is not { } bucket || s3["enabled"].Switch == false) return null;
        var pushing = s3["push_enabled_hosts"].Items.Select(host => host.Text).OfType<string>().ToArray();
        foreach (var other in pushing.Select(_file.Find).OfType<ClusterHost>().Where(host => host != Node && Leads)) OtherBucket(other, s3["bucket"].Line, bucket);
        if (pushing.Length == 0) Report(s3["bucket"].Line, "sync_routing.s3.bucket", "not done: no host is named in push_enabled_hosts, so nothing is backed up there", true);
        if (Directories.Count == 0 || !pushing.Contains(Node.Name, StringComparer.OrdinalIgnoreCase)) return null;
        Report(s3["bucket"].Line, "sync_routing.s3.bucket", "its data is backed up there below 'holdfast', with the credentials of the AWS tools; the old objects stay");
        return (bucket, s3["region"].Text);
    }

    private void OtherBucket(ClusterHost host, int line, string bucket)
    {
        var name = Shorten.Text(host.Name);
        if (host.Unsupported is null) Report(line, "sync_routing.s3.bucket", $"{name} backs up its data there once this file is imported on it");
        else Report(line, "sync_routing.s3.bucket", $"not done: {name} backed up its data there, and cannot run Holdfast ({host.Unsupported}). To keep copies there, add a store such as 'cold: {{ kind: s3, bucket: {Shorten.Text(bucket)} }}', and its name to 'to' of the replicate job", true);
    }

    // Shares of hosts that join later have the same names as here.
    private IEnumerable<(string Share, HostData Data)> AllShares() => _file.Hosts
        .Where(host => host.Presence == HostPresence.Ready).SelectMany(host => host.Directories(host.DefaultHome))
        .Select(directory => (directory.Share, directory.Data)).Distinct();

    // The host that leads has copies of all games, so it merges them unless the file forbids that.
    private string[] FindMerged()
    {
        var (rule, role) = (_file.Top["consolidation"].Table, Node.Settings["role"].Text);
        var isExcluded = rule["enabled"].Switch == false
            || rule["excluded_nodes"].Items.Any(host => Node.Name.Equals(host.Text, StringComparison.OrdinalIgnoreCase));
        var isEligible = rule["enabled"].Switch == true
            && (rule["eligible_roles"].Items.ToList() is not { Count: > 0 } roles || roles.Exists(one => one.Text == role));
        var present = Directories.Select(directory => directory.Share).ToArray();
        string[] shares = isExcluded || !(Leads || isEligible) || !present.Contains("games") ? []
            : [.. HostData.OfGames.Intersect(present.Concat(Replications.SelectMany(job => job.Shares)))];
        if (shares.Length > 0)
        {
            Report(rule["enabled"].Line, rule["enabled"].Line > 0 ? "consolidation.enabled" : "",
                $"finished games with 5 moves or more are merged from {string.Join(" and ", shares)}; stop the program that did so before");
        }
        else if (Leads)
        {
            var reason = isExcluded ? "consolidation is switched off for this host" : "this host has no directory for games";
            Report(0, "", $"the games of all hosts are not merged: {reason}", true);
        }
        return shares;
    }

    private ArchivePlan? FindArchive()
    {
        const string Name = "holdfast-archive";
        if (!Leads || Merged.Count == 0) return null;
        var s3 = _file.Routing["s3"].Table;
        var archive = s3["bucket"].Text is { } bucket && s3["enabled"].Switch != false ? new ArchivePlan((bucket, s3["region"].Text), null, Name)
            : Drives is [var drive, ..] ? new ArchivePlan(null, drive.Host, $"{Path.GetDirectoryName(drive.Path)}/{Name}")
            : Disks().Append(Node.Root(Home)).OfType<string>().Select(disk => $"{disk}/{Name}").FirstOrDefault(IsFree) is { } path ? new ArchivePlan(null, null, path)
            : null;
        if (archive is { Bucket: null, Host: null } && Exists(Path.GetDirectoryName(archive.Path)!)) NewDirectories.Add(archive.Path);
        var isOwnDisk = archive is { Bucket: null, Host: null } && !IsRemovable(archive.Path);
        Report(0, "", archive is null ? "no job archives old games: the file names no place for them"
            : $"databases that are merged and 30 days old are moved to {archive.Path} (store 'archive')"
                + (archive.Host is { } host ? $": create this directory on {Shorten.Text(host.Name)}" : "")
                + (isOwnDisk ? ". The file names neither a bucket nor an external disk, so add a store elsewhere to 'to' of the job: archives are the only copies" : ""), true);
        return archive;
    }

    private IEnumerable<string> FindDistributed()
    {
        if (Replications.Count == 0) yield break;
        foreach (var share in HostData.OfSets.Intersect(AllShares().Select(one => one.Share)))
        {
            Report(0, "", $"the job '{share}' distributes the share of that name to hosts that run Holdfast and receive it");
            yield return share;
        }
    }

    private IEnumerable<SharedDirectory> FindReceived()
    {
        if (Node.Root(Home) is not { } root || Node.Settings["skip_sync_receive"].Switch == true) yield break;
        var trains = Node.Settings["training_enabled"].Switch ?? (Node.Trains && !Node.IsCoordinator);
        foreach (var data in HostData.All.Where(data => HostData.OfSets.Contains(data.Share)))
        {
            var path = $"{root}/holdfast-sets/{data.Share}";
            var isExcluded = _file.Unsynced.ContainsKey(Node.Name)
                || (_file.Excluded.TryGetValue(Node.Name, out var excluded) && !HostsFile.Receives(excluded, data));
            if (isExcluded || !IsFree(path) || !(trains || (data.Share == "models" && Node.PlaysItself))) continue;
            Report(0, "", $"the newest set of {data.Share} appears in {path}/current");
            if (_isHere) NewSetDirectories.Add(path);
            yield return new SharedDirectory(data.Share, path, IsReceiver: true);
        }
    }

    private bool IsFree(string path) =>
        !Directories.Any(directory => Overlap(directory.Path, path)) && !(Copies is { } copies && Overlap(copies.Path, path));

    private void Settings()
    {
        if (Thresholds is { } shares && Copies is not null)
            Report(_file.Top["sync_routing"].Line, "sync_routing", $"max-full: {HostContradictions.Percent(shares.MaxFull)}, target-full: {HostContradictions.Percent(shares.TargetFull)}, min-free: {HostContradictions.Percent(shares.MinFree)}; where a disk is fuller, copies go elsewhere and a finding says so");
        foreach (var key in new[] { "max_disk_usage_percent", "target_disk_usage_percent", "min_free_disk_percent", "replication_target" })
            if (_file.Routing[key] is { Line: > 0 } value && value.Number is not (>= 0 and <= 100)) Report(value.Line, $"sync_routing.{key}", "ignored: not a number from 0 to 100", true);
        if (Replications.Count > 0 && _file.Routing["replication_target"].Line is > 0 and var line) Report(line, "sync_routing.replication_target", string.Create(CultureInfo.InvariantCulture, $"copies: {CopyCount}, besides the original"));
        Report(0, "", "SQLite databases in use are copied as consistent snapshots");
        Report(0, "", Leads ? "next: 'holdfast cluster init' here, then let the other hosts join; see docs/cluster/cluster.md" : "next: let this host join the cluster; see docs/cluster/cluster.md");
    }

    private bool Exists(string path) => _request.Paths.Resolve(path).End is { Kind: PathStepKind.Directory };

    private static bool Overlap(string left, string right) => left == right || left.StartsWith(right + "/", StringComparison.Ordinal) || right.StartsWith(left + "/", StringComparison.Ordinal);

    private void Report(int line, string text, string became, bool needsALook = false) => _lines.Add(new ImportedLine(text.Length == 0 ? 0 : line, text, became, needsALook));
}
