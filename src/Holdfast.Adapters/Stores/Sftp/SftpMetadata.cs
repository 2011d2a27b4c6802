using Holdfast.Engine.Model;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>
/// Which metadata a server keeps, and which requests set it. Storage services and appliances refuse or ignore some of them. OpenSSH's server cannot set
/// modes without following links in a chroot without <c>/proc</c>, nor with an old C library.
/// </summary>
internal sealed class SftpMetadata
{
    private const uint Permissions = Modes.O777;

    // Even seconds, because some file systems store no others.
    private static readonly SftpAttributes First = new() { Mode = Modes.O700, Times = (1_000_000_000, 1_000_000_000) };
    private static readonly SftpAttributes Second = new() { Mode = Modes.O600, Times = (1_100_000_000, 1_100_000_000) };

    /// <summary>Whether modes can be set.</summary>
    public bool KeepsModes { get; private set; } = true;

    /// <summary>Whether modification times can be set.</summary>
    public bool KeepsTimes { get; private set; } = true;

    /// <summary>Whether the attributes of open files can be set; otherwise they are set by name.</summary>
    public bool SetsOpenFiles { get; private set; } = true;

    /// <summary>Whether attributes of files and directories can only be set by a request that follows links.</summary>
    public bool FollowsLinks { get; private set; }

    /// <summary>The group that new files get; null if the server does not tell.</summary>
    public uint? NewGroup { get; private set; }

    /// <summary>What the server keeps of some attributes.</summary>
    public SftpAttributes Kept(SftpAttributes attributes) =>
        attributes with { Mode = KeepsModes ? attributes.Mode : null, Times = KeepsTimes ? attributes.Times : null };

    /// <summary>Detects these properties with a temporary file.</summary>
    /// <param name="session">A connection.</param>
    /// <param name="place">Path of the temporary file.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async ValueTask DetectAsync(SftpSession session, byte[] place, CancellationToken cancellation)
    {
        SftpHandle handle;
        try { handle = await CreateAsync(session, place, cancellation); }
        // If nothing can be written, the first uploaded file reports the reason.
        catch (SftpStatusException) { return; }
        var isKnown = session.Knows(Extensions.LSetStat);
        // Most servers support everything, so all requests are sent at once.
        using var ending = session.End(handle, place, First, syncs: false);
        var (byName, removal) = (TryAsync(session, place, Second, isKnown, cancellation), RemoveAsync(session, place, cancellation));
        var isOpenSet = false;
        try
        {
            var made = await ending.WaitAsync(cancellation);
            (isOpenSet, NewGroup) = (Has(made, First), made.Owner?.Gid);
        }
        catch (SftpStatusException) { /* refused */ }
        var isSet = await byName;
        await removal;
        if (!isSet) await DetectEachAsync(session, place, isKnown, cancellation);
        SetsOpenFiles = isOpenSet;
    }

    private async ValueTask DetectEachAsync(SftpSession session, byte[] place, bool isKnown, CancellationToken cancellation)
    {
        await session.CloseAsync(await CreateAsync(session, place, cancellation), cancellation);
        var (modes, times) = await TryEachAsync(session, place, isKnown, cancellation);
        if (isKnown && !(modes && times) && await TryEachAsync(session, place, false, cancellation) is var plain && (plain.Modes && !modes || plain.Times && !times))
            (FollowsLinks, modes, times) = (true, plain.Modes, plain.Times);
        await RemoveAsync(session, place, cancellation);
        (KeepsModes, KeepsTimes) = (modes, times);
    }

    // Some servers refuse a whole request because of a single attribute.
    private static async ValueTask<(bool Modes, bool Times)> TryEachAsync(SftpSession session, byte[] place, bool ofLinks, CancellationToken cancellation)
    {
        var now = await session.LStatAsync(place, cancellation) ?? throw new SftpStatusException(StatusCode.NoSuchFile, "");
        return (await TryAsync(session, place, new SftpAttributes { Mode = Has(now, First with { Times = null }) ? Second.Mode : First.Mode }, ofLinks, cancellation),
            await TryAsync(session, place, new SftpAttributes { Times = Has(now, First with { Mode = null }) ? Second.Times : First.Times }, ofLinks, cancellation));
    }

    private static async Task<bool> TryAsync(SftpSession session, byte[] place, SftpAttributes wanted, bool ofLinks, CancellationToken cancellation)
    {
        var (set, look) = (session.SetAsync(place, wanted, ofLinks, cancellation).AsTask(), session.LStatAsync(place, cancellation).AsTask());
        try { await set; }
        catch (SftpStatusException) { /* what it did is seen */ }
        return await look is { } made && Has(made, wanted);
    }

    private static async Task RemoveAsync(SftpSession session, byte[] place, CancellationToken cancellation)
    {
        try { await session.RemoveAsync(place, cancellation); }
        catch (SftpStatusException) { /* it is empty, and the next one has another name */ }
    }

    private static Task<SftpHandle> CreateAsync(SftpSession session, byte[] place, CancellationToken cancellation) =>
        session.OpenAsync(place, OpenMode.Write | OpenMode.Create | OpenMode.Exclusive, Second.Mode, cancellation);

    private static bool Has(SftpAttributes made, SftpAttributes wanted) =>
        (wanted.Mode is null || (made.Mode & Permissions) == wanted.Mode) && (wanted.Times is null || made.Times?.Modification == wanted.Times?.Modification);
}
