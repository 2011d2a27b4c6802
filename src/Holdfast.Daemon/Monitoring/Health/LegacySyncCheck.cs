using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Legacy.DataSync;

namespace Holdfast.Daemon.Monitoring.Health;

/// <summary>Does an older system still keep the same data, beside Holdfast?</summary>
internal sealed class LegacySyncCheck : IHealthCheck
{
    public string Name => "legacy-sync";

    public Task<IReadOnlyList<HealthResult>> LookAsync(HealthContext context, CancellationToken cancellation)
    {
        var found = context.LegacySync.FindStartable(BackupDirectories.Of(context.Config));
        return Task.FromResult<IReadOnlyList<HealthResult>>(found.Count == 0
            ? [HealthResult.Ok(null, "no other sync program works on the same data")]
            : [.. found.Select(Describe)]);
    }

    private static HealthResult Describe(LegacySync sync) => sync.IsActive
        ? HealthResult.Error(sync.Name, $"{sync.State}: it deletes files that exist only in the copy", sync.Disable)
        : HealthResult.Warning(sync.Name, $"{sync.State}: 'systemctl restart' would start it, and it deletes files that exist only in the copy", sync.Disable);
}
