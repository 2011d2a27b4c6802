using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Networking;

/// <summary>What one try of a call may know.</summary>
/// <param name="Number">1 for the first.</param>
internal readonly record struct Try(int Number)
{
    /// <summary>Whether an earlier try may have done its work without our hearing of it.</summary>
    public bool MayHaveBeenDone => Number > 1;
}

/// <summary>
/// Every call of one store over a network goes through here: breaker, throttle, time limit, retry within the store's
/// budget, and a note of what went wrong. One failing call says nothing about the others; a store that answers nothing
/// any more is <see cref="StoreFault.Unavailable"/>.
/// </summary>
/// <param name="store">Name of the store.</param>
/// <param name="rules">How patient it is.</param>
/// <param name="classify">Tells what an error means.</param>
/// <param name="time">The clock.</param>
/// <param name="random">Chance for waits.</param>
/// <param name="note">Told of what is tried again, for the log.</param>
internal sealed class NetworkCalls(string store, NetworkRules rules, Func<Exception, Failure> classify, TimeProvider time, Random random, Action<string>? note)
{
    // Concurrency hides latency up to this rate, which is below what providers allow for one prefix.
    private const int CallsPerSecond = 2000;
    private static readonly TimeSpan QuickFailure = TimeSpan.FromSeconds(10);
    private readonly Lock _gate = new();
    private TimeSpan? _shortest;
    private readonly RetryBudget _budget = new(rules);
    private readonly CircuitBreaker _breaker = new(rules, time);
    private readonly Throttle _throttle = new(rules, time);
    private readonly Backoff _backoff = new(rules.FirstDelay, rules.LongestDelay) { Jitter = (0.5, 1) };
    private long _calls;
    private long _tries;

    /// <summary>Calls made, and tries they took. The rest of a call that got further counts as another.</summary>
    public (long Calls, long Tries) Count => (Interlocked.Read(ref _calls), Interlocked.Read(ref _tries));

    /// <summary>How patient it is.</summary>
    public NetworkRules Rules => rules;

    /// <summary>The number of concurrent calls that hides the latency, which is the time of the fastest call.</summary>
    public int ConcurrencyBetween(int min, int max)
    {
        lock (_gate) return (int)Math.Clamp((_shortest?.TotalSeconds ?? 0) * CallsPerSecond, min, max);
    }

    /// <summary>Makes a call, and tries again what is worth it.</summary>
    /// <param name="what">What is done, for notes.</param>
    /// <param name="path">What it is done to.</param>
    /// <param name="bytes">Bytes that are sent. They extend the time limit, because they can wait unseen in a proxy.</param>
    /// <param name="call">Makes one try.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <param name="progress">A count that rises when the call gets further for good. Tries that raise it are not counted.</param>
    public async Task<T> CallAsync<T>(string what, TreePath path, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation,
        Func<long>? progress = null)
    {
        Interlocked.Increment(ref _calls);
        var began = time.GetTimestamp();
        for (var (number, tries) = (1, 1); ; number++)
        {
            if (!_breaker.MayCall()) throw new StoreException(store, path, StoreFault.Unavailable, "the store does not respond; requests are paused for a while");
            await _throttle.WaitAsync(cancellation);
            Failure failure;
            Exception error;
            var before = progress?.Invoke();
            try
            {
                Interlocked.Increment(ref _tries);
                var sent = time.GetTimestamp();
                var result = await TryAsync(new Try(number), bytes, call, cancellation);
                var took = time.GetElapsedTime(sent);
                lock (_gate) _shortest = _shortest < took ? _shortest : took;
                _breaker.Succeeded();
                _budget.Earn();
                _throttle.Passed();
                return result;
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested) { throw; }
            catch (Exception e) when (classify(e) is { Kind: not FailureKind.Permanent } passing) { (failure, error) = (passing, e); }
            catch (Exception e) when (e is not StoreException { Fault: StoreFault.Unavailable })
            {
                // A refusal is an answer.
                _breaker.Succeeded();
                throw;
            }
            if (failure.Kind == FailureKind.Throttled)
            {
                _breaker.Succeeded();
                if (time.GetElapsedTime(began) > rules.ThrottlePatience || failure.RetryAfter > rules.LongestRetryAfter) throw error;
                note?.Invoke($"{store}: {what} {path}: the server limits the request rate; waiting");
                _throttle.Refused(failure.RetryAfter, refusals => _backoff.After(refusals, random));
                continue;
            }
            if (progress?.Invoke() > before)
            {
                _breaker.Succeeded();
                note?.Invoke($"{store}: {what} {path}: {error.Message}; resuming");
                Interlocked.Increment(ref _calls);
                tries = 1;
                continue;
            }
            _breaker.Failed(isRepeatedTimeout: tries > 1 && error is TimeoutException);
            var isUnanswered = rules.NeedsAnswerToRetry && _shortest is null;
            var isHopeless = isUnanswered && (number > 1 || time.GetElapsedTime(began) > QuickFailure);
            if (tries++ >= rules.MaxAttempts || isHopeless || !_budget.TrySpend()) throw error;
            note?.Invoke($"{store}: {what} {path}: {error.Message}; retrying");
            if (failure.RetryAfter is { } asked) _throttle.Pause(asked < rules.LongestRetryAfter ? asked : throw error);
            else if (!isUnanswered) await Task.Delay(_backoff.After(tries - 1, random), time, cancellation);
        }
    }

    private async Task<T> TryAsync<T>(Try number, long bytes, Func<Try, CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var limit = new StallTimer(rules.TryLimit + TimeSpan.FromSeconds((double)bytes / rules.SlowestLine), time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try { return await call(number, both.Token); }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            // HTTP connections that take too long end like this as well. Nobody asked for it, so it must not pass for a cancelled run.
            throw new TimeoutException(limit.Token.IsCancellationRequested ? "no response in time" : "no connection in time", e);
        }
    }
}
