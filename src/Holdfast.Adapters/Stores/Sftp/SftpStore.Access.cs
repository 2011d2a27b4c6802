using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>Who has access: through the directories around a store, and to open files.</content>
internal sealed partial class SftpStore
{
    public async ValueTask<bool> HasWritersAsync(TreePath path, CancellationToken cancellation) =>
        _commands is not null && await _commands.HasWritersAsync(path, cancellation);

    private async ValueTask<SftpStore> WithDirectoriesAboveAsync(CancellationToken cancellation)
    {
        try
        {
            Facts = Facts with { Above = await ListAboveAsync(cancellation) };
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private async ValueTask<List<(string, FilePermissions)>> ListAboveAsync(CancellationToken cancellation)
    {
        var depth = _places.Root.AsSpan().TrimEnd((byte)'/').Count((byte)'/');
        string[] names = [.. Enumerable.Range(1, depth).Select(up => string.Join('/', Enumerable.Repeat("..", up)))];
        var found = await _service.CallAsync(
            "look above",
            TreePath.Root,
            0,
            (session, _, token) => Task.WhenAll(names.Select(name => TryLookAsync(session, name, token))),
            cancellation
        );
        var lists = SourceAcls is { } acls && depth > 0 ? await acls.ReadAboveAsync(names, cancellation) : [];
        var (above, location) = (new List<(string, FilePermissions)>(), Facts.Location.TrimEnd('/'));
        foreach (var (name, entry) in names.Zip(found))
        {
            location = location[..location.LastIndexOf('/')];
            var own = lists.GetValueOrDefault(name, Xattrs.None);
            if (entry is not null)
                above.Add(
                    (
                        location,
                        new(entry.Uid, entry.Gid, own.LimitMode(entry.Mode)) { AccessList = own.AccessList ?? [] }
                    )
                );
        }
        return above;
    }

    private async Task<Entry?> TryLookAsync(SftpSession session, string name, CancellationToken cancellation)
    {
        try
        {
            var place = SftpPaths.Below(_places.Root, System.Text.Encoding.ASCII.GetBytes(name));
            return await session.LStatAsync(place, cancellation) is { Kind: EntryKind.Directory, Mode: not null } there
                ? SftpEntries.Of(TreePath.Root, there)
                : null;
        }
        // Servers that confine an account need not show what is above its directory.
        catch (SftpStatusException)
        {
            return null;
        }
    }

    // A destination works without a shell, so a failed command does not stop the run.
    private async Task RemoveDefaultAclAsync(CancellationToken cancellation)
    {
        try
        {
            await (_acls?.RemoveDefaultAsync(cancellation) ?? Task.CompletedTask);
        }
        catch (StoreException e)
        {
            Options.Note?.Invoke($"{Name}: copies inherit a default access control list, if it has one: {e.Cause}");
        }
    }
}
