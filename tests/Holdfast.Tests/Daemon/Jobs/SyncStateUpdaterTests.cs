using System.Text.Json;
using Holdfast.Contracts.Events;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.TestKit;
using Holdfast.Tests.Daemon.Api;

namespace Holdfast.Tests.Daemon.Jobs;

/// <summary>The status of the daemon in <c>sync_state.db</c> follows the switches of the backups.</summary>
public sealed class SyncStateUpdaterTests
{
    [Fact]
    public async Task A_backup_that_is_paused_while_the_status_is_written_the_first_time_is_shown_as_paused()
    {
        await using var stage = await ApiFixture.OpenAsync(configure: config => config with { Jobs = [config.Jobs[0] with { Name = "backup", Kind = JobKind.Backup }] });
        var services = stage.Parts.Services;
        using var stop = new CancellationTokenSource();
        var (isFirst, paused) = (true, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var updating = new SyncStateUpdater(stage.Config, services.SyncStateExport, services.Events, Load).RunAsync(stop.Token);

        await Eventually.SoonAsync(paused.Task, "the second look at the switches");

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => updating);

        JobSwitch Load(string job)
        {
            if (!isFirst)
            {
                paused.TrySetResult();
                return JobSwitch.Paused;
            }
            isFirst = false;
            services.Events.Publish(new EventRecord { Name = EventNames.JobStateChanged, Time = stage.Time.GetUtcNow(), Severity = "info", Job = job, Message = "paused", Data = JsonSerializer.SerializeToElement(new { }) });
            return JobSwitch.On;
        }
    }
}
