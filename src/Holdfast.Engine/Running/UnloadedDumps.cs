using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Finds the saved dumps that a database server lacks, or has much less of. An application that starts on a new server
/// creates its empty tables, and dumps have no times that would tell.
/// </summary>
internal static class UnloadedDumps
{
    private const int BufferSize = 256 << 10;

    /// <summary>Their paths.</summary>
    /// <param name="source">The source.</param>
    /// <param name="dumps">The operations for the dumps that it has.</param>
    /// <param name="lacking">The saved files that it lacks.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public static async Task<List<TreePath>> FindAsync(
        IStore source,
        IReadOnlyList<Operation> dumps,
        IEnumerable<TreePath> lacking,
        CancellationToken cancellation
    )
    {
        var directories = dumps.Select(dump => dump.Path.Parent).ToHashSet();
        var found = lacking.Where(path => directories.Contains(path.Parent)).ToList();
        foreach (var dump in dumps)
        {
            // A small dump is mostly definitions and comments, which differ between servers.
            if (
                dump is { Source: { } entry, Baseline: { GoneAt: 0, Size: var saved } }
                && await IsShorterAsync(
                    source,
                    entry,
                    saved < Collapse.MinSize ? saved / 2 : saved / 10 * 9,
                    cancellation
                )
            )
                found.Add(dump.Path);
        }
        return found;
    }

    private static async Task<bool> IsShorterAsync(IStore source, Entry dump, long size, CancellationToken cancellation)
    {
        try
        {
            await using var content = await source.OpenReadAsync(dump, cancellation);
            var buffer = new byte[BufferSize];
            while (size > 0 && await content.ReadAsync(buffer, cancellation) is { IsEnd: false } block)
                size -= block.Length;
            return size > 0;
        }
        catch (StoreException e) when (e.Fault != StoreFault.Unavailable)
        {
            // The run meets the same error, reports it, and keeps the saved dump.
            return false;
        }
    }
}
