using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Engine.Running;

/// <summary>
/// Keeps users away from a local backup. Its copies belong to the owners of their originals, so whatever destroys
/// a user's files could overwrite their copies too.
/// </summary>
internal sealed class OpenDestination(IStateDb state, RunRequest request, SyncPair? pair)
{
    private static readonly Scope Top = Scope.Of([new ScopeItem(TreePath.Root, false)]);
    private readonly IStore _store = request.Destination;

    /// <summary>Closes an empty destination, unless it is to get the mode of the source.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        if (
            request is not { PlanOnly: false, Joined: not null }
            || pair is not { Entries: 0 }
            || _store.GetCapability<IMetadataStore>() is not { } metadata
            || await FindOpenTopAsync(cancellation) is not { } top
            || await _store.ListAsync(ListRequest.Everything, cancellation).AnyAsync(IsContent, cancellation)
        )
            return;
        var closed = new Metadata { Parts = MetadataParts.Mode, Mode = Modes.O700 };
        try
        {
            await metadata.SetMetadataAsync(top, closed, AclRule.Overwrite, cancellation);
        }
        catch (StoreException e) when (e.Fault is StoreFault.Denied or StoreFault.Refused)
        {
            // The run warns that it is open.
        }

        static bool IsContent(Entry entry) =>
            !entry.Path.IsRoot
            && entry.Path != LostAndFound.AtTop
            && !entry.Path.AndAbove().Contains(TreePath.From(ReservedDirectory.SelfBackups));
    }

    /// <summary>The warning about a destination in which users can reach their copies; null for any other.</summary>
    public async Task<Finding?> CheckAsync(CancellationToken cancellation)
    {
        if (pair is not null && IsReadableByAll())
            return new Finding(
                Finding.OpenAccess,
                Severity.Warning,
                TreePath.Root,
                $"{_store.Facts.Location} cannot store permissions, so every user can read all copies, also those of private files",
                "mount it with umask=077, encrypt the backup, or acknowledge this"
            );
        if (pair is null || await FindOpenTopAsync(cancellation) is not { } top)
            return null;
        var recorded = await state.Baselines.ReadAsync(pair, Top, cancellation).FirstOrDefaultAsync(cancellation);
        if (recorded?.Extra?.Names?.Names.Keys.Any(account => account is { IsGroup: false, Id: not 0 }) != true)
            return null;
        var remedy =
            request.Joined is null ? "put it in a directory of root with mode 700"
            : top.Uid == 0 ? "close it with 'chmod 700'"
            : "close it with 'chown root' and 'chmod 700'";
        return new Finding(
            Finding.OpenAccess,
            Severity.Warning,
            TreePath.Root,
            $"users can reach {_store.Facts.Location}, and overwrite the copies of their files, as can ransomware",
            $"{remedy}, or acknowledge this"
        );
    }

    // As on exFAT, where the options of the mount give all entries one mode.
    private bool IsReadableByAll() =>
        request is { KeepsVersions: true, IsOfJob: true, Source.Facts.Fidelity.Mode: true }
        && !_store.Facts.Fidelity.Mode
        && _store.Facts.Encryption is null
        && _store.GetCapability<IAccountStore>() is { } machine
        && machine
            .DirectoriesAbove($"{_store.Facts.Location}/.holdfast")
            .All(one => (one.Access.Mode & (int)UnixFileMode.OtherExecute) != 0);

    private async ValueTask<Entry?> FindOpenTopAsync(CancellationToken cancellation)
    {
        if (
            request is not { KeepsVersions: true, IsOfJob: true, CommonFidelity: { Owner: true, Mode: true } }
            || _store.GetCapability<IAccountStore>() is not { } machine
        )
            return null;
        var above = machine.DirectoriesAbove(_store.Facts.Location);
        return
            above.All(one => AdmitsUsers(AccessLimit.DirectoryWith(one.Access)))
            && await _store.StatAsync(TreePath.Root, cancellation) is { } top
            && AdmitsUsers(top)
            ? top
            : null;
    }

    private static bool AdmitsUsers(Entry directory) =>
        directory.Uid != 0
        || AccessLimit.IsMoreOpen(directory, directory with { Gid = 0, Mode = Modes.O750, Xattrs = null });
}
