using Holdfast.Daemon.Jobs.Logging;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Cluster.Agent;

/// <summary>
/// Reserves space on the disk of a holder's state, and frees it when something else has filled that disk. Each copy is
/// recorded there, so otherwise the stores on other disks and on servers would get nothing either.
/// </summary>
internal sealed class StateReserve(string stateDirectory, Func<(long Free, long Total)> measure, ILog log)
{
    private const long MaxSize = 64 << 20;
    private const long Full = 256 << 10;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // Self-backups leave out such names.
    private readonly string _file = Path.Combine(stateDirectory, ".reserve");
    private string? _problem;

    /// <summary>Runs until cancelled.</summary>
    public static Task RunAsync(string stateDirectory, ILog log, TimeProvider time, CancellationToken cancellation)
    {
        var disk = new DriveInfo(stateDirectory);
        var reserve = new StateReserve(stateDirectory, () => (disk.AvailableFreeSpace, disk.TotalSize), log);
        return PeriodicTask.RunAsync(Interval, time, () => Task.Run(reserve.Adjust, cancellation), cancellation);
    }

    /// <summary>Deletes the reserve on a full disk, and creates it on one with room.</summary>
    public void Adjust()
    {
        try
        {
            var (free, total) = measure();
            var size = Math.Min(MaxSize, total / 50);
            if (free < Full && File.Exists(_file))
            {
                File.Delete(_file);
                log.Warn("cluster", "the disk of the state is full; using its reserve", ("path", stateDirectory));
            }
            else if (free > Full + (4 * size) && !File.Exists(_file))
                File.OpenHandle(_file, FileMode.CreateNew, FileAccess.Write, preallocationSize: size).Dispose();
            _problem = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (e.Message != _problem)
                log.Warn("cluster", "could not reserve space for the state", ("error", _problem = e.Message));
        }
    }
}
