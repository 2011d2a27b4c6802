using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>A plan reads no contents, so it cannot tell whether a file that looks right will be replaced.</summary>
internal static class RestorePreview
{
    // The coarsest times that a store keeps, in nanoseconds.
    private const long TimeResolution = 2_000_000_000;

    /// <summary>Whether the file that is there has the size and time of the saved one.</summary>
    public static bool LooksSame(Operation operation) =>
        operation is { CompareContent: true, Source: { } copy, Destination: { } there }
        && Math.Abs(copy.Mtime - there.Mtime) < TimeResolution;

    /// <summary>How a preview shows the replacement of such a file; null for other operations.</summary>
    public static Operation? AsCheck(Operation operation) =>
        operation.Kind == OperationKind.Replace && LooksSame(operation)
            ? operation with
            {
                Kind = OperationKind.Check,
                Reason = "replaced if its content differs",
            }
            : null;
}
