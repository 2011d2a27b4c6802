using System.Globalization;
using System.Text;
using Holdfast.Daemon.Jobs.Scheduling;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>Stores which jobs are paused or stopped in a file of the state directory, with one line for each job: <c>paused NAME</c>, or <c>paused NAME UNTIL</c>.</summary>
internal sealed class JobSwitches(string stateDirectory) : IJobSwitches
{
    private readonly Lock _gate = new();
    private readonly string _path = Path.Combine(stateDirectory, "switches");

    /// <inheritdoc/>
    public JobHold Load(string job)
    {
        lock (_gate) return Read().GetValueOrDefault(job);
    }

    /// <inheritdoc/>
    public void Save(string job, JobSwitch state, DateTimeOffset? until = null)
    {
        lock (_gate)
        {
            var all = Read();
            if (state == JobSwitch.On) all.Remove(job);
            else all[job] = new JobHold(state, until);
            var lines = all.OrderBy(s => s.Key, StringComparer.Ordinal).Select(s => $"{s.Value.Switch.ToString().ToLowerInvariant()} {s.Key}{(s.Value.Until is { } end ? end.ToUniversalTime().ToString(" yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture) : "")}\n");
            AtomicFile.Write(_path, Encoding.UTF8.GetBytes(string.Concat(lines)), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    private Dictionary<string, JobHold> Read()
    {
        var all = new Dictionary<string, JobHold>(StringComparer.Ordinal);
        if (!File.Exists(_path)) return all;
        foreach (var line in SmallFile.ReadText(_path).Split('\n'))
        {
            // Names of jobs have no spaces.
            var words = line.Split(' ');
            if (words.Length > 1 && Enum.TryParse<JobSwitch>(words[0], ignoreCase: true, out var state))
                all[words[1]] = new JobHold(state, words.Length > 2 && DateTimeOffset.TryParse(words[2], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var until) ? until : null);
        }
        return all;
    }
}
