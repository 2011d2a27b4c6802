using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>Reports the settings of a <c>distributed_hosts.yaml</c> without a counterpart: each once, with the reason. Values are not shown, because some may be secret.</summary>
internal static class HostsSettings
{
    private const string Continuous = "not needed: files are copied as they change";
    private const string Peers = "not needed: nodes find each other through coordinators, and those that nobody can reach connect by themselves";
    private const string Programs = "not imported: settings of the programs that play and train";
    private const string People = "not imported: for people and the tools of providers";
    private const string Unknown = "not imported: unknown setting";

    // The longest key that a setting begins with decides. Null: it has a counterpart, which is reported elsewhere.
    private static readonly Dictionary<string, string?> Reasons = new(StringComparer.Ordinal)
    {
        ["sync_routing.max_disk_usage_percent"] = null,
        ["sync_routing.target_disk_usage_percent"] = null,
        ["sync_routing.min_free_disk_percent"] = null,
        ["sync_routing.replication_target"] = null,
        ["sync_routing.excluded_hosts"] = null,
        ["sync_routing.excluded_hosts.reason"] = People,
        ["sync_routing.allowed_external_storage"] = null,
        ["sync_routing.priority_hosts"] = "not needed: copies go to other zones first, then to where there is room",
        ["sync_routing.underserved_configs"] = Programs,
        ["sync_routing.s3.enabled"] = null,
        ["sync_routing.s3.bucket"] = null,
        ["sync_routing.s3.region"] = null,
        ["sync_routing.s3.prefix"] = null,
        ["sync_routing.s3.push_enabled_hosts"] = null,
        ["sync_routing.s3.sync_interval"] = Continuous,
        ["sync_routing.s3"] = "not imported: nodes get data from each other, and 'holdfast restore' gets it from the bucket",
        ["auto_sync.enabled"] = null,
        ["auto_sync.exclude_hosts"] = null,
        ["auto_sync.bandwidth_limit_mbps"] = null,
        ["auto_sync.host_bandwidth_overrides"] = null,
        ["auto_sync.interval_seconds"] = Continuous,
        ["auto_sync.gossip_interval_seconds"] = Continuous,
        ["auto_sync.min_games_to_sync"] = Continuous,
        ["auto_sync.skip_nfs_sync"] = "not needed: copies on one file system count as one",
        ["auto_sync.max_concurrent_syncs"] = "not needed: each node limits its own transfers",
        ["elo_sync"] = "not imported: a service of the programs that play; its database is copied only if it is in a shared directory",
        ["p2p_voters"] = Peers,
        ["protocols"] = Peers,
        ["provider_timeouts"] = Peers,
        ["consolidation.enabled"] = null,
        ["consolidation.eligible_roles"] = null,
        ["consolidation.excluded_nodes"] = null,
        ["consolidation"] = "not needed: databases are merged every five minutes, new games only",
        ["disk_management"] = "not imported: Holdfast does not remove old copies that other programs made; delete them, or they are copied as if they belonged to the host",
        ["hosts.ssh_host"] = null,
        ["hosts.ssh_user"] = null,
        ["hosts.ssh_port"] = null,
        ["hosts.ssh_key"] = null,
        ["hosts.ssh_proxy"] = "not imported: set ProxyJump for these hosts in ssh_config",
        ["hosts.tailscale_ip"] = null,
        ["hosts.ringrift_path"] = null,
        ["hosts.role"] = null,
        ["hosts.status"] = null,
        ["hosts.is_ephemeral"] = null,
        ["hosts.nat_blocked"] = null,
        ["hosts.force_relay_mode"] = null,
        ["hosts.storage_paths"] = Unknown,
        ["hosts.storage_paths.games"] = null,
        ["hosts.storage_paths.models"] = null,
        ["hosts.storage_paths.training_data"] = null,
        ["hosts.storage_paths.checkpoints"] = null,
        ["hosts.storage_paths.sync_incoming"] = null,
        ["hosts.storage_paths.logs"] = "not shared: logs of the programs that play and train",
        ["hosts.use_external_storage"] = null,
        ["hosts.external_storage_path"] = null,
        ["hosts.sync_to_mac_studio_owc"] = "not needed: all shares are copied to all hosts that hold copies",
        ["hosts.skip_sync_receive"] = null,
        ["hosts.storage_type"] = null,
        ["hosts.selfplay_enabled"] = null,
        ["hosts.training_enabled"] = null,
        ["hosts.export_enabled"] = Programs,
        ["hosts.gauntlet_enabled"] = Programs,
        ["hosts.disable_gpu_tree"] = Programs,
        ["hosts.venv_activate"] = Programs,
        ["hosts.region"] = null,
        ["hosts.is_container"] = null,
        ["hosts.vast_instance_id"] = null,
        ["hosts.runpod_id"] = null,
        ["hosts.note"] = People,
        ["hosts.memory_gb"] = People,
        ["hosts.cpus"] = People,
        ["hosts.gpu"] = People,
        ["hosts.gpu_vram_gb"] = People,
        ["hosts.bandwidth_mbps"] = People,
        ["hosts.nebius_id"] = People,
        ["hosts.vultr_id"] = People,
        ["hosts.hetzner_id"] = People,
        ["hosts.lambda_id"] = People,
        ["hosts.aws_instance_id"] = People,
        ["hosts.p2p_enabled"] = Peers,
        ["hosts.p2p_voter"] = Peers,
        ["hosts.p2p_priority_boost"] = Peers,
        ["hosts.p2p_public_port"] = Peers,
        ["hosts.relay_primary"] = Peers,
        ["hosts.relay_secondary"] = Peers,
        ["hosts.relay_capable"] = Peers,
        ["hosts.socks5_port"] = Peers,
        ["hosts.needs_userspace_tailscale"] = Peers,
    };

    /// <summary>One line for each reason, with all settings it applies to.</summary>
    public static IEnumerable<ImportedLine> Report(HostsFile file)
    {
        var keys = Keys(file).Where(key => Reason(key.Path) is not null).DistinctBy(key => key.Path).GroupBy(key => Reason(key.Path)!);
        return keys.Select(group => new ImportedLine(group.Min(key => key.Line), string.Join(", ", group.Select(key => Shorten.Text(key.Path))), group.Key, group.Key == Unknown));
    }

    private static string? Reason(string path)
    {
        for (var at = path; at.Length > 0; at = at[..Math.Max(0, at.LastIndexOf('.'))])
            if (Reasons.TryGetValue(at, out var reason)) return reason;
        return Unknown;
    }

    private static IEnumerable<(string Path, int Line)> Keys(HostsFile file)
    {
        foreach (var (key, value) in file.Top.All)
        {
            if (key.StartsWith("x-", StringComparison.Ordinal)) continue;
            var values = key == "hosts" ? value.Table.All.Select(host => host.Value) : [value];
            foreach (var found in values.SelectMany(one => Leaves(key, one))) yield return found;
        }
    }

    private static IEnumerable<(string Path, int Line)> Leaves(string path, ForeignValue value)
    {
        // What these name are hosts, not settings.
        if (path is "auto_sync.host_bandwidth_overrides" or "provider_timeouts") return [(path, value.Line)];
        return value.Piece switch
        {
            YamlMapping { Pairs.Count: > 0 } => value.Table.All.SelectMany(pair => Leaves($"{path}.{pair.Key}", pair.Value)),
            YamlSequence list when list.Items.Any(item => item is YamlMapping) => value.Items.SelectMany(item => Leaves(path, item)),
            _ => [(path, value.Line)],
        };
    }
}
