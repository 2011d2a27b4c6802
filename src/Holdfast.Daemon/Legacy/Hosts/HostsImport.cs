using System.Globalization;
using Holdfast.Adapters.Files;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Loading;

namespace Holdfast.Daemon.Legacy.Hosts;

/// <summary>What is asked of an import of <c>distributed_hosts.yaml</c>.</summary>
public sealed record HostsRequest
{
    /// <summary>The old file.</summary>
    public required string File { get; init; }

    /// <summary>Its text.</summary>
    public required string Text { get; init; }

    /// <summary>The host whose configuration is written; null for this machine, or the coordinator.</summary>
    public string? Node { get; init; }

    /// <summary>Whether the host reads all others over SFTP, because they do not run Holdfast yet; null if a coordinator does.</summary>
    public bool? ReadsOthers { get; init; }

    /// <summary>Names and addresses of this machine.</summary>
    public IReadOnlyCollection<string> Names { get; init; } = [];

    /// <summary>Looks at paths.</summary>
    public IPathResolver Paths { get; init; } = new SystemPathResolver();

    /// <summary>Reads the home directories of users.</summary>
    public IMachineFiles Machine { get; init; } = new MachineFiles();
}

/// <summary>What came of an import.</summary>
/// <param name="Yaml">The new configuration; null when something was missing.</param>
/// <param name="Lines">What became of the settings; contradictions name two lines.</param>
/// <param name="Errors">What was missing.</param>
public sealed record HostsResult(string? Yaml, IReadOnlyList<ImportedLine> Lines, IReadOnlyList<ConfigError> Errors)
{
    /// <summary>Directories of stores that do not exist yet.</summary>
    public IReadOnlyList<string> NewDirectories { get; init; } = [];

    /// <summary>Directories for received sets, which other users read.</summary>
    public IReadOnlyList<string> NewSetDirectories { get; init; } = [];
}

/// <summary>Turns the <c>distributed_hosts.yaml</c> of a training cluster into the configuration of one of its hosts, and reports settings that contradict each other.</summary>
public static class HostsImport
{
    /// <summary>Whether a text is such a file.</summary>
    public static bool Recognizes(string text)
    {
        var top = new ForeignTable(YamlReader.Read(text, "", []));
        return top["hosts"].Piece is YamlMapping or YamlSequence && top["destinations"].Line == 0 && top["sources"].Line == 0;
    }

    /// <summary>Adds what is wrong with the file of <c>cluster.hosts</c> to the warnings: a mistake in it must not keep the daemon from starting.</summary>
    public static ConfigResult AddProblems(ConfigResult result)
    {
        ArgumentNullException.ThrowIfNull(result);
        if (result.Config is not { Cluster.HostsFile: { } file } config) return result;
        return result with { Warnings = [.. result.Warnings, .. HostInventory.Load(file, new SystemPathResolver(), config.IsPrivileged).Problems] };
    }

    /// <summary>Reads the old file, and writes the new configuration as text.</summary>
    public static HostsResult Import(HostsRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var errors = new List<ConfigError>();
        var root = YamlReader.Read(request.Text, request.File, errors);
        if (errors.Count > 0) return new HostsResult(null, [], errors);
        var file = new HostsFile(root!);
        var hosts = new Origin(OriginKind.File, request.File, Math.Max(1, file.Top["hosts"].Line));
        if (file.Hosts.Count == 0) return new HostsResult(null, [], [new ConfigError(hosts, "hosts", file.Top["hosts"].Piece?.Show ?? "nothing", "a mapping with the hosts of the cluster by name")]);
        if (request.Node is { } wanted && file.Find(wanted) is null)
        {
            var names = file.Hosts.Select(host => host.Name).ToArray();
            var advice = SpellingSuggestion.Of(wanted, names) is { } similar ? $"did you mean '{Shorten.Text(similar)}'?" : null;
            return new HostsResult(null, [], [new ConfigError(hosts, "hosts", $"no host '{Shorten.Text(wanted)}'", $"one of {string.Join(", ", names.Select(Shorten.Text))}", advice)]);
        }
        var lines = new List<ImportedLine>();
        if (Choose(request, file, lines) is not { } node)
            return new HostsResult(null, [], [new ConfigError(hosts, "hosts", "no host with data that is ready", "a host to configure", "choose one with --node")]);
        var plan = new HostsPlan(request, file, node, lines);
        if (plan.IsEmpty)
            return new HostsResult(null, [], [new ConfigError(new Origin(OriginKind.File, request.File, node.Line), $"hosts.{Shorten.Text(node.Name)}", "a host without data that holds no copies", "a host with data: there is nothing to configure on this one")]);
        lines.AddRange(new HostContradictions(file).Find());
        lines.AddRange(HostsSettings.Report(file));
        foreach (var (path, table) in Tables(file))
            foreach (var (key, first, last) in table.Doubled) lines.Add(new ImportedLine(first, Shorten.Text(path + key), string.Create(CultureInfo.InvariantCulture, $"ignored: line {last} sets it again"), true));
        Unknown(file, lines);
        return new HostsResult(HostsYaml.Write(plan, request), [.. lines.OrderBy(line => line.Line == 0).ThenBy(line => line.Line)], [])
        {
            NewDirectories = plan.NewDirectories,
            NewSetDirectories = plan.NewSetDirectories,
        };
    }

    private static ClusterHost? Choose(HostsRequest request, HostsFile file, List<ImportedLine> lines)
    {
        ClusterHost? node;
        string why;
        if (request.Node is { } wanted) (node, why) = (file.Find(wanted), "as --node says");
        // An address that every machine has for itself says nothing.
        else if (file.Hosts.FirstOrDefault(host => !host.IsLoopback && Is(host.Address)) is { } byAddress) (node, why) = (byAddress, "which has an address of this machine");
        else if (file.Hosts.FirstOrDefault(host => Is(host.Name) || Is(host.Settings["tailscale_ip"].Text)) is { } byName) (node, why) = (byName, "which is this machine");
        else (node, why) = (file.Coordinator, "the coordinator, because no host has the name or an address of this machine; choose another one with --node");
        if (node is not null) lines.Add(new ImportedLine(0, "", $"this is the configuration of {Shorten.Text(node.Name)}, {why}", request.Node is null));
        return node;

        bool Is(string? name) => name is not null && request.Names.Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    private static IEnumerable<(string Path, ForeignTable Table)> Tables(HostsFile file)
    {
        yield return ("", file.Top);
        yield return ("hosts.", file.Top["hosts"].Table);
        foreach (var (key, value) in file.Top.All) if (key != "hosts") yield return (key + ".", value.Table);
        foreach (var host in file.Hosts) yield return ($"hosts.{host.Name}.", host.Settings);
    }

    // Lists that name hosts which do not exist, and words that no version of the old programs knew.
    private static void Unknown(HostsFile file, List<ImportedLine> lines)
    {
        foreach (var (path, list) in new[] { ("sync_routing.excluded_hosts", file.Routing["excluded_hosts"]), ("sync_routing.allowed_external_storage", file.Routing["allowed_external_storage"]),
            ("sync_routing.priority_hosts", file.Routing["priority_hosts"]), ("auto_sync.exclude_hosts", file.Top["auto_sync"].Table["exclude_hosts"]), ("p2p_voters", file.Top["p2p_voters"]) })
        {
            foreach (var item in list.Items)
                if (HostsFile.NameOf(item) is { } name && file.Find(name) is null) lines.Add(new ImportedLine(item.Line, $"{path}: {Shorten.Text(name)}", "ignored: there is no host of this name", true));
        }
        foreach (var host in file.Hosts.Where(host => !host.HasKnownStatus))
            lines.Add(new ImportedLine(host.Settings["status"].Line, $"hosts.{Shorten.Text(host.Name)}.status", "unknown status: the host is treated as ready", true));
    }
}
