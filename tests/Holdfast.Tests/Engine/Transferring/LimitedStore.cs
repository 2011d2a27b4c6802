using Holdfast.Engine.Abstractions;

namespace Holdfast.Tests.Engine.Transferring;

/// <summary>A store that lacks one capability of another. Without <see cref="IStagingStore"/> it writes at once, as object stores do.</summary>
internal sealed class LimitedStore(IStore inner, Type missing) : StoreWrapper(inner)
{
    public override T? GetCapability<T>() where T : class => typeof(T) == missing ? null : Inner.GetCapability<T>();
}
