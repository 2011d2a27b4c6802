using System.Globalization;
using System.Text;
using Holdfast.Daemon.Configuration;
using Holdfast.State.Merging;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>Writes the configuration of a host of a <c>distributed_hosts.yaml</c>.</summary>
internal static class HostsYaml
{
    /// <summary>The text of the new file.</summary>
    public static string Write(HostsPlan plan, HostsRequest request)
    {
        var text = new StringBuilder();
        text.Append(ConfigSchema.Modeline).Append('\n');
        text.Append("# Imported from ").Append(Shorten.Line(request.File)).Append(" for ").Append(Shorten.Text(plan.Node.Name)).Append(". All settings: docs/reference/configuration.md\n\n");
        Cluster(text, plan, request.File);
        text.Append("stores:\n");
        foreach (var directory in plan.Directories) Own(text, plan, directory);
        if (plan.Copies is var (name, path)) Copies(text, plan, name, path);
        foreach (var received in plan.Received) text.Append("  ").Append(ConfigInit.EntryOf(received)).Append('\n');
        foreach (var drive in plan.Drives) Drive(text, plan, drive);
        if (plan.Archive is { } archive) Archive(text, plan, archive);
        if (plan.Bucket is { } bucket) Bucket(text, plan, bucket.Name, bucket.Region);
        Jobs(text, plan);
        return text.ToString();
    }

    private static void Cluster(StringBuilder text, HostsPlan plan, string file)
    {
        var settings = new StringBuilder();
        if (plan.ReadsHosts) settings.Append("  hosts: ").Append(YamlText.Scalar(file)).Append('\n');
        if (plan.Coordinators is { Count: > 0 } coordinators) settings.Append("  coordinators: [").AppendJoin(", ", coordinators.Select(YamlText.Quoted)).Append("]\n");
        if (plan.Listens)
        {
            settings.Append(CultureInfo.InvariantCulture, $"  listen: \"*:{NodeAddressShape.DefaultPort}\"\n");
            if (plan.Node.IsReachable && HostsPlan.AddressesOf(plan.Node).ToArray() is { Length: > 0 } addresses)
                settings.Append("  addresses: [").AppendJoin(", ", addresses.Select(YamlText.Quoted)).Append("]\n");
        }
        if (plan.Node.Zone is { } zone) settings.Append("  zone: ").Append(YamlText.Scalar(zone)).Append('\n');
        if (plan.Node.IsEphemeral) settings.Append("  leaving: [sigterm]\n");
        if (settings.Length > 0) text.Append("cluster:\n").Append(settings).Append('\n');
    }

    private static void Own(StringBuilder text, HostsPlan plan, HostDirectory directory)
    {
        text.Append("  ").Append(directory.Share).Append(":\n    kind: local\n    path: ").Append(YamlText.Scalar(directory.Path)).Append("\n    share: ").Append(directory.Share).Append('\n');
        if (plan.Node.IsEphemeral || plan.Node.IsInMemory) text.Append("    ephemeral: true\n");
        if (plan.IsRemovable(directory.Path)) text.Append("    removable: true\n");
    }

    private static void Copies(StringBuilder text, HostsPlan plan, string name, string path)
    {
        text.Append("\n  # Copies of other hosts' data\n  ").Append(name).Append(":\n    kind: local\n    path: ").Append(YamlText.Scalar(path)).Append('\n');
        if (plan.IsRemovable(path)) text.Append("    removable: true\n");
        Thresholds(text, plan);
    }

    private static void Drive(StringBuilder text, HostsPlan plan, RemoteDrive drive)
    {
        Sftp(text.Append("\n  # Copies on the disk of a host that does not run Holdfast\n"), plan, drive);
        Thresholds(text, plan);
    }

    private static void Archive(StringBuilder text, HostsPlan plan, ArchivePlan archive)
    {
        text.Append("\n  # Old databases whose games are merged\n");
        if (archive.Bucket is var (bucket, region)) S3(text, "archive", bucket, region, archive.Path);
        else if (archive.Host is { } host) Sftp(text, plan, new RemoteDrive("archive", host, archive.Path));
        else text.Append("  archive:\n    kind: local\n    path: ").Append(YamlText.Scalar(archive.Path))
            .Append(plan.IsRemovable(archive.Path) ? "\n    removable: true\n" : "\n");
    }

    private static void Sftp(StringBuilder text, HostsPlan plan, RemoteDrive drive)
    {
        var host = drive.Host;
        text.Append("  ").Append(drive.Name).Append(":\n    kind: sftp\n    host: ").Append(YamlText.Scalar(host.SshAddress)).Append('\n');
        if (host.Port is { } port) text.Append(CultureInfo.InvariantCulture, $"    port: {port}\n");
        if (host.User is { } user) text.Append("    user: ").Append(YamlText.Scalar(user)).Append('\n');
        if (ClusterHost.Absolute(host.Settings["ssh_key"].Text, plan.Home) is { } key) text.Append("    identity: ").Append(YamlText.Scalar(key)).Append('\n');
        text.Append("    host-key: new\n    path: ").Append(YamlText.Scalar(drive.Path)).Append("\n    removable: true\n");
    }

    private static void Thresholds(StringBuilder text, HostsPlan plan)
    {
        if (plan.Thresholds is not { } shares) return;
        text.Append("    max-full: ").Append(HostContradictions.Percent(shares.MaxFull)).Append("\n    target-full: ").Append(HostContradictions.Percent(shares.TargetFull));
        text.Append("\n    min-free: ").Append(HostContradictions.Percent(shares.MinFree)).Append('\n');
    }

    private static void Bucket(StringBuilder text, HostsPlan plan, string bucket, string? region)
    {
        text.Append("\n  # Backups in S3, with the credentials of the AWS tools\n");
        foreach (var directory in plan.Directories)
            S3(text, $"s3-{directory.Share}", bucket, region, $"holdfast/{ClusterHost.Legal(plan.Node.Name)}/{directory.Share}");
    }

    private static void S3(StringBuilder text, string name, string bucket, string? region, string prefix)
    {
        text.Append("  ").Append(name).Append(":\n    kind: s3\n    bucket: ").Append(YamlText.Scalar(bucket));
        text.Append("\n    region: ").Append(YamlText.Scalar(region ?? "us-east-1"));
        text.Append("\n    prefix: ").Append(YamlText.Scalar(prefix)).Append('\n');
    }

    private static void Games(StringBuilder text, HostsPlan plan, string share)
    {
        var suffix = share == "games" ? "" : $"-{share}";
        text.Append(CultureInfo.InvariantCulture, $"  merge{suffix}:\n    kind: consolidate\n    from: {share}\n");
        if (share != "games") text.Append("    to: games\n");
        text.Append("    key: games.game_id\n    into: \"canonical_{board_type}_{num_players}p.db\"\n");
        text.Append("    where: ").Append(YamlText.Scalar(GameRules.Finished)).Append('\n');
        if (plan.Archive is null || share != "games") return;
        text.Append("  archive: { kind: archive, from: games, to: archive, min-age: 30d, only-if: merge }\n");
    }

    // The stores have the names that 'import' and 'cluster join --receive' give them.
    private static void Sets(StringBuilder text, string share)
    {
        text.Append(CultureInfo.InvariantCulture, $"  {share}:\n    kind: distribute\n    from: {share}\n");
        text.Append(CultureInfo.InvariantCulture, $"    to: [\"role:trainer\", {share}, {share}-sets]\n    combine: files\n");
        text.Append(share == "models" ? "    include: [\"canonical_*\", \"*best*\"]\n"
            : "    fresh-within: 6h\n    # when-stale: export   # a hook that makes new files\n");
    }

    private static void Jobs(StringBuilder text, HostsPlan plan)
    {
        if (plan.Replications.Count == 0 && plan.Bucket is null && plan.Merged.Count == 0) return;
        text.Append("\njobs:\n");
        foreach (var job in plan.Replications)
        {
            text.Append("  ").Append(job.Name).Append(":\n    kind: replicate\n    shares: [").AppendJoin(", ", job.Shares).Append("]\n    to: [").AppendJoin(", ", job.Stores).Append("]\n");
            text.Append(CultureInfo.InvariantCulture, $"    copies: {plan.CopyCount}\n");
        }
        foreach (var share in plan.Merged) Games(text, plan, share);
        foreach (var share in plan.Distributed) Sets(text, share);
        if (plan.Bucket is null) return;
        foreach (var directory in plan.Directories) text.Append("  backup-").Append(directory.Share).Append(": { kind: backup, from: ").Append(directory.Share).Append(", to: [s3-").Append(directory.Share).Append("], every: 1h }\n");
    }
}
