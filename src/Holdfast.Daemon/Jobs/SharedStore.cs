using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Jobs;

/// <summary>A source as one of several destinations that are fed together sees it: what another of them reads just now need not be read again.</summary>
/// <param name="inner">The source; it belongs to whoever opened it.</param>
/// <param name="reads">What is being read.</param>
/// <param name="party">Which of the destinations this is.</param>
internal sealed class SharedStore(IStore inner, SharedReads reads, int party)
    : StoreWrapper(inner, ownsInner: false)
{
    /// <inheritdoc/>
    public override async ValueTask<IContentReader> OpenReadAsync(Entry expected, CancellationToken cancellation)
    {
        // A destination that fell behind could not go on with another dump.
        var content = expected.IsGenerated ? null : reads.Join(expected, party);
        if (content is null) return await Inner.OpenReadAsync(expected, cancellation);
        try { await content.OpenAsync(token => Inner.OpenReadAsync(expected, token), cancellation); }
        catch
        {
            reads.Forget(content);
            reads.Finished(content, party);
            throw;
        }
        return new SharedReader(Inner, reads, content, party);
    }

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        reads.Leave(party);
        return base.DisposeAsync();
    }
}
