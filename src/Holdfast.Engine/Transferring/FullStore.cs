using Holdfast.Engine.Model;

namespace Holdfast.Engine.Transferring;

/// <summary>Remembers that a file did not fit into the destination: larger ones are not tried any more, smaller ones are.</summary>
internal sealed class FullStore
{
    private const string Advice = "free space in the destination, or exclude the file, and run it again";
    private long _fits = long.MaxValue;

    /// <summary>The outcome of an operation for which there is no room; null when it should be tried.</summary>
    public Outcome? Refuse(Operation operation) =>
        operation.Kind is OperationKind.Create or OperationKind.Replace && operation.Bytes >= Volatile.Read(ref _fits) ? Failed(operation, $"{operation.Path}: does not fit into the destination, which is full") : null;

    /// <summary>The outcome of an operation that did not fit.</summary>
    public Outcome OutcomeOf(Operation operation, string message)
    {
        // Of what takes no room for content nothing follows for other files.
        if (operation is { Obstacle: null, Kind: OperationKind.Create or OperationKind.Replace }
            && operation.Source is not { IsGenerated: true }) Note(operation.Bytes);
        return Failed(operation, message);
    }

    private void Note(long size)
    {
        for (var known = Volatile.Read(ref _fits); size < known;)
        {
            var seen = Interlocked.CompareExchange(ref _fits, size, known);
            if (seen == known) return;
            known = seen;
        }
    }

    private static Outcome Failed(Operation operation, string message) => new(operation, OutcomeKind.Failed, message) { Advice = Advice, IsLacking = true };
}
