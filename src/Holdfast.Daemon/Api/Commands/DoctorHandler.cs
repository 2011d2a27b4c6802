using Holdfast.Contracts;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Monitoring.Health;

namespace Holdfast.Daemon.Api.Commands;

/// <summary>Looks whether everything is in order. Its exit codes are the doctor's own.</summary>
internal static class DoctorHandler
{
    public static async Task<ExitCode> RunAsync(CommandCall call, CancellationToken cancellation)
    {
        var context = call.Services.Health(call.Has("deep"));
        var rows = await Doctor.LookAsync(context with { KeepsFindings = context.Daemon is not null }, cancellation);
        foreach (var row in rows) await call.RowAsync(row, RowJson.Default.CheckRow, cancellation);
        return (ExitCode)Doctor.Exit(rows);
    }
}
