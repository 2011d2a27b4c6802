using Holdfast.Contracts.Api;
using Holdfast.Contracts.Commands;
using Holdfast.Daemon.Api.Commands;
using Holdfast.Daemon.Configuration;
using Holdfast.Daemon.Jobs.StoreAccess;
using Holdfast.Daemon.Monitoring.Health;
using Holdfast.State;

namespace Holdfast.Daemon.Api;

/// <summary>Tests a store of a configuration that is not in effect. Nothing is recorded of it.</summary>
internal static class DraftTester
{
    // People wait for it.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Tests whether a run could use the store.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="services">Opens stores.</param>
    /// <param name="store">Name of the store.</param>
    /// <param name="cancellation">Gives up.</param>
    public static async Task<DraftTestResult> TestAsync(HoldfastConfig config, Services services, string store, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(Patience, services.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        using var scratch = ScratchDirectory.Make();
        await using var state = SqliteStateDb.Open(scratch.Path);
        var stores = services.Stores.ForTest(config);
        var checks = new List<CheckRow>();
        try
        {
            await foreach (var check in new StoreTester(config, state, stores, services.Time).TestAsync(store, both.Token))
            {
                // The store answers. A test backup on a distant one takes longer, and its requests have limits of their own.
                limit.CancelAfter(Timeout.InfiniteTimeSpan);
                checks.Add(check);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested) { return new DraftTestResult { Works = false, Message = "no response within 30 seconds", Advice = "check the address and the network" }; }
        var worst = checks.Find(check => check.Result == "error") ?? checks.Find(check => check.Result == "warning");
        return new DraftTestResult { Works = worst is not { Result: "error" }, Message = (worst ?? checks[0]).Message, Advice = worst?.Advice };
    }
}
