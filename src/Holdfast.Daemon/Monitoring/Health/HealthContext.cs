using Holdfast.Adapters.Environments;
using Holdfast.Adapters.Files;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Configuration.Compose;
using Holdfast.Daemon.Environments.Platform;
using Holdfast.Daemon.Jobs.Running;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Legacy.DataSync;
using Holdfast.Daemon.Monitoring.Status;
using Holdfast.Engine.Abstractions;
using Holdfast.State.Sqlite;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Reads small files of the machine (of <c>/proc</c>, of systemd), never of a tree; null when there is no such file.</summary>
internal delegate string? MachineFile(string path);

/// <summary>Everything checks look at.</summary>
internal sealed record HealthContext
{
    /// <summary>The configuration.</summary>
    public required HoldfastConfig Config { get; init; }

    /// <summary>What is recorded.</summary>
    public required IStateDb State { get; init; }

    /// <summary>Opens stores.</summary>
    public required StoreOpening Open { get; init; }

    /// <summary>Which removable stores are away; null to check that now.</summary>
    public UnavailableStores? UnavailableStores { get; init; }

    /// <summary>Turns jobs into what a run would carry out.</summary>
    public required JobRequests Requests { get; init; }

    /// <summary>The clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Looks at configured paths.</summary>
    public required IPathResolver Paths { get; init; }

    /// <summary>Reads the machine's own files.</summary>
    public required MachineFile ReadMachine { get; init; }

    /// <summary>Finds an older system that is still active.</summary>
    public required LegacySyncFinder LegacySync { get; init; }

    /// <summary>Opens the API of the AI lab's platform, or gives null when none is configured; null to ask none.</summary>
    public Func<AiLabApi?>? OpenPlatform { get; init; }

    /// <summary>Reads users and environments, with all their files or only the upper levels; null where no sources are configured.</summary>
    public Func<bool, CancellationToken, Task<EnvironmentsRow>>? ReadEnvironments { get; init; }

    /// <summary>The SQLite in use.</summary>
    public required SqliteVersion Sqlite { get; init; }

    /// <summary>Looks the whole state over; one line for each thing that is wrong. Null where it is not to be had.</summary>
    public Func<CancellationToken, ValueTask<IReadOnlyList<string>>>? Integrity { get; init; }

    /// <summary>What a running daemon knows of itself; null when none runs.</summary>
    public DaemonStatus? Daemon { get; init; }

    /// <summary>Whether another process holds the state, and may be at work.</summary>
    public bool IsStateHeld { get; init; }

    /// <summary>Whether the doctor keeps the results of checks as findings.</summary>
    public bool KeepsFindings { get; init; }

    /// <summary>Compares the places that name the directory of a platform's data; null without a platform.</summary>
    public Func<CancellationToken, Task<DataPathTable>>? DataPaths { get; init; }

    /// <summary>Finds data of containers that no backup covers; null where no container runtime is configured.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<UnprotectedData>>>? FindUnprotected { get; init; }

    /// <summary>Whether this process is the superuser or the service.</summary>
    public bool IsPrivileged { get; init; }

    /// <summary>Whether trees may be walked: takes as long as a run's scan.</summary>
    public bool IsDeep { get; init; }

    /// <summary>The stores that the doctor has opened; null outside of it.</summary>
    public OpenStores? Stores { get; init; }

    /// <summary>The problems that the doctor has collected.</summary>
    public Task<CurrentProblems> Current
    {
        get => field ?? throw new InvalidOperationException("only the doctor has them");
        init;
    }

    /// <summary>Whether the doctor shows a collected problem under a check, for one subject or any.</summary>
    public async Task<bool> HasProblemAsync(string check, string? subject = null) =>
        (await Current).Problems.Any(one =>
            Doctor.TopicOf(one) == check && (subject is null || one.Subject == subject)
        );
}
