using Holdfast.Adapters.Captures;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores;

/// <summary>Converts errors of copying a database in use to errors of its store.</summary>
internal static class CaptureErrors
{
    public static StoreException Translate(CaptureException failure, string store, TreePath path, bool isUnusable = false)
    {
        if (failure.Fault == CaptureFault.Changed) return new PreconditionFailedException(store, path, failure.Message);
        var fault = failure.Fault switch
        {
            CaptureFault.Busy => StoreFault.Transient,
            // The temporary directory is full, not the store. Other files can still be copied.
            CaptureFault.Full => StoreFault.Transient,
            CaptureFault.Refused => StoreFault.Denied,
            _ => StoreFault.Other,
        };
        var message = failure.Fault == CaptureFault.Damaged
            ? $"damaged database was not copied, and any earlier copies stay; 'holdfast versions' lists them: {failure.Message}"
            : $"database {(failure.Fault == CaptureFault.Refused ? "" : "in use, ")}could not be copied consistently: {failure.Message}";
        return new StoreException(store, path, fault, message, failure) { IsMalformed = failure.Fault == CaptureFault.Damaged, IsUnusable = isUnusable };
    }
}
