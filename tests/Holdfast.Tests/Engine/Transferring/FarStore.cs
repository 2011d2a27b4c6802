using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Tests.Engine.Transferring;

/// <summary>A store behind a network, where a staged file gets its name only once so many ask for theirs.</summary>
internal sealed class FarStore(IStore inner, int meet) : StoreWrapper(inner), IStagingStore
{
    private readonly TaskCompletionSource _met = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _asking;

    /// <summary>Awaited before a file is staged.</summary>
    public Func<WriteRequest, Task> BeforeStage { get; init; } = _ => Task.CompletedTask;

    public override StoreFacts Facts => Inner.Facts with { Server = new(() => 4) };

    public override T? GetCapability<T>() where T : class => this as T ?? Inner.GetCapability<T>();

    public async ValueTask<IStagedWrite> StageAsync(WriteRequest request, CancellationToken cancellation)
    {
        await BeforeStage(request);
        return new Stage(this, await Inner.GetCapability<IStagingStore>()!.StageAsync(request, cancellation));
    }

    public ValueTask FlushAsync(CancellationToken cancellation) => Inner.GetCapability<IStagingStore>()!.FlushAsync(cancellation);

    private async Task MeetAsync()
    {
        if (Interlocked.Increment(ref _asking) == meet) _met.SetResult();
        await _met.Task;
    }

    private sealed class Stage(FarStore store, IStagedWrite staged) : IStagedWrite
    {
        public WriteRequest Request => staged.Request;

        public ContentHash? Hash => staged.Hash;

        public Entry? Made => staged.Made;

        public async ValueTask<Written> PublishAsync(CancellationToken cancellation)
        {
            await store.MeetAsync();
            return await staged.PublishAsync(cancellation);
        }

        public ValueTask DisposeAsync() => staged.DisposeAsync();
    }
}
