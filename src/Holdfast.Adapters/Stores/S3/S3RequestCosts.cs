using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.S3;

/// <summary>Number of requests for each step, for servers that support conditions.</summary>
internal sealed class S3RequestCosts(long partSize) : IRequestTable
{
    /// <inheritdoc/>
    public long PieceSize => partSize;

    // Requests for testing the features of the server, locking and unlocking.
    /// <inheritdoc/>
    public RequestCount ToBegin(long entries) => new(Puts: 1 + entries / S3Pages.Apart + 4, Gets: 3, Deletes: 1);

    /// <inheritdoc/>
    public RequestCount ToSign => new(Puts: 1, Gets: 1);

    /// <inheritdoc/>
    public RequestCount ToApply(PlanShare share)
    {
        ArgumentNullException.ThrowIfNull(share);
        return One(share) * share.Operations;
    }

    // The hash of a multipart object is in its tags or in an object of its own, which needs a further request.
    /// <inheritdoc/>
    public RequestCount ToRead(PlanShare share)
    {
        ArgumentNullException.ThrowIfNull(share);
        return new RequestCount(Gets: Ranges(share) + (share.Parts <= 1 ? 0 : 1)) * share.Operations;
    }

    /// <inheritdoc/>
    public RequestCount ToReadBack(PlanShare share)
    {
        ArgumentNullException.ThrowIfNull(share);
        return new RequestCount(Gets: Ranges(share)) * share.Operations;
    }

    private static long Ranges(PlanShare share)
    {
        var ranges = ((share.Bytes / Math.Max(1, share.Operations)) - 1) / S3StoreOptions.DefaultRangeSize + 1;
        return ranges > RangeReadAhead.FewRanges ? ranges : 1;
    }

    private static RequestCount One(PlanShare share) => share.Kind switch
    {
        OperationKind.Create => Content(share.Parts),
        // Requests for the metadata of the existing object and of the trash, and for the copy to the trash.
        OperationKind.Replace => Content(share.Parts) + new RequestCount(Puts: 1, Gets: 2),
        OperationKind.Remove => new RequestCount(Puts: 1, Gets: 2, Deletes: 1),
        OperationKind.RemoveDirectory => new RequestCount(Puts: 2, Gets: 2, Deletes: 1),
        OperationKind.Move => new RequestCount(Puts: 1, Gets: 2, Deletes: 1),
        OperationKind.MakeDirectory => new RequestCount(Puts: 1, Gets: 1),
        OperationKind.SetMetadata => new RequestCount(Puts: 1, Gets: 1),
        OperationKind.FinishDirectory when share.HadTarget => new RequestCount(Puts: 1, Gets: 1),
        // Its metadata is requested for the listing.
        OperationKind.Adopt => new RequestCount(Gets: 1),
        OperationKind.Check => new RequestCount(Gets: Ranges(share)),
        _ => default,
    };

    // For multipart uploads: start, record, list of parts, completion and tag; the metadata before and after; and deletion of the record.
    private static RequestCount Content(long parts) => parts <= 1 ? new RequestCount(Puts: 1) : new RequestCount(Puts: parts + 5, Gets: 2, Deletes: 1);
}
