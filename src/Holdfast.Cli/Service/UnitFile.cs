using System.Globalization;
using System.Text;
using Holdfast.Cli.Host;
using Holdfast.Daemon.Configuration;

namespace Holdfast.Cli.Service;

/// <summary>Writes the systemd unit of the service.</summary>
internal static class UnitFile
{
    private const int KnowsRestartSteps = 254;
    private static readonly TimeSpan Stop = TimeSpan.FromSeconds(90);

    /// <summary>The unit's text.</summary>
    public static string Write(UnitNeeds needs)
    {
        var text = new StringBuilder();
        text.Append("""
            # Written by 'holdfast service install'. Overwritten by the next install.
            # For your own changes use a drop-in: systemctl edit holdfast
            [Unit]
            Description=Holdfast data mirroring and backup
            After=local-fs.target remote-fs.target nss-user-lookup.target time-sync.target
            # Never give up: an unavailable store may come back later.
            StartLimitIntervalSec=0

            [Service]
            Type=notify

            """);
        text.Append("ExecStart=").Append(Word(needs.Executable)).Append(" daemon --config ").Append(Word(needs.Layout.ConfigFile)).Append(" --state ").Append(Word(needs.Layout.StateDirectory)).Append('\n');
        text.Append("ExecReload=").Append(Word(needs.Executable)).Append(" config reload --config ").Append(Word(needs.Layout.ConfigFile)).Append(" --state ").Append(Word(needs.Layout.StateDirectory)).Append('\n');
        text.Append("User=").Append(ServiceLayout.Account).Append("\nGroup=").Append(ServiceLayout.Account).Append('\n');
        Restarting(text, needs);
        Directories(text, needs);
        Powers(text, needs);
        if (needs.HasPrivilegedHooks) text.Append("\n# No sandbox: privileged hooks would be in it too.\n");
        else Walls(text, needs);
        text.Append("Environment=DOTNET_EnableDiagnostics=0 DOTNET_NOLOGO=1\n");
        text.Append("\n[Install]\nWantedBy=multi-user.target\n");
        return text.ToString();
    }

    private static void Restarting(StringBuilder text, UnitNeeds needs)
    {
        text.Append("WatchdogSec=60s\nRestart=on-failure\n");
        // What fails for good must not be tried every two seconds for ever: older ones cannot wait longer each time.
        text.Append(needs.SystemdVersion >= KnowsRestartSteps ? "RestartSec=2s\nRestartSteps=6\nRestartMaxDelaySec=5min\n" : "RestartSec=10s\n");
        text.Append("# Do not restart after a configuration error.\nRestartPreventExitStatus=2\n");
        var stop = needs.SavesDataAtEnd ? Stop + ClusterConfig.MaxLeavingTime : Stop;
        text.Append(CultureInfo.InvariantCulture, $"TimeoutStopSec={stop.TotalSeconds}s\n# A process that hangs ignores SIGABRT too.\nTimeoutAbortSec=10s\n");
    }

    private static void Directories(StringBuilder text, UnitNeeds needs)
    {
        var isLimited = needs is { HasPrivilegedHooks: false, HasRootStore: false };
        text.Append(isLimited ? "\n# Writable: its own directories and the configured stores.\nProtectSystem=strict\n" : "\n");
        text.Append("UMask=0077\nRuntimeDirectory=holdfast\nRuntimeDirectoryMode=0750\n");
        var state = needs.Layout.StateDirectory;
        if (state == new ServiceLayout().StateDirectory) text.Append("StateDirectory=holdfast\nStateDirectoryMode=0700\n");
        else if (isLimited) text.Append("ReadWritePaths=").Append(Quoted(state)).Append('\n');
        if (needs.LogsToOwnDirectory) text.Append("LogsDirectory=holdfast\nLogsDirectoryMode=0750\n");
        // With a '-' the service starts even while a store is away.
        foreach (var path in isLimited ? needs.WritablePaths : []) text.Append("ReadWritePaths=").Append(Quoted("-" + path)).Append('\n');
    }

    private static void Powers(StringBuilder text, UnitNeeds needs)
    {
        var capabilities = string.Join(' ', needs.MayLease ? Capabilities.OfService.Append(Capabilities.Lease) : Capabilities.OfService);
        text.Append("\n# Capabilities: change owners, modes and times, enter any directory, keep setgid, see open files.\n");
        if (needs.MakesSnapshots) text.Append("# For source-snapshot: delete snapshots.\n");
        if (needs.SavesLayers) text.Append("# For the layers of containers: read their trusted. attributes.\n");
        if (needs.MakesSnapshots || needs.SavesLayers) capabilities += " CAP_SYS_ADMIN";
        if (needs.HasPrivilegedHooks)
        {
            text.Append("# For privileged hooks: start them as root, and end them.\n");
            text.Append("AmbientCapabilities=").Append(capabilities).Append(" CAP_SETUID CAP_SETGID CAP_KILL\n");
            return;
        }
        if (needs.ChangesUser)
        {
            text.Append("# For PostgreSQL on a socket: start its programs as the account that it admits, and end them.\n");
            capabilities += " CAP_SETUID CAP_SETGID CAP_KILL";
        }
        text.Append("CapabilityBoundingSet=").Append(capabilities).Append("\nAmbientCapabilities=").Append(capabilities).Append("\nNoNewPrivileges=yes\n");
    }

    private static void Walls(StringBuilder text, UnitNeeds needs)
    {
        text.Append("\n# Sandbox.\n");
        if (!needs.HasRootStore) Homes(text, needs);
        text.Append("PrivateTmp=").Append(needs.HasRootStore || needs.Needs("/tmp", "/var/tmp") ? "no" : "yes").Append('\n');
        text.Append("""
            PrivateDevices=yes
            DevicePolicy=closed

            """);
        Network(text, needs.AppliesChanges ? NetworkReach.Any : needs.Network);
        text.Append("""
            ProtectClock=yes
            ProtectControlGroups=yes
            ProtectHostname=yes
            ProtectKernelLogs=yes

            """);
        // It hides the files of the modules.
        if (!needs.HasRootStore) text.Append("ProtectKernelModules=yes\n");
        text.Append("ProtectKernelTunables=yes\n");
        text.Append("ProtectProc=").Append(needs.ReadsProcesses ? "default" : "invisible").Append('\n');
        text.Append("""
            LockPersonality=yes
            RestrictNamespaces=yes
            RestrictRealtime=yes
            RemoveIPC=yes
            KeyringMode=private
            SystemCallArchitectures=native
            SystemCallFilter=@system-service
            SystemCallFilter=~@resources
            # .NET needs the first to start; the others are for nice and io-priority.
            SystemCallFilter=sched_setaffinity setpriority ioprio_set
            SystemCallErrorNumber=EPERM
            # Not used: RestrictSUIDSGID= (directories must keep their setgid bit) and
            # MemoryDenyWriteExecute= (.NET compiles at run time).

            """);
    }

    // ProtectHome= makes these directories read-only even if they are writable paths themselves. Without it they are all writable.
    private static void Homes(StringBuilder text, UnitNeeds needs)
    {
        var others = DaemonFacade.ProtectedHomes.Except(needs.WritablePaths).ToArray();
        if (others.Length == DaemonFacade.ProtectedHomes.Count) text.Append("ProtectHome=").Append(needs.ShowsDirectories || needs.Needs([.. DaemonFacade.ProtectedHomes]) ? "read-only" : "yes").Append('\n');
        else text.Append("ProtectHome=no\n").AppendJoin("", others.Select(path => $"ReadOnlyPaths=-{path}\n"));
    }

    // The service gets only the network access that its configuration needs.
    private static void Network(StringBuilder text, NetworkReach reach) => text.Append(reach switch
    {
        NetworkReach.None => "PrivateNetwork=yes\nIPAddressDeny=any\nRestrictAddressFamilies=AF_UNIX\n",
        NetworkReach.Loopback => "IPAddressDeny=any\nIPAddressAllow=localhost\nRestrictAddressFamilies=AF_UNIX AF_INET AF_INET6\n",
        _ => "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6\n",
    });

    // A command line knows variables, which paths elsewhere do not.
    private static string Word(string word) => Quoted(word).Replace("$", "$$", StringComparison.Ordinal);

    /// <summary>A path as systemd reads it: quoted where needed, specifiers switched off.</summary>
    public static string Quoted(string word)
    {
        var plain = word.Replace("%", "%%", StringComparison.Ordinal);
        if (plain.All(c => char.IsAsciiLetterOrDigit(c) || "/._-+,:@%$=".Contains(c, StringComparison.Ordinal) || c > 0x7f)) return plain;
        var text = new StringBuilder("\"");
        foreach (var c in plain)
        {
            if (c is '"' or '\\') text.Append('\\').Append(c);
            else if (c < ' ' || c == 0x7f) text.Append(CultureInfo.InvariantCulture, $"\\x{(int)c:x2}");
            else text.Append(c);
        }
        return text.Append('"').ToString();
    }
}
