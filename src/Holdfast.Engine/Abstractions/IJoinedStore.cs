using Holdfast.Engine.Model;

namespace Holdfast.Engine.Abstractions;

/// <summary>A source that consists of several stores, see <see cref="SourceList"/>.</summary>
public interface IJoinedStore
{
    /// <summary>The stores that can be read so far.</summary>
    IReadOnlyList<StoreFacts> Available { get; }

    /// <summary>Why the others cannot. Their directories are unknown, not empty.</summary>
    IReadOnlyList<StoreException> Failures { get; }

    /// <summary>Whether a path is in a store that has failed.</summary>
    bool HasFailed(TreePath path);

    /// <summary>Stops reading the store that an error names.</summary>
    void Fail(StoreException cause);
}
