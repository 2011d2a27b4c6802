using System.Buffers;

namespace Holdfast.Adapters.Stores.Sftp;

/// <summary>Kinds of packets (draft-ietf-secsh-filexfer-02, section 3).</summary>
internal enum PacketKind : byte
{
    Init = 1,
    Version = 2,
    Open = 3,
    Close = 4,
    Read = 5,
    Write = 6,
    LStat = 7,
    FStat = 8,
    SetStat = 9,
    FSetStat = 10,
    OpenDirectory = 11,
    ReadDirectory = 12,
    Remove = 13,
    MakeDirectory = 14,
    RemoveDirectory = 15,
    RealPath = 16,
    Rename = 18,
    ReadLink = 19,
    SymbolicLink = 20,
    Status = 101,
    Handle = 102,
    Data = 103,
    Name = 104,
    Attributes = 105,
    Extended = 200,
    ExtendedReply = 201,
}

/// <summary>Result of a request (section 7).</summary>
internal enum StatusCode : uint
{
    Ok = 0,
    EndOfFile = 1,
    NoSuchFile = 2,
    PermissionDenied = 3,
    Failure = 4,
    BadMessage = 5,
    NoConnection = 6,
    ConnectionLost = 7,
    Unsupported = 8,
}

/// <summary>Flags for opening a file (section 6.3).</summary>
[Flags]
internal enum OpenMode : uint
{
    Read = 1,
    Write = 2,
    Create = 8,
    Exclusive = 32,
}

/// <summary>Extensions of OpenSSH's server (its PROTOCOL file, section 4).</summary>
internal static class Extensions
{
    /// <summary>Renames a file and replaces an existing one atomically.</summary>
    public const string PosixRename = "posix-rename@openssh.com";

    /// <summary>Creates a hard link.</summary>
    public const string HardLink = "hardlink@openssh.com";

    /// <summary>Copies between two open files on the server.</summary>
    public const string CopyData = "copy-data";

    /// <summary>Syncs an open file.</summary>
    public const string FSync = "fsync@openssh.com";

    /// <summary>Returns the free space of a file system.</summary>
    public const string StatVfs = "statvfs@openssh.com";

    /// <summary>Sets metadata without following links.</summary>
    public const string LSetStat = "lsetstat@openssh.com";

    /// <summary>Returns the limits for packets and open files.</summary>
    public const string Limits = "limits@openssh.com";
}

/// <summary>The server refused a request.</summary>
internal sealed class SftpStatusException(StatusCode code, string message) : IOException(message.Length > 0 ? message : code.ToString())
{
    public StatusCode Code { get; } = code;
}

/// <summary>The connection was lost. It is unknown whether the request was executed.</summary>
internal sealed class SftpConnectionException(string cause, Exception? inner = null) : IOException(Explain(cause), inner)
{
    private static readonly string[] Final = ["Host key verification failed", "REMOTE HOST IDENTIFICATION HAS CHANGED",
        "Permission denied (", "Could not resolve hostname", "Bad configuration option", "could not be started", "subsystem request failed", TooMany];

    // An agent offers all its keys first, and servers refuse after a few.
    private const string TooMany = "Too many authentication failures";

    // A NAS has a switch for each of the two.
    private static string Explain(string cause) => cause.Contains(TooMany, StringComparison.Ordinal) ? $"ssh offered other keys before the right one: name the key with 'identity' ({cause})"
        : cause.Contains(Final[2], StringComparison.Ordinal) ? $"the server refused the login: check 'user', and 'identity' or 'ssh-password' ({cause})"
        : cause.Contains(Final[0], StringComparison.Ordinal) && !cause.Contains("changed", StringComparison.OrdinalIgnoreCase)
            ? $"the server's host key is not known: log in once with ssh and check its fingerprint, or set 'host-key: new', in a URL ?host-key=new ({cause})"
        : !cause.Contains("subsystem request failed", StringComparison.Ordinal) ? cause
        : $"the server accepts SSH, but not SFTP: switch SFTP on (on a NAS, a setting of its own; in sshd_config, 'Subsystem sftp internal-sftp') ({cause})";

    /// <summary>Whether the host key is not the expected one.</summary>
    public bool IsRefusal => Message.Contains(Final[0], StringComparison.Ordinal) || Message.Contains(Final[1], StringComparison.Ordinal);

    /// <summary>Whether the server refused the login.</summary>
    public bool IsDenial => Message.Contains(Final[2], StringComparison.Ordinal) || Message.Contains(TooMany, StringComparison.Ordinal);

    /// <summary>Whether another attempt would fail too. <c>ssh</c> reports this only as text.</summary>
    public bool IsFinal => Final.Any(words => Message.Contains(words, StringComparison.Ordinal)) && !Message.Contains("Temporary failure", StringComparison.Ordinal);
}

/// <summary>The server violates the protocol. The connection cannot be used any more.</summary>
internal class SftpProtocolException(string cause) : IOException(cause);

/// <summary>The server sent text instead of the protocol.</summary>
internal sealed class SftpTextException(string text) : SftpProtocolException(
    $"the server printed {(text.Length > 0 ? $"\"{text}\"" : "text")} before SFTP started: let ~/.bashrc or another shell start file of the account print only in interactive shells, or set 'Subsystem sftp internal-sftp' in sshd_config");

/// <summary>An answer of the server in a pooled buffer.</summary>
internal sealed class SftpReply(byte[] buffer, int length) : IDisposable
{
    private const int Head = 5;
    private byte[] _buffer = buffer;

    public PacketKind Kind => (PacketKind)_buffer[0];

    /// <summary>The whole packet.</summary>
    public ReadOnlySpan<byte> Whole => _buffer.AsSpan(0, length);

    /// <summary>The content after kind and number.</summary>
    public PacketReader Body => new(_buffer.AsSpan(Head, length - Head));

    /// <summary>Whether it is a status with this code.</summary>
    public bool Says(StatusCode code)
    {
        if (Kind != PacketKind.Status) return false;
        var body = Body;
        return (StatusCode)body.UInt32() == code;
    }

    /// <summary>Throws if it is an unsuccessful status, or an answer of another kind.</summary>
    public SftpReply Expect(PacketKind kind)
    {
        if (Kind == kind && kind != PacketKind.Status) return this;
        try
        {
            if (Kind != PacketKind.Status) throw new SftpProtocolException($"the server sent {Kind}, expected {kind}");
            var body = Body;
            var code = (StatusCode)body.UInt32();
            if (code != StatusCode.Ok) throw new SftpStatusException(code, body.IsEnd ? "" : System.Text.Encoding.UTF8.GetString(body.Text()));
            if (kind != PacketKind.Status) throw new SftpProtocolException($"the server sent a status, expected {kind}");
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_buffer.Length > 0) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
    }
}
