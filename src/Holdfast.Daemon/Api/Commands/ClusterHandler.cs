using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Cluster;
using Holdfast.Daemon.Cluster.Copying;
using Holdfast.Daemon.Cluster.Identity;
using Holdfast.Daemon.Cluster.Peers;
using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Cluster;

namespace Holdfast.Daemon.Api.Commands;

/// <summary><c>cluster init|token|join</c>: which machines belong together.</summary>
internal static class ClusterHandler
{
    private const int MaxUses = 1000;
    private static readonly TimeSpan Longest = TimeSpan.FromDays(30);

    // Further parts of the command have handlers of their own.
    private static readonly Dictionary<string, Command> Parts = new(StringComparer.Ordinal)
    {
        ["init"] = InitAsync,
        ["token"] = TokenAsync,
        ["join"] = JoinAsync,
        ["nodes"] = ClusterNodesHandler.NodesAsync,
        ["wait"] = ClusterWaitHandler.RunAsync,
        ["drain"] = ClusterNodesHandler.DrainAsync,
        ["revoke"] = ClusterNodesHandler.RevokeAsync,
        ["forget"] = ClusterForgetHandler.RunAsync,
        ["promote"] = ClusterNodesHandler.PromoteAsync,
    };

    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        if (!Parts.TryGetValue(call.FirstArg("a command"), out var part)) throw new UsageException($"cluster: expected one of {string.Join(", ", Parts.Keys)}");
        try { return await part(call, cancellation); }
        catch (RegistryException e)
        {
            await call.Sink.ErrorAsync($"holdfast: {e.Message}", cancellation);
            return ExitCode.Failed;
        }
    }

    private static async Task<ExitCode> InitAsync(CommandCall call, CancellationToken cancellation)
    {
        var config = call.Services.Config;
        if (Load(call) is { } known) throw new UsageException($"this machine already belongs to a cluster, as {known.Name}; create a join token for others with: holdfast cluster token");
        var identity = Changed(() => ClusterIdentity.Create(config.StateDirectory, NameOf(call), call.Services.Time));
        await call.NoteAsync("cluster init", identity.Name);
        await call.Sink.OutputAsync($"Created a cluster. This machine is its first coordinator, {identity.Name}.", cancellation);
        await call.Sink.OutputAsync("Its root key is cluster/authority.key in the state directory, and only there: back it up.", cancellation);
        if (!config.Cluster.Listen.IsOn)
            await call.Sink.OutputAsync($"Next: let other nodes connect; add this to the configuration{(call.Services.Gate.Daemon is null ? "" : ", and run 'holdfast config reload'")}:\n\n  cluster:\n    listen: \"*:7443\"\n", cancellation);
        await ReportStartAsync(call, isNew: true, cancellation);
        await call.Sink.OutputAsync("Then: holdfast cluster token     create a token with which another machine joins", cancellation);
        return ExitCode.Done;
    }

    private static async Task<ExitCode> TokenAsync(CommandCall call, CancellationToken cancellation)
    {
        var identity = Load(call) ?? throw new UsageException("this machine belongs to no cluster; create one with: holdfast cluster init");
        if (identity.Authority is not { } authority || call.Services.OpenRegistry is not { } open) throw new UsageException("only coordinators create join tokens; run this command on one of them");
        var role = PeerCertificate.RoleOf(call.Option("role") ?? "ephemeral") ?? throw new UsageException("cluster token: --role: expected ephemeral, source, storage or coordinator");
        if (role == NodeRole.Coordinator && !authority.IsRoot) throw new UsageException("only the cluster's first coordinator can admit coordinators: it has the root key; run this command there");
        var uses = int.TryParse(call.Option("uses") ?? "1", out var number) && number is > 0 and <= MaxUses ? number : throw new UsageException($"cluster token: --uses: expected a number from 1 to {MaxUses}");
        var shape = new DurationShape(TimeSpan.FromMinutes(1));
        var lasts = shape.Parse(call.Option("valid") ?? "1h", new ParseContext("/")) is TimeSpan time && time <= Longest ? time : throw new UsageException($"cluster token: --valid: expected {shape.Expected}, at most 30d");
        var config = call.Services.Config.Cluster;
        var addresses = PeerNetwork.AddressesOf(config, config.Listen.Port)
            .Concat(identity.View?.Nodes.Where(node => node.Role == NodeRole.Coordinator && node.Id != identity.Id).SelectMany(node => node.Addresses) ?? []).Distinct(StringComparer.Ordinal).ToArray();
        if (addresses.Length == 0) throw new UsageException("other machines cannot reach this coordinator; set cluster.listen in the configuration, such as \"*:7443\"");
        var secret = JoinTokenText.NewSecret();
        var expires = call.Services.Time.GetUtcNow() + lasts;
        var registry = await open(cancellation);
        var inherits = call.Option("replaces") is { } machine ? await ClusterReplacement.FindTreesAsync(registry, machine, cancellation) : [];
        await registry.AddTokenAsync(new JoinToken(JoinTokenText.Digest(secret), role, uses, expires) { Inherits = inherits }, cancellation);
        await call.NoteAsync("cluster token", PeerCertificate.WordOf(role));
        var text = new JoinTokenText(addresses, PeerCertificate.FingerprintOf(identity.Root), secret).Format();
        await call.RowAsync(new JoinTokenRow { Token = text, Role = PeerCertificate.WordOf(role), Uses = uses, Expires = expires, Replaces = call.Option("replaces") }, RowJson.Default.JoinTokenRow, cancellation);
        return ExitCode.Done;
    }

    private static async Task<ExitCode> JoinAsync(CommandCall call, CancellationToken cancellation)
    {
        JoinTokenText token;
        try { token = JoinTokenText.Parse(call.Needed("token")); }
        catch (FormatException e) { throw new UsageException($"cluster join: {e.Message}"); }
        if (Load(call) is { View: not { MustJoinAgain: true } } known)
        {
            if (PeerCertificate.FingerprintOf(known.Root) != token.Fingerprint)
                throw new UsageException($"this machine belongs to another cluster, as {known.Name}; to leave that, stop the daemon and remove the directory cluster in {call.Services.Config.StateDirectory}");
            // Machines that start afresh may run this each time.
            if (call.Has("again") is false)
            {
                await call.Sink.OutputAsync($"This machine belongs to the cluster already, as {known.Name}.", cancellation);
                return await ClusterReplacement.FetchAsync(call, known, cancellation);
            }
        }
        var isNew = Load(call) is null;
        // The coordinator may have moved since it made the token.
        token = token with { Coordinators = [.. call.Services.Config.Cluster.Coordinators.Union(token.Coordinators, StringComparer.Ordinal)] };
        ClusterIdentity identity;
        try { identity = await JoinClient.JoinAsync(call.Services.Config.StateDirectory, token, NameOf(call), call.Services.Time, cancellation); }
        catch (Exception e) when (e is JoinException or IOException or UnauthorizedAccessException)
        {
            await call.Sink.ErrorAsync($"holdfast: cannot join: {e.Message}", cancellation);
            return ExitCode.Failed;
        }
        await call.NoteAsync("cluster join", identity.Name);
        await call.Sink.OutputAsync($"Joined the cluster as {identity.Name}, with the role {PeerCertificate.WordOf(identity.Role)}.", cancellation);
        var shares = call.Services.Config.Stores.Where(store => store.Share is not null).Select(store => store.Share!).ToArray();
        if (shares.Length > 0) await call.Sink.OutputAsync($"Shared with it: {string.Join(", ", shares)}.", cancellation);
        else if (identity.Role is NodeRole.Ephemeral or NodeRole.Source && call.Services.Config.Stores.All(store => store.Receive is null))
            await call.Sink.OutputAsync("Nothing is shared yet: add 'share: NAME' to a store in the configuration.", cancellation);
        var fetched = await ClusterReplacement.FetchAsync(call, identity, cancellation);
        await ReportStartAsync(call, isNew, cancellation);
        return fetched;
    }

    internal static ClusterIdentity? Load(CommandCall call) => Changed(() => ClusterIdentity.Load(call.Services.Config.StateDirectory, call.Services.Time));

    /// <summary>The copies that this node holds of a share of its own, or of its merged databases.</summary>
    internal static IEnumerable<HeldCopy> FindOwnCopies(CommandCall call, string store)
    {
        var config = call.Services.Config;
        var shares = config.Stores.Concat(SharedData.MergedShares(config).Select(merged => merged.Store))
            .Where(one => one.Name == store && one.Share is not null).Select(one => one.Share).ToList();
        if (shares.Count == 0 || Load(call) is not { } node) return [];
        return CopyRuns.ReadCopies(config).Where(copy => copy.Node == node.Id && shares.Contains(copy.Share));
    }

    private static T Changed<T>(Func<T> work)
    {
        try { return work(); }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { throw new UsageException($"cluster: {e.Message}"); }
    }

    private static string NameOf(CommandCall call)
    {
        var name = (call.Option("name") ?? Environment.MachineName).Trim();
        return name.Length is > 0 and <= 64 && !name.Any(char.IsControl) ? name : throw new UsageException("cluster: --name: expected a name of 1 to 64 characters");
    }

    // A daemon notices by itself that its machine belongs to a cluster now, but not that it is another node.
    internal static ValueTask ReportStartAsync(CommandCall call, bool isNew, CancellationToken cancellation) => call.Sink.OutputAsync(call.Services.Gate.Daemon is not null
        ? isNew ? "The daemon takes part from now on." : "Next: holdfast config reload     let the daemon use the new identity"
        : "Next: holdfast daemon            start the daemon; to start it with the machine: holdfast service install", cancellation);
}
