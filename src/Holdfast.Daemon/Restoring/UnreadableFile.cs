using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A file that a restore could not read from its copy.</summary>
/// <param name="Place">Its path in the store.</param>
/// <param name="Error">Why not.</param>
internal sealed record UnreadableFile(TreePath Place, StoreException Error)
{
    /// <summary>False if the store did not deliver the copy, which says nothing about its content.</summary>
    public bool IsDamaged =>
        Error
            is not (
                { Fault: StoreFault.Unavailable or StoreFault.Denied or StoreFault.Full }
                or { Fault: StoreFault.Transient, InnerException: not null }
            );
}
