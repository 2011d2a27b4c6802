using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <content>New directories that are filled under a temporary name, and published with one rename.</content>
internal sealed partial class SftpStore
{
    private const uint InheritsGroup = Modes.O2000;

    public async ValueTask<IStagedDirectory> StageDirectoryAsync(Entry wanted, CancellationToken cancellation)
    {
        CheckChange(wanted.Path);
        var temporary = NewTemporary();
        var made = await ExplainAsync(
            wanted.Path,
            _service.CallAsync(
                "make",
                wanted.Path,
                0,
                async (session, number, token) =>
                {
                    if (number.MayHaveBeenDone && await session.LStatAsync(temporary, token) is not null)
                        await session.RemoveDirectoryAsync(temporary, token);
                    Task make,
                        set;
                    Task<SftpAttributes?> look;
                    using (session.Gather())
                    {
                        make = session.MakeDirectoryAsync(temporary, NewMode(session, wanted), token).AsTask();
                        set = session.SetAsync(temporary, WritableAtFirst(wanted), token).AsTask();
                        look = session.LStatAsync(temporary, token).AsTask();
                    }
                    await Task.WhenAll(make, set, look);
                    return await look ?? throw new SftpStatusException(StatusCode.NoSuchFile, "");
                },
                cancellation
            )
        );
        return new SftpStagedDirectory(this, wanted, SftpEntries.Of(wanted.Path, made), temporary);
    }

    /// <summary>Gives a new directory its final name, and with it everything in it.</summary>
    /// <returns>False if the server cannot rename it there.</returns>
    /// <exception cref="StoreException">The name is taken, or its parent is missing.</exception>
    internal Task<bool> TryPublishAsync(SftpStagedDirectory directory, CancellationToken cancellation) =>
        _service.CallAsync(
            "publish",
            directory.Made.Path,
            0,
            async (session, number, token) =>
            {
                var path = directory.Made.Path;
                CheckWritable(path);
                var above = Facts.Fidelity.Owner ? null : session.LStatAsync(_places.Of(path.Parent), token).AsTask();
                var (there, isInside) = await SeeAsync(session, path, token);
                var parent = above is null ? null : await above;
                if (!isInside)
                    throw NoParent(path);
                if (
                    number.MayHaveBeenDone
                    && there is { IsDirectory: true }
                    && await session.LStatAsync(directory.Temporary, token) is null
                )
                    return true;
                if (there is not null)
                    throw StoreErrors.Exists(Name, path);
                try
                {
                    // A directory that is created in its place inherits the group of such a parent.
                    if (
                        parent is { Owner: { } owner, Mode: { } mode }
                        && (mode & InheritsGroup) != 0
                        && owner.Gid != directory.Made.Gid
                    )
                        await session.SetAsync(
                            directory.Temporary,
                            new SftpAttributes { Owner = ((uint)directory.Made.Uid, owner.Gid) },
                            token
                        );
                    _places.Variants?.Forget(path);
                    await session.RenameAsync(directory.Temporary, _places.Of(path), token);
                    return true;
                }
                catch (SftpStatusException)
                {
                    var isLeft = await session.LStatAsync(directory.Temporary, token) is not null;
                    var now = await LookAsync(session, path, token);
                    // Servers on a network file system sometimes report an error although they succeeded.
                    if (!isLeft && now is { IsDirectory: true })
                        return true;
                    if (now is not null)
                        throw StoreErrors.Exists(Name, path);
                    if (!isLeft)
                        throw;
                    return false;
                }
            },
            cancellation
        );

    /// <summary>Deletes a directory that was not published, with what is left in it.</summary>
    internal async ValueTask RemoveAsync(SftpStagedDirectory directory)
    {
        try
        {
            await _service.CallAsync(
                "clear away",
                directory.Made.Path,
                async (session, _, token) => await SftpTrash.RemoveAsync(session, directory.Temporary, token),
                CancellationToken.None
            );
        }
        catch (StoreException e)
        {
            Options.Note?.Invoke($"{Name}: a temporary directory stays until the next run: {e.Cause}");
        }
    }

    // Where a mode cannot be set later, the server gets the final one now.
    private static uint NewMode(SftpSession session, Entry wanted) =>
        session.Metadata.KeepsModes ? Private : Private | (uint)SftpEntries.Masked(EntryKind.Directory, wanted.Mode);

    // Whatever its final mode.
    private SftpAttributes WritableAtFirst(Entry wanted) =>
        SftpEntries.Wanted(wanted, Facts.Fidelity.Owner) with
        {
            Mode = (uint)SftpEntries.Masked(EntryKind.Directory, wanted.Mode) | Private,
        };
}
