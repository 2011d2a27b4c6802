using Holdfast.Adapters.Files;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Local;

/// <content>Names of accounts, and the metadata that only restores set.</content>
public sealed partial class LocalStore : IPrivilegeStore, IAccountStore
{
    /// <inheritdoc/>
    public IEnumerable<(string Path, FilePermissions Access)> DirectoriesAbove(string path) =>
        PermissionReader.Above(Resolve(path));

    /// <inheritdoc/>
    public string Resolve(string path) => new SystemPathResolver().Resolve(path).Path;

    /// <inheritdoc/>
    public void AllowSpecialFiles() => _tree.ChangesSpecialFiles = true;

    /// <inheritdoc/>
    public IReadOnlyList<TreePath> ListMounts() => Do(TreePath.Root, _areas.ListMounts, CancellationToken.None);

    /// <inheritdoc/>
    public IReadOnlyList<TreePath> ListMissingMounts() => [.. MountPoints.MissingBelow(_tree.Calls, _tree.Root.Number)];

    /// <inheritdoc/>
    public IReadOnlyDictionary<TreePath, int> ListDeletedInUse() =>
        UnlinkedFiles.FindWritten(_tree.Calls, _tree.Root.Number);

    /// <inheritdoc/>
    public bool IsPlaceholder(Entry entry) => Subvolumes.IsPlaceholder(_tree.Root, entry);

    /// <inheritdoc/>
    public void AllowMounts(IReadOnlySet<TreePath> skipped) =>
        (_areas.ChangesMounts, _tree.Root.SkippedMounts) = (true, skipped);

    /// <inheritdoc/>
    public ValueTask<Entry> UnprotectAsync(Entry expected, CancellationToken cancellation) =>
        Change(expected.Path, () => new PrivilegeSetter(_tree, _metadata).Unprotect(expected), cancellation);

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Omission>> SetPrivilegesAsync(
        Entry expected,
        Entry wanted,
        ContentHash? hash,
        bool removesOthers,
        CancellationToken cancellation
    ) =>
        Change<IReadOnlyList<Omission>>(
            expected.Path,
            () => new PrivilegeSetter(_tree, _metadata).Set(expected, wanted, hash, removesOthers),
            cancellation
        );

    /// <inheritdoc/>
    public string? NameOf(int id, bool isGroup) =>
        (isGroup ? _options.Accounts.GroupName(id) : _options.Accounts.UserName(id))
        ?? SubordinateIds.Read(_options.Accounts, isGroup).NameOf(id);

    /// <inheritdoc/>
    public int? IdOf(string name, bool isGroup) =>
        (isGroup ? _options.Accounts.GroupId(name) : _options.Accounts.UserId(name))
        ?? SubordinateIds.Read(_options.Accounts, isGroup).IdOf(name);
}
