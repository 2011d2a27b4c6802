using System.Runtime.CompilerServices;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Some files are copied after all others: those that take long, so that nothing waits for them, and large ones that were written just now, because a program may still
/// be writing to them. The references of git follow even these, so that an interrupted run leaves repositories intact.
/// </summary>
internal static class RecentFiles
{
    // Smaller ones are written in one go, and copied again at little cost.
    private const long MinSize = 1_000_000;
    private const long LongSize = 1L << 30;
    private const int MaxPostponed = 20_000;
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(10);

    /// <summary>Whether an operation copies such a file.</summary>
    public static bool IsLast(Operation operation, DateTimeOffset now) =>
        operation is { Kind: OperationKind.Create or OperationKind.Replace, Source: { IsFile: true, Size: >= MinSize } source }
        && (source.Size >= LongSize || IsRecent(source, now));

    /// <summary>Whether an operation copies a file that must wait until all others are complete.</summary>
    public static bool IsReference(Operation operation) =>
        operation.Kind is OperationKind.Create or OperationKind.Replace && BusyGitDirectories.NamesObjects(operation.Path);

    private static bool IsRecent(Entry source, DateTimeOffset now) => (now - DateTimeOffset.UnixEpoch - TimeSpan.FromTicks(source.Mtime / TimeSpan.NanosecondsPerTick)).Duration() < Recent;

    /// <summary>Moves such operations behind the others that copy files.</summary>
    /// <param name="operations">The operations in the order of application.</param>
    /// <param name="isRemote">Whether they go over a line, on which files of a few megabytes take long too.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends it.</param>
    public static async IAsyncEnumerable<Operation> LastAsync(IAsyncEnumerable<Operation> operations, bool isRemote, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (recent, references) = (new List<Operation>(), new List<Operation>());
        await foreach (var operation in operations.WithCancellation(cancellation))
        {
            var isSlow = isRemote && recent.Count < MaxPostponed && operation is { Kind: OperationKind.Create or OperationKind.Replace, Bytes: >= MinSize };
            if (isSlow || IsReference(operation) || IsLast(operation, time.GetUtcNow()))
            {
                (IsReference(operation) ? references : recent).Add(operation);
                continue;
            }
            if (operation.Kind is not (OperationKind.Create or OperationKind.Replace))
            {
                // Further names of these files, and the times of their directories, depend on them.
                foreach (var last in recent.Concat(references)) yield return last;
                recent.Clear();
                references.Clear();
            }
            yield return operation;
        }
        foreach (var last in recent.Concat(references)) yield return last;
    }
}
