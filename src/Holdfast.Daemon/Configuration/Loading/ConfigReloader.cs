using Holdfast.Contracts.Commands;
using Holdfast.Engine.Model;
using Holdfast.Formatting;

namespace Holdfast.Daemon.Configuration.Loading;

/// <summary>Result of loading the configuration file again.</summary>
/// <param name="Config">The configuration, or the errors in it.</param>
/// <param name="Runs">Number of runs that must end before it takes effect.</param>
internal sealed record ReloadResult(ConfigResult Config, int Runs)
{
    /// <summary>When it takes effect, for programs.</summary>
    public string Applied => Runs == 0 ? "now" : "after-runs";

    /// <summary>The same in words.</summary>
    public string TakesEffect => ConfigReloader.After(Runs);
}

/// <summary>
/// Replaces the configuration of a running daemon. What is under way ends with the configuration it began with. A file with errors
/// changes nothing.
/// </summary>
/// <param name="file">The configuration file.</param>
/// <param name="first">The configuration that was loaded at the start.</param>
internal sealed class ConfigReloader(SettingsFile file, HoldfastConfig first)
{
    /// <summary>How long jobs are held back at most while a run is waited for, and then go on before that is tried again.</summary>
    public static readonly TimeSpan Hold = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Lock _loading = new();
    private volatile bool _isHolding;
    private TaskCompletionSource _requested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HoldfastConfig? _next;
    private ConfigInputs? _tried = first.Inputs;
    private string? _problem;
    private bool _lacksFile = !file.Exists;

    /// <summary>The configuration file.</summary>
    public SettingsFile File => file;

    /// <summary>The configuration in effect.</summary>
    public HoldfastConfig Current { get; private set; } = first;

    /// <summary>Ends when a new configuration was loaded.</summary>
    public Task Requested
    {
        get { lock (_gate) return _requested.Task; }
    }

    /// <summary>Counts the runs under way.</summary>
    public Func<int> UnderWay { get; set; } = () => 0;

    /// <summary>Called with the result of each automatic reload.</summary>
    public Action<ReloadResult> OnAutomaticReload { private get; set; } = _ => { };

    /// <summary>Why no run can be started now; null when one can.</summary>
    public string? Refusal => !_isHolding ? null : $"a new configuration takes effect {After(UnderWay())}; try again after that";

    /// <summary>Whether a new configuration was loaded, and is not in effect yet.</summary>
    public bool IsPending => Requested.IsCompleted;

    /// <summary>Whether the daemon has no configuration yet, and is about to get one. Loads a file that has appeared.</summary>
    public bool IsGettingFirst()
    {
        if (!_lacksFile) return false;
        lock (_loading) lock (_gate) return _lacksFile && (IsPending || (file.Exists && Reload().Config.Config is not null));
    }

    /// <summary>Whether the file is in effect.</summary>
    public ConfigurationStatus Status
    {
        get
        {
            var text = file.TryRead(file.Path) is { } bytes ? TextDecoder.Decode(bytes).Text : null;
            lock (_gate)
            {
                if (_problem is not null) return new ConfigurationStatus { State = "failed", Message = _problem };
                if (_next is not null) return new ConfigurationStatus { State = "after-runs", Message = $"A new configuration takes effect {After(UnderWay())}" };
                if (!_lacksFile && text is not null && Current.Inputs is { } loaded && loaded.Text != text)
                    return new ConfigurationStatus { State = "edited", Message = $"{file.Path} was edited, and is not in effect yet" };
                return file.Exists || Current.Stores.Count > 0 ? new ConfigurationStatus { State = "applied" }
                    : new ConfigurationStatus { State = "none", Message = $"No jobs yet: create {file.Path} in the dashboard or with 'holdfast init'" };
            }
        }
    }

    /// <summary>When runs have ended, in words.</summary>
    public static string After(int runs) => runs == 0 ? "now" : $"when {HumanFormat.Of(runs, "run")} {(runs == 1 ? "has" : "have")} ended";

    /// <summary>Loads the file. Without errors it replaces the current configuration as soon as nothing is under way.</summary>
    public ReloadResult Reload()
    {
        lock (_loading) return Take(file.Load());
    }

    /// <summary>
    /// Loads the configuration again if a file with its filters was edited, because other programs read theirs for each run.
    /// Edits of the configuration file itself still wait for a reload.
    /// </summary>
    /// <returns>The new configuration, if it differs from the one in effect only in such files.</returns>
    public HoldfastConfig? FollowFilters()
    {
        lock (_loading)
        {
            if (_tried is { } tried && tried.HasOtherFilters(file.TryRead) && (_next ?? Current).Inputs is { } loaded)
                OnAutomaticReload(Take(file.Check(loaded.Text)));
        }
        lock (_gate) return _next is not null && _next.Inputs?.Text == Current.Inputs?.Text ? _next : null;
    }

    private ReloadResult Take(ConfigResult result)
    {
        lock (_gate)
        {
            _tried = result.Inputs ?? _tried;
            _problem = result.Config is null ? $"{result.Errors[0]}; the previous configuration stays in effect" : null;
            if (result.Config is null) return new ReloadResult(result, 0);
            _next = result.Config;
            _requested.TrySetResult();
        }
        return new ReloadResult(result, UnderWay());
    }

    /// <summary>
    /// Returns when a new configuration was loaded and nothing is under way. A run may take days: the data of other jobs must not go
    /// without protection as long, so that they are held back for a while only, again and again.
    /// </summary>
    /// <param name="drain">Starts nothing new, and returns when nothing is under way.</param>
    /// <param name="release">Lets jobs start again.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task WaitAsync(Func<Task> drain, Action release, TimeProvider time, CancellationToken cancellation)
    {
        await Requested.WaitAsync(cancellation);
        await PeriodicTask.PollAsync(Hold, time, async () =>
        {
            _isHolding = true;
            try
            {
                await drain().WaitAsync(Hold, time, cancellation);
                return true;
            }
            catch (TimeoutException)
            {
                _isHolding = false;
                release();
                return false;
            }
        }, cancellation);
    }

    /// <summary>Puts the new configuration into effect, and returns it.</summary>
    public HoldfastConfig Apply()
    {
        lock (_gate)
        {
            _requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            (_isHolding, _lacksFile) = (false, false);
            (Current, _next) = (_next ?? throw new InvalidOperationException("no configuration was loaded"), null);
            return Current;
        }
    }

    /// <summary>Puts the previous configuration into effect again, because the new one could not be used.</summary>
    /// <param name="previous">The previous one.</param>
    /// <param name="problem">Why the new one could not be used.</param>
    public void Revert(HoldfastConfig previous, string problem)
    {
        lock (_gate) (Current, _problem) = (previous, $"{file.Path} could not be applied: {problem}; the previous configuration stays in effect");
    }
}
