using Holdfast.Adapters.Networking;
using Holdfast.Engine.Abstractions;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Directories on SFTP servers.</summary>
internal sealed class SftpKind() : NetworkStoreKind<SftpStoreOptions>("sftp", "a directory on an SSH server", new SftpStoreOptions { Host = "", Path = "" })
{
    private const string NewHosts = "new";
    private const string KnownHosts = "known";

    /// <inheritdoc/>
    public override IReadOnlyList<StoreOption> Options =>
    [
        Directory with { Set = static (options, path) => (SftpStoreOptions)options with { Path = (string)path } },
        Text("host", "a host, or an alias of ssh_config", "Host name of the server.", (options, host) => options with { Host = host }) with { IsRequired = true },
        Text("user", "the name of an account", "User name on the server.", (options, user) => options with { User = user }) with { DefaultInWords = "from ssh_config, or the current user" },
        Option<int>("port", new CountValue(1, 65535), "Port of the server.", (options, port) => options with { Port = port }) with { DefaultInWords = "from ssh_config, or 22" },
        File("identity", "Private key file.", (options, file) => options with { Identity = file }) with { DefaultInWords = "from ssh_config and the SSH agent" },
        Secret("ssh-password", "Password of the user on the server: file:PATH, env:NAME or command:PROGRAM.", (options, password) => options with { Password = password }) with { DefaultInWords = "none" },
        File("ssh-config", "ssh_config file to use instead of the user's and the system's.", (options, file) => options with { ConfigFile = file }) with
        {
            NamesProgram = true,
            DefaultInWords = "the user's and the system's",
        },
        Choice("host-key", new ChoiceValue(KnownHosts, NewHosts),
            "Accept only known host keys (known), or also record those of new servers (new). A changed host key is always refused.",
            (options, hosts) => options with { TakesNewHosts = hosts == NewHosts }) with { Default = KnownHosts },
        Parallel,
        Count("connections", 1, 16, "Maximum number of connections; each is a process here and on the server.", options => options.Connections, (options, count) => options with { Connections = count }),
        Switch("fsync", "Flush each file to disk on the server before renaming it into place.", options => options.Syncs, (options, isFlushed) => options with { Syncs = isFlushed }),
        Switch("commands", "Allow running commands on the server: `sync -f` to flush many files at once, getfacl to read access control lists, and python3 or sqlite3 to read databases in use.",
            options => options.RunsCommands, (options, isAllowed) => options with { RunsCommands = isAllowed }),
        Bandwidth,
    ];

    /// <inheritdoc/>
    internal override async ValueTask<IStore> OpenAsync(StoreSettings settings, TimeProvider time, CancellationToken cancellation)
    {
        var options = settings.Options<SftpStoreOptions>(time) with
        {
            IsSource = settings.IsSource,
            KeepsOwnAccess = settings.KeepsOwnAccess,
            IsOfBackup = settings.IsOfBackup,
            SavesInnerStore = settings.SavesInnerStore,
        };
        return await SftpStore.OpenAsync(settings.Name, options with { Databases = settings.Databases, Account = new SshAccount(settings.SshConnections, options.Server) }, cancellation);
    }
}
