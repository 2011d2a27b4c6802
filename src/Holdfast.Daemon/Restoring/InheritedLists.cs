using Holdfast.Adapters.Programs;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Daemon.Restoring;

/// <summary>
/// Finds what a restore over SFTP has created below a default access control list. The protocol sets no lists, so the
/// entries keep the one that they inherit.
/// </summary>
internal static class InheritedLists
{
    private const int MaxListed = 1000;

    /// <param name="outcomes">What the restore did.</param>
    /// <param name="target">The store that it wrote to, opened as a source.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <returns>Warnings about the topmost entries that have such a list.</returns>
    public static async Task<List<Finding>> FindAsync(
        IAsyncEnumerable<Outcome> outcomes,
        IStore target,
        CancellationToken cancellation
    )
    {
        var created = await outcomes
            .Where(one =>
                one
                    is {
                        Kind: OutcomeKind.Done,
                        Operation.Kind: OperationKind.Create or OperationKind.Replace or OperationKind.MakeDirectory
                    }
            )
            .Select(one => one.Operation.Path)
            .ToHashSetAsync(null, cancellation);
        var found = new List<Finding>();
        var topmost = created.Where(path => !created.Contains(path.Parent)).ToList();
        // Entries of a directory inherit the same list, so a large restore is checked once for each directory.
        foreach (var path in topmost.Take(MaxListed).Concat(topmost.Skip(MaxListed).DistinctBy(path => path.Parent)))
        {
            if (
                await target.StatAsync(path, cancellation) is { } entry
                && await target.GetCapability<IMetadataStore>()!.ReadXattrsAsync(entry, cancellation)
                    is { Xattrs.HasAcl: true }
            )
                found.Add(
                    new Finding(
                        RestoreElsewhere.Attributes,
                        Severity.Warning,
                        path,
                        "it has inherited the access control list of its directory, which may give more access than the original",
                        $"to remove that, run in the store's directory on its server: setfacl -RPb -- {ShellWord.Of(path.ToString())}"
                    )
                );
        }
        return found;
    }
}
