using System.Security.Cryptography;
using System.Text;
using Holdfast.Engine.Abstractions;
using Holdfast.Engine.Model;
using Holdfast.Engine.Running;
using Holdfast.State;

namespace Holdfast.Daemon.Jobs.StoreAccess;

/// <summary>
/// Lets only the newest of an installation and those recovered from it write self-backups to a store. Otherwise the next
/// recovery would take the state of a machine that was replaced. Other installations can use the same store.
/// </summary>
internal sealed class SelfBackupWriter(string stateDirectory)
{
    private const int IdLength = 32;

    // Archives include this file, so a recovered installation has the same ID.
    private string LineageFile => Path.Combine(stateDirectory, "self-backup.id");

    // Archives leave out this file. It has the ID of this writer, and then the stores that it has claimed.
    private string ClaimsFile => Path.Combine(stateDirectory, ".self-backup-writer");

    /// <summary>Creates the ID that an archive passes on.</summary>
    public void Prepare()
    {
        if (Read(LineageFile) is [])
            Write(LineageFile, [NewId()]);
    }

    /// <summary>Whether a recovered installation has claimed a store since this one did.</summary>
    public async Task<bool> IsReplacedAsync(IStore store, CancellationToken cancellation) =>
        Read(ClaimsFile) is [var own, .. var claimed]
        && claimed.Contains(store.Facts.Uuid)
        && await FindWriterAsync(store, cancellation) is { } last
        && last != own;

    /// <summary>Whether a store has archives, but none of this installation or one that it was recovered from.</summary>
    public async Task<bool> IsStrangerAsync(IStore store, CancellationToken cancellation) =>
        !Read(ClaimsFile).Contains(store.Facts.Uuid)
        && await FindWriterAsync(store, cancellation) is null
        && await store.StatAsync(TreePath.From(SelfBackupArchives.Folder), cancellation) is not null;

    /// <summary>Lets this installation add its archives to those of others.</summary>
    public void Join(IStore store) => Write(ClaimsFile, [.. ReadClaims(), store.Facts.Uuid]);

    /// <summary>Makes this installation the writer of a store that is locked.</summary>
    public async Task ClaimAsync(IStore store, CancellationToken cancellation)
    {
        if (store.GetCapability<ISystemFileStore>() is not { } files || RecordName() is not { } name)
            return;
        var claims = ReadClaims();
        if (await FindWriterAsync(store, cancellation) != claims[0])
            await files.WriteSystemFileAsync(
                WriterRecord.Folder,
                name,
                Encoding.UTF8.GetBytes(claims[0]),
                cancellation
            );
        if (!claims.Contains(store.Facts.Uuid))
            Write(ClaimsFile, [.. claims, store.Facts.Uuid]);
    }

    /// <summary>Lets the next run claim a store again.</summary>
    public void Forget(IStore store) => Write(ClaimsFile, Read(ClaimsFile).Where(line => line != store.Facts.Uuid));

    private static string NewId() => RandomNumberGenerator.GetHexString(IdLength, lowercase: true);

    private static bool IsId(string text) => text.Length == IdLength && text.All(char.IsAsciiHexDigitLower);

    // A damaged file counts as missing, here and in the store: it must not stop the self-backups.
    private static string[] Read(string file) =>
        File.Exists(file) && File.ReadAllLines(file) is [var id, ..] lines && IsId(id) ? lines : [];

    private static void Write(string file, IEnumerable<string> lines) =>
        AtomicFile.Write(
            file,
            Encoding.UTF8.GetBytes(string.Join('\n', lines)),
            UnixFileMode.UserRead | UnixFileMode.UserWrite
        );

    private string[] ReadClaims() => Read(ClaimsFile) is [_, ..] known ? known : [NewId()];

    private string? RecordName() => Read(LineageFile) is [var id, ..] ? $"self-backup-{id}" : null;

    private async Task<string?> FindWriterAsync(IStore store, CancellationToken cancellation) =>
        store.GetCapability<ISystemFileStore>() is { } files
        && RecordName() is { } name
        && await StoreWriter.ReadTextAsync(files, name, cancellation) is { } text
        && Encoding.UTF8.GetString(text.Span) is var id
        && IsId(id)
            ? id
            : null;
}
