using Holdfast.Adapters.Captures;
using Holdfast.Adapters.Networking;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Limits of the program that sends a database on the server. It checks them itself, even if the connection is lost.</summary>
/// <param name="Longest">The maximum duration.</param>
/// <param name="Patience">How long it waits for the receiver.</param>
/// <param name="Growth">Number of bytes by which the log of the database may grow meanwhile.</param>
internal sealed record DatabaseLimits(TimeSpan Longest, TimeSpan Patience, long Growth)
{
    /// <summary>The defaults.</summary>
    public static DatabaseLimits Default { get; } = new(TimeSpan.FromHours(2), TimeSpan.FromMinutes(1), 4L << 30);
}

/// <summary>Lets a server send consistent copies of databases.</summary>
/// <param name="run">Runs a command on the server; null if none may be run.</param>
/// <param name="limits">The limits of the program.</param>
/// <param name="time">The clock.</param>
/// <param name="account">Keeps the program for the next database.</param>
internal sealed class DatabaseSender(Func<string, SftpTransport>? run, DatabaseLimits limits, TimeProvider time, SshAccount account = default)
{
    private volatile string? _problem = run is null ? "commands are off for this store" : null;

    /// <summary>Why the server cannot send databases; null if no problem is known.</summary>
    public string? Problem => _problem;

    /// <summary>Receives a copy of a database.</summary>
    /// <param name="path">Its path on the server.</param>
    /// <param name="write">Receives each piece.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <param name="isReopened">Whether its application opened or closed it during the last try.</param>
    /// <returns>False if the server cannot do it, see <see cref="Problem"/>.</returns>
    /// <exception cref="CaptureException">The database could not be copied.</exception>
    public async Task<bool> SendAsync(byte[] path, Action<ReadOnlyMemory<byte>> write, CancellationToken cancellation, bool isReopened = false)
    {
        if (_problem is not null) return false;
        var program = await account.TakeAsync(token => DatabaseProgram.StartAsync(run!, time, token), cancellation);
        try
        {
            if (program.Problem is null) await program.CopyAsync(path, limits, isReopened, write, cancellation);
            else _problem = program.Problem;
            return program.Problem is null;
        }
        finally { await account.ReturnAsync(program); }
    }
}
