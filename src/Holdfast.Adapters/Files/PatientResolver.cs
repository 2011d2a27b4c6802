namespace Holdfast.Adapters.Files;

/// <summary>Follows paths that may lead into a mount whose server is gone, and gives up after some time.</summary>
/// <param name="inner">Follows them, and may never return.</param>
/// <param name="patience">How long it may take.</param>
public sealed class PatientResolver(IPathResolver inner, TimeSpan patience) : IPathResolver
{
    // Each call that hangs keeps a thread, so none is begun until it has returned.
    private volatile Task _hanging = Task.CompletedTask;

    /// <summary>The one for this machine.</summary>
    public static PatientResolver OfSystem { get; } = new(new SystemPathResolver(), MountProbe.DefaultPatience);

    /// <inheritdoc/>
    public ResolvedPath Resolve(string path)
    {
        if (_hanging.IsCompleted)
        {
            var answer = Task.Factory.StartNew(
                () => inner.Resolve(path),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
            if (answer.Wait(patience))
                return answer.Result;
            _hanging = answer;
        }
        return new ResolvedPath(path, false, []) { IsUnanswered = true };
    }
}
