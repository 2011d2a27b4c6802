using Holdfast.Daemon.Configuration;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;

namespace Holdfast.Daemon.Jobs.Running;

/// <summary>
/// Calls the hooks with <c>once</c> for destinations that start together: those before a run prepare the source that
/// all of them read, and those after it must not undo that while one still does.
/// </summary>
internal sealed class SharedHooks
{
    private readonly Lock _gate = new();
    private readonly List<RunRecord> _ended = [];
    private Task<string?> _before = Task.FromResult<string?>(null);
    private Task _after = Task.CompletedTask;
    private int _running;

    /// <summary>Joins the runs that are under way, or calls the hooks. Each call needs one of <see cref="AfterAsync"/>.</summary>
    /// <returns>The errors of hooks that are not required; null for none.</returns>
    /// <exception cref="JobException">A required hook failed.</exception>
    public async Task<string?> BeforeAsync(
        HookRunner hooks,
        JobConfig job,
        RunRecord run,
        CancellationToken cancellation
    )
    {
        Task<string?> before;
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
        return RunResults.Join(await before, await hooks.BeforeAsync(job, run, cancellation, once: false));

        async Task<string?> CallAsync(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
            return await hooks.BeforeAsync(job, run, cancellation, once: true);
        }
    }

    /// <summary>Calls the hooks of this run, and the shared ones if it is the last.</summary>
    /// <returns>The errors of hooks; null for none.</returns>
    public async Task<string?> AfterAsync(HookRunner hooks, JobConfig job, RunRecord run)
    {
        var own = await hooks.AfterAsync(job, run, once: false);
        return RunResults.Join(own, await LeaveAsync(hooks, job, run));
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
