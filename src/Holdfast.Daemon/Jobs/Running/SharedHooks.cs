using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Calls the hooks with <c>once</c> for destinations that start together: those before a run prepare the source that
/// all of them read, and those after it must not undo that while one still does.
/// </summary>
internal sealed class SharedHooks
{
    private readonly Lock _gate = new();
    private readonly List<RunRecord> _ended = [];
    private Task _before = Task.CompletedTask;
    private Task _after = Task.CompletedTask;
    private int _running;

    /// <summary>Joins the runs that are under way, or calls the hooks. Each call needs one of <see cref="AfterAsync"/>.</summary>
    /// <exception cref="JobException">A required hook failed.</exception>
    public async Task BeforeAsync(HookRunner hooks, JobConfig job, RunRecord run, CancellationToken cancellation)
    {
        Task before;
        lock (_gate)
        {
            if (_running++ == 0)
                _before = CallAsync(_after);
            before = _before;
        }
        try
        {
            await before;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new JobException("the hooks before the run were cancelled with the run to another destination");
        }
        await hooks.BeforeAsync(job, run, cancellation, once: false);

        async Task CallAsync(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
            await hooks.BeforeAsync(job, run, cancellation, once: true);
        }
    }

    /// <summary>Calls the hooks of this run, and the shared ones if it is the last.</summary>
    /// <returns>The errors of hooks; null for none.</returns>
    public async Task<string?> AfterAsync(HookRunner hooks, JobConfig job, RunRecord run)
    {
        var own = await hooks.AfterAsync(job, run, once: false);
        var shared = await LeaveAsync(hooks, job, run);
        return own is null || shared is null ? own ?? shared : $"{own}; {shared}";
    }

    // The hooks are told of a run that did not succeed, if there is one.
    private Task<string?> LeaveAsync(HookRunner hooks, JobConfig job, RunRecord run)
    {
        lock (_gate)
        {
            _ended.Add(run);
            if (--_running > 0)
                return Task.FromResult<string?>(null);
            var told = _ended.Find(one => one.State != RunState.Succeeded) ?? run;
            _ended.Clear();
            var after = Task.Run(() => hooks.AfterAsync(job, told, once: true));
            _after = after;
            return after;
        }
    }
}
